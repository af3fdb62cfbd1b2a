// The primitives of the binary encodings: integers and byte strings. They are defined in codec.cpp, so that the record encoder can inline
// them.
#pragma once

#include <concepts>
#include <cstdint>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

namespace crema {

struct decode_error : std::runtime_error {
  using std::runtime_error::runtime_error;
};

namespace wire {

/// ZigZag encoding: 0, -1, 1, -2 … become 0, 1, 2, 3 …
constexpr std::uint64_t zigzag(std::int64_t v) noexcept {
  return (static_cast<std::uint64_t>(v) << 1U) ^ static_cast<std::uint64_t>(v >> 63);
}
constexpr std::int64_t unzigzag(std::uint64_t v) noexcept {
  return static_cast<std::int64_t>(v >> 1U) ^ -static_cast<std::int64_t>(v & 1U);
}

/// The longest varint has 64 bits in groups of seven.
inline constexpr std::size_t varint_bytes_max = 10;
/// Writes a varint, and returns the address after its last byte.
[[gnu::always_inline]] inline char* write_varint(char* to, std::uint64_t v) noexcept {
  // NOLINTNEXTLINE(clang-analyzer-core.NullDereference): the analyzer does not see that writer::reserve() allocates
  for (; v >= 0x80; v >>= 7U) *to++ = static_cast<char>(v | 0x80U);
  *to = static_cast<char>(v);
  return to + 1;
}

void put_long_varint(std::string& out, std::uint64_t v);
inline void put_varint(std::string& out, std::uint64_t v) {
  if (v < 0x80)
    out.push_back(static_cast<char>(v));
  else
    put_long_varint(out, v);
}
void put_fixed64(std::string& out, std::uint64_t v);  // little endian
void put_bytes(std::string& out, std::string_view bytes);

/// An output buffer for the hot path, where std::string would cost a call per append. Moving a writer does not move its bytes.
class writer {
 public:
  writer() = default;
  writer(writer&& other) noexcept { *this = std::move(other); }
  writer& operator=(writer&& other) noexcept {
    begin_ = std::move(other.begin_);
    at_ = std::exchange(other.at_, nullptr);
    end_ = std::exchange(other.end_, nullptr);
    return *this;
  }

  /// Ensures capacity for `count` more bytes, and returns the write position.
  [[gnu::always_inline]] char* reserve(std::size_t count) {
    if (count > static_cast<std::size_t>(end_ - at_)) [[unlikely]]
      grow(count);
    return at_;
  }
  /// Appends `count` bytes for the caller to fill.
  [[gnu::always_inline]] char* extend(std::size_t count) {
    char* const first = reserve(count);
    at_ = first + count;
    return first;
  }
  /// Calls write_at(char*), which writes at most `bytes_max` bytes and returns the address after its last byte.
  template <class Write>
  [[gnu::always_inline]] void write(std::size_t bytes_max, Write write_at) {
    at_ = write_at(reserve(bytes_max));
  }
  [[gnu::always_inline]] void byte(std::integral auto b) { *extend(1) = static_cast<char>(b); }
  [[gnu::always_inline]] void varint(std::uint64_t v) { at_ = write_varint(reserve(varint_bytes_max), v); }
  void fixed64(std::uint64_t v);
  void raw(std::string_view piece);
  void bytes(std::string_view piece);  ///< length-prefixed
  /// Prefixes the output of `write()` with its length.
  template <class Write>
  void delimited(Write write) {
    byte(0);
    const auto first = size();
    write();
    put_length_before(first);
  }

  std::size_t size() const noexcept { return static_cast<std::size_t>(at_ - begin_.get()); }
  bool empty() const noexcept { return size() == 0; }
  /// Truncates to `kept` bytes.
  void clear(std::size_t kept = 0) noexcept { at_ = begin_.get() + kept; }
  /// The pointer becomes invalid at the next write.
  char* data() noexcept { return begin_.get(); }
  std::string_view view() const noexcept { return {begin_.get(), size()}; }
  std::string str() const { return std::string(view()); }

 private:
  void grow(std::size_t more);
  void put_length_before(std::size_t first);

  std::unique_ptr<char[]> begin_;
  char *at_ = nullptr, *end_ = nullptr;
};

/// Reads values from the front of a byte string. Each function throws decode_error if the input ends too early.
class reader {
 public:
  explicit reader(std::string_view bytes) : rest_(bytes) {}
  [[gnu::always_inline]] std::uint64_t varint() {
    return !rest_.empty() && static_cast<std::uint8_t>(rest_.front()) < 0x80 ? byte() : long_varint();
  }
  std::uint64_t fixed64();
  std::string_view bytes() { return take(varint()); }  ///< length-prefixed
  [[gnu::always_inline]] std::string_view take(std::uint64_t count) {
    if (count > rest_.size()) too_long();
    const std::string_view taken(rest_.data(), static_cast<std::size_t>(count));
    rest_.remove_prefix(static_cast<std::size_t>(count));
    return taken;
  }
  [[gnu::always_inline]] std::uint8_t byte() {
    if (rest_.empty()) end_too_early();
    const auto b = static_cast<std::uint8_t>(rest_.front());
    rest_.remove_prefix(1);
    return b;
  }
  bool done() const noexcept { return rest_.empty(); }
  std::string_view rest() const noexcept { return rest_; }

 private:
  std::uint64_t long_varint();
  [[noreturn]] static void end_too_early();
  [[noreturn]] static void too_long();

  std::string_view rest_;
};

}  // namespace wire

}  // namespace crema
