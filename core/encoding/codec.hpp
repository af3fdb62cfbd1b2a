// The internal binary encoding of records, which the journal, state rows and messages use. formats/record.md describes the format.
//
// A record is encoded as one (id, value) pair for each field. The id is a hash of the field's name. An absent field is read as its stored
// default (field_spec::stored_default), which can differ from the member's current default. A field that the reader does not declare is an
// error. The bytes come from a disk or a peer, so decoding never trusts them: invalid bytes cause a decode_error, and have no other effect.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include <crema/record.hpp>
#include "core/encoding/wire.hpp"

namespace crema {

/// Appends the encoded fields of `object`, which must be an instance of `type`.
void encode_fields(const record_type& type, const void* object, wire::writer& out);
void encode_fields(const record_type& type, const void* object, std::string& out);

/// Throws std::logic_error if `v` cannot be encoded, because it contains an enumeration value that has no declared text.
void require_encodable(const value& v);

/// Decodes `bytes` into a new object. `version` is the version of the type that wrote the bytes. Throws decode_error.
value decode_fields(const record_type& type, std::uint16_t version, std::string_view bytes, newer_data newer = newer_data::reject);
/// Decodes only the `wanted` fields, into an existing object. The other fields are neither checked nor changed, which makes scans faster.
/// It is fastest if `wanted` is in declaration order. Throws decode_error.
void decode_some_fields(const record_type& type, std::uint16_t version, std::string_view bytes, std::span<const field_spec* const> wanted,
                        void* object);

/// The stored id of the literal (enum value) at this position in the field's enumeration. Throws std::logic_error if no text is declared
/// for that position.
stored_id stored_id_of(const field_spec& f, std::int64_t position);
/// The position of the literal that has this stored id, or of the literal that replaces it. Throws decode_error if there is none.
std::int64_t literal_with(const field_spec& f, stored_id id);
/// The index of the context with this stored id. Throws decode_error if there is none.
std::uint16_t index_of_context(const type_catalog& types, std::uint64_t id);

/// Encodes only the value's type name, version and fields.
void encode_value(const value& v, wire::writer& out);
void encode_value(const value& v, std::string& out);

/// Decodes what encode_value() wrote. Throws decode_error if the bytes are invalid, or if `types` does not contain the type.
value decode_value(wire::reader& in, const type_catalog& types, newer_data newer);
inline value decode_value(wire::reader& in, const type_catalog& types) { return decode_value(in, types, types.newer); }
/// Throws decode_error if `v` is only a placeholder, which decoding returns when it skips an unknown type.
void require_declared(const value& v);

/// Encodes a value as an index key, so that keys sort bytewise in the order of their values. The key of null is empty.
std::string ordered_key(const scalar& s);

}  // namespace crema
