// The digests by which an erasure recognizes a person's values and accounts. FROZEN.
#pragma once

#include <cstdint>
#include <optional>

#include <crema/declaration.hpp>
#include <crema/principal.hpp>

namespace crema::storage {

/// Of a field's name and its text or number. It is the same for all spellings: the forms of the field's format, the case of ASCII letters,
/// and the separators in a long number. nullopt: the value is empty, or of another kind.
std::optional<std::uint64_t> digest_of_value(const text_formats& formats, const field_spec& field, const scalar& value);

/// Of exactly this text, in any field.
std::uint64_t digest_of_text(std::string_view text) noexcept;

/// Where an account is removed.
enum class account_scope : std::uint8_t { everywhere, own_aggregates };
/// nullopt: it is no signed-in customer.
std::optional<std::uint64_t> digest_of_account(const principal& who, account_scope scope = account_scope::everywhere);

}  // namespace crema::storage
