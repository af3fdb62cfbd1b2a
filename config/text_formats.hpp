// What libraries know of phone numbers (libphonenumber), currencies (ICU) and time zones, for crema::text_formats.
//
// A phone number of the shop's country is stored as it is dialled there, "01012345678"; any other as E.164 has it, "+4915123456789". It has
// to have a length that its country has. Whether it is in use is not asked: a distribution's numbering plans are years old.
#pragma once

#include <string>
#include <string_view>

#include "behaviors/core/declaration.hpp"

namespace crema::config {

bool is_country(std::string_view code);   ///< "KR" (ISO 3166-1); also where it is empty
bool is_currency(std::string_view code);  ///< "KRW" (ISO 4217); also where it is empty

/// For a shop in that country. Numbering plans are loaded here, and only for a system that has phone numbers.
text_formats formats_of(const system_declaration& system, std::string country);

}  // namespace crema::config
