#include "tests/kernel/rig/toy_rules.hpp"

#include <algorithm>
#include <utility>

namespace crema::kernel::rig {

namespace {

struct toy_text {
  static constexpr std::string_view type_name = "toy_text";
  std::string text;
  static field_list fields() { return {field<&toy_text::text>("text")}; }
};

std::string joined(std::span<const value> replies) {
  std::string all;
  for (const auto& reply : replies) all += reply ? " " + text_of(reply) : "";
  return all;
}

std::span<const std::size_t> next_asks(const scenario& s, const step& own, std::span<const value> replies) {
  const auto left = std::span(own.asks).subspan(replies.size());
  if (own.follows == rule::append_and_ask_if_first && !replies.empty() && text_of(replies.front()).find(' ') != std::string::npos)
    return {};
  return (s.is_sequential || own.follows == rule::append_and_ask_if_first) && !left.empty() ? left.first(1) : left;
}

outcome answering(const std::string& label, bool records, const std::string& basis) {
  outcome o;
  if (records) o.events.push_back(to_value(label));
  o.answer = to_value("(" + (records ? "+" + label : label.substr(0, 1)) + basis + ")");
  return o;
}

}  // namespace

value to_value(std::string text) { return value::of(toy_text{std::move(text)}); }

const std::string& text_of(const value& v) { return v.as<toy_text>()->text; }

std::string label_of(std::size_t step, std::uint64_t attempt) { return static_cast<char>('a' + step) + std::to_string(attempt); }

const step& step_of(const scenario& s, const std::string& label) { return s.steps.at(static_cast<std::size_t>(label.front() - 'a')); }

aggregate_state empty_state() { return {.fields = to_value("")}; }

aggregate_state folded(const aggregate_state& before, const std::string& label) {
  return {.fields = to_value(text_of(before.fields) + " " + label), .version = before.version + 1};
}

result<outcome> decide(const scenario& s, const std::string& label, const aggregate_state& state, std::span<const value> replies) {
  const auto& own = step_of(s, label);
  outcome asking;
  for (const auto ask : next_asks(s, own, replies))
    asking.asks.push_back({to_value(label_of(ask, std::stoull(label.substr(1)))), s.steps[ask].aggregate});
  if (!asking.asks.empty()) return asking;
  const auto& all = text_of(state.fields);
  switch (own.follows) {
    case rule::append:
    case rule::append_and_ask_if_first: return answering(label, true, all + joined(replies));
    case rule::read: return answering(label, false, all + joined(replies));
    case rule::once: return answering(label, all.empty(), joined(replies));
    case rule::undo: return answering(label, !all.empty(), all + joined(replies));
    case rule::require:
      if (all.empty()) return rejection::conflict("rejected by " + label.substr(0, 1));
      break;
    case rule::constant: break;
  }
  return answering(label, false, joined(replies));
}

// Parallel asks have no earlier round, and the steps of an earlier round are dropped.
outcome decide_on_rejection(const scenario& s, const std::string& label, const aggregate_state& state, std::span<const value> replies,
                            const rejection& why) {
  auto earlier = s.is_sequential ? joined(replies) : "";
  std::ranges::replace(earlier, '+', '-');
  return answering(label, step_of(s, label).follows == rule::append, text_of(state.fields) + earlier + " " + why.detail);
}

bool has_step(const result<outcome>& o) { return o && !o->events.empty(); }

bool are_same_outcomes(const result<outcome>& a, const result<outcome>& b) {
  if (!a || !b) return !a && !b && a.why().detail == b.why().detail;
  return are_equal(a->answer, b->answer) && std::ranges::equal(a->asks, b->asks, are_equal, &ask_request::command, &ask_request::command);
}

}  // namespace crema::kernel::rig
