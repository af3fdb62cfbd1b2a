// Tests of pure rules, without a node: given these events, when this command, then those events.
//
//   aggregate_fixture<order>().when(place).then(placed);
//   aggregate_fixture<order>::of(placed).when(place).then_rejected(rejection_kind::conflict);
//
// policy_commands() tests policies in the same way, and projection<Row> tests views. A failed check throws a `failure` (see expect.hpp).
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <crema/bounded_duration.hpp>
#include <crema/declaration.hpp>
#include <crema/testing/expect.hpp>

namespace crema::testing {

/// The values of `given::now` and `given::id`, unless a test sets others. The id is not 1, so that a test notices if a rule confuses the id
/// with a count.
inline constexpr timestamp default_time{1614227304716};  // 2021-02-25T04:28:24.716Z
inline constexpr std::uint64_t default_id = 11;

/// Returns the token that the n-th call of `given::random_token()` returns within one decision of a test: the number n, padded with zeros.
/// The first call has n = 1.
std::string random_token(std::uint64_t n = 1);

/// Returns the settings that the system declares, with their default values.
system_settings defaults_of(const system_declaration& system);

/// The result of decide(), with methods that check it. A failed check throws a `failure` that shows the whole decision.
class [[nodiscard]] decision : public result<outcome> {
 public:
  decision(result<outcome> decided) : result<outcome>(std::move(decided)) {}  // NOLINT(google-explicit-constructor)

  /// Expects that the decision records exactly these events, in this order. `then({})` expects no event. Chain the other methods to check
  /// timers, calls and the answer.
  const decision& then(const any_record& event, call_site where = call_site()) const;
  const decision& then(std::initializer_list<any_record> events, call_site where = call_site()) const;
  /// Expects a timer that sends this command after this delay.
  const decision& and_after(crema::detail::bounded_duration delay, const any_record& command, call_site where = call_site()) const;
  /// Expects a timer with this name that sends this command after this delay.
  const decision& and_after(std::string_view name, crema::detail::bounded_duration delay, const any_record& command,
                            call_site where = call_site()) const;
  /// Expects a timer that sends this command at this instant, as set by outcome::then_at().
  const decision& and_at(timestamp instant, const any_record& command, call_site where = call_site()) const;
  const decision& and_at(std::string_view name, timestamp instant, const any_record& command, call_site where = call_site()) const;
  const decision& and_cancels_timer(std::string_view name, call_site where = call_site()) const;
  /// Expects exactly one call to an external service, equal to `call`. If `service` is not empty, the rule must have named that service
  /// with then_call_at().
  const decision& calls(const any_record& call, std::string_view service = {}, call_site where = call_site()) const;
  /// Expects exactly these calls, in this order. `calls({})` expects no call.
  const decision& calls(std::initializer_list<any_record> all, call_site where = call_site()) const;
  /// Expects that the rule has set this reply with answering().
  const decision& and_answers(const any_record& reply, call_site where = call_site()) const;

  /// Expects success without events, timer changes, calls or asks.
  const decision& then_nothing(call_site where = call_site()) const;
  /// Expects a rejection of this kind that has a message. If `field` is not empty, the rejection must name that field.
  void then_rejected(rejection_kind kind, std::string_view field = {}, call_site where = call_site()) const;
  /// Expects an ask with this command.
  const decision& then_asks(const any_record& command, call_site where = call_site()) const;
};

/// Formats a rejection, or an outcome with one line for each event, ask, timer and call.
std::string to_string(const result<outcome>& decided);

namespace detail {

value only_event(const result<outcome>& decided, call_site where);
value only_call(const result<outcome>& decided, call_site where);

/// The data from which the fixture builds the `given` of a decision.
struct decision_inputs {
  decision_inputs();
  decision_inputs(const decision_inputs&);
  decision_inputs& operator=(const decision_inputs&);
  ~decision_inputs();

  timestamp now = default_time;
  std::uint64_t id = default_id;
  std::string key;
  bool exists = false;
  crema::principal principal;
  system_settings settings;
  std::vector<value> replies;
  std::vector<std::pair<value, std::string>> references;  ///< the rows of reference data, each with its key or an empty string
  std::string time_zone = "UTC";
  std::shared_ptr<const system_declaration> constrained_by;

  decision run(result<outcome> (*rule)(const void*, const void*, const given&), const value& state, const value& command) const;
};

}  // namespace detail

/// Returns the event of a decision, so that a test can check single fields. Throws a `failure` unless the decision records exactly one
/// event, sets no timer and makes no call.
template <record Event>
Event only(const result<outcome>& decided, call_site where = call_site()) {
  return as<Event>(detail::only_event(decided, where), where);
}
/// Returns the call of a decision. Throws a `failure` unless the decision makes exactly one call. The decision may also record events.
template <record Call>
Call only_call(const result<outcome>& decided, call_site where = call_site()) {
  return as<Call>(detail::only_call(decided, where), where);
}
/// Returns the ask of a decision. Throws a `failure` unless the decision has exactly one ask.
ask_request only_ask(const result<outcome>& decided, call_site where = call_site());
/// Returns the answer of a decision. Throws a `failure` if the decision changes anything, or has no answer of this type.
template <record Reply>
Reply only_answer(const decision& decided, call_site where = call_site()) {
  return as<Reply>(decided.then_nothing(where)->answer, where);
}

/// An aggregate with its past events, and the inputs of its next decision. Only apply() modifies the fixture. The other setters return a
/// modified copy, so several tests can share one fixture.
template <record State>
class aggregate_fixture {
 public:
  /// The state that results from applying the past events.
  State state{};

  /// Returns an aggregate that has recorded these events, in this order.
  template <record... Event>
  static aggregate_fixture of(const Event&... events) {
    aggregate_fixture h;
    (h.apply(events), ...);
    return h;
  }
  /// Applies one more past event to this fixture's state.
  template <record Event>
  void apply(const Event& e) {
    evolve(state, e);
    given_.exists = true;
    if constexpr (requires { archived(state); }) given_.exists = !archived(state);
  }
  /// Returns a copy of the fixture with one more past event.
  template <record Event>
  aggregate_fixture followed_by(const Event& e) const {
    return changed([&](aggregate_fixture& h) { h.apply(e); });
  }
  /// Returns the value of `given::exists`: true if the aggregate has an event and is not archived.
  bool exists() const noexcept { return given_.exists; }

  /// Adds a participant's reply. Add replies in the order of the asks.
  aggregate_fixture with(const any_record& reply) const {
    return changed([&](aggregate_fixture& h) { h.given_.replies.push_back(reply); });
  }
  /// Adds an aggregate that the rule's lookups and searches can see. The aggregates of each type get the ids 1, 2, 3 … in the order in
  /// which they are added. Pass `key` if the aggregate's context is declared with keyed_by().
  aggregate_fixture with_reference(const any_record& other, const std::string& key = {}) const {
    return changed([&](aggregate_fixture& h) { h.given_.references.emplace_back(other, key); });
  }
  /// Rejects a decision that violates a unique value or a reference of this system, as a node would. The other aggregates are those of
  /// with_reference(). Pass `key` if this aggregate is keyed, and others refer to it by that key.
  aggregate_fixture with_constraints_of(system_declaration system, const std::string& key = {}) const {
    return changed([&](aggregate_fixture& h) {
      h.given_.constrained_by = std::make_shared<const system_declaration>(std::move(system));
      h.given_.key = key;
    });
  }
  /// Sets all of the system's settings, as in `with_settings(defaults_of(tickets()))`. A fixture has no settings unless this method or
  /// where() sets them.
  aggregate_fixture with_settings(const system_settings& all) const {
    return changed([&](aggregate_fixture& h) { h.given_.settings = all; });
  }
  /// Sets the value of one setting.
  aggregate_fixture where(const std::string& setting, const setting_value& is) const {
    return changed([&](aggregate_fixture& h) { h.given_.settings[setting] = is; });
  }
  /// Sets `given::now`.
  aggregate_fixture at(timestamp now) const {
    return changed([&](aggregate_fixture& h) { h.given_.now = now; });
  }
  /// Sets `given::id`.
  aggregate_fixture with_id(std::uint64_t id) const {
    return changed([&](aggregate_fixture& h) { h.given_.id = id; });
  }
  /// Sets `given::principal`, which is unknown by default.
  aggregate_fixture as(const principal& sender) const {
    return changed([&](aggregate_fixture& h) { h.given_.principal = sender; });
  }
  /// Sets the node's time zone, such as "Asia/Seoul", from which `given::local` is computed. The default is UTC.
  aggregate_fixture in_time_zone(const std::string& zone) const {
    return changed([&](aggregate_fixture& h) { h.given_.time_zone = zone; });
  }

  /// Calls decide() with the command, and returns the decision. The events of the decision are not applied to the fixture.
  template <record Command>
  decision when(const Command& command) const {
    const auto rule = [](const void* s, const void* c, const given& g) -> result<outcome> {
      return decide(*static_cast<const State*>(s), *static_cast<const Command*>(c), g);
    };
    return given_.run(rule, value::of(state), value::of(command));
  }

 private:
  template <class Change>
  aggregate_fixture changed(Change change) const {
    auto copy = *this;
    change(copy);
    return copy;
  }

  detail::decision_inputs given_;
};

/// A command that a policy sends.
struct sent_command {
  value command;
  std::uint16_t receiver = 0;       ///< the index of the receiving context in `system_declaration::contexts`
  std::optional<std::uint64_t> to;  ///< the receiver's id, if the policy names one
  std::string key;                  ///< the receiver's key, if its context is keyed
};

/// Returns the commands that the system's policies send when the aggregate with this id records the event, in the order in which the
/// policies are declared.
std::vector<sent_command> policy_commands(const system_declaration& system, const any_record& event, std::uint64_t id = default_id);
/// Like policy_commands(), but returns only the type names of the commands.
std::vector<std::string> policy_command_names(const system_declaration& system, const any_record& event);

namespace detail {

class any_projection {
 public:
  any_projection(const system_declaration& system, std::string_view view, const record_type& row, call_site where);
  ~any_projection();

  void apply(const value& event, std::uint64_t id, const principal& by, call_site where);
  value row(std::uint64_t id, call_site where) const;
  std::size_t size() const;

 private:
  struct parts;
  std::unique_ptr<parts> parts_;
};

}  // namespace detail

/// Tests one view of a system: apply events one at a time, and then check the rows.
template <record Row>
class projection {
 public:
  projection(const system_declaration& system, std::string_view view, call_site where = call_site())
      : rows_(system, view, type_of<Row>(), where) {}

  /// Applies an event to the view. `id` is the id of the aggregate that recorded the event. Throws a `failure` if the view has no
  /// projection for this type of event.
  projection& apply(const any_record& event, std::uint64_t id = default_id, const principal& by = {}, call_site where = call_site()) {
    rows_.apply(event, id, by, where);
    return *this;
  }
  /// Returns the row with this id. Throws a `failure` if there is no such row.
  Row row(std::uint64_t id = default_id, call_site where = call_site()) const { return as<Row>(rows_.row(id, where), where); }
  std::size_t size() const { return rows_.size(); }

 private:
  detail::any_projection rows_;
};

}  // namespace crema::testing
