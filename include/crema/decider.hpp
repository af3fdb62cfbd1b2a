// What a pure decision gets and gives.
//
//   result<outcome> decide(const order&, const place_order&, const given&);   // never reads a clock, never throws for a business "no"
//   void evolve(order&, const ordered&);                                      // total: every recorded event can be folded
//   bool archived(const order&);                                              // such a state is out of the collection; optional
//
// A decision that needs a synchronous partner returns the ask; the runtime performs it and decides again with the reply in
// `given`, so the whole chain stays a pure function:
//
//   if (!g.reply<payment_approved>()) return ask<approve_payment>(c).undone_by<void_payment>();
//   return record_event<ordered>(c, create_time{g.now});
//
// A decision may ask several partners at the same time. It is made again when all have replied; if one refuses, the others' steps are
// undone:
//
//   if (g.replies.empty()) return ask_each(c.seats, [](auto seat) { return ask(hold_seat{seat}).undone_by(release_seat{seat}); });
//   for (const auto& held : g.replies_of<seat_held>()) total += held.price;
//
// Events, commands and replies are composed of what is written between the brackets (record.hpp), or given as they are: ask(command).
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
#include <utility>
#include <variant>
#include <vector>

#include <crema/record.hpp>
#include <crema/result.hpp>

namespace crema {

/// The settings that a system declares for itself (name without the system's prefix → value). Immutable while a node runs.
using setting_value = std::variant<bool, std::int64_t, std::string>;
using system_settings = std::map<std::string, setting_value, std::less<>>;

/// One aggregate of a context that is declared as reference data.
struct reference_row {
  std::uint64_t id = 0;
  value state;
};

/// What a decision may look up. The answers do not change while it is made.
class lookups {
 public:
  virtual ~lookups() = default;
  virtual std::span<const reference_row> rows_of(const record_type& state) = 0;
  virtual bool has_any(const record_type& state) = 0;
  virtual timestamp local_time(timestamp t, const std::string& zone) = 0;
  virtual std::string random_token() = 0;
};

/// The circumstances of one decision: everything that is not in the state or the command.
struct given {
  timestamp now;
  timestamp local;       ///< the same in local time, for what is counted by day or month
  std::uint64_t id = 0;  ///< the aggregate's number
  bool exists = false;   ///< has recorded at least one event and is not archived
  const system_settings* settings = nullptr;
  std::span<const value> replies;  ///< what the partners asked so far answered, in the order of the asks
  lookups* look_up = nullptr;
  std::string_view currency{};  ///< of amounts, unless the data name one: the setting shop.currency. Empty: there is none

  /// Reference data: all aggregates with this state, by number. They have every change that was answered before this command came,
  /// unless that answer named this shard as pending (ADR 105).
  template <record State>
  std::span<const reference_row> all() const {
    return look_up->rows_of(type_of<State>());
  }
  /// Whether there is an aggregate with this state, of any context. Those that were answered before this command came are seen. With
  /// several shards only all of them can say no, and the command fails while one is down. So it is for rare commands.
  template <record State>
  bool any() const {
    return look_up->has_any(type_of<State>());
  }
  /// As `local`, in a time zone that the data name.
  timestamp local_in(const std::string& zone) const { return look_up->local_time(now, zone); }
  /// 32 hexadecimal digits that nobody can guess, and that no restore gives again. Each call returns other digits, so record them.
  std::string random_token() const { return look_up->random_token(); }
  std::int64_t number() const noexcept { return static_cast<std::int64_t>(id); }  ///< `id`, as fields have it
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
  /// A declared setting. Throws std::out_of_range / std::bad_variant_access where the declaration lacks it: a bug.
  template <class T>
  const T& setting(std::string_view name) const {
    const auto found = settings->find(name);
    if (found == settings->end()) throw std::out_of_range("there is no setting called '" + std::string(name) + "'");
    return std::get<T>(found->second);
  }
};

/// A synchronous question to the context that handles `command`.
struct ask_request {
  value command;
  value undo;                       ///< what takes a success back if the chain fails; sent to the same aggregate
  std::optional<std::uint64_t> to;  ///< aggregate number; by default the asker's own, or the key that the callee declares
};

/// A command to this same aggregate at a later time. Durable.
struct timer_request {
  std::chrono::milliseconds after{};
  value command;       ///< empty: the timer with this name is cancelled
  std::string name{};  ///< set: it replaces the aggregate's timer with this name
};

/// A durable message to an external service (external/service_builder.hpp).
struct call_request {
  value call;
  std::string service{};  ///< empty: the only service that declares the call
};

namespace detail {
/// A T composed of `from`; without a T, `from` itself.
template <class T, class... From>
value value_of(From&&... from) {
  if constexpr (std::is_void_v<T>)
    return value::of(std::forward<From>(from)...);
  else
    return value::of(compose<T>(from...));
}
}  // namespace detail

/// What a decision came to. Either it asks (then nothing is recorded yet), or it records, sets timers, makes calls and replies. Rules begin
/// one with record_event(), nothing() or ask(); a combination that the runtime could not carry out does not compile.
struct outcome {
  std::vector<value> events;
  std::vector<ask_request> asks;
  std::vector<value> if_refused;  ///< events to record, all the same, when an ask fails (the caller still gets the failure)
  std::vector<timer_request> timers;
  std::vector<call_request> calls;
  value answer;  ///< what an asker gets; by default the first event

  /// Whether it sets or cancels a timer, or makes a call: these need a record, with or without an event.
  bool has_effects() const noexcept { return !timers.empty() || !calls.empty(); }

  template <class Event = void, class... From>
  outcome also(From&&... from) && {
    events.push_back(detail::value_of<Event>(std::forward<From>(from)...));
    return std::move(*this);
  }
  /// Also without an event: the aggregate then stays as it is, and the timer is set.
  template <record Command>
  outcome then_after(std::chrono::milliseconds delay, Command c) && {
    timers.push_back({delay, value::of(std::move(c))});
    return std::move(*this);
  }
  /// The same for a timer with a name. It replaces this aggregate's timer with that name, whose command is then never handled.
  template <record Command>
  outcome then_after(std::string name, std::chrono::milliseconds delay, Command c) && {
    timers.push_back({delay, value::of(std::move(c)), std::move(name)});
    return std::move(*this);
  }
  /// The command of this aggregate's timer with that name is never handled. There need not be such a timer.
  outcome cancelling_timer(std::string name) && {
    timers.push_back({{}, {}, std::move(name)});
    return std::move(*this);
  }
  /// Calls the external service that declares Call, once this decision is durable; also without an event. The aggregate goes on
  /// meanwhile, and gets the result as a command. Its calls to one service are made one after the other. A call cannot be cancelled.
  template <class Call = void, class... From>
  outcome then_call(From&&... from) && {
    return std::move(*this).template then_call_at<Call>({}, std::forward<From>(from)...);
  }
  /// The same, where several services declare Call.
  template <class Call = void, class... From>
  outcome then_call_at(std::string service, From&&... from) && {
    calls.push_back({detail::value_of<Call>(std::forward<From>(from)...), std::move(service)});
    return std::move(*this);
  }
  /// Comes last, so that there is one answer.
  template <class Reply = void, class... From>
  result<outcome> answering(From&&... from) && {
    answer = detail::value_of<Reply>(std::forward<From>(from)...);
    return std::move(*this);
  }
};

/// A decision that asks a partner. Events, timers and the answer belong to the decision that follows the reply. An ask has one undo and
/// one receiver; the parameters say which of them it has already.
template <bool HasUndo = false, bool HasReceiver = false>
class asking {
 public:
  explicit asking(outcome so_far) : so_far_(std::move(so_far)) {}

  template <class Command = void, class... From>
  requires(!HasUndo) asking<true, HasReceiver> undone_by(From&&... from) && {
    so_far_.asks.back().undo = detail::value_of<Command>(std::forward<From>(from)...);
    return asking<true, HasReceiver>(std::move(so_far_));
  }
  /// Not for a partner that is found by a key.
  template <std::integral Number>
  requires(!HasReceiver) asking<HasUndo, true> at(Number id) && {
    so_far_.asks.back().to = static_cast<std::uint64_t>(id);
    return asking<HasUndo, true>(std::move(so_far_));
  }
  template <class Event = void, class... From>
  asking recording_if_refused(From&&... from) && {
    so_far_.if_refused.push_back(detail::value_of<Event>(std::forward<From>(from)...));
    return std::move(*this);
  }
  operator result<outcome>() && { return std::move(so_far_); }  // NOLINT(google-explicit-constructor): reads as a return value

  /// For ask_all() and ask_each().
  void add_to(outcome& all) && {
    for (auto& a : so_far_.asks) all.asks.push_back(std::move(a));
    for (auto& e : so_far_.if_refused) all.if_refused.push_back(std::move(e));
  }

 private:
  outcome so_far_;
};

/// Records one event (or more, by .also).
template <class Event = void, class... From>
outcome record_event(From&&... from) {
  return outcome{}.also<Event>(std::forward<From>(from)...);
}

/// Nothing changes, and that is a success (a command that came twice). Steps that partners took for this decision are undone.
inline outcome nothing() { return {}; }

/// Records that the aggregate has come to `next`, unless it is there already or does not exist: for messages and undos, which may come
/// twice or too late. `changed` are the other facts that are not as in the state.
template <record Event, class State, class Enum, class... Field>
outcome record_once(const State& s, const given& g, status<Enum> next, const Field&... changed) {
  if (!g.exists || s.status == next.status) return nothing();
  return record_event<Event>(s, next, changed...);
}

/// Asks the context that handles Command.
template <class Command = void, class... From>
asking<> ask(From&&... from) {
  outcome o;
  o.asks.push_back({detail::value_of<Command>(std::forward<From>(from)...), {}, {}});
  return asking<>(std::move(o));
}

/// Sends several asks at the same time; each takes a place in its partner's bulkhead. The first refusal refuses the command, and the steps
/// that the other partners took are undone, in any order.
template <class First, class... More>
asking<true, true> ask_all(First first, More... more) {
  outcome o;
  std::move(first).add_to(o);
  (std::move(more).add_to(o), ...);
  return asking<true, true>(std::move(o));
}

/// As ask_all(), with one ask for each item: make_ask(item) returns ask(…). Throws std::logic_error if there is no item, since no reply
/// would ever come: declare the list with .items(1, …), or test for that first.
template <class Range, class MakeAsk>
asking<true, true> ask_each(const Range& items, MakeAsk make_ask) {
  outcome o;
  for (const auto& item : items) make_ask(item).add_to(o);
  if (o.asks.empty()) throw std::logic_error("ask_each() was given no item; test for an empty list before asking");
  return asking<true, true>(std::move(o));
}

/// Each field that the event has goes into the state; the others stay. Where an event means more than that, or has no field of the state,
/// the aggregate has an evolve of its own for it.
template <record State, record Event>
requires(State::parts::template any_in<Event>) void evolve(State& s, const Event& e) { s = compose<State>(s, e); }

namespace detail {
/// Converts to what the event is made of, but not to the event itself: accepted by an evolve that takes only a part of the event.
template <class Event>
struct parts_of {
  template <class Part>
  requires(std::derived_from<Event, Part> && !std::same_as<Event, Part>)
  // NOLINTNEXTLINE(google-explicit-constructor)
  operator const Part&() const;
};
}  // namespace detail
/// An evolve of its own that takes what several events share would lose the fields that only one of them has.
template <class State, class Event>
concept evolves_by_a_part = requires(State& s, const detail::parts_of<Event>& e) {
  evolve(s, e);
};

/// Whether the step was undone because its chain failed: then it is as if it had never been.
struct voided {
  bool voided = false;
  static field_list fields() { return {field<&voided::voided>("voided").hide()}; }
};
template <std::derived_from<voided> State>
bool archived(const State& s) {
  return s.voided;
}

}  // namespace crema
