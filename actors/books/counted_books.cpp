#include "actors/books/counted_books.hpp"

#include <algorithm>
#include <utility>

#include "core/base/process/step.hpp"
#include "core/base/telemetry/log.hpp"
#include "recovery/tables/lost_records.hpp"
#include "recovery/tables/open_items.hpp"

namespace crema::actors {

namespace {

constexpr std::size_t counted_records_per_turn = 2000;
constexpr std::size_t recent_owed_max = 8192;

}  // namespace

counted_books::counted_books(const locator& locations, const type_catalog& types, const storage::store& from,
                             std::function<bool(shard_id)> is_silent)
    : locations_(locations),
      types_(types),
      store_(from),
      is_silent_(std::move(is_silent)),
      sums_(locations.system, locations.settings.books_open_max),
      log_(types, 1),
      peers_(storage::book_peers(locations.system, locations.settings.place)) {
  if (!peers_.empty()) {
    digest_ = storage::checksum(sums_.names(), 0);
    peers_[shard_].has_more = false;
  }
  try {
    storage::load_accepted_differences(*from.read(), locations.system, sums_);
    const auto stored = storage::stored_books::read(*from.read(), locations.system);
    if (!stored || !sums_.decode(stored->sums)) return;  // the system may declare other books now
    log_.seek(stored->position);
    at_ = stored->at;
    for (std::size_t i = 0; i < peers_.size(); ++i) static_cast<storage::stored_books::peer&>(peers_[i]) = stored->peers[i];
  } catch (const std::exception& e) {
    telemetry::log(telemetry::level::warn, "cannot read the stored books; recounting them", {{"error", e.what()}});
  }
}

void counted_books::resume() {
  const lock_guard lock(mutex_);
  catch_up();
  log_.seek(log_.position());
  // Any other shard may have counted what this one has lost. It learns of that when it asks.
  for (const auto resumed_at = storage::end_of_lost_records(*store_.read()); auto& p : peers_)
    if (&p != &peers_[shard_]) p.owed_before = std::max(p.owed_before, resumed_at);
}

bool counted_books::read_journal(timestamp now) {
  const lock_guard lock(mutex_);
  catch_up();  // before taking the snapshot, so that no commit is missed
  if (log_.is_behind()) {
    const auto some = log_.read(*store_.read(), counted_records_per_turn);
    for (const auto& r : some->records) count_own(*r);
  }
  if (!log_.is_behind() && began_.ms == 0) began_ = now;
  return log_.is_behind();
}

bool counted_books::add(const committed_batch_ptr& batch) {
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

void counted_books::catch_up() {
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

void counted_books::start_over(bool ungroups) {
  sums_.clear(ungroups);
  log_.seek(1);
  began_ = {};
  peers_.assign(peers_.size(), {});
  if (!peers_.empty()) peers_[shard_].has_more = false;
}

void counted_books::count_events(const storage::journal_record& r, const book_sums::entry_filter& filter) {
  const process::critical_section under_lock;
  for (const auto& e : r.events) try {
      process::run_step(
          {e.type().name, "the books", 0, process::mix(process::mix(static_cast<std::uint64_t>(r.at.ms), r.subject.id), r.sequence)}, [&] {
            mutex_.assume_held();
            filter ? sums_.count(e, r.subject.id, r.at, filter) : sums_.count(e, r.subject.id, r.at);
          });
    } catch (const std::exception& why) {  // a book's own function must not end the journal's thread
      telemetry::log(telemetry::level::error, "the books skip an unreadable event", {{"error", why.what()}});
    }
}

void counted_books::peer::note_owed(std::uint64_t sequence) {
  if (owed_before > sequence) return;
  owed_before = sequence + 1;
  if (recent.size() == recent_owed_max) recent.pop_front();
  recent.push_back(sequence);
}

shard_id counted_books::home_of(const book_declaration& of, const book_entry& entry, std::uint64_t number, shard_id recorder) const {
  return storage::counting_shard(*locations_.shard_map, of, entry, number, recorder);
}

[[gnu::flatten]] void counted_books::count_own(const storage::journal_record& r) {
  at_ = r.at;
  if (r.events.empty()) return;
  if (peers_.empty()) return count_events(r);
  const book_sums::entry_filter is_here = [this, &r](const book_declaration& of, const book_entry& entry, std::uint64_t number)
                                              REQUIRES(mutex_) {
                                                const auto home = home_of(of, entry, number, shard_);
                                                if (home != shard_) peers_[home].note_owed(r.sequence);
                                                return home == shard_;
                                              };
  count_events(r, is_here);
}

std::uint64_t counted_books::changes() {
  has_updates_ = false;
  const lock_guard lock(mutex_);
  catch_up();
  return log_.position() + foreign_pieces_;
}

counted_books::exchange counted_books::next_exchange(shard_id with) {
  const lock_guard lock(mutex_);
  const auto& p = peers_[with];
  if (with == shard_) return {};
  return {{journal_reader_id::books, p.position, digest_},
          p.has_more,
          !sums_.balanced(),
          p.confirmed < p.owed_before ? std::optional(amounts_notice{p.owed_before}) : std::nullopt};
}

void counted_books::confirm(shard_id by, std::uint64_t position) {
  const lock_guard lock(mutex_);
  peers_[by].confirmed = std::max(peers_[by].confirmed, position);
}

void counted_books::receive(shard_id from, const journal_piece& piece) {
  const auto records = piece.decode_records(from, types_);
  const lock_guard lock(mutex_);
  auto& p = peers_[from];
  if (piece.position != p.position) return;
  if (piece.reports_loss()) return start_over();
  const book_sums::entry_filter is_here = [&](const book_declaration& of, const book_entry& entry, std::uint64_t number) {
    return home_of(of, entry, number, from) == shard_;
  };
  for (const auto& r : records) count_events(*r, is_here);
  if (!records.empty()) ++foreign_pieces_;
  p.position = piece.next;
  p.has_more = !piece.is_last();
}

bool counted_books::has_amount_for(shard_id to, const storage::raw_record& raw) {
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
  const book_sums::entry_filter only_looks = [&](const book_declaration& of, const book_entry& entry, std::uint64_t number) {
    has_one = has_one || home_of(of, entry, number, shard_) == to;
    return false;
  };
  count_events(r, only_looks);
  return has_one;
}

std::optional<journal_piece> counted_books::serve(shard_id to, const journal_request& request) {
  const lock_guard lock(mutex_);
  catch_up();
  const bool has_same_books = to < peers_.size() && request.digest == digest_;
  if (has_same_books && log_.is_behind()) return std::nullopt;
  journal_piece piece{request.position};
  if (to < peers_.size()) peers_[to].confirmed = std::max(peers_[to].confirmed, request.position);  // a request may be late
  if (has_same_books && request.position >= peers_[to].owed_before) {
    piece.next = piece.end = std::max(request.position, log_.position());
    return piece;
  }
  const auto now = store_.read();
  storage::journal_follower log(types_, request.position);
  log.skip_damage([](const std::exception&) {});  // the other shard's book then lacks these amounts
  auto left = counted_records_per_turn;
  const bool has_ended = log.scan(*now, [&](const storage::raw_record& raw) REQUIRES(mutex_) {
    if (left == 0 && !storage::has_read_lost_records(*now, raw.sequence)) return false;  // as in journal_server
    left -= std::min<std::size_t>(left, 1);
    if (!has_same_books || has_amount_for(to, raw)) piece.add(raw.sequence, raw.partition, raw.body);
    return true;
  });
  piece.end = storage::next_sequence(*now);
  piece.next = has_ended ? std::max(piece.end, request.position) : log.position();
  return piece;
}

counted_books::view counted_books::look(timestamp now, std::chrono::seconds pending, std::size_t listed_max) {
  bool has_silent_peer = false;
  for (shard_id shard = 0; shard < peer_count_; ++shard) has_silent_peer = has_silent_peer || is_silent_(shard);
  const lock_guard lock(mutex_);
  catch_up();
  timestamp broken_before{now.ms - std::chrono::milliseconds(pending).count()};
  if (began_.ms == 0 || began_.ms >= broken_before.ms) broken_before = {};
  // Once the sums balance, a silent shard no longer matters.
  const bool has_all = std::ranges::none_of(peers_, &peer::has_more) && (sums_.balanced() || !has_silent_peer);
  const bool has_given_all = std::ranges::all_of(peers_, [](const peer& p) { return p.confirmed >= p.owed_before; });
  view v{log_.position(), at_, {}};
  for (std::size_t i = 0; i < locations_.system.books.size(); ++i) {
    const bool is_local = !locations_.system.books[i].may_cross_shards();
    const auto before = is_local || has_all ? broken_before : timestamp{};
    v.books.push_back({sums_.of(i, before, listed_max), before, is_local || (has_all && has_given_all)});
  }
  return v;
}

bool counted_books::has_caught_up(std::vector<std::uint64_t>& owed) {
  const lock_guard lock(mutex_);
  catch_up();
  if (log_.is_behind()) return false;
  for (auto i = owed.size(); i < peers_.size(); ++i) owed.push_back(peers_[i].owed_before);
  for (std::size_t i = 0; i < peers_.size(); ++i)
    if (peers_[i].has_more || peers_[i].confirmed < std::min(owed[i], peers_[i].owed_before)) return false;  // less after start_over()
  return true;
}

bool counted_books::has_counted(std::uint64_t sequence) {
  const lock_guard lock(mutex_);
  catch_up();
  const auto is_level = [sequence](const peer& p) { return !p.has_more && p.confirmed >= std::min(sequence, p.owed_before); };
  return !log_.is_behind() && storage::journal_follower::lag(log_.position(), sequence) == 0 && std::ranges::all_of(peers_, is_level);
}

std::optional<std::vector<book_sums::number_difference>> counted_books::compare(std::vector<book_sums::number_difference> numbers,
                                                                                bool accepts) {
  const lock_guard lock(mutex_);
  for (auto& n : numbers) {
    const auto amount = sums_.difference_of(n.book, n.number);
    if (!amount) {
      start_over(true);
      return std::nullopt;
    }
    n.amount = *amount;
  }
  std::erase_if(numbers, [&](const auto& n) REQUIRES(mutex_) { return n.amount == sums_.accepted_of(n.book, n.number); });
  if (accepts)
    for (const auto& n : numbers) sums_.accept(n);
  return numbers;
}

storage::stored_books counted_books::checkpoint() {
  const lock_guard lock(mutex_);
  return {log_.position(), at_, {peers_.begin(), peers_.end()}, sums_.encode()};
}

}  // namespace crema::actors
