#include "actors/entity/active_entities.hpp"

#include <algorithm>
#include <caf/send.hpp>

#include "storage/tables/layout.hpp"

namespace crema::actors {

namespace {
constexpr std::size_t pooled_max = 32;
constexpr milliseconds unused_under_pressure{500};
}  // namespace

// A cache that is full begins anew. False: there is to be none.
template <class Map>
bool active_entities::make_room_in(Map& cache) const {
  const auto entries_max = shared_.settings.cached_max / shared_.settings.partitions;
  if (cache.size() == entries_max) cache.clear();
  return entries_max > 0;
}

std::uint64_t active_entities::id_of(const storage::address& to) {
  if (to.key.empty()) return to.id;
  for (const auto* const ids : {&stored_ids_, &ids_by_key_})
    if (const auto known = ids->find(to.key); known != ids->end()) return known->second;
  const auto key = storage::unique_key(context_.index, to.key);
  std::optional<std::uint64_t> stored;
  if (shared_.store.may_have(storage::table::index, key)) stored = storage::read_number(*shared_.store.read(), storage::table::index, key);
  if (!stored) return ids_by_key_[to.key] = shared_.allocate_id(context_.index);
  if (make_room_in(stored_ids_)) stored_ids_[to.key] = *stored;
  return *stored;
}

void active_entities::deliver(delivery_ptr d) {
  const auto at = activate(d->to.id, d->to.key);
  touch(at);
  auto& s = *at;
  if (s.state == slot_state::active) return hand_over(s, std::move(d));
  // Messages that come back from a failed aggregate and newer ones meet here: by their place in the log, each sender's order holds.
  const auto comes_after_it = [&](const delivery_ptr& other) {
    return d->kind == delivery_kind::message && other->kind == delivery_kind::message && d->ref.id < other->ref.id;
  };
  auto& waiting = s.waiting_list();
  waiting.insert(std::find_if(waiting.begin(), waiting.end(), comes_after_it), std::move(d));
}

active_entities::place active_entities::activate(std::uint64_t id, const std::string& key) {
  const auto [at, fresh] = slots_.try_emplace(id);
  if (!fresh) return at->second;
  const auto p = at->second = by_use_.emplace(by_use_.end());
  p->id = id;
  p->key = key;
  make_room();
  count_active();
  start(*p);
  return p;
}

void active_entities::start(slot& s) {
  s.state = slot_state::active;
  if (pooled_.empty()) {
    s.by = {nullptr, ++incarnations_, std::make_shared<entity_gauge>(), 0, true};
    s.by.handle = owner_.home_system().spawn<entity, caf::lazy_init + caf::hidden>(
        shared_, entity::identity{s.id, s.key, s.by.incarnation, guard_, s.by.gauge}, caf::actor_cast<caf::actor>(&owner_));
  } else {
    s.by = std::move(pooled_.back());
    pooled_.pop_back();
    s.by.knows_aggregate = false;
  }
  if (const auto cached = cached_.find(s.id); cached != cached_.end()) {
    s.by.gauge->state = std::move(cached->second);
    cached_.erase(cached);
  }
  if (const auto waiting = std::exchange(s.waiting, nullptr))
    for (auto& d : *waiting) hand_over(s, std::move(d));
}

void active_entities::hand_over(slot& s, delivery_ptr d) {
  ++s.by.sent;
  if (std::exchange(s.by.knows_aggregate, true))
    send_to(s.by.handle, std::move(d));
  else
    send_to(s.by.handle, become_aggregate{s.id, s.key, std::move(d)});
}

void active_entities::touch(place p) {
  const auto now = shared_.time.steady_ms();
  if (now - p->used_ms > shared_.settings.restart_period.count()) p->failures = 0;
  p->used_ms = now;
  to_the_back(p);
}

void active_entities::count_active() {
  const auto more = std::ssize(slots_) - std::exchange(counted_, std::ssize(slots_));
  if (more == 0) return;
  shared_.awake += more;
  shared_.contexts[context_.index].awake += more;
  shared_.contexts[context_.index].awake_in[guard_.where.partition] += more;
}

// ---- failing

bool active_entities::is_current(std::uint64_t id, std::uint64_t incarnation) const {
  const auto at = slots_.find(id);
  return at != slots_.end() && at->second->by.incarnation == incarnation;
}

void active_entities::deliver_first_after_restart(std::uint64_t id, delivery_ptr d) {
  slots_.at(id)->waiting_list().push_front(std::move(d));
}

std::uint32_t active_entities::mark_failed(std::uint64_t id) {
  const auto p = slots_.at(id);
  p->state = slot_state::restarting;
  p->by = {};
  to_the_back(p);
  return ++p->failures;
}

void active_entities::restart(std::uint64_t id) {
  const auto at = slots_.find(id);
  if (at != slots_.end() && at->second->state == slot_state::restarting) start(*at->second);
}

std::optional<std::uint64_t> active_entities::ended(const entity_ended& m) {
  if (is_current(m.id, m.incarnation)) return m.id;
  const auto is_it = [&](const worker& w) { return w.incarnation == m.incarnation; };
  if (std::erase_if(pooled_, is_it) > 0) return std::nullopt;
  // It ended before it learnt what it has become.
  const auto at = std::find_if(slots_.begin(), slots_.end(), [&](const auto& entry) { return is_it(entry.second->by); });
  return at == slots_.end() ? std::nullopt : std::optional(at->first);
}

void active_entities::kill_all() {
  for (auto& s : by_use_)
    if (s.by.handle) caf::anon_send_exit(s.by.handle, caf::exit_reason::kill);
  for (auto& p : pooled_) caf::anon_send_exit(p.handle, caf::exit_reason::kill);
  pooled_.clear();
  slots_.clear();
  count_active();
  by_use_.clear();
}

// ---- passivation

bool active_entities::too_many_active() const {
  return shared_.awake.load() + std::ssize(slots_) - counted_ >
         static_cast<std::int64_t>(std::min(shared_.settings.kept_awake_max, shared_.settings.awake_max));
}

// Nothing is on its way to it, under way or waiting there, and what it recorded is on disk, from where it is activated again.
bool active_entities::is_idle(const slot& s) const {
  if (s.state != slot_state::active || !s.by.handle || s.by.gauge->finished.load(std::memory_order_acquire) != s.by.sent) return false;
  const auto last = s.by.gauge->last_appended.load(std::memory_order_relaxed);
  return last == 0 || last < shared_.journal.durable();
}

void active_entities::passivate_or_requeue(place p) {
  if (!is_idle(*p)) return touch(p);
  // Most aggregates are never needed again. One that has come back once will probably do so again.
  if (auto state = std::exchange(p->by.gauge->state, {}); state.has_returned && make_room_in(cached_))
    cached_.emplace(p->id, std::move(state));
  if (pooled_.size() < pooled_max)
    pooled_.push_back(std::move(p->by));
  else
    send_to(p->by.handle, retire{});
  if (!ids_by_key_.empty()) ids_by_key_.erase(p->key);
  slots_.erase(p->id);
  by_use_.erase(p);
}

// The front of by_use_ is the longest unused.
void active_entities::sweep() {
  const auto now = shared_.time.steady_ms();
  while (!by_use_.empty()) {
    const auto longest_unused = by_use_.begin();
    const auto may_stay = too_many_active() ? unused_under_pressure : shared_.settings.idle;
    if (longest_unused->state != slot_state::active || longest_unused->used_ms > now - may_stay.count()) break;
    passivate_or_requeue(longest_unused);
  }
  count_active();
  if (by_use_.empty()) cached_ = decltype(cached_)();
}

// Two for each that is activated: the number shrinks even if some cannot be passivated.
void active_entities::make_room() {
  for (int looked = 0; looked < 2 && too_many_active() && by_use_.size() > 1; ++looked) passivate_or_requeue(by_use_.begin());
}

}  // namespace crema::actors
