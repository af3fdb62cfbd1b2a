#include "core/queries/condition.hpp"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <tuple>

#include <crema/declaration.hpp>
#include "core/base/text/program_name.hpp"
#include "core/declaration/microservices.hpp"
#include "core/encoding/json.hpp"

namespace crema {

namespace condition_table {

using enum condition_type;
using enum condition_severity;
using enum condition_kind::scope;

// clang-format off
constexpr auto all = std::to_array<condition_kind>({
    {microservice_down, "MicroserviceDown", "cluster", critical, system, "{} is down",
     "Start it again, with its data directory. If it does not start, the last line of its output has the cause."},
    {node_down, "NodeDown", "cluster", warning, system, "{} does not answer",
     "Start it again, or repair the network. If it is gone for good: crema cluster remove {}"},
    {no_leader, "NoLeader", "cluster", critical, system, "A leader is missing in {}",
     "Start the nodes that do not answer. If a majority of the replicas is lost for good: crema recover"},
    {node_not_live, "NodeNotLive", "process", critical, halts_node, "{} fails its liveness check", "Restart it."},
    {journal_blocked, "JournalBlocked", "journal", critical, halts_node, "{} cannot commit", "Check its disk, and the kernel's log."},
    {disk_full, "DiskFull", "storage", critical, halts_node, "{} has no room for more data", "Free disk space, or raise data.mapBytesMax."},
    {data_damaged, "DataDamaged", "storage", critical, node, "{} has damaged data",
     "Its disk or memory is failing. Copy the data directory before anything else, then run crema verify on the copy."},
    {replica_lost, "ReplicaLost", "cluster", critical, system, "{} has lost its data",
     "Start the other replicas. If a majority is lost for good: crema recover"},
    {replicas_differ, "ReplicasDiffer", "cluster", critical, system, "The replicas have different data", "Restore a backup."},
    {node_unfit, "NodeUnfit", "cluster", warning, node, "{} is unfit", "Mend its machine. Fitter nodes serve in its place, if there are any."},
    {recovering, "Recovering", "recovery", warning, node, "{} is recovering", "Wait, and start the nodes that it waits for."},
    {node_not_ready, "NodeNotReady", "process", warning, node, "{} accepts no requests",
     "It is starting, stopping or drained. To undo a drain: crema cluster add"},
    {context_stopped, "ContextStopped", "contexts", warning, system, "{} is stopped", "Start it: crema context start {}"},
    {step_stuck, "StepStuck", "threads", critical, system, "A step of {} is stuck", "See where it hangs: crema actors {}"},
    {threads_lost, "ThreadsLost", "threads", warning, node, "{} has lost threads", "Correct the rule that does not return. If it still runs, restart the node."},
    {shard_silent, "ShardSilent", "asks", critical, system, "Asks to {} get no answer", "Check its leader and its connections: crema cluster status"},
    {unreadable_input, "UnreadableInput", "versions", warning, node, "{} cannot read what a newer version sends", "Upgrade it."},
    {calls_blocked, "CallsBlocked", "services", critical, system, "{} cannot be called", "Correct the setting, and send SIGHUP. Calls wait, and none is lost."},
    {calls_paused, "CallsPaused", "services", critical, system, "Calls to {} are paused after a restore",
     "Compare crema calls list with the service's records, then run crema calls resume."},
    {calls_refused, "CallsRefused", "services", critical, system, "{} keeps refusing calls", "Check your account there, and the calls: crema calls list"},
    {circuit_open, "CircuitOpen", "circuits", warning, system, "The circuit of {} is open",
     "Remove the cause of its failures. The circuit closes when the next calls succeed."},
    {calls_waiting, "CallsWaiting", "services", warning, system, "Calls to {} have no result", "They are retried. See why they wait: crema calls list"},
    {notifications_failing, "NotificationsFailing", "notifications", warning, system, "{} cannot deliver notifications",
     "They are retried. See the receivers' errors: crema outbox"},
    {dead_letters, "DeadLetters", "deadLetters", warning, system, "{} could not handle messages",
     "Fix the cause, then replay them: crema deadletters list"},
    {open_losses, "OpenLosses", "losses", warning, system, "A loss of records has left open items", "Settle them: crema losses list"},
    {outbox_full, "OutboxFull", "outbox", critical, system, "Too many messages wait for {}", "See why: crema outbox"},
    {outbox_growing, "OutboxGrowing", "outbox", warning, system, "More and more messages wait for {}",
     "See why: crema outbox. At runtime.outboxMax, requests that would add to them are refused."},
    {book_broken, "BookBroken", "books", critical, system, "The book '{}' does not balance", "See the differences: crema books"},
    {book_differs, "BookDiffers", "books", warning, system, "The book '{}' differs from an external service's records",
     "A manager has to resolve the open items. See the differences: crema books"},
    {states_differ, "StatesDiffer", "states", critical, system, "States of {} differ from their events",
     "If evolve has changed, raise the context's version."},
    {overlap_violated, "OverlapViolated", "states", critical, node, "{} has refused an overlapping step at its commit",
     "The log names the aggregate. Check its state, and correct the `overlaps` declaration."},
    {duty_overdue, "DutyOverdue", "duties", critical, system, "The duty '{}' is overdue", "Remove the cause. The duty then catches up by itself."},
    {requests_failing, "RequestsFailing", "requests", critical, system, "Requests fail", "The detail of each error response has the cause."},
    {crash_loop, "CrashLoop", "cluster", warning, system, "The process of {} fails repeatedly",
     "The launcher's output and the node's log have the cause. See the restarts: crema ps"},
    {context_restarting, "ContextRestarting", "contexts", warning, system, "{} fails repeatedly", "See which actor fails, and why: crema supervisors"},
    {webhooks_unreadable, "WebhooksUnreadable", "services", warning, system, "Signed webhooks of {} cannot be read",
     "The log has the reason. Check the format that the service sends."},
    {connection_down, "ConnectionDown", "cluster", warning, system, "Running nodes cannot reach each other", "Repair the network."},
    {nodes_differ, "NodesDiffer", "cluster", warning, system, "The nodes differ in their versions or settings", "Make them the same, one node after the other."},
    {node_behind, "NodeBehind", "cluster", warning, system, "{} is behind the other nodes", "If it does not catch up, its disk, processor or network is too slow."},
    {too_few_voters, "TooFewVoters", "cluster", warning, system, "A shard has too few voters",
     "Stop no other node until the missing one has its vote. If it does not get one, see its log, or start it."},
    {duplicate_name, "DuplicateName", "cluster", warning, system, "A second node has the name of a running one",
     "Give it another cluster.node. See the name: crema cluster status"},
    {replica_rebuilt, "ReplicaRebuilt", "storage", warning, node, "{} has replaced a damaged replica",
     "Check its disk and memory. Then delete the old data in differing/."},
    {disk_filling, "DiskFilling", "storage", warning, node, "{} is running out of room",
     "Free disk space, or raise data.mapBytesMax. Backups, snapshots and erasures need room for a second data file."},
    {certificate_expiring, "CertificateExpiring", "certificates", warning, node, "{} has a certificate that expires", "Replace it before new connections fail."},
    {wrong_clock, "WrongClock", "clock", info, node, "{} does not follow its machine's clock", "Check the time of the machine."},
    {disk_slow, "DiskSlow", "storage", info, node, "{} has a slow disk", "Check whether other processes write to it, and whether it is failing."},
    {building, "Building", "builds", info, system, "{} is being built", "Wait until it is complete."},
    {requests_given_up, "RequestsGivenUp", "deadLetters", info, system, "{} has failed on requests", "See the errors, then drop them: crema deadletters list"},
    {budget_exceeded, "BudgetExceeded", "budgets", info, system, "A client has exceeded the budget {}",
     "The log names it. Block it, raise the budget, or correct the rule that fails for it."},
    {untrusted_proxy, "UntrustedProxy", "budgets", info, system, "A proxy that is not trusted forwards requests",
     "If it is yours, add it to http.trustedProxies. Until then, all its clients count as one."},
    {unknown, "Unknown", "process", warning, system, "A newer version reports a condition", "Ask a node of that version."},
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

void take_over(condition& into, const condition& from) {
  into.waiting.messages += from.waiting.messages;
  into.waiting.views.insert(from.waiting.views.begin(), from.waiting.views.end());
  into.waiting.books.insert(from.waiting.books.begin(), from.waiting.books.end());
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

void name_node(std::vector<condition>& all, const std::string& node) {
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
    take_over(*same, c);
    if (same->detail.find(c.detail) == std::string::npos) same->detail += (same->detail.empty() ? "" : " ") + c.detail;
    if (c.since && (!same->since || *c.since < *same->since)) same->since = c.since;
    same->nodes.merge(c.nodes);
    // A cause must explain each report, or it would hide one.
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
    take_over(*cause, *symptom);
    all.erase(symptom);
  }
  sort_worst_first(all);
  return all;
}

json show_condition(const condition& c, bool with_causes) {
  json shown{{"type", c.kind().name},  {"subject", c.subject}, {"severity", name_of(c.severity)},
             {"summary", c.summary()}, {"detail", c.detail},   {"remedy", with_subject(with_program_name(c.kind().remedy), c.subject)}};
  if (c.since) shown["since"] = to_iso_text(*c.since);
  if (c.waiting.messages > 0) shown["waiting"]["messages"] = c.waiting.messages;
  if (!c.waiting.views.empty()) shown["waiting"]["views"] = c.waiting.views;
  if (!c.waiting.books.empty()) shown["waiting"]["books"] = c.waiting.books;
  if (!c.nodes.empty()) shown["nodes"] = c.nodes;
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
  c.waiting = {waiting.value("messages", std::uint64_t{0}), waiting.value("views", names()), waiting.value("books", names())};
  c.nodes = shown.value("nodes", names());
  for (const auto& cause : shown.value("causes", json::array()))
    c.causes.push_back({condition_type_named(cause.at("type")), cause.at("subject")});
  return c;
}

}  // namespace crema
