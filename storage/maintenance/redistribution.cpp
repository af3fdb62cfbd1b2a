#include "storage/maintenance/redistribution.hpp"

#include <algorithm>
#include <utility>

#include "storage/store.hpp"
#include "storage/tables/layout.hpp"

namespace crema::storage {

namespace {

// Of who takes in, sends or notifies: no aggregate's.
bool is_nobodys(const journal_record& r) noexcept { return r.subject.id == 0 && r.subject.key.empty(); }

bool is_notification(const outbox_ref& r) noexcept { return r.where.partition == notification_partition; }

bool says_nothing(const journal_record& r) noexcept {
  return r.events.empty() && r.messages.empty() && r.consumed.empty() && r.confirmed.empty() && r.fired.empty() && !r.held &&
         !r.idempotency && !r.dead_lettered && r.dead_letters_removed.empty();
}

// Of those that a record puts and settles itself: their receivers, elsewhere, had them long ago.
void settle_own(journal_record& r) {
  for (auto& c : r.consumed)
    if (c.id.sequence == r.sequence && c.id.index > 0) c.where = r.messages[c.id.index - 1].ref.where;
}

}  // namespace

// ---- several become one

joined_shards::place joined_shards::find(shard_id in, std::uint64_t sequence) const {
  const auto& all = places_[in];
  const auto at = std::lower_bound(all.begin(), all.end(), sequence, [](const place& p, std::uint64_t s) { return p.before < s; });
  return at != all.end() && at->before == sequence ? *at : place{};
}

lane joined_shards::lane_of(const stored_message& m) const {
  return is_notification(m.ref) ? m.ref.where : lane{m.to.context, partition_of(m.to, partitions_)};
}

void joined_shards::take(journal_record r, shard_id from, const taker& give) {
  last_ = r.at;
  if (r.arrived_from) {  // it comes from there with its sender's record
    auto& sent = way_[{*r.arrived_from, from, r.subject.context}];
    while (!sent.empty() && sent.front().before <= r.messages.back().first_id) sent.pop_front();
  }
  std::erase_if(r.consumed, [](const outbox_ref& c) { return leaves_for(c.where).has_value(); });
  if (says_nothing(r)) return;
  if (!is_nobodys(r)) r.partition = partition_of(r.subject, partitions_);
  places_[from].push_back({r.sequence, next_, r.partition});
  r.sequence = next_;
  next_ += r.width();
  const auto now = [&](std::uint64_t& sequence) { sequence = find(from, sequence).now; };

  now(r.previous);
  now(r.causation);
  for (auto& c : r.consumed) {
    now(c.id.sequence);
    if (!is_notification(c)) c.where.partition = r.partition;
  }
  for (auto& c : r.confirmed) {
    c.where.partition = find(from, c.id.sequence).partition;
    now(c.id.sequence);
  }
  for (auto& [due, id] : r.fired) now(id.sequence);
  for (auto& id : r.dead_letters_removed) now(id);
  const auto move = [&](stored_message& m) {
    m.ref.where = lane_of(m);
    now(m.ref.id.sequence);
    now(m.causation);
    r.arrived_from ? void(m.first_id = {}) : now(m.first_id.sequence);
  };
  for (auto& m : r.messages) {
    const auto to = leaves_for(m.ref.where);
    const auto before = m.ref.id;
    move(m);
    if (!to) continue;
    way_[{from, *to, m.to.context}].push_back({before, m});
    r.consumed.push_back(m.ref);
  }
  if (r.held)
    for (auto& m : r.held->messages) move(m);
  if (r.dead_lettered) move(r.dead_lettered->message);
  r.arrived_from.reset();
  settle_own(r);
  give(std::move(r));
}

void joined_shards::finish(const taker& give) {
  for (auto& [lane, sent] : way_) {
    if (sent.empty()) continue;
    journal_record r;
    r.sequence = next_++;
    r.at = last_;
    r.subject.context = std::get<2>(lane);
    for (auto& m : sent) {
      m.what.ref.id = {r.sequence, static_cast<std::uint32_t>(r.messages.size() + 1)};
      r.messages.push_back(std::move(m.what));
    }
    give(std::move(r));
  }
}

// ---- one becomes several

std::optional<shard_id> divided_shards::known_home(const address& a) const {
  const auto& all = homes_[a.context];
  return a.id < all.size() && all[a.id] != 0 ? std::optional<shard_id>(all[a.id] - 1U) : std::nullopt;
}

void divided_shards::remember(const address& a, shard_id home) {
  auto& all = homes_[a.context];
  if (all.size() <= a.id) all.resize(a.id + 1);
  all[a.id] = static_cast<std::uint8_t>(home + 1);
}

// Those that are placed say so by their first event.
void divided_shards::place(const journal_record& r) {
  const auto& context = system_.contexts[r.subject.context];
  if (r.events.empty() || (!context.key_of && !context.home_of) || known_home(r.subject)) return;
  if (!context.home_of) return remember(r.subject, shard_of(crema::home_of(r.subject.key), shards_));
  auto state = context.state->make();
  fold(context, state.get(), r.events);
  const auto home = context.home_of(value(*context.state, std::move(state)));
  if (!home)
    throw storage_error(storage_errc::unsupported,
                        "The state of '" + context.name + "' does not have what places it, so its data cannot be divided among shards.");
  remember(r.subject, shard_of(*home, shards_));
}

// Of a record's subject. A chain records its partners' steps first.
shard_id divided_shards::home_of(const journal_record& r) const {
  if (!r.dead_letters_removed.empty() && r.events.empty()) return notes_[r.dead_letters_removed.front()].home;
  if (const auto known = known_home(r.subject)) return *known;
  if (!r.confirmed.empty()) return notes_[r.confirmed.front().id.sequence].home;
  const auto by_number = shard_of(r.subject.id, shards_);
  return r.correlation == r.subject ? by_number : known_home(r.correlation).value_or(by_number);
}

// Of its receiver.
shard_id divided_shards::home_of(const stored_message& m, shard_id sender) const {
  if (m.due_ms > 0 || is_notification(m.ref)) return sender;
  if (const auto known = known_home(m.to)) return *known;
  if (m.to.id != 0 && m.to.id == m.from.id) return sender;
  return system_.contexts[m.to.context].shard_for(m.to.id, m.payload, shards_).value_or(sender);
}

void divided_shards::look(const journal_record& r) {
  note here;
  if (!is_nobodys(r)) {
    here = {static_cast<std::uint8_t>(home_of(r)), partition_of(r.subject, partitions_, shards_)};
    if (!r.events.empty()) remember(r.subject, here.home);
  }
  notes_.resize(r.sequence + 1);
  notes_[r.sequence] = here;
  for (const auto& m : r.messages) waiting_.insert(m.ref.id);
  for (const auto& c : r.consumed) {
    waiting_.erase(c.id);
    if (here.home != everywhere && notes_[c.id.sequence].home != here.home) consumed_in_.emplace(c.id, here.home);
  }
}

lane divided_shards::lane_here(const stored_message& m) const {
  return is_notification(m.ref) ? m.ref.where : lane{m.to.context, partition_of(m.to, partitions_, shards_)};
}

void divided_shards::take(journal_record r, const taker& give) const {
  if (is_nobodys(r)) return take_nobodys(r, give);
  const auto [home, partition] = notes_[r.sequence];
  const auto is_here = [&, here = home](std::uint64_t sequence) {
    return sequence < notes_.size() && (notes_[sequence].home == here || notes_[sequence].home == everywhere);
  };
  r.partition = partition;
  if (!is_here(r.causation)) r.causation = 0;
  std::erase_if(r.consumed, [&](const outbox_ref& c) { return !is_here(c.id.sequence); });
  for (auto& c : r.consumed)
    if (!is_notification(c)) c.where.partition = partition;
  for (auto& c : r.confirmed) {
    if (!is_here(c.id.sequence))
      throw storage_error(storage_errc::unsupported, "Record " + std::to_string(r.sequence) + " confirms a step of '" +
                                                         system_.contexts[c.where.context].name +
                                                         "' that would live in another shard, so these data cannot be divided.");
    c.where.partition = notes_[c.id.sequence].partition;
  }
  for (auto& m : r.messages) {
    const auto to = home_of(m, home);
    m.ref.where = lane_here(m);
    if (!is_here(m.causation)) m.causation = r.sequence;
    if (consumed_in_.contains(m.ref.id)) r.consumed.push_back(m.ref);
    if (to != home && waiting_.contains(m.ref.id)) m.ref.where = lane_to_shard(m.to.context, to);
  }
  if (r.held)
    for (auto& m : r.held->messages) m.ref.where = lane_here(m);
  if (r.dead_lettered) r.dead_lettered->message.ref.where = lane_here(r.dead_lettered->message);
  settle_own(r);
  give(std::move(r), home);
}

// Each shard has that of its own: what was consumed there, and messages to those who live there. They are no longer on their way, so none
// that their sender puts later overtakes them.
void divided_shards::take_nobodys(const journal_record& r, const taker& give) const {
  const auto receives = [&](const stored_message& m) {
    const auto heard = consumed_in_.find(m.ref.id);
    return heard != consumed_in_.end() ? heard->second : home_of(m, known_home(m.from).value_or(0));
  };
  for (shard_id shard = 0; shard < shards_; ++shard) {
    auto own = r;
    own.causation = 0;
    std::erase_if(own.consumed, [&](const outbox_ref& c) { return notes_[c.id.sequence].home != shard; });
    bool has_messages = false;
    for (auto& m : own.messages) {
      const bool is_here = receives(m) == shard;
      has_messages = has_messages || is_here;
      m.ref.where = lane_here(m);
      m.causation = r.sequence;
      if (!is_here) own.consumed.push_back(m.ref);
    }
    settle_own(own);
    if (has_messages || (r.messages.empty() && !own.consumed.empty())) give(std::move(own), shard);
  }
}

// ---- both

redistribution::redistribution(const system_declaration& system, shard_counts shards, std::uint16_t partitions)
    : shards_(shards), partitions_(partitions), divided_(system, shards.then, partitions) {
  if (shards.before > 1 || shards.keys_change) joined_.emplace(shards.before, partitions);
}

template <class Take>
void redistribution::join(journal_record r, shard_id from, const Take& take) {
  joined_ ? joined_->take(std::move(r), from, take) : take(std::move(r));
}

void redistribution::look(const journal_record& r, shard_id from) {
  join(r, from, [this](const journal_record& one) { looked_ == 0 ? divided_.place(one) : divided_.look(one); });
}

void redistribution::end_look() {
  if (joined_) {
    joined_->finish([this](const journal_record& one) { looked_ == 0 ? divided_.place(one) : divided_.look(one); });
    joined_.emplace(shards_.before, partitions_);
  }
  ++looked_;
}

void redistribution::take(journal_record r, shard_id from, const taker& give) {
  join(std::move(r), from, [&](journal_record one) { shards_.then == 1 ? give(std::move(one), 0) : divided_.take(std::move(one), give); });
}

void redistribution::finish(const taker& give) {
  if (joined_ && is_needed())
    joined_->finish([&](journal_record one) { shards_.then == 1 ? give(std::move(one), 0) : divided_.take(std::move(one), give); });
}

}  // namespace crema::storage
