#include "testkit/sim/serializability.hpp"

#include <algorithm>
#include <bit>
#include <deque>
#include <map>
#include <set>
#include <stdexcept>
#include <utility>

#include <crema/testing/expect.hpp>
#include "actors/supervision/services.hpp"
#include "storage/layout/layout.hpp"

namespace crema::sim {

namespace {

bool is_same_or_both_empty(const value& a, const value& b) { return a ? testing::same(a, b) : !b; }

bool are_same_events(const std::vector<value>& a, const std::vector<value>& b) { return std::ranges::equal(a, b, is_same_or_both_empty); }

value answer_of(const outcome& o) { return o.answer || o.events.empty() ? o.answer : o.events.front(); }

std::string listed(const std::vector<value>& all) {
  std::string text;
  for (const auto& v : all) text += (text.empty() ? "" : ", ") + (v ? testing::to_string(v) : "nothing");
  return text.empty() ? "nothing" : text;
}

class serial_replay {
 public:
  serial_replay(const final_state& end, const decision_log& decisions, violations& found) : end_(end), log_(decisions), found_(found) {
    for (const auto& r : end.journal)
      if (!r.intent && (!r.events.empty() || r.is_asked() || !r.partners.empty())) add_step(r);
  }

  void check() {
    check_acyclic();
    for (const auto& [root, steps] : chains_) replay_chain(root, steps);
    if (end_.is_restored) return;  // the states that a restore has lost were committed, too
    for (const auto& a : end_.requests) check_refusal(a);
  }

 private:
  using aggregate_id = std::pair<std::uint16_t, std::uint64_t>;
  using chain_root = storage::record_ref;

  struct committed_step {
    const storage::journal_record& record;
    chain_root chain;
    const logged_decision* last = nullptr;  // the decision that it has recorded
    value before;
    bool existed = false, may_overlap = false;
    bool is_replayed = false, has_asker = false;
    value answer = {};  // in the replay
  };
  struct aggregate_history {
    std::map<std::uint64_t, value> states;  // by version
    std::vector<const committed_step*> steps;
  };

  value folded(std::uint16_t context, const value& state, const std::vector<value>& events) const {
    const auto& c = end_.system.contexts[context];
    auto next = c.state->copy(state.data());
    storage::fold(c, next.get(), events);
    return {*c.state, std::move(next)};
  }

  aggregate_history& history_of(const aggregate_id& who) {
    auto& h = aggregates_[who];
    if (h.states.empty()) h.states[0] = value::defaults_of(*end_.system.contexts[who.first].state);
    return h;
  }

  std::string step_name(const storage::journal_record& r) const {
    return end_.system.contexts[r.subject.context].name + "/" + std::to_string(r.subject.id) + " in record " + std::to_string(r.sequence);
  }

  static bool belongs_to(const logged_decision& d, const storage::journal_record& r) {
    return d.span == r.trace.span_id && d.context == r.subject.context && d.inputs.id == r.subject.id;
  }

  // A step is decided several times if it waits or overlaps.
  const logged_decision* last_decision(const storage::journal_record& r) const {
    const logged_decision* last = nullptr;
    for (const auto& d : log_.of_trace(r.trace))
      if (belongs_to(d, r) && d.decided && are_same_events(d.decided->asks.empty() ? d.decided->events : d.decided->if_rejected, r.events))
        last = &d;
    return last;
  }

  void add_step(const storage::journal_record& r) {
    const auto& context = end_.system.contexts[r.subject.context];
    auto& h = history_of({r.subject.context, r.subject.id});
    const auto version = h.states.rbegin()->first;
    const auto before = h.states.rbegin()->second;
    h.states[version + r.events.size()] = folded(r.subject.context, before, r.events);
    const auto* const last = last_decision(r);
    if (last == nullptr) return found_.add("no rule has decided the events of ", step_name(r));
    const bool existed = version > 0 && !(context.archived && context.archived(before.data()));
    const bool may_overlap = last->replies.empty() && context.may_overlap(last->command.type());
    steps_.push_back({r, r.root.value_or(chain_root{r.shard, r.sequence}), last, before, existed, may_overlap});
    h.steps.push_back(&steps_.back());
    chains_[steps_.back().chain].push_back(&steps_.back());
  }

  // Takes away the chains that follow no other one, until none or a cycle is left.
  void check_acyclic() const {
    std::map<chain_root, std::set<chain_root>> followers;
    std::map<chain_root, std::size_t> predecessors;
    const auto order = [&](const committed_step* first, const committed_step* then) {
      if (first != nullptr && first->chain != then->chain && followers[first->chain].insert(then->chain).second)
        ++predecessors[then->chain];
    };
    for (const auto& [who, h] : aggregates_) {
      const committed_step* exclusive = nullptr;
      std::vector<const committed_step*> overlapping;  // since that one
      for (const auto* const s : h.steps) {
        order(exclusive, s);
        if (s->may_overlap) {
          overlapping.push_back(s);
          continue;
        }
        for (const auto* const earlier : std::exchange(overlapping, {})) order(earlier, s);
        exclusive = s;
      }
    }
    std::vector<chain_root> ready;
    for (const auto& [root, steps] : chains_)
      if (!predecessors.contains(root)) ready.push_back(root);
    for (std::size_t i = 0; i < ready.size(); ++i)
      for (const auto& next : followers[ready[i]])
        if (--predecessors[next] == 0) ready.push_back(next);
    const auto left = std::ranges::find_if(predecessors, [](const auto& p) { return p.second > 0; });
    if (left != predecessors.end())
      found_.add("the chains have no serial order: their steps form a cycle at or before the chain of ",
                 step_name(chains_.at(left->first).front()->record));
  }

  void replay_chain(const chain_root& root, const std::vector<committed_step*>& steps) {
    for (auto* const s : steps) replay(*s);
    const auto is_root = [](const committed_step* s) { return !s->record.is_asked(); };
    if (std::ranges::none_of(steps, is_root))
      return found_.add(step_name(steps.front()->record), " is a step of a chain whose root has no record ", root.sequence);
    for (const auto* const s : steps) {
      const auto is_asker = [&](const committed_step* other) { return span_of(other->record) == s->record.asker_span; };
      // An asker that has recorded nothing is not replayed.
      found_.expect(s->has_asker || std::ranges::none_of(steps, is_asker), step_name(s->record),
                    " is a step that its chain does not ask for, or not as often");
    }
  }

  static std::uint64_t span_of(const storage::journal_record& r) { return std::bit_cast<std::uint64_t>(r.trace.span_id); }

  void replay(committed_step& s) try {
    if (std::exchange(s.is_replayed, true)) return;
    s.answer = answer_of(*s.last->decided);
    std::vector<value> replies;
    for (;;) {
      const auto* const round = round_of(s, replies.size());
      if (round == nullptr) throw std::runtime_error("it asks for other steps");
      const auto o = round->repeat(end_.system, end_.settings, s.before, s.existed, replies);
      if (!o) throw std::runtime_error("it is refused as " + testing::to_string(o.why()));
      if (round == s.last) {
        const auto& events = o->asks.empty() ? o->events : o->if_rejected;
        if (!are_same_events(events, s.record.events)) throw std::runtime_error("it records " + listed(events));
        s.answer = answer_of(*o);
        return;
      }
      const auto is_same_ask = [](const ask_request& a, const ask_request& b) {
        return a.to == b.to && testing::same(a.command, b.command);
      };
      if (o->asks.empty() || !round->decided || !std::ranges::equal(o->asks, round->decided->asks, is_same_ask))
        throw std::runtime_error("it asks for other steps");
      for (const auto& ask : o->asks) replies.push_back(reply_to(s, ask, s.last->replies.at(replies.size())));
    }
  } catch (const std::exception& e) {
    found_.add(step_name(s.record), " has ", listed(s.record.events), " for ", testing::to_string(s.last->command),
               ", but when the chains are replayed one after the other, ", e.what());
  }

  // The decision of the step that had this many replies.
  const logged_decision* round_of(const committed_step& s, std::size_t replies) const {
    for (const auto* d = s.last + 1; d != log_.of_trace(s.record.trace).data();)
      if (--d; belongs_to(*d, s.record) && d->replies.size() == replies) return d;
    return nullptr;
  }

  // `got`: the reply in the run. It may have another running total if the partner's step has overlapped.
  value reply_to(const committed_step& asker, const ask_request& ask, const value& got) {
    committed_step* partner = nullptr;
    for (auto* const s : chains_.at(asker.chain)) {
      if (s->has_asker || s->record.asker_span != span_of(asker.record) || !testing::same(s->last->command, ask.command) ||
          ask.to.value_or(s->record.subject.id) != s->record.subject.id)
        continue;
      replay(*s);
      if (partner == nullptr && s->may_overlap) partner = s;
      if (!is_same_or_both_empty(s->answer, got)) continue;
      partner = s;
      break;
    }
    if (partner != nullptr) {
      partner->has_asker = true;
      return partner->answer;
    }
    const auto& trace = log_.of_trace(asker.record.trace);
    const auto has_only_read = [&](const logged_decision& d) {
      return d.decided && d.decided->asks.empty() && d.decided->events.empty() && !d.decided->has_effects() &&
             testing::same(d.command, ask.command) && is_same_or_both_empty(d.decided->answer, got) && rests_on_committed(d, trace);
    };
    if (std::ranges::none_of(trace, has_only_read))
      throw std::runtime_error("no step and no committed state answers its " + testing::to_string(ask.command) + " with " + listed({got}));
    return got;
  }

  // Whether its state is a committed one, or results from one by the steps of its own trace.
  bool rests_on_committed(const logged_decision& d, const std::vector<logged_decision>& trace) {
    const auto& states = history_of({d.context, d.inputs.id}).states;
    if (const auto at = states.find(d.version); at != states.end() && testing::same(at->second, d.state)) return true;
    return std::any_of(trace.data(), &d, [&](const logged_decision& own) {
      return own.context == d.context && own.inputs.id == d.inputs.id && own.decided && !own.decided->events.empty() &&
             own.version + own.decided->events.size() == d.version &&
             testing::same(folded(d.context, own.state, own.decided->events), d.state) && rests_on_committed(own, trace);
    });
  }

  // A refusal that no rule has made is the runtime's.
  void check_refusal(const asked& a) {
    if (a.last_status / 100 != 4) return;
    const auto& trace = log_.of_trace(a.trace());
    const auto has_refused = [&](const logged_decision& d) { return !d.decided && d.decided.why().detail == a.last_problem; };
    const auto is_justified = [&](const logged_decision& d) { return has_refused(d) && rests_on_committed(d, trace); };
    found_.expect(std::ranges::none_of(trace, has_refused) || std::ranges::any_of(trace, is_justified), "request ", a.number,
                  " was refused because of a step that did not commit: ", a.last_problem);
  }

  const final_state& end_;
  const decision_log& log_;
  violations& found_;
  std::deque<committed_step> steps_;
  std::map<aggregate_id, aggregate_history> aggregates_;
  std::map<chain_root, std::vector<committed_step*>> chains_;
};

}  // namespace

void check_serializable(const final_state& end, const decision_log& decisions, violations& found) {
  serial_replay(end, decisions, found).check();
}

void check_overlap_promises(const std::vector<testing::virtual_node*>& shards, violations& found) {
  const auto has_counted = [](testing::virtual_node* n) {
    return std::ranges::any_of(n->shared().metrics.read(),
                               [](const auto& m) { return m.name == "crema_overlap_violations_total" && m.value > 0; });
  };
  found.expect(std::ranges::none_of(shards, has_counted),
               "a command that is declared to overlap was accepted while other steps were pending, and refused when it committed: it "
               "depends on their outcome, so remove it from overlaps(). CREMA_LOG=1 names it");
}

}  // namespace crema::sim
