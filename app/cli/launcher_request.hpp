#pragma once

#include <cstdint>
#include <string>

namespace crema::cli {

/// A request from a command to a launcher. The launcher starts the requested step, and responds at once with the state of its nodes.
struct launcher_request {
  enum class kind : std::uint8_t {
    list,
    restart,  ///< checks the program and the settings, and then replaces the node's process
    add,      ///< starts the node `number` of the microservice `name`, unless that node is running
    stop,     ///< stops a node that `scale` has added; the node is not restarted
    forget,   ///< removes a stopped node that `scale` has added, and deletes its directory
  };

  kind is = kind::list;
  std::string name{};
  std::uint32_t number = 0;
};

}  // namespace crema::cli
