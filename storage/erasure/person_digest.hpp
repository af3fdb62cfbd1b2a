// The digests (hashes) by which an erasure recognizes a person's values and accounts without storing them. FROZEN: the digests are stored
// on disk, so their computation must never change.
#pragma once

#include <cstdint>
#include <optional>

#include <crema/declaration.hpp>
#include <crema/principal.hpp>

namespace crema::storage {

/// Returns the digest of a field's name and value. Different spellings of a value have the same digest: the value is converted to its
/// canonical format, and ASCII case and the separators in a long number are ignored. Returns nullopt unless the value is a non-empty text,
/// or a non-zero number in a field that identifies a person.
std::optional<std::uint64_t> digest_of_value(const text_formats& formats, const field_spec& field, const scalar& value);

/// Returns the digest of exactly this text, regardless of its field.
std::uint64_t digest_of_text(std::string_view text) noexcept;

/// Where an erasure removes the person's account: in all records, or only in records caused by commands to the person's own aggregates.
enum class account_scope : std::uint8_t { everywhere, own_aggregates };
/// Returns the digest of the principal's account, or nullopt if the principal is not a signed-in customer.
std::optional<std::uint64_t> digest_of_account(const principal& who, account_scope scope = account_scope::everywhere);

}  // namespace crema::storage
