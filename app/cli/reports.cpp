// Formats a running node's reports for the terminal: health, supervisors, actors, pending work, invariants and the cluster.
#include <algorithm>
#include <cmath>
#include <iomanip>
#include <nlohmann/json.hpp>
#include <numeric>
#include <set>
#include <sstream>
#include <thread>
#include <utility>

#include "app/cli/remote.hpp"
#include "app/cli/terminal.hpp"
#include "core/base/text/program_name.hpp"
#include "core/encoding/json.hpp"

namespace crema::cli {

namespace {

using nlohmann::json;

std::uint64_t number_at(const json& j, const char* key) {
  const auto& number = member_at(j, key);
  return number.is_number_unsigned() ? number.get<std::uint64_t>() : 0;
}

// "2021-02-25T04:28:24.716Z" → "2021-02-25 04:28:24", as `crema events` prints times.
std::string time_at(const json& item, const char* key) {
  auto text = text_at(item, key).substr(0, 19);
  std::replace(text.begin(), text.end(), 'T', ' ');
  return text;
}

// Returns a count with its noun, such as "1 time" or "7 times".
std::string counted(std::uint64_t n, const char* one, const char* many) { return std::to_string(n) + " " + (n == 1 ? one : many); }

// Formats milliseconds as seconds, such as "3.2 s".
std::string seconds(std::uint64_t ms) {
  return std::to_string(ms / 1000) + (ms % 1000 == 0 ? "" : "." + std::to_string(ms % 1000 / 100)) + " s";
}

// Describes a failing entry, such as "failed 7 times, next try in 3.2 s: it threw".
std::string describe_failure(const json& item) {
  auto words = "failed " + counted(number_at(item, "tries"), "time", "times");
  if (item.contains("nextTryInMs")) words += ", next try in " + seconds(number_at(item, "nextTryInMs"));
  return words + ": " + text_at(item, "lastError");
}

// Describes a child of a supervisor, such as "restarting in 40 ms, 3 active, 2 restarts, last failure: …".
std::string describe_child(const json& child) {
  auto words = text_at(child, "state");
  if (member_at(child, "running") == false) words = "stopped";
  if (const auto wait = number_at(child, "backoffMs"); wait > 0) words += " in " + std::to_string(wait) + " ms";
  if (const auto kind = text_at(child, "lifetime"); !kind.empty() && kind != "permanent") words += ", " + kind;
  if (child.contains("circuit")) words += ", circuit " + text_at(child, "circuit");
  if (const auto& slots = member_at(child, "slots"); slots.is_object())
    words += ", " + std::to_string(number_at(slots, "inFlight")) + "/" + std::to_string(number_at(slots, "maxConcurrent")) +
             " slots in use, " + std::to_string(number_at(slots, "queued")) + " queued";
  if (child.contains("active")) words += ", " + std::to_string(number_at(child, "active")) + " active";
  if (const auto n = number_at(child, "mailbox"); n > 0) words += ", " + counted(n, "message waits", "messages wait");
  if (const auto n = std::max(number_at(child, "restarts"), number_at(child, "entityAndChildRestarts")); n > 0)
    words += ", " + counted(n, "restart", "restarts");
  if (const auto n = number_at(child, "restartsInPeriod"); n > 0)
    words += ", " + std::to_string(n) + " of " + std::to_string(number_at(child, "intensity")) + " allowed restarts of its children in " +
             seconds(number_at(child, "periodMs"));
  if (const auto why = text_at(child, "lastFailure"); !why.empty()) words += ", last failure: " + why;
  return words;
}

bool has_nothing_to_report(const json& child) { return number_at(child, "restarts") == 0 && text_at(child, "lastFailure").empty(); }

std::string kind_of(const std::string& name) { return name.substr(0, name.find_last_not_of("0123456789") + 1); }

// Prints the children as a tree. Unless `all` is set, consecutive children of one kind, such as partitions, share one line if they are in
// the same state and have no failure to report.
void print_children(std::ostream& out, const json& parent, const std::string& indent, bool all) {
  const auto& children = array_at(parent, "children");
  for (auto at = children.begin(), end = at; at != children.end(); at = end) {
    const auto name = text_at(*at, "name"), state = text_at(*at, "state");
    const auto same = [&](const json& other) {
      return has_nothing_to_report(other) && text_at(other, "state") == state && kind_of(text_at(other, "name")) == kind_of(name);
    };
    end = !all && kind_of(name) != name && same(*at) ? std::find_if_not(at, children.end(), same) : std::next(at);
    const bool last = end == children.end();
    out << indent << (last ? "└─ " : "├─ ");
    if (const auto n = std::distance(at, end); n > 1) {
      const auto active = std::accumulate(at, end, std::uint64_t{0}, [](auto sum, const json& c) { return sum + number_at(c, "active"); });
      out << kind_of(name) << "…  " << n << " " << state << (active > 0 ? ", " + std::to_string(active) + " active" : "") << '\n';
      continue;
    }
    out << name << "  " << describe_child(*at) << '\n';
    const auto below = indent + (last ? "   " : "│  ");
    print_children(out, *at, below, all);
  }
}

// Explains why an entry is waiting. `receiver` is the aggregate or service that has to act.
std::string reason_of(const json& item, const std::string& receiver) {
  auto state = text_at(item, "state");
  const auto context = receiver.substr(0, receiver.find('/'));
  if (state == "failing") return describe_failure(item);
  if (state == "receiver down") return context + with_program_name(" is down; see: crema health");
  if (state == "context stopped") return context + with_program_name(" is stopped; start it: crema context start ") + context;
  if (state == "paused") return context + with_program_name(" is paused after a restore; see: crema calls resume --help");
  if (state == "circuit open") return "the circuit of " + context + " is open";
  if (state == "queued") return "queued behind an older message to the same receiver";
  if (state == "transaction in progress") return "locked by a transaction that is still in progress";
  if (state == "waiting for another shard")
    return "waits for the commit decision of its transaction's coordinator in " +
           (item.contains("coordinatorShard") ? "shard " + member_at(item, "coordinatorShard").dump() : "another microservice");
  if (state == "not due") return "a timer, due " + time_at(item, "dueAt");
  return state;
}

// Returns advice for the operator about one waiting message or lock. The caller passes the first entry of its list, which is the most
// serious.
std::string advice_on_waiting(const json& item, const char* traced) {
  const auto state = text_at(item, "state");
  if (state == "not due") return "Nothing to do: timers fire automatically.";
  std::string words;
  if (state == "failing")
    words = "Fix the cause, and the next attempt succeeds. ";
  else if (state != "context stopped" && state != "paused")
    words = "Check again in a minute: entries that remain are stuck. ";
  return words + with_program_name("Trace the first entry: crema trace ") + text_at(item, traced);
}

std::string state_of_actor(const json& actor) {
  const auto state = text_at(actor, "state"), holder = text_at(actor, "lockedBy");
  return holder.empty() ? state : state + (state == "waiting" ? " for " : ", locked by ") + holder;
}

std::string describe_lock(const json& item) {
  auto words = text_at(item, "aggregate") + " locked by " + text_at(item, "coordinator");
  if (const auto waiting = number_at(item, "waiting"); waiting > 0) words += "; " + counted(waiting, "message waits", "messages wait");
  if (const auto oldest = text_at(item, "oldestWaiter"); !oldest.empty()) words += ", the oldest from the transaction of " + oldest;
  return words;
}

std::string describe_message(const json& item) {
  return text_at(item, "from") + " -> " + text_at(item, "to") + "  " + text_at(item, "message") + "  " + text_at(item, "id");
}

// Describes how a list of waiting work is printed: the locks or the outbox.
struct listing {
  const char* target;
  const char* rows;
  const char* receiver;  // the JSON field that names the aggregate that has to act
  const char* traced;    // the JSON field that names the aggregate whose trace explains the wait
  std::string (*words)(const json&);
  const char* nothing;
};

int show_waiting(const remote& node, const listing& l, const std::string& query) {
  constexpr std::size_t columns_max = 99;  // one_line adds a mark where it cuts
  return node.print(node.fetch(l.target + query), [&](const json& document) {
    const auto& rows = array_at(document, l.rows);
    if (rows.empty()) {
      node.out << l.nothing << '\n';
      return;
    }
    std::string last_reason;
    for (const auto& row : rows) {
      if (const auto reason = one_line(reason_of(row, text_at(row, l.receiver)), columns_max); reason != last_reason)
        node.out << (last_reason = reason) << '\n';
      node.out << "  " << time_at(row, "since") << "  " << l.words(row) << '\n';
    }
    if (const auto more = number_at(document, "more"); more > 0)
      node.out << "… and " << more << " more" << (query.empty() ? "; --context NAME shows only one context" : "") << '\n';
    node.out << '\n' << advice_on_waiting(rows[0], l.traced) << '\n';
  });
}

// Formats an age in a suitable unit, such as "3.2 s", "12 min" or "5 h".
std::string age_of(std::uint64_t ms) {
  constexpr std::uint64_t minute = 60'000, hour = 60 * minute;
  return ms < 2 * minute ? seconds(ms) : ms < 2 * hour ? std::to_string(ms / minute) + " min" : std::to_string(ms / hour) + " h";
}

void print_services(std::ostream& out, const json& services) {
  json rows = json::array();
  for (const auto& s : services)
    rows.push_back({{"service", text_at(s, "name")},
                    {"state", text_at(s, "state")},
                    {"circuit", text_at(s, "circuit")},
                    {"waiting", number_at(s, "waiting")},
                    {"oldest", s.contains("oldestAgeMs") ? age_of(number_at(s, "oldestAgeMs")) : ""}});
  print_table(out, rows, {"service", "state", "circuit", "waiting", "oldest"}, "No external service is in use.");
  for (const auto& s : services) {
    const auto name = text_at(s, "name");
    for (const auto* const problem : {"missingSetting", "unauthorized", "rejection"})
      if (s.contains(problem)) out << "! " << name << ": " << text_at(s, problem, long_text) << '\n';
    if (text_at(s, "state") == "paused") out << "! " << reason_of({{"state", "paused"}}, name) << '\n';
  }
}

void print_calls(std::ostream& out, const json& document) {
  print_services(out, array_at(document, "services"));
  const auto& calls = array_at(document, "calls");
  for (const auto& c : calls)
    out << '\n'
        << text_at(c, "id") << "  " << text_at(c, "aggregate") << " -> " << text_at(c, "service") << "  " << text_at(c, "call") << "  "
        << age_of(number_at(c, "ageMs")) << " old  key " << text_at(c, "key") << "\n  " << reason_of(c, text_at(c, "service"));
  if (calls.empty()) return;
  if (const auto more = number_at(document, "more"); more > 0) out << "\n… and " << more << " more";
  out << with_program_name("\n\nCalls are retried automatically. To try one now: crema calls retry ") << text_at(calls[0], "id") << '\n';
}

// Prints each stuck step with its stack. Steps that are stuck at the same place are listed above a single copy of the stack.
void print_stuck_steps(std::ostream& out, const json& steps) {
  std::vector<std::pair<json, std::string>> by_stack;
  for (const auto& s : steps) {
    const auto& stack = array_at(s, "stack");
    auto same = std::find_if(by_stack.begin(), by_stack.end(), [&](const auto& known) { return known.first == stack; });
    auto& lines = same == by_stack.end() ? by_stack.emplace_back(stack, "").second : same->second;
    lines += "! " + text_at(s, "step") + (s.contains("node") ? " on " + text_at(s, "node") : "") + " has held a thread for " +
             age_of(number_at(s, "ageMs")) + (member_at(s, "abandoned") == true ? ", and was abandoned\n" : "\n");
  }
  for (const auto& [stack, lines] : by_stack) {
    out << '\n' << lines;
    for (const auto& frame : stack)
      if (frame.is_string()) out << "    at " << one_line(frame.get<std::string>(), long_text) << '\n';
  }
}

json row_of_actor(const json& actor) {
  const auto& step = member_at(actor, "step");
  json row{{"actor", text_at(actor, "aggregate")},
           {"state", state_of_actor(actor)},
           {"mailbox", number_at(actor, "mailbox")},
           {"oldest", number_at(actor, "mailbox") > 0 ? age_of(number_at(actor, "oldestAgeMs")) : ""},
           {"step", step.is_object() ? text_at(step, "message") + " for " + age_of(number_at(step, "ageMs")) : ""},
           {"restarts", number_at(actor, "restarts")}};
  for (const auto* const place : {"node", "shard"})
    if (actor.contains(place)) row[place] = actor[place];
  return row;
}

void print_mailbox(std::ostream& out, const json& actor) {
  json rows = json::array();
  for (const auto& m : array_at(actor, "messages"))
    rows.push_back({{"message", text_at(m, "message")}, {"kind", text_at(m, "kind")}, {"age", age_of(number_at(m, "ageMs"))}});
  out << '\n';
  print_table(out, rows, {"message", "kind", "age"}, "Its mailbox is empty.");
  if (const auto all = number_at(actor, "mailbox"); all > rows.size()) out << "… and " << all - rows.size() << " more\n";
}

// Prints at most `rows_max` actors. `aggregate` is the aggregate that the user asked for, or empty.
void print_actors(std::ostream& out, const json& document, const std::string& aggregate, std::size_t rows_max) {
  const auto& actors = array_at(document, "actors");
  json rows = json::array();
  for (const auto& actor : actors)
    if (rows.size() < rows_max) rows.push_back(row_of_actor(actor));
  print_table(out, rows, {"actor", "node", "shard", "state", "mailbox", "oldest", "step", "restarts"},
              aggregate.empty() ? "No actor is active." : one_line(aggregate) + " is not active. Its next message activates it.");
  if (const auto more = number_at(document, "more") + actors.size() - rows.size(); more > 0) out << "… and " << more << " more\n";
  if (aggregate.empty()) {
    const char* gap = "\n";
    for (const auto& c : array_at(document, "contexts"))
      if (const auto waiting = number_at(c, "waiting"); waiting > 0)
        out << std::exchange(gap, "") << text_at(c, "name") << ": " << counted(waiting, "message waits", "messages wait")
            << ", the oldest for " << age_of(number_at(c, "oldestAgeMs")) << '\n';
  } else if (!actors.empty()) {
    print_mailbox(out, actors[0]);
  }
  print_stuck_steps(out, array_at(document, "stuck"));
}

std::string amount_at(const json& j, const char* key) { return member_at(j, key).is_number_integer() ? dump_json(j[key]) : "?"; }

// Returns the name and the total of one side of an invariant, such as "orders 12".
std::string side_of(const json& invariant, const char* side) {
  return text_at(member_at(invariant, side), "name") + " " + amount_at(member_at(invariant, side), "sum");
}

// An invariant requires two sums, its sides, to be equal. This function describes by how much they differ for one id, such as "orders 1
// above drinks". The two sums themselves cannot be shown, because the node discards the sums of an id whenever they are equal.
std::string difference_in(const json& invariant, const json& entry) {
  const auto *higher = "left", *lower = "right";
  if (number_at(entry, higher) < number_at(entry, lower)) std::swap(higher, lower);
  return text_at(member_at(invariant, higher), "name") + " " + std::to_string(number_at(entry, higher) - number_at(entry, lower)) +
         " above " + text_at(member_at(invariant, lower), "name");
}

void print_differences(std::ostream& out, const json& invariant) {
  const auto& all = array_at(invariant, "differences");
  if (all.empty()) return;
  out << '\n' << text_at(invariant, "says") << '\n';
  for (const auto& d : all)
    out << "  " << time_at(d, "since") << "  " << text_at(d, "status") << "  " << text_at(d, "of") << ": " << difference_in(invariant, d)
        << '\n';
  if (const auto open = number_at(invariant, "open"); open > all.size()) out << "  … and " << open - all.size() << " more\n";
  if (const auto groups = number_at(invariant, "groups"); groups > 0)
    out << "  … and more in " << counted(groups, "group", "groups") << " of 1,024 ids\n";
}

std::string advice_on_invariants(const json& invariants) {
  for (const std::string_view status : {"violated", "pending"})
    for (const auto& b : invariants)
      for (const auto& d : array_at(b, "differences"))
        if (text_at(d, "status") == status) {
          const auto trace = with_program_name("Trace the first entry: crema trace ") + text_at(d, "of");
          return status == "violated"
                     ? trace + with_program_name(". Waiting messages: crema outbox")
                     : with_program_name(
                           "Possible causes: work in progress, an item that a person must resolve, or a dead letter (crema "
                           "deadletters list).\n") +
                           trace;
        }
  return {};
}

void print_invariants(std::ostream& out, const json& document) {
  const auto& invariants = array_at(document, "invariants");
  json rows = json::array();
  for (const auto& b : invariants)
    rows.push_back({{"invariant", text_at(b, "name")},
                    {"status", text_at(b, "status")},
                    {"left", side_of(b, "left")},
                    {"right", side_of(b, "right")}});
  print_table(out, rows, {"invariant", "status", "left", "right"}, "This system has no invariants.");
  for (const auto& b : invariants) print_differences(out, b);
  for (const auto& b : invariants)
    if (const auto& off = member_at(b, "writtenOff"); off.is_object())
      out << "\nWritten off in '" << text_at(b, "name") << "': a difference of " << off.value("difference", std::int64_t{0}) << " under "
          << counted(number_at(off, "ids"), "id", "ids") << ".\n";
  std::set<std::string> comparisons;  // a set, because several invariants may report the same comparison with an external service
  for (const auto& b : invariants)
    if (b.contains("overdue") || b.contains("comparedUntil"))
      comparisons.insert(b.contains("overdue") ? text_at(b, "overdue", long_text)
                                               : "Compared with outside records up to " + text_at(b, "comparedUntil") + ".");
  for (const auto& line : comparisons) out << '\n' << line << '\n';
  if (const auto behind = number_at(document, "behind"); behind > 0)
    out << "\nNot counted yet: " << counted(behind, "event", "events") << '\n';
  if (const auto words = advice_on_invariants(invariants); !words.empty()) out << '\n' << words << '\n';
}

std::string connection_of(const json& member, const std::string& asked) {
  if (text_at(member, "node") == asked) return "(asked)";
  const auto since = seconds(number_at(member, "connectionSinceMs"));
  if (text_at(member, "connection") == "UP") return "up for " + since;
  const auto why = text_at(member, "lastError");
  return "DOWN for " + since + (why.empty() ? "" : ": " + why);
}

// Formats a list of shards, such as "0, 2, 4-23". Four or more consecutive shards are written as a range.
std::string shards_at(const json& member, const char* name) {
  std::vector<std::uint64_t> shards;
  for (const auto& shard : array_at(member, name))
    if (shard.is_number_unsigned()) shards.push_back(shard.get<std::uint64_t>());
  std::string text;
  for (std::size_t i = 0; i < shards.size(); ++i) {
    text += (text.empty() ? "" : ", ") + std::to_string(shards[i]);
    auto last = i;
    while (last + 1 < shards.size() && shards[last + 1] == shards[last] + 1) ++last;
    if (last - i >= 3) text += "-" + std::to_string(shards[i = last]);
  }
  return text;
}

std::string role_of(const json& member) {
  const auto leads = shards_at(member, "leads");
  return (leads.empty() ? text_at(member, "role") : "leads " + leads) + (member.value("drained", false) ? ", drained" : "");
}

std::string gib_of(std::uint64_t bytes) {
  std::ostringstream text;
  text << std::fixed << std::setprecision(1) << static_cast<double>(bytes) / (1U << 30U) << " GiB";
  return text.str();
}

// Returns the table row of a cluster member, as the queried node sees it. The details are empty if that node has no status report of the
// member.
json row_of(const json& member, const std::string& asked) {
  json row{{"node", text_at(member, "node")},
           {"role", role_of(member)},
           {"address", text_at(member, "address")},
           {"connection", connection_of(member, asked)}};
  if (member.contains("replicas")) row["shards"] = shards_at(member, "replicas");
  if (member.contains("microservice")) row["microservice"] = text_at(member, "microservice");
  const bool has_details = member.contains("version");
  row["version"] = text_at(member, "version");
  row["up"] = has_details ? seconds(number_at(member, "upMs")) : "";
  row["load"] = has_details ? std::to_string(std::lround(100 * member.value("load", 0.0))) + " %" : "";
  row["disk free"] = has_details ? gib_of(number_at(member, "diskFreeBytes")) : "";
  row["behind"] = member.contains("behind") ? std::to_string(number_at(member, "behind")) : "";
  return row;
}

// Joins an array of names with commas, such as "order, payment".
std::string joined(const json& names) {
  std::string text;
  for (const auto& name : names)
    if (name.is_string()) text += (text.empty() ? "" : ", ") + one_line(name.get<std::string>());
  return text;
}

void print_microservices(std::ostream& out, const json& microservices) {
  json rows = json::array();
  for (const auto& m : microservices)
    rows.push_back({{"microservice", text_at(m, "name")},
                    {"status", text_at(m, "status")},
                    {"nodes", joined(array_at(m, "nodes"))},
                    {"shards", shards_at(m, "shards")},
                    {"contexts", joined(array_at(m, "contexts"))}});
  print_table(out, rows, {"microservice", "status", "nodes", "shards", "contexts"}, "");
  out << '\n';
}

// Lists the work that a health problem (condition) holds up, such as "3 messages, the view mypages, the invariant drinks".
std::string describe_waiting_work(const json& waiting) {
  json all = json::array();
  if (const auto messages = number_at(waiting, "messages"); messages > 0) all.push_back(counted(messages, "message", "messages"));
  for (const auto& view : array_at(waiting, "views")) all.push_back("the view " + view.get<std::string>());
  for (const auto& invariant : array_at(waiting, "invariants")) all.push_back("the invariant " + invariant.get<std::string>());
  return joined(all);
}

void print_conditions(std::ostream& out, const json& document) {
  out << text_at(document, "status") << '\n';
  for (const auto& c : array_at(document, "conditions")) {
    out << '\n' << text_at(c, "summary", long_text) << "  (" << text_at(c, "severity") << ", since " << time_at(c, "since") << " UTC)\n";
    const auto waiting = describe_waiting_work(member_at(c, "waiting"));
    for (const auto& line :
         {text_at(c, "detail", long_text), waiting.empty() ? "" : "Waiting: " + waiting + ".", text_at(c, "remedy", long_text)})
      if (!line.empty()) out << "  " << line << '\n';
    if (c.contains("command")) out << "    " << text_at(c, "command", long_text) << '\n';
  }
}

void print_cluster(std::ostream& out, const json& document) {
  for (const auto& p : array_at(document, "problems"))
    if (p.is_string()) out << one_line(p.get<std::string>(), long_text) << '\n';
  const auto leader = text_at(document, "leader");
  if (!leader.empty() || document.contains("shards")) {
    out << "Cluster " << one_line(text_at(document, "cluster"));
    if (!document.contains("shards")) out << ", led by " << one_line(leader) << " in term " << number_at(document, "term");
    out << '\n';
  }
  const auto& microservices = array_at(document, "microservices");
  if (!microservices.empty()) print_microservices(out, microservices);
  json rows = json::array();
  for (const auto& member : array_at(document, "nodes")) rows.push_back(row_of(member, text_at(document, "node")));
  std::vector<std::string> columns{"node", "role", "connection", "behind", "load", "disk free", "version", "up", "address"};
  if (document.contains("shards")) columns.insert(columns.begin() + 2, "shards");
  if (!microservices.empty()) columns.insert(columns.begin() + 1, "microservice");
  print_table(out, rows, columns, "No nodes are known yet.");
  std::set<std::string> chosen;
  for (const auto& shard : array_at(document, "shards"))
    if (const auto name = text_at(shard, "chosenLeader"); !name.empty() && chosen.insert(name).second)
      out << name << with_program_name(" was chosen to lead; 'crema cluster add ") << name << "' balances leadership again.\n";
}

// Redraws the report at `target` every second, until the process is interrupted.
int watch_report(const remote& node, const std::string& target, std::ostream& err,
                 const std::function<void(std::ostream&, const json&)>& print_text) {
  for (;;) {
    std::ostringstream shown;
    try {
      const auto document = node.fetch(target);
      if (node.prints_json)
        shown << dump_json(document, 2) << '\n';
      else
        print_text(shown, document);
      node.require_all_shards();
    } catch (const command_failed& e) { (node.prints_json ? err : shown) << e.what() << '\n'; }
    clear_terminal();
    node.out << shown.str() << std::endl;
    std::this_thread::sleep_for(std::chrono::seconds(1));
  }
}

}  // namespace

// Prints the current health problems (conditions). If they cannot be read, falls back to /actuator/health, which needs no token, and also
// exists at the root of a node that serves several systems.
int show_health(const remote& node, bool live) {
  auto a = node.send(node.request("GET", live ? "/actuator/health/liveness" : "/actuator/conditions"));
  const auto* const fix = a.status == 404                      ? "give --url the prefix of a system"
                          : a.status == 401 || a.status == 403 ? "give an operator's --token"
                                                               : nullptr;
  if (fix != nullptr) a = node.send(node.request("GET", "/actuator/health"));
  const auto health = json_or_discarded(a.body);
  const auto state = text_at(health, "status", long_text);
  if (state.empty()) node.fail(a);
  node.print(health, [&](const json& document) {
    print_conditions(node.out, document);
    if (fix != nullptr) node.out << "This is the status of one process. For the whole system and the reasons, " << fix << ".\n";
  });
  return state == "UP" ? 0 : 1;
}

int show_supervisors(const remote& node, bool all) {
  return node.print(node.fetch("/actuator/supervisors"), [&](const json& tree) {
    node.out << text_at(tree, "name") << "  " << text_at(tree, "strategy") << ", escalates after more than " << number_at(tree, "intensity")
             << " restarts in " << number_at(tree, "periodMs") << " ms";
    if (const auto n = number_at(tree, "restartsInPeriod"); n > 0) node.out << "; restarts in the current period: " << n;
    node.out << '\n';
    print_children(node.out, tree, "", all);
  });
}

int show_actors(const remote& node, const std::string& what, bool watch, std::ostream& err) {
  constexpr std::size_t watched_rows_max = 15;  // with more rows, the worst actors would scroll off the screen
  const auto aggregate = what.find('/') == std::string::npos ? std::string() : what;
  const auto target = "/actuator/actors" + (what.empty() ? "" : (aggregate.empty() ? "?context=" : "?aggregate=") + percent_encoded(what));
  const auto print = [&](std::ostream& out, const json& document) {
    const auto& actors = array_at(document, "actors");
    print_actors(out, document, aggregate, watch ? watched_rows_max : actors.size());
    if (!aggregate.empty())
      out << "\nIts state: " << node.request("GET", "/ui/console?aggregate=" + aggregate).url
          << with_program_name("\nIts trace: crema trace ") << aggregate << '\n';
    else if (!actors.empty() && number_at(actors[0], "mailbox") > 0)
      out << with_program_name("\nTo see the first actor's mailbox: crema actors ") << text_at(actors[0], "aggregate") << '\n';
  };
  if (watch) return watch_report(node, target, err, print);
  return node.print(node.fetch(target), [&](const json& document) { print(node.out, document); });
}

int show_locks(const remote& node, const std::string& context) {
  const auto nothing = with_program_name("No aggregate is locked. Waiting messages: crema outbox");
  return show_waiting(node, {"/actuator/locks", "locks", "aggregate", "aggregate", describe_lock, nothing.c_str()},
                      context.empty() ? "" : "?context=" + percent_encoded(context));
}

int show_outbox(const remote& node, const backlog_options& o) {
  const auto nothing = (o.query().empty() ? "No messages are waiting." : "No waiting message matches.") +
                       with_program_name(" Failed messages: crema deadletters list");
  return show_waiting(node, {"/actuator/outbox", "messages", "to", "from", describe_message, nothing.c_str()}, o.query());
}

int show_calls(const remote& node, const backlog_options& o) {
  return node.print(node.fetch("/actuator/calls" + o.query()), [&](const json& document) { print_calls(node.out, document); });
}

int show_invariants(const remote& node) {
  const auto invariants = node.fetch("/actuator/invariants");
  node.print(invariants, [&](const json& document) { print_invariants(node.out, document); });
  const bool is_overdue = std::ranges::any_of(array_at(invariants, "invariants"), [](const json& b) { return b.contains("overdue"); });
  return is_overdue || text_at(invariants, "status") == "violated" ? 1 : 0;
}

int show_cluster(const remote& node) {
  return node.print(node.fetch("/actuator/cluster"), [&](const json& document) { print_cluster(node.out, document); });
}

int watch_cluster(const remote& node, std::ostream& err) { return watch_report(node, "/actuator/cluster", err, print_cluster); }

}  // namespace crema::cli
