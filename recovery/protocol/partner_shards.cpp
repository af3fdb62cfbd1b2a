#include "recovery/protocol/partner_shards.hpp"

#include <algorithm>
#include <utility>

#include "actors/network/silent_shards.hpp"
#include "core/base/process/assertion.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/text/program_name.hpp"
#include "core/base/text/text.hpp"
#include "core/declaration/microservices.hpp"
#include "recovery/tables/lost_records.hpp"

namespace crema::actors {

namespace {

bool is_of_recovery(message_kind kind) { return kind == message_kind::greet || kind == message_kind::read_lost_records; }

}  // namespace

partner_shards::partner_shards(const shard_dependencies& shared, const std::vector<context_status>& contexts, ports p)
    : shared_(shared),
      contexts_(contexts),
      ports_(std::move(p)),
      first_sequence_(shared.journal.durable()),
      run_(storage::checksum(shared.settings.random_token(), 0) | 1U),
      confirmed_at_ms_(shared.time.steady_ms() + (ports_.awaits_confirmation ? milliseconds(confirmation_wait_max).count() : 0)),
      heard_(std::uint64_t{1} << shared.settings.place.shard),
      network_(ports_.requests, shared.settings.place.shard,
               {std::bind_front(&partner_shards::stamp_for, this), std::bind_front(&partner_shards::admit, this)}) {
  const auto now = shared.store.read();
  if (const auto why = now->get(storage::table::meta, storage::gone_back_key))
    throw storage::storage_error(storage::storage_errc::outdated, std::string(*why));
  if (storage::pending_recovery::read(*now)) phase_ = phase::recovering;
  for (const auto& c : shared.system.contexts) {
    const auto creates_one = [&](const schedule_declaration& s) { return s.to == 0 && shared.system.receiver_of(*s.command) == &c; };
    if (c.key_of || c.allocates_numbers() || std::ranges::any_of(shared.system.schedules, creates_one)) numbering_.push_back(c.index);
  }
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
  lock.unlock();
  std::string stamp;
  wire::put_fixed64(stamp, known.id);
  wire::put_varint(stamp, known.end);
  shown.encode(stamp);
  return stamp;
}

// A partner may know what this shard has lost until it hears that it has resumed.
partner_shards::verdict partner_shards::read_stamp(shard_id from, std::string_view stamp) try {
  wire::reader in(stamp);
  const storage::lineage::run known_there{in.fixed64(), in.varint()};
  const auto presented = storage::lineage::decode(in);
  unique_lock lock(mutex_);
  if (from >= partners_.size() || presented.runs.empty()) throw decode_error("it names no shard, or no run");
  catch_up();
  if (!is_recovering() && known_there.end > own_.resumed_at && !own_.contains(known_there)) {
    lock.unlock();
    go_back(from);
    return verdict::dropped;
  }
  auto& p = partners_[from];
  const auto named = std::find_if(own_.runs.rbegin(), own_.runs.rend() - 1, [&](const auto& r) { return r.id == known_there.id; });
  p.knows_run = static_cast<std::size_t>(own_.runs.rend() - named) - 1;
  heard_ |= std::uint64_t{1} << from;
  return learn(p, presented) ? verdict::accepted : verdict::refused;
} catch (const decode_error& e) {
  telemetry::log(telemetry::level::error, "cannot read the stamp of another shard", {{"shard", std::to_string(from)}, {"why", e.what()}});
  return verdict::dropped;
}

// The messages of a recovery also pass from a partner that is refused, and while this shard is recovering.
bool partner_shards::admit(shard_id from, message_kind kind, std::string_view stamp) {
  const auto found = read_stamp(from, stamp);
  if (is_of_recovery(kind)) return found != verdict::dropped && phase_ != phase::gone_back;
  if (found == verdict::refused) ports_.on_refused(from);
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

storage::lineage partner_shards::known_of(shard_id partner) {
  const lock_guard lock(mutex_);
  return partners_.at(partner).known;
}

storage::lineage partner_shards::own() {
  const lock_guard lock(mutex_);
  catch_up();
  return own_;
}

void partner_shards::add_to(storage::transaction& commit) {
  const lock_guard lock(mutex_);
  if (!std::exchange(is_run_stored_, true)) storage::put_run(commit, first_sequence_, run_);
  for (shard_id shard = 0; shard < partners_.size(); ++shard)
    if (auto& p = partners_[shard]; !std::exchange(p.is_stored, true))
      storage::put_partner_lineage(commit, shard, p.known, std::exchange(p.has_new_runs, false));
}

// A leader that was replaced also lacks the runs of its successor. Its commit fails.
void partner_shards::go_back(shard_id noticed_by) {
  if (phase_.exchange(phase::gone_back) == phase::gone_back) return;
  const auto place = shared_.settings.place;
  const auto why = capitalized(describe_shard(shared_.system, place)) +
                   " has gone back in time: " + describe_shard(shared_.system, {noticed_by, place.shards}) +
                   " knows records of it that these data lack. " +
                   with_program_name("Put its current data back, or run 'crema recover' (docs/operate/recover.md).");
  append_request mark{.on_durable = {std::bind_front(ports_.on_gone_back, why)}};
  mark.derived.meta.emplace_back(storage::gone_back_key, why);
  shared_.journal.append(std::move(mark));
}

bool partner_shards::is_confirmed() const noexcept {
  if (!serves()) return false;
  if (is_confirmed_) return true;
  for (shard_id shard = 0; shard < shared_.settings.place.shards && shared_.time.steady_ms() < confirmed_at_ms_; ++shard)
    if (!has_heard(shard) && !network_.is_down(shard)) return false;
  return is_confirmed_ = true;
}

void partner_shards::end_recovery(std::uint64_t resumed_at) {
  const lock_guard lock(mutex_);
  assert_that(is_recovering(), "only a recovery lets a shard serve again, and it ends once");
  own_.resumed_at = resumed_at;
  phase_ = phase::serving;
}

std::vector<std::string> partner_shards::awaited_names() const {
  std::vector<std::string> names;
  for (const auto& [shard, waited] : silent_shards(network_, recovery_purpose, {}))
    names.push_back(describe_shard(shared_.system, {shard, shared_.settings.place.shards}));
  return names;
}

}  // namespace crema::actors
