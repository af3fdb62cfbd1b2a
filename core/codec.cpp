#include "core/codec.hpp"

#include <algorithm>
#include <bit>
#include <cstring>
#include <iterator>
#include <type_traits>

#include "base/text/text.hpp"

namespace crema {

namespace {

// Wire kinds: how a reader that does not know a tag skips it. FROZEN.
enum wire_kind : std::uint64_t { wire_varint = 0, wire_fixed64 = 1, wire_bytes = 2, wire_null = 3 };

std::uint64_t little_endian(std::uint64_t v) noexcept { return std::endian::native == std::endian::little ? v : __builtin_bswap64(v); }

// A field's head, and the number behind it.
void put_head(wire::writer& out, std::uint64_t tag, wire_kind kind, std::uint64_t number) {
  out.varint(tag << 2U | kind);
  out.varint(number);
}

// As bytes, so that a reader that does not know the tag skips it.
void put_decimal(wire::writer& out, std::uint64_t tag, decimal d) {
  out.varint(tag << 2U | wire_bytes);
  out.delimited([&] {
    out.varint(wire::zigzag(d.whole));
    out.varint(d.millionths);
  });
}

[[gnu::noinline]] void put_nested(wire::writer& out, std::uint64_t tag, const nested& value);

// A non-null default is left out; a nullable field says explicitly that it is set, so null is its default.
void put_field(wire::writer& out, std::uint64_t tag, bool nullable, const scalar& s) {
  switch (s.index()) {
    case 1:
      if (const auto i = *std::get_if<std::int64_t>(&s); i != 0 || nullable) put_head(out, tag, wire_varint, wire::zigzag(i));
      break;
    case 2:
      if (const auto d = *std::get_if<decimal>(&s); d != decimal{} || nullable) put_decimal(out, tag, d);
      break;
    case 3:
      if (const auto b = *std::get_if<bool>(&s); b || nullable) put_head(out, tag, wire_varint, b ? 2 : 0);
      break;
    case 4:
      if (const auto text = *std::get_if<std::string_view>(&s); !text.empty() || nullable) {
        out.varint(tag << 2U | wire_bytes);
        out.bytes(text);
      }
      break;
    case 5: put_nested(out, tag, *std::get_if<nested>(&s)); break;
    default: break;  // null
  }
}

// Each part is written, also zero and null: an item has no default. Every item of a list has the tag 1.
void put_nested(wire::writer& out, std::uint64_t tag, const nested& value) {
  out.varint(tag << 2U | wire_bytes);
  out.delimited([&] {
    for (std::size_t i = 0, size = value.size(); i < size; ++i) {
      const auto part_tag = value.field->kind == field_kind::list ? 1 : i + 1;
      if (const auto s = value.field_at(i).get(value.holder_at(i)); std::holds_alternative<std::monostate>(s))
        out.varint(part_tag << 2U | wire_null);
      else
        put_field(out, part_tag, true, s);
    }
  });
}
static_assert(std::is_same_v<scalar, std::variant<std::monostate, std::int64_t, decimal, bool, std::string_view, nested>>);

scalar read_scalar(wire::reader& in, std::uint64_t kind) {
  switch (kind) {
    case wire_varint: return wire::unzigzag(in.varint());
    case wire_fixed64:  // only of a tag that nobody knows: a decimal that did not come as bytes fits no field
      in.fixed64();
      return decimal{};
    case wire_bytes: return in.bytes();
    default: return std::monostate{};
  }
}

// The scalar as the field wants it, or decode_error: bytes on a disk may have been written for another type.
scalar fit(const field_spec& f, const scalar& s) {
  if (f.nullable && std::holds_alternative<std::monostate>(s)) return s;
  if (const auto* i = std::get_if<std::int64_t>(&s)) {
    if (f.kind == field_kind::integer || f.kind == field_kind::time || f.kind == field_kind::date) return s;
    if (f.kind == field_kind::literal && *i >= 0 && *i < std::ssize(f.literals)) return s;
    if (f.kind == field_kind::boolean) return *i != 0;
  } else if (const auto* bytes = std::get_if<std::string_view>(&s)) {
    if (f.kind == field_kind::text) return s;
    if (f.kind == field_kind::decimal) {
      wire::reader in(*bytes);
      const auto whole = wire::unzigzag(in.varint());
      const auto millionths = in.varint();
      if (millionths < millionths_end && in.done()) return decimal{whole, static_cast<std::uint32_t>(millionths)};
    }
  }
  throw decode_error("field '" + std::string(f.name) + "' has another type on disk");
}

void decode_nested(const field_spec& f, void* object, std::string_view bytes);

void decode_field(const field_spec& f, void* object, const scalar& s) {
  if (const auto* bytes = std::get_if<std::string_view>(&s); bytes != nullptr && f.has_parts())
    decode_nested(f, object, *bytes);
  else
    f.set(object, fit(f, s));
}

void decode_record(const field_list& fields, void* object, std::string_view bytes) {
  for (wire::reader in(bytes); !in.done();) {
    const auto head = in.varint();
    const auto s = read_scalar(in, head & 3U);
    const auto tag = head >> 2U;
    if (tag == 0) throw decode_error("a field has tag 0");
    if (tag <= fields.size()) decode_field(fields[static_cast<std::size_t>(tag - 1)], object, s);
  }
}

// The declaration bounds the depth, and the bytes bound the number of items. max_items is not checked: it may have been lowered since.
void decode_nested(const field_spec& f, void* object, std::string_view bytes) {
  void* const value = f.reset(object);
  if (f.kind == field_kind::record) return decode_record(f.parts, value, bytes);
  for (wire::reader in(bytes); !in.done();) {
    const auto head = in.varint();
    if (head >> 2U != 1) throw decode_error("field '" + std::string(f.name) + "' is not a list on disk");
    decode_field(f.parts.front(), f.append(value), read_scalar(in, head & 3U));
  }
}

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
  char* const first = write_varint(reserve(varint_bytes_max + piece.size()), piece.size());
  at_ = first + piece.size();
  copy_short(first, piece);
}

[[gnu::noinline]] void writer::grow(std::size_t more) {
  constexpr std::size_t capacity_min = 256;
  const auto used = size(), capacity = std::max({capacity_min, 2 * used, used + more});
  auto larger = std::make_unique_for_overwrite<char[]>(capacity);
  at_ = std::copy(begin_.get(), at_, larger.get());
  end_ = larger.get() + capacity;
  begin_ = std::move(larger);
}

// One byte was left for it, which is mostly enough.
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
  throw decode_error("a number is longer than 64 bits");
}

std::uint64_t reader::fixed64() {
  if (rest_.size() < 8) end_too_early();
  std::uint64_t v = 0;
  std::memcpy(&v, rest_.data(), sizeof v);
  rest_.remove_prefix(8);
  return little_endian(v);
}

void reader::too_long() { throw decode_error("a text is longer than its record"); }

}  // namespace wire

void encode_fields(const record_type& type, const void* object, std::string& out) {
  wire::writer fields;
  encode_fields(type, object, fields);
  out.append(fields.view());
}

[[gnu::flatten]] void encode_fields(const record_type& type, const void* object, wire::writer& out) {
  std::uint64_t tag = 0;
  for (const auto& f : type.fields) put_field(out, ++tag, f.nullable, f.get(object));
}

value decode_fields(const record_type& type, std::uint16_t version, std::string_view bytes) {
  if (version > type.version)
    throw decode_error("'" + std::string(type.name) + "' was written by a newer crema (version " + std::to_string(version) + ", known is " +
                       std::to_string(type.version) + ")");
  auto object = type.make();
  decode_record(type.fields, object.get(), bytes);
  if (version < type.version && type.upcast != nullptr) type.upcast(version, object.get());
  return {type, std::move(object)};
}

void encode_value(const value& v, wire::writer& out) {
  out.bytes(v.type().name);
  out.varint(v.type().version);
  out.delimited([&] { encode_fields(v.type(), v.data(), out); });
}

void encode_value(const value& v, std::string& out) {
  wire::writer whole;
  encode_value(v, whole);
  out.append(whole.view());
}

value decode_value(wire::reader& in, const type_catalog& types) {
  const auto name = in.bytes();
  const auto version = in.varint();
  if (version > 0xFFFF) throw decode_error("a version is out of range");
  const auto fields = in.bytes();
  const auto known = types.find(name);
  if (known == types.end()) throw decode_error("nobody knows the type '" + std::string(name) + "'");
  return decode_fields(*known->second, static_cast<std::uint16_t>(version), fields);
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
