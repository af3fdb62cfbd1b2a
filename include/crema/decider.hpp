// The inputs and outputs of a decider. The rules of an aggregate are three pure functions, which the system's author writes:
//
//   result<outcome> decide(const order&, const place_order&, const given&);   // returns events, or a rejection; never reads a clock
//   void evolve(order&, const ordered&);                                      // applies an event; must accept every recorded event
//   bool archived(const order&);                                              // optional: true removes the aggregate from its collection
//
// decide() reports a violated business rule by returning a rejection. An exception is treated as a bug.
//
// A decision that needs a reply from another aggregate returns an ask. The runtime sends the ask, and then calls decide() again with the
// reply in `given`, so the decider stays pure. Each of these calls is a "round" of the decision:
//
//   if (!g.reply<payment_approved>()) return ask<approve_payment>(c);
//   return record_event<ordered>(c, create_time{g.now});
//
// The command and all its asks form one transaction: either the events of all participants are recorded, or none are. The data that an ask
// has only read cannot change until the transaction ends (docs/explanation/transactions.md).
//
// A decision may ask several participants concurrently. decide() runs again when all have replied:
//
//   if (g.replies.empty()) return ask_each(c.seats, [](auto seat) { return ask(hold_seat{seat}); });
//   for (const auto& held : g.replies_of<seat_held>()) total += held.price;
//
// record_event(), ask() and the related functions have two forms. With a template argument, as in ask<approve_payment>(id, c), they build
// the record from the fields of their arguments (see compose() in record.hpp). Without a template argument, as in ask(command), they take a
// complete record.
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

#include <crema/bounded_duration.hpp>
#include <crema/principal.hpp>
#include <crema/record.hpp>
#include <crema/result.hpp>
#include <crema/search.hpp>

namespace crema {

/// The value of a setting that a system declares with system_builder::setting().
using setting_value = std::variant<bool, std::int64_t, std::string>;
/// The values of a system's own settings, by name. The names lack the system's prefix: "autoShip", not "breakfast.autoShip". The values do
/// not change while a node runs.
using system_settings = std::map<std::string, setting_value, std::less<>>;

namespace detail {
enum class type_use : std::uint8_t { event, ask, reply, call, search, any };

/// Registers, before main() runs, that some rule uses this type as an event, an ask, a reply or a call, or searches for it. serve() checks
/// that the declarations list the registered events and asks. Reply types appear in no declaration, so the registry is also used to decode
/// a reply that arrives from another shard.
bool register_use(type_use use, const record_type& (*type)(), const std::type_info& cpp_type);
template <type_use Use, record T>
inline const bool is_used_as = register_use(Use, &type_of<T>, typeid(T));

/// Throws std::logic_error, whose message says that a rule has required a `what` of this type.
[[noreturn]] void throw_missing(std::string_view what, std::string_view type);
template <record T>
const T& required(const T* found, std::string_view what) {
  if (found == nullptr) throw_missing(what, T::type_name);
  return *found;
}
}  // namespace detail

/// The inputs of a decision other than the state and the command: the time, the aggregate's id, settings, replies and reference data.
struct given {
  /// The current time. Rules use this member instead of reading a clock.
  timestamp now;
  /// `now`, shifted to the node's time zone. Pass it to day_of() or to_month_text() for totals by local day or month.
  timestamp local;
  std::int64_t id = 0;  ///< the id of the aggregate that decides
  bool exists = false;  ///< true if the aggregate has recorded at least one event and is not archived
  const system_settings* settings = nullptr;
  /// The replies to the asks that earlier calls of decide() returned for this command, in the order of the asks.
  std::span<const value> replies;
  lookups* look_up = nullptr;
  crema::principal principal{};  ///< the user, device or timer that sent the command, or that caused it to be sent

  /// Returns all aggregates of this type, ordered by id. Their context must be declared with is_reference_data().
  ///
  /// A lookup is a read of the transaction: the rows are current, and no other transaction changes them, or adds a row, until this
  /// transaction has ended (docs/explanation/transactions.md#lookups). The rows lack the steps of this transaction itself.
  template <record State>
  reference_rows all() const {
    return look_up->rows_of(type_of<State>());
  }
  /// Returns the state of the reference data aggregate with this id, or null if it does not exist or is archived. Unlike all(), this reads
  /// only one row. The pointer is valid until the rule returns.
  template <record State, std::integral Id>
  const State* find(Id aggregate) const {
    const auto* const row = look_up->row_with_id(type_of<State>(), static_cast<std::uint64_t>(aggregate));
    return row != nullptr ? row->state.template as<State>() : nullptr;
  }
  /// Returns the state of the reference data aggregate with this key, or null if there is none. The context must be declared with
  /// keyed_by(). The pointer is valid until the rule returns.
  template <record State>
  const State* find(std::string_view key) const {
    const auto* const row = look_up->row_with_key(type_of<State>(), key);
    return row != nullptr ? row->state.template as<State>() : nullptr;
  }
  /// Like find(), but throws std::logic_error if there is no such row. Use it where a missing row would be a bug.
  template <record State, class IdOrKey>
  const State& require(const IdOrKey& aggregate) const {
    return detail::required(find<State>(aggregate), "row");
  }
  /// Begins a search for the aggregates of this type, in all shards (search.hpp). Their context need not be reference data. The search sees
  /// the steps that this transaction has already made.
  template <record State>
  search_builder<State> search() const {
    (void)&detail::is_used_as<detail::type_use::search, State>;
    return search_builder<State>(*look_up);
  }
  /// Returns whether any aggregate of this type exists, as search<State>().any() does.
  template <record State>
  bool any() const {
    (void)&detail::is_used_as<detail::type_use::any, State>;
    return search_builder<State>(*look_up).any();
  }
  /// Returns 32 unpredictable hexadecimal digits. Each call returns a new token, so store the token in an event if it is needed later. No
  /// other step gets the same token, not even after a restore. If a restore delivers a message or a timer again in a system that calls
  /// external services, the repeated step gets its earlier tokens, so that it makes the same calls.
  std::string random_token() const { return look_up->random_token(); }
  /// Returns the first reply of this type, or null if no participant has sent such a reply yet.
  template <record Event>
  const Event* reply() const noexcept {
    for (const auto& r : replies)
      if (const auto* found = r.as<Event>()) return found;
    return nullptr;
  }
  /// Like reply(), but throws std::logic_error if there is no such reply. Use it once the rule has asked, and needs the reply's fields.
  template <record Event>
  const Event& require_reply() const {
    return detail::required(reply<Event>(), "reply");
  }
  /// Returns all replies of this type, in the order of the asks. A participant that returned nothing() without answering() adds no reply.
  template <record Event>
  std::vector<Event> replies_of() const {
    std::vector<Event> all;
    for (const auto& r : replies)
      if (const auto* found = r.as<Event>()) all.push_back(*found);
    return all;
  }
  /// Returns the value of a setting that the system declares. T is bool, std::int64_t or std::string. Throws std::out_of_range if the
  /// setting is not declared, and std::bad_variant_access if it has another type.
  template <class T>
  const T& setting(std::string_view name) const {
    const auto found = settings->find(name);
    if (found == settings->end()) throw std::out_of_range("there is no setting called '" + std::string(name) + "'");
    return std::get<T>(found->second);
  }
};

/// An ask: a command to another aggregate, whose reply the decision waits for. It goes to the context that handles the command's type.
struct ask_request {
  value command;
  /// The id of the receiver. If it is not set, and the receiving context is declared with keyed_by(), the receiver is found by the
  /// command's key. Otherwise the receiver has the same id as the asking aggregate.
  std::optional<std::uint64_t> to;
};

/// A request to set, replace or cancel a timer. A timer is durable, and sends a command to the aggregate that set it.
struct timer_request {
  std::chrono::milliseconds after{};
  value command;                  ///< the command to send; if empty, the timer called `name` is cancelled
  std::string name{};             ///< if not empty, this timer replaces the aggregate's timer with the same name
  std::optional<timestamp> at{};  ///< if set, the timer is due at this instant, and `after` is ignored
};

/// A durable message to an external service (external/service_builder.hpp).
struct call_request {
  value call;
  /// The name of the service. It may be empty if only one service declares this type of call.
  std::string service{};
};

namespace detail {
/// Returns a T that is composed of the fields of `from`. If T is void, `from` is one complete record, which is returned unchanged.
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

/// The result of a successful decision. An outcome either has asks, or is final. Only a final outcome may have events, timers, calls and an
/// answer. Create an outcome with record_event(), nothing() or ask(), and add to it with the methods below. Invalid combinations do not
/// compile.
struct outcome {
  std::vector<value> events;
  std::vector<ask_request> asks;
  /// Events to record if one of the asks is rejected. Only the coordinator (the aggregate at which the transaction began) records them. The
  /// client still receives the rejection.
  std::vector<value> if_rejected;
  std::vector<timer_request> timers;
  std::vector<call_request> calls;
  value answer;  ///< the reply to the command's sender, if the rule has set one with answering()

  /// Whether the decision sets or cancels a timer, or makes a call. Such a decision is written to the journal even if it has no event.
  bool has_effects() const noexcept { return !timers.empty() || !calls.empty(); }

  /// Records a further event after the earlier events: record_event<paid>(c).also<shipped>(c).
  template <class Event = void, class... From>
  outcome also(From&&... from) && {
    events.push_back(detail::value_of<detail::type_use::event, Event>(std::forward<From>(from)...));
    return std::move(*this);
  }
  /// Sets a durable timer that sends the command to this aggregate after `delay`, which is any std::chrono duration. The decision need
  /// not record an event.
  template <record Command>
  outcome then_after(detail::bounded_duration delay, Command c) && {
    timers.push_back({delay.ms(), value::of(std::move(c))});
    return std::move(*this);
  }
  /// Sets a named timer. If this aggregate already has a timer with that name, the new timer replaces it, and the command of the old timer
  /// is never handled.
  template <record Command>
  outcome then_after(std::string name, detail::bounded_duration delay, Command c) && {
    timers.push_back({delay.ms(), value::of(std::move(c)), std::move(name)});
    return std::move(*this);
  }
  /// Sets a durable timer that sends the command to this aggregate at `instant` (see calendar.hpp). If the instant is in the past, the
  /// command is sent at once.
  template <record Command>
  outcome then_at(timestamp instant, Command c) && {
    return std::move(*this).then_at({}, instant, std::move(c));
  }
  template <record Command>
  outcome then_at(std::string name, timestamp instant, Command c) && {
    timers.push_back({{}, value::of(std::move(c)), std::move(name), instant});
    return std::move(*this);
  }
  /// Cancels this aggregate's timer with this name, so that its command is never handled. Does nothing if there is no such timer.
  outcome cancelling_timer(std::string name) && {
    timers.push_back({{}, {}, std::move(name)});
    return std::move(*this);
  }
  /// Calls the external service that declares Call, after this decision has become durable. The decision need not record an event. The
  /// aggregate continues to handle messages meanwhile, and later receives the call's result as a command. The calls of one aggregate to one
  /// service are made one after another, and cannot be cancelled.
  template <class Call = void, class... From>
  outcome then_call(From&&... from) && {
    return std::move(*this).template then_call_at<Call>({}, std::forward<From>(from)...);
  }
  /// Calls the external service with this name, as then_call() does. Use it if several services declare this type of call.
  template <class Call = void, class... From>
  outcome then_call_at(std::string service, From&&... from) && {
    calls.push_back({detail::value_of<detail::type_use::call, Call>(std::forward<From>(from)...), std::move(service)});
    return std::move(*this);
  }
  /// Sets the reply to the sender of the command, whether or not the decision records events:
  /// - An aggregate that asked receives this reply instead of the first event.
  /// - An HTTP client receives the reply instead of the resource (docs/reference/http.md#answers), even if the rule was written for asks.
  /// - A system_client receives the reply in addition to the state.
  /// - A timer or a policy does not wait for a reply, and receives none.
  ///
  /// answering() must be the last call in the expression, so a decision has at most one reply.
  template <class Reply = void, class... From>
  result<outcome> answering(From&&... from) && {
    answer = detail::value_of<detail::type_use::reply, Reply>(std::forward<From>(from)...);
    return std::move(*this);
  }
};

/// A decision that asks one or more participants; ask() returns it. It cannot have events, timers or an answer: decide() returns those when
/// it is called again with the replies. The template parameter records whether the receiver is set, so that a second at() does not compile.
template <bool HasReceiver = false>
class ask_builder {
 public:
  explicit ask_builder(outcome&& partial) : partial_(std::move(partial)) {}

  /// Sets the id of the aggregate that receives the ask. Do not use it for a participant that is addressed by key.
  template <std::integral Id>
  requires(!HasReceiver) ask_builder<true> at(Id id) && {
    partial_.asks.back().to = static_cast<std::uint64_t>(id);
    return ask_builder<true>(std::move(partial_));
  }
  /// Makes this aggregate record the event if the participant rejects the ask. The rest of the transaction is still aborted. Use it to keep
  /// a record of failed attempts. It works only in the aggregate at which the transaction began (the coordinator), and has no effect in a
  /// participant.
  template <class Event = void, class... From>
  ask_builder recording_if_rejected(From&&... from) && {
    partial_.if_rejected.push_back(detail::value_of<detail::type_use::event, Event>(std::forward<From>(from)...));
    return std::move(*this);
  }
  operator result<outcome>() && { return std::move(partial_); }  // NOLINT(google-explicit-constructor): reads as a return value

  /// Moves this builder's asks and events into `all`. Used by ask_all() and ask_each().
  void add_to(outcome& all) && {
    for (auto& a : partial_.asks) all.asks.push_back(std::move(a));
    for (auto& e : partial_.if_rejected) all.if_rejected.push_back(std::move(e));
  }

 private:
  outcome partial_;
};

/// Returns a decision that records one event, as in record_event<ordered>(c, create_time{g.now}). Add further events with also().
template <class Event = void, class... From>
outcome record_event(From&&... from) {
  outcome o;
  o.events.push_back(detail::value_of<detail::type_use::event, Event>(std::forward<From>(from)...));
  return o;
}

/// Returns a decision that succeeds without changing this aggregate, for example for a duplicate command. If decide() has already asked
/// participants for this command, their changes are still committed.
///
/// Return nothing() if a timer or a policy sends a command that no longer applies. A rejection would turn that command into a dead letter,
/// unless its sender declares context_builder::on_rejected.
inline outcome nothing() { return {}; }

/// Records an Event that changes the aggregate's status to `next`. Records nothing if the aggregate already has that status, or does not
/// exist. Use it for commands that may be repeated or arrive late. The event takes its other fields from `changed`, or else from the state.
template <record Event, class State, class Enum, class... Field>
outcome record_once(const State& s, const given& g, status<Enum> next, const Field&... changed) {
  if (!g.exists || s.status == next.status) return nothing();
  return record_event<Event>(s, next, changed...);
}

/// Returns a decision that sends a Command to another aggregate and waits for the reply. The receiver is in the context that handles
/// Command. It is found by the command's key if that context is keyed, and otherwise has the same id as the asking aggregate, unless at()
/// sets another id. The asking context must list Command in asks<…>().
template <class Command = void, class... From>
ask_builder<> ask(From&&... from) {
  outcome o;
  o.asks.push_back({detail::value_of<detail::type_use::ask, Command>(std::forward<From>(from)...), {}});
  return ask_builder<>(std::move(o));
}

/// Sends several asks concurrently, as in ask_all(ask<a>(c), ask<b>(c)). Each ask counts separately against the concurrency limit (the
/// bulkhead) of the context that receives it. If any ask is rejected, the command is rejected with the first rejection that arrives.
template <class First, class... More>
ask_builder<true> ask_all(First first, More... more) {
  outcome o;
  std::move(first).add_to(o);
  (std::move(more).add_to(o), ...);
  return ask_builder<true>(std::move(o));
}

/// Sends one ask for each item, concurrently, as ask_all() does. make_ask(item) returns ask(…). Throws std::logic_error if `items` is
/// empty, because no reply would ever arrive. So declare the list with .items(1, …), or check for an empty list first.
template <class Range, class MakeAsk>
ask_builder<true> ask_each(const Range& items, MakeAsk make_ask) {
  outcome o;
  for (const auto& item : items) make_ask(item).add_to(o);
  if (o.asks.empty()) throw std::logic_error("ask_each() was called with an empty list; check for an empty list before calling it");
  return ask_builder<true>(std::move(o));
}

/// The default evolve(), which copies the fields that the event shares with the state into the state. Write an overload for an event that
/// needs other logic, or that shares no field with the state. Declare the overload in the event's header: system_builder::build() reports
/// an overload that is not visible where the system is declared.
template <record State, record Event>
requires(State::parts::template any_in<Event>) detail::fields_copied evolve(State& s, const Event& e) {
  State::parts::copy_parts(s, s, e);
  return {};
}

namespace detail {
/// A probe type that converts to each base class (part) of the event, but not to the event itself. It detects an evolve() overload whose
/// parameter is only a part of the event.
template <class Event>
struct parts_of {
  template <class Part>
  requires(std::derived_from<Event, Part> && !std::same_as<Event, Part>)
  // NOLINTNEXTLINE(google-explicit-constructor)
  operator const Part&() const;
};
}  // namespace detail
/// True if an evolve() overload takes a part of the event instead of the event itself. context_builder::records() rejects such an overload,
/// because it would apply to every event with that part, and would ignore their other fields.
template <class State, class Event>
concept evolves_by_a_part = requires(State& s, const detail::parts_of<Event>& e) {
  evolve(s, e);
};

}  // namespace crema
