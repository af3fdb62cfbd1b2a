#include "actors/runtime/counted_books.hpp"

#include <algorithm>
#include <utility>

#include "base/process/step.hpp"
#include "base/telemetry/log.hpp"
#include "core/codec.hpp"
#include "storage/tables/layout.hpp"

namespace crema::actors {

counted_books::counted_books(const system_declaration& system, std::size_t open_max, const storage::store& from)
    : system_(system), sums_(system, open_max) {
  try {
    const auto now = from.read();
    const auto bytes = now->get(storage::table::meta, storage::books_key());
    if (!bytes) return;
    wire::reader in(*bytes);
    const auto position = in.varint();
    const timestamp at{wire::unzigzag(in.varint())};
    if (!sums_.decode(in.rest())) return;  // the system declares other books now
    position_ = position;
    at_ = at;
  } catch (const std::exception& e) {
    telemetry::log(telemetry::level::warn, "cannot read the stored books; recounting them", {{"error", e.what()}});
  }
}

void counted_books::gather() {
  const std::lock_guard lock(waiting_mutex_);
  waiting_.clear();
  state_ = state::gathering;
}

void counted_books::count(const std::vector<std::shared_ptr<const storage::journal_record>>& records) {
  const std::lock_guard lock(mutex_);
  for (const auto& r : records) count_record(*r);
}

void counted_books::follow(timestamp now) {
  const std::lock_guard lock(mutex_);
  if (began_.ms == 0) began_ = now;
  {
    const std::lock_guard other(waiting_mutex_);
    state_ = state::following;
  }
  catch_up();
}

bool counted_books::add(const committed_batch_ptr& batch) {
  {
    const std::lock_guard lock(waiting_mutex_);
    if (state_ == state::stopped) return false;
    waiting_.push_back(batch);
  }
  if (const std::unique_lock unused(mutex_, std::try_to_lock); unused) catch_up();
  return !has_updates_.exchange(true);
}

void counted_books::stop() {
  const std::lock_guard lock(mutex_);
  catch_up();
  const std::lock_guard other(waiting_mutex_);
  waiting_.clear();
  state_ = state::stopped;
}

// Requires mutex_. Queued commits must wait until the journal has been read.
void counted_books::catch_up() {
  std::vector<committed_batch_ptr> some;
  {
    const std::lock_guard lock(waiting_mutex_);
    if (state_ != state::following) return;
    some.swap(waiting_);
  }
  for (const auto& batch : some)
    for (const auto& r : batch->records) count_record(*r);
}

[[gnu::flatten]] void counted_books::count_record(const storage::journal_record& r) {
  if (r.sequence < position_) return;
  position_ = r.sequence + r.width();
  at_ = r.at;
  if (r.events.empty()) return;
  const process::critical_section under_lock;
  for (const auto& e : r.events) try {
      process::run_step(
          {e.type().name, "the books", 0, process::mix(process::mix(static_cast<std::uint64_t>(r.at.ms), r.subject.id), r.sequence)},
          [&] { sums_.count(e, r.subject.id, r.at); });
    } catch (const std::exception& why) {  // a book's own function must not end the journal's thread
      telemetry::log(telemetry::level::error, "the books skip an unreadable event", {{"error", why.what()}});
    }
}

std::uint64_t counted_books::position() {
  has_updates_ = false;
  const std::lock_guard lock(mutex_);
  catch_up();
  return position_;
}

counted_books::view counted_books::look(timestamp now, std::chrono::seconds pending, std::size_t listed_max) {
  const std::lock_guard lock(mutex_);
  catch_up();
  timestamp broken_before{now.ms - std::chrono::milliseconds(pending).count()};
  if (began_.ms == 0 || began_.ms >= broken_before.ms) broken_before = {};
  view v{position_, at_, broken_before, {}};
  for (std::size_t i = 0; i < system_.books.size(); ++i) v.books.push_back(sums_.of(i, broken_before, listed_max));
  return v;
}

std::string counted_books::checkpoint() {
  const std::lock_guard lock(mutex_);
  std::string out;
  wire::put_varint(out, position_);
  wire::put_varint(out, wire::zigzag(at_.ms));
  return out.append(sums_.encode());
}

}  // namespace crema::actors
