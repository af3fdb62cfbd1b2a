#include "core/encoding/codec.hpp"

#include <algorithm>
#include <bit>
#include <cstring>
#include <iterator>
#include <optional>
#include <span>
#include <type_traits>

#include <crema/money.hpp>
#include "core/base/text/text.hpp"

namespace crema {

namespace {

// The kind of an encoded value. It tells a reader how to skip a field that it does not declare. The numbers are FROZEN.
enum wire_kind : unsigned { wire_varint = 0, wire_literal = 1, wire_bytes = 2, wire_null = 3 };

std::uint64_t little_endian(std::uint64_t v) noexcept { return std::endian::native == std::endian::little ? v : __builtin_bswap64(v); }

char* write_fixed16(char* to, unsigned v) {
  to[0] = static_cast<char>(v);
  to[1] = static_cast<char>(v >> 8U);
  return to + 2;
}

char* write_bytes(char* to, std::string_view bytes) {
  to = wire::write_varint(to, bytes.size());
  copy_short(to, bytes);
  return to + bytes.size();
}

unsigned read_fixed16(wire::reader& in) {
  const auto bytes = in.take(2);
  return static_cast<std::uint8_t>(bytes[0]) | unsigned{static_cast<std::uint8_t>(bytes[1])} << 8U;
}

// A field is written with its id. An item of a list is written without an id.
enum class written_as : std::uint8_t { field, item };

[[gnu::noinline]] void put_items(wire::writer& out, const nested& list);
[[gnu::noinline]] void put_fields(wire::writer& out, const field_list& fields, const void* object);

template <class T>
bool is_default(const field_spec& f, const T& v) {
  const auto* const stored = std::get_if<T>(&f.stored_default);
  return stored != nullptr && *stored == v;
}

void put_field(wire::writer& out, const field_spec& f, const scalar& s, written_as at) {
  // Writes the field's header, followed by the bytes that write(char*) produces. Returns false if the field has its default value, and is
  // therefore omitted.
  const auto put = [&](const auto& v, wire_kind kind, std::size_t text_bytes, auto write) {
    if (at == written_as::field && is_default(f, v)) return false;
    out.write(2 + wire::varint_bytes_max + text_bytes, [&](char* to) {
      return write(at == written_as::field ? write_fixed16(to, unsigned{to_number(f.id)} << 2U | kind) : wire::write_varint(to, kind));
    });
    return true;
  };
  const auto put_head = [&](const auto& v, wire_kind kind) { return put(v, kind, 0, [](char* to) { return to; }); };
  if (const auto* const text = std::get_if<std::string_view>(&s)) {
    put(*text, wire_bytes, text->size(), [text](char* to) { return write_bytes(to, *text); });
  } else if (const auto* const i = std::get_if<std::int64_t>(&s)) {
    if (f.kind == field_kind::literal)
      put(*i, wire_literal, 0, [&](char* to) { return write_fixed16(to, to_number(stored_id_of(f, *i))); });
    else
      put(*i, wire_varint, 0, [i](char* to) { return wire::write_varint(to, wire::zigzag(*i)); });
  } else if (const auto* const n = std::get_if<nested>(&s)) {
    if (put_head(*n, wire_bytes))
      out.delimited([&] { f.kind == field_kind::list ? put_items(out, *n) : put_fields(out, f.parts, n->object); });
  } else if (const auto* const b = std::get_if<bool>(&s)) {
    if (put_head(*b, wire_varint)) out.byte(*b ? 2 : 0);
  } else if (const auto* const d = std::get_if<decimal>(&s)) {
    if (put_head(*d, wire_bytes))
      out.delimited([&] {
        out.varint(wire::zigzag(d->whole));
        out.varint(d->millionths);
      });
  } else {
    put_head(std::monostate{}, wire_null);
  }
}
static_assert(std::is_same_v<scalar, std::variant<std::monostate, std::int64_t, decimal, bool, std::string_view, nested>>);

[[gnu::flatten]] void put_items(wire::writer& out, const nested& list) {
  const auto& item = list.field->parts.front();
  for (std::size_t i = 0, size = list.size(); i < size; ++i) put_field(out, item, item.get(list.holder_at(i)), written_as::item);
}

[[gnu::flatten]] void put_fields(wire::writer& out, const field_list& fields, const void* object) {
  for (const auto& f : fields) put_field(out, f, f.get(object), written_as::field);
}

void require_texts(const field_spec& f, const void* holder) {
  const auto s = f.get(holder);
  if (const auto* const position = std::get_if<std::int64_t>(&s)) stored_id_of(f, *position);
  if (const auto* const n = std::get_if<nested>(&s))
    for (std::size_t i = 0, size = n->size(); i < size; ++i)
      if (n->field_at(i).has_literal) require_texts(n->field_at(i), n->holder_at(i));
}

struct payload {
  unsigned kind = wire_null;
  std::int64_t number = 0;
  std::string_view bytes{};
};

payload read_payload(wire::reader& in, unsigned kind) {
  switch (kind) {
    case wire_varint: return {kind, wire::unzigzag(in.varint())};
    case wire_literal: return {kind, read_fixed16(in)};
    case wire_bytes: return {kind, 0, in.bytes()};
    case wire_null: return {};
    default: throw decode_error("a list item has an unknown encoding");
  }
}

[[noreturn, gnu::noinline]] void reject_stored_type(const field_spec& f) {
  throw decode_error("field '" + std::string(f.name) + "' was stored with a different type than this version declares");
}

// Converts the payload to the field's type. Throws decode_error, since the bytes may have been written for another type.
scalar to_scalar(const field_spec& f, const payload& p) {
  if (p.kind == wire_varint) {
    if (f.kind == field_kind::integer && p.number >= f.member_min && p.number <= f.member_max) return p.number;
    if (f.kind == field_kind::time || f.kind == field_kind::date) return p.number;
    if (f.kind == field_kind::boolean) return p.number != 0;
  } else if (p.kind == wire_bytes) {
    if (f.kind == field_kind::text) return p.bytes;
    if (f.kind == field_kind::decimal) {
      wire::reader in(p.bytes);
      const auto whole = wire::unzigzag(in.varint());
      const auto millionths = in.varint();
      if (millionths < millionths_end && in.done()) return decimal{whole, static_cast<std::uint32_t>(millionths)};
    }
  } else if (p.kind == wire_literal) {
    if (f.kind == field_kind::literal) return literal_with(f, static_cast<stored_id>(p.number));
  } else if (f.nullable) {
    return {};
  }
  reject_stored_type(f);
}

[[gnu::noinline]] void decode_nested(const field_spec& f, void* object, std::string_view bytes, newer_data newer);

void decode_field(const field_spec& f, void* object, const payload& p, newer_data newer = newer_data::reject) {
  if (p.kind == wire_bytes && f.has_parts())
    decode_nested(f, object, p.bytes, newer);
  else
    f.set(object, to_scalar(f, p));
}

// Decodes a field whose id is not in the field list. A field that was stored with a former type is upcast, and a removed field is skipped.
// A field that a newer version of the program has added is skipped if `newer` allows it. But if the newer version has changed the type of a
// field that this version declares, decoding fails, because skipping would silently give that field its default value.
[[gnu::noinline]] void decode_former_field(std::string_view record, const field_list& fields, std::span<const std::string_view> removed,
                                           void* object, stored_id id, const payload& p, newer_data newer) {
  for (const auto& f : fields)
    for (const auto& former : f.former_types) {
      if (former.field.id != id) continue;
      const auto old = former.make();
      decode_field(former.field, old.get(), p);
      try {
        return f.set(object, former.convert(old.get()).first);
      } catch (const std::exception& e) { throw decode_error("the upcaster of field '" + std::string(f.name) + "' failed: " + e.what()); }
    }
  if (std::ranges::any_of(removed, [id](std::string_view key) { return stored_id_of(key) == id; })) return;
  const auto is_retyped = [id](const field_spec& f) { return stored_id_of(f.stored_key(f.former_types.size() + 1)) == id; };
  if (newer == newer_data::reject || std::ranges::any_of(fields, is_retyped))
    throw decode_error("'" + std::string(record) + "' has a field that this version does not declare");
}

// Decodes the fields of a record. They usually arrive in declaration order, so the search for each field's id starts after the previous
// match.
[[gnu::flatten]] void decode_record(std::string_view record, const field_list& fields, std::span<const std::string_view> removed,
                                    void* object, std::string_view bytes, newer_data newer) {
  auto next = fields.begin();
  for (wire::reader in(bytes); !in.done();) {
    const auto head = read_fixed16(in);
    const auto id = static_cast<stored_id>(head >> 2U);
    const auto p = read_payload(in, head & 3U);
    while (next != fields.end() && next->id != id) ++next;
    if (next == fields.end()) next = std::ranges::find(fields, id, &field_spec::id);
    if (next != fields.end())
      decode_field(*next++, object, p, newer);
    else
      decode_former_field(record, fields, removed, object, id, p, newer);
  }
}

// Decodes a record or a list. The declaration bounds the depth, and the input size bounds the number of items. max_items is not checked,
// because it may have been lowered since the list was stored.
void decode_nested(const field_spec& f, void* object, std::string_view bytes, newer_data newer) {
  void* const value = f.reset(object);
  if (f.kind == field_kind::list) {
    for (wire::reader in(bytes); !in.done();) {
      const auto p = read_payload(in, in.byte());
      decode_field(f.parts.front(), f.append(value), p, newer);
    }
    return;
  }
  for (const auto& part : f.parts) part.set(value, part.stored_default);
  decode_record(f.name, f.parts, f.removed_parts, value, bytes, newer);
}

// Reads up to the end of the field with this id. Returns false if there is no such field.
bool find_payload(wire::reader& in, stored_id id, payload& found) {
  while (!in.done()) {
    const auto head = read_fixed16(in);
    found = read_payload(in, head & 3U);
    if (static_cast<stored_id>(head >> 2U) == id) return true;
  }
  return false;
}

[[gnu::noinline]] void decode_with_upcasters(const record_type& type, std::uint16_t version, std::string_view bytes, const field_spec& f,
                                             void* object) {
  f.set(object, f.get(decode_fields(type, version, bytes).data()));
}

struct skipped_type {
  static constexpr std::string_view type_name = "crema.skipped";
  std::string name;
  static field_list fields() { return {field<&skipped_type::name>("name")}; }
};

}  // namespace

namespace wire {

void put_long_varint(std::string& out, std::uint64_t v) {
  char bytes[varint_bytes_max];
  out.append(bytes, static_cast<std::size_t>(write_varint(bytes, v) - bytes));
}

void put_fixed64(std::string& out, std::uint64_t v) {
  v = little_endian(v);
  out.append(reinterpret_cast<const char*>(&v), sizeof v);
}

void put_bytes(std::string& out, std::string_view bytes) {
  put_varint(out, bytes.size());
  out.append(bytes);
}

void writer::fixed64(std::uint64_t v) {
  v = little_endian(v);
  std::memcpy(extend(sizeof v), &v, sizeof v);
}

void writer::raw(std::string_view piece) { copy_short(extend(piece.size()), piece); }

void writer::bytes(std::string_view piece) {
  write(varint_bytes_max + piece.size(), [piece](char* to) { return write_bytes(to, piece); });
}

[[gnu::noinline]] void writer::grow(std::size_t more) {
  constexpr std::size_t capacity_min = 256;
  const auto used = size(), capacity = std::max({capacity_min, 2 * used, used + more});
  auto larger = std::make_unique_for_overwrite<char[]>(capacity);
  at_ = std::copy(begin_.get(), at_, larger.get());
  end_ = larger.get() + capacity;
  begin_ = std::move(larger);
}

// Inserts a length prefix before the bytes from `first` to the end of the buffer. One byte was reserved for the prefix; if the prefix is
// longer, the bytes are moved to make room.
void writer::put_length_before(std::size_t first) {
  const auto length = size() - first;
  if (length >= 0x80) {
    const auto more = static_cast<std::size_t>(std::bit_width(length) - 1) / 7;
    extend(more);
    std::memmove(data() + first + more, data() + first, length);
  }
  write_varint(data() + first - 1, length);
}

void reader::end_too_early() { throw decode_error("the record ends too early"); }

std::uint64_t reader::long_varint() {
  std::uint64_t v = 0;
  std::size_t n = 0;
  for (unsigned shift = 0; shift < 64; shift += 7) {
    if (n == rest_.size()) end_too_early();
    const std::uint64_t b = static_cast<std::uint8_t>(rest_[n++]);
    if (shift == 63 && b > 1) break;
    v |= (b & 0x7FU) << shift;
    if (b >= 0x80) continue;
    rest_.remove_prefix(n);
    return v;
  }
  throw decode_error("the encoded data is invalid: a number is longer than 64 bits");
}

std::uint64_t reader::fixed64() {
  if (rest_.size() < 8) end_too_early();
  std::uint64_t v = 0;
  std::memcpy(&v, rest_.data(), sizeof v);
  rest_.remove_prefix(8);
  return little_endian(v);
}

void reader::too_long() { throw decode_error("a string's length exceeds the rest of its record"); }

}  // namespace wire

void encode_fields(const record_type& type, const void* object, std::string& out) {
  wire::writer fields;
  encode_fields(type, object, fields);
  out.append(fields.view());
}

void encode_fields(const record_type& type, const void* object, wire::writer& out) { put_fields(out, type.fields, object); }

void require_encodable(const value& v) {
  for (const auto& f : v.type().fields)
    if (f.has_literal) require_texts(f, v.data());
}

// This operator is defined in the encoder's file, because the encoder calls it to compare each nested value with its default.
[[gnu::noinline]] bool operator==(const nested& a, const nested& b) {
  if (a.field->is_money && b.field->is_money) return *static_cast<const money*>(a.object) == *static_cast<const money*>(b.object);
  const auto size = a.size();
  if (size != b.size()) return false;
  for (std::size_t i = 0; i < size; ++i)
    if (a.field_at(i).get(a.holder_at(i)) != b.field_at(i).get(b.holder_at(i))) return false;
  return true;
}

stored_id stored_id_of(const field_spec& f, std::int64_t position) {
  if (position < 0 || position >= std::ssize(f.literals))
    throw std::logic_error("field '" + std::string(f.name) + "' has an enumeration value for which texts() has no text");
  return f.stored_literals[static_cast<std::size_t>(position)].id;
}

std::int64_t literal_with(const field_spec& f, stored_id id) {
  for (const auto& l : f.stored_literals)
    if (l.id == id) return l.value;
  throw decode_error("field '" + std::string(f.name) + "' has a value that this version does not declare");
}

std::uint16_t index_of_context(const type_catalog& types, std::uint64_t id) {
  for (std::size_t i = 0; i < types.contexts.size(); ++i)
    if (to_number(types.contexts[i]) == id) return static_cast<std::uint16_t>(i);
  throw decode_error("this version declares no context with the id " + std::to_string(id));
}

value decode_fields(const record_type& type, std::uint16_t version, std::string_view bytes, newer_data newer) {
  if (type.is_removed) return value::defaults_of(type);
  if (version > type.version)
    throw decode_error("'" + std::string(type.name) + "' was written by a newer program: the data have version " + std::to_string(version) +
                       " of this type, but this program declares version " + std::to_string(type.version));
  auto object = type.make();
  decode_record(type.name, type.fields, type.removed_keys, object.get(), bytes, newer);
  if (version < type.version && type.upcast != nullptr) type.upcast(version, object.get());
  return {type, std::move(object)};
}

[[gnu::flatten]] void decode_some_fields(const record_type& type, std::uint16_t version, std::string_view bytes,
                                         std::span<const field_spec* const> wanted, void* object) {
  wire::reader in(bytes);
  for (const auto* const f : wanted) {
    // Fields are usually stored in declaration order, so the search continues after the previous field.
    const auto searched = bytes.substr(0, bytes.size() - in.rest().size());
    wire::reader rest = in, again(searched);
    payload found;
    const bool is_ahead = find_payload(rest, f->id, found), is_stored = is_ahead || find_payload(again, f->id, found);
    if (is_ahead) in = rest;
    if (version != type.version || (!is_stored && !f->former_types.empty()))
      decode_with_upcasters(type, version, bytes, *f, object);
    else if (is_stored)
      decode_field(*f, object, found);
    else
      f->set(object, f->stored_default);
  }
}

[[gnu::flatten]] void encode_value(const value& v, wire::writer& out) {
  out.bytes(v.type().stored_name);
  out.varint(v.type().version);
  out.delimited([&] { encode_fields(v.type(), v.data(), out); });
}

void encode_value(const value& v, std::string& out) {
  wire::writer whole;
  encode_value(v, whole);
  out.append(whole.view());
}

value decode_value(wire::reader& in, const type_catalog& types, newer_data newer) {
  const auto name = in.bytes();
  const auto version = in.varint();
  if (version > 0xFFFF) throw decode_error("the encoded data is invalid: a type's version is out of range");
  const auto fields = in.bytes();
  const auto known = types.by_stored_name.find(name);
  if (known != types.by_stored_name.end()) return decode_fields(*known->second, static_cast<std::uint16_t>(version), fields, newer);
  if (newer == newer_data::skip_fields_and_types) return value::of(skipped_type{std::string(name)});
  throw decode_error("unknown type '" + std::string(name) + "'");
}

void require_declared(const value& v) {
  if (const auto* const skipped = v.as<skipped_type>()) throw decode_error("unknown type '" + skipped->name + "'");
}

std::string ordered_key(const scalar& s) {
  std::string key;
  const auto big_endian = [&](std::uint64_t v, unsigned bytes = 8) {
    v = __builtin_bswap64(little_endian(v));
    key.append(reinterpret_cast<const char*>(&v) + sizeof v - bytes, bytes);
  };
  constexpr std::uint64_t sign = 1ULL << 63U;
  if (const auto* i = std::get_if<std::int64_t>(&s))
    big_endian(static_cast<std::uint64_t>(*i) ^ sign);
  else if (const auto* b = std::get_if<bool>(&s))
    key.push_back(*b ? '\1' : '\0');
  else if (const auto* d = std::get_if<decimal>(&s)) {
    big_endian(static_cast<std::uint64_t>(d->whole) ^ sign);
    big_endian(d->millionths, 4);
  } else if (const auto* t = std::get_if<std::string_view>(&s))
    key = *t;
  return key;
}

}  // namespace crema
