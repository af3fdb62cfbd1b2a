#pragma once

#include <cstdint>
#include <string>

namespace crema::cli {

/// What a launcher tells commands about one of its nodes.
struct launched_node {
  static constexpr std::uint32_t of_microservice_max = 9;

  std::string name{}, url{};
  std::string microservice{};  ///< the name of its first node; empty in a cluster that is not split
  std::uint32_t number = 1;    ///< among the nodes of its microservice
  std::string status{}, note{};
  std::int64_t process = 0;  ///< 0: none runs
  std::int64_t up_seconds = 0;
  std::uint64_t restarts = 0;  ///< after failures
  std::string awaited{};       ///< "drink to become ready"; empty: the launcher waits for nothing
  bool is_changing = false;    ///< a requested start, restart or stop has not ended yet
  std::string failure{};       ///< why the last requested change has failed; empty: it has not
};

}  // namespace crema::cli
