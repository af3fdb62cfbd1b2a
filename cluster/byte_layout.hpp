// Serializes messages and rows. One function defines a type's layout for both encoding and decoding:
//
//   void layout(auto& io, is<announcement> auto& a) { io(a.name, a.row, a.applied); }
//
// io(…) chooses the encoding by the C++ type, so the field types of a frozen layout must not change either:
// - A bool or a one-byte enum is stored as one byte. Any other number is stored as a varint.
// - A string is stored as its length and its bytes.
// - A list is stored as a varint count, followed by its elements.
// - Any other type is stored as its own layout() function describes.
//
// The bytes come from a peer or a disk and may be malformed, in which case decoding throws decode_error. Decoding ignores trailing bytes,
// so a later version can append fields. These functions do no I/O.
#pragma once

#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "core/encoding/codec.hpp"

namespace crema::cluster {

/// Matches `Of` and `const Of`, so that one layout() function serves both encoding (const object) and decoding (mutable object).
template <class T, class Of>
concept is = std::same_as<std::remove_const_t<T>, Of>;

struct encoder {
  std::string& out;

  void operator()(const auto&... parts) { (put(parts), ...); }
  void fixed64(std::uint64_t n) { wire::put_fixed64(out, n); }
  void fixed64(const std::vector<std::uint64_t>& list) {
    put(list.size());
    for (const auto n : list) fixed64(n);
  }
  /// Writes the bytes without a length prefix. They extend to the end of the message, so this must be the last field.
  void rest(std::string_view bytes) { out.append(bytes); }
  /// Does nothing when encoding. A layout() function calls require() to validate a field, and only the decoder performs that check.
  void require(bool /*holds*/, const char* /*error*/) const {}

  template <class T>
  void put(const T& part) {
    if constexpr (std::is_scalar_v<T> && sizeof(T) == 1) {
      out.push_back(static_cast<char>(part));
    } else if constexpr (std::is_scalar_v<T>) {
      wire::put_varint(out, static_cast<std::uint64_t>(part));
    } else if constexpr (std::is_convertible_v<T, std::string_view>) {
      wire::put_bytes(out, part);
    } else if constexpr (requires { part.size(); }) {
      put(part.size());
      for (const auto& element : part) put(element);
    } else {
      layout(*this, part);
    }
  }
};

struct decoder {
  wire::reader& in;

  void operator()(auto&... parts) { ((parts = read<std::remove_reference_t<decltype(parts)>>()), ...); }
  void fixed64(std::uint64_t& n) { n = in.fixed64(); }
  void fixed64(std::vector<std::uint64_t>& list) {
    for (auto left = in.varint(); left > 0; --left) list.push_back(in.fixed64());
  }
  void rest(auto& bytes) { bytes = in.rest(); }
  void require(bool holds, const char* error) const {
    if (!holds) throw decode_error(error);
  }

  template <class T>
  T read() {
    T part{};
    if constexpr (std::is_scalar_v<T>)
      part = static_cast<T>(sizeof(T) == 1 ? in.byte() : in.varint());
    else if constexpr (std::is_convertible_v<T, std::string_view>)
      part = in.bytes();
    else if constexpr (requires { part.size(); })
      for (auto left = in.varint(); left > 0; --left) part.insert(part.end(), read<typename T::value_type>());
    else
      layout(*this, part);
    return part;
  }
};

/// Encodes the parts in order.
template <class... Parts>
std::string encode(const Parts&... parts) {
  std::string out;
  encoder{out}(parts...);
  return out;
}

template <class T>
T decode(wire::reader& in) {
  return decoder{in}.read<T>();
}
template <class T>
T decode(std::string_view bytes) {
  wire::reader in(bytes);
  return decode<T>(in);
}

}  // namespace crema::cluster
