#include <crema/testing/given_when_then.hpp>

#include <algorithm>

#include <crema/calendar.hpp>
#include "core/encoding/json.hpp"
#include "testkit/rules/differences.hpp"
#include "testkit/rules/given_constraints.hpp"
#include "testkit/rules/given_lookups.hpp"
#include "testkit/rules/map_rows.hpp"

namespace crema::testing {

namespace {

std::string ask_line(const value& command) { return "asks " + to_string(command); }

std::string timer_line(const timer_request& t) {
  if (!t.command) return "cancels the timer '" + t.name + "'";
  const auto when = t.at ? "at " + to_iso_text(*t.at) : "after " + std::to_string(t.after.count()) + " ms";
  return when + " sends " + to_string(t.command) + (t.name.empty() ? "" : ", by the timer '" + t.name + "'");
}

std::string call_line(const value& call, std::string_view service) {
  return "calls " + to_string(call) + (service.empty() ? "" : " at " + std::string(service));
}

[[noreturn]] void fail_decision(const std::string& expected, const result<outcome>& decided, call_site where, const std::string& why = {}) {
  throw failure("expected a decision that\n  " + expected + "\nbut it\n  " + to_string(decided) + why, where);
}

std::string explained(const value& actual, const value& expected) {
  const auto lines = differences(actual, expected);
  return lines.empty() ? lines : "\nin " + std::string(actual.type().name) + lines;
}

void expect_timer(const result<outcome>& decided, const timer_request& expected, call_site where) {
  const auto matches = [&](const timer_request& t) {
    return t.name == expected.name && t.after == expected.after && t.at == expected.at &&
           (expected.command ? same(t.command, expected.command) : !t.command);
  };
  if (!decided.ok() || std::ranges::none_of(decided->timers, matches)) fail_decision(timer_line(expected), decided, where);
}

}  // namespace

std::string random_token(std::uint64_t n) {
  const auto digits = std::to_string(n);
  return std::string(32 - digits.size(), '0') + digits;
}

system_settings defaults_of(const system_declaration& system) {
  system_settings all;
  for (const auto& s : system.settings) all.emplace(s.name, s.default_value);
  return all;
}

std::string to_string(const result<outcome>& decided) {
  if (!decided.ok()) return "is rejected as " + to_string(decided.why());
  std::string lines;
  const auto add = [&](const std::string& line) { lines.append(lines.empty() ? "" : "\n  ").append(line); };
  for (const auto& e : decided->events) add("records " + to_string(e));
  for (const auto& a : decided->asks) add(ask_line(a.command));
  for (const auto& e : decided->if_rejected) add("if that is rejected, records " + to_string(e));
  for (const auto& t : decided->timers) add(timer_line(t));
  for (const auto& c : decided->calls) add(call_line(c.call, c.service));
  if (decided->answer) add("answers " + to_string(decided->answer));
  return lines.empty() ? "does nothing" : lines;
}

const decision& decision::then(const any_record& event, call_site where) const {
  return then(std::initializer_list<any_record>{event}, where);
}

const decision& decision::then(std::initializer_list<any_record> events, call_site where) const {
  if (ok() && (*this)->asks.empty() && std::ranges::equal((*this)->events, events, same)) return *this;
  std::string expected, why;
  std::size_t at = 0;
  for (const auto& e : events) {
    expected.append(at == 0 ? "" : "\n  ").append("records ").append(to_string(e));
    if (ok() && at < (*this)->events.size()) why += explained((*this)->events[at], e);
    ++at;
  }
  fail_decision(expected.empty() ? "records no event" : expected, *this, where, why);
}

const decision& decision::and_after(crema::detail::bounded_duration delay, const any_record& command, call_site where) const {
  return and_after({}, delay, command, where);
}

const decision& decision::and_after(std::string_view name, crema::detail::bounded_duration delay, const any_record& command,
                                    call_site where) const {
  expect_timer(*this, {delay.ms(), command, std::string(name)}, where);
  return *this;
}

const decision& decision::and_at(timestamp instant, const any_record& command, call_site where) const {
  return and_at({}, instant, command, where);
}

const decision& decision::and_at(std::string_view name, timestamp instant, const any_record& command, call_site where) const {
  expect_timer(*this, {{}, command, std::string(name), instant}, where);
  return *this;
}

const decision& decision::and_cancels_timer(std::string_view name, call_site where) const {
  expect_timer(*this, {{}, {}, std::string(name)}, where);
  return *this;
}

const decision& decision::calls(const any_record& call, std::string_view service, call_site where) const {
  calls(std::initializer_list<any_record>{call}, where);
  if (service.empty() || (*this)->calls.front().service == service) return *this;
  fail_decision(call_line(call, service), *this, where);
}

const decision& decision::calls(std::initializer_list<any_record> all, call_site where) const {
  if (ok() && std::ranges::equal((*this)->calls, all, same, &call_request::call)) return *this;
  std::string expected, why;
  std::size_t at = 0;
  for (const auto& c : all) {
    expected.append(at == 0 ? "" : "\n  ").append(call_line(c, {}));
    if (ok() && at < (*this)->calls.size()) why += explained((*this)->calls[at].call, c);
    ++at;
  }
  fail_decision(expected.empty() ? "makes no call" : expected, *this, where, why);
}

const decision& decision::and_answers(const any_record& reply, call_site where) const {
  const auto answer = !ok() ? value() : (*this)->answer || (*this)->events.empty() ? (*this)->answer : (*this)->events.front();
  if (same(answer, reply)) return *this;
  fail_decision("answers " + to_string(reply), *this, where, explained(answer, reply));
}

const decision& decision::then_nothing(call_site where) const {
  if (ok() && (*this)->events.empty() && (*this)->asks.empty() && !(*this)->has_effects() && (*this)->if_rejected.empty()) return *this;
  fail_decision("does nothing", *this, where);
}

void decision::then_rejected(rejection_kind kind, std::string_view field, call_site where) const {
  if (!ok() && why().kind == kind && (field.empty() || why().field == field) && !why().detail.empty()) return;
  fail_decision("is rejected as " + to_string(rejection{kind, "(a sentence for the caller)", std::string(field)}), *this, where);
}

const decision& decision::then_asks(const any_record& command, call_site where) const {
  const auto matches = [&](const ask_request& a) { return same(a.command, command); };
  if (ok() && std::ranges::any_of((*this)->asks, matches)) return *this;
  std::string why;
  if (ok())
    for (const auto& a : (*this)->asks) why += explained(a.command, command);
  fail_decision(ask_line(command), *this, where, why);
}

value detail::only_event(const result<outcome>& decided, call_site where) {
  if (decided.ok() && decided->asks.empty() && !decided->has_effects() && decided->events.size() == 1) return decided->events.front();
  fail_decision("records one event, and sets no timer and makes no call", decided, where);
}

value detail::only_call(const result<outcome>& decided, call_site where) {
  if (decided.ok() && decided->calls.size() == 1) return decided->calls.front().call;
  fail_decision("makes one call", decided, where);
}

ask_request only_ask(const result<outcome>& decided, call_site where) {
  if (decided.ok() && decided->events.empty() && !decided->has_effects() && decided->asks.size() == 1) return decided->asks.front();
  fail_decision("asks one participant", decided, where);
}

// These members are defined out of line, so that each test file does not have to compile them.
detail::decision_inputs::decision_inputs() = default;
detail::decision_inputs::decision_inputs(const decision_inputs&) = default;
detail::decision_inputs& detail::decision_inputs::operator=(const decision_inputs&) = default;
detail::decision_inputs::~decision_inputs() = default;

decision detail::decision_inputs::run(result<outcome> (*rule)(const void*, const void*, const given&), const value& state,
                                      const value& command) const {
  given_lookups known;
  for (const auto& [other, its_key] : references) {
    auto& of_type = known.rows[&other.type()];
    of_type.push_back({of_type.size() + 1, other});
    if (!its_key.empty()) known.ids_by_key[{&other.type(), its_key}] = of_type.size();
  }
  given g;
  g.now = now;
  g.local = to_local(now, time_zone);
  g.id = static_cast<std::int64_t>(id);
  g.principal = principal;
  g.exists = exists;
  g.settings = &settings;
  g.replies = replies;
  g.look_up = &known;
  auto decided = rule(state.data(), command.data(), g);
  if (!constrained_by || !decided || decided->events.empty()) return decided;
  const auto why = violation_of(*constrained_by, {id, key, state}, exists, decided->events, known);
  return why ? result<outcome>(*why) : std::move(decided);
}

std::vector<sent_command> policy_commands(const system_declaration& system, const any_record& event, std::uint64_t id) {
  std::vector<sent_command> all;
  const event_meta meta{static_cast<std::int64_t>(id), 1, default_time};
  for (const auto& p : system.policies) {
    if (p.event != &event.type()) continue;
    const auto& receiver = system.contexts.at(p.receiver);
    for (const auto& [command, to] : p.commands_for(event.data(), meta))
      all.push_back({command, p.receiver, to, receiver.key_of ? receiver.key_of(command) : std::string()});
  }
  return all;
}

std::vector<std::string> policy_command_names(const system_declaration& system, const any_record& event) {
  std::vector<std::string> names;
  for (const auto& t : policy_commands(system, event)) names.emplace_back(t.command.type().name);
  return names;
}

struct detail::any_projection::parts {
  explicit parts(view_declaration declared) : view(std::move(declared)) {}
  const view_declaration view;
  map_rows rows{view.resource};
  std::uint64_t offset = 0;
};

detail::any_projection::any_projection(const system_declaration& system, std::string_view view, const record_type& row, call_site where) {
  const auto found = std::ranges::find(system.views, view, &view_declaration::name);
  if (found == system.views.end() || found->resource.row != &row)
    throw failure(system.name + " has no view '" + std::string(view) + "' with rows of " + std::string(row.name), where);
  parts_ = std::make_unique<parts>(*found);
}

detail::any_projection::~any_projection() = default;

void detail::any_projection::apply(const value& event, std::uint64_t id, const principal& by, call_site where) {
  const auto* handler = parts_->view.projection_of(event.type());
  if (handler == nullptr) throw failure("the view '" + parts_->view.name + "' does not handle " + std::string(event.type().name), where);
  handler->apply(parts_->rows, event.data(), {static_cast<std::int64_t>(id), ++parts_->offset, default_time, by});
}

value detail::any_projection::row(std::uint64_t id, call_site where) const {
  if (auto found = parts_->rows.get(id)) return found;
  throw failure("the view '" + parts_->view.name + "' has no row " + std::to_string(id), where);
}

std::size_t detail::any_projection::size() const { return parts_->rows.all().size(); }

}  // namespace crema::testing
