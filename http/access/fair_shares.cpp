#include "http/access/fair_shares.hpp"

#include <algorithm>
#include <cmath>

namespace crema::http {

namespace {

// Recorded usage decays exponentially with these time constants. With a constant of one minute, the recorded writes of a steady client
// converge to its rate per minute.
constexpr double processor_memory_ms = 10'000, minute_ms = 60'000;
constexpr std::int64_t decay_every_ms = 1000, on_site_ms = 3'600'000;
// A client is heavy if its recent processor time exceeds these values. They equal a steady 0.5 % of a core for a client, and 2 % for a
// network.
constexpr double light_client_ms = 50, light_network_ms = 200;
// Throttled clients share one limit on processor time. Together, they may exceed that limit by heavy_burst_ms before their work must wait.
//
// Each piece of work is charged the estimate turn_cost_ms when it starts. The real cost is known only when the work ends, which is too late
// to hold back the work that follows.
constexpr double heavy_burst_ms = 3, turn_cost_ms = 0.1;
// A connection's memory is rounded down to this unit. When memory is scarce, the client that uses most of it loses a connection, and the
// buffer of one small request should not decide which client that is.
constexpr std::size_t memory_unit = 16384;

constexpr std::size_t index_of(auto e) { return static_cast<std::size_t>(e); }

std::int64_t ms_to_decay(double factor, double time_constant_ms) {
  return static_cast<std::int64_t>(time_constant_ms * std::log(std::max(factor, 1.0))) + decay_every_ms;
}

}  // namespace

void fair_shares::account::add(quota b, double amount) noexcept {
  for (auto* a = this; a != nullptr; a = a->parent) a->uses[index_of(b)] += amount;
}

fair_shares::account& fair_shares::account_of(const client_id& client, std::int64_t now_ms) {
  advance_clock(now_ms);
  auto* at = &all_;
  for (std::uint64_t above = 0; const auto group : client.groups) {
    if (group == 0) break;
    const bool is_crowded = at != &all_ && accounts_.size() >= accounts_max && !accounts_.contains(group);
    auto& below = accounts_[is_crowded ? ~above : group];
    if (below.parent == nullptr) (below.parent = at)->children.push_back(&below);
    at = &below;
    if (is_crowded) break;
    above = group;
  }
  return *at;
}

const fair_shares::account* fair_shares::find(const client_id& client) const {
  const auto own = accounts_.find(*(std::ranges::find(client.groups, 0U) - 1));
  return own == accounts_.end() ? nullptr : &own->second;
}

// Threads read the clock before they get the lock, so `now_ms` may be slightly earlier than the time of the previous call.
void fair_shares::advance_clock(std::int64_t now_ms) {
  if (now_ms <= now_ms_) return;
  heavy_debt_ms_ = std::max(0.0, heavy_debt_ms_ - limits_.heavy_cores * static_cast<double>(now_ms - now_ms_));
  if (const auto periods = now_ms / seat_ms - now_ms_ / seat_ms; periods > 0) request_seats_ = {0, periods == 1 ? request_seats_[0] : 0};
  now_ms_ = now_ms;
  if (now_ms - decayed_at_ms_ < decay_every_ms) return;
  const auto passed_ms = static_cast<double>(now_ms - std::exchange(decayed_at_ms_, now_ms));
  decay(all_, std::exp(-passed_ms / processor_memory_ms), std::exp(-passed_ms / minute_ms));
  std::erase_if(accounts_, [](const auto& entry) { return entry.second.parent == nullptr; });
}

// Decays the usage of the account and of all accounts below it. Returns true if the account is now unused and can be deleted.
bool fair_shares::decay(account& a, double processor_factor, double minute_factor) {
  std::erase_if(a.children, [&](account* child) REQUIRES(mutex_) { return decay(*child, processor_factor, minute_factor); });
  a.uses[index_of(quota::processor_ms)] *= processor_factor;
  for (const auto b : {quota::writes, quota::audit_lines}) a.uses[index_of(b)] *= minute_factor;
  if (a.on_site_until_ms <= now_ms_) a.on_site_until_ms = 0;
  if (!a.children.empty() || a.on_site_until_ms != 0 || a.waiting != decltype(a.waiting){} || std::ranges::max(a.uses) >= 0.1) return false;
  a.parent = nullptr;
  return true;
}

// Finds the client that uses most of this quota, by choosing the heaviest account at each level. A tie goes to the least recently used
// account.
const fair_shares::account& fair_shares::heaviest(quota b) const {
  const auto* at = &all_;
  while (!at->children.empty())
    at = *std::ranges::max_element(at->children, {}, [b](const account* a) { return std::pair(a->use(b) / a->shares(), ~a->last_use); });
  return *at;
}

void fair_shares::hold(holder& h, const client_id& client, std::size_t bytes, std::int64_t now_ms) {
  const lock_guard lock(mutex_);
  auto& own = account_of(client, now_ms);
  unlink(h);
  h.position_ = own.holders.insert(own.holders.end(), &h);
  h.account_ = &own;
  h.bytes_ = bytes - bytes % memory_unit;
  own.add(quota::connections, 1);
  own.add(quota::memory_bytes, static_cast<double>(h.bytes_));
  ++uses_;
  for (auto* a = &own; a != nullptr; a = a->parent) a->last_use = uses_;
  for (const auto& [b, most] : {std::pair(quota::memory_bytes, limits_.memory_bytes), std::pair(quota::connections, limits_.connections)})
    while (all_.use(b) > static_cast<double>(most)) {
      const auto& from = heaviest(b).holders;
      auto* const victim = b == quota::connections ? from.front() : *std::ranges::max_element(from, {}, &holder::bytes_);
      unlink(*victim);
      victim->on_evicted_(b);
    }
}

void fair_shares::unlink(holder& h) {
  auto* const from = std::exchange(h.account_, nullptr);
  if (from == nullptr) return;
  from->holders.erase(h.position_);
  from->add(quota::connections, -1);
  from->add(quota::memory_bytes, -static_cast<double>(h.bytes_));
}

void fair_shares::remove(holder& h, std::int64_t now_ms) {
  // `dropped` receives the callback of the cancelled work. The callback may own `h`, so it must not be destroyed while the lock is held.
  // That is why `dropped` is declared before the lock.
  std::function<void(retry_delay)> dropped;
  unique_lock lock(mutex_);
  advance_clock(now_ms);
  unlink(h);
  if (h.waiter_ != nullptr) dropped = dequeue(*h.waiter_);
  free_seats(h);
  serve(lock);
}

bool fair_shares::contains(const holder& h) const {
  const lock_guard lock(mutex_);
  return h.account_ != nullptr;
}

std::optional<quota> fair_shares::scarce_quota(const client_id& client, std::size_t bytes) const {
  const lock_guard lock(mutex_);
  const auto is_scarce = [&](quota b, std::size_t more, std::size_t most) REQUIRES(mutex_) {
    return all_.use(b) + static_cast<double>(more) > static_cast<double>(most) && &heaviest(b) == find(client);
  };
  if (is_scarce(quota::connections, 1, limits_.connections)) return quota::connections;
  return is_scarce(quota::memory_bytes, bytes, limits_.memory_bytes) ? std::optional(quota::memory_bytes) : std::nullopt;
}

// Returns the highest ratio of recent processor time to its threshold, among the client and its networks. Above 1, the client is heavy.
double fair_shares::heaviness(const account& client) {
  double most = 0;
  for (const auto* a = &client; a->parent->parent != nullptr; a = a->parent)
    most = std::max(most, a->use(quota::processor_ms) / (a == &client ? light_client_ms : light_network_ms));
  return most;
}

bool fair_shares::is_heavy(const client_id& client) const {
  const lock_guard lock(mutex_);
  const auto* const own = find(client);
  return own == nullptr ? accounts_.size() >= accounts_max : heaviness(*own) > 1;
}

bool fair_shares::is_throttled(const account& client) const { return now_ms_ < staff_until_ms_ && heaviness(client) > 1; }

void fair_shares::charge(const client_id& client, double ms, std::int64_t now_ms) {
  const lock_guard lock(mutex_);
  auto& own = account_of(client, now_ms);
  own.add(quota::processor_ms, ms);
  // Cap the processor time that the throttled clients owe together. Otherwise work that bypasses the queues, such as a slow upload, could
  // build up a debt that blocks all throttled clients for a long time.
  constexpr double debt_ms_max = 250;
  if (is_throttled(own)) heavy_debt_ms_ = std::min(heavy_debt_ms_ + ms, debt_ms_max);
}

bool fair_shares::has_seats(const turn& t) const {
  return (t.in == queue::requests ? request_seats_[0] + request_seats_[1] : query_seats_[index_of(t.in)]) + t.width <=
         seats[index_of(t.in)];
}

void fair_shares::take_seats(holder& h, const account& client, const turn& t) {
  if (is_throttled(client)) heavy_debt_ms_ += turn_cost_ms;
  if (t.in != queue::requests) return void(++query_seats_[index_of(t.in)]);
  free_seats(h);
  request_seats_[0] += h.seats_ = t.width;
  h.seated_in_ = now_ms_ / seat_ms;
}

void fair_shares::free_seats(holder& h) {
  const auto width = std::exchange(h.seats_, 0);
  if (const auto age = index_of(now_ms_ / seat_ms - h.seated_in_); age < request_seats_.size()) request_seats_[age] -= width;
}

bool fair_shares::try_enter(holder& h, const client_id& client, const turn& t, std::int64_t now_ms) {
  const lock_guard lock(mutex_);
  const auto& own = account_of(client, now_ms);
  if (!has_seats(t) || (is_throttled(own) && (heavy_debt_ms_ > heavy_burst_ms || all_.waiting[index_of(t.in)] > 0))) return false;
  take_seats(h, own, t);
  return true;
}

void fair_shares::enter(holder& h, const client_id& client, const turn& t, std::int64_t now_ms, std::function<void(retry_delay)> then) {
  std::function<void(retry_delay)> replaced;
  unique_lock lock(mutex_);
  auto& own = account_of(client, now_ms);
  if (h.waiter_ != nullptr) replaced = dequeue(*h.waiter_);
  auto& line = own.waiters[index_of(t.in)];
  const auto rejected_at_ms = t.wait_ms ? now_ms_ + *t.wait_ms : INT64_MAX;
  const auto is_new = [](const waiter& w) { return w.wanted.wait_ms.has_value(); };
  h.waiter_ = &*line.insert(t.wait_ms ? line.end() : std::ranges::find_if(line, is_new), {&h, &own, t, rejected_at_ms, std::move(then)});
  for (auto* a = &own; a != nullptr; a = a->parent) ++a->waiting[index_of(t.in)];
  serve(lock);
}

std::function<void(fair_shares::retry_delay)> fair_shares::dequeue(waiter& w) {
  const auto in = index_of(w.wanted.in);
  for (auto* a = w.at; a != nullptr; a = a->parent) --a->waiting[in];
  w.of->waiter_ = nullptr;
  auto then = std::move(w.then);
  auto& line = w.at->waiters[in];
  line.erase(std::ranges::find_if(line, [&](const waiter& other) { return &other == &w; }));
  return then;
}

void fair_shares::leave_requests(holder& h, std::int64_t now_ms) {
  unique_lock lock(mutex_);
  advance_clock(now_ms);
  free_seats(h);
  serve(lock);
}

void fair_shares::leave_queries(std::int64_t now_ms, queue in) {
  unique_lock lock(mutex_);
  advance_clock(now_ms);
  --query_seats_[index_of(in)];
  serve(lock);
}

// Gives the free seats (concurrency slots) to queued work, releases the lock, and runs the callbacks. Queries are served first, because
// each query belongs to a request that has already waited in the queue of requests.
void fair_shares::serve(unique_lock& lock, decided_turns decided) {
  for (const auto in : {index_of(queue::queries), index_of(queue::remote_queries), index_of(queue::requests)})
    while (all_.waiting[in] > 0 && has_seats({static_cast<queue>(in)})) {
      auto* next = &all_;
      const auto rank = [in](const account* a) { return std::pair(a->waiting[in] == 0, a->use(quota::processor_ms) / a->shares()); };
      while (!next->children.empty()) next = *std::ranges::min_element(next->children, {}, rank);
      auto& first = next->waiters[in].front();
      if (!has_seats(first.wanted) || (heavy_debt_ms_ > heavy_burst_ms && is_throttled(*next))) break;
      take_seats(*first.of, *next, first.wanted);
      // Charge the client an estimate now, before its work runs. Otherwise this loop would give all free seats to one client.
      next->add(quota::processor_ms, turn_cost_ms);
      decided.emplace_back(dequeue(first), std::nullopt);
    }
  const bool begins_ticks = all_.waiting != decltype(all_.waiting){} && !std::exchange(ticks_, true);
  lock.unlock(mutex_);
  if (begins_ticks) begin_ticks_();
  for (const auto& [then, rejected] : decided) then(rejected);
}

// Rejects queued work that has waited too long. The client is told to retry when its recorded processor time will have decayed enough that
// it is no longer throttled.
void fair_shares::reject_overdue(account& below, decided_turns& into) {
  for (auto* const child : below.children)
    if (child->waiting != decltype(child->waiting){}) reject_overdue(*child, into);
  for (auto& line : below.waiters)
    for (auto next = line.begin(); next != line.end();)
      if (auto& w = *next++; w.rejected_at_ms <= now_ms_) {
        const auto retry_after_ms = std::max(w.wanted.wait_ms.value_or(0), ms_to_decay(heaviness(below), processor_memory_ms));
        into.emplace_back(dequeue(w), retry_after_ms);
      }
}

bool fair_shares::tick(std::int64_t now_ms) {
  unique_lock lock(mutex_);
  advance_clock(now_ms);
  decided_turns rejected;
  if (std::exchange(expiry_checked_in_, now_ms / seat_ms) != now_ms / seat_ms) reject_overdue(all_, rejected);
  const bool goes_on = ticks_ = all_.waiting != decltype(all_.waiting){};
  serve(lock, std::move(rejected));
  return goes_on;
}

// Applies max-min fairness at each level of the tree of usage accounts, from the root down to the client. At each level, the client's group
// (such as its network) is compared with its sibling groups. Each sibling counts with its actual usage, but with no more than the usage of
// the client's group. The client's group is within its fair share if the resulting total fits the limit.
fair_shares::retry_delay fair_shares::spend(const client_id& client, quota b, std::int64_t now_ms) {
  const lock_guard lock(mutex_);
  auto& own = account_of(client, now_ms);
  std::vector<const account*> path;
  for (const auto* a = &own; a != nullptr; a = a->parent) path.insert(path.begin(), a);
  auto room = b == quota::writes ? limits_.writes_per_minute : limits_.audit_lines_per_minute;
  retry_delay rejected;
  for (const auto* const group : path) {
    const auto wanted = group->use(b) + 1;
    double others = 0, shares = group->shares();
    if (group->parent != nullptr)
      for (const auto* const sibling : group->parent->children) {
        if (sibling == group || sibling->use(b) == 0) continue;
        others += std::min(sibling->use(b), wanted * sibling->shares() / group->shares());
        shares += sibling->shares();
      }
    room = std::max(room - others, room * group->shares() / shares);
    if (wanted <= room) {
      own.add(b, 1);
      return std::nullopt;
    }
    if (room > 1) rejected = ms_to_decay(group->use(b) / (room - 1), minute_ms);
  }
  return rejected;
}

void fair_shares::note_staff(const std::optional<client_id>& address, std::int64_t now_ms) {
  const lock_guard lock(mutex_);
  if (address)
    for (auto* a = &account_of(*address, now_ms); a->parent != &all_; a = a->parent) a->on_site_until_ms = now_ms + on_site_ms;
  staff_until_ms_ = now_ms + staff_present_ms;
}

bool fair_shares::is_on_site(const client_id& address) const {
  const lock_guard lock(mutex_);
  const auto* const own = find(address);
  return own != nullptr && own->on_site_until_ms != 0;
}

}  // namespace crema::http
