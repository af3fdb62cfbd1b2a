#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace crema::launch {

/// A node that `crema scale` has added. Every later launch must start this node too, because the Raft groups of its microservice may need
/// the node for a majority.
struct added_node {
  std::string microservice{};   ///< the node's microservice, which is named after its first node
  std::uint32_t number = 0;     ///< the node's position in its microservice; the first added node is 2
  std::size_t port_offset = 0;  ///< added to the configured port of each listener
};

}  // namespace crema::launch
