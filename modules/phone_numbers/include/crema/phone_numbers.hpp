// Phone numbers: a client may send any common spelling, and rules, searches and grants see one.
//
//   field<&contact::phone>("phoneNumber").with_format(phone_numbers::format)
//
// Numbers of the country in the setting phone.country are stored in national form ("01012345678"), others in E.164 ("+4915123456789").
#pragma once

#include <crema/text_format.hpp>

namespace crema::phone_numbers {

inline constexpr text_format format{"tel", "+821012345670", "phone_numbers"};

}  // namespace crema::phone_numbers
