#pragma once

#include <cstdint>
#include <string>

namespace crema {

/// Identifies a child aggregate that is created as a consequence of a command (see context_builder::child_of). The child is created
/// asynchronously, so it can be read only after it has handled the message from its parent.
struct child_address {
  std::string collection;  ///< the child's collection, such as "invoices"
  std::uint64_t id = 0;
  friend bool operator==(const child_address&, const child_address&) = default;
};

}  // namespace crema
