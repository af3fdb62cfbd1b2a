// The inputs and outputs of a decider. An aggregate's rules are these pure functions:
//
//   result<outcome> decide(const order&, const place_order&, const given&);   // never reads a clock, never throws for a business "no"
//   void evolve(order&, const ordered&);                                      // total: every recorded event can be folded
//   bool archived(const order&);                                              // such a state is out of the collection; optional
//
// A decision that needs a reply from another context returns an ask. The runtime sends the ask, then calls decide() again with the reply in
// `given`, so the decider stays pure:
//
//   if (!g.reply<payment_approved>()) return ask<approve_payment>(c);
//   return record_event<ordered>(c, create_time{g.now});
//
// The command and all its asks are one transaction: their steps are recorded together, or not at all, and what an ask has only read stays
// true until the transaction ends (docs/transactions.md).
//
// A decision may ask several partners concurrently. decide() runs again when all have replied:
//
//   if (g.replies.empty()) return ask_each(c.seats, [](auto seat) { return ask(hold_seat{seat}); });
//   for (const auto& held : g.replies_of<seat_held>()) total += held.price;
//
// With a template argument, these functions compose the record from their arguments (record.hpp). Without one, they take a complete record:
// ask(command).
#pragma once

#include <chrono>
#include <concepts>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>
#include <type_traits>
#include <typeinfo>
#include <utility>
#include <variant>
#include <vector>

#include <crema/principal.hpp>
#include <crema/record.hpp>
#include <crema/reference_rows.hpp>
#include <crema/result.hpp>

namespace crema {

/// The settings that a system declares for itself (name without the system's prefix → value). Immutable while a node runs.
using setting_value = std::variant<bool, std::int64_t, std::string>;
using system_settings = std::map<std::string, setting_value, std::less<>>;

/// The lookups available to a decision. All but random_token() give the same results in all rounds of the decision.
class lookups {
 public:
  virtual ~lookups() = default;
  virtual reference_rows rows_of(const record_type& state) = 0;
  virtual const reference_row* row_with_id(const record_type& state, std::uint64_t id) = 0;       ///< null: there is none
  virtual const reference_row* row_with_key(const record_type& state, std::string_view key) = 0;  ///< null: there is none
  virtual bool has_any(const record_type& state) = 0;
  virtual std::string random_token() = 0;
};

/// The inputs of a decision other than the state and the command.
struct given {
  timestamp now;
  timestamp local;       ///< `now` in local time, for totals by day or month
  std::uint64_t id = 0;  ///< the aggregate's number
  bool exists = false;   ///< has recorded at least one event and is not archived
  const system_settings* settings = nullptr;
  std::span<const value> replies;  ///< the partners' replies so far, in the order of the asks
  lookups* look_up = nullptr;
  crema::principal principal{};  ///< who sent the command, or caused it

  /// Returns all reference data aggregates of this type, ordered by number. They include every change that was acknowledged before this
  /// command arrived, unless the acknowledgement listed this shard as pending (ADR 105). All rounds of a decision see the same rows. If the
  /// transaction also changes reference data, the rows are current, and locked until it ends (docs/transactions.md#lookups).
  template <record State>
  reference_rows all() const {
    return look_up->rows_of(type_of<State>());
  }
  /// Returns the aggregate of all() that has this number, or null if there is none. It reads no other row. The result is valid until the
  /// rule returns.
  template <record State, std::integral Number>
  const State* find(Number aggregate) const {
    const auto* const row = look_up->row_with_id(type_of<State>(), static_cast<std::uint64_t>(aggregate));
    return row != nullptr ? row->state.template as<State>() : nullptr;
  }
  /// The same by key, for a context that is declared with keyed_by().
  template <record State>
  const State* find(std::string_view key) const {
    const auto* const row = look_up->row_with_key(type_of<State>(), key);
    return row != nullptr ? row->state.template as<State>() : nullptr;
  }
  /// Whether an aggregate of this type exists, in any context. Sees every aggregate that was acknowledged before this command arrived. A
  /// negative result locks the collection in all its shards, so it stays true until the transaction ends, and the command fails while one
  /// of these shards is down. Use it only for rare commands.
  template <record State>
  bool any() const {
    return look_up->has_any(type_of<State>());
  }
  /// Returns 32 unpredictable hexadecimal digits, which do not repeat after a restore. Each call returns a new token, so record it.
  std::string random_token() const { return look_up->random_token(); }
  std::int64_t number() const noexcept { return static_cast<std::int64_t>(id); }  ///< `id` as a signed field value
  /// The first reply of this type; null: there is none yet.
  template <record Event>
  const Event* reply() const noexcept {
    for (const auto& r : replies)
      if (const auto* found = r.as<Event>()) return found;
    return nullptr;
  }
  /// All replies of this type, in the order of the asks. A partner that returned nothing() without an answer is left out.
  template <record Event>
  std::vector<Event> replies_of() const {
    std::vector<Event> all;
    for (const auto& r : replies)
      if (const auto* found = r.as<Event>()) all.push_back(*found);
    return all;
  }
  /// Returns a declared setting. Throws std::out_of_range if it is not declared, or std::bad_variant_access if it has another type.
  template <class T>
  const T& setting(std::string_view name) const {
    const auto found = settings->find(name);
    if (found == settings->end()) throw std::out_of_range("there is no setting called '" + std::string(name) + "'");
    return std::get<T>(found->second);
  }
};

/// A synchronous request to the context that handles `command`.
struct ask_request {
  value command;
  std::optional<std::uint64_t> to;  ///< aggregate number; by default the asker's own, or the key that the callee declares
};

/// A command to this same aggregate at a later time. Durable.
struct timer_request {
  std::chrono::milliseconds after{};
  value command;                  ///< empty: the timer with this name is cancelled
  std::string name{};             ///< set: it replaces the aggregate's timer with this name
  std::optional<timestamp> at{};  ///< set: it is due at this instant, and `after` is not used
};

/// A durable message to an external service (external/service_builder.hpp).
struct call_request {
  value call;
  std::string service{};  ///< empty: the only service that declares the call
};

namespace detail {
enum class type_use : std::uint8_t { event, ask, reply, call };

/// Each type that a rule uses is registered before main(). serve() compares the events and asks with the declarations. No declaration lists
/// the replies, so a reply from another shard is read with these types.
bool register_use(type_use use, const record_type& (*type)(), const std::type_info& cpp_type);
template <type_use Use, record T>
inline const bool is_used_as = register_use(Use, &type_of<T>, typeid(T));

/// A T composed of `from`; without a T, `from` itself.
template <type_use Use, class T, class... From>
value value_of(From&&... from) {
  if constexpr (std::is_void_v<T>) {
    ((void)&is_used_as<Use, std::decay_t<From>>, ...);
    return value::of(std::forward<From>(from)...);
  } else {
    (void)&is_used_as<Use, T>;
    return value::of_result<T>([&] { return compose<T>(from...); });
  }
}
}  // namespace detail

/// The result of a decision: either asks, or events, timers, calls and a reply. Create one with record_event(), nothing() or ask(). Invalid
/// combinations do not compile.
struct outcome {
  std::vector<value> events;
  std::vector<ask_request> asks;
  std::vector<value> if_rejected;  ///< events that the chain's root records if an ask fails; the caller still gets the failure
  std::vector<timer_request> timers;
  std::vector<call_request> calls;
  value answer;  ///< see answering()

  /// Whether it sets or cancels a timer, or makes a call: these need a record, with or without an event.
  bool has_effects() const noexcept { return !timers.empty() || !calls.empty(); }

  template <class Event = void, class... From>
  outcome also(From&&... from) && {
    events.push_back(detail::value_of<detail::type_use::event, Event>(std::forward<From>(from)...));
    return std::move(*this);
  }
  /// Sets a timer that sends the command to this aggregate. The decision need not record an event.
  template <record Command>
  outcome then_after(std::chrono::milliseconds delay, Command c) && {
    timers.push_back({delay, value::of(std::move(c))});
    return std::move(*this);
  }
  /// Sets a named timer. It replaces this aggregate's timer with that name, whose command is then never handled.
  template <record Command>
  outcome then_after(std::string name, std::chrono::milliseconds delay, Command c) && {
    timers.push_back({delay, value::of(std::move(c)), std::move(name)});
    return std::move(*this);
  }
  /// Like then_after(), at an instant (calendar.hpp). If that has passed, the command is sent at once.
  template <record Command>
  outcome then_at(timestamp instant, Command c) && {
    return std::move(*this).then_at({}, instant, std::move(c));
  }
  template <record Command>
  outcome then_at(std::string name, timestamp instant, Command c) && {
    timers.push_back({{}, value::of(std::move(c)), std::move(name), instant});
    return std::move(*this);
  }
  /// Cancels this aggregate's timer with this name, if there is one. Its command is then never handled.
  outcome cancelling_timer(std::string name) && {
    timers.push_back({{}, {}, std::move(name)});
    return std::move(*this);
  }
  /// Calls the external service that declares Call, once this decision is durable. The decision need not record an event. The aggregate
  /// keeps handling messages, and receives the result as a command. Its calls to one service are sequential, and cannot be cancelled.
  template <class Call = void, class... From>
  outcome then_call(From&&... from) && {
    return std::move(*this).template then_call_at<Call>({}, std::forward<From>(from)...);
  }
  /// Like then_call(), for a Call that several services declare.
  template <class Call = void, class... From>
  outcome then_call_at(std::string service, From&&... from) && {
    calls.push_back({detail::value_of<detail::type_use::call, Call>(std::forward<From>(from)...), std::move(service)});
    return std::move(*this);
  }
  /// Sets the reply for the sender of the command, whether or not the decision records events. An asker gets it instead of the first
  /// event. An HTTP client gets it instead of the resource (docs/http.md#answers), and system_client in addition to the state. So a rule
  /// that serves both asks and requests answers both. A timer or a policy waits for no reply, and gets none.
  /// It must come last in the expression, so a decision has only one reply.
  template <class Reply = void, class... From>
  result<outcome> answering(From&&... from) && {
    answer = detail::value_of<detail::type_use::reply, Reply>(std::forward<From>(from)...);
    return std::move(*this);
  }
};

/// A decision that asks a partner. Events, timers and the answer belong to the decision that follows the reply. An ask has one receiver;
/// the template parameter tracks whether it is set.
template <bool HasReceiver = false>
class ask_builder {
 public:
  explicit ask_builder(outcome&& so_far) : so_far_(std::move(so_far)) {}

  /// Sets the receiver's number. Does not apply to a partner that is addressed by key.
  template <std::integral Number>
  requires(!HasReceiver) ask_builder<true> at(Number id) && {
    so_far_.asks.back().to = static_cast<std::uint64_t>(id);
    return ask_builder<true>(std::move(so_far_));
  }
  /// Records the event although the chain fails. It has no effect in a decision that was itself asked.
  template <class Event = void, class... From>
  ask_builder recording_if_rejected(From&&... from) && {
    so_far_.if_rejected.push_back(detail::value_of<detail::type_use::event, Event>(std::forward<From>(from)...));
    return std::move(*this);
  }
  operator result<outcome>() && { return std::move(so_far_); }  // NOLINT(google-explicit-constructor): reads as a return value

  /// For ask_all() and ask_each().
  void add_to(outcome& all) && {
    for (auto& a : so_far_.asks) all.asks.push_back(std::move(a));
    for (auto& e : so_far_.if_rejected) all.if_rejected.push_back(std::move(e));
  }

 private:
  outcome so_far_;
};

/// Records one event (or more, by .also).
template <class Event = void, class... From>
outcome record_event(From&&... from) {
  outcome o;
  o.events.push_back(detail::value_of<detail::type_use::event, Event>(std::forward<From>(from)...));
  return o;
}

/// Succeeds without a change, for example for a duplicate command. Steps that partners took for this decision are recorded.
/// Return it for a timer or a policy's command that no longer applies. A rejection makes that a dead letter, unless its sender has
/// context_builder::on_rejected.
inline outcome nothing() { return {}; }

/// Records a transition to `next`, unless the aggregate already has that status or does not exist. Use it for messages, which may
/// arrive twice or late. The fields in `changed` override those of the state.
template <record Event, class State, class Enum, class... Field>
outcome record_once(const State& s, const given& g, status<Enum> next, const Field&... changed) {
  if (!g.exists || s.status == next.status) return nothing();
  return record_event<Event>(s, next, changed...);
}

/// Asks the context that handles Command.
template <class Command = void, class... From>
ask_builder<> ask(From&&... from) {
  outcome o;
  o.asks.push_back({detail::value_of<detail::type_use::ask, Command>(std::forward<From>(from)...), {}});
  return ask_builder<>(std::move(o));
}

/// Sends several asks concurrently; each uses a slot in its partner's bulkhead. The first rejection rejects the command.
template <class First, class... More>
ask_builder<true> ask_all(First first, More... more) {
  outcome o;
  std::move(first).add_to(o);
  (std::move(more).add_to(o), ...);
  return ask_builder<true>(std::move(o));
}

/// As ask_all(), with one ask for each item: make_ask(item) returns ask(…). Throws std::logic_error if there is no item, since no reply
/// would ever come: declare the list with .items(1, …), or test for that first.
template <class Range, class MakeAsk>
ask_builder<true> ask_each(const Range& items, MakeAsk make_ask) {
  outcome o;
  for (const auto& item : items) make_ask(item).add_to(o);
  if (o.asks.empty()) throw std::logic_error("ask_each() was given no item; test for an empty list before asking");
  return ask_builder<true>(std::move(o));
}

/// The default evolve: copies the event's fields into the state. Write an overload for an event that needs more than that, or that shares
/// no field with the state. Declare it in the event's header: build() refuses an overload that the declaration does not see.
template <record State, record Event>
requires(State::parts::template any_in<Event>) detail::fields_copied evolve(State& s, const Event& e) {
  State::parts::copy_parts(s, s, e);
  return {};
}

namespace detail {
/// Converts to the event's parts, but not to the event itself. Detects an evolve overload that takes only a part.
template <class Event>
struct parts_of {
  template <class Part>
  requires(std::derived_from<Event, Part> && !std::same_as<Event, Part>)
  // NOLINTNEXTLINE(google-explicit-constructor)
  operator const Part&() const;
};
}  // namespace detail
/// An overload that takes a part shared by several events would lose their other fields.
template <class State, class Event>
concept evolves_by_a_part = requires(State& s, const detail::parts_of<Event>& e) {
  evolve(s, e);
};

}  // namespace crema
