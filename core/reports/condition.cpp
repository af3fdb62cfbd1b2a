#include "core/reports/condition.hpp"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <tuple>

#include <crema/declaration.hpp>
#include "core/base/text/program_name.hpp"
#include "core/declaration/microservices.hpp"
#include "core/encoding/json.hpp"
#include "core/reports/shown_conditions.hpp"

namespace crema {

namespace condition_table {

using enum condition_type;
using enum condition_severity;
using enum condition_kind::scope;

// clang-format off
constexpr auto all = std::to_array<condition_kind>({
    {microservice_down, "MicroserviceDown", "cluster", critical, system, "{} is down",
     "Start the microservice again, with its data directory. If it does not start, the last line of its output has the cause."},
    {node_down, "NodeDown", "cluster", warning, system, "{} does not answer",
     "Start the node again, or repair the network. If the node is permanently lost, run: crema cluster remove {}"},
    {no_leader, "NoLeader", "cluster", critical, system, "A leader is missing in {}",
     "Start the nodes that do not answer. If a majority of the replicas is permanently lost, the shard must be recovered. See: crema cluster status"},
    {node_not_live, "NodeNotLive", "process", critical, halts_node, "{} fails its liveness check", "Restart the node."},
    {journal_blocked, "JournalBlocked", "journal", critical, halts_node, "{} cannot commit", "The node cannot write to its journal. Check its disk, and the kernel's log."},
    {disk_full, "DiskFull", "storage", critical, halts_node, "{} has no room for more data", "Free disk space, or raise data.mapBytesMax."},
    {data_damaged, "DataDamaged", "storage", critical, node, "{} has damaged data",
     "The node's disk or memory is failing. First copy the data directory, then run crema verify on the copy."},
    {replica_lost, "ReplicaLost", "cluster", critical, system, "{} has lost its data",
     "Start the other replicas. If a majority of the replicas is permanently lost, the shard must be recovered. See: crema cluster status"},
    {replicas_differ, "ReplicasDiffer", "cluster", critical, system, "The replicas have different data", "Replicas of one shard must be identical, so the data cannot be trusted. Restore a backup."},
    {node_degraded, "NodeDegraded", "cluster", warning, node, "{} is degraded", "Repair the node's machine. Meanwhile, the node transfers its leaderships to healthier nodes, if there are any."},
    {recovering, "Recovering", "recovery", warning, node, "{} is recovering", "Wait for the recovery to finish. If it is waiting for a shard that has no leader, repair that shard first."},
    {node_not_ready, "NodeNotReady", "process", warning, node, "{} accepts no requests",
     "The node is starting, stopping or drained. To undo a drain, run: crema cluster add"},
    {context_stopped, "ContextStopped", "contexts", warning, system, "{} is stopped", "Start it: crema context start {}"},
    {step_stuck, "StepStuck", "threads", critical, system, "A step of {} is stuck", "Application code has not returned. To see its stack trace, run: crema actors {}"},
    {threads_lost, "ThreadsLost", "threads", warning, node, "{} has lost threads", "Threads were blocked by a rule that did not return in time. Correct the rule. If it is still running, restart the node to free the threads."},
    {shard_unresponsive, "ShardUnresponsive", "asks", critical, system, "Asks to {} get no answer", "Check that the shard has a leader, and that the nodes are connected: crema cluster status"},
    {unreadable_input, "UnreadableInput", "versions", warning, node, "{} cannot read what a newer version sends", "Upgrade this node to the newer version."},
    {calls_blocked, "CallsBlocked", "services", critical, system, "{} cannot be called", "Correct the service's setting, and send SIGHUP to the node. Until then, the calls wait; no call is lost."},
    {calls_paused, "CallsPaused", "services", critical, system, "Calls to {} are paused after a restore",
     "Compare crema calls list with the service's records, then run crema calls resume."},
    {calls_rejected, "CallsRejected", "services", critical, system, "{} keeps rejecting calls", "Check your account with the service. To see the calls, run: crema calls list"},
    {circuit_open, "CircuitOpen", "circuits", warning, system, "The circuit of {} is open",
     "The circuit breaker rejects calls because too many have failed or were slow. Remove the cause; the circuit closes when the next calls succeed."},
    {circuit_half_open, "CircuitHalfOpen", "circuits", warning, system, "The circuit of {} is half open",
     "The circuit was open, and now lets trial calls through. It closes if they succeed, and opens again if they fail."},
    {calls_waiting, "CallsWaiting", "services", warning, system, "Calls to {} have no result", "The calls are retried automatically. To see why they are waiting, run: crema calls list"},
    {notifications_failing, "NotificationsFailing", "notifications", warning, system, "{} cannot deliver notifications",
     "The notifications are retried automatically. To see the receivers' errors, run: crema outbox"},
    {dead_letters, "DeadLetters", "deadLetters", warning, system, "{} could not handle messages",
     "The messages are stored as dead letters. Fix the cause, then replay them: crema deadletters list"},
    {open_losses, "OpenLosses", "losses", warning, system, "A loss of records has left open items", "Resolve or write off each open item. To list them, run: crema losses list"},
    {outbox_full, "OutboxFull", "outbox", critical, system, "Too many messages wait for {}", "To see why the messages are waiting, run: crema outbox"},
    {outbox_growing, "OutboxGrowing", "outbox", warning, system, "More and more messages wait for {}",
     "When their number reaches runtime.outboxMax, requests that would add more are rejected. To see why they are waiting, run: crema outbox"},
    {invariant_violated, "InvariantViolated", "invariants", critical, system, "The invariant '{}' is violated", "See the differences: crema invariants"},
    {invariant_differs, "InvariantDiffers", "invariants", warning, system, "The invariant '{}' differs from an external service's records",
     "A manager has to resolve the open items. See the differences: crema invariants"},
    {constraint_violated, "ConstraintViolated", "constraints", warning, system, "Rows of {} violate a constraint",
     "Correct these rows with the system's own commands. They are checked again in the background."},
    {states_differ, "StatesDiffer", "states", critical, system, "States of {} differ from their events",
     "If the function evolve has changed, raise the context's version, so that the states are rebuilt from their events."},
    {background_job_overdue, "BackgroundJobOverdue", "backgroundJobs", critical, system, "The background job '{}' is overdue", "Remove the cause of the failure. The background job then catches up by itself."},
    {requests_failing, "RequestsFailing", "requests", critical, system, "Requests fail", "The detail of each error response has the cause."},
    {crash_loop, "CrashLoop", "cluster", warning, system, "The process of {} fails repeatedly",
     "The launcher's output and the node's log have the cause. See the restarts: crema ps"},
    {context_restarting, "ContextRestarting", "contexts", warning, system, "{} fails repeatedly", "See which actor fails, and why: crema supervisors"},
    {webhooks_unreadable, "WebhooksUnreadable", "services", warning, system, "Signed webhooks of {} cannot be read",
     "The log has the reason. Check the format that the service sends."},
    {connection_down, "ConnectionDown", "cluster", warning, system, "Running nodes cannot reach each other", "Repair the network between the nodes."},
    {nodes_differ, "NodesDiffer", "cluster", warning, system, "The nodes differ in their versions or settings", "Give all nodes the same version and settings, one node at a time."},
    {node_behind, "NodeBehind", "cluster", warning, system, "{} is behind the other nodes", "If it does not catch up, its disk, processor or network is too slow."},
    {too_few_voters, "TooFewVoters", "cluster", warning, system, "A shard has too few voters",
     "Do not stop any other node until the missing node has become a voter. If that does not happen, start the missing node, or read its log."},
    {duplicate_name, "DuplicateName", "cluster", warning, system, "A second node has the same name as a running node",
     "Give the second node a different cluster.node. To see the duplicate name, run: crema cluster status"},
    {replica_rebuilt, "ReplicaRebuilt", "storage", warning, node, "{} has replaced a damaged replica",
     "Check the node's disk and memory. Then delete the damaged data in the directory differing/."},
    {disk_filling, "DiskFilling", "storage", warning, node, "{} is running out of storage space",
     "Free disk space, or raise data.mapBytesMax. Backups, snapshots and erasures need room for a second data file."},
    {certificate_expiring, "CertificateExpiring", "certificates", warning, node, "{} has a certificate that expires soon or has expired", "Replace the certificate. Once it has expired, new connections fail."},
    {wrong_clock, "WrongClock", "clock", info, node, "{} does not follow its machine's clock", "Check the time of the machine."},
    {disk_slow, "DiskSlow", "storage", info, node, "{} has a slow disk", "Check whether other processes write to the disk, and whether the disk is failing."},
    {building, "Building", "builds", info, system, "{} is being built", "Wait until the build is complete."},
    {constraints_unchecked, "ConstraintsUnchecked", "constraints", info, system, "The constraints of {} are being checked", "Wait until the check is complete."},
    {erasure_incomplete, "ErasureIncomplete", "backup", info, system, "An erasure is not complete in the backup",
     "Allow the node to list and delete objects and their versions. With Object Lock, wait until the lock has ended."},
    {requests_dead_lettered, "RequestsDeadLettered", "deadLetters", info, system, "{} could not handle some requests", "The failed requests are stored as dead letters. Read their errors, then drop the dead letters: crema deadletters list"},
    {quota_exceeded, "QuotaExceeded", "quotas", info, system, "A client has exceeded the quota {}",
     "The log names the client. Block the client, raise the quota, or correct the rule that fails for this client."},
    {untrusted_proxy, "UntrustedProxy", "quotas", info, system, "A proxy that is not trusted forwards requests",
     "If the proxy is yours, add it to http.trustedProxies. Until then, all clients behind the proxy share one quota."},
    {unknown, "Unknown", "process", warning, system, "A newer version reports a condition", "This version does not know the condition. Run crema health against a node of the newer version."},
});
// clang-format on

constexpr bool is_in_order() {
  for (std::size_t i = 0; i < all.size(); ++i)
    if (static_cast<std::size_t>(all[i].type) != i) return false;
  return all.back().type == unknown;
}
static_assert(is_in_order());

}  // namespace condition_table

namespace {

using nlohmann::json;

constexpr std::array<std::string_view, 3> severity_names{"info", "warning", "critical"};

std::string with_subject(std::string text, const std::string& subject) {
  if (const auto at = text.find("{}"); at != std::string::npos) text.replace(at, 2, subject.empty() ? "This node" : subject);
  return text;
}

condition_type condition_type_named(const json& name) {
  const auto found = std::ranges::find(condition_table::all, name.get<std::string>(), &condition_kind::name);
  return found == condition_table::all.end() ? condition_type::unknown : found->type;
}

bool is_about_a_node(condition_type type) { return condition{type}.kind().of != condition_kind::scope::system; }

void absorb(condition& into, const condition& from) {
  into.waiting.messages += from.waiting.messages;
  into.waiting.views.insert(from.waiting.views.begin(), from.waiting.views.end());
  into.waiting.invariants.insert(from.waiting.invariants.begin(), from.waiting.invariants.end());
  into.severity = std::max(into.severity, from.severity);
}

void sort_worst_first(std::vector<condition>& all) {
  std::ranges::sort(
      all, [](const auto& a, const auto& b) { return std::tie(b.severity, a.type, a.subject) < std::tie(a.severity, b.type, b.subject); });
}

}  // namespace

std::string_view name_of(condition_severity s) noexcept { return severity_names[static_cast<std::size_t>(s)]; }

std::span<const condition_kind> condition_kinds() noexcept { return condition_table::all; }

std::string condition::summary() const { return with_subject(std::string(kind().summary), subject); }

std::vector<condition_key> outages_of(const system_declaration& system, std::uint16_t context) {
  std::vector<condition_key> all{{condition_type::no_leader}, {condition_type::context_stopped, system.contexts[context].name}};
  for (const auto& members : system.microservices)
    if (std::ranges::count(members, context) > 0) {
      all.front().subject = system.contexts[members.front()].name;
      all.push_back({condition_type::microservice_down, all.front().subject});
    }
  return all;
}

void set_reporting_node(std::vector<condition>& all, const std::string& node) {
  for (auto& c : all) {
    if (!node.empty()) c.nodes = {node};
    if (is_about_a_node(c.type)) c.subject = node;
    for (auto& cause : c.causes)
      if (is_about_a_node(cause.type)) cause.subject = node;
  }
}

std::vector<condition> merge_conditions(std::vector<condition> all) {
  std::vector<condition> merged;
  for (auto& c : all) {
    const auto same = std::ranges::find_if(merged, [&](const condition& m) { return m.type == c.type && m.subject == c.subject; });
    if (same == merged.end()) {
      merged.push_back(std::move(c));
      continue;
    }
    absorb(*same, c);
    if (same->detail.find(c.detail) == std::string::npos) same->detail += (same->detail.empty() ? "" : " ") + c.detail;
    if (c.since && (!same->since || *c.since < *same->since)) same->since = c.since;
    same->nodes.merge(c.nodes);
    // Keep only the possible causes that both reports of this problem name. Otherwise the merged problem could be hidden as the symptom of
    // a cause that explains only one report.
    std::erase_if(same->causes, [&](const condition_key& cause) { return std::ranges::count(c.causes, cause) == 0; });
  }
  sort_worst_first(merged);
  return merged;
}

std::vector<condition> without_symptoms(std::vector<condition> all) {
  std::ranges::sort(all, {}, [](const condition& c) { return std::tie(c.type, c.subject); });
  for (auto i = all.size(); i-- > 0;) {
    const auto symptom = all.begin() + static_cast<std::ptrdiff_t>(i);
    const auto cause = std::find_if(all.begin(), symptom, [&](const condition& c) {
      return std::ranges::any_of(symptom->causes,
                                 [&](const auto& k) { return k.type == c.type && (k.subject.empty() || k.subject == c.subject); });
    });
    if (cause == symptom) continue;
    absorb(*cause, *symptom);
    all.erase(symptom);
  }
  sort_worst_first(all);
  return all;
}

std::span<const std::string_view> reports::condition_names() {
  static const auto all = [] {
    std::vector<std::string_view> names;
    for (const auto& kind : condition_kinds()) names.push_back(kind.name);
    return names;
  }();
  return all;
}

reports::shown_condition reports::report_of(const condition& c) {
  shown_condition shown{std::string(c.kind().name),
                        c.subject,
                        std::string(name_of(c.severity)),
                        c.summary(),
                        c.detail,
                        with_subject(with_program_name(c.kind().remedy), c.subject)};
  if (c.since) shown.since = to_iso_text(*c.since);
  shown_condition::work waiting;
  if (c.waiting.messages > 0) waiting.messages = c.waiting.messages;
  if (!c.waiting.views.empty()) waiting.views = c.waiting.views;
  if (!c.waiting.invariants.empty()) waiting.invariants = c.waiting.invariants;
  if (waiting.messages || waiting.views || waiting.invariants) shown.waiting = std::move(waiting);
  if (!c.nodes.empty()) shown.nodes = c.nodes;
  return shown;
}

json show_condition(const condition& c, bool with_causes) {
  auto shown = reports::write(reports::report_of(c));
  if (!with_causes) return shown;
  if (c.since) shown["sinceMs"] = c.since->ms;
  for (const auto& [type, subject] : c.causes) shown["causes"].push_back({{"type", condition{type}.kind().name}, {"subject", subject}});
  return shown;
}

condition read_condition(const json& shown) {
  using names = std::set<std::string>;
  condition c{condition_type_named(shown.at("type")), shown.at("subject"), shown.at("detail")};
  if (c.type == condition_type::unknown) c.detail = shown.at("summary").get<std::string>() + ". " + c.detail;
  if (const auto known = std::ranges::find(severity_names, shown.at("severity").get<std::string>()); known != severity_names.end())
    c.severity = static_cast<condition_severity>(known - severity_names.begin());
  if (shown.contains("sinceMs")) c.since = timestamp{shown.at("sinceMs").get<std::int64_t>()};
  const auto waiting = shown.value("waiting", json::object());
  c.waiting = {waiting.value("messages", std::uint64_t{0}), waiting.value("views", names()), waiting.value("invariants", names())};
  c.nodes = shown.value("nodes", names());
  for (const auto& cause : shown.value("causes", json::array()))
    c.causes.push_back({condition_type_named(cause.at("type")), cause.at("subject")});
  return c;
}

}  // namespace crema
