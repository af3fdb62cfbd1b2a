// One of the two systems that the differential simulation compares (layout_comparison.hpp). The system runs in virtual time, and is idle
// whenever a member function returns.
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
  /// The ids of aggregates, keyed by something that is the same in every layout: the aggregate's key, its parent's step, or the request
  /// that created the aggregate.
  using id_table = std::map<std::string, std::uint64_t>;
  struct contents {
    std::map<std::string, std::vector<std::string>> lines;  ///< the lines to compare, by subject, such as "the events of order/7"
    /// The subjects that must not be compared: the events of aggregates that received several messages at the same time, in an order that
    /// is not guaranteed.
    std::set<std::string> raced;
  };

  /// `shards` is the number of shards in each microservice. If `follows` is true, new aggregates get the ids that `ids` lists. Otherwise
  /// the layout allocates ids as usual, and records them in `ids`.
  driven_layout(const workload& s, system_declaration system, shard_id shards, std::uint64_t seed, id_table& ids, bool follows,
                violations& found);
  ~driven_layout();

  /// Sends the request, and returns the response's status and body, such as "201 {…}". Times of day are omitted. The body of a server error
  /// is omitted too, because it names a cause that depends on the layout.
  std::string send(const request_record& request);
  /// Imports the workload's lines one by one, so that each line creates the same ids in every layout.
  void import_lines(const workload& s, violations& found);
  /// When the last request was decided. A transaction that crosses shards may have to run again a moment later.
  timestamp decided_at() const noexcept { return decided_at_; }
  /// Lets time pass, with all timers and the actions of external services.
  void run_until(timestamp end);
  /// Takes down `contexts`, which form one microservice in the split layout. No webhook or browser request is delivered until end_outage().
  void begin_outage(const std::vector<std::uint16_t>& contexts);
  void end_outage();
  /// Erases the personal data of `subject`. Returns whether the erasure has completed by the time `end`.
  bool forget(const std::string& subject, timestamp end);

  timestamp now() { return shards_.clock().wall(); }
  /// When the next timer is due, or nullopt if there is no timer. An overdue timer does not count.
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
  std::uint64_t choose_id(const actors::id_allocation& a);
  void connect();
  void run_until_idle();
  void switch_contexts(bool running);
  std::vector<stored_row> rows_of(collection_ref collection);

  id_table& ids_;
  const bool follows_;
  std::size_t request_ = 0;                           // the number of the latest request
  std::map<std::uint16_t, std::size_t> allocations_;  // by context: the ids allocated since that request
  exchange_ptr exchange_;                             // the exchange of the latest request
  timestamp decided_at_;
  std::uint64_t last_id_ = 0;
  std::string decision_;                          // identifies the latest decision as "context/id/version"
  std::map<std::string, std::size_t> call_keys_;  // by decision: how many keys of calls were generated
  std::vector<std::uint16_t> down_;
  const actors::runtime_settings settings_;
  testing::local_shards shards_;
  const timestamp began_ = now();
  external_world world_;
  std::shared_ptr<sorted_calls> calls_;
  std::optional<transport> api_;
};

}  // namespace crema::sim
