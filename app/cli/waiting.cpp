// `crema holds` and `crema outbox`: what is open on a node, below the reason why it is, with what to do next.
#include <algorithm>
#include <nlohmann/json.hpp>
#include <ostream>

#include "app/cli/remote.hpp"
#include "app/cli/terminal.hpp"
#include "behaviors/core/json.hpp"

namespace crema::cli {

namespace {

using nlohmann::json;

constexpr std::size_t reason_columns_max = 99;  // one_line adds a mark where it cuts

// "2021-02-25T04:28:24.716+0000" → "2021-02-25 04:28:24", as `crema events` prints times.
std::string time_at(const json& item, const char* key) {
  auto text = text_at(item, key).substr(0, 19);
  std::replace(text.begin(), text.end(), 'T', ' ');
  return text;
}

std::string context_of(const std::string& aggregate) { return aggregate.substr(0, aggregate.find('/')); }

// "failed 7 times, next try in 3.2 s: it threw"; `receiver` is the aggregate that has to act.
std::string reason_of(const json& item, const std::string& receiver) {
  auto state = text_at(item, "state");
  if (state == "failing") {
    auto words = "failed " + counted(number_at(item, "tries"), "time", "times");
    if (item.contains("nextTryInMs")) words += ", next try in " + seconds(number_at(item, "nextTryInMs"));
    return words + ": " + text_at(item, "lastError");
  }
  if (state == "context stopped") return context_of(receiver) + " is stopped; start it: crema context start " + context_of(receiver);
  if (state == "behind another") return "behind an older one to the same receiver";
  if (state == "asker under way") return "waits for its asker, who is under way";
  if (state == "not due") return "a timer, due " + time_at(item, "dueAt");
  return state;
}

// About the first, which is the worst.
std::string advice(const json& item, const char* traced) {
  const auto state = text_at(item, "state");
  if (state == "not due") return "Nothing to do: timers fire by themselves.";
  std::string words;
  if (state == "failing")
    words = "Remove the cause, and the next try succeeds. ";
  else if (state != "context stopped")
    words = "Look again in a minute: what is still here then is stuck. ";
  return words + "What led to the first: crema trace " + text_at(item, traced);
}

std::string words_of_hold(const json& item) {
  auto words = text_at(item, "aggregate");
  if (const auto asker = text_at(item, "asker"); !asker.empty()) words += " for " + asker;
  if (const auto undo = text_at(item, "undo"); !undo.empty()) words += ", undone by " + undo;
  return words;
}

std::string words_of_message(const json& item) {
  return text_at(item, "from") + " -> " + text_at(item, "to") + "  " + text_at(item, "message");
}

// How one of the two lists is shown.
struct listing {
  const char* target;
  const char* rows;
  const char* receiver;  // the field that says who has to act …
  const char* traced;    // … and the one whose trace explains it
  std::string (*words)(const json&);
  const char* nothing;
};

int show(const http_client& node, const screen& s, const listing& l, const std::string& context) {
  const auto document = fetch(node, s, l.target + (context.empty() ? std::string() : "?context=" + encoded(context)));
  if (!document) return 1;
  if (s.json) {
    s.out << dump_json(*document, 2) << '\n';
    return 0;
  }
  const auto at = document->find(l.rows);
  if (at == document->end() || !at->is_array() || at->empty()) {
    s.out << l.nothing << '\n';
    return 0;
  }
  const auto& rows = *at;
  std::string last_reason;
  for (const auto& row : rows) {
    if (const auto reason = one_line(reason_of(row, text_at(row, l.receiver)), reason_columns_max); reason != last_reason)
      s.out << (last_reason = reason) << '\n';
    s.out << one_line("  " + time_at(row, "since") + "  " + l.words(row), reason_columns_max) << '\n';
  }
  if (const auto more = number_at(*document, "more"); more > 0)
    s.out << "… and " << more << " more" << (context.empty() ? "; --context NAME shows those of one context" : "") << '\n';
  s.out << '\n' << advice(rows[0], l.traced) << '\n';
  return 0;
}

}  // namespace

int show_holds(const http_client& node, const screen& s, const std::string& context) {
  return show(node, s,
              {"/actuator/holds", "holds", "aggregate", "aggregate", words_of_hold, "No step is pending. Messages that wait: crema outbox"},
              context);
}

int show_outbox(const http_client& node, const screen& s, const std::string& context) {
  return show(node, s,
              {"/actuator/outbox", "messages", "to", "from", words_of_message,
               "No message waits. Those that nobody could handle: crema deadletters list"},
              context);
}

}  // namespace crema::cli
