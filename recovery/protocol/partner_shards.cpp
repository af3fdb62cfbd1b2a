#include "recovery/protocol/partner_shards.hpp"

#include <algorithm>
#include <utility>

#include "actors/network/silent_shards.hpp"
#include "core/base/process/assertion.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/declaration/microservices.hpp"
#include "recovery/tables/lost_records.hpp"
#include "storage/kv/directory/not_current.hpp"
#include "storage/layout/layout.hpp"
#include "storage/tables/format.hpp"

namespace crema::actors {

namespace {

bool is_of_recovery(message_kind kind) { return kind == message_kind::greet || kind == message_kind::read_lost_records; }

// Which of two histories is the system's own cannot be told from their order: an operator may have brought back an old backup of one shard,
// or put in place only one shard of a restore. But she has just replaced the data of a recovering shard. Otherwise the first shard decides.
int claim_of(shard_id shard, bool is_recovering) { return (is_recovering ? 0 : 2) + (shard == 0 ? 1 : 0); }

}  // namespace

partner_shards::partner_shards(const shard_dependencies& shared, const std::vector<context_status>& contexts, ports p)
    : shared_(shared),
      contexts_(contexts),
      ports_(std::move(p)),
      numbering_(storage::numbering_contexts(shared.system)),
      first_sequence_(shared.journal.durable()),
      run_(storage::checksum(shared.settings.random_token(), 0) | 1U),
      history_(std::stoull(storage::history_of(shared.store), nullptr, 16)),
      started_at_ms_(shared.time.steady_ms()),
      heard_(std::uint64_t{1} << shared.settings.place.shard),
      is_confirmed_(!ports_.on_confirmed),
      network_(ports_.requests, shared.settings.place.shard,
               {std::bind_front(&partner_shards::stamp_for, this), std::bind_front(&partner_shards::admit, this)}) {
  const auto now = shared.store.read();
  storage::refuse_if_gone_back(*now);
  if (storage::pending_recovery::read(*now)) phase_ = phase::recovering;
  origin_ = storage::read_origin(*now);
  own_ = storage::read_lineage(*now);
  while (partners_.size() < shared.settings.place.shards)
    partners_.push_back({storage::read_partner_lineage(*now, static_cast<shard_id>(partners_.size()))});
}

// A run counts from its first durable record, whose commit has its id.
void partner_shards::catch_up() {
  const auto durable = shared_.journal.durable();
  if (durable == first_sequence_) return;
  if (own_.last().id != run_) own_.runs.push_back({run_});
  own_.runs.back().end = durable;
}

std::uint64_t partner_shards::highest_number() const {
  std::uint64_t highest = 0;
  for (const auto context : numbering_) highest = std::max(highest, contexts_[context].last_id.load());
  return highest;
}

std::optional<std::string> partner_shards::stamp_for(shard_id to, message_kind kind) {
  if (!serves() && !is_of_recovery(kind)) return std::nullopt;
  storage::lineage shown{{}, highest_number()};
  unique_lock lock(mutex_);
  catch_up();
  const auto& p = partners_.at(to);
  assert_that(p.knows_run < own_.runs.size(), "a stamp names at least the latest run");
  shown.runs.assign(own_.runs.begin() + static_cast<std::ptrdiff_t>(p.knows_run), own_.runs.end());
  shown.resumed_at = own_.resumed_at;
  const auto known = p.known.last();
  const auto origin = origin_;
  lock.unlock();
  std::string stamp;
  wire::put_fixed64(stamp, origin);
  wire::put_varint(stamp, serves() ? 0 : 1);
  wire::put_fixed64(stamp, known.id);
  wire::put_varint(stamp, known.end);
  shown.encode(stamp);
  return stamp;
}

// A partner may know what this shard has lost until it hears that it has resumed.
partner_shards::verdict partner_shards::read_stamp(shard_id from, std::string_view stamp) try {
  wire::reader in(stamp);
  const auto origin_there = in.fixed64();
  const bool is_recovering_there = in.varint() != 0;
  const storage::lineage::run known_there{in.fixed64(), in.varint()};
  const auto presented = storage::lineage::decode(in);
  unique_lock lock(mutex_);
  if (from >= partners_.size() || presented.runs.empty()) throw decode_error("it names no shard, or no run");
  const auto bit = std::uint64_t{1} << from;
  const auto own = shared_.settings.place.shard;
  if (origin_ != 0 && origin_there != 0 && origin_ != origin_there) {
    foreign_ |= bit;
    lock.unlock();
    if (claim_of(own, is_recovering()) < claim_of(from, is_recovering_there))
      stop_for(name_of(own) + " is of another history than " + name_of(from) + ". It is from another system or restore, or precedes one",
               false);
    return verdict::foreign;
  }
  foreign_ &= ~bit;
  catch_up();
  if (!is_recovering() && known_there.end > own_.resumed_at && !own_.contains(known_there)) {
    lock.unlock();
    stop_for(name_of(own) + " has gone back in time, and lacks records that " + name_of(from) + " knows", true);
    return verdict::dropped;
  }
  auto& p = partners_[from];
  const auto named = std::find_if(own_.runs.rbegin(), own_.runs.rend() - 1, [&](const auto& r) { return r.id == known_there.id; });
  p.knows_run = static_cast<std::size_t>(own_.runs.rend() - named) - 1;
  heard_ |= bit;
  const auto found = learn(p, presented) ? verdict::accepted : verdict::refused;
  const bool lacks_origin = origin_ == 0;
  lock.unlock();
  if (lacks_origin) learn_origin(from, origin_there, is_recovering_there);
  return found;
} catch (const decode_error& e) {
  telemetry::log(telemetry::level::error, "cannot read the stamp of another shard", {{"shard", std::to_string(from)}, {"why", e.what()}});
  return verdict::dropped;
}

// The messages of a recovery also pass from a partner that is refused, and while this shard is recovering.
bool partner_shards::admit(shard_id from, message_kind kind, std::string_view stamp) {
  const auto found = read_stamp(from, stamp);
  if (found == verdict::dropped || phase_ == phase::not_current) return false;
  if (found == verdict::foreign) return kind == message_kind::greet;  // the stamp of the reply may stop that shard
  if (is_of_recovery(kind)) return true;
  if (found == verdict::refused) ports_.greet(from, {});
  return found == verdict::accepted && serves();
}

// Returns false if the partner lacks what is known of it, or has left out runs that are not known.
bool partner_shards::learn(partner& p, const storage::lineage& presented) {
  auto& known = p.known;
  const auto before = known.last(), now = presented.last();
  if (presented.highest_number > known.highest_number) p.is_stored = false;
  known.highest_number = std::max(known.highest_number, presented.highest_number);
  if (!known.runs.empty() && now.id == before.id && now.end <= before.end) return true;  // it was overtaken, or nothing is new
  const auto shared =
      std::find_if(known.runs.rbegin(), known.runs.rend(), [&](const auto& r) { return r.id == presented.runs.front().id; });
  if (shared == known.runs.rend() && presented.runs.front().id != 0) return false;
  if (!presented.contains(before) && presented.resumed_at < before.end) return false;
  known.runs.erase(shared == known.runs.rend() ? known.runs.begin() : std::next(shared).base(), known.runs.end());
  known.runs.insert(known.runs.end(), presented.runs.begin(), presented.runs.end());
  known.resumed_at = presented.resumed_at;
  assert_that(known.contains(before) || known.resumed_at >= before.end, "a partner's records are forgotten only after its recovery");
  p.is_stored = false;
  p.has_new_runs = p.has_new_runs || now.id != before.id;
  return true;
}

// The first shard gives a new system its origin, once every other shard has said that it has none. It takes its history id, which is
// durable already, so it chooses the same origin again after a crash.
void partner_shards::learn_origin(shard_id from, std::uint64_t presented, bool is_recovering_there) {
  unique_lock lock(mutex_);
  partners_[from].lacks_origin = presented == 0;
  const bool is_new_system = shared_.settings.place.shard == 0 &&
                             std::all_of(partners_.begin() + 1, partners_.end(), [](const partner& p) { return p.lacks_origin; });
  if (origin_ != 0 || !(is_new_system || (presented != 0 && !is_recovering_there))) return;
  const auto origin = origin_ = is_new_system ? history_ | 1U : presented;
  lock.unlock();
  append_request note{.deferrable = true};
  note.derived.meta.emplace_back(storage::origin_key, storage::number_key(origin));
  shared_.journal.append(std::move(note));
  for (shard_id partner = 1; is_new_system && partner < shared_.settings.place.shards; ++partner) ports_.greet(partner, {});
}

storage::lineage partner_shards::known_of(shard_id partner) {
  const lock_guard lock(mutex_);
  return partners_.at(partner).known;
}

storage::lineage partner_shards::own() {
  const lock_guard lock(mutex_);
  catch_up();
  return own_;
}

// A shard on the same node would be reverted together with this one, so it is no witness.
void partner_shards::inform_witness() {
  const auto now_ms = shared_.time.steady_ms();
  if (now_ms < next_witness_at_ms_ || !serves()) return;
  next_witness_at_ms_ = now_ms + witness_delay.count() / 2;  // so each commit has time to become durable before a greeting
  const auto place = shared_.settings.place;
  for (shard_id left = place.shards; left > 0; --left) {
    const auto& route = ports_.requests.route(last_witness_ = (last_witness_ + 1) % place.shards);
    const auto node = route.leader().node;
    if (last_witness_ != place.shard && !route.is_down() && !node.empty() && node != ports_.requests.node())
      return ports_.greet(last_witness_, witness_delay);
  }
}

void partner_shards::add_to(storage::transaction& commit) {
  inform_witness();
  const lock_guard lock(mutex_);
  if (!std::exchange(is_run_stored_, true)) storage::put_run(commit, first_sequence_, run_);
  for (shard_id shard = 0; shard < partners_.size(); ++shard)
    if (auto& p = partners_[shard]; !std::exchange(p.is_stored, true))
      storage::put_partner_lineage(commit, shard, p.known, std::exchange(p.has_new_runs, false));
}

std::string partner_shards::name_of(shard_id shard) const { return describe_shard(shared_.system, {shard, shared_.settings.place.shards}); }

// A leader that was replaced also lacks the runs of its successor. Its commit fails, so its node goes on.
// Lost records stay lost, so each later start is refused too. Another history is not remembered: the other shard may be the wrong one.
void partner_shards::stop_for(const std::string& cause, bool is_remembered) {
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
    if (!has_heard(shard) && waited < (runs ? answer_wait_max : leader_wait_max)) return false;
  }
  if (!is_confirmed_.exchange(true)) ports_.on_confirmed();
  return true;
}

void partner_shards::end_recovery(std::uint64_t resumed_at) {
  const lock_guard lock(mutex_);
  own_.resumed_at = resumed_at;
  auto before = phase::recovering;
  phase_.compare_exchange_strong(before, phase::serving);  // a shard that has been refused meanwhile stays so
  assert_that(before != phase::serving, "only a recovery lets a shard serve again, and it ends once");
}

std::vector<std::string> partner_shards::awaited_names() const {
  std::vector<std::string> names;
  for (const auto& [shard, waited] : silent_shards(network_, recovery_purpose, {})) names.push_back(name_of(shard));
  names.erase(std::unique(names.begin(), names.end()), names.end());  // a microservice may have several shards
  return names;
}

}  // namespace crema::actors
