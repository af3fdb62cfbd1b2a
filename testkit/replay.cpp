#include "testkit/replay.hpp"

#include <algorithm>
#include <charconv>
#include <sstream>
#include <stdexcept>

namespace crema::sim {

std::string to_text(const replay& r) {
  std::string commands = !r.commands ? "all" : r.commands->empty() ? "none" : "";
  if (r.commands)
    for (const auto position : *r.commands) commands.append(commands.empty() ? "" : ",").append(std::to_string(position));
  return "seed=" + std::to_string(r.seed) + " nodes=" + std::to_string(r.nodes) + " commands=" + commands + " faults=" + to_text(r.faults);
}

replay parse_replay(const std::string& text) {
  const auto unreadable = [&] { return std::invalid_argument("the expected format is 'seed=17 nodes=1 commands=3,9 faults=crash@300:1'"); };
  std::istringstream words(text);
  const auto value_after = [&](std::string_view key) {
    std::string word;
    if (!(words >> word) || !word.starts_with(key)) throw unreadable();
    return word.substr(key.size());
  };
  const auto number = [&](const std::string& digits) {
    std::uint64_t n = 0;
    if (std::from_chars(digits.data(), digits.data() + digits.size(), n).ptr != digits.data() + digits.size() || n == 0) throw unreadable();
    return n;
  };
  replay r;
  r.seed = number(value_after("seed="));
  r.nodes = number(value_after("nodes="));
  if (const auto commands = value_after("commands="); commands != "all") {
    r.commands.emplace();
    std::istringstream positions(commands == "none" ? "" : commands);
    for (std::string one; std::getline(positions, one, ',');) r.commands->push_back(number(one));
    std::ranges::sort(*r.commands);
  }
  r.faults = parse_faults(value_after("faults="));
  return r;
}

}  // namespace crema::sim
