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
#include "storage/layout/layout.hpp"
#include "storage/layout/sweep_cursor.hpp"
#include "storage/maintenance/spill_memory.hpp"
#include "storage/store.hpp"

namespace crema::storage {

namespace {

// Of arrivals, a relay, a call dispatcher, a sweeper or a schedule: no aggregate's.
bool has_no_subject(const journal_record& r) noexcept { return r.subject.id == 0 && r.subject.key.empty(); }

// A timer or call. These return to their sender, which therefore needs a shard even if it has no event.
const stored_message* returning_in(const journal_record& r) noexcept {
  const auto& all = r.intent ? r.intent->effects : r.messages;
  const auto at = std::ranges::find_if(all, [&](const stored_message& m) { return m.due_ms > 0 || (m.call && m.from == r.subject); });
  return at == all.end() ? nullptr : &*at;
}

// A key without a row and without any effect is a copy from an earlier redistribution. The original record has that key, too.
bool says_nothing(const journal_record& r) noexcept {
  return r.events.empty() && r.messages.empty() && r.consumed.empty() && r.partners.empty() && r.fired.empty() && !r.intent && !r.root &&
         !r.writes_row() && !r.dead_lettered && r.dead_letters_removed.empty() && r.cancelled.empty() && !r.scheduled;
}

// A record consumes a message of its own where the receiver, elsewhere, had it long ago. It has to name the new lane of that message.
void point_at_own_messages(journal_record& r) {
  for (auto& c : r.consumed)
    if (c.id.sequence == r.sequence && c.id.index > 0) c.where = r.messages[c.id.index - 1].ref.where;
}

lane lane_of(const stored_message& m, std::uint16_t partitions, shard_id shards) {
  return {m.to.context, m.is_outbound() ? call_partition : partition_of(m.to, partitions, shards)};
}

// A sweep is for the aggregates of one shard, which will be in any. So each is consumed by the record that puts it, and what is unfinished
// at the end goes to all shards of its receiver, from the page of the shard that was furthest behind.
class open_sweeps {
 public:
  void take_out(journal_record& r, shard_id shard) {
    std::erase_if(r.consumed, [&](const outbox_ref& c) { return open_.erase({shard, c.id}) > 0; });
    for (auto& m : r.messages) {
      if (!m.sweep_cursor || std::ranges::find(r.consumed, m.ref) != r.consumed.end()) continue;
      m.ref.where = {m.to.context, sweep_partition};
      open_.emplace(std::pair(shard, m.ref.id), m);
      r.consumed.push_back(m.ref);
    }
  }

  journal_record unfinished(const system_declaration& system, shard_position in, std::uint64_t sequence, timestamp at) const {
    journal_record r;
    r.sequence = sequence;
    r.at = at;
    for (auto [place, m] : open_) {
      if (!system.contexts[m.to.context].microservice.shards(in.shards).contains(in.shard)) continue;
      const auto same =
          std::ranges::find_if(r.messages, [&, &sweep = m](const auto& other) { return origin_of(other) == origin_of(sweep); });
      m.ref.id = {sequence, static_cast<std::uint32_t>(r.messages.size() + 1)};
      m.causation = sequence;
      m.first_id = {};
      if (same == r.messages.end())
        r.messages.push_back(std::move(m));
      else if (*m.sweep_cursor < *same->sweep_cursor)
        same->sweep_cursor = m.sweep_cursor;
    }
    return r;
  }

 private:
  static std::string origin_of(const stored_message& m) {
    auto bytes = number_key(m.to.context).append(as_bytes(m.trace.span_id)).append(m.payload.type().name);
    bytes.append(*m.sweep_cursor, 0, sweep_hash_bytes);
    encode_fields(m.payload.type(), m.payload.data(), bytes);
    return bytes;
  }

  std::map<std::pair<shard_id, message_id>, stored_message> open_;
};

// Takes the records of all shards in the order of their events, and gives each root together with the other steps of its chain. An intent
// becomes such a step once its root commits it, so any beginning of the result has whole chains. Other intents are left out.
class whole_chains {
 public:
  using chain = std::vector<journal_record>;  // the root comes first
  explicit whole_chains(std::function<void(chain)> give) : give_(std::move(give)) {}

  void take(journal_record r) {
    const record_ref place{r.shard, r.sequence};
    for (const auto& c : r.consumed)
      if (c.is_open_record()) undecided_.erase({r.shard, c.id.sequence});
    if (r.intent && r.intent->chain) return void(undecided_.emplace(place, std::move(r)));
    if (const auto owner = owed_.extract(place)) {
      owner.mapped()->records.push_back(std::move(r));
      --owner.mapped()->missing;
    } else {
      begin_chain(std::move(r));
    }
    for (; !waiting_.empty() && waiting_.front().missing == 0; waiting_.pop_front()) give_(std::move(waiting_.front().records));
  }

  /// After the last record. Only data that has lost records leaves anything.
  void finish() {
    for (auto& c : std::exchange(waiting_, {})) give_(std::move(c.records));
  }

 private:
  struct open_chain {
    chain records;
    std::size_t missing = 0;
  };

  void begin_chain(journal_record root) {
    auto& c = waiting_.emplace_back();
    const auto sequence = root.sequence;
    for (const auto partners = std::exchange(c.records.emplace_back(std::move(root)).partners, {}); const auto& partner : partners) {
      if (auto found = undecided_.extract(partner)) {
        c.records.emplace_back(std::move(found.mapped())).intent->chain.reset();
      } else if (partner.sequence > sequence) {
        owed_.emplace(partner, &c);
        ++c.missing;
      }
    }
  }

  const std::function<void(chain)> give_;
  std::deque<open_chain> waiting_;
  std::map<record_ref, open_chain*> owed_;
  std::map<record_ref, journal_record> undecided_;
};

// Gives the records of whole_chains new sequences.
class joined_shards {
 public:
  using result_callback = std::function<void(journal_record)>;
  joined_shards(shard_id shards, std::uint16_t partitions) : partitions_(partitions), places_(shards, memory_.resource()) {}

  void take(whole_chains::chain records, const result_callback& give) {
    auto& root = records.front();
    root.verdict.reset();
    auto sequence = next_ + root.width();
    for (auto& partner : std::span(records).subspan(1)) {
      partner.root = {root.shard, root.sequence};
      root.partners.push_back({0, std::exchange(sequence, sequence + partner.width())});
    }
    for (auto& r : records) {
      r.participants.clear();  // they name intents, which the new journals do not have
      take(std::move(r), give);
    }
  }

  void take(journal_record r, const result_callback& give) {
    const auto from = std::exchange(r.shard, 0);
    last_ = r.at;
    if (r.arrived_from) {  // it comes from there with its sender's record
      auto& sent = in_transit_[{*r.arrived_from, from, r.subject.context}];
      while (!sent.empty() && sent.front().before <= r.messages.back().first_id) sent.pop_front();
      for (const auto& m : r.messages) r.causes.push_back({*r.arrived_from, m.first_id.sequence});
    }
    if (const auto to = r.consumed.empty() || r.messages.empty() ? std::nullopt : destination_shard(r.consumed.front().where)) {
      auto& sent = in_transit_[{from, *to, r.subject.context}];  // a recovery has given its last ones new ids
      while (!sent.empty() && sent.back().before >= r.consumed.front().id) sent.pop_back();
    }
    std::erase_if(r.consumed, [&](const outbox_ref& c) {
      return c.is_open_record() ? !intents_.contains({from, c.id.sequence}) : destination_shard(c.where).has_value();
    });
    if (says_nothing(r)) return;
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
    std::erase(r.causes, record_ref{});
    if (r.root) r.root = {0, find(r.root->shard, r.root->sequence)};
    if (r.root == record_ref{}) r.root.reset();
    for (auto& [due, id] : r.fired) now(id.sequence);
    for (auto& timer : r.cancelled) {
      timer.ref.where = timers_.at({from, timer.ref.id});
      timers_.erase({from, timer.ref.id});
      now(timer.ref.id.sequence);
    }
    for (auto& id : r.dead_letters_removed) now(id);
    const auto move = [&](stored_message& m) {
      if (m.is_outbound() && destination_shard(m.ref.where)) m.first_id = m.ref.id;  // a notification keeps its id
      m.ref.where = lane_of(m, partitions_, 1);
      now(m.ref.id.sequence);
      now(m.causation);
      if (r.arrived_from && !m.is_outbound())
        m.first_id = {};
      else if (m.first_history == 0)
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
    give(std::move(r));
  }

  // After the last record: emits the messages that were in transit between shards.
  void finish(const result_callback& give) {
    for (auto& [lane, sent] : in_transit_) {
      if (sent.empty()) continue;
      journal_record r;
      r.sequence = next_++;
      r.at = last_;
      r.subject.context = std::get<2>(lane);
      for (auto& m : sent) {
        r.causes.push_back({0, m.what.ref.id.sequence});
        m.what.ref.id = {r.sequence, static_cast<std::uint32_t>(r.messages.size() + 1)};
        r.messages.push_back(std::move(m.what));
      }
      give(std::move(r));
    }
  }

 private:
  struct place {
    std::uint64_t before = 0, now = 0;  // sequences
  };
  struct sent_message {
    message_id before;
    stored_message what;
  };

  // The new sequence; 0 if the record was left out.
  std::uint64_t find(shard_id in, std::uint64_t sequence) const {
    const auto& all = places_[in];
    const auto at = std::lower_bound(all.begin(), all.end(), sequence, [](const place& p, std::uint64_t s) { return p.before < s; });
    return at != all.end() && at->before == sequence ? at->now : 0;
  }

  const std::uint16_t partitions_;
  spill_memory memory_;
  std::pmr::vector<std::pmr::deque<place>> places_;                                               // by shard, in order
  std::map<std::tuple<shard_id, shard_id, std::uint16_t>, std::deque<sent_message>> in_transit_;  // from, to, context
  std::pmr::map<std::pair<shard_id, message_id>, lane> timers_{memory_.resource()};               // the new lanes of those with a name
  std::map<record_ref, std::uint64_t> intents_;                                                   // the new sequences of open ones
  std::uint64_t next_ = 1;
  timestamp last_;
};

// Contexts whose aggregates share their numbers and so their shards: an order, its payment and its drink. For each context, the first of
// its family. A policy tells the sender's own number unless it names another; an ask does so where the partner has no numbers of its own.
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
      if (const auto& partner = *system.receiver_of(*command); std::ranges::none_of(partner.resource->verbs, creates)) join(c, partner);
  return first;
}

// Looks at all records twice first: place(), then look(). They keep their sequences.
class divided_shards {
 public:
  divided_shards(const system_declaration& system, shard_id shards, std::uint16_t partitions)
      : system_(system), shards_(shards), partitions_(partitions), families_(families_of(system)), shard_map_(system.contexts.size()) {}

  // A placed aggregate's shard follows from its first event, or from the dead letter that would create it. A child follows its
  // parent, in look().
  void place(const journal_record& r) {
    const auto& context = system_.contexts[r.subject.context];
    if (is_dead_creation(r) && !context.key_of)
      remember(r.subject, context.shard_for(0, r.dead_lettered->message.payload, shards_).value_or(shard_of(r.subject, r.subject.id)));
    if (r.decided_events().empty() || context.parent || (!context.key_of && !context.placement_hash) || known_home(r.subject)) return;
    if (!context.placement_hash) return remember(r.subject, shard_of(r.subject, crema::placement_hash(r.subject.key)));
    auto state = context.state->make();
    fold(context, state.get(), r.decided_events());
    const auto home = context.placement_hash(value(*context.state, std::move(state)));
    if (!home)
      throw storage_error(storage_errc::unsupported,
                          "The state of '" + context.name + "' lacks its placement field, so its data cannot be divided among shards.");
    remember(r.subject, shard_of(r.subject, *home));
  }

  void look(const journal_record& r) {
    note here;
    if (!has_no_subject(r)) {
      here = {static_cast<std::uint8_t>(placement_hash(r)), partition_of(r.subject, partitions_, shards_)};
      if (!r.decided_events().empty() || (returning_in(r) != nullptr && r.subject.key.empty())) remember(r.subject, here.home);
      remember_key(r, here.home);
    } else if (!r.dead_letters_removed.empty()) {
      here.home = notes_[r.dead_letters_removed.front()].home;
    } else if (r.dead_lettered && r.consumed.empty()) {  // it came for an aggregate that does not exist
      here.home = static_cast<std::uint8_t>(placement_hash(r.dead_lettered->message, 0));
    } else if (r.dead_lettered) {  // a call
      here.home = home_of(r.consumed.front().id);
    }
    notes_.resize(r.sequence + 1);
    notes_[r.sequence] = here;
    for (const auto& m : r.messages) {
      waiting_.insert(m.ref.id);
      if (!m.timer_name.empty()) timers_[m.ref.id] = lane_here(m);
      if (system_.contexts[m.to.context].creates_child(m.payload.type()))
        if (const auto of_parent = known_home(m.from)) remember(m.to, beside(m.to, *of_parent));
    }
    for (const auto& timer : r.cancelled) waiting_.erase(timer.ref.id);
    for (const auto& c : r.consumed) {
      waiting_.erase(c.id);
      if (here.home != everywhere && home_of(c.id) != here.home) consumed_in_.emplace(c.id, here.home);
    }
  }

  void take(journal_record r, const record_consumer& give) {
    std::erase_if(r.causes, [&](const record_ref& c) { return notes_[c.sequence].home == everywhere; });
    for (auto* const refs : {&r.causes, &r.partners})
      for (auto& ref : *refs) ref.shard = notes_.at(ref.sequence).home;
    if (r.root) r.root->shard = notes_[r.root->sequence].home;
    if (has_no_subject(r) && !r.dead_lettered && r.dead_letters_removed.empty()) return take_without_subject(r, give);
    const auto home = notes_[r.sequence].home;
    const auto is_elsewhere = [home](std::uint8_t other) { return other != home && other != everywhere; };
    const auto is_here = [&](std::uint64_t sequence) { return sequence < notes_.size() && !is_elsewhere(notes_[sequence].home); };
    r.partition = notes_[r.sequence].partition;
    if (!is_here(r.causation)) r.causation = 0;
    for (auto& c : r.consumed)
      if (!c.is_call()) c.where.partition = r.partition;
    std::erase_if(r.consumed, [&](const outbox_ref& c) {
      if (!is_elsewhere(home_of(c.id))) return false;
      r.causes.push_back({home_of(c.id), c.id.sequence});
      return true;
    });
    for (auto& timer : r.cancelled) timer.ref.where = timers_.at(timer.ref.id);
    for (auto& m : r.messages) {
      const auto to = placement_hash(m, home);
      m.ref.where = lane_here(m);
      if (!is_here(m.causation)) m.causation = r.sequence;
      if (consumed_in_.contains(m.ref.id)) r.consumed.push_back(m.ref);
      if (to != home && waiting_.contains(m.ref.id)) m.ref.where = lane_to_shard(m.to.context, to);
    }
    if (r.intent)
      for (auto& m : r.intent->effects) m.ref.where = lane_here(m);
    if (r.dead_lettered) r.dead_lettered->message.ref.where = lane_here(r.dead_lettered->message);
    point_at_own_messages(r);
    if (r.has_key_without_row()) copy_key(r, home, give);
    give(std::move(r), home);
  }

  // Also of aggregates that are not made yet: they will be, beside those that have their number.
  restored_placement shard_maps() const {
    restored_placement all{shard_map_, keys_};
    for (std::uint16_t context = 0; context < static_cast<std::uint16_t>(shard_map_.size()); ++context) {
      auto& own = all.numbers[context];
      for (std::size_t other = 0; other < shard_map_.size(); ++other)
        if (families_[other] == families_[context]) own.resize(std::max(own.size(), shard_map_[other].size()));
      for (std::uint64_t id = 1; id < own.size(); ++id)
        if (const auto home = family_home({context, id, {}})) own[id] = static_cast<std::uint8_t>(*home + 1);
    }
    return all;
  }

 private:
  static constexpr std::uint8_t everywhere = 0xFF;  // each shard has what it needs of it
  // A larger number was chosen by a policy, like a hash. Its shard follows from the number, because the shard map uses arrays.
  static constexpr std::uint64_t counted_max = std::uint64_t{1} << 31U;
  struct note {
    std::uint8_t home = everywhere;
    std::uint16_t partition = 0;
  };

  shard_id shard_of(const address& a, std::uint64_t home) const {
    return system_.contexts[a.context].microservice.shards(shards_).of(home);
  }
  // For an aggregate that follows another one: in its own microservice.
  shard_id beside(const address& a, shard_id other) const { return system_.contexts[a.context].microservice.beside({other, shards_}); }

  std::uint8_t home_of(const message_id& id) const { return notes_[id.sequence].home; }

  // Of a record's subject.
  shard_id placement_hash(const journal_record& r) const {
    if (!r.dead_letters_removed.empty() && r.events.empty()) return notes_[r.dead_letters_removed.front()].home;
    if (const auto known = known_home(r.subject)) return *known;
    if (!r.consumed.empty() && r.consumed.front().is_open_record()) return home_of(r.consumed.front().id);
    const auto by_number = shard_of(r.subject, r.subject.id);
    if (r.dead_lettered) return placement_hash(r.dead_lettered->message, by_number);  // it is replayed in its own shard
    if (const auto* const m = returning_in(r); m != nullptr && !r.subject.key.empty()) return home_by_key(*m);
    if (r.has_key_without_row() && returning_in(r) == nullptr) return shard_of_retry(r);
    if (const auto of_family = family_home(r.subject)) return *of_family;
    return r.correlation == r.subject ? by_number : beside(r.subject, known_home(r.correlation).value_or(by_number));
  }

  // Of a request that has left no aggregate, if its context has no placement. See copy_key() for the others.
  shard_id shard_of_retry(const journal_record& r) const {
    if (!r.subject.key.empty()) return shard_of(r.subject, crema::placement_hash(r.subject.key));
    return shard_of_key(*r.idempotency, system_.contexts[r.subject.context].microservice.shards(shards_));
  }

  // Of an aggregate that has a timer or a call, and no events. Both stay in their sender's shard.
  shard_id home_by_key(const stored_message& sent) const {
    const auto& context = system_.contexts[sent.from.context];
    const auto placed = context.placement_hash ? context.placement_hash(sent.payload) : std::nullopt;
    return shard_of(sent.from, placed.value_or(crema::placement_hash(sent.from.key)));
  }

  // Of its receiver.
  shard_id placement_hash(const stored_message& m, shard_id sender) const {
    if (m.due_ms > 0 || !m.timer_name.empty() || m.sweep_cursor || m.ref.is_call()) return sender;
    if (const auto known = family_home(m.to)) return *known;
    return system_.contexts[m.to.context].shard_for(m.to.id, m.payload, shards_).value_or(beside(m.to, sender));
  }

  std::optional<shard_id> known_home(const address& a) const {
    const auto& context = system_.contexts[a.context];
    if (a.id > counted_max && !context.key_of && !context.placement_hash) return shard_of(a, a.id);
    const auto& all = shard_map_[a.context];
    return a.id < all.size() && all[a.id] != 0 ? std::optional<shard_id>(all[a.id] - 1U) : std::nullopt;
  }

  // Its own, or that of another one with its number.
  std::optional<shard_id> family_home(const address& a) const {
    auto home = known_home(a);
    for (std::uint16_t other = 0; !home && other < static_cast<std::uint16_t>(families_.size()); ++other)
      if (families_[other] == families_[a.context]) home = known_home({other, a.id, {}});
    return home ? std::optional(beside(a, *home)) : std::nullopt;
  }

  static bool is_dead_creation(const journal_record& r) noexcept { return r.dead_lettered && r.dead_lettered->creates; }

  // Of a request for a new aggregate that may live anywhere.
  void remember_key(const journal_record& r, shard_id home) {
    const auto& context = system_.contexts[r.subject.context];
    const auto& key = r.dead_lettered ? r.dead_lettered->idempotency : r.idempotency;
    const bool creates = r.dead_lettered ? r.dead_lettered->creates : r.version == r.events.size();
    if (!key || !creates || context.key_of || (context.placement_hash && !context.parent)) return;
    const std::string bytes(as_bytes(key->key));
    keys_.erase(bytes);  // it may have expired, and was used again
    if (home != shard_of_key(*key, context.microservice.shards(shards_))) keys_.emplace(bytes, home);
  }

  // In a context with a placement, a field of the command chooses the shard of a retry. Without an event, the journal lacks that field.
  // So each other shard of the context gets a record with only the key and the answer.
  void copy_key(const journal_record& r, shard_id home, const record_consumer& give) const {
    const auto& context = system_.contexts[r.subject.context];
    if (!context.placement_hash) return;
    journal_record copy;
    copy.sequence = r.sequence;
    copy.at = r.at;
    copy.subject = copy.correlation = {r.subject.context, r.subject.id, {}};
    copy.partition = partition_of(copy.subject, partitions_, shards_);
    copy.idempotency = r.idempotency;
    copy.answer = r.answer;
    const auto all = context.microservice.shards(shards_);
    for (auto shard = all.first; shard < all.end(); ++shard)
      if (shard != home) give(copy, shard);
  }

  void remember(const address& a, shard_id home) {
    if (a.id > counted_max) {
      if (home == shard_of(a, a.id)) return;
      throw storage_error(
          storage_errc::unsupported,
          "'" + system_.contexts[a.context].name + "' " + std::to_string(a.id) +
              " would move to another shard, and its number is too large for the shard map; so this data cannot be divided.");
    }
    auto& all = shard_map_[a.context];
    if (all.size() <= a.id) all.resize(a.id + 1);
    all[a.id] = static_cast<std::uint8_t>(home + 1);
  }

  lane lane_here(const stored_message& m) const { return lane_of(m, partitions_, shards_); }

  // Splits the record by shard: each gets what was consumed there, and the messages to its aggregates. These are no longer in transit, so
  // later messages of their sender cannot overtake them.
  void take_without_subject(const journal_record& r, const record_consumer& give) const {
    const auto receives = [&](const stored_message& m) -> std::optional<shard_id> {
      if (std::ranges::find(r.consumed, m.ref) != r.consumed.end()) return std::nullopt;  // another record has it
      if (const auto heard = consumed_in_.find(m.ref.id); heard != consumed_in_.end()) return heard->second;
      const bool is_result = m.is_external_fact && !r.consumed.empty() && r.consumed.front().is_call();
      return is_result ? home_of(r.consumed.front().id) : placement_hash(m, known_home(m.from).value_or(0));
    };
    for (shard_id shard = 0; shard < shards_; ++shard) {
      auto own = r;
      own.causation = 0;
      std::erase_if(own.consumed, [&](const outbox_ref& c) { return home_of(c.id) != shard; });
      if (shard != shard_of(r.subject, 0)) own.scheduled.reset();
      bool is_needed = !own.consumed.empty() || own.scheduled;
      for (auto& m : own.messages) {
        const bool is_here = receives(m) == shard;
        is_needed = is_needed || is_here;
        m.ref.where = lane_here(m);
        m.causation = r.sequence;
        if (!is_here) own.consumed.push_back(m.ref);
      }
      point_at_own_messages(own);
      if (is_needed) give(std::move(own), shard);
    }
  }

  const system_declaration& system_;
  const shard_id shards_;
  const std::uint16_t partitions_;
  const std::vector<std::uint16_t> families_;
  decltype(restored_placement::keys) keys_;
  std::vector<std::vector<std::uint8_t>> shard_map_;  // by context and number: the shard, + 1; 0: no such aggregate
  spill_memory memory_;
  std::pmr::deque<note> notes_{memory_.resource()};                      // by sequence
  std::pmr::map<message_id, lane> timers_{memory_.resource()};           // the new lanes of those with a name
  std::pmr::set<message_id> waiting_{memory_.resource()};                // messages that are not consumed …
  std::pmr::map<message_id, shard_id> consumed_in_{memory_.resource()};  // … or are, in another shard
};

}  // namespace

restored_placement redistribute(const system_declaration& system, shard_change shards, std::uint16_t partitions,
                                const std::function<void(const record_consumer&, bool is_last)>& read, const record_consumer& write) {
  open_sweeps sweeps;
  std::uint64_t end = 1;
  timestamp last_time;
  const auto read_as_one = [&](bool is_last, const joined_shards::result_callback& take) {
    const joined_shards::result_callback noting_end = [&](journal_record r) {
      end = r.sequence + r.width();
      last_time = r.at;
      take(std::move(r));
    };
    sweeps = {};
    joined_shards joined(shards.before, partitions);
    whole_chains chains([&](whole_chains::chain c) { joined.take(std::move(c), noting_end); });
    read(
        [&](journal_record r, shard_id from) {
          sweeps.take_out(r, r.shard = from);
          shards.before == 1 && !shards.keys_change ? noting_end(std::move(r)) : chains.take(std::move(r));
        },
        is_last);
    chains.finish();
    joined.finish(noting_end);
  };
  const auto write_sweeps = [&] {
    for (shard_id shard = 0; shard < shards.then; ++shard)
      if (auto r = sweeps.unfinished(system, {shard, shards.then}, end, last_time); !r.messages.empty()) write(std::move(r), shard);
  };
  if (shards.then == 1) {
    read_as_one(true, [&](journal_record r) { write(std::move(r), 0); });
    write_sweeps();
    return {};
  }
  divided_shards divided(system, shards.then, partitions);
  read_as_one(false, [&](const journal_record& r) { divided.place(r); });
  read_as_one(false, [&](const journal_record& r) { divided.look(r); });
  read_as_one(true, [&](journal_record r) { divided.take(std::move(r), write); });
  write_sweeps();
  return divided.shard_maps();
}

}  // namespace crema::storage
