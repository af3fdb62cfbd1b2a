// One side of the differential simulation (layout_comparison.hpp): a system in virtual time that is idle between any two calls.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "testkit/local_shards.hpp"
#include "testkit/sim/external_world.hpp"

namespace crema::sim {

class driven_layout {
 public:
  /// By what an aggregate has in every layout: its key, its parent's step, or the request that creates it.
  using number_table = std::map<std::string, std::uint64_t>;
  struct contents {
    std::map<std::string, std::vector<std::string>> lines;  ///< by their subject, such as "the events of order/7"
    std::set<std::string> raced;  ///< the events of aggregates that got several messages at one moment, in an order that is not guaranteed
  };

  /// `shards`: of each microservice. It takes the numbers that are in `numbers`, if `follows`; else it enters its own.
  driven_layout(const workload& s, system_declaration system, shard_id shards, std::uint64_t seed, number_table& numbers, bool follows,
                violations& found);
  ~driven_layout();

  /// "201 {…}". The body of a server error is left out, as it names the cause, and so are times of day.
  std::string send(const asked& request);
  /// Imports the workload's lines one by one, so that each gets the same numbers in every layout.
  void import_lines(const workload& s, violations& found);
  /// When the last request was decided. A chain that crosses shards may have to run again a moment later.
  timestamp decided_at() const noexcept { return decided_at_; }
  /// Lets time pass, with all timers and the actions of external services.
  void run_until(timestamp end);
  /// The contexts of one microservice of the split. Webhooks and browsers wait until the end.
  void begin_outage(const std::vector<std::uint16_t>& contexts);
  void end_outage();
  /// Returns whether the erasure has completed by `end`.
  bool forget(const std::string& subject, timestamp end);

  timestamp now() { return shards_.clock().wall(); }
  /// Nullopt: there is none. An overdue timer does not count.
  std::optional<timestamp> next_timer();
  std::optional<timestamp> next_schedule();
  /// What clients would know if they had read all collections.
  client_knowledge knowledge();
  contents read_contents();

 private:
  class sorted_calls;

  actors::runtime_settings make_settings(const workload& s, const system_declaration& system, std::uint64_t seed);
  result<outcome> run_rule(const actors::rule_call& call);
  std::string make_token();
  std::uint64_t choose_number(const actors::number_allocation& a);
  void connect();
  void run_until_idle();
  void switch_contexts(bool running);
  std::vector<stored_row> rows_of(collection_ref collection);

  number_table& numbers_;
  const bool follows_;
  std::size_t request_ = 0;                           // the number of the last one
  std::map<std::uint16_t, std::size_t> allocations_;  // by context, since then
  exchange_ptr exchange_;                             // of that request
  timestamp decided_at_;
  std::uint64_t last_number_ = 0;
  std::string decision_;                          // names the last one
  std::optional<std::size_t> rule_tokens_;        // that the running rule has taken
  std::map<std::string, std::size_t> call_keys_;  // by decision
  std::vector<std::uint16_t> down_;
  const actors::runtime_settings settings_;
  testing::local_shards shards_;
  const timestamp began_ = now();
  external_world world_;
  std::shared_ptr<sorted_calls> calls_;
  std::optional<transport> api_;
};

}  // namespace crema::sim
