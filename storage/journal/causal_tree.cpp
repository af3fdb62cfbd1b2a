#include "storage/journal/causal_tree.hpp"

#include <algorithm>
#include <map>

#include "core/codec.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/tables/layout.hpp"
#include "storage/tables/queries.hpp"

namespace crema::storage {

namespace {

using record_ptr = std::shared_ptr<const journal_record>;
using caused_by = std::map<std::uint64_t, std::vector<causal_step>>;  // by the sequence of the record whose event made them

// Actors that belong to no partition write into the first: the call dispatchers, and arrivals from other shards.
constexpr std::uint16_t calls_partition = 0, arrivals_partition = 0;

// The bytes of a name within a record's body. Where they do not occur, the record need not be decoded.
std::string bytes_of(std::uint64_t sequence) {
  std::string out;
  wire::put_varint(out, sequence);
  return out;
}
std::string bytes_of(const message_id& id) { return bytes_of(id.sequence) + bytes_of(id.index); }

template <class T>
bool holds(const std::vector<T>& all, const T& one) {
  return std::find(all.begin(), all.end(), one) != all.end();
}

// What the readers of all shards share.
struct search {
  std::span<const snapshot* const> shards;
  std::uint16_t partitions;
  const type_catalog& types;
  const tree_limits& limits;
  std::size_t records_left, steps = 0;
  bool complete = true;
};

// Reads one shard's journal, and delegates to another shard's reader when a message crosses shards.
class shard_reader {
 public:
  shard_reader(search& all, shard_id shard) : all_(all), s_(*all.shards[shard]), shard_(shard), limits_(all.limits) {}

  std::optional<std::vector<causal_step>> trees_of(std::uint16_t context, std::uint64_t id) {
    std::vector<record_ptr> own;
    const bool found = walk_aggregate_events(s_, all_.types, context, id, [&](journal_record r) {
      if (own.size() == limits_.own_records_max) return all_.complete = false;
      own.push_back(std::make_shared<journal_record>(std::move(r)));
      return true;
    });
    if (!found) return std::nullopt;
    std::map<std::pair<std::uint64_t, shard_id>, record_ptr> beginnings;
    for (const auto& r : own) {
      const auto [shard, begun] = beginning_of(r);
      beginnings.emplace(std::pair(begun->sequence, shard), begun);
    }
    std::vector<causal_step> roots;
    roots.reserve(beginnings.size());
    for (const auto& [place, r] : beginnings) roots.push_back(shard_reader(all_, place.second).root(r));
    return roots;
  }

 private:
  record_ptr load(std::uint64_t sequence) const { return read_record(s_, sequence, all_.types); }

  // The first record of the partition behind `after` that `is_it`; `mark` is part of its body.
  template <class IsIt>
  record_ptr find(std::uint16_t partition, std::uint64_t after, const std::string& mark, IsIt is_it) {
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
      if (is_it(*r)) return r;
    }
    return nullptr;
  }

  record_ptr find_consumer(const outbox_ref& ref) {
    const auto where = ref.where.partition >= sweep_partition ? calls_partition : ref.where.partition;
    return find(where, ref.id.sequence, bytes_of(ref.id), [&](const journal_record& r) { return holds(r.consumed, ref); });
  }

  record_ptr find_confirmer(const journal_record& held) {
    const auto ref = held.hold_ref();
    const auto confirms = [&](const journal_record& r) { return holds(r.confirmed, ref); };
    const auto home = partition_of(held.correlation, all_.partitions, static_cast<shard_id>(all_.shards.size()));
    if (auto r = find(home, held.sequence, bytes_of(ref.id), confirms)) return r;
    return home == held.partition ? nullptr : find(held.partition, held.sequence, bytes_of(ref.id), confirms);
  }

  bool waits(const outbox_ref& ref) const { return s_.get(table::outbox, outbox_key(ref, all_.types)).has_value(); }

  std::pair<shard_id, record_ptr> beginning_of(record_ptr r, std::size_t climbed = 0) {
    for (; climbed < limits_.steps_max; ++climbed) {
      record_ptr above;
      if (r->held && !waits(r->hold_ref())) above = find_confirmer(*r);
      if (!r->held && r->causation != 0) above = load(r->causation);
      if (!above) return {shard_, r};
      if (const auto from = above->arrived_from) {
        const auto index = r->consumed.empty() ? 0 : r->consumed.front().id.index;
        if (*from >= all_.shards.size() || index == 0 || index > above->messages.size()) return {shard_, r};
        shard_reader there(all_, *from);
        auto sender = there.load(above->messages[index - 1].first_id.sequence);
        return sender ? there.beginning_of(std::move(sender), climbed + 1) : std::pair(shard_, r);
      }
      r = std::move(above);
    }
    all_.complete = false;
    return {shard_, r};
  }

  causal_step root(const record_ptr& r) {
    if (r->consumed.empty() && !r->messages.empty() && r->messages.front().is_external_fact) {
      auto webhook = follow(r->messages.front(), r->at);
      webhook.cause = step_cause::webhook;
      return webhook;
    }
    causal_step step;
    step.subject = r->subject;
    if (r->held)
      step.cause = step_cause::ask;
    else if (!r->consumed.empty())
      step.cause = step_cause::message;  // whose sender is not in the journal any more
    expand(step, r);
    if (r->held) add_undo(step, *r);
    return step;
  }

  void expand(causal_step& step, const record_ptr& r) {
    if (all_.steps >= limits_.steps_max) {
      all_.complete = false;
      return;
    }
    caused_by caused;
    for (const auto& m : r->messages) caused[m.causation].push_back(follow(m, r->at));
    receive_batch(step, r, caused);
    // Messages of a partner whose record was not found become children of this step.
    for (auto& [sequence, steps] : caused) std::move(steps.begin(), steps.end(), std::back_inserter(step.steps));
    if (r->dead_lettered) follow_dead_letter(step, *r);
  }

  // The record, the partners' steps that it confirmed, and what each of these caused: all of it was sent with this record.
  void receive_batch(causal_step& step, const record_ptr& r, caused_by& caused) {
    ++all_.steps;
    step.record = r;
    step.shard = shard_;
    step.state = step_state::recorded;
    step.subject = r->subject;
    for (const auto& ref : r->confirmed) {
      const auto partner = load(ref.id.sequence);
      if (!partner) continue;
      auto& asked = step.steps.emplace_back();
      asked.cause = step_cause::ask;
      receive_batch(asked, partner, caused);
    }
    const auto own = caused.find(r->sequence);
    if (own == caused.end()) return;
    std::move(own->second.begin(), own->second.end(), std::back_inserter(step.steps));
    caused.erase(own);
  }

  causal_step follow(const stored_message& m, timestamp sent) {
    causal_step step;
    step.cause = m.call ? step_cause::call : m.ref.where.partition == call_partition ? step_cause::notification : step_cause::message;
    step.subject = m.to;
    if (step.cause != step_cause::notification) step.message = m.payload.type().name;
    step.queued = sent;
    step.sender = m.trace;
    step.shard = shard_;
    if (m.call) {
      follow_call(step, m);
      return step;
    }
    if (const auto to = destination_shard(m.ref.where); to && *to < all_.shards.size()) {
      step.state = step_state::waiting;
      auto arrived = shard_reader(all_, *to).find_arrived(m, shard_);
      if (arrived) arrived->queued = sent;
      return arrived ? *std::move(arrived) : step;
    }
    if (m.due_ms == 0) {
      arrive(step, m.ref, m.to);
      return step;
    }
    step.cause = step_cause::timer;
    step.due_ms = m.due_ms;
    if (!m.timer_name.empty()) return follow_named_timer(std::move(step), m);
    const auto fired = find(m.ref.where.partition, m.ref.id.sequence, bytes_of(m.ref.id), [&](const journal_record& r) {
      return std::any_of(r.fired.begin(), r.fired.end(), [&](const auto& f) { return f.second == m.ref.id; });
    });
    if (fired && !fired->messages.empty()) {
      step.queued = fired->at;
      arrive(step, fired->messages.front().ref, m.to);
    } else {
      const bool not_due = s_.get(table::timers, timer_key(m.due_ms, m.ref.id)).has_value();
      step.state = not_due ? step_state::waiting : step_state::unknown;
    }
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

  // For a call whose record lies beyond the search limit: finds it as the cause of one of the caller's records.
  record_ptr find_by_result(const stored_message& call) {
    record_ptr found;
    (void)walk_aggregate_events(s_, all_.types, call.from.context, call.from.id, [&](const journal_record& r) {
      if (r.sequence <= call.ref.id.sequence || all_.records_left == 0) return false;
      --all_.records_left;
      if (auto cause = r.causation != 0 ? load(r.causation) : nullptr; cause && holds(cause->consumed, call.ref)) found = std::move(cause);
      return found == nullptr;
    });
    return found;
  }

  // It is cancelled by its aggregate, or by a caller: probably by the one with which its conversation began.
  causal_step follow_named_timer(causal_step step, const stored_message& m) {
    step.state = step_state::waiting;
    if (s_.get(table::timers, timer_key(m.due_ms, m.ref.id))) return step;
    const auto find_end = [&](const message_id& id) {
      const auto ends = [&](const journal_record& r) {
        return std::ranges::any_of(r.fired, [&](const auto& f) { return f.second == id; }) ||
               std::ranges::any_of(r.cancelled, [&](const auto& t) { return t.ref.id == id; });
      };
      const auto r = find(m.ref.where.partition, id.sequence, bytes_of(id), ends);
      return r ? r
               : find(partition_of(m.correlation, all_.partitions, static_cast<shard_id>(all_.shards.size())), id.sequence, bytes_of(id),
                      ends);
    };
    const auto end = find_end(m.ref.id);
    step.state = end ? step_state::cancelled : step_state::unknown;
    if (!end || end->fired.empty()) return step;
    step.queued = end->at;
    arrive(step, end->messages.front().ref, m.to);
    if (step.state == step_state::unknown && find_end(end->messages.front().ref.id)) step.state = step_state::cancelled;
    return step;
  }

  // The step that a message from another shard caused here; nullopt if it has not arrived yet.
  std::optional<causal_step> find_arrived(const stored_message& sent, shard_id from) {
    const auto is_it = [&](const stored_message& m) { return m.first_id == sent.ref.id; };
    const auto has_it = [&](const journal_record& r) {
      return r.arrived_from == from && r.subject.context == sent.to.context && std::any_of(r.messages.begin(), r.messages.end(), is_it);
    };
    const auto r = find(arrivals_partition, sent.ref.id.sequence, bytes_of(sent.ref.id), has_it);
    if (!r) return std::nullopt;
    return follow(*std::find_if(r->messages.begin(), r->messages.end(), is_it), r->at);
  }

  void arrive(causal_step& step, const outbox_ref& ref, const address& to) {
    if (waits(ref)) {
      step.state = step_state::waiting;
      return;
    }
    auto r = find_consumer(ref);
    if (!r && step.cause != step_cause::notification) r = find_in_history(ref, to);
    if (!r)
      step.state = step_state::unknown;
    else if (step.cause == step_cause::notification)
      step.record = r;  // of the notifier, with others' notifications: nothing follows from it
    else
      expand(step, r);
  }

  // A message that waited for so long that its consumer lies beyond the search.
  record_ptr find_in_history(const outbox_ref& ref, const address& to) {
    const auto id = to.key.empty() ? to.id : read_number(s_, table::index, unique_key(all_.types.contexts[to.context], to.key)).value_or(0);
    record_ptr found;
    (void)walk_aggregate_events(s_, all_.types, to.context, id, [&](journal_record r) {
      if (r.sequence <= ref.id.sequence || all_.records_left == 0) return false;
      --all_.records_left;
      if (holds(r.consumed, ref)) found = std::make_shared<journal_record>(std::move(r));
      return found == nullptr;
    });
    return found;
  }

  // A step that no caller's record confirmed. While its hold is in the outbox, the caller may still do so.
  void add_undo(causal_step& step, const journal_record& held) {
    if (waits(held.hold_ref())) return;
    causal_step undo;
    undo.cause = step_cause::undo;
    undo.subject = held.subject;
    if (held.held->undo) undo.message = held.held->undo.type().name;
    undo.queued = held.at;
    undo.sender = held.held->trace;
    undo.shard = shard_;
    arrive(undo, held.hold_ref(), held.subject);
    step.undone = undo.state != step_state::unknown;
    step.steps.push_back(std::move(undo));
  }

  void follow_dead_letter(causal_step& step, const journal_record& r) {
    step.state = step_state::dead;
    if (s_.get(table::deadletters, number_key(r.sequence))) return;
    const auto removes_it = [&](const journal_record& other) { return holds(other.dead_letters_removed, r.sequence); };
    const auto removal = find(r.partition, r.sequence, bytes_of(r.sequence), removes_it);
    if (!removal) {
      step.state = step_state::unknown;
    } else if (!removal->messages.empty()) {
      step.state = step_state::recorded;
      auto again = follow(removal->messages.front(), removal->at);
      again.cause = step_cause::replay;
      step.steps.push_back(std::move(again));
    } else if (removal->version > 0 || removal->dead_lettered) {  // a request that was sent again: the record is its own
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
  constexpr std::string_view names[] = {"request",      "ask",    "message", "timer",  "undo",
                                        "notification", "replay", "call",    "result", "webhook"};
  return names[static_cast<std::size_t>(c)];
}

std::string_view name_of(step_state s) noexcept {
  constexpr std::string_view names[] = {"recorded", "waiting", "dead", "dropped", "unknown", "cancelled"};
  return names[static_cast<std::size_t>(s)];
}

std::optional<causal_forest> read_causal_forest(std::span<const snapshot* const> shards, shard_id home, std::uint16_t partitions,
                                                const type_catalog& types, std::uint16_t context, std::uint64_t id,
                                                const tree_limits& limits) {
  search all{shards, partitions, types, limits, limits.records_max};
  auto roots = shard_reader(all, home).trees_of(context, id);
  if (!roots) return std::nullopt;
  return causal_forest{std::move(*roots), all.complete};
}

}  // namespace crema::storage
