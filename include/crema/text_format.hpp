#pragma once

#include <string_view>

namespace crema {

/// A kind of text that only a library can validate, for field_spec::with_format(). The node checks it in each command, and stores its
/// canonical form. A format is a constant, and is identified by its address.
struct text_format {
  std::string_view name;           ///< FROZEN
  std::string_view example;        ///< a valid text
  std::string_view module_name{};  ///< of the module that parses it; empty: it is built in

  static const text_format time_zone, currency;
};

inline constexpr text_format text_format::time_zone{"time-zone", "UTC"};
inline constexpr text_format text_format::currency{"currency", "EUR"};

}  // namespace crema
