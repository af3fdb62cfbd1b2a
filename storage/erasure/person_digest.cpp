#include "storage/erasure/person_digest.hpp"

#include <algorithm>

#include "core/messages/customer_principal.hpp"
#include "storage/layout/record.hpp"

namespace crema::storage {

namespace {

std::string normalized_spelling(std::string text) {
  constexpr std::ptrdiff_t grouped_digits_min = 7;
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  if (text.find_first_not_of("0123456789 -.()+") == std::string::npos && std::ranges::count_if(text, is_digit) >= grouped_digits_min)
    std::erase_if(text, std::not_fn(is_digit));
  for (auto& c : text) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return text;
}

}  // namespace

std::optional<std::uint64_t> digest_of_value(const text_formats& formats, const field_spec& field, const scalar& value) {
  const auto digest = [&](const std::string& text) { return checksum(std::string(field.name) + '=' + text, 0); };
  if (const auto* const number = std::get_if<std::int64_t>(&value); number != nullptr && field.identifying && *number != 0)
    return digest(std::to_string(*number));
  const auto* const text = std::get_if<std::string_view>(&value);
  if (text == nullptr || text->empty()) return std::nullopt;
  // Convert the text to its canonical format first, because application code may have built the value in another format.
  return digest(normalized_spelling(formats.canonicalized(field, value).value_or(std::string(*text))));
}

std::uint64_t digest_of_text(std::string_view text) noexcept { return checksum(text, 3); }

std::optional<std::uint64_t> digest_of_account(const principal& who, account_scope scope) {
  if (!is_customer(who) || who.id().empty()) return std::nullopt;
  return checksum(who.id(), 1 + static_cast<std::uint64_t>(scope));
}

}  // namespace crema::storage
