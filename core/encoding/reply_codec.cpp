#include "core/encoding/reply_codec.hpp"

#include <algorithm>

#include "core/encoding/codec.hpp"
#include "core/values/used_types.hpp"

namespace crema {

namespace {

enum class reply_kind : std::uint8_t { none = 0, declared = 1, registered = 2 };  // FROZEN

}  // namespace

void put_rejection(std::string& out, const rejection& why) {
  out.push_back(static_cast<char>(why.kind));
  wire::put_bytes(out, why.detail);
  wire::put_bytes(out, why.field);
  wire::put_varint(out, static_cast<std::uint64_t>(std::max<std::int64_t>(0, why.retry_after_ms)));
}

rejection read_rejection(wire::reader& in) {
  const auto kind = static_cast<rejection_kind>(in.byte());
  if (kind > rejection_kind::fenced) throw decode_error("a response has an unknown rejection reason");
  return {kind, std::string(in.bytes()), std::string(in.bytes()), static_cast<std::int64_t>(in.varint())};
}

void put_reply(wire::writer& out, const value& answer, const type_catalog& types) {
  if (!answer) return out.byte(static_cast<char>(reply_kind::none));
  const auto declared = types.by_stored_name.find(answer.type().stored_name);
  if (declared != types.by_stored_name.end() && declared->second == &answer.type()) {
    out.byte(static_cast<char>(reply_kind::declared));
  } else {
    out.byte(static_cast<char>(reply_kind::registered));
    out.bytes(answer.type().info.type == nullptr ? "" : answer.type().info.type->name());
  }
  encode_value(answer, out);
}

// Finds the reply's type by its stored name. If several systems in the program have a type with that stored name, the C++ type name
// decides.
value read_reply(wire::reader& in, const type_catalog& types) {
  const auto kind = static_cast<reply_kind>(in.byte());
  if (kind == reply_kind::none) return {};
  if (kind == reply_kind::declared) return decode_value(in, types, newer_data::skip_fields);
  const auto cpp_name = in.bytes();
  const auto stored_name = wire::reader(in.rest()).bytes();
  type_catalog only;
  for (const auto& r : used_types())
    if (r.use == detail::type_use::reply && r.type().stored_name == stored_name &&
        (only.by_stored_name.empty() || r.cpp_type->name() == cpp_name))
      only.by_stored_name[r.type().stored_name] = &r.type();
  return decode_value(in, only, newer_data::skip_fields);
}

// This function passes an empty type catalog, because decoding needs no catalog. answering() registers each type that a rule returns to a
// client (see used_types()), and decoding looks the type up in that registry.
std::string encode_answer(const value& answer) {
  if (!answer) return {};
  wire::writer out;
  put_reply(out, answer, {});
  return out.str();
}

value decode_answer(std::string_view bytes) {
  wire::reader in(bytes);
  return bytes.empty() ? value() : read_reply(in, {});
}

}  // namespace crema
