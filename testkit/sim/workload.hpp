// A system's simulation workload: its clients' operations, and its final checks. It is generated from the declaration
// (operation_generator.hpp), or written by hand, as in behaviors/cafeteria/tests/workload.cpp.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <crema/declaration.hpp>
#include <crema/testing/fake_services.hpp>
#include "actors/settings.hpp"
#include "http/message/message.hpp"
#include "testkit/rng.hpp"
#include "testkit/sim/final_state.hpp"
#include "testkit/sim/violations.hpp"

namespace crema::sim {

/// One HTTP request that the workload wants a simulated client to send.
struct client_operation {
  http::method verb = http::method::get;
  std::string path;
  nlohmann::json body = {};              ///< the request's body; null if there is none
  const record_type* command = nullptr;  ///< its command type, if the workload names it
  /// In a run with tokens: the sender's role, and the field that names a row's owner. An empty role means a staff member.
  std::string role = {}, owner_field = {};
};

/// The clients' shared knowledge: the ids of created aggregates by collection, and the request count.
struct client_knowledge {
  std::map<std::string, std::vector<std::uint64_t>> made;
  /// By collection and action: the ids of the aggregates whose last response had a link to that action. An aggregate is removed when a
  /// client begins to change it.
  std::map<std::pair<std::string, std::string>, std::set<std::uint64_t>> offering;
  /// How many requests the clients have begun, including reads.
  std::size_t asked = 0;
  std::size_t operation_count = 0;  ///< how many of the requests came from the workload's `next` function

  /// The id of an aggregate in the collection, usually a recent one; 1 if none is known.
  std::uint64_t some(const std::string& collection, testing::rng& random) const {
    const auto at = made.find(collection);
    if (at == made.end() || at->second.empty()) return 1;
    constexpr std::size_t recent = 6;
    const auto count = at->second.size();
    const auto from = count > recent && !random.one_in(4) ? count - recent : 0;
    return at->second[from + random.below(count - from)];
  }
};

/// A read that has returned 200 or 404, and that claims to be current.
struct finished_read {
  const std::string& path;
  unsigned status = 0;
  const std::string& body;
  std::vector<std::string> acknowledged;  ///< the paths of the commands that had succeeded before the read was sent
};

/// Deliberate bugs in a system's own rules, by name. Each function replaces a rule with a faulty one.
using rule_canaries = std::map<std::string, void (*)(system_declaration&)>;

struct workload {
  std::string_view system;
  std::function<system_declaration()> declare;
  /// Chooses the system's own settings for this seed.
  std::function<void(system_settings& settings, testing::rng& random)> configure_system;
  std::vector<client_operation> opening;  ///< sent sequentially, before all other requests
  std::function<client_operation(testing::rng& random, const client_knowledge& known)> next;
  /// Runs once the system is quiescent.
  std::function<void(const final_state& end, violations& found)> check;

  /// If set, timers need to fire only if they are due within this time after the faults have ended.
  std::optional<std::chrono::milliseconds> timers_run_for = {};
  /// Whether a rejected transaction may record exactly one event (`recording_if_rejected`). If false, the checks treat a record with one
  /// event as proof that its request succeeded.
  bool rejection_may_be_one_event = false;
  /// A workload with services must set `timers_run_for`.
  testing::fake_services::factories services = {};
  bool follows_links = false;  ///< whether the clients maintain client_knowledge::offering
  bool uses_tokens = false;    ///< the nodes require a token
  /// An event that an external service causes, and whose loss is costly, such as a payment. Most restores are chosen to lose such an event.
  const record_type* costly_event = nullptr;
  rule_canaries canaries = {};
  std::string imported = {};  ///< JSON lines, which are imported before all requests
  std::function<void(const finished_read& read, violations& found)> check_read = {};
};

}  // namespace crema::sim
