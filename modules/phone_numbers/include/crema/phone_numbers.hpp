// A field format for phone numbers. A client may send any common spelling of a number. Rules, searches and access grants all see the same
// normalized spelling.
//
//   field<&contact::phone>("phoneNumber").with_format(phone_numbers::format)
//
// Numbers of the country in the setting phone.country are stored in national form ("01012345678"), others in E.164 ("+4915123456789").
#pragma once

#include <crema/text_format.hpp>

namespace crema::phone_numbers {

inline constexpr text_format format{"tel", "+821012345670", "phone_numbers"};

}  // namespace crema::phone_numbers
