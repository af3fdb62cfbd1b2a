#include "recovery/restore/redistribution.hpp"

#include <algorithm>
#include <deque>
#include <map>
#include <numeric>
#include <optional>
#include <span>
#include <tuple>
#include <utility>
#include <vector>

#include "core/encoding/codec.hpp"
#include "storage/layout/fan_out_cursor.hpp"
#include "storage/layout/layout.hpp"
#include "storage/maintenance/spill_memory.hpp"
#include "storage/store.hpp"

namespace crema::recovery {

namespace {

// Whether the record belongs to no aggregate. The runtime writes such records itself, for example for messages between shards, results of
// external calls, and schedules.
bool has_no_subject(const storage::journal_record& r) noexcept { return r.subject.id == 0 && r.subject.key.empty(); }

// Returns the record's first timer or call, or null. A timer and the result of a call return to their sender, so the sender needs a shard
// even if it has no events.
const storage::stored_message* timer_or_call_in(const storage::journal_record& r) noexcept {
  const auto& all = r.intent ? r.intent->effects : r.messages;
  const auto at =
      std::ranges::find_if(all, [&](const storage::stored_message& m) { return m.due_ms > 0 || (m.call && m.from == r.subject); });
  return at == all.end() ? nullptr : &*at;
}

// Whether the record can be dropped, because it changes nothing. This includes a record that has only an idempotency key. Such a record is
// a copy that an earlier redistribution has made, and the original record still provides the key.
bool has_no_effect(const storage::journal_record& r) noexcept {
  return r.events.empty() && r.messages.empty() && r.consumed.empty() && r.participant_steps.empty() && r.fired.empty() && !r.intent &&
         !r.coordinator && !r.writes_row() && !r.dead_lettered && r.dead_letters_removed.empty() && r.cancelled.empty() && !r.scheduled;
}

// A record may list one of its own messages as consumed, if the receiver in another shard has already handled that message. This function
// updates that entry to name the message's new outbox queue.
void point_at_own_messages(storage::journal_record& r) {
  for (auto& c : r.consumed)
    if (c.id.sequence == r.sequence && c.id.index > 0) c.where = r.messages[c.id.index - 1].ref.where;
}

storage::outbox_queue queue_of(const storage::stored_message& m, std::uint16_t partitions, shard_id shards) {
  return {m.to.context, m.is_outbound() ? storage::call_partition : partition_of(m.to, partitions, shards)};
}

// Tracks the unfinished fan-outs (commands to all aggregates that a query finds). A fan-out covers the aggregates of one old shard, which
// may move to any new shard. So the old fan-out messages are marked as consumed. At the end, each unfinished fan-out is sent again to all
// new shards, starting at the earliest page that any old shard had not finished.
class open_fan_outs {
 public:
  void extract_from(storage::journal_record& r, shard_id shard) {
    std::erase_if(r.consumed, [&](const storage::outbox_ref& c) { return open_.erase({shard, c.id}) > 0; });
    for (auto& m : r.messages) {
      if (!m.fan_out_cursor || std::ranges::find(r.consumed, m.ref) != r.consumed.end()) continue;
      m.ref.where = {m.to.context, storage::fan_out_partition};
      open_.emplace(std::pair(shard, m.ref.id), m);
      r.consumed.push_back(m.ref);
    }
  }

  storage::journal_record unfinished(const system_declaration& system, shard_position in, std::uint64_t sequence, timestamp at) const {
    storage::journal_record r;
    r.sequence = sequence;
    r.at = at;
    for (auto [place, m] : open_) {
      if (!system.contexts[m.to.context].microservice.shards(in.shards).contains(in.shard)) continue;
      const auto same =
          std::ranges::find_if(r.messages, [&, &fan_out = m](const auto& other) { return origin_of(other) == origin_of(fan_out); });
      m.ref.id = {sequence, static_cast<std::uint32_t>(r.messages.size() + 1)};
      m.causation = sequence;
      m.first_id = {};
      if (same == r.messages.end())
        r.messages.push_back(std::move(m));
      else if (*m.fan_out_cursor < *same->fan_out_cursor)
        same->fan_out_cursor = m.fan_out_cursor;
    }
    return r;
  }

 private:
  static std::string origin_of(const storage::stored_message& m) {
    auto bytes = storage::number_key(m.to.context).append(storage::as_bytes(m.trace.span_id)).append(m.payload.type().name);
    bytes.append(*m.fan_out_cursor, 0, storage::fan_out_hash_bytes);
    encode_fields(m.payload.type(), m.payload.data(), bytes);
    return bytes;
  }

  std::map<std::pair<shard_id, storage::message_id>, storage::stored_message> open_;
};

// Receives the records of all shards in the order of their events, and groups them into transactions. It emits each coordinator's record
// together with the other steps of its transaction. An intent (a participant's provisional change) is emitted as a step if its coordinator
// has committed it, and is left out otherwise. So every prefix of the output contains only whole transactions.
class transaction_assembler {
 public:
  using transaction = std::vector<storage::journal_record>;  // the coordinator comes first
  explicit transaction_assembler(std::function<void(transaction)> emit_record) : emit_(std::move(emit_record)) {}

  void handle(storage::journal_record r) {
    const storage::record_ref place{r.shard, r.sequence};
    for (const auto& c : r.consumed)
      if (c.is_open_record()) undecided_.erase({r.shard, c.id.sequence});
    if (r.intent && r.intent->transaction) return void(undecided_.emplace(place, std::move(r)));
    if (const auto owner = expected_steps_.extract(place)) {
      owner.mapped()->records.push_back(std::move(r));
      --owner.mapped()->missing;
    } else {
      begin_transaction(std::move(r));
    }
    for (; !waiting_.empty() && waiting_.front().missing == 0; waiting_.pop_front()) emit_(std::move(waiting_.front().records));
  }

  /// Call this after the last record. It emits the incomplete transactions, which exist only if the data have lost records.
  void finish() {
    for (auto& c : std::exchange(waiting_, {})) emit_(std::move(c.records));
  }

 private:
  struct open_transaction {
    transaction records;
    std::size_t missing = 0;
  };

  void begin_transaction(storage::journal_record coordinator) {
    auto& c = waiting_.emplace_back();
    const auto sequence = coordinator.sequence;
    for (const auto participants = std::exchange(c.records.emplace_back(std::move(coordinator)).participant_steps, {});
         const auto& participant : participants) {
      if (auto found = undecided_.extract(participant)) {
        c.records.emplace_back(std::move(found.mapped())).intent->transaction.reset();
      } else if (participant.sequence > sequence) {
        expected_steps_.emplace(participant, &c);
        ++c.missing;
      }
    }
  }

  const std::function<void(transaction)> emit_;
  std::deque<open_transaction> waiting_;
  std::map<storage::record_ref, open_transaction*> expected_steps_;
  std::map<storage::record_ref, storage::journal_record> undecided_;
};

// Merges the transactions from transaction_assembler into one journal, and gives their records new sequences.
class shard_merger {
 public:
  using result_callback = std::function<void(storage::journal_record)>;
  shard_merger(shard_id shards, std::uint16_t partitions) : partitions_(partitions), places_(shards, memory_.resource()) {}

  void handle(transaction_assembler::transaction records, const result_callback& emit_record) {
    auto& coordinator = records.front();
    coordinator.commit_decision.reset();
    auto sequence = next_ + coordinator.width();
    for (auto& participant : std::span(records).subspan(1)) {
      participant.coordinator = {coordinator.shard, coordinator.sequence};
      coordinator.participant_steps.push_back({0, std::exchange(sequence, sequence + participant.width())});
    }
    for (auto& r : records) {
      // Drop the references to the participants. They point at intents, which the new journals do not contain.
      r.participants.clear();
      handle(std::move(r), emit_record);
    }
  }

  void handle(storage::journal_record r, const result_callback& emit_record) {
    const auto from = std::exchange(r.shard, 0);
    last_ = r.at;
    // This record stores messages that arrived from another shard. They are no longer in transit, and the senders' records become this
    // record's causes.
    if (r.arrived_from) {
      auto& sent = in_transit_[{*r.arrived_from, from, r.subject.context}];
      while (!sent.empty() && sent.front().before <= r.messages.back().first_id) sent.pop_front();
      for (const auto& m : r.messages) r.causes.push_back({*r.arrived_from, m.first_id.sequence});
    }
    if (const auto to = r.consumed.empty() || r.messages.empty() ? std::nullopt : destination_shard(r.consumed.front().where)) {
      // A recovery has given new ids to the last messages of this queue, so drop their old copies.
      auto& sent = in_transit_[{from, *to, r.subject.context}];
      while (!sent.empty() && sent.back().before >= r.consumed.front().id) sent.pop_back();
    }
    std::erase_if(r.consumed, [&](const storage::outbox_ref& c) {
      return c.is_open_record() ? !intents_.contains({from, c.id.sequence}) : destination_shard(c.where).has_value();
    });
    if (has_no_effect(r)) return;
    if (!has_no_subject(r)) r.partition = partition_of(r.subject, partitions_);
    r.intent ? void(intents_[{from, r.sequence}] = next_) : places_[from].push_back({r.sequence, next_});
    r.sequence = next_;
    next_ += r.width();
    const auto now = [&](std::uint64_t& sequence) { sequence = find(from, sequence); };

    now(r.previous);
    now(r.causation);
    for (auto& c : r.consumed) {
      if (!c.is_call()) c.where.partition = r.partition;
      c.id.sequence = c.is_open_record() ? intents_.extract({from, c.id.sequence}).mapped() : find(from, c.id.sequence);
    }
    for (auto& cause : r.causes) cause = {0, find(cause.shard, cause.sequence)};
    std::erase(r.causes, storage::record_ref{});
    if (r.coordinator) r.coordinator = {0, find(r.coordinator->shard, r.coordinator->sequence)};
    if (r.coordinator == storage::record_ref{}) r.coordinator.reset();
    for (auto& [due, id] : r.fired) now(id.sequence);
    for (auto& timer : r.cancelled) {
      timer.ref.where = timers_.at({from, timer.ref.id});
      timers_.erase({from, timer.ref.id});
      now(timer.ref.id.sequence);
    }
    for (auto& id : r.dead_letters_removed) now(id);
    const auto move = [&](storage::stored_message& m) {
      // A message to a person keeps its id, by which duplicates are detected.
      if (m.is_outbound() && destination_shard(m.ref.where)) m.first_id = m.ref.id;
      m.ref.where = queue_of(m, partitions_, 1);
      now(m.ref.id.sequence);
      now(m.causation);
      if (r.arrived_from && !m.is_outbound())
        m.first_id = {};
      else if (m.first_timeline == 0)
        now(m.first_id.sequence);
    };
    for (auto& m : r.messages) {
      const auto to = destination_shard(m.ref.where);
      const auto before = m.ref.id;
      move(m);
      if (!m.timer_name.empty()) timers_[{from, before}] = m.ref.where;
      if (!to) continue;
      in_transit_[{from, *to, m.to.context}].push_back({before, m});
      r.consumed.push_back(m.ref);
    }
    if (r.intent)
      for (auto& m : r.intent->effects) move(m);
    if (r.dead_lettered) move(r.dead_lettered->message);
    r.arrived_from.reset();
    point_at_own_messages(r);
    emit_record(std::move(r));
  }

  // Call this after the last record. It emits the messages that were still in transit between shards.
  void finish(const result_callback& emit_record) {
    for (auto& [route, sent] : in_transit_) {
      if (sent.empty()) continue;
      storage::journal_record r;
      r.sequence = next_++;
      r.at = last_;
      r.subject.context = std::get<2>(route);
      for (auto& m : sent) {
        r.causes.push_back({0, m.what.ref.id.sequence});
        m.what.ref.id = {r.sequence, static_cast<std::uint32_t>(r.messages.size() + 1)};
        r.messages.push_back(std::move(m.what));
      }
      emit_record(std::move(r));
    }
  }

 private:
  struct place {
    std::uint64_t before = 0, now = 0;  // a record's old and new sequence
  };
  struct sent_message {
    storage::message_id before;
    storage::stored_message what;
  };

  // Returns the new sequence of an old record, or 0 if the record was left out.
  std::uint64_t find(shard_id in, std::uint64_t sequence) const {
    const auto& all = places_[in];
    const auto at = std::lower_bound(all.begin(), all.end(), sequence, [](const place& p, std::uint64_t s) { return p.before < s; });
    return at != all.end() && at->before == sequence ? at->now : 0;
  }

  const std::uint16_t partitions_;
  storage::spill_memory memory_;
  // For each old shard, the old and new sequences of its records, in order.
  std::pmr::vector<std::pmr::deque<place>> places_;
  // The messages in transit, by sending shard, receiving shard and context.
  std::map<std::tuple<shard_id, shard_id, std::uint16_t>, std::deque<sent_message>> in_transit_;
  // The new outbox queue of each named timer.
  std::pmr::map<std::pair<shard_id, storage::message_id>, storage::outbox_queue> timers_{memory_.resource()};
  // Maps the old shard and sequence of each intent that no later record has completed yet to the intent's new sequence.
  std::map<storage::record_ref, std::uint64_t> intents_;
  std::uint64_t next_ = 1;
  timestamp last_;
};

// A family is a set of contexts whose aggregates share their ids, and therefore their shards: for example an order, its payment and its
// drink. Returns, for each context, the first context of its family.
//
// Two contexts are in one family if an aggregate sends a command to the aggregate with the same id in the other context. A policy addresses
// its command in that way by default. An ask (a command within a transaction) counts too, if the receiving context allocates no ids of its
// own.
std::vector<std::uint16_t> families_of(const system_declaration& system) {
  std::vector<std::uint16_t> first(system.contexts.size());
  std::iota(first.begin(), first.end(), std::uint16_t{0});
  const auto join = [&](const context_declaration& sender, const context_declaration& receiver) {
    const auto a = first[sender.index], b = first[receiver.index];
    if (!receiver.key_of) std::replace(first.begin(), first.end(), std::max(a, b), std::min(a, b));
  };
  for (const auto& p : system.policies)
    if (!p.to && !system.contexts[p.receiver].creates_child(*p.command)) join(*system.recorder_of(*p.event), system.contexts[p.receiver]);
  const auto creates = [](const verb_declaration& v) { return v.on == verb::create; };
  for (const auto& c : system.contexts)
    for (const auto* const command : c.asks)
      if (const auto& participant = *system.receiver_of(*command); std::ranges::none_of(participant.resource->verbs, creates))
        join(c, participant);
  return first;
}

// Splits the merged journal into the new shards. It needs two preparatory passes over all records: first place(), then assign_shard(). A
// third pass emits the records, which keep their sequences.
class shard_splitter {
 public:
  shard_splitter(const system_declaration& system, shard_id shards, std::uint16_t partitions)
      : system_(system), shards_(shards), partitions_(partitions), families_(families_of(system)), shard_map_(system.contexts.size()) {}

  // The first pass over the records. If a context declares a placement (a field that selects the shard), an aggregate's shard follows from
  // its first event, or from the dead letter that would create it. A child aggregate gets its parent's shard later, in assign_shard().
  void place(const storage::journal_record& r) {
    const auto& context = system_.contexts[r.subject.context];
    if (is_dead_creation(r) && !context.key_of)
      remember(r.subject, context.shard_for(0, r.dead_lettered->message.payload, shards_).value_or(shard_of(r.subject, r.subject.id)));
    if (r.decided_events().empty() || context.parent || (!context.key_of && !context.placement_hash) || known_home(r.subject)) return;
    if (!context.placement_hash) return remember(r.subject, shard_of(r.subject, crema::placement_hash(r.subject.key)));
    auto state = context.state->make();
    storage::fold(context, state.get(), r.decided_events());
    const auto home = context.placement_hash(value(*context.state, std::move(state)));
    if (!home)
      throw storage::storage_error(
          storage::storage_errc::unsupported,
          "The state of '" + context.name +
              "' lacks the field that determines an aggregate's shard, so its data cannot be divided among shards.");
    remember(r.subject, shard_of(r.subject, *home));
  }

  void assign_shard(const storage::journal_record& r) {
    note here;
    if (!has_no_subject(r)) {
      here = {static_cast<std::uint8_t>(placement_hash(r)), partition_of(r.subject, partitions_, shards_)};
      if (!r.decided_events().empty() || (timer_or_call_in(r) != nullptr && r.subject.key.empty())) remember(r.subject, here.home);
      remember_key(r, here.home);
    } else if (!r.dead_letters_removed.empty()) {
      here.home = notes_[r.dead_letters_removed.front()].home;
    } else if (r.dead_lettered && r.consumed.empty()) {  // the message was for an aggregate that does not exist
      here.home = static_cast<std::uint8_t>(placement_hash(r.dead_lettered->message, 0));
    } else if (r.dead_lettered) {  // the dead letter is a call
      here.home = home_of(r.consumed.front().id);
    }
    notes_.resize(r.sequence + 1);
    notes_[r.sequence] = here;
    for (const auto& m : r.messages) {
      waiting_.insert(m.ref.id);
      if (!m.timer_name.empty()) timers_[m.ref.id] = queue_here(m);
      if (system_.contexts[m.to.context].creates_child(m.payload.type()))
        if (const auto of_parent = known_home(m.from)) remember(m.to, beside(m.to, *of_parent));
    }
    for (const auto& timer : r.cancelled) waiting_.erase(timer.ref.id);
    for (const auto& c : r.consumed) {
      waiting_.erase(c.id);
      if (here.home != everywhere && home_of(c.id) != here.home) consumed_in_.emplace(c.id, here.home);
    }
  }

  void handle(storage::journal_record r, const record_consumer& emit_record) {
    std::erase_if(r.causes, [&](const storage::record_ref& c) { return notes_[c.sequence].home == everywhere; });
    for (auto* const refs : {&r.causes, &r.participant_steps})
      for (auto& ref : *refs) ref.shard = notes_.at(ref.sequence).home;
    if (r.coordinator) r.coordinator->shard = notes_[r.coordinator->sequence].home;
    if (has_no_subject(r) && !r.dead_lettered && r.dead_letters_removed.empty()) return split_without_subject(r, emit_record);
    const auto home = notes_[r.sequence].home;
    const auto is_elsewhere = [home](std::uint8_t other) { return other != home && other != everywhere; };
    const auto is_here = [&](std::uint64_t sequence) { return sequence < notes_.size() && !is_elsewhere(notes_[sequence].home); };
    r.partition = notes_[r.sequence].partition;
    if (!is_here(r.causation)) r.causation = 0;
    for (auto& c : r.consumed)
      if (!c.is_call()) c.where.partition = r.partition;
    std::erase_if(r.consumed, [&](const storage::outbox_ref& c) {
      if (!is_elsewhere(home_of(c.id))) return false;
      r.causes.push_back({home_of(c.id), c.id.sequence});
      return true;
    });
    for (auto& timer : r.cancelled) timer.ref.where = timers_.at(timer.ref.id);
    for (auto& m : r.messages) {
      const auto to = placement_hash(m, home);
      m.ref.where = queue_here(m);
      if (!is_here(m.causation)) m.causation = r.sequence;
      if (consumed_in_.contains(m.ref.id)) r.consumed.push_back(m.ref);
      if (to != home && waiting_.contains(m.ref.id)) m.ref.where = storage::queue_to_shard(m.to.context, to);
    }
    if (r.intent)
      for (auto& m : r.intent->effects) m.ref.where = queue_here(m);
    if (r.dead_lettered) r.dead_lettered->message.ref.where = queue_here(r.dead_lettered->message);
    point_at_own_messages(r);
    if (r.has_key_without_row()) copy_key(r, home, emit_record);
    emit_record(std::move(r), home);
  }

  // Returns the new shard of each id. This includes aggregates that do not exist yet: a future payment, for example, is assigned the shard
  // of the order with the same id.
  storage::restored_placement shard_maps() const {
    storage::restored_placement all{shard_map_, keys_};
    for (std::uint16_t context = 0; context < static_cast<std::uint16_t>(shard_map_.size()); ++context) {
      auto& own = all.ids[context];
      for (std::size_t other = 0; other < shard_map_.size(); ++other)
        if (families_[other] == families_[context]) own.resize(std::max(own.size(), shard_map_[other].size()));
      for (std::uint64_t id = 1; id < own.size(); ++id)
        if (const auto home = family_home({context, id, {}})) own[id] = static_cast<std::uint8_t>(*home + 1);
    }
    return all;
  }

 private:
  // Marks a record without a single shard: each shard gets the part that it needs.
  static constexpr std::uint8_t everywhere = 0xFF;
  // The largest id that the shard map, an array indexed by id, can hold. A larger id comes from a policy, for example as a hash, so its
  // shard must be computed from the id itself.
  static constexpr std::uint64_t counted_max = std::uint64_t{1} << 31U;
  struct note {
    std::uint8_t home = everywhere;
    std::uint16_t partition = 0;
  };

  shard_id shard_of(const storage::address& a, std::uint64_t home) const {
    return system_.contexts[a.context].microservice.shards(shards_).of(home);
  }
  // Returns the shard for the aggregate `a`, which should stay with another aggregate in the shard `other`. That shard may belong to a
  // different microservice, so the result is the corresponding shard of the microservice of `a`.
  shard_id beside(const storage::address& a, shard_id other) const {
    return system_.contexts[a.context].microservice.corresponding_shard({other, shards_});
  }

  std::uint8_t home_of(const storage::message_id& id) const { return notes_[id.sequence].home; }

  // Returns the new shard of the aggregate that the record belongs to.
  shard_id placement_hash(const storage::journal_record& r) const {
    if (!r.dead_letters_removed.empty() && r.events.empty()) return notes_[r.dead_letters_removed.front()].home;
    if (const auto known = known_home(r.subject)) return *known;
    if (!r.consumed.empty() && r.consumed.front().is_open_record()) return home_of(r.consumed.front().id);
    const auto by_id = shard_of(r.subject, r.subject.id);
    // A dead letter is replayed in the shard that stores it.
    if (r.dead_lettered) return placement_hash(r.dead_lettered->message, by_id);
    if (const auto* const m = timer_or_call_in(r); m != nullptr && !r.subject.key.empty()) return home_by_key(*m);
    if (r.has_key_without_row() && timer_or_call_in(r) == nullptr) return shard_of_retry(r);
    if (const auto of_family = family_home(r.subject)) return *of_family;
    return r.correlation == r.subject ? by_id : beside(r.subject, known_home(r.correlation).value_or(by_id));
  }

  // Returns the shard that would receive a retry of a request that created no aggregate. If a field of the command selects the shard,
  // copy_key() is used instead.
  shard_id shard_of_retry(const storage::journal_record& r) const {
    if (!r.subject.key.empty()) return shard_of(r.subject, crema::placement_hash(r.subject.key));
    return storage::shard_of_key(*r.idempotency, system_.contexts[r.subject.context].microservice.shards(shards_));
  }

  // Returns the shard of a keyed aggregate that has a timer or a call, but no events. Timers and calls stay in their sender's shard.
  shard_id home_by_key(const storage::stored_message& sent) const {
    const auto& context = system_.contexts[sent.from.context];
    const auto placed = context.placement_hash ? context.placement_hash(sent.payload) : std::nullopt;
    return shard_of(sent.from, placed.value_or(crema::placement_hash(sent.from.key)));
  }

  // Returns the new shard of a message's receiver.
  shard_id placement_hash(const storage::stored_message& m, shard_id sender) const {
    if (m.due_ms > 0 || !m.timer_name.empty() || m.fan_out_cursor || m.ref.is_call()) return sender;
    if (const auto known = family_home(m.to)) return *known;
    return system_.contexts[m.to.context].shard_for(m.to.id, m.payload, shards_).value_or(beside(m.to, sender));
  }

  std::optional<shard_id> known_home(const storage::address& a) const {
    const auto& context = system_.contexts[a.context];
    if (a.id > counted_max && !context.key_of && !context.placement_hash) return shard_of(a, a.id);
    const auto& all = shard_map_[a.context];
    return a.id < all.size() && all[a.id] != 0 ? std::optional<shard_id>(all[a.id] - 1U) : std::nullopt;
  }

  // Returns the aggregate's shard if it is known. Otherwise derives the shard from a related aggregate with the same id, such as the order
  // of a payment.
  std::optional<shard_id> family_home(const storage::address& a) const {
    auto home = known_home(a);
    for (std::uint16_t other = 0; !home && other < static_cast<std::uint16_t>(families_.size()); ++other)
      if (families_[other] == families_[a.context]) home = known_home({other, a.id, {}});
    return home ? std::optional(beside(a, *home)) : std::nullopt;
  }

  static bool is_dead_creation(const storage::journal_record& r) noexcept { return r.dead_lettered && r.dead_lettered->creates; }

  // A retry of a request that created an aggregate must reach the shard that stores the request's idempotency key. Normally the key itself
  // selects that shard. If the aggregate's new shard `home` is a different shard, this function records the exception.
  void remember_key(const storage::journal_record& r, shard_id home) {
    const auto& context = system_.contexts[r.subject.context];
    const auto& key = r.dead_lettered ? r.dead_lettered->idempotency : r.idempotency;
    const bool creates = r.dead_lettered ? r.dead_lettered->creates : r.version == r.events.size();
    if (!key || !creates || context.key_of || (context.placement_hash && !context.parent)) return;
    const std::string bytes(storage::as_bytes(key->key));
    // The key may have expired and been used again.
    keys_.erase(bytes);
    if (home != storage::shard_of_key(*key, context.microservice.shards(shards_))) keys_.emplace(bytes, home);
  }

  // Copies a request's idempotency key and response to every other shard of the context. This is needed if a field of the command selects
  // the shard and the request produced no event. The journal then lacks that field, so the shard of a retry is unknown.
  void copy_key(const storage::journal_record& r, shard_id home, const record_consumer& emit_record) const {
    const auto& context = system_.contexts[r.subject.context];
    if (!context.placement_hash) return;
    storage::journal_record copy;
    copy.sequence = r.sequence;
    copy.at = r.at;
    copy.subject = copy.correlation = {r.subject.context, r.subject.id, {}};
    copy.partition = partition_of(copy.subject, partitions_, shards_);
    copy.idempotency = r.idempotency;
    copy.answer = r.answer;
    const auto all = context.microservice.shards(shards_);
    for (auto shard = all.first; shard < all.end(); ++shard)
      if (shard != home) emit_record(copy, shard);
  }

  void remember(const storage::address& a, shard_id home) {
    if (a.id > counted_max) {
      if (home == shard_of(a, a.id)) return;
      throw storage::storage_error(
          storage::storage_errc::unsupported,
          "'" + system_.contexts[a.context].name + "' " + std::to_string(a.id) +
              " would move to another shard, and its id is too large for the shard map; so this data cannot be divided.");
    }
    auto& all = shard_map_[a.context];
    if (all.size() <= a.id) all.resize(a.id + 1);
    all[a.id] = static_cast<std::uint8_t>(home + 1);
  }

  storage::outbox_queue queue_here(const storage::stored_message& m) const { return queue_of(m, partitions_, shards_); }

  // Splits a record that belongs to no aggregate among the new shards. Each shard gets the record's messages that are addressed to its
  // aggregates. Of the messages that the record marks as consumed, each shard gets the marks for the messages that it stores. No message is
  // left in transit between shards, so a later message from the same sender cannot overtake an earlier message.
  void split_without_subject(const storage::journal_record& r, const record_consumer& emit_record) const {
    const auto receives = [&](const storage::stored_message& m) -> std::optional<shard_id> {
      // Skip a message that this record itself marks as consumed. Another record carries that message to its receiver.
      if (std::ranges::find(r.consumed, m.ref) != r.consumed.end()) return std::nullopt;
      if (const auto consumer = consumed_in_.find(m.ref.id); consumer != consumed_in_.end()) return consumer->second;
      const bool is_result = m.is_external_fact && !r.consumed.empty() && r.consumed.front().is_call();
      return is_result ? home_of(r.consumed.front().id) : placement_hash(m, known_home(m.from).value_or(0));
    };
    for (shard_id shard = 0; shard < shards_; ++shard) {
      auto own = r;
      own.causation = 0;
      std::erase_if(own.consumed, [&](const storage::outbox_ref& c) { return home_of(c.id) != shard; });
      if (shard != shard_of(r.subject, 0)) own.scheduled.reset();
      bool is_needed = !own.consumed.empty() || own.scheduled;
      for (auto& m : own.messages) {
        const bool is_here = receives(m) == shard;
        is_needed = is_needed || is_here;
        m.ref.where = queue_here(m);
        m.causation = r.sequence;
        if (!is_here) own.consumed.push_back(m.ref);
      }
      point_at_own_messages(own);
      if (is_needed) emit_record(std::move(own), shard);
    }
  }

  const system_declaration& system_;
  const shard_id shards_;
  const std::uint16_t partitions_;
  const std::vector<std::uint16_t> families_;
  decltype(storage::restored_placement::keys) keys_;
  // By context and id: the aggregate's shard plus 1, or 0 if there is no such aggregate.
  std::vector<std::vector<std::uint8_t>> shard_map_;
  storage::spill_memory memory_;
  std::pmr::deque<note> notes_{memory_.resource()};  // each record's new shard and partition, by sequence
  // The new outbox queue of each named timer.
  std::pmr::map<storage::message_id, storage::outbox_queue> timers_{memory_.resource()};
  std::pmr::set<storage::message_id> waiting_{memory_.resource()};  // the messages that no record has consumed
  // For each message that is consumed in a different new shard than the shard of its sender: the shard in which it is consumed.
  std::pmr::map<storage::message_id, shard_id> consumed_in_{memory_.resource()};
};

}  // namespace

storage::restored_placement redistribute(const system_declaration& system, shard_change shards, std::uint16_t partitions,
                                         const std::function<void(const record_consumer&, bool is_last)>& read,
                                         const record_consumer& write) {
  open_fan_outs fan_outs;
  std::uint64_t end = 1;
  timestamp last_time;
  const auto read_as_one = [&](bool is_last, const shard_merger::result_callback& handle) {
    const shard_merger::result_callback noting_end = [&](storage::journal_record r) {
      end = r.sequence + r.width();
      last_time = r.at;
      handle(std::move(r));
    };
    fan_outs = {};
    shard_merger joined(shards.before, partitions);
    transaction_assembler transactions([&](transaction_assembler::transaction c) { joined.handle(std::move(c), noting_end); });
    read(
        [&](storage::journal_record r, shard_id from) {
          fan_outs.extract_from(r, r.shard = from);
          shards.before == 1 && !shards.keys_change ? noting_end(std::move(r)) : transactions.handle(std::move(r));
        },
        is_last);
    transactions.finish();
    joined.finish(noting_end);
  };
  const auto write_fan_outs = [&] {
    for (shard_id shard = 0; shard < shards.after; ++shard)
      if (auto r = fan_outs.unfinished(system, {shard, shards.after}, end, last_time); !r.messages.empty()) write(std::move(r), shard);
  };
  if (shards.after == 1) {
    read_as_one(true, [&](storage::journal_record r) { write(std::move(r), 0); });
    write_fan_outs();
    return {};
  }
  shard_splitter divided(system, shards.after, partitions);
  read_as_one(false, [&](const storage::journal_record& r) { divided.place(r); });
  read_as_one(false, [&](const storage::journal_record& r) { divided.assign_shard(r); });
  read_as_one(true, [&](storage::journal_record r) { divided.handle(std::move(r), write); });
  write_fan_outs();
  return divided.shard_maps();
}

}  // namespace crema::recovery
