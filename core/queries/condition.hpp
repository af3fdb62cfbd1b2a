// A condition is something that is wrong now, in an operator's words. The probe, `crema health`, the alerts and the console all follow from
// one list of them (docs/conditions.md, docs/adr/0152). Pure.
#pragma once

#include <compare>
#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <crema/time.hpp>

namespace crema {

class system_declaration;

/// A cause comes before its symptoms.
enum class condition_type : std::uint8_t {
  microservice_down,
  node_down,
  no_leader,
  node_not_live,
  journal_blocked,
  disk_full,
  data_damaged,
  replica_lost,
  replicas_differ,
  node_unfit,
  recovering,
  node_not_ready,
  context_stopped,
  step_stuck,
  threads_lost,
  shard_silent,
  unreadable_input,
  calls_blocked,
  calls_paused,
  calls_refused,
  circuit_open,
  calls_waiting,
  notifications_failing,
  dead_letters,
  open_losses,
  outbox_full,
  outbox_growing,
  book_broken,
  book_differs,
  states_differ,
  overlap_violated,
  duty_overdue,
  requests_failing,
  crash_loop,
  context_restarting,
  webhooks_unreadable,
  connection_down,
  nodes_differ,
  node_behind,
  too_few_voters,
  duplicate_name,
  replica_rebuilt,
  disk_filling,
  certificate_expiring,
  wrong_clock,
  disk_slow,
  building,
  requests_given_up,
  budget_exceeded,
  untrusted_proxy,
  unknown,  ///< reported by a newer version
};

/// `info` leaves health UP. All that a stranger can cause is `info`.
enum class condition_severity : std::uint8_t { info, warning, critical };
std::string_view name_of(condition_severity s) noexcept;

/// What all conditions of a type share.
struct condition_kind {
  /// A condition of a node has the node's name as its subject. One that halts it also makes its probe DOWN.
  enum class scope : std::uint8_t { system, node, halts_node };

  condition_type type;
  std::string_view name;       ///< "MicroserviceDown"
  std::string_view component;  ///< of /actuator/health
  condition_severity severity;
  scope of;
  std::string_view summary, remedy;  ///< "{}" stands for the subject
};
std::span<const condition_kind> condition_kinds() noexcept;

struct condition_key {
  condition_type type;
  std::string subject{};

  auto operator<=>(const condition_key&) const = default;
};

/// What cannot go on while a condition lasts.
struct waiting_work {
  std::uint64_t messages = 0;
  std::set<std::string> views{}, books{};
};

struct condition {
  condition_type type;
  std::string subject{};  ///< left empty by the source of a node's condition: see name_node()
  std::string detail{};   ///< sentences, without personal data
  /// If one of these is present, this condition is only its symptom. An empty subject stands for any.
  std::vector<condition_key> causes{};
  waiting_work waiting{};
  std::optional<timestamp> since{};
  condition_severity severity = kind().severity;
  std::set<std::string> nodes{};  ///< that report it

  const condition_kind& kind() const noexcept { return condition_kinds()[static_cast<std::size_t>(type)]; }
  /// "drink is down"
  std::string summary() const;
};

/// "1 message", "7 messages": for a detail.
inline std::string count_of(std::uint64_t n, const std::string& noun) { return std::to_string(n) + " " + noun + (n == 1 ? "" : "s"); }
/// The conditions under which a context does no work.
std::vector<condition_key> outages_of(const system_declaration& system, std::uint16_t context);

/// Makes `node` the reporter of all, and the subject of those that are about a node. It is empty for a standalone node.
void name_node(std::vector<condition>& all, const std::string& node);
/// Joins those with the same type and subject, as several shards or nodes report them. The worst come first.
std::vector<condition> merge_conditions(std::vector<condition> all);
/// Leaves one condition for each cause. It takes over what its symptoms wait for, and their severity if that is worse. `all`: merged.
std::vector<condition> without_symptoms(std::vector<condition> all);

/// As /actuator/conditions has it. Only other nodes need `with_causes`.
nlohmann::json show_condition(const condition& c, bool with_causes = false);
/// The inverse. Throws nlohmann::json::exception.
condition read_condition(const nlohmann::json& shown);

}  // namespace crema
