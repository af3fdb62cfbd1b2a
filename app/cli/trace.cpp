// `crema trace`: prints the causal tree of an aggregate, with time bars or as a sequence diagram, or prints the spans of one request.
#include <algorithm>
#include <cmath>
#include <cstdio>
#include <map>
#include <nlohmann/json.hpp>
#include <ostream>
#include <set>
#include <vector>

#include <crema/declaration.hpp>
#include <crema/principal.hpp>
#include <crema/text.hpp>
#include "app/cli/remote.hpp"
#include "core/base/text/program_name.hpp"
#include "core/base/text/text.hpp"
#include "core/encoding/json.hpp"

namespace crema::cli {

namespace {

using nlohmann::json;

std::string text_in(const json& j, const char* key) { return text_at(j, key, short_text); }

std::optional<double> number_in(const json& j, const char* key) {
  return member_at(j, key).is_number() ? std::optional(j[key].get<double>()) : std::nullopt;
}

const json& steps_of(const json& j) { return array_at(j, "steps"); }

void add_to_list(std::string& list, const std::string& item) { list += (list.empty() ? "" : ", ") + item; }

std::string joined(const json& j, const char* key) {
  std::string all;
  for (const auto& e : array_at(j, key))
    if (e.is_string()) add_to_list(all, one_line(e.get<std::string>()));
  return all;
}

std::string whole(double n) { return std::to_string(static_cast<std::int64_t>(n)); }

// Describes what caused the step, such as "make_drink" (a message), "asked" or "timer expire". The result is empty for a client's request
// that has a journal record.
std::string cause_words(const json& step) {
  auto cause = text_in(step, "cause"), message = text_in(step, "message");
  if (cause == "request") return message;
  if (cause == "ask") return "asked";
  if (cause == "message") return message.empty() ? cause : message;
  return message.empty() ? cause : cause + " " + message;
}

// Describes anything unusual about the step, such as "waits" or "dead letter 12 after 5 tries".
std::string state_words(const json& step) {
  std::string marks;
  const auto state = text_in(step, "state"), due = text_in(step, "dueAt");
  if (state == "waiting") marks = due.empty() ? "waits" : "due " + due;
  if (state == "cancelled" || state == "rejected" || (state == "dropped" && !step.contains("deadLetter"))) marks = state;
  if (state == "fired") marks = step.contains("nextTraceId") ? "fired, trace " + text_in(step, "nextTraceId") : state;
  if (state == "ended") marks = "fired or cancelled";
  if (state == "unknown") marks = "its record was not found";
  if (const auto& letter = member_at(step, "deadLetter"); letter.is_object()) {
    const auto count = [&](const char* key) { return whole(number_in(letter, key).value_or(0)); };
    auto words = "dead letter " + count("id") + " after " + count("attempts") + (count("attempts") == "1" ? " try" : " tries");
    if (state != "dead") words.insert(0, state == "dropped" ? "dropped " : "replayed ");
    add_to_list(marks, words);
  }
  if (const auto tries = number_in(step, "failedTries")) add_to_list(marks, whole(*tries) + (*tries > 1 ? " failed tries" : " failed try"));
  if (const auto notes = joined(step, "notes"); !notes.empty()) add_to_list(marks, notes);
  return marks;
}

std::string result_words(const json& step) {
  if (auto events = joined(step, "events"); !events.empty()) return events;
  if (text_in(step, "state") != "recorded") return "";
  if (step.contains("key")) return step.contains("deadLetter") ? "" : "ended";
  return text_in(step, "cause") == "notification" ? "delivered" : step.contains("deadLetter") ? "" : "no change";
}

// Returns where the step ran, such as " (n2, shard 1)". The result is empty on a standalone node.
std::string place_words(const json& step) {
  auto words = text_in(step, "node");
  if (const auto shard = number_in(step, "shard")) add_to_list(words, "shard " + whole(*shard));
  return words.empty() ? words : " (" + words + ")";
}

std::string describe(const json& step, bool utf8) {
  auto words = cause_words(step);
  if (const auto result = result_words(step); !result.empty()) words += (words.empty() ? "" : utf8 ? " → " : " -> ") + result;
  if (const auto marks = state_words(step); !marks.empty()) words += (words.empty() ? "[" : " [") + marks + "]";
  return words;
}

struct period {
  double first = HUGE_VAL, last = -HUGE_VAL;

  void include_step(const json& step) {
    for (const auto* at : {"queuedMs", "handledMs", "committedMs"}) {
      first = std::min(first, number_in(step, at).value_or(first));
      last = std::max(last, number_in(step, at).value_or(last));
    }
    for (const auto& one : array_at(step, "tries")) {
      const auto start = number_in(one, "startMs").value_or(0);
      first = std::min(first, start);
      last = std::max(last, start + number_in(one, "durationMs").value_or(0));
    }
    for (const auto& s : steps_of(step)) include_step(s);
  }
  bool empty() const noexcept { return first > last; }
};

std::string duration_text(double ms) {
  char text[32];
  if (ms < 10000)
    std::snprintf(text, sizeof text, ms == std::floor(ms) ? "%.0f ms" : "%.1f ms", ms);
  else if (ms < 600000)
    std::snprintf(text, sizeof text, "%.1f s", ms / 1000);
  else if (ms < 36000000)
    std::snprintf(text, sizeof text, "%.1f min", ms / 60000);
  else
    std::snprintf(text, sizeof text, "%.1f h", ms / 3600000);
  return text;
}

// Describes something that happened to a step, such as "crashed 3 times: injected fault 1 (crash)".
std::string mark_words(const json& mark) {
  static const std::map<std::string, std::string> verbs{
      {"queue", "waited in a queue"}, {"fault", "hit"},          {"crash", "crashed"},   {"restart", "restarted"},
      {"redelivery", "redelivered"},  {"rejection", "rejected"}, {"conflict", "waited"}, {"repeat", "ran again"}};
  auto words = text_in(mark, "kind");
  if (const auto verb = verbs.find(words); verb != verbs.end()) words = verb->second;
  if (const auto ms = number_in(mark, "durationMs")) words += " for " + duration_text(*ms);
  if (const auto count = number_in(mark, "count"); count > 1) words += " " + whole(*count) + " times";
  const auto note = text_at(mark, "note");
  return note.empty() ? words : words + (text_in(mark, "kind") == "fault" ? " by " : ": ") + note;
}

struct line {
  std::string head, hanging;  // the indentation of the first row, and of the rows that continue it
  std::string text;
  std::optional<double> queued = {}, handled = {}, committed = {};
  bool is_mark = false;  // true for an annotation of a step, such as a crash; it has no time bar, and may use the whole width
};

// Returns the line for one attempt of an external call, such as "try: 500 [the service is busy]".
line line_of_try(const json& one, const std::string& head) {
  const auto status = number_in(one, "status");
  auto text = (text_in(one, "kind") == "lookup" ? "lookup: " : "try: ") + (status ? whole(*status) : "no response");
  if (const auto note = text_in(one, "note"); !note.empty()) text += " [" + note + "]";
  const auto start = number_in(one, "startMs").value_or(0);
  return {head, head + "  ", text, start, start, start + number_in(one, "durationMs").value_or(0)};
}

void add_lines(std::vector<line>& lines, const json& step, const std::string& head, const std::string& below, bool utf8) {
  const auto& steps = steps_of(step);
  const std::string branch = utf8 ? "├─ " : "|- ", last_branch = utf8 ? "└─ " : "`- ", trunk = utf8 ? "│  " : "|  ";
  const auto indent = below + (steps.empty() ? "   " : trunk);
  lines.push_back({head, indent, text_in(step, "aggregate") + place_words(step) + "  " + describe(step, utf8), number_in(step, "queuedMs"),
                   number_in(step, "handledMs"), number_in(step, "committedMs")});
  for (const auto& mark : array_at(step, "marks"))
    lines.push_back({.head = indent, .hanging = indent + "  ", .text = "! " + mark_words(mark), .is_mark = true});
  for (const auto& one : array_at(step, "tries")) lines.push_back(line_of_try(one, indent));
  for (const auto& s : steps) {
    const bool last = &s == &steps.back();
    add_lines(lines, s, below + (last ? last_branch : branch), below + (last ? "   " : trunk), utf8);
  }
}

// Limits the indentation to `columns_max`. A line that is nested more deeply shows its depth as a number instead.
void limit_indentation(line& l, std::size_t columns_max) {
  constexpr std::size_t level_columns = 3;
  const auto columns = display_width(l.head);
  if (columns <= columns_max) return;
  const auto level = "(" + std::to_string(columns / level_columns) + ") ";
  const auto trunks = first_characters(l.head, columns_max - std::min(columns_max, level.size()));
  l.head = trunks + level;
  l.hanging = trunks + std::string(level.size() + level_columns, ' ');
}

// Wraps a line to `columns`, breaking only between words. A word is never cut, even if it is too long.
std::vector<std::string> wrapped(const line& l, std::size_t columns) {
  auto end = l.text.find(' ');
  std::vector rows{l.head + l.text.substr(0, end)};
  while (end != std::string::npos) {
    const auto begin = end + 1;
    end = l.text.find(' ', begin);
    const auto word = l.text.substr(begin, end - begin);
    if (display_width(rows.back()) + 1 + display_width(word) <= columns)
      rows.back() += " " + word;
    else if (!word.empty())
      rows.push_back(l.hanging + word);
  }
  return rows;
}

std::string bar_of(const line& l, const period& all, std::size_t columns, bool utf8) {
  if (!l.handled) return "";
  const auto cell = [&](double ms) {
    const auto length = all.last - all.first;
    return length <= 0 ? std::size_t{0} : static_cast<std::size_t>((ms - all.first) / length * static_cast<double>(columns - 1));
  };
  const auto from = cell(std::min(l.queued.value_or(*l.handled), *l.handled)), at = cell(*l.handled);
  const auto to = std::max(at, cell(std::max(l.committed.value_or(*l.handled), *l.handled)));
  std::string bar(from, ' ');
  for (auto i = from; i < at; ++i) bar += utf8 ? "░" : ".";
  for (auto i = at; i <= to; ++i) bar += utf8 ? "█" : "#";
  return bar;
}

// Describes who caused a step (its principal), such as ", by device 3 (Front till)". It is printed only for the first step of a trace:
// later steps inherit the principal, unless an operator resolved an external call by hand.
std::string principal_words(const json& step) {
  const auto& by = member_at(step, "principal");
  const auto kind = std::ranges::find(principal_kind_names, text_at(by, "kind"));
  if (kind == principal_kind_names.end()) return {};
  return ", by " +
         principal(static_cast<principal_kind>(kind - principal_kind_names.begin()), text_at(by, "id"), text_at(by, "name")).text();
}

std::string drawn_conversation(const json& root, timestamp started, const terminal& t) {
  period all;
  all.include_step(root);
  if (all.empty()) all.first = all.last = 0;
  std::vector<line> lines;
  add_lines(lines, root, "", "", t.utf8);

  constexpr std::size_t time_columns = 10;
  std::size_t widest = 0;
  for (auto& l : lines) {
    limit_indentation(l, t.columns / 4);
    if (!l.is_mark) widest = std::max(widest, display_width(l.head + l.text));
  }
  const auto text_columns = std::min(widest, t.columns - t.columns / 4 - time_columns);
  const auto bar_columns = t.columns - text_columns - time_columns - 3;

  auto out = to_iso_text({started.ms + static_cast<std::int64_t>(all.first)}) + ", " + duration_text(all.last - all.first);
  if (const auto trace = text_in(root, "traceId"); !trace.empty()) out += ", trace " + trace;
  out += principal_words(root) + "\n";
  if (root.contains("previousTraceId")) out += "The timer was set in trace " + text_in(root, "previousTraceId") + ".\n";
  for (const auto& l : lines) {
    const auto time = l.handled ? "+" + duration_text(*l.handled - all.first) : std::string();
    auto rows = wrapped(l, l.is_mark ? t.columns : text_columns);
    const auto blanks = text_columns + time_columns - std::min(text_columns + time_columns, display_width(rows.front()) + time.size());
    rows.front() += std::string(blanks + 1, ' ') + time + "  " + bar_of(l, all, bar_columns, t.utf8);
    for (const auto& row : rows) out += row.substr(0, row.find_last_not_of(' ') + 1) + "\n";
  }
  if (member_at(root, "marksComplete") == false)
    out += "Failures may be missing from this trace, because a node does not answer or no longer has the spans.\n";
  return out;
}

class diagram {
 public:
  void add(const json& root) {
    const auto who = participant(root);
    const auto words = plain(cause_words(root));
    body_ +=
        "  " + (text_in(root, "cause") == "timer" ? who + "-)" : "client->>") + who + ": " + (words.empty() ? "request" : words) + "\n";
    if (!add_effects(root, who)) body_ += "  Note over " + who + ": no change\n";
  }

  std::string text() const {
    std::string all = "sequenceDiagram\n  participant client\n";
    for (std::size_t i = 0; i < names_.size(); ++i) all += "  participant p" + std::to_string(i) + " as " + names_[i] + "\n";
    return all + body_;
  }

 private:
  std::string participant(const json& step) {
    const auto name = plain(text_in(step, "aggregate"));
    auto at = std::find(names_.begin(), names_.end(), name);
    if (at == names_.end()) at = names_.insert(at, name);
    return "p" + std::to_string(at - names_.begin());
  }

  // Replaces the characters that are special in Mermaid: ';' ends a statement, and '#' begins an entity code.
  static std::string plain(std::string text) {
    for (const char special : {';', '#'}) std::ranges::replace(text, special, ',');
    return text;
  }

  // Adds the step and all steps that it caused to the diagram. Returns whether it added a Mermaid note for the step itself. The step's
  // synchronous calls (asks) are drawn before that note, because the called aggregates record their events before the caller does.
  bool add_effects(const json& step, const std::string& who) {
    for (const auto& s : steps_of(step))
      if (text_in(s, "cause") == "ask") ask(s, who);
    auto words = plain(result_words(step));
    if (const auto marks = plain(state_words(step)); !marks.empty()) add_to_list(words, marks);
    for (const auto& mark : array_at(step, "marks")) add_to_list(words, plain(mark_words(mark)));
    if (!words.empty()) body_ += "  Note over " + who + ": " + words + "\n";
    for (const auto& s : steps_of(step))
      if (text_in(s, "cause") != "ask") tell(s, who);
    return !words.empty();
  }

  void ask(const json& step, const std::string& caller) {
    const auto who = participant(step);
    body_ += "  " + caller + "->>+" + who + ": ask\n";
    add_effects(step, who);
    body_ += "  " + who + "-->>-" + caller + ": reply\n";
  }

  void tell(const json& step, const std::string& sender) {
    const auto who = participant(step);
    body_ += "  " + sender + "-)" + who + ": " + plain(cause_words(step)) + "\n";
    add_effects(step, who);
  }

  std::vector<std::string> names_;
  std::string body_;
};

std::string indentation_of_span(std::size_t depth) {
  constexpr std::size_t levels_max = 10;
  return std::string(2 * std::min(depth, levels_max), ' ') + (depth > levels_max ? "(" + std::to_string(depth) + ") " : "");
}

// Prints the spans as a table, in which each span is indented below its parent.
void print_spans(std::ostream& out, const json& document) {
  std::vector<json> spans = array_at(document, "spans");
  const auto start_us = [](const json& span) { return number_in(span, "startUs").value_or(0); };
  std::ranges::stable_sort(spans, {}, start_us);
  std::set<std::string> ids;
  for (const auto& span : spans) ids.insert(text_in(span, "spanId"));

  json rows = json::array();
  std::set<const json*> listed;
  const std::function<void(const json&, std::size_t)> list = [&](const json& span, std::size_t depth) {
    if (!listed.insert(&span).second) return;
    json row{{"span", indentation_of_span(depth) + text_in(span, "kind") + " " + text_in(span, "name")},
             {"start", "+" + duration_text((start_us(span) - start_us(spans.front())) / 1000)},
             {"duration", duration_text(number_in(span, "durationUs").value_or(0) / 1000)}};
    for (const auto* key : {"aggregate", "node", "shard"})
      if (span.contains(key)) row[key] = span[key];
    std::string note = member_at(span, "failed") == true ? "failed" : "";
    if (span.contains("note")) add_to_list(note, text_in(span, "note"));
    if (span.contains("previousTraceId")) add_to_list(note, "set in trace " + text_in(span, "previousTraceId"));
    row["note"] = note;
    rows.push_back(std::move(row));
    for (const auto& child : spans)
      if (member_at(child, "parentSpanId") == member_at(span, "spanId")) list(child, depth + 1);
  };
  // Start at each span whose parent is not in the list. Such a parent is the client's own span, or a span that was not kept.
  for (const auto& span : spans)
    if (!ids.contains(text_in(span, "parentSpanId"))) list(span, 0);
  print_table(out, rows, {"span", "aggregate", "node", "shard", "start", "duration", "note"}, "No spans.");
}

// Returns the API path of the spans for "TRACE_ID" or "hotel/TRACE_ID", or nullopt if the text is not a trace id.
std::optional<std::string> path_of_spans(const std::string& text) {
  const auto slash = text.find('/');
  const auto id = slash == std::string::npos ? text : text.substr(slash + 1);
  if (id.size() != 32 || id.find_first_not_of("0123456789abcdef") != std::string::npos) return std::nullopt;
  return (slash == std::string::npos ? "" : "/" + percent_encoded(text.substr(0, slash))) + "/actuator/traces/" + id;
}

// The parts of an aggregate's name. For example, "hotel/pay/3" has the prefix "/hotel", the context "pay" and the id "3".
struct aggregate_name {
  std::string prefix, context, id;
};

aggregate_name parse_name(const std::string& text) {
  const auto slash = text.rfind('/');
  aggregate_name n{"", text.substr(0, slash), slash == std::string::npos ? "" : text.substr(slash + 1)};
  if (const auto before = n.context.rfind('/'); before != std::string::npos) {
    n.prefix = "/" + percent_encoded(n.context.substr(0, before));
    n.context.erase(0, before + 1);
  }
  if (n.context.empty() || n.id.empty() || n.id.find_first_not_of("0123456789") != std::string::npos)
    throw usage_error("'" + one_line(text) +
                      with_program_name("' is neither an aggregate nor a trace id of 32 hex digits. For example: crema trace order/11"));
  return n;
}

// Returns the collection's name for the name that the user typed, which may be the name of a context or of its collection.
std::string collection_of(const json& info, const std::string& context) {
  std::vector<std::string_view> known;
  if (const auto& all = member_at(info, "collections"); all.is_object())
    for (const auto& [name, collection] : all.items()) {
      if (!collection.is_string()) continue;
      if (name == context || collection == context) return collection.get<std::string>();
      known.push_back(name);
    }
  const auto near = nearest(context, known);
  throw command_failed("this node has no aggregates called '" + one_line(context) + "'" +
                       (near.empty() ? "" : "; did you mean " + one_line(near) + "?"));
}

// Only a staff role may ask the node for the names of its collections. For other users, the context is looked up in this program's
// declarations. If it is not found there, the name is used as the name of a collection.
std::string collection_of(const remote& node, const aggregate_name& name, const declared_systems& declared) {
  const auto info = node.send(node.request("GET", name.prefix + "/actuator/info"));
  if (info.status != 401 && info.status != 403) return collection_of(node.document_of(info), name.context);
  for (const auto& system : declared()) {
    const auto* const context = name.prefix.empty() || name.prefix == "/" + system.name ? system.find_context(name.context) : nullptr;
    if (context != nullptr && context->resource) return context->resource->collection;
  }
  return name.context;
}

}  // namespace

std::string drawn_tree(const json& tree, const terminal& t) {
  timestamp started;
  (void)parse_iso_text(text_in(tree, "startedAt"), started);
  std::string out;
  for (const auto& root : steps_of(tree)) out += (out.empty() ? "" : "\n") + drawn_conversation(root, started, t);
  if (const auto hidden = joined(tree, "hiddenContexts"); !hidden.empty())
    out += "\nSteps of these contexts are left out, because your roles may not read all their rows: " + hidden + ".\n";
  if (!tree.value("complete", true))
    out += "\nThe trace is truncated: it lacks older conversations, late messages, or the steps of a microservice that is down.\n";
  return out;
}

std::string mermaid_diagram(const json& tree) {
  diagram d;
  for (const auto& root : steps_of(tree)) d.add(root);
  return d.text();
}

int show_trace(const remote& node, const terminal& t, const std::string& what, bool mermaid, const declared_systems& declared) {
  if (const auto path = path_of_spans(what)) {
    if (mermaid) throw usage_error("--mermaid needs an aggregate, such as order/11; leave it out for a trace id");
    return node.print(node.fetch(*path), [&](const json& spans) { print_spans(node.out, spans); });
  }
  const auto name = parse_name(what);
  const auto collection = collection_of(node, name, declared);
  const auto answer = node.send(node.request("GET", name.prefix + "/" + percent_encoded(collection) + "/" + name.id + "/trace"));
  if (answer.status != 200) node.fail(answer, "a token that may read " + collection);
  return node.print(node.document_of(answer),
                    [&](const json& tree) { node.out << (mermaid ? mermaid_diagram(tree) : drawn_tree(tree, t)); });
}

}  // namespace crema::cli
