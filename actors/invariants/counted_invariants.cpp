#include "actors/invariants/counted_invariants.hpp"

#include <algorithm>
#include <utility>

#include "core/base/process/step.hpp"
#include "core/base/telemetry/log.hpp"
#include "storage/tables/lost_records.hpp"
#include "storage/tables/open_items.hpp"

namespace crema::actors {

namespace {

constexpr std::size_t counted_records_per_turn = 2000;
constexpr std::size_t recent_outgoing_max = 8192;

}  // namespace

counted_invariants::counted_invariants(const locator& locations, const type_catalog& types, const storage::store& from,
                                       std::function<bool(shard_id)> is_unresponsive)
    : locations_(locations),
      types_(types),
      store_(from),
      is_unresponsive_(std::move(is_unresponsive)),
      sums_(locations.system, locations.settings.invariants_open_max),
      log_(types, 1),
      peers_(storage::invariant_peers(locations.system, locations.settings.place)) {
  if (!peers_.empty()) {
    digest_ = storage::checksum(sums_.names(), 0);
    peers_[shard_].has_more = false;
  }
  try {
    storage::load_accepted_differences(*from.read(), locations.system, sums_);
    const auto stored = storage::stored_invariants::read(*from.read(), locations.system);
    if (!stored || !sums_.decode(stored->sums)) return;  // the checkpoint is missing, or was stored for different invariants
    log_.seek(stored->position);
    at_ = stored->at;
    for (std::size_t i = 0; i < peers_.size(); ++i) static_cast<storage::stored_invariants::peer&>(peers_[i]) = stored->peers[i];
  } catch (const std::exception& e) {
    telemetry::log(telemetry::level::warn, "cannot read the stored invariants; recounting them", {{"error", e.what()}});
  }
}

void counted_invariants::resume() {
  const lock_guard lock(mutex_);
  catch_up();
  log_.seek(log_.position());
  // If this shard has lost records, other shards may already have counted the amounts in those records. So act as if there were new amounts
  // for every other shard. Each of them is then notified and fetches from this shard, and the response tells it about the loss.
  for (const auto resumed_at = storage::end_of_lost_records(*store_.read()); auto& p : peers_)
    if (&p != &peers_[shard_]) p.amounts_end = std::max(p.amounts_end, resumed_at);
}

bool counted_invariants::read_journal(timestamp now) {
  const lock_guard lock(mutex_);
  catch_up();  // before taking the snapshot, so that no commit is missed
  if (log_.is_behind()) {
    const auto some = log_.read(*store_.read(), counted_records_per_turn);
    for (const auto& r : some->records) count_own(*r);
  }
  if (!log_.is_behind() && began_.ms == 0) began_ = now;
  return log_.is_behind();
}

bool counted_invariants::add(const committed_batch_ptr& batch) {
  {
    const lock_guard lock(waiting_mutex_);
    waiting_.push_back(batch);
  }
  if (mutex_.try_lock()) {
    const lock_guard lock(mutex_, std::adopt_lock);
    catch_up();
  }
  return !has_updates_.exchange(true);
}

void counted_invariants::catch_up() {
  std::vector<committed_batch_ptr> some;
  {
    const lock_guard lock(waiting_mutex_);
    some.swap(waiting_);
  }
  for (auto& batch : some) {
    log_.offer(std::move(batch));
    if (const auto next = log_.next_offered())
      for (const auto& r : next->records) count_own(*r);
  }
}

void counted_invariants::start_over(bool ungroups) {
  sums_.clear(ungroups);
  log_.seek(1);
  began_ = {};
  peers_.assign(peers_.size(), {});
  if (!peers_.empty()) peers_[shard_].has_more = false;
}

void counted_invariants::count_events(const storage::journal_record& r, const invariant_sums::entry_filter& filter) {
  const process::critical_section under_lock;
  for (const auto& e : r.events) try {
      process::run_step(
          {e.type().name, "the invariants", 0, process::mix(process::mix(static_cast<std::uint64_t>(r.at.ms), r.subject.id), r.sequence)},
          [&] {
            mutex_.assume_held();
            filter ? sums_.count(e, r.subject.id, r.at, filter) : sums_.count(e, r.subject.id, r.at);
          });
    } catch (const std::exception& why) {  // an exception from the author's function must not end the journal's thread
      telemetry::log(telemetry::level::error, "an event could not be counted in the invariants, and is skipped; their totals may be wrong",
                     {{"error", why.what()}});
    }
}

void counted_invariants::peer::note_outgoing_amount(std::uint64_t sequence) {
  if (amounts_end > sequence) return;
  amounts_end = sequence + 1;
  if (recent.size() == recent_outgoing_max) recent.pop_front();
  recent.push_back(sequence);
}

shard_id counted_invariants::counting_shard_of(const invariant_declaration& of, const invariant_entry& entry, std::uint64_t id,
                                               shard_id recorder) const {
  return storage::counting_shard(*locations_.shard_map, of, entry, id, recorder);
}

[[gnu::flatten]] void counted_invariants::count_own(const storage::journal_record& r) {
  at_ = r.at;
  if (r.events.empty()) return;
  if (peers_.empty()) return count_events(r);
  const invariant_sums::entry_filter is_here = [this, &r](const invariant_declaration& of, const invariant_entry& entry, std::uint64_t id)
                                                   REQUIRES(mutex_) {
                                                     const auto home = counting_shard_of(of, entry, id, shard_);
                                                     if (home != shard_) peers_[home].note_outgoing_amount(r.sequence);
                                                     return home == shard_;
                                                   };
  count_events(r, is_here);
}

std::uint64_t counted_invariants::changes() {
  has_updates_ = false;
  const lock_guard lock(mutex_);
  catch_up();
  return log_.position() + foreign_pieces_;
}

counted_invariants::exchange counted_invariants::next_exchange(shard_id with) {
  const lock_guard lock(mutex_);
  const auto& p = peers_[with];
  if (with == shard_) return {};
  return {{journal_reader_id::invariants, p.position, digest_},
          p.has_more,
          !sums_.satisfied(),
          p.confirmed < p.amounts_end ? std::optional(amounts_notice{p.amounts_end}) : std::nullopt};
}

void counted_invariants::confirm(shard_id by, std::uint64_t position) {
  const lock_guard lock(mutex_);
  peers_[by].confirmed = std::max(peers_[by].confirmed, position);
}

void counted_invariants::receive(shard_id from, const journal_piece& piece) {
  const auto records = piece.decode_records(from, types_);
  const lock_guard lock(mutex_);
  auto& p = peers_[from];
  if (piece.position != p.position) return;
  if (piece.reports_loss()) return start_over();
  const invariant_sums::entry_filter is_here = [&](const invariant_declaration& of, const invariant_entry& entry, std::uint64_t id) {
    return counting_shard_of(of, entry, id, from) == shard_;
  };
  for (const auto& r : records) count_events(*r, is_here);
  if (!records.empty()) ++foreign_pieces_;
  p.position = piece.next;
  p.has_more = !piece.is_last();
}

bool counted_invariants::has_amount_for(shard_id to, const storage::raw_record& raw) {
  const auto& recent = peers_[to].recent;
  if (!recent.empty() && raw.sequence >= recent.front() && raw.sequence < log_.position())
    return std::ranges::binary_search(recent, raw.sequence);
  auto head = storage::decode_head(raw.sequence, raw.body, types_);
  storage::journal_record r;
  r.sequence = raw.sequence;
  r.at = head.at;
  r.subject.id = head.id;
  while (r.events.size() < head.events) r.events.push_back(storage::decode_next_event(head.encoded, types_));
  bool has_one = false;
  const invariant_sums::entry_filter only_inspects = [&](const invariant_declaration& of, const invariant_entry& entry, std::uint64_t id) {
    has_one = has_one || counting_shard_of(of, entry, id, shard_) == to;
    return false;
  };
  count_events(r, only_inspects);
  return has_one;
}

std::optional<journal_piece> counted_invariants::serve(shard_id to, const journal_request& request) {
  const lock_guard lock(mutex_);
  catch_up();
  const bool has_same_invariants = to < peers_.size() && request.digest == digest_;
  if (has_same_invariants && log_.is_behind()) return std::nullopt;
  journal_piece piece{request.position};
  // Take the maximum, because requests may arrive out of order.
  if (to < peers_.size()) peers_[to].confirmed = std::max(peers_[to].confirmed, request.position);
  if (has_same_invariants && request.position >= peers_[to].amounts_end) {
    piece.next = piece.end = std::max(request.position, log_.position());
    return piece;
  }
  const auto now = store_.read();
  storage::journal_follower log(types_, request.position);
  // Skip a damaged record. Its amounts will be missing from the invariants of the requesting shard.
  log.skip_damage([](const std::exception&) {});
  auto left = counted_records_per_turn;
  const bool has_ended = log.scan(*now, [&](const storage::raw_record& raw) REQUIRES(mutex_) {
    // After a loss of data, this shard's journal may have reused some sequences of the lost records. The response must not end among these
    // sequences. Otherwise the requesting shard's next position would suggest that it had read lost records, and that shard would have to
    // start counting from the beginning.
    if (left == 0 && !storage::has_read_lost_records(*now, raw.sequence)) return false;
    left -= std::min<std::size_t>(left, 1);
    if (!has_same_invariants || has_amount_for(to, raw)) piece.add(raw.sequence, raw.partition, raw.body);
    return true;
  });
  piece.end = storage::next_sequence(*now);
  piece.next = has_ended ? std::max(piece.end, request.position) : log.position();
  return piece;
}

counted_invariants::view counted_invariants::snapshot_sums(timestamp now, std::chrono::seconds pending, std::size_t listed_max) {
  bool has_silent_peer = false;
  for (shard_id shard = 0; shard < peer_count_; ++shard) has_silent_peer = has_silent_peer || is_unresponsive_(shard);
  const lock_guard lock(mutex_);
  catch_up();
  timestamp violated_before{now.ms - std::chrono::milliseconds(pending).count()};
  if (began_.ms == 0 || began_.ms >= violated_before.ms) violated_before = {};
  // `has_all` says whether all amounts from other shards have been counted. A shard that does not respond may have further amounts. That
  // possibility is ignored if the two sums of every invariant are already equal.
  const bool has_all = std::ranges::none_of(peers_, &peer::has_more) && (sums_.satisfied() || !has_silent_peer);
  const bool has_given_all = std::ranges::all_of(peers_, [](const peer& p) { return p.confirmed >= p.amounts_end; });
  view v{log_.position(), at_, {}};
  for (std::size_t i = 0; i < locations_.system.invariants.size(); ++i) {
    const bool is_local = !locations_.system.invariants[i].may_cross_shards();
    const auto before = is_local || has_all ? violated_before : timestamp{};
    v.invariants.push_back({sums_.of(i, before, listed_max), before, is_local || (has_all && has_given_all)});
  }
  return v;
}

bool counted_invariants::has_caught_up(std::vector<std::uint64_t>& targets) {
  const lock_guard lock(mutex_);
  catch_up();
  if (log_.is_behind()) return false;
  for (auto i = targets.size(); i < peers_.size(); ++i) targets.push_back(peers_[i].amounts_end);
  for (std::size_t i = 0; i < peers_.size(); ++i)
    // `amounts_end` is the journal position up to which this shard has amounts for the peer. start_over() may have reset that position
    // since it was stored in `targets`, so wait only for the lower of the two values.
    if (peers_[i].has_more || peers_[i].confirmed < std::min(targets[i], peers_[i].amounts_end)) return false;
  return true;
}

bool counted_invariants::has_counted(std::uint64_t sequence) {
  const lock_guard lock(mutex_);
  catch_up();
  const auto is_caught_up = [sequence](const peer& p) { return !p.has_more && p.confirmed >= std::min(sequence, p.amounts_end); };
  return !log_.is_behind() && storage::journal_follower::lag(log_.position(), sequence) == 0 && std::ranges::all_of(peers_, is_caught_up);
}

std::optional<std::vector<invariant_sums::id_difference>> counted_invariants::compare(std::vector<invariant_sums::id_difference> ids,
                                                                                      bool accepts) {
  const lock_guard lock(mutex_);
  for (auto& n : ids) {
    const auto amount = sums_.difference_of(n.invariant, n.id);
    if (!amount) {
      start_over(true);
      return std::nullopt;
    }
    n.amount = *amount;
  }
  std::erase_if(ids, [&](const auto& n) REQUIRES(mutex_) { return n.amount == sums_.accepted_of(n.invariant, n.id); });
  if (accepts)
    for (const auto& n : ids) sums_.accept(n);
  return ids;
}

storage::stored_invariants counted_invariants::checkpoint() {
  const lock_guard lock(mutex_);
  return {log_.position(), at_, {peers_.begin(), peers_.end()}, sums_.encode()};
}

}  // namespace crema::actors
