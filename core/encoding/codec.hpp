// The binary form of a record, used inside: journal, state rows, messages. Format: docs/formats/record.md.
//
// A record is its fields as (id, value) pairs, the id being a hash of the field's name. An absent field has its stored default. A field
// that the reader does not declare is an error. The bytes come from a disk or a peer, so decoding never trusts them: it throws
// decode_error and touches nothing else.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include <crema/record.hpp>
#include "core/encoding/wire.hpp"

namespace crema {

/// Appends the fields of `object`, which is a `type`.
void encode_fields(const record_type& type, const void* object, wire::writer& out);
void encode_fields(const record_type& type, const void* object, std::string& out);

/// Throws std::logic_error if encode_fields() would: for a value of an enumeration that has no text.
void require_encodable(const value& v);

/// Reads `bytes`, written by version `version` of the type, into a new object. Throws decode_error.
value decode_fields(const record_type& type, std::uint16_t version, std::string_view bytes, newer_data newer = newer_data::refuse);
/// Likewise for the fields `wanted`, into an existing object. For scans: the other fields are neither checked nor changed.
void decode_some_fields(const record_type& type, std::uint16_t version, std::string_view bytes, std::span<const field_spec* const> wanted,
                        void* object);

/// The id of the literal at this position. Throws std::logic_error if the enumeration has no text for it.
stored_id stored_id_of(const field_spec& f, std::int64_t position);
/// The position of the literal that is stored so, or that replaces it. Throws decode_error.
std::int64_t literal_with(const field_spec& f, stored_id id);
/// The index of the context whose stored_id has this number. Throws decode_error.
std::uint16_t index_of_context(const type_catalog& types, std::uint64_t id);

/// Encodes the type name, version and fields, without an envelope.
void encode_value(const value& v, wire::writer& out);
void encode_value(const value& v, std::string& out);

/// Reads what encode_value wrote. Throws decode_error, also for a type that `types` does not know.
value decode_value(wire::reader& in, const type_catalog& types, newer_data newer);
inline value decode_value(wire::reader& in, const type_catalog& types) { return decode_value(in, types, types.newer); }
/// Throws decode_error for the placeholder of a skipped type.
void require_declared(const value& v);

/// A key whose byte order is the value's order: for indexes. Empty for null.
std::string ordered_key(const scalar& s);

}  // namespace crema
