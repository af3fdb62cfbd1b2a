// The CLI commands for the backlog of undelivered work: dead letters, pending calls to external services, and waiting outbox messages. They
// list, retry or drop these entries. A command that changes the backlog prints what happened to each entry.
#include <map>
#include <nlohmann/json.hpp>
#include <ostream>

#include "app/cli/remote.hpp"
#include "core/base/text/program_name.hpp"
#include "core/base/text/text.hpp"
#include "core/encoding/json.hpp"

namespace crema::cli {

namespace {

using nlohmann::json;

constexpr std::chrono::seconds backlog_time_limit{150};  // longer than a node waits for a shard's leader

std::string age_parameter(const char* option, const std::string& text) {
  if (text.starts_with('-')) throw usage_error(std::string(option) + " " + text + ": an age must not be negative");
  return text.empty() ? text : std::to_string(duration_ms(option, text));
}

// Prints the entries, grouped by outcome, and then the totals. `done` is the word for a successful change, such as "replayed".
void print_backlog_outcome(std::ostream& out, const json& outcome, const std::string& done, bool is_dry_run) {
  const std::string would = is_dry_run ? "would be " : "";
  std::map<std::pair<std::string, std::string>, std::string> groups;  // the lines to print, by outcome and reason
  const auto& entries = array_at(outcome, "entries");
  for (const auto& e : entries) {
    auto& lines = groups[{text_at(e, "outcome"), text_at(e, "reason", long_text)}];
    lines += "  " + text_at(e, "id");
    if (e.contains("to"))
      lines += "  " + (e.contains("from") ? text_at(e, "from") + " -> " : "") + text_at(e, "to") + "  " + text_at(e, "message");
    lines += '\n';
  }
  for (const auto& [key, lines] : groups)
    out << would << (key.first == "done" ? done + ":" : key.first + ": " + key.second) << '\n' << lines;
  const auto count = [&](const char* key) { return outcome.value(key, std::size_t{0}); };
  if (const auto all = count("done") + count("skipped") + count("unknown"); all > entries.size())
    out << "… and " << all - entries.size() << " more; use a narrower filter to see them\n";
  out << count("done") << ' ' << would << done << ", " << count("skipped") << " skipped."
      << (is_dry_run ? " Nothing was changed.\n" : "\n");
  if (count("more") > 0) out << count("more") << " more match, but one command changes only a limited number. Run the command again.\n";
}

}  // namespace

std::string backlog_options::query() const {
  std::string text, id_list;
  for (const auto& id : ids) id_list += (id_list.empty() ? "" : ",") + id;
  const std::pair<const char*, std::string> conditions[] = {{"id", id_list},
                                                            {"context", context},
                                                            {"aggregate", aggregate},
                                                            {"kind", kind},
                                                            {"message", message},
                                                            {"error", error},
                                                            {"olderThanMs", age_parameter("--older-than", older_than)},
                                                            {"newerThanMs", age_parameter("--newer-than", newer_than)}};
  for (const auto& [name, wanted] : conditions)
    if (!wanted.empty()) text.append(text.empty() ? "?" : "&").append(name).append("=").append(percent_encoded(wanted));
  return text;
}

int show_dead_letters(const remote& node, const backlog_options& o) {
  const auto query = o.query();
  return node.print(node.fetch("/actuator/deadletters" + query), [&](const json& document) {
    auto rows = document.is_array() ? document : array_at(document, "deadLetters");
    std::vector<std::pair<std::string, std::string>> shortened;  // the id and the whole error of each row whose error was cut
    for (auto& row : rows) {
      if (!member_at(row, "error").is_string()) continue;
      const auto error = row["error"].get<std::string>();
      const auto first_line = error.substr(0, error.find('\n'));
      row["error"] = first_line;
      if (one_line(first_line) != error) shortened.emplace_back(dump_json(member_at(row, "id")), error);
    }
    print_table(node.out, rows, {"id", "shard", "at", "context", "aggregate", "kind", "message", "state", "attempts", "error", "reason"},
                query.empty() ? "There are no dead letters." : "No dead letter matches.");
    if (!o.ids.empty())
      for (const auto& [id, error] : shortened) node.out << "\nDead letter " << id << ": " << visible(error, "\n") << '\n';
    else if (!shortened.empty())
      node.out << with_program_name("\nSome errors are shortened. To see a whole error: crema deadletters list ") << shortened[0].first
               << '\n';
  });
}

int change_backlog(const remote& node, const std::string& list, const std::string& action, const backlog_options& o) {
  auto query = o.query();
  if (query.empty() && !o.all && !o.dry_run && action != "retry")
    throw usage_error("choose what to " + action + ": ids, a filter such as --context NAME, or --all. --dry-run shows what matches");
  if (o.dry_run) query += query.empty() ? "?dryRun=true" : "&dryRun=true";
  const auto outcome =
      node.document_of(node.send(node.request("POST", "/actuator/" + list + "/" + action + query, "{}", backlog_time_limit)));
  const auto* const dropped = list == "deadletters" ? "dropped" : "moved to the dead letters";
  const auto* const done = action == "drop" ? dropped : action == "replay" ? "replayed" : "retried";
  node.print(outcome, [&](const json&) { print_backlog_outcome(node.out, outcome, done, o.dry_run); });

  std::string failures;
  // All failed shards of one microservice report the same reason, so repeated lines are skipped.
  for (const auto& shard : array_at(outcome, "failedShards"))
    if (const auto line = "\n  " + text_at(shard, "outcome") + ": " + text_at(shard, "reason", long_text); !failures.ends_with(line))
      failures += line;
  if (!failures.empty())
    throw command_failed(with_program_name("The result is incomplete, because some shards have failed. See: crema cluster status") +
                         failures);
  if (member_at(outcome, "unknown") > 0)
    throw command_failed(
        "The outcome of some entries is unknown. Check the list before you repeat the command, because they may have been changed.");
  if (!o.ids.empty() && member_at(outcome, "skipped") > 0)
    throw command_failed("Some of the given ids cannot be " + std::string(done) + ". The output above has the reasons.");
  return 0;
}

}  // namespace crema::cli
