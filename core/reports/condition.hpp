// A condition describes something that is wrong now, in words for an operator. The health probe, `crema health`, the alerts and the console
// are all derived from the same list of conditions (docs/reference/conditions.md, ADR 152). All functions are pure.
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

/// The kinds of health problems. The order matters: a problem that can cause other problems is listed before them.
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
  node_degraded,
  recovering,
  node_not_ready,
  context_stopped,
  step_stuck,
  threads_lost,
  shard_unresponsive,
  unreadable_input,
  calls_blocked,
  calls_paused,
  calls_rejected,
  circuit_open,
  circuit_half_open,
  calls_waiting,
  notifications_failing,
  dead_letters,
  open_losses,
  outbox_full,
  outbox_growing,
  invariant_violated,
  invariant_differs,
  constraint_violated,
  states_differ,
  background_job_overdue,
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
  constraints_unchecked,
  erasure_incomplete,
  requests_dead_lettered,
  quota_exceeded,
  untrusted_proxy,
  unknown,  ///< a type that this version does not know, reported by a node with a newer version
};

/// The severity of a health condition (a current problem). With `info`, the health status stays UP. Every condition that an anonymous
/// client can cause has the severity `info`.
enum class condition_severity : std::uint8_t { info, warning, critical };
std::string_view name_of(condition_severity s) noexcept;

/// The properties that all health conditions (current problems) of one type share.
struct condition_kind {
  /// What a condition is about. A condition about a node has the node's name as its subject. With `halts_node`, the condition also makes
  /// that node's health probe report DOWN.
  enum class scope : std::uint8_t { system, node, halts_node };

  condition_type type;
  std::string_view name;       ///< such as "MicroserviceDown"
  std::string_view component;  ///< the component in /actuator/health that shows the condition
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

/// The work that is blocked while a health condition (a current problem) lasts.
struct waiting_work {
  std::uint64_t messages = 0;
  std::set<std::string> views{}, invariants{};
};

struct condition {
  condition_type type;
  /// What the problem is about, such as a context's name. For a problem of a node, leave this empty; set_reporting_node() fills in the
  /// node's name.
  std::string subject{};
  std::string detail{};  ///< whole sentences, without personal data
  /// The other problems that can cause this one. If one of them is present, this problem is treated as its symptom. A cause with an empty
  /// subject matches any subject.
  std::vector<condition_key> causes{};
  waiting_work waiting{};
  std::optional<timestamp> since{};
  condition_severity severity = kind().severity;
  std::set<std::string> nodes{};  ///< the nodes that report the condition

  const condition_kind& kind() const noexcept { return condition_kinds()[static_cast<std::size_t>(type)]; }
  /// The summary of the condition's kind with the subject filled in, such as "drink is down".
  std::string summary() const;
};

/// A number with its noun, such as "1 message" or "7 messages", for use in a detail.
inline std::string count_of(std::uint64_t n, const std::string& noun) { return std::to_string(n) + " " + noun + (n == 1 ? "" : "s"); }
/// The health conditions (problems) that would stop this context from working, such as a missing leader.
std::vector<condition_key> outages_of(const system_declaration& system, std::uint16_t context);

/// Records that `node` has reported all these health conditions (problems). For each condition that is about a node, also sets the subject
/// to `node`. `node` is empty for a standalone node.
void set_reporting_node(std::vector<condition>& all, const std::string& node);
/// Merges conditions that have the same type and subject, which happens when several shards or nodes report the same problem. The most
/// severe conditions come first.
std::vector<condition> merge_conditions(std::vector<condition> all);
/// Removes each health condition (problem) that is only a symptom of another condition in the list. The cause inherits the blocked work of
/// its symptoms, and their severity if that is higher. `all` must be a result of merge_conditions().
std::vector<condition> without_symptoms(std::vector<condition> all);

/// The condition as JSON, as /actuator/conditions shows it. Set `with_causes` only when sending the condition to another node.
nlohmann::json show_condition(const condition& c, bool with_causes = false);
/// Parses the output of show_condition(). Throws nlohmann::json::exception.
condition read_condition(const nlohmann::json& shown);

}  // namespace crema
