#pragma once

#include <cstdint>
#include <string>

namespace crema::cli {

/// One step that a command asks of a launcher. The launcher begins the step, and answers at once with the state of its nodes.
struct launcher_request {
  /// FROZEN: a launcher may be older than the command.
  enum class kind : std::uint8_t {
    list = 0,
    restart = 1,  ///< checks the program and the settings, and then replaces the node's process
    add = 2,      ///< starts the node `number` of the microservice `name`, unless that node runs
    stop = 3,     ///< an added node, which then stays down
    forget = 4,   ///< an added node that is down, with its directory
  };

  kind is = kind::list;
  std::string name{};
  std::uint32_t number = 0;
};

}  // namespace crema::cli
