// Parses phone numbers with libphonenumber. Only their length is validated, because the numbering plans that distributions ship can be
// years out of date.
#pragma once

#include <string>
#include <string_view>

#include <crema/declaration.hpp>

namespace crema::phone_numbers {

/// Whether libphonenumber knows `country`, an ISO 3166 code such as "KR". The first call loads the numbering plans of all countries.
bool has_numbering_plan(std::string_view country);
/// The parser for a country that has a numbering plan. Thread-safe.
text_formats::parser parser_for(const std::string& country);

}  // namespace crema::phone_numbers
