#pragma once

#include <string_view>

namespace crema {

/// A format for field_spec::with_format(): a kind of text whose validation needs a library, such as a time zone. The node
/// validates such fields in each command, and stores their canonical form. Define each format as a constant, because formats are compared
/// by address.
struct text_format {
  std::string_view name;           ///< FROZEN: never change the name of an existing format
  std::string_view example;        ///< an example of a valid text
  std::string_view module_name{};  ///< the module that provides the parser; empty if the parser is built in

  static const text_format time_zone, currency;
};

inline constexpr text_format text_format::time_zone{"time-zone", "UTC"};
inline constexpr text_format text_format::currency{"currency", "EUR"};

}  // namespace crema
