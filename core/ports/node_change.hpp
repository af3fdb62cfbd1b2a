#pragma once

#include <cstdint>

namespace crema {

/// An operator's action on a cluster node.
enum class node_change : std::uint8_t {
  remove,  ///< remove the node permanently
  drain,   ///< prepare for shutdown: the node gives up leadership and reports not ready
  add,     ///< return a drained node to service
  lead     ///< transfer leadership to the node
};

}  // namespace crema
