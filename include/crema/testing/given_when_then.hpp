// Tests of pure rules, without a node: given these events, when this command, then those events.
//
//   aggregate_fixture<order>().when(place).then(placed);
//   aggregate_fixture<order>::of(placed).when(place).then_rejected(rejection_kind::conflict);
//
// policy_commands() does the same for policies, and projection<Row> for views. A check that fails throws a `failure` (expect.hpp).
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

#include <crema/declaration.hpp>
#include <crema/testing/expect.hpp>

namespace crema::testing {

/// `given::now` and `given::id`, unless a test says otherwise. The number is not 1, so that it is not mistaken for a count.
inline constexpr timestamp default_time{1614227304716};  // 2021-02-25T04:28:24.716Z
inline constexpr std::uint64_t default_number = 11;

/// What the n-th call of `given::random_token()` returns in one decision, from 1: n, padded with zeros.
std::string random_token(std::uint64_t n = 1);

/// The system's own settings at their declared defaults.
system_settings defaults_of(const system_declaration& system);

/// What `decide` returned. Each check throws a failure that shows the whole decision.
class [[nodiscard]] decision : public result<outcome> {
 public:
  decision(result<outcome> decided) : result<outcome>(std::move(decided)) {}  // NOLINT(google-explicit-constructor)

  /// Expects exactly these events, in this order. `then({})`: none. The checks that may follow are for timers, calls and the answer.
  const decision& then(const any_record& event, call_site where = call_site()) const;
  const decision& then(std::initializer_list<any_record> events, call_site where = call_site()) const;
  /// Expects a timer that sends this command after this delay.
  const decision& and_after(std::chrono::milliseconds delay, const any_record& command, call_site where = call_site()) const;
  /// The same for a timer with this name.
  const decision& and_after(std::string_view name, std::chrono::milliseconds delay, const any_record& command,
                            call_site where = call_site()) const;
  /// Likewise for the timers of then_at().
  const decision& and_at(timestamp instant, const any_record& command, call_site where = call_site()) const;
  const decision& and_at(std::string_view name, timestamp instant, const any_record& command, call_site where = call_site()) const;
  const decision& and_cancels_timer(std::string_view name, call_site where = call_site()) const;
  /// Expects exactly this call to an external service. A `service` that is not empty must be named by then_call_at().
  const decision& calls(const any_record& call, std::string_view service = {}, call_site where = call_site()) const;
  /// Expects exactly these calls, in this order. `calls({})`: none.
  const decision& calls(std::initializer_list<any_record> all, call_site where = call_site()) const;
  /// Expects this reply to an ask.
  const decision& and_answers(const any_record& reply, call_site where = call_site()) const;

  /// Expects success without events, timer changes, calls or asks.
  const decision& then_nothing(call_site where = call_site()) const;
  /// Expects a rejection of this kind, with a message. If `field` is not empty, the rejection must name it.
  void then_rejected(rejection_kind kind, std::string_view field = {}, call_site where = call_site()) const;
  /// Expects an ask with this command.
  const decision& then_asks(const any_record& command, call_site where = call_site()) const;
};

/// The outcome or the rejection, one line for each event, ask, timer and call.
std::string to_string(const result<outcome>& decided);

namespace detail {

value only_event(const result<outcome>& decided, call_site where);
value only_call(const result<outcome>& decided, call_site where);

/// The data behind `given`.
struct decision_inputs {
  decision_inputs();
  decision_inputs(const decision_inputs&);
  decision_inputs& operator=(const decision_inputs&);
  ~decision_inputs();

  timestamp now = default_time;
  std::uint64_t id = default_number;
  bool exists = false;
  crema::principal principal;
  system_settings settings;
  std::vector<value> replies;
  std::vector<std::pair<value, std::string>> references;  ///< each with its key, if it has one
  std::string time_zone = "UTC";

  decision run(result<outcome> (*rule)(const void*, const void*, const given&), const void* state, const void* command) const;
};

}  // namespace detail

/// For a test that looks at single fields: the one event of a decision that sets no timer and makes no call.
template <record Event>
Event only(const result<outcome>& decided, call_site where = call_site()) {
  return as<Event>(detail::only_event(decided, where), where);
}
/// Likewise, the one call of a decision, whatever it records.
template <record Call>
Call only_call(const result<outcome>& decided, call_site where = call_site()) {
  return as<Call>(detail::only_call(decided, where), where);
}
/// Likewise, the one ask of a decision.
ask_request asked(const result<outcome>& decided, call_site where = call_site());
/// Likewise, the answer of a decision that changes nothing.
template <record Reply>
Reply only_answer(const decision& decided, call_site where = call_site()) {
  return as<Reply>(decided.then_nothing(where)->answer, where);
}

/// An aggregate with its past events, and the inputs of its next decision. Each call but take() returns a changed copy, so tests can share
/// one instance.
template <record State>
class aggregate_fixture {
 public:
  /// The fold of the events.
  State state{};

  template <record... Event>
  static aggregate_fixture of(const Event&... events) {
    aggregate_fixture h;
    (h.take(events), ...);
    return h;
  }
  /// Folds one more event into this history.
  template <record Event>
  void take(const Event& e) {
    evolve(state, e);
    given_.exists = true;
    if constexpr (requires { archived(state); }) given_.exists = !archived(state);
  }
  template <record Event>
  aggregate_fixture followed_by(const Event& e) const {
    return changed([&](aggregate_fixture& h) { h.take(e); });
  }
  /// `given::exists`: it has an event, and is not archived.
  bool exists() const noexcept { return given_.exists; }

  /// Adds a partner's reply. Add replies in the order of the asks.
  aggregate_fixture with(const any_record& reply) const {
    return changed([&](aggregate_fixture& h) { h.given_.replies.push_back(reply); });
  }
  /// One more aggregate for `given::find`, `given::all` and `given::any`. Those of a type are numbered from 1. `key`: see keyed_by().
  aggregate_fixture with_reference(const any_record& other, const std::string& key = {}) const {
    return changed([&](aggregate_fixture& h) { h.given_.references.emplace_back(other, key); });
  }
  /// All of the system's settings, as in `with_settings(defaults_of(tickets()))`. Without this or where(), there are none.
  aggregate_fixture with_settings(const system_settings& all) const {
    return changed([&](aggregate_fixture& h) { h.given_.settings = all; });
  }
  aggregate_fixture where(const std::string& setting, const setting_value& is) const {
    return changed([&](aggregate_fixture& h) { h.given_.settings[setting] = is; });
  }
  aggregate_fixture at(timestamp now) const {
    return changed([&](aggregate_fixture& h) { h.given_.now = now; });
  }
  aggregate_fixture numbered(std::uint64_t id) const {
    return changed([&](aggregate_fixture& h) { h.given_.id = id; });
  }
  /// `given::principal`, which is unknown by default.
  aggregate_fixture as(const principal& sender) const {
    return changed([&](aggregate_fixture& h) { h.given_.principal = sender; });
  }
  /// The node's time zone, for `given::local`: "Asia/Seoul". By default, it is UTC.
  aggregate_fixture in_time_zone(const std::string& zone) const {
    return changed([&](aggregate_fixture& h) { h.given_.time_zone = zone; });
  }

  /// Calls `decide`. The history stays as it is.
  template <record Command>
  decision when(const Command& command) const {
    const auto rule = [](const void* s, const void* c, const given& g) -> result<outcome> {
      return decide(*static_cast<const State*>(s), *static_cast<const Command*>(c), g);
    };
    return given_.run(rule, &state, &command);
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
  std::uint16_t receiver = 0;       ///< the position of its context in `system_declaration::contexts`
  std::optional<std::uint64_t> to;  ///< the receiver's number, if the policy names one
  std::string key;                  ///< the receiver's key, if its context is keyed
};

/// What the system's policies send when the aggregate with this number records the event, in the order of the declaration.
std::vector<sent_command> policy_commands(const system_declaration& system, const any_record& event, std::uint64_t id = default_number);
/// The names of those commands.
std::vector<std::string> policy_command_names(const system_declaration& system, const any_record& event);

namespace detail {

class any_projection {
 public:
  any_projection(const system_declaration& system, std::string_view view, const record_type& row, call_site where);
  ~any_projection();

  void take(const value& event, std::uint64_t id, const principal& by, call_site where);
  value row(std::uint64_t id, call_site where) const;
  std::size_t size() const;

 private:
  struct parts;
  std::unique_ptr<parts> parts_;
};

}  // namespace detail

/// One view of a system, fed one event at a time: given these events, then those rows.
template <record Row>
class projection {
 public:
  projection(const system_declaration& system, std::string_view view, call_site where = call_site())
      : rows_(system, view, type_of<Row>(), where) {}

  /// `id`: the number of the aggregate that recorded the event. Throws a failure if the view does not take such events.
  projection& take(const any_record& event, std::uint64_t id = default_number, const principal& by = {}, call_site where = call_site()) {
    rows_.take(event, id, by, where);
    return *this;
  }
  /// Throws a failure if there is no such row.
  Row row(std::uint64_t id = default_number, call_site where = call_site()) const { return as<Row>(rows_.row(id, where), where); }
  std::size_t size() const { return rows_.size(); }

 private:
  detail::any_projection rows_;
};

}  // namespace crema::testing
