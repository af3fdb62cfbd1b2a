#pragma once

#include <cstdint>
#include <string>

namespace crema {

/// A child that a command has caused (context_builder::child_of). It can be read once it has handled its parent's message.
struct child_address {
  std::string collection;  ///< "invoices"
  std::uint64_t id = 0;
  friend bool operator==(const child_address&, const child_address&) = default;
};

}  // namespace crema
