#include "actors/network/partner_shards.hpp"

#include <algorithm>
#include <utility>

#include "actors/network/unresponsive_shards.hpp"
#include "core/base/process/assertion.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/declaration/microservices.hpp"
#include "storage/kv/directory/not_current.hpp"
#include "storage/layout/layout.hpp"
#include "storage/tables/format.hpp"
#include "storage/tables/lost_records.hpp"

namespace crema::actors {

namespace {

bool is_recovery_message(message_kind kind) { return kind == message_kind::greet || kind == message_kind::read_lost_records; }

// Two shards with different generation ids have data from different systems or restores, and the shard with the lower priority stops. A
// recovering shard has the lowest priority, because the operator has just replaced its data. Otherwise shard 0 wins. The age of the data is
// not used, because either the older or the newer data may be the mistake.
int generation_priority_of(shard_id shard, bool is_recovering) { return (is_recovering ? 0 : 2) + (shard == 0 ? 1 : 0); }

}  // namespace

partner_shards::partner_shards(const shard_dependencies& shared, const std::vector<context_status>& contexts, ports p)
    : shared_(shared),
      contexts_(contexts),
      ports_(std::move(p)),
      allocating_(storage::allocating_contexts(shared.system)),
      first_sequence_(shared.journal.durable()),
      epoch_id_(storage::checksum(shared.settings.random_token(), 0) | 1U),
      timeline_(std::stoull(storage::timeline_of(shared.store), nullptr, 16)),
      started_at_ms_(shared.time.steady_ms()),
      stamps_received_(std::uint64_t{1} << shared.settings.place.shard),
      is_confirmed_(!ports_.on_confirmed),
      network_(ports_.requests, shared.settings.place.shard,
               {std::bind_front(&partner_shards::stamp_for, this), std::bind_front(&partner_shards::admit, this)}) {
  const auto now = shared.store.read();
  storage::reject_if_gone_back(*now);
  if (storage::pending_recovery::read(*now)) phase_ = phase::recovering;
  generation_ = storage::read_generation(*now);
  own_ = storage::read_epoch_history(*now);
  while (partners_.size() < shared.settings.place.shards)
    partners_.push_back({storage::read_partner_epoch_history(*now, static_cast<shard_id>(partners_.size()))});
}

// Extends this shard's epoch history to the durable end of the journal. The current epoch is added only when its first record is durable,
// because the commit of that record stores the epoch's id.
void partner_shards::update_own_epoch() {
  const auto durable = shared_.journal.durable();
  if (durable == first_sequence_) return;
  if (own_.last().id != epoch_id_) own_.epochs.push_back({epoch_id_});
  own_.epochs.back().end = durable;
}

std::uint64_t partner_shards::highest_id() const {
  std::uint64_t highest = 0;
  for (const auto context : allocating_) highest = std::max(highest, contexts_[context].last_id.load());
  return highest;
}

std::optional<std::string> partner_shards::stamp_for(shard_id to, message_kind kind) {
  if (!serves() && !is_recovery_message(kind)) return std::nullopt;
  storage::epoch_history shown{{}, highest_id()};
  unique_lock lock(mutex_);
  update_own_epoch();
  const auto& p = partners_.at(to);
  assert_that(p.knows_epoch < own_.epochs.size(), "a stamp names at least the latest epoch");
  shown.epochs.assign(own_.epochs.begin() + static_cast<std::ptrdiff_t>(p.knows_epoch), own_.epochs.end());
  shown.resumed_at = own_.resumed_at;
  const auto known = p.known.last();
  const auto generation = generation_;
  lock.unlock();
  std::string stamp;
  wire::put_fixed64(stamp, generation);
  wire::put_varint(stamp, serves() ? 0 : 1);
  wire::put_fixed64(stamp, known.id);
  wire::put_varint(stamp, known.end);
  shown.encode(stamp);
  return stamp;
}

// Checks the stamp of a message from another shard. The stamp is a header that says how far the sender's own journal has come, and which
// position of this shard's journal the sender has last seen. If this shard's journal lacks that position, this shard has lost records.
//
// A position up to `resumed_at`, the sequence at which the journal resumed after this shard's last recovery, is not checked. The sender may
// not have learned of that recovery yet.
partner_shards::stamp_status partner_shards::read_stamp(shard_id from, std::string_view stamp) try {
  wire::reader in(stamp);
  const auto generation_there = in.fixed64();
  const bool is_recovering_there = in.varint() != 0;
  const storage::epoch_history::shard_epoch known_there{in.fixed64(), in.varint()};
  const auto presented = storage::epoch_history::decode(in);
  unique_lock lock(mutex_);
  if (from >= partners_.size() || presented.epochs.empty())
    throw decode_error("a message from another shard is malformed: its header names an unknown shard, or has no epoch");
  const auto bit = std::uint64_t{1} << from;
  const auto own = shared_.settings.place.shard;
  if (generation_ != 0 && generation_there != 0 && generation_ != generation_there) {
    foreign_ |= bit;
    lock.unlock();
    if (generation_priority_of(own, is_recovering()) < generation_priority_of(from, is_recovering_there))
      stop_as_not_current(name_of(own) + " is of another timeline than " + name_of(from) +
                              ". Its data are from another system, from another restore, or from before a restore",
                          false);
    return stamp_status::foreign;
  }
  foreign_ &= ~bit;
  update_own_epoch();
  if (!is_recovering() && known_there.end > own_.resumed_at && !own_.contains(known_there)) {
    lock.unlock();
    stop_as_not_current(name_of(own) + " has gone back in time, and lacks records that " + name_of(from) + " has seen", true);
    return stamp_status::dropped;
  }
  auto& p = partners_[from];
  const auto named = std::find_if(own_.epochs.rbegin(), own_.epochs.rend() - 1, [&](const auto& r) { return r.id == known_there.id; });
  p.knows_epoch = static_cast<std::size_t>(own_.epochs.rend() - named) - 1;
  stamps_received_ |= bit;
  const auto found = merge_epoch_history(p, presented) ? stamp_status::accepted : stamp_status::rejected;
  const bool lacks_generation = generation_ == 0;
  lock.unlock();
  if (lacks_generation) adopt_generation(from, generation_there, is_recovering_there);
  return found;
} catch (const decode_error& e) {
  telemetry::log(telemetry::level::error,
                 "dropped a message from another shard, because its stamp (the sender's epoch history) cannot be decoded",
                 {{"shard", std::to_string(from)}, {"why", e.what()}});
  return stamp_status::dropped;
}

// Whether to accept a message from another shard. Recovery messages are accepted even if the sender has lost records, or if this shard is
// recovering.
bool partner_shards::admit(shard_id from, message_kind kind, std::string_view stamp) {
  const auto found = read_stamp(from, stamp);
  if (found == stamp_status::dropped || phase_ == phase::not_current) return false;
  // From a shard with a different generation id, accept nothing but greetings. The reply to a greeting reveals the mismatch, which may make
  // that shard stop.
  if (found == stamp_status::foreign) return kind == message_kind::greet;
  if (is_recovery_message(kind)) return true;
  if (found == stamp_status::rejected) ports_.greet(from, {});
  return found == stamp_status::accepted && serves();
}

// Merges the epoch history that another shard has sent into what this shard knows about the sender. Returns false if the sender lacks
// records that it is known to have had. Also returns false if the history leaves a gap, because it omits epochs that this shard has not
// seen yet.
bool partner_shards::merge_epoch_history(partner& p, const storage::epoch_history& presented) {
  auto& known = p.known;
  const auto before = known.last(), now = presented.last();
  if (presented.highest_id > known.highest_id) p.is_stored = false;
  known.highest_id = std::max(known.highest_id, presented.highest_id);
  // Ignore an epoch history that has nothing new, for example because its message was overtaken.
  if (!known.epochs.empty() && now.id == before.id && now.end <= before.end) return true;
  const auto shared =
      std::find_if(known.epochs.rbegin(), known.epochs.rend(), [&](const auto& r) { return r.id == presented.epochs.front().id; });
  if (shared == known.epochs.rend() && presented.epochs.front().id != 0) return false;
  if (!presented.contains(before) && presented.resumed_at < before.end) return false;
  known.epochs.erase(shared == known.epochs.rend() ? known.epochs.begin() : std::next(shared).base(), known.epochs.end());
  known.epochs.insert(known.epochs.end(), presented.epochs.begin(), presented.epochs.end());
  known.resumed_at = presented.resumed_at;
  assert_that(known.contains(before) || known.resumed_at >= before.end, "a partner's records are forgotten only after its recovery");
  p.is_stored = false;
  p.has_new_epochs = p.has_new_epochs || now.id != before.id;
  return true;
}

// Gives this shard its generation id, which all shards of a system share. Usually, this shard adopts the id that the shard `from` has
// presented. In a new system, shard 0 chooses the generation id once all other shards have reported that they have none. Shard 0 derives
// the generation id from its timeline id, which is already durable, so it makes the same choice after a crash.
void partner_shards::adopt_generation(shard_id from, std::uint64_t presented, bool is_recovering_there) {
  unique_lock lock(mutex_);
  partners_[from].lacks_generation = presented == 0;
  const bool is_new_system = shared_.settings.place.shard == 0 &&
                             std::all_of(partners_.begin() + 1, partners_.end(), [](const partner& p) { return p.lacks_generation; });
  if (generation_ != 0 || !(is_new_system || (presented != 0 && !is_recovering_there))) return;
  const auto generation = generation_ = is_new_system ? timeline_ | 1U : presented;
  lock.unlock();
  append_request note{.deferrable = true};
  note.derived.meta.emplace_back(storage::generation_key, storage::number_key(generation));
  shared_.journal.append(std::move(note));
  for (shard_id partner = 1; is_new_system && partner < shared_.settings.place.shards; ++partner) ports_.greet(partner, {});
}

storage::epoch_history partner_shards::known_of(shard_id partner) {
  const lock_guard lock(mutex_);
  return partners_.at(partner).known;
}

storage::epoch_history partner_shards::own() {
  const lock_guard lock(mutex_);
  update_own_epoch();
  return own_;
}

// Tells a shard on another node how far this shard's journal has come, so that a later loss can be detected. A shard on the same node would
// be useless as a witness, because its disk would be reverted together with this shard's.
void partner_shards::inform_witness() {
  const auto now_ms = shared_.time.steady_ms();
  if (now_ms < next_witness_at_ms_ || !serves()) return;
  // The witness is informed by a greeting (an empty message), which is sent after witness_delay. The commits in the first half of that
  // delay share this greeting, and a later commit schedules a new greeting. So every commit has at least half the delay to become durable
  // before its greeting is sent.
  next_witness_at_ms_ = now_ms + witness_delay.count() / 2;
  const auto place = shared_.settings.place;
  for (shard_id left = place.shards; left > 0; --left) {
    const auto& route = ports_.requests.route(last_witness_ = (last_witness_ + 1) % place.shards);
    const auto node = route.leader().node;
    if (last_witness_ != place.shard && !route.is_down() && !node.empty() && node != ports_.requests.node())
      return ports_.greet(last_witness_, witness_delay);
  }
}

void partner_shards::add_to(storage::write_transaction& commit) {
  inform_witness();
  const lock_guard lock(mutex_);
  if (!std::exchange(is_epoch_stored_, true)) storage::put_epoch(commit, first_sequence_, epoch_id_);
  for (shard_id shard = 0; shard < partners_.size(); ++shard)
    if (auto& p = partners_[shard]; !std::exchange(p.is_stored, true))
      storage::put_partner_epoch_history(commit, shard, p.known, std::exchange(p.has_new_epochs, false));
}

std::string partner_shards::name_of(shard_id shard) const { return describe_shard(shared_.system, {shard, shared_.settings.place.shards}); }

// Stops this shard, because its data are outdated. The callback `on_not_current` tells the node, but only after one more commit of this
// shard has succeeded. That commit rules out a false alarm: a deposed Raft leader also looks outdated, but its commit fails, so its node
// keeps running.
//
// If this shard has lost records, the cause is stored (`is_remembered`), so that every later start fails. A mismatch of generation ids is
// not stored, because it may be the other shard that has the wrong data.
void partner_shards::stop_as_not_current(const std::string& cause, bool is_remembered) {
  if (phase_.exchange(phase::not_current) == phase::not_current) return;
  append_request mark{.on_durable = {std::bind_front(ports_.on_not_current, std::string(storage::not_current(cause).what()))}};
  if (is_remembered) mark.derived.meta.emplace_back(storage::gone_back_key, cause);
  shared_.journal.append(std::move(mark));
}

bool partner_shards::is_confirmed() const noexcept {
  if (!serves()) return false;
  if (is_confirmed_) return true;
  const milliseconds waited(shared_.time.steady_ms() - started_at_ms_);
  for (shard_id shard = 0; shard < shared_.settings.place.shards; ++shard) {
    const auto& route = ports_.requests.route(shard);
    const bool runs = !route.is_down() && !route.leader().node.empty();
    if (!has_received_stamp(shard) && waited < (runs ? answer_wait_max : leader_wait_max)) return false;
  }
  if (!is_confirmed_.exchange(true)) ports_.on_confirmed();
  return true;
}

void partner_shards::end_recovery(std::uint64_t resumed_at) {
  const lock_guard lock(mutex_);
  own_.resumed_at = resumed_at;
  auto before = phase::recovering;
  // Resume serving, unless the shard has meanwhile been stopped because it lacks records.
  phase_.compare_exchange_strong(before, phase::serving);
  assert_that(before != phase::serving, "only a recovery lets a shard serve again, and it ends once");
}

std::vector<std::string> partner_shards::awaited_names() const {
  std::vector<std::string> names;
  for (const auto& [shard, waited] : unresponsive_shards(network_, recovery_purpose, {})) names.push_back(name_of(shard));
  names.erase(std::unique(names.begin(), names.end()), names.end());  // a microservice may have several shards
  return names;
}

}  // namespace crema::actors
