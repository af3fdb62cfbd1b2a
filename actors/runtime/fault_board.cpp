#include "actors/runtime/fault_board.hpp"

#include <algorithm>

namespace crema::actors {

namespace {

using scope = fault_target::scope;

constexpr std::size_t over_max = 100;  // kept in the list
constexpr std::int64_t line_every_ms = 1000;

bool is_one_of(fault_kind k, std::initializer_list<fault_kind> some) { return std::find(some.begin(), some.end(), k) != some.end(); }

bool covers(const fault_target& t, std::uint16_t context, std::uint64_t id) {
  if (t.context != context) return false;
  return t.is == scope::context || (t.is == scope::aggregate && t.id == id);
}

}  // namespace

void fault_board::on_strike(observer tell) {
  const std::lock_guard lock(mutex_);
  tell_ = std::move(tell);
}

std::uint64_t fault_board::add(fault f, std::int64_t now_ms) {
  std::unique_lock lock(mutex_);
  const auto id = f.id = ++last_id_;
  f.added_ms = now_ms;
  const auto seed = static_cast<std::uint64_t>(f.asked.seed);
  auto& e = *entries_.emplace_back(new entry{std::move(f), random_source(seed)});
  recount(now_ms);
  if (is_state(e.of.asked.kind)) fire(e, now_ms, lock);
  return id;
}

bool fault_board::remove(std::uint64_t id) {
  const std::lock_guard lock(mutex_);
  const bool there = std::erase_if(entries_, [id](const auto& e) { return e->of.id == id; }) > 0;
  recount(0);
  return there;
}

std::size_t fault_board::clear() {
  const std::lock_guard lock(mutex_);
  const auto n = entries_.size();
  entries_.clear();
  recount(0);
  return n;
}

std::vector<fault> fault_board::all(std::int64_t now_ms) {
  const std::lock_guard lock(mutex_);
  recount(now_ms);
  std::vector<fault> list;
  for (const auto& e : entries_) list.push_back(e->of);
  return list;
}

std::optional<std::int64_t> fault_board::next_end_ms() const {
  const std::lock_guard lock(mutex_);
  std::optional<std::int64_t> next;
  for (const auto& e : entries_)
    if (!e->of.over && e->of.ends_ms() != 0) next = std::min(next.value_or(e->of.ends_ms()), e->of.ends_ms());
  return next;
}

void fault_board::expire(std::int64_t now_ms) {
  const std::lock_guard lock(mutex_);
  recount(now_ms);
}

std::shared_ptr<void> fault_board::keep_watching_links() {
  watch(1, 1);
  return {this, [](fault_board* board) { board->watch(-1, -1); }};
}

void fault_board::watch(std::int32_t all, std::int32_t links) noexcept {
  watched_.fetch_add(all, std::memory_order_acq_rel);
  links_.fetch_add(links, std::memory_order_acq_rel);
}

// Under the lock.
void fault_board::recount(std::int64_t now_ms) {
  std::int32_t living = 0, links = 0;
  std::size_t over = 0;
  for (const auto& e : entries_) {
    if (!e->of.lives(now_ms)) e->of.over = true;
    over += e->of.over ? 1 : 0;
    living += e->of.over ? 0 : 1;
    links += !e->of.over && e->of.target.is == scope::link ? 1 : 0;
  }
  for (auto e = entries_.begin(); over > over_max;) {
    const bool goes = (*e)->of.over;
    e = goes ? entries_.erase(e) : e + 1;
    over -= goes ? 1 : 0;
  }
  watch(living - living_, links - living_links_);
  living_ = living;
  living_links_ = links;
}

// Counts a strike under the lock, and tells of it without.
void fault_board::fire(entry& e, std::int64_t now_ms, std::unique_lock<std::mutex>& lock) {
  ++e.of.fired;
  if (e.of.asked.count > 0 && e.of.fired >= static_cast<std::uint64_t>(e.of.asked.count)) e.of.over = true;
  const bool worth_a_line = !e.logged_ms || now_ms - *e.logged_ms >= line_every_ms;
  if (worth_a_line) e.logged_ms = now_ms;
  const auto struck = e.of;
  const auto tell = tell_;
  if (struck.over) recount(now_ms);  // may let go of `e`
  lock.unlock();
  if (tell) tell(struck, worth_a_line);
}

// Each fault that fits throws its own dice, so that none changes where another strikes.
bool fault_board::hits(entry& e) {
  constexpr double whole = 18446744073709551616.0;  // 2^64
  return e.of.asked.rate >= decimal{1} || static_cast<double>(e.chance.next()) < to_double(e.of.asked.rate) * whole;
}

template <class Match>
std::optional<strike> fault_board::ask(std::int64_t now_ms, Match strikes_here) {
  if (!watching()) return std::nullopt;
  std::unique_lock lock(mutex_);
  entry* chosen = nullptr;
  for (auto& e : entries_) {
    if (!e->of.lives(now_ms) || !strikes_here(e->of) || !hits(*e)) continue;
    if (chosen == nullptr || e->of.asked.rate < chosen->of.asked.rate) chosen = e.get();
  }
  if (chosen == nullptr) return std::nullopt;
  const auto& f = chosen->of;
  const strike s{f.id, f.asked.kind, chosen->chance.between(f.asked.delay_min_ms, f.asked.delay_max_ms)};
  fire(*chosen, now_ms, lock);
  return s;
}

std::optional<strike> fault_board::at_handler(std::uint16_t context, std::uint64_t id, std::int64_t now_ms) {
  return ask(now_ms, [&](const fault& f) {
    return covers(f.target, context, id) &&
           is_one_of(f.asked.kind, {fault_kind::crash, fault_kind::throws, fault_kind::slow, fault_kind::hang});
  });
}

std::optional<strike> fault_board::at_mailbox(std::uint16_t context, std::uint64_t id, std::int64_t now_ms) {
  return ask(now_ms, [&](const fault& f) { return f.asked.kind == fault_kind::full && covers(f.target, context, id); });
}

std::optional<strike> fault_board::at_link(std::uint16_t from, std::uint16_t to, std::int64_t now_ms) {
  return ask(now_ms, [&](const fault& f) { return f.target.is == scope::link && f.target.from == from && f.target.context == to; });
}

std::optional<strike> fault_board::at_child(std::string_view path, std::int64_t now_ms) {
  return ask(now_ms, [&](const fault& f) { return f.asked.kind == fault_kind::crash && f.target.child == path; });
}

std::optional<strike> fault_board::at_projector(std::uint16_t context, std::int64_t now_ms) {
  return ask(now_ms, [&](const fault& f) { return f.asked.kind == fault_kind::stall && f.target.context == context; });
}

std::optional<strike> fault_board::at_commit(std::int64_t now_ms) {
  return ask(now_ms, [](const fault& f) { return f.target.is == scope::journal; });
}

bool fault_board::lasts(std::uint64_t id, std::int64_t now_ms) {
  const std::lock_guard lock(mutex_);
  return std::any_of(entries_.begin(), entries_.end(), [&](const auto& e) {
    // One whose count is used up has begun as much as it may; what it began goes on for its time, or until it is removed.
    return e->of.id == id && (e->of.ends_ms() == 0 || now_ms < e->of.ends_ms());
  });
}

std::int64_t fault_board::clock_is_off_by_ms(std::int64_t now_ms) {
  const std::lock_guard lock(mutex_);
  std::int64_t off = 0;
  for (const auto& e : entries_)
    if (e->of.asked.kind == fault_kind::jump && e->of.lives(now_ms)) off += e->of.asked.by_ms;
  return off;
}

bool fault_board::zombie(std::int64_t now_ms) {
  if (!watching()) return false;
  const std::lock_guard lock(mutex_);
  return std::any_of(entries_.begin(), entries_.end(),
                     [&](const auto& e) { return e->of.asked.kind == fault_kind::zombie && e->of.lives(now_ms); });
}

}  // namespace crema::actors
