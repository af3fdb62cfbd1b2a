#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace crema::launch {

/// A node that `crema scale` has added. Every later launch must start it too, because its microservice may need its vote.
struct added_node {
  std::string microservice{};   ///< the name of its first node
  std::uint32_t number = 0;     ///< from 2
  std::size_t port_offset = 0;  ///< from the configured port of each listener
};

}  // namespace crema::launch
