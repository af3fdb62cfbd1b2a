#include "testkit/sim/serializability.hpp"

#include <algorithm>
#include <bit>
#include <map>
#include <set>
#include <span>
#include <stdexcept>
#include <utility>

#include <crema/testing/expect.hpp>
#include "testkit/sim/conflicts.hpp"

namespace crema::sim {

namespace {

value answer_of(const outcome& o) { return o.answer || o.events.empty() ? o.answer : o.events.front(); }

// What a part of a transaction has decided and read.
struct observation {
  std::set<precedence> order;
  // The final decision of each step. All belong to one trace, so the pointers sort in the order of the decision log.
  std::set<const logged_decision*> last_rounds;

  void add(observation other) {
    order.merge(other.order);
    last_rounds.merge(other.last_rounds);
  }
  void keep_common(const observation& other) {
    std::erase_if(order, [&](const precedence& p) { return !other.order.contains(p); });
    // A step's final decision may be logged several times, so decisions are compared by their span id and not by their address.
    std::erase_if(last_rounds,
                  [&](const logged_decision* d) { return std::ranges::count(other.last_rounds, d->span, &logged_decision::span) == 0; });
  }
};

struct replayed_transaction {
  std::span<const logged_decision> trace;
  std::span<const committed_step* const> steps;
  const logged_decision* coordinator = nullptr;  // the coordinator's last round
  const request_record* request = nullptr;       // null if a durable message began the transaction
  observation observed = {};
};

// Collects the rounds that led to the decision `last`. A rule runs in rounds: it sends asks, and runs again with their replies. A round
// that waits for a lock is decided several times, and only its last decision has sent its asks.
decision_rounds rounds_of(const logged_decision& last, std::span<const logged_decision> trace) {
  decision_rounds rounds{&last};
  for (const auto* d = &last; d != trace.data() && !rounds.front()->replies.empty();) {
    --d;
    if (d->span == last.span && d->context == last.context && d->inputs.id == last.inputs.id && d->decided && !d->decided->asks.empty() &&
        d->replies.size() + d->decided->asks.size() == rounds.front()->replies.size())
      rounds.insert(rounds.begin(), d);
  }
  return rounds;
}

class serial_replay {
 public:
  serial_replay(const final_state& end, const decision_log& decisions, violations& found)
      : end_(end), log_(decisions), found_(found), history_(end, decisions, found) {}

  void check() {
    if (!history_.is_complete()) return;
    for (const auto& steps : history_.transactions()) transactions_.push_back({log_.of_trace(steps.front()->record.trace), steps});
    for (transaction_index t = 0; t < transactions_.size(); ++t) replay_transaction(t);
    for (const auto& a : end_.requests) add_request(a);
    check_order();
    if (end_.is_restored) return;  // the check would not know the committed states that a restore has lost
    for (const auto& a : end_.requests) check_rejection(a);
  }

 private:
  struct replayed_step {
    bool is_replayed = false;
    value answer;
    const ask_request* asked_by = nullptr;
  };

  std::string step_name(const committed_step& s) const {
    return history_.name_of(s.record.subject.context, s.record.subject.id) + " in record " + std::to_string(s.record.sequence);
  }
  std::string decision_name(const logged_decision& d) const {
    return testing::to_string(d.command) + " at " + history_.name_of(d.context, d.aggregate_id());
  }

  void replay_transaction(transaction_index t) {
    const auto steps = transactions_[t].steps;
    const auto coordinator = std::ranges::find_if(steps, [](const committed_step* s) { return !s->record.is_asked(); });
    transactions_[t].coordinator = &(coordinator == steps.end() ? steps.front() : *coordinator)->decision;
    for (const auto* const s : steps) replay(t, *s);
    if (coordinator == steps.end())
      return found_.add(step_name(*steps.front()), " is a step of a transaction whose coordinator has no record");
    for (const auto* const s : steps)
      found_.expect(s == *coordinator || replayed_[s].asked_by != nullptr, step_name(*s),
                    " is a step that its transaction does not ask for, or not as often");
    const auto& record = (*coordinator)->record;
    if (const auto cause = history_.cause_of(record)) graph_.add({*cause, t, precedence::reason::caused});
    if (record.causation == 0 && record.consumed.empty()) coordinators_by_trace_[record.trace.trace_id].emplace_back(t, *coordinator);
  }

  void replay(transaction_index t, const committed_step& s) try {
    auto& replayed = replayed_[&s];
    if (std::exchange(replayed.is_replayed, true)) return;
    replayed.answer = answer_of(*s.decision.decided);
    auto& observed = transactions_[t].observed;
    if (s.only_reads()) return observed.add(observe_read(t, s.decision));
    // If the record stores a rejection, the transaction has aborted. The participants' steps were dropped, and the transaction's shared
    // locks were released before this record, so its reads are not ordered.
    if (!s.records_rejection()) observed.last_rounds.insert(&s.decision);
    const auto rounds = rounds_of(s.decision, transactions_[t].trace);
    std::vector<value> replies;
    for (std::size_t i = 0; i < rounds.size(); ++i) {
      const auto o = history_.decide_again(*rounds[i], s.before, replies);
      if (!o) throw std::runtime_error("it is rejected as " + testing::to_string(o.why()));
      if (i + 1 == rounds.size()) {
        const auto& events = o->asks.empty() ? o->events : o->if_rejected;
        if (!are_same_events(events, s.record.events)) throw std::runtime_error("it records " + listed(events));
        replayed.answer = answer_of(*o);
      } else if (!are_same_asks(o->asks, rounds[i]->decided->asks)) {
        throw std::runtime_error("it asks for other steps");
      } else if (s.records_rejection()) {
        replies = rounds[i + 1]->replies;
      } else {
        for (const auto& ask : rounds[i]->decided->asks)
          replies.push_back(reply_to(t, *rounds[i], *rounds[i + 1], ask, s.decision.replies.at(replies.size()), observed));
      }
    }
  } catch (const std::exception& e) {
    found_.add(step_name(s), " has ", listed(s.record.events), " for ", testing::to_string(s.decision.command),
               ", but when the transactions are replayed one after the other, ", e.what());
  }

  // Whether the step may have given `got` as a tentative reply to the round `asking`. The runtime revises such a reply before the commit.
  // It then runs a coordinator's last round again, so the log has the coordinator's final replies. It only checks a participant's rounds,
  // which the log does not show. So the replay gives a participant the final reply, and the participant must decide as it did in the run.
  bool was_tentative_reply(transaction_index t, const committed_step& s, const logged_decision& asking, const logged_decision& next_round,
                           const value& got) const {
    return asking.span != transactions_[t].coordinator->span &&
           end_.system.contexts[s.decision.context].may_overlap(s.decision.command.type()) &&
           std::any_of(&asking, &next_round, [&](const logged_decision& d) {
             return d.span == s.decision.span && d.decided && is_same_or_both_empty(answer_of(*d.decided), got);
           });
  }

  // Returns the reply to `ask` in the replay. `got` is the reply that the asker's last round had in the original run.
  value reply_to(transaction_index t, const logged_decision& asking, const logged_decision& next_round, const ask_request& ask,
                 const value& got, observation& observed) {
    replayed_step* participant = nullptr;
    for (const auto* const s : transactions_[t].steps) {
      auto& replayed = replayed_[s];
      if (replayed.asked_by == &ask) return replayed.answer;
      if (replayed.asked_by != nullptr || s->record.caller_span != std::bit_cast<std::uint64_t>(asking.span) ||
          !testing::same(s->decision.command, ask.command) || ask.to.value_or(s->record.subject.id) != s->record.subject.id)
        continue;
      replay(t, *s);
      if (was_tentative_reply(t, *s, asking, next_round, got)) {
        participant = &replayed;
        break;
      }
      if (participant == nullptr && is_same_or_both_empty(replayed.answer, got)) participant = &replayed;
    }
    if (participant != nullptr) {
      participant->asked_by = &ask;
      return participant->answer;
    }
    // The asked command only read, so it has no journal record. Its decision is searched for in the log, between this round and the next
    // round of the asking rule.
    auto read = observe_any_read(t, {&asking + 1, &next_round}, [&](const logged_decision& d) {
      const bool has_key = end_.system.contexts[d.context].key_of != nullptr;
      return testing::same(d.command, ask.command) && (has_key || d.aggregate_id() == ask.to.value_or(asking.aggregate_id())) &&
             is_same_or_both_empty(d.decided->answer, got);
    });
    if (!read)
      throw std::runtime_error("neither a committed step nor a committed state answers the ask " + testing::to_string(ask.command) +
                               " with " + listed({got}));
    observed.add(std::move(*read));
    return got;
  }

  // Throws std::runtime_error if the decision, or one of its asks, does not fit the committed history.
  observation observe_read(transaction_index t, const logged_decision& last) {
    const auto rounds = rounds_of(last, transactions_[t].trace);
    auto order = order_read(history_, t, rounds);
    if (!order) throw std::runtime_error("no committed state gives that decision");
    observation observed{std::move(*order), {&last}};
    std::vector<value> replies;
    for (std::size_t i = 0; i + 1 < rounds.size(); ++i) {
      for (const auto& ask : rounds[i]->decided->asks)
        replies.push_back(reply_to(t, *rounds[i], *rounds[i + 1], ask, last.replies.at(replies.size()), observed));
      const auto& next = *rounds[i + 1];
      if (!are_same_outcomes(history_.decide_again(next, {next.state, next.version}, replies), next.decided))
        throw std::runtime_error("it decides in another way with the replies " + listed(replies));
    }
    return observed;
  }

  // Several logged decisions may match one read, for example if an attempt was aborted. Returns what all matching decisions have in common,
  // or nullopt if no decision matches.
  template <class Predicate>
  std::optional<observation> observe_any_read(transaction_index t, std::span<const logged_decision> among, const Predicate& may_be_it) {
    std::optional<observation> common;
    for (const auto& d : among) {
      if (!d.only_reads() || !may_be_it(d)) continue;
      try {
        auto observed = observe_read(t, d);
        if (common) observed.keep_common(*common);
        common = std::move(observed);
      } catch (const std::runtime_error&) { continue; }  // this decision depended on a step that was dropped
    }
    return common;
  }

  // A request can have several transactions, because clients and nodes retry it. At most one of these transactions produced the response.
  void add_request(const request_record& a) {
    std::vector<transaction_index> accepted, with_key;
    std::size_t with_changes = 0;
    for (const auto& [t, coordinator] : coordinators_by_trace_[a.trace().trace_id]) {
      transactions_[t].request = &a;
      graph_.add_request(t, a.grants_before);
      if (coordinator->records_rejection()) continue;
      accepted.push_back(t);
      if (coordinator->record.idempotency) with_key.push_back(t);
      if (!std::ranges::all_of(transactions_[t].steps, &committed_step::only_reads)) ++with_changes;
    }
    found_.expect(!a.keyed || with_changes <= 1, "request ", a.number, " has an Idempotency-Key, but took effect ", with_changes, " times");
    const auto& trace = log_.of_trace(a.trace());
    if (!a.granted || trace.empty()) return;
    const auto is_coordinator = [&](const logged_decision& d) { return testing::same(d.command, trace.front().command); };
    const auto is_unrecorded_read = [&](const logged_decision& d) {
      return d.only_reads() && is_coordinator(d) && d.span != transactions_[accepted.front()].coordinator->span;
    };
    if (with_key.size() == 1) return graph_.add_response(with_key.front(), a.granted->position);
    if (accepted.size() == 1 && std::ranges::none_of(trace, is_unrecorded_read)) graph_.add_response(accepted.front(), a.granted->position);
    if (!accepted.empty()) return;

    const auto read = std::ranges::find_if(trace, [&](const logged_decision& d) { return d.only_reads() && is_coordinator(d); });
    if (read == trace.end()) return;  // check_acknowledged() reports a lost record
    const auto t = transactions_.size();
    transactions_.push_back({trace, {}, &*read, &a});
    auto observed = observe_any_read(t, trace, is_coordinator);
    if (!observed) return found_.add(transaction_name(t), " was read-only, but its answers match no committed states");
    transactions_[t].observed = std::move(*observed);
    graph_.add_request(t, a.grants_before);
    graph_.add_response(t, a.granted->position);
  }

  void check_order() {
    for (transaction_index t = 0; t < transactions_.size(); ++t) {
      const auto& observed = transactions_[t].observed;
      for (const auto& p : observed.order) graph_.add(p);
      for (const auto* const last : observed.last_rounds) {
        const auto rounds = rounds_of(*last, transactions_[t].trace);
        check_stable_lookups(rounds);
        for (const auto* const d : rounds)
          if (const auto* const context = order_lookups(history_, end_.system, t, *d, graph_))
            found_.add(decision_name(*d), " looked up '", context->name, "', and got a result that no committed state gives");
      }
    }
    order_changes(history_, graph_);
    if (const auto cycle = graph_.shortest_cycle(transactions_.size()); !cycle.empty()) found_.add(describe(cycle));
  }

  void check_stable_lookups(const decision_rounds& rounds) const {
    const auto is_same_row = [](const reference_row& a, const reference_row& b) { return a.id == b.id && testing::same(a.state, b.state); };
    std::map<const record_type*, const std::vector<reference_row>*> first_rows;
    std::map<logged_decision::row_name, reference_row> first_single_rows;
    std::set<std::string_view> unstable;
    for (const auto* const round : rounds) {
      for (const auto& [type, rows] : round->looked_up.rows)
        if (const auto [first, is_new] = first_rows.try_emplace(type, &rows);
            !is_new && !std::ranges::equal(*first->second, rows, is_same_row))
          unstable.insert(type->name);
      for (const auto& [name, row] : round->looked_up.single_rows)
        if (const auto& first = first_single_rows.try_emplace(name, row).first->second;
            first.state && row.state ? !is_same_row(first, row) : first.state || row.state)
          unstable.insert(name.first->name);
      const auto& first_searches = rounds.front()->looked_up.searches;
      for (std::size_t call = 0; call < std::min(first_searches.size(), round->looked_up.searches.size()); ++call) {
        const auto& [request, found] = round->looked_up.searches[call];
        const auto& [first_request, first] = first_searches[call];
        if (request == first_request && !std::ranges::equal(first, found, {}, &reference_row::id, &reference_row::id))
          unstable.insert(request.state->name);
      }
    }
    for (const auto name : unstable)
      found_.add("a lookup is not stable: ", decision_name(*rounds.back()), " looked up '", name,
                 "' before and after its asks, and got different results");
  }

  std::string transaction_name(transaction_index t) const {
    const auto* const request = transactions_[t].request;
    return decision_name(*transactions_[t].coordinator) + (request != nullptr ? " (request " + std::to_string(request->number) + ")" : "");
  }

  std::string describe(const std::vector<precedence>& cycle) const {
    std::string text = "the transactions have no serial order, because each of these must precede the next:";
    for (std::size_t i = 0; i < cycle.size(); ++i) text += "\n    T" + std::to_string(i + 1) + " is " + transaction_name(cycle[i].first);
    for (std::size_t i = 0; i < cycle.size(); ++i) {
      const auto first = "T" + std::to_string(i + 1), then = "T" + std::to_string((i + 1) % cycle.size() + 1);
      text.append("\n    ").append(first).append(" precedes ").append(then).append(": ").append(describe(cycle[i], first, then));
    }
    return text;
  }

  std::string describe(const precedence& p, const std::string& first, const std::string& then) const {
    const auto change = [&] {
      std::vector<value> events;
      for (const auto* const s : p.change->steps) events.insert(events.end(), s->record.events.begin(), s->record.events.end());
      const auto& subject = p.change->steps.front()->record.subject;
      return (events.empty() ? "a timer or call" : listed(events)) + " at " + history_.name_of(subject.context, subject.id);
    };
    const auto read = [&] { return " read " + decision_name(*p.read) + " with the answer " + listed({p.read->decided->answer}); };
    const auto context = [&] { return "'" + end_.system.contexts[p.change->steps.front()->record.subject.context].name + "'"; };
    switch (p.why) {
      case precedence::reason::changed_first: return first + " recorded " + change() + " before " + then + " changed that aggregate";
      case precedence::reason::read_saw: return then + read() + ", after " + first + " recorded " + change();
      case precedence::reason::read_missed: return first + read() + ", before " + then + " recorded " + change();
      case precedence::reason::lookup_saw: return then + " looked up " + context() + " after " + first + " recorded " + change();
      case precedence::reason::lookup_missed: return first + " looked up " + context() + " before " + then + " recorded " + change();
      case precedence::reason::found_none:
        return first + " searched " + context() + ", and did not find the row for which " + then + " recorded " + change();
      case precedence::reason::caused: return first + " caused " + then + " through a policy, a timer or a call";
      case precedence::reason::responded_before: break;
    }
    return "a client had the response of " + first + " before " + then + " was sent";
  }

  // Whether the decision was made on a committed state, or on a state that earlier steps of the same trace derived from a committed state.
  bool depends_on_committed(const logged_decision& d, const std::vector<logged_decision>& trace) const {
    for (const auto* const aggregate : history_.aggregates_of(d))
      for (const auto& state : aggregate->states)
        if (state.version == d.version && testing::same(state.fields, d.state)) return true;
    return std::any_of(trace.data(), &d, [&](const logged_decision& own) {
      return own.context == d.context && own.inputs.id == d.inputs.id && own.decided && !own.decided->events.empty() &&
             own.version + own.decided->events.size() == d.version &&
             testing::same(history_.folded(d.context, {own.state}, own.decided->events).fields, d.state) &&
             depends_on_committed(own, trace);
    });
  }

  // Checks that a rule's rejection did not depend on an uncommitted step. A rejection that matches no logged decision came from the
  // runtime, and is not checked.
  void check_rejection(const request_record& a) const {
    if (a.last_status / 100 != 4) return;
    const auto& trace = log_.of_trace(a.trace());
    const auto has_rejected = [&](const logged_decision& d) { return !d.decided && d.decided.why().detail == a.last_problem; };
    const auto is_justified = [&](const logged_decision& d) { return has_rejected(d) && depends_on_committed(d, trace); };
    found_.expect(std::ranges::none_of(trace, has_rejected) || std::ranges::any_of(trace, is_justified), "request ", a.number,
                  " was rejected because of a step that did not commit: ", a.last_problem);
  }

  const final_state& end_;
  const decision_log& log_;
  violations& found_;
  const committed_history history_;
  // The transactions of the history, followed by the read-only transactions that have no record.
  std::vector<replayed_transaction> transactions_;
  std::map<const committed_step*, replayed_step> replayed_;
  std::map<decltype(trace_context::trace_id), std::vector<std::pair<transaction_index, const committed_step*>>> coordinators_by_trace_;
  precedence_graph graph_;
};

}  // namespace

void check_serializable(const final_state& end, const decision_log& decisions, violations& found) {
  serial_replay(end, decisions, found).check();
}

}  // namespace crema::sim
