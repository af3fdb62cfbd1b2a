// The transactions that one run of the rig executes. The notation is that of docs/internals/adr/0001-transactions.pml.
#pragma once

#include <cstddef>
#include <cstdint>
#include <istream>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <crema/placement.hpp>

namespace crema::kernel::rig {

/// The rules of the model, with its numbers, and one that only the rig has.
enum class rule : std::uint8_t {
  append = 1,
  read,
  once,
  undo,
  require,
  constant,
  append_and_ask_if_first,  ///< like `append`, but it makes its second ask only if its first one has found an empty state
};

struct step {
  std::uint64_t aggregate = 0;
  rule follows = rule::append;
  std::vector<std::size_t> asks = {};  ///< positions in scenario::steps
};

struct scenario {
  static constexpr shard_id shards = 3;

  std::string name;
  std::vector<step> steps;
  std::vector<std::size_t> coordinators;  ///< the first step of each transaction
  std::vector<shard_id> shard_of;         ///< by aggregate
  bool is_sequential = false;
  bool appends_overlap = false;  ///< a wrong declaration, because an append answers with the whole state

  scenario with_overlap() const;
};

/// `aggregates` and `rules` have three digits for each transaction. Throws std::invalid_argument for anything that the rig cannot run.
scenario make_scenario(std::string name, std::string_view aggregates, std::string_view rules, std::string_view shards,
                       const std::set<std::string>& flags = {});

/// Two or three transactions on four aggregates. Its name gives the arguments of make_scenario().
scenario random_scenario(std::uint64_t seed);

/// Reads the scenarios of a Spin model. Throws std::invalid_argument if it does not understand a rule, or a line of a scenario.
std::vector<scenario> read_scenarios(std::istream& model);

}  // namespace crema::kernel::rig
