#include "core/ports/idempotency.hpp"

#include <xxhash.h>
#include <span>

#include <algorithm>

#include "core/encoding/codec.hpp"

namespace crema {

namespace {

// A request may be retried after an upgrade, so its fingerprint must not depend on the order in which fields are declared.
std::vector<const field_spec*> by_stored_name(const field_list& fields) {
  std::vector<const field_spec*> all;
  all.reserve(fields.size());
  for (const auto& f : fields) all.push_back(&f);
  std::ranges::sort(all, {}, &field_spec::stored_name);
  return all;
}

void add_value(std::string& canonical_bytes, const field_spec& f, const scalar& s);

// Appends the fields that differ from their defaults. `defaults` is an object with the values that a request gets for omitted fields. If it
// is null, the stored defaults are used.
void add_fields(std::string& canonical_bytes, const field_list& fields, const void* object, const void* defaults) {
  for (const auto* const f : by_stored_name(fields)) {
    const auto s = f->get(object);
    if (s == (defaults != nullptr ? f->get(defaults) : f->stored_default)) continue;
    wire::put_bytes(canonical_bytes, f->stored_name);
    add_value(canonical_bytes, *f, s);
  }
  wire::put_bytes(canonical_bytes, {});
}

void add_value(std::string& canonical_bytes, const field_spec& f, const scalar& s) {
  wire::put_varint(canonical_bytes, s.index());
  if (const auto* const position = std::get_if<std::int64_t>(&s); position != nullptr && f.kind == field_kind::literal)
    return wire::put_varint(canonical_bytes, to_number(stored_id_of(f, *position)));
  const auto* const inner = std::get_if<nested>(&s);
  if (inner == nullptr) return wire::put_bytes(canonical_bytes, ordered_key(s));
  if (f.kind == field_kind::record) return add_fields(canonical_bytes, f.parts, inner->object, nullptr);
  wire::put_varint(canonical_bytes, inner->size());
  for (std::size_t i = 0; i < inner->size(); ++i) add_value(canonical_bytes, f.parts.front(), f.parts.front().get(inner->holder_at(i)));
}

void add_unsanitized_texts(std::string& canonical_bytes, const field_list& fields, const json_node& object);

void add_unsanitized_texts(std::string& canonical_bytes, const field_spec& f, const json_node& sent) {
  if (f.sanitize != nullptr) wire::put_bytes(canonical_bytes, sent.text);
  if (f.kind == field_kind::record) add_unsanitized_texts(canonical_bytes, f.parts, sent);
  if (f.kind == field_kind::list)
    for (const auto& item : sent.items) add_unsanitized_texts(canonical_bytes, f.parts.front(), item);
}

void add_unsanitized_texts(std::string& canonical_bytes, const field_list& fields, const json_node& object) {
  for (const auto* const f : by_stored_name(fields)) {
    if (f->sanitize == nullptr && !f->has_parts()) continue;
    auto names = f->aliases;
    names.push_back(f->name);
    for (const auto name : names)
      if (const auto* const at = object.find(name)) add_unsanitized_texts(canonical_bytes, *f, *at);
  }
}

// A canonical form of the request, which does not depend on the order of members, on number formatting, or on whether defaults were sent.
// If a string is sanitized before it is stored, the original string is included too.
std::string canonical_request(const command_request& command, const json_node& body) {
  std::string canonical_bytes;
  const auto& type = command.command.type();
  wire::put_bytes(canonical_bytes, type.stored_name);
  wire::put_varint(canonical_bytes, command.id.value_or(0));
  add_fields(canonical_bytes, type.fields, command.command.data(), type.has_former_default ? type.make_request().get() : nullptr);
  add_unsanitized_texts(canonical_bytes, type.fields, body);
  for (const auto& path : command.kept) wire::put_bytes(canonical_bytes, path);  // in a merge patch, absence differs from the default
  return canonical_bytes;
}

decltype(idempotency_key::key) digest_of(std::string_view text, std::uint64_t seed) {
  decltype(idempotency_key::key) digest;
  XXH128_canonical_t canonical;
  XXH128_canonicalFromHash(&canonical, XXH3_128bits_withSeed(text.data(), text.size(), seed));
  std::copy(std::begin(canonical.digest), std::end(canonical.digest), digest.begin());
  return digest;
}

}  // namespace

bool is_usable_idempotency_key(std::string_view text) {
  return !text.empty() && text.size() <= 255 && std::all_of(text.begin(), text.end(), [](char c) { return c >= ' ' && c <= '~'; });
}

idempotency_key idempotency_key_of(std::string_view text, const command_request& request, const json_node& body) {
  const auto canonical_bytes = canonical_request(request, body);
  return {.key = digest_of(text, 0), .fingerprint = XXH3_64bits(canonical_bytes.data(), canonical_bytes.size())};
}

// The first half of a key selects the shard, and is the number of an import line. Only the second half changes.
idempotency_key key_of_failure(idempotency_key key) {
  const auto second_half = std::span(key.key).last<8>();
  const auto digest = digest_of({reinterpret_cast<const char*>(second_half.data()), second_half.size()}, 1);
  std::ranges::copy(std::span(digest).first<8>(), second_half.begin());
  return key;
}

void bind_to_principal(idempotency_key& key, std::string_view principal) {
  key.key = digest_of({reinterpret_cast<const char*>(key.key.data()), key.key.size()}, XXH3_64bits(principal.data(), principal.size()));
}

}  // namespace crema
