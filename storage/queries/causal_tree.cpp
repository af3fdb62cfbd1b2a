#include "storage/queries/causal_tree.hpp"

#include <algorithm>
#include <bit>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "core/encoding/codec.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/layout/layout.hpp"
#include "storage/layout/open_records.hpp"
#include "storage/queries/queries.hpp"

namespace crema::storage {

namespace {

// Actors that belong to no partition write their records into partition 0. That applies to the results of calls, and to messages that
// arrive from other shards.
constexpr std::uint16_t calls_partition = 0, arrivals_partition = 0;

// The encoding of a sequence or message id within a record's body. A search need not decode a record whose body lacks these bytes.
std::string bytes_of(std::uint64_t sequence) {
  std::string out;
  wire::put_varint(out, sequence);
  return out;
}
std::string bytes_of(const message_id& id) { return bytes_of(id.sequence) + bytes_of(id.index); }

template <class T>
bool contains_item(const std::vector<T>& all, const T& one) {
  return std::find(all.begin(), all.end(), one) != all.end();
}

using record_place = std::pair<std::uint64_t, shard_id>;  // ordered by sequence first, which is roughly the order of time
using message_place = std::pair<message_id, shard_id>;

bool fires_timer(const journal_record& r) { return !r.fired.empty() && !r.messages.empty(); }

// The state of one search, which the readers of all shards share.
struct search {
  std::span<const snapshot* const> shards;
  std::uint16_t partitions;
  const type_catalog& types;
  const tree_limits& limits;
  std::uint16_t context;
  std::uint64_t id;
  std::size_t records_left = limits.records_max, timer_records_left = limits.records_max;
  std::size_t steps = 0;  // the number of steps in the tree that is being built
  bool complete = true;
  std::map<record_place, record_ptr> beginnings = {};  // the root records of the trees that are still to be read
  // The search first follows the causes of the aggregate's records up to the root of each tree. These members keep the records and edges
  // that it finds on the way, so that it can descend along the same edges without scanning the journal.
  std::set<record_place> climbed = {};
  std::map<message_place, record_ptr> consumers = {}, timer_ends = {};

  bool can_read(shard_id shard) {
    const bool is_missing = shard < shards.size() && shards[shard] == nullptr;
    complete = complete && !is_missing;
    return shard < shards.size() && !is_missing;
  }
};

// Reads one shard's journal, and delegates to another shard's reader when a message crosses shards.
class shard_reader {
 public:
  shard_reader(search& all, shard_id shard) : all_(all), s_(*all.shards[shard]), shard_(shard), limits_(all.limits) {}

  std::optional<std::vector<causal_step>> trees() {
    std::vector<record_ptr> own;
    const bool found = walk_aggregate_events(s_, all_.types, all_.context, all_.id, [&](journal_record r) {
      if (own.size() == limits_.own_records_max) return all_.complete = false;
      own.push_back(std::make_shared<journal_record>(std::move(r)));
      return true;
    });
    if (!found) return std::nullopt;
    for (const auto& r : own)
      if (!climb(r)) break;
    return read_conversations();
  }

 private:
  // Reads the causal trees, newest first. A timer in one tree may start a later tree, which is then read too. If a limit is reached, the
  // oldest tree is dropped.
  std::vector<causal_step> read_conversations() {
    struct conversation {
      causal_step root;
      std::size_t steps;
    };
    std::map<record_place, conversation> kept;
    std::size_t steps = 0;
    while (!all_.beginnings.empty()) {
      const auto next = all_.beginnings.extract(std::prev(all_.beginnings.end()));
      all_.steps = 0;
      auto tree = shard_reader(all_, next.key().second).root(next.mapped());
      kept.emplace(next.key(), conversation{std::move(tree), all_.steps});
      steps += all_.steps;
      while (kept.size() > limits_.own_records_max || (kept.size() > 1 && steps > limits_.steps_max)) {
        const auto oldest = kept.extract(kept.begin());
        steps -= oldest.mapped().steps;
        all_.beginnings.erase(all_.beginnings.begin(), all_.beginnings.lower_bound(oldest.key()));
        all_.complete = false;
      }
    }
    std::vector<causal_step> roots;
    roots.reserve(kept.size());
    for (auto& [place, c] : kept) roots.push_back(std::move(c.root));
    return roots;
  }

  record_ptr load(std::uint64_t sequence) const { return read_record(s_, sequence, all_.types); }

  // Returns the partition's first record after sequence `after` for which `matches` is true. Only records whose body contains the bytes
  // `mark` are decoded.
  template <class Predicate>
  record_ptr find(std::uint16_t partition, std::uint64_t after, const std::string& mark, Predicate matches) {
    journal_reader log(s_, after + 1);
    std::size_t n = 0;
    while (const auto raw = log.next()) {
      if (raw->partition != partition || raw->sequence <= after) continue;
      if (n++ == limits_.search_records_max || all_.records_left == 0) {
        all_.complete = false;
        return nullptr;
      }
      --all_.records_left;
      if (raw->body.find(mark) == std::string_view::npos) continue;
      auto r = std::make_shared<journal_record>(decode_body(raw->sequence, partition, raw->body, all_.types));
      if (matches(*r)) return r;
    }
    return nullptr;
  }

  record_ptr find_consumer(const outbox_ref& ref) {
    if (const auto known = all_.consumers.find({ref.id, shard_}); known != all_.consumers.end()) return known->second;
    const auto where = ref.where.partition >= fan_out_partition ? calls_partition : ref.where.partition;
    return find(where, ref.id.sequence, bytes_of(ref.id), [&](const journal_record& r) { return contains_item(r.consumed, ref); });
  }

  bool waits(const outbox_ref& ref) const { return s_.get(table::outbox, outbox_key(ref, all_.types)).has_value(); }

  // Follows the causes of `r` upward, and stores the root record of its causal tree. Returns false if a limit was reached before the root.
  bool climb(const record_ptr& r, std::size_t height = 0) {
    if (!all_.climbed.emplace(r->sequence, shard_).second) return true;
    for (const auto& ref : r->consumed)
      if (ref.id.sequence < r->sequence) all_.consumers[{ref.id, shard_}] = r;
    for (const auto& [due_ms, id] : r->fired) all_.timer_ends[{id, shard_}] = r;
    for (const auto& timer : r->cancelled) all_.timer_ends[{timer.ref.id, shard_}] = r;
    const auto [shard, above] = cause_of(*r);
    if (above && height < limits_.causes_max) return shard_reader(all_, shard).climb(above, height + 1);
    all_.beginnings[{r->sequence, shard_}] = r;
    if (above) all_.complete = false;
    return !above;
  }

  // Returns the record that caused `r`, with its shard. The record is null if `r` is the root of its causal tree.
  std::pair<shard_id, record_ptr> cause_of(const journal_record& r) {
    if (fires_timer(r)) return {};
    if (r.coordinator)
      return {r.coordinator->shard,
              all_.can_read(r.coordinator->shard) ? shard_reader(all_, r.coordinator->shard).load(r.coordinator->sequence) : nullptr};
    if (r.causation == 0) return {};
    if (!r.dead_letters_removed.empty()) return {shard_, load(r.dead_letters_removed.front())};
    // The message that `r` consumed may have been enqueued a second time: as a fired timer, as a replayed dead letter, or on arrival from
    // another shard. `causation` then names an earlier record, while `consumed` names the later record that enqueued the message again.
    // That later record is the direct cause, so `consumed` is preferred.
    const auto consumed =
        !r.consumed.empty() && r.consumed.front().id.sequence < r.sequence ? r.consumed.front().id : message_id{r.causation, 0};
    const auto above = load(consumed.sequence);
    if (!above || !above->arrived_from) return {shard_, above};
    const auto from = *above->arrived_from;
    if (!all_.can_read(from) || consumed.index == 0 || consumed.index > above->messages.size()) return {};
    const auto sent = above->messages[consumed.index - 1].first_id;
    all_.consumers[{sent, from}] = above;
    return {from, shard_reader(all_, from).load(sent.sequence)};
  }

  causal_step timer_root(const journal_record& firing) {
    const auto& m = firing.messages.front();
    auto step = follow(m, firing.at);
    step.cause = step_cause::timer;
    step.previous_trace = firing.trace;
    if (step.state == step_state::unknown && !m.timer_name.empty() && find_timer_end(m)) step.state = step_state::cancelled;
    return step;
  }

  causal_step root(const record_ptr& r) {
    if (fires_timer(*r)) return timer_root(*r);
    if (r->consumed.empty() && !r->messages.empty() && r->messages.front().is_external_fact) {
      auto webhook = follow(r->messages.front(), r->at);
      webhook.cause = step_cause::webhook;
      return webhook;
    }
    causal_step step;
    step.subject = r->subject;
    if (r->is_asked())
      step.cause = step_cause::ask;
    else if (!r->consumed.empty())
      step.cause = step_cause::message;  // the message's sender is not in the journal, or is beyond the search limit
    expand(step, r);
    return step;
  }

  void expand(causal_step& step, const record_ptr& r) {
    ++all_.steps;
    step.record = r;
    step.shard = shard_;
    if (all_.shards.size() > 1) step.node = read_leader_at(s_, r->sequence);
    step.state = step_state::recorded;
    step.subject = r->subject;
    add_participant_steps(step, *r);
    for (const auto& m : r->messages) {
      if (all_.steps < limits_.steps_max || all_.consumers.contains({m.ref.id, shard_}))
        step.steps.push_back(follow(m, r->at));
      else
        all_.complete = false;
    }
    if (r->dead_lettered) follow_dead_letter(step, *r);
  }

  // Adds each participant's step beneath its caller, which is the step that sent the command to the participant. If the caller has no
  // record, the participant's step goes directly beneath the coordinator.
  void add_participant_steps(causal_step& step, const journal_record& coordinator) {
    std::vector<std::pair<record_ptr, causal_step>> asked;
    for (const auto& [shard, sequence] : coordinator.participant_steps)
      if (const auto r = all_.can_read(shard) ? shard_reader(all_, shard).load(sequence) : nullptr)
        asked.emplace_back(r, shard_reader(all_, shard).asked_step(r));
    const auto span_of = [](const auto& one) { return std::bit_cast<std::uint64_t>(one.first->trace.span_id); };
    const auto move_into = [&](causal_step& caller, const auto& is_child_span, const auto& self) -> void {
      std::vector<causal_step> own;
      for (auto& one : asked) {
        if (!is_child_span(one.first->caller_span)) continue;
        const std::function<bool(std::uint64_t)> is_beneath = [span = span_of(one)](std::uint64_t other) { return other == span; };
        self(one.second, is_beneath, self);
        own.push_back(std::move(one.second));
      }
      caller.steps.insert(caller.steps.begin(), std::make_move_iterator(own.begin()), std::make_move_iterator(own.end()));
    };
    const std::function<bool(std::uint64_t)> is_at_top = [&](std::uint64_t span) { return std::ranges::count(asked, span, span_of) == 0; };
    move_into(step, is_at_top, move_into);
  }

  // Builds the step of a participant. `r` is the participant's record, or its intent.
  causal_step asked_step(const record_ptr& r) {
    causal_step step;
    step.cause = step_cause::ask;
    step.subject = r->subject;
    step.shard = shard_;
    step.stored_at = r->sequence;
    r->intent ? arrive(step, r->open_ref(), r->subject) : expand(step, r);
    return step;
  }

  causal_step follow(const stored_message& m, timestamp sent) {
    causal_step step;
    step.cause = m.call ? step_cause::call : m.ref.is_call() ? step_cause::notification : step_cause::message;
    step.subject = m.to;
    if (step.cause != step_cause::notification) step.message = m.payload.type().name;
    step.queued = sent;
    step.sender = m.trace;
    step.shard = shard_;
    if (m.call || m.due_ms == 0) step.stored_at = m.ref.id.sequence;
    if (m.call) {
      follow_call(step, m);
      return step;
    }
    if (const auto to = destination_shard(m.ref.where); to && *to < all_.shards.size()) {
      step.state = step_state::waiting;
      if (!all_.can_read(*to)) {
        if (!waits(m.ref)) step.state = step_state::unknown;
        step.shard = *to;  // the message may have arrived in the unreadable shard
        step.stored_at = 0;
        return step;
      }
      auto arrived = shard_reader(all_, *to).find_arrived(m, shard_);
      if (arrived) arrived->queued = sent;
      return arrived ? *std::move(arrived) : step;
    }
    m.due_ms == 0 ? arrive(step, m.ref, m.to) : follow_timer(step, m);
    return step;
  }

  void follow_call(causal_step& step, const stored_message& m) {
    step.subject.id = 0;
    step.call = std::make_shared<stored_message>(m);
    step.state = step_state::waiting;
    if (waits(m.ref)) return;
    step.state = step_state::unknown;
    auto r = find_consumer(m.ref);
    if (!r) r = find_by_result(m);
    if (!r) return;
    expand(step, r);
    for (auto& next : step.steps)
      if (next.cause == step_cause::message) next.cause = step_cause::result;
  }

  // Finds the record that carries the result of an external call, if the journal scan has stopped before that record. The result causes a
  // later step of the calling aggregate, so this function checks the cause of each of that aggregate's later records.
  record_ptr find_by_result(const stored_message& call) {
    record_ptr found;
    (void)walk_aggregate_events(s_, all_.types, call.from.context, call.from.id, [&](const journal_record& r) {
      if (r.sequence <= call.ref.id.sequence || all_.records_left == 0) return false;
      --all_.records_left;
      if (auto cause = r.causation != 0 ? load(r.causation) : nullptr; cause && contains_item(cause->consumed, call.ref))
        found = std::move(cause);
      return found == nullptr;
    });
    return found;
  }

  // Finds out whether a timer is waiting, has fired or was cancelled. This needs a search of its own: a fired timer whose command recorded
  // no event leaves no trace in the aggregate's history.
  void follow_timer(causal_step& step, const stored_message& m) {
    step.cause = step_cause::timer;
    step.due_ms = m.due_ms;
    step.state = step_state::waiting;
    if (s_.get(table::timers, timer_key(m.due_ms, m.ref.id))) return;
    const bool is_own = m.to.context == all_.context && m.to.id == all_.id;
    const auto end = find_timer_end(m);
    if (!end) {
      step.state = m.timer_name.empty() ? step_state::fired : step_state::ended;
      if (is_own) all_.complete = false;
    } else if (fires_timer(*end)) {
      step.state = step_state::fired;
      step.next_trace = end->messages.front().trace;
      if (is_own && all_.climbed.emplace(end->sequence, shard_).second) all_.beginnings[{end->sequence, shard_}] = end;
    } else {
      step.state = step_state::cancelled;
    }
  }

  // Returns the record that fired or cancelled a timer. That record may be months later, so these searches have their own budget and cannot
  // exhaust the budget of the other searches.
  record_ptr find_timer_end(const stored_message& m) {
    const auto id = m.ref.id;
    if (const auto known = all_.timer_ends.find({id, shard_}); known != all_.timer_ends.end()) return known->second;
    const auto ends = [&](const journal_record& r) {
      return std::ranges::any_of(r.fired, [&](const auto& f) { return f.second == id; }) ||
             std::ranges::any_of(r.cancelled, [&](const auto& t) { return t.ref.id == id; });
    };
    const bool was_complete = all_.complete;
    std::swap(all_.records_left, all_.timer_records_left);
    const auto own = m.ref.where.partition;
    auto r = find(own, last_before({m.due_ms}, id.sequence), bytes_of(id), ends);
    if (!r) r = find(own, id.sequence, bytes_of(id), ends);
    std::swap(all_.records_left, all_.timer_records_left);
    all_.complete = was_complete;
    return r;
  }

  // Binary-searches the journal, from sequence `low` on, for the last record before `time`. The result is only a hint: the times of records
  // are not strictly ordered, so the search aims a little earlier.
  std::uint64_t last_before(timestamp time, std::uint64_t low) const {
    constexpr std::int64_t margin_ms = 100;
    for (auto high = read_chain_end(s_).sequence + 1; low + 1 < high;) {
      const auto middle = low + (high - low) / 2;
      journal_reader log(s_, middle);
      const auto raw = log.next();
      (raw && decode_head(raw->sequence, raw->body, all_.types).at.ms < time.ms - margin_ms ? low : high) = middle;
    }
    return low;
  }

  // The step that a message from another shard caused here; nullopt if it has not arrived yet.
  std::optional<causal_step> find_arrived(const stored_message& sent, shard_id from) {
    const auto matches = [&](const stored_message& m) { return m.first_id == sent.ref.id; };
    const auto has_it = [&](const journal_record& r) {
      return r.arrived_from == from && r.subject.context == sent.to.context && std::any_of(r.messages.begin(), r.messages.end(), matches);
    };
    const auto known = all_.consumers.find({sent.ref.id, from});
    const auto r = known != all_.consumers.end() && has_it(*known->second)
                       ? known->second
                       : find(arrivals_partition, sent.ref.id.sequence, bytes_of(sent.ref.id), has_it);
    if (!r) return std::nullopt;
    return follow(*std::find_if(r->messages.begin(), r->messages.end(), matches), r->at);
  }

  void arrive(causal_step& step, const outbox_ref& ref, const address& to) {
    if (ref.is_open_record() ? s_.get(table::outbox, open_key(ref, to.id, all_.types)).has_value() : waits(ref)) {
      step.state = step_state::waiting;
      return;
    }
    auto r = find_consumer(ref);
    if (!r && step.cause != step_cause::notification) r = find_in_history(ref, to);
    if (!r)
      step.state = step_state::unknown;
    else if (step.cause == step_cause::notification)
      // The search does not continue from this record. One record marks several unrelated notifications as delivered, and it causes no
      // further steps.
      step.record = r;
    else
      expand(step, r);
  }

  // Searches the receiver's own records for the record that consumed a message. This finds a message that waited so long that its consumer
  // lies beyond the limit of the journal scan.
  record_ptr find_in_history(const outbox_ref& ref, const address& to) {
    const auto id = to.key.empty() ? to.id : read_number(s_, table::index, unique_key(all_.types.contexts[to.context], to.key)).value_or(0);
    record_ptr found;
    (void)walk_aggregate_events(s_, all_.types, to.context, id, [&](journal_record r) {
      if (r.sequence <= ref.id.sequence || all_.records_left == 0) return false;
      --all_.records_left;
      if (contains_item(r.consumed, ref)) found = std::make_shared<journal_record>(std::move(r));
      return found == nullptr;
    });
    return found;
  }

  void follow_dead_letter(causal_step& step, const journal_record& r) {
    step.state = step_state::dead;
    if (s_.get(table::deadletters, number_key(r.sequence))) return;
    const auto removes_it = [&](const journal_record& other) { return contains_item(other.dead_letters_removed, r.sequence); };
    const auto removal = find(r.partition, r.sequence, bytes_of(r.sequence), removes_it);
    if (!removal) {
      step.state = step_state::unknown;
    } else if (!removal->messages.empty()) {
      step.state = step_state::recorded;
      auto again = follow(removal->messages.front(), removal->at);
      again.cause = step_cause::replay;
      step.steps.push_back(std::move(again));
    } else if (removal->version > 0 || removal->dead_lettered) {  // a replayed request: the removing record is the request's own step
      step.state = step_state::recorded;
      auto& again = step.steps.emplace_back();
      again.cause = step_cause::replay;
      expand(again, removal);
    } else {
      step.state = step_state::dropped;
    }
  }

  search& all_;
  const snapshot& s_;
  const shard_id shard_;
  const tree_limits& limits_;
};

}  // namespace

std::string_view name_of(step_cause c) noexcept {
  constexpr std::string_view names[] = {"request", "ask", "message", "timer", "notification", "replay", "call", "result", "webhook"};
  return names[static_cast<std::size_t>(c)];
}

std::string_view name_of(step_state s) noexcept {
  constexpr std::string_view names[] = {"recorded", "waiting", "dead", "dropped", "unknown", "cancelled", "fired", "ended"};
  return names[static_cast<std::size_t>(s)];
}

std::optional<causal_forest> read_causal_forest(std::span<const snapshot* const> shards, shard_id home, std::uint16_t partitions,
                                                const type_catalog& types, std::uint16_t context, std::uint64_t id,
                                                const tree_limits& limits) {
  search all{shards, partitions, types, limits, context, id};
  auto roots = shard_reader(all, home).trees();
  if (!roots) return std::nullopt;
  return causal_forest{std::move(*roots), all.complete};
}

}  // namespace crema::storage
