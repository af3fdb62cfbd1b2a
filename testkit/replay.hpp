// Identifies one run of a generated simulation, so that the run can be repeated. The text form is the value of CREMA_REPLAY, for example
// "seed=17 nodes=1 commands=3,9 faults=crash@300:1".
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
  /// The positions of the commands to send, in ascending order. If nullopt, all commands are sent.
  std::optional<std::vector<std::size_t>> commands;
  fault_list faults;
};

std::string to_text(const replay& r);
/// Parses the result of to_text(). Throws std::invalid_argument if the text is malformed.
replay parse_replay(const std::string& text);

}  // namespace crema::sim
