// One run of a generated simulation as a text: "seed=17 nodes=1 commands=3,9 faults=crash@300:1".
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "testkit/sim/fault.hpp"

namespace crema::sim {

struct replay {
  std::uint64_t seed = 1;
  std::size_t nodes = 1;
  std::optional<std::vector<std::size_t>> commands;  ///< the positions of the commands to send, ascending; nullopt: all
  fault_list faults;
};

std::string to_text(const replay& r);
/// Throws std::invalid_argument.
replay parse_replay(const std::string& text);

}  // namespace crema::sim
