#include "core/declaration/board.hpp"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/text/text.hpp"

namespace crema {

namespace {

// The usual colors of the notes.
constexpr std::pair<std::string_view, std::string_view> note_colors[] = {{"command", "#a7c7f5"}, {"aggregate", "#fff3a3"},
                                                                         {"event", "#ffb870"},   {"policy", "#d9b8f0"},
                                                                         {"view", "#b5e6a2"},    {"external", "#ffb3cf"}};

// Mermaid would read punctuation in a label as markup.
std::string label_of(std::string_view text) {
  std::string label = "[\"";
  for (const char c : text) {
    const bool is_plain = is_unreserved(c) || c == ' ' || c == ',' || static_cast<unsigned char>(c) >= 0x80;
    label += is_plain ? std::string(1, c) : "#" + std::to_string(static_cast<int>(c)) + ";";
  }
  return label + "\"]";
}

class board {
 public:
  explicit board(const system_declaration& system) : system_(system), frames_(system.contexts.size()) {}

  // Returns the id of a note, and adds the note to the context's frame if it is new.
  std::string note(std::uint16_t context, const std::string& kind, std::string_view text) {
    const auto [at, is_new] = ids_.try_emplace({context, kind + " " + std::string(text)}, kind.front() + std::to_string(ids_.size() + 1));
    if (is_new) frames_[context] += "    " + at->second + label_of(text) + ":::" + kind + "\n";
    return at->second;
  }
  std::string command(const record_type& type) { return note(system_.receiver_of(type)->index, "command", type.name); }
  std::string event(const record_type& type) { return note(system_.recorder_of(type)->index, "event", type.name); }

  void arrow(const std::string& from, const std::string& to, const char* line = " --> ") {
    if (auto drawn = "  " + from + line + to + "\n"; std::ranges::count(arrows_, drawn) == 0) arrows_.push_back(std::move(drawn));
  }
  // A policy belongs to the context that reacts.
  void policy(const record_type& cause, std::uint16_t context, const std::string& effect, std::string_view more = {}) {
    const auto id = note(context, "policy", "whenever " + std::string(cause.name) + std::string(more));
    arrow(event(cause), id);
    arrow(id, effect);
  }

  std::string text() const {
    std::string out = "flowchart LR\n";
    for (const auto& c : system_.contexts)
      if (!frames_[c.index].empty())
        out += "  subgraph context" + std::to_string(c.index + 1) + label_of(c.name) + "\n" + frames_[c.index] + "  end\n";
    for (const auto& drawn : arrows_) out += drawn;
    for (const auto& [kind, color] : note_colors)
      out.append("  classDef ").append(kind).append(" fill:").append(color).append(",stroke:#666,color:#000\n");
    return out;
  }

 private:
  const system_declaration& system_;
  std::vector<std::string> frames_, arrows_;
  std::map<std::pair<std::uint16_t, std::string>, std::string> ids_;
};

void draw_context(board& to, const context_declaration& c) {
  for (const auto& call : c.service ? c.service->calls : std::vector<call_declaration>())
    if (call.type != &type_of<notification>()) to.arrow(to.note(c.index, "command", call.type->name), to.note(c.index, "external", c.name));
  if (!c.resource) return;
  const auto aggregate = to.note(c.index, "aggregate", c.resource->singular);
  for (const auto& command : c.commands) to.arrow(to.note(c.index, "command", command.type->name), aggregate);
  for (const auto& event : c.events) to.arrow(aggregate, to.event(*event.type));
  for (const auto* const asked : c.asks) to.arrow(aggregate, to.command(*asked), " == asks ==> ");
}

}  // namespace

std::string mermaid_board(const system_declaration& system) {
  board drawn(system);
  for (const auto& c : system.contexts) draw_context(drawn, c);
  for (const auto& p : system.policies) drawn.policy(*p.event, p.receiver, drawn.note(p.receiver, "command", p.command->name));
  for (const auto& f : system.fan_outs)
    if (!f.finder.empty())
      drawn.policy(*f.event, f.receiver, drawn.note(f.receiver, "command", f.command->name), ", to all of " + f.finder);
  for (const auto& n : system.notifications) {
    const auto notify = drawn.note(n.context, "command", "notify");
    drawn.policy(*n.event, n.context, notify);
    for (const auto& c : system.contexts)
      if (c.service && c.service->call_of(type_of<notification>()) != nullptr) drawn.arrow(notify, drawn.note(c.index, "external", c.name));
  }
  for (const auto& s : system.schedules)
    drawn.arrow(drawn.note(system.receiver_of(*s.command)->index, "policy", "schedule " + s.name), drawn.command(*s.command));
  for (const auto& v : system.views) {
    const auto view = drawn.note(v.context, "view", v.resource.collection);
    for (const auto& p : v.projections) drawn.arrow(drawn.event(*p.event), view, " -.-> ");
    if (v.source && v.projections.empty())
      drawn.arrow(drawn.note(*v.source, "aggregate", system.contexts[*v.source].resource->singular), view, " -.-> ");
  }
  return drawn.text();
}

}  // namespace crema
