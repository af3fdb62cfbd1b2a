// What has happened in one run, and the checks of the model's properties. The properties have the names that they have in the model.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "kernel/transaction.hpp"
#include "tests/kernel/rig/scenario.hpp"

namespace crema::kernel::rig {

/// The state of each aggregate, by its id.
using all_states = std::map<std::uint64_t, aggregate_state>;

class history {
 public:
  explicit history(const scenario& s) : scenario_(s), clients_(s.coordinators.size()) {}

  void note_request(std::size_t client) { clients_[client].began = ++clock_; }
  /// `label` is the command of the attempt that has produced the response.
  void note_response(std::size_t client, std::string label, std::string response);
  bool has_response(std::size_t client) const { return clients_[client].ended != 0; }
  bool has_all_responses() const;

  /// An ask has reached its aggregate.
  void note_ask(const std::string& label);
  /// `waiter` has waited for a lock that `holder` really had.
  void note_wait(const transaction& waiter, const transaction& holder);
  void note_victim(const transaction& t);
  void check(bool holds, const std::string& property) {
    if (!holds) violations_.insert(property);
  }

  /// Call this when nothing is left to do.
  void check_outcome(const all_states& durable);
  const std::set<std::string>& violations() const noexcept { return violations_; }

 private:
  struct client_log {
    std::uint64_t began = 0, ended = 0;
    std::string label, response;
  };

  struct past_wait {
    storage::transaction_id waiter, holder;
    transaction_age age_of_holder;
  };

  bool explains(const std::vector<std::size_t>& order, const all_states& durable) const;
  bool agrees_with_real_time(const std::vector<std::size_t>& order) const;

  const scenario& scenario_;
  std::vector<client_log> clients_;
  std::uint64_t clock_ = 0;
  std::set<std::string> asks_;
  std::vector<past_wait> waits_;
  std::set<std::string> violations_;
};

}  // namespace crema::kernel::rig
