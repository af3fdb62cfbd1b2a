// Which transactions must precede which others in a serial order, and why. A serial order exists unless the graph has a cycle.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "testkit/sim/committed_history.hpp"

namespace crema::sim {

struct precedence {
  enum class reason : std::uint8_t {
    changed_first,     ///< both transactions changed the same aggregate; `change` is the earlier change
    read_saw,          ///< the answer of `read` depends on `change`
    read_missed,       ///< `read` was answered without `change`, and would have had another answer with it
    lookup_saw,        ///< `read` looked up the row that `change` wrote
    lookup_missed,     ///< `read` has looked up reference data without `change`
    found_none,        ///< `read` has found no aggregate of the context in which `change` has created one
    caused,            ///< the first transaction caused the second through a policy, a timer or a call
    responded_before,  ///< a client had the first response before the second request was sent
  };

  transaction_index first = 0, then = 0;
  reason why = reason::caused;
  const aggregate_change* change = nullptr;
  const logged_decision* read = nullptr;

  /// Orders by the two transactions only, so a set keeps one reason for each pair.
  friend bool operator<(const precedence& a, const precedence& b) noexcept {
    return std::pair(a.first, a.then) < std::pair(b.first, b.then);
  }
};

class precedence_graph {
 public:
  /// A part of the serial order in which a lookup would get its result: after one change, and before another. Either end may be open.
  struct window {
    std::optional<precedence> opened, closed;
  };

  /// Adds an edge. An edge from a transaction to itself is ignored.
  void add(const precedence& p);
  /// Records that `reader` is in one of the windows, of which there must be at least one. A row can return to an earlier state, and any of
  /// several aggregates can make `g.any` true.
  void add_choice(transaction_index reader, std::vector<window> windows);
  /// Records that the transaction's response arrived after `position` other successful responses (see grant::position).
  void add_response(transaction_index of, std::size_t position) { responses_.emplace_back(of, position); }
  /// Records that the transaction began after the clients had received `grants_before` successful responses.
  void add_request(transaction_index of, std::size_t grants_before) { requests_.emplace_back(of, grants_before); }

  /// A cycle with the fewest transactions; empty if there is none. Takes linear time unless there is a cycle or a choice.
  std::vector<precedence> shortest_cycle(std::size_t transactions) const;

 private:
  std::vector<precedence> edges_;
  std::map<transaction_index, std::vector<std::vector<window>>> choices_;  // by reader
  std::vector<std::pair<transaction_index, std::size_t>> responses_, requests_;
};

}  // namespace crema::sim
