// A small interpreter that runs a system's declaration. It delays and reorders durable messages, keeping the order of each sender–receiver
// pair, and lets chains fail at any step. It provides the runtime's guarantees:
// - The effects of a partner's step wait for the caller's record.
// - Without that record, the step is undone and its effects are dropped. Views and notifications see neither the step nor the undo.
// - An undo arrives before the same caller's next step at that partner.
// - A timer never fires early.
//
// Start here:
//   under_seeds(300, [](rng& random) {
//     board b(hotel());
//     run_with_faults(b, random);  // lost replies, messages that arrive while a chain is open
//     (void)b.tell(in_book, 1, value::of(place_booking{…}));
//     b.deliver_all(random);
//   });
#pragma once

#include <algorithm>
#include <catch2/catch.hpp>
#include <cstdint>
#include <cstdlib>
#include <deque>
#include <functional>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include <crema/declaration.hpp>
#include <crema/placement.hpp>
#include <crema/testing/given_when_then.hpp>
#include "core/book_sums.hpp"
#include "core/codec.hpp"
#include "testkit/rng.hpp"
#include "testkit/rules/given_lookups.hpp"
#include "testkit/rules/map_rows.hpp"

namespace crema::testing {

using address = std::pair<std::uint16_t, std::string>;  // context, number or key

/// Runs `run(rng&)` with the seeds 1 … count. A failing case prints its seed. With CREMA_SEED, runs only that seed and returns false.
template <class Run>
bool under_seeds(std::uint64_t count, Run run) {
  const char* chosen = std::getenv("CREMA_SEED");
  const std::uint64_t first = chosen != nullptr ? std::strtoull(chosen, nullptr, 10) : 1;
  const std::uint64_t last = chosen != nullptr ? first : count;
  for (std::uint64_t seed = first; seed <= last; ++seed) {
    INFO("CREMA_SEED=" << seed);
    rng random(seed);
    run(random);
  }
  return chosen == nullptr;
}

struct happened {
  address from;
  std::uint64_t id = 0;
  value event;
};

/// A call to an external service. The test acts as the service: it removes the call from `board::calls`, and passes the result to reply().
struct called {
  address from;
  std::uint64_t id = 0;
  value call;
  std::string service;  ///< empty unless the decision names it
};

class board {
 public:
  /// Aggregates are spread over `shards`. A cross-shard command is added to `crossings`, or fails if it is not allowed.
  explicit board(system_declaration system, shard_id shards = 1)
      : system_(std::move(system)), shards_(shards), settings_(defaults_of(system_)) {
    for (const auto& view : system_.views) stores_.emplace_back(view.resource);
  }
  board(const board&) = delete;  // the stores refer to the declaration
  board& operator=(const board&) = delete;

  timestamp now = default_time;
  /// Called before a chain step's reply. Returning true loses the reply, so the step fails after it was recorded.
  std::function<bool(const value& command)> answer_is_lost = [](const value&) { return false; };
  /// Called while a chain waits for a reply, so that other work can interleave.
  std::function<void()> meanwhile = [] {};
  std::set<std::uint16_t> stopped;

  void set(const std::string& setting, setting_value is) {
    REQUIRE(settings_.contains(setting));
    settings_[setting] = std::move(is);
  }

  /// Sends a client's command. Returns the rejection, if any. An aggregate that waits for a partner accepts no command.
  std::optional<rejection> tell(std::uint16_t context, std::uint64_t id, const value& command) {
    if (stopped.contains(context)) return is_stopped(system_.contexts[context]);
    if (!is_free(address_of(context, id, command))) return no_answer(system_.contexts[context]);
    return take_on(context, id, command, false);
  }

  /// The result of a call, as a durable message to the aggregate that made it.
  void reply(const called& c, value command) { post({{c.from, c.from, false}, c.id, std::move(command), false, ++serial_, 0}); }

  /// Allocates the number of the aggregate that this command creates, as a cluster does.
  std::uint64_t deal(std::uint16_t context, const value& command, rng& random) {
    const auto placed = system_.contexts[context].shard_for(0, command, shards_);
    const auto shard = placed.value_or(static_cast<shard_id>(random.below(shards_)));
    auto& last = dealt_[{context, shard}];
    return last = next_number(last, {shard, shards_});
  }
  /// If true, no timer fires.
  bool is_time_stopped = false;
  /// Commands that went to another shard.
  std::set<std::string_view> crossings;

  /// Null if the aggregate does not exist or is archived.
  template <record State>
  const State* state(std::uint16_t context, const std::string& key) const {
    const auto at = entities_.find({context, key});
    return at == entities_.end() || !at->second.exists ? nullptr : static_cast<const State*>(at->second.state.get());
  }
  template <record State>
  const State* state(std::uint16_t context, std::uint64_t id) const {
    return state<State>(context, std::to_string(id));
  }
  /// All aggregates of a context, by number or key.
  template <record State>
  std::map<std::string, const State*> collection(std::uint16_t context) const {
    std::map<std::string, const State*> all;
    for (const auto& [at, e] : entities_)
      if (at.first == context && e.exists) all.emplace(at.second, static_cast<const State*>(e.state.get()));
    return all;
  }

  template <record Row>
  std::vector<Row> view(std::size_t index) const {
    std::vector<Row> all;
    for (const auto& [id, row] : stores_[index].all()) all.push_back(*row.template as<Row>());
    return all;
  }
  template <record Row>
  std::optional<Row> row(std::size_t index, std::uint64_t id) const {
    const auto& all = stores_[index].all();
    return all.contains(id) ? std::optional<Row>(*all.at(id).template as<Row>()) : std::nullopt;
  }

  /// Every recorded event of a type, including those that were undone.
  template <record Event>
  std::vector<happened> recorded() const {
    std::vector<happened> all;
    std::copy_if(log_.begin(), log_.end(), std::back_inserter(all), [](const auto& h) { return h.event.template as<Event>() != nullptr; });
    return all;
  }

  /// Delivers one random pending message, or fires one timer, whose receiver is running and not busy.
  bool deliver_one(rng& random) {
    std::vector<route> routes;
    for (const auto& [r, queue] : waiting_)
      if (!queue.empty() && is_free(r.to)) routes.push_back(r);
    std::vector<std::size_t> due;
    for (std::size_t i = 0; i < timers_.size(); ++i)
      if (!is_time_stopped && may_go_off(timers_[i])) due.push_back(i);
    if (routes.empty() && due.empty()) return false;
    const auto chosen = static_cast<std::size_t>(random.below(routes.size() + due.size()));
    if (chosen < routes.size())
      deliver_next_of(routes[chosen]);
    else
      go_off(due[chosen - routes.size()]);
    return true;
  }
  void deliver_some(rng& random, std::uint64_t at_most) {
    for (auto n = random.below(at_most + 1); n > 0; --n) deliver_one(random);
  }
  void deliver_all(rng& random) {
    while (deliver_one(random)) {}
  }

  /// Checks that the declared books balance. No message may be in flight.
  void check_books() const {
    book_sums counted(system_, 100000);
    for (const auto& h : log_) counted.count(h.event, h.id, now);
    for (std::size_t i = 0; i < system_.books.size(); ++i) {
      INFO("book " << system_.books[i].name);
      for (const auto& d : counted.of(i, {}, 20).oldest) FAIL_CHECK("number " << d.number << " has " << d.left << " and " << d.right);
      CHECK(counted.of(i).balanced());
    }
  }

  /// Replays the journal and compares the result with the entities' states.
  void check_replay() const {
    std::map<address, std::shared_ptr<void>> again;
    for (const auto& h : log_) {
      const auto& c = system_.contexts[h.from.first];
      auto& folded = again[h.from];
      if (!folded) folded = c.state->make();
      c.evolver_of(h.event.type())->evolve(folded.get(), h.event.data());
    }
    for (const auto& [at, e] : entities_) {
      if (!again.contains(at)) continue;
      const auto& type = *system_.contexts[at.first].state;
      std::string kept, folded;
      encode_fields(type, e.state.get(), kept);
      encode_fields(type, again.at(at).get(), folded);
      CHECK(kept == folded);
    }
  }

  const std::vector<happened>& log() const { return log_; }
  const system_declaration& system() const { return system_; }
  std::vector<std::string> dead_letters;
  std::vector<notification> told;
  std::deque<called> calls;  ///< those whose chains are confirmed, oldest first

 private:
  struct entity {
    std::shared_ptr<void> state;
    bool exists = false;
    bool busy = false;  ///< has an open chain
  };

  /// Messages of one route keep their order. Undos have routes of their own.
  struct route {
    address from, to;
    bool undo = false;
    friend auto operator<=>(const route&, const route&) = default;
  };
  struct message {
    route on;
    std::uint64_t id = 0;  ///< the receiver's number, if it has no key
    value command;
    bool compensating = false;
    std::uint64_t serial = 0;  ///< when it was sent; for an undo, when its chain began
    int attempts = 0;
  };
  struct timer {
    std::int64_t due_ms = 0;
    message what;  ///< without a command, it only cancels
    std::string name;
  };

  /// A record's effects outside its aggregate. They are deferred if the record is a partner's step.
  struct effects {
    std::vector<message> messages;
    std::vector<timer> timers;
    std::vector<std::pair<value, event_meta>> shown;
    std::vector<notification> told;
    std::vector<called> calls;

    void take(effects&& other) {
      std::move(other.calls.begin(), other.calls.end(), std::back_inserter(calls));
      std::move(other.messages.begin(), other.messages.end(), std::back_inserter(messages));
      std::move(other.timers.begin(), other.timers.end(), std::back_inserter(timers));
      std::move(other.shown.begin(), other.shown.end(), std::back_inserter(shown));
      std::move(other.told.begin(), other.told.end(), std::back_inserter(told));
    }
  };

  /// The result of a command. `recorded` is empty if there is no event, timer or call.
  struct came_to {
    value answer;
    std::optional<rejection> refused;
    std::optional<effects> recorded;
    bool has_events = false;  ///< else there is nothing to undo
  };

  static rejection is_stopped(const context_declaration& c) { return {rejection_kind::stopped, c.name + " is stopped", {}, 0}; }
  static rejection no_answer(const context_declaration& c) {
    return {rejection_kind::timed_out, c.name + " did not answer in time", {}, 0};
  }

  std::uint64_t id_of(const address& a) {
    if (!system_.contexts[a.first].key_of) return std::stoull(a.second);
    return keyed_.try_emplace(a, keyed_.size() + 1).first->second;
  }
  address address_of(std::uint16_t context, std::uint64_t id, const value& command) const {
    const auto& c = system_.contexts[context];
    return {context, c.key_of ? c.key_of(command) : std::to_string(id)};
  }
  shard_id shard_of(std::uint16_t context, std::uint64_t id, const value& command) const {
    return *system_.contexts[context].shard_for(id, command, shards_);
  }
  bool is_free(const address& a) const {
    const auto at = entities_.find(a);
    return !stopped.contains(a.first) && (at == entities_.end() || !at->second.busy);
  }

  void deliver_next_of(const route& r) {
    constexpr int attempts_max = 100;
    auto next = waiting_[r].front();
    waiting_[r].pop_front();
    const auto refused = take_on(r.to.first, next.id, next.command, next.compensating);
    if (!refused) return;
    const bool again = refused->kind == rejection_kind::stopped || refused->kind == rejection_kind::timed_out;
    if (again && ++next.attempts < attempts_max)
      waiting_[r].push_front(std::move(next));
    else
      dead_letters.push_back(refused->detail);
  }

  // A timer takes longer than any request: the chains that were open when it was set have ended, and their undos have arrived.
  bool may_go_off(const timer& t) const {
    if (!is_free(t.what.on.to) || (!open_.empty() && *open_.begin() < t.what.serial)) return false;
    return std::none_of(waiting_.begin(), waiting_.end(), [&](const auto& lane) {
      return lane.first.undo && lane.first.to == t.what.on.to && !lane.second.empty() && lane.second.front().serial < t.what.serial;
    });
  }
  void go_off(std::size_t at) {
    const auto t = timers_[at];
    timers_.erase(timers_.begin() + static_cast<std::ptrdiff_t>(at));
    now.ms = std::max(now.ms, t.due_ms);
    if (const auto refused = take_on(t.what.on.to.first, t.what.id, t.what.command, t.what.compensating))
      dead_letters.push_back(refused->detail);
  }

  // Executes a command outside any chain, so its effects are released immediately.
  std::optional<rejection> take_on(std::uint16_t context, std::uint64_t id, const value& command, bool compensating) {
    auto result = execute_action(context, id, command, compensating);
    if (result.recorded) release(std::move(*result.recorded));
    return std::move(result.refused);
  }

  // Decides, asking partners on the way, and records. The partners' steps are confirmed by that record, or undone.
  came_to execute_action(std::uint16_t context, std::uint64_t id, const value& command, bool compensating) {
    const auto& c = system_.contexts[context];
    const auto shard = shard_of(context, id, command);
    const auto self = address_of(context, id, command);
    auto& e = entities_[self];
    if (!e.state) e.state = c.state->make();

    std::vector<value> replies;
    effects held;
    std::vector<message> undos;
    const auto began = ++serial_;
    const auto undo_all = [&] {
      for (auto& undo : undos) post(std::move(undo));
    };
    for (;;) {
      given_lookups references;
      for (const auto& [at, other] : entities_)
        if (const auto& of = system_.contexts[at.first]; other.exists && (of.is_reference_data || !references.has_any(*of.state)))
          references.rows[of.state].push_back({id_of(at), value(*of.state, other.state)});
      references.tokens = tokens_;
      given g;
      g.look_up = &references;
      g.now = g.local = now;
      g.id = id_of(self);
      g.exists = e.exists;
      g.settings = &settings_;
      g.replies = replies;
      const auto* handler = c.handler_of(command.type());
      REQUIRE(handler != nullptr);
      auto decided = handler->decide(e.state.get(), command.data(), g);
      tokens_ = references.tokens;
      if (!decided.ok()) {
        undo_all();
        return {{}, std::move(decided.why()), {}};
      }
      if (decided->asks.empty()) {
        const bool changes = !decided->events.empty();
        if (changes) {
          held.take(record(self, g.id, shard, decided->events, compensating));
        } else {
          undo_all();
          held = {};
          if (!decided->has_effects()) return {decided->answer, {}, {}};
        }
        for (const auto& t : decided->timers)
          held.timers.push_back({now.ms + t.after.count(), {{self, self, false}, g.id, t.command, compensating, ++serial_, 0}, t.name});
        for (const auto& call : decided->calls) held.calls.push_back({self, g.id, call.call, call.service});
        return {decided->answer || !changes ? decided->answer : decided->events.front(), {}, std::move(held), changes};
      }
      for (const auto& asked : decided->asks) {
        const auto* const declared = c.ask_of(asked.command.type());
        REQUIRE(declared != nullptr);
        const auto partner = system_.receiver_of(asked.command.type())->index;
        REQUIRE_FALSE((asked.to && system_.contexts[partner].key_of));
        const auto there = shard_of(partner, asked.to.value_or(g.id), asked.command);
        if (!declared->only_reads) REQUIRE(there == shard);
        const auto open = open_.insert(began);
        auto step = ask_partner(self, g.id, asked, compensating, e);
        open_.erase(open);
        if (step.recorded) {
          REQUIRE_FALSE(declared->only_reads);
          held.take(std::move(*step.recorded));
          if (asked.undo && step.has_events) {
            const auto to = asked.to.value_or(g.id);
            undos.push_back({{self, address_of(partner, to, asked.command), true}, to, asked.undo, true, began, 0});
          }
        }
        if (step.refused) {
          undo_all();
          // These events are recorded despite the rejection, and are not part of a response.
          if (!decided->if_rejected.empty()) release(record(self, g.id, shard, decided->if_rejected, compensating));
          return {{}, std::move(step.refused), {}};
        }
        replies.push_back(std::move(step.answer));
      }
    }
  }

  // A step that is both recorded and rejected has lost its reply.
  came_to ask_partner(const address& self, std::uint64_t id, const ask_request& asked, bool compensating, entity& asker) {
    const auto* partner = system_.receiver_of(asked.command.type());
    REQUIRE(partner != nullptr);
    const auto to = asked.to.value_or(id);
    const auto there = address_of(partner->index, to, asked.command);
    asker.busy = true;
    meanwhile();
    came_to step;
    if (stopped.contains(partner->index)) {
      step.refused = is_stopped(*partner);
    } else if (!is_free(there)) {
      step.refused = no_answer(*partner);
    } else {
      while (!waiting_[{self, there, true}].empty()) deliver_next_of({self, there, true});
      step = execute_action(partner->index, to, asked.command, compensating);
      if (!step.refused) {
        meanwhile();
        if (answer_is_lost(asked.command)) step.refused = no_answer(*partner);
      }
    }
    asker.busy = false;
    return step;
  }

  effects record(const address& self, std::uint64_t id, shard_id shard, const std::vector<value>& events, bool compensating) {
    const auto& c = system_.contexts[self.first];
    auto& e = entities_[self];
    effects caused;
    for (const auto& event : events) {
      const auto* evolver = c.evolver_of(event.type());
      REQUIRE(evolver != nullptr);
      evolver->evolve(e.state.get(), event.data());
      e.exists = !(c.archived && c.archived(e.state.get()));
      log_.push_back({self, id, event});
      const event_meta meta{id, log_.size(), now};
      for (const auto& p : system_.policies) {
        if (p.event != &event.type()) continue;
        for (auto& [command, number] : p.commands_for(event.data(), meta)) {
          const auto to = number.value_or(id);
          auto there = address_of(p.receiver, to, command);
          if (shard_of(p.receiver, to, command) != shard) crossings.insert(command.type().name);
          caused.messages.push_back({{self, std::move(there), false}, to, std::move(command), compensating, ++serial_, 0});
        }
      }
      if (compensating) continue;  // views and notifications ignore undone steps
      caused.shown.emplace_back(event, meta);
      for (const auto& n : system_.notifications)
        if (n.event == &event.type())
          if (auto text = n.make(event.data(), meta)) caused.told.push_back(std::move(*text));
    }
    return caused;
  }

  void release(effects caused) {
    for (auto& m : caused.messages) post(std::move(m));
    for (auto& t : caused.timers) {
      if (!t.name.empty()) std::erase_if(timers_, [&](const timer& set) { return set.name == t.name && set.what.on.to == t.what.on.to; });
      if (t.what.command) timers_.push_back(std::move(t));
    }
    std::move(caused.calls.begin(), caused.calls.end(), std::back_inserter(calls));
    std::sort(caused.shown.begin(), caused.shown.end(), [](const auto& a, const auto& b) { return a.second.offset < b.second.offset; });
    for (const auto& [event, meta] : caused.shown)
      for (std::size_t v = 0; v < stores_.size(); ++v)
        if (const auto* p = system_.views[v].projection_of(event.type())) p->apply(stores_[v], event.data(), meta);
    std::move(caused.told.begin(), caused.told.end(), std::back_inserter(told));
  }

  void post(message m) { waiting_[m.on].push_back(std::move(m)); }

  system_declaration system_;
  const shard_id shards_;
  system_settings settings_;
  std::map<address, entity> entities_;
  std::map<address, std::uint64_t> keyed_;
  std::map<std::pair<std::uint16_t, shard_id>, std::uint64_t> dealt_;
  std::map<route, std::deque<message>> waiting_;
  std::vector<timer> timers_;
  std::uint64_t serial_ = 0, tokens_ = 0;
  std::multiset<std::uint64_t> open_;  // chains, by when they began
  std::deque<map_rows> stores_;
  std::vector<happened> log_;
};

/// Loses replies. While a chain is open, delivers messages and runs `others`, for example a client's command.
inline void run_with_faults(
    board& b, rng& random, std::function<void()> others = [] {}) {
  const auto lost_one_in = 2 + random.below(12);
  b.answer_is_lost = [&random, lost_one_in](const value&) { return random.one_in(lost_one_in); };
  b.meanwhile = [&b, &random, others = std::move(others), open = std::make_shared<int>(0)] {
    constexpr int open_max = 3;
    if (*open >= open_max) return;
    ++*open;
    if (random.one_in(3)) b.deliver_one(random);
    if (random.one_in(4)) others();
    --*open;
  };
}

/// Stops one context, or starts them all.
inline void stop_or_start(board& b, rng& random) {
  if (random.one_in(3))
    b.stopped = {static_cast<std::uint16_t>(random.below(b.system().contexts.size()))};
  else
    b.stopped.clear();
}

/// Starts all contexts and delivers all messages.
inline void drain(board& b, rng& random) {
  b.stopped.clear();
  b.deliver_all(random);
  CHECK(b.dead_letters.empty());
  b.check_replay();
  b.check_books();
}

/// Runs `live(board&, rng&)` with one shard, with two, and with up to sixteen.
template <class Live>
void in_shards(system_declaration (*system)(), Live live) {
  CHECK(system().sharding_error().empty());
  for (const shard_id shards : {1U, 2U, 3U, 16U}) {
    INFO(shards << " shards");
    under_seeds(20, [&](rng& random) {
      board b(system(), shards);
      run_with_faults(b, random);
      live(b, random);
      drain(b, random);
    });
  }
}

/// Repeats `something` while messages are delivered, replies are lost and contexts stop. Checks `always` after each step.
template <class Something, class Always>
void live_through(board& b, rng& random, Something something, Always always) {
  run_with_faults(b, random, something);
  for (int step = 0; step < 80; ++step) {
    something();
    b.deliver_some(random, 4);
    always();
  }
  drain(b, random);
}

}  // namespace crema::testing
