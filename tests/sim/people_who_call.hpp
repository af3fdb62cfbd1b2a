// The system of shards.hpp. It has no placement, so its asks, messages, invariant and view all cross shards.
//
// A person calls a peer, who hears it and thanks the caller. Before that, the call is charged to two lines at once, and each line asks an
// exchange to connect it. The second line rejects every seventh call. Every third call is free, and asks nobody, so it is
// also accepted by a shard that reaches no other. Peer 0 is the caller.
#pragma once

#include <crema/system_builder.hpp>

namespace crema::sim::calls {

struct peer {
  std::int64_t peer = 0;
  static field_list fields() { return {field<&peer::peer>("peer")}; }
};
struct serial {
  std::int64_t serial = 0;
  static field_list fields() { return {field<&serial::serial>("serial")}; }
};
struct leg {
  std::int64_t leg = 0;
  static field_list fields() { return {field<&leg::leg>("leg")}; }
};

struct called : event<"Called", peer, serial> {};
struct heard : event<"Heard", peer, serial> {};
struct thanked : event<"Thanked", peer, serial> {};
struct person : state<"person", peer, serial> {};
struct call : command<"call", peer, serial> {};
struct hear : command<"hear", peer, serial> {};
struct thank : command<"thank", peer, serial> {};

using usage = facts<peer, serial, leg>;  // the peer is the caller
struct charged : event<"Charged", usage> {};
struct line : state<"line", usage> {};
struct charge : command<"charge", usage> {};

struct connected : event<"Connected", usage> {};
struct connections {
  std::int64_t connections = 0;
  static field_list fields() { return {field<&connections::connections>("connections")}; }
};
struct exchange : state<"exchange", connections> {};
inline void evolve(exchange& s, const connected&) { ++s.connections; }
struct connect : command<"connect", usage> {};

/// What a view has seen of the call whose serial is the row's id. `early`: events that came before their causes.
struct tally {
  std::int64_t calls = 0, hears = 0, thanks = 0, charges = 0, early = 0;
  static field_list fields() {
    return {field<&tally::calls>("calls"), field<&tally::hears>("hears"), field<&tally::thanks>("thanks"),
            field<&tally::charges>("charges"), field<&tally::early>("early")};
  }
};
struct progress : row<"progress", tally> {};

/// How many lines are charged for the call.
constexpr std::int64_t legs_of(std::int64_t serial) { return serial % 3 == 0 ? 0 : 2; }

inline result<outcome> decide(const person&, const call& c, const given& g) {
  const auto on = [&](std::int64_t number) { return ask<charge>(c, peer{g.id}, leg{number}); };
  if (g.replies.empty() && legs_of(c.serial) > 0) return ask_all(on(0), on(1));
  return record_event<called>(c, peer{c.peer != 0 ? c.peer : g.id});
}
inline result<outcome> decide(const person&, const hear& c, const given&) { return record_event<heard>(c); }
inline result<outcome> decide(const person&, const thank& c, const given&) { return record_event<thanked>(c); }

inline result<outcome> decide(const line&, const charge& c, const given& g) {
  if (g.replies.empty()) return ask<connect>(c);
  if (c.leg == 1 && c.serial % 7 == 0) return rejection::conflict("The line is busy.");
  return record_event<charged>(c);
}
inline result<outcome> decide(const exchange&, const connect& c, const given&) { return record_event<connected>(c); }

inline void apply(rows<progress>& all, const called& e, const event_meta&) {
  all.upsert(e.serial, [](progress& p) { ++p.calls; });
}
inline void apply(rows<progress>& all, const heard& e, const event_meta&) {
  all.upsert(e.serial, [](progress& p) { p.early += ++p.hears > p.calls ? 1 : 0; });
}
inline void apply(rows<progress>& all, const thanked& e, const event_meta&) {
  all.upsert(e.serial, [](progress& p) { p.early += ++p.thanks > p.hears ? 1 : 0; });
}
inline void apply(rows<progress>& all, const charged& e, const event_meta&) {
  all.upsert(e.serial, [](progress& p) { ++p.charges; });
}

// Builds a command that names the event's sender as its peer.
template <class Command>
auto from_me() {
  return [](const auto& e, const event_meta& m) { return compose<Command>(peer{m.id}, static_cast<const serial&>(e)); };
}

inline system_declaration people_who_call() {
  system_builder s("calls");
  s.context<person>("person", "person", "persons")
      .handles<call, hear, thank>()
      .records<called, heard, thanked>()
      .asks<charge>()
      .on_create<call>()
      .on_patch<call>();
  // With fewer lines, most calls would wait until the faults have ended.
  const auto line_of = [](const auto& c) { return std::to_string(c.serial % 61 * 2 + c.leg); };
  const auto exchange_of = [](const auto& c) { return std::to_string(c.serial % 5); };
  s.context<line>("line", "line", "lines").handles<charge>().records<charged>().asks<connect>().keyed_by<charge>(line_of);
  s.context<exchange>("exchange", "exchange", "exchanges")
      .handles<connect>()
      .records<connected>()
      .overlaps<connect>()
      .keyed_by<connect>(exchange_of);
  s.whenever<called>().tell<hear>(from_me<hear>()).at(&peer::peer);
  s.whenever<heard>().tell<thank>(from_me<thank>()).at(&peer::peer);
  s.invariant("charges", "Each call that is not free is charged to two lines.")
      .left("calls", adds<called>([](const called& e) { return legs_of(e.serial); }))
      .right("lines", matched_by(&peer::peer), adds<charged>);
  s.view<progress>("person", "progress", "progresses").projects<called, heard, thanked, charged>();
  return std::move(s).build();
}

}  // namespace crema::sim::calls
