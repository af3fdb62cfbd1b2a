#include "actors/runtime/reference_data.hpp"

#include <algorithm>
#include <limits>

#include "storage/tables/queries.hpp"

namespace crema::actors {

namespace {

bool has_rows(const storage::snapshot& now, const context_declaration& c) {
  return storage::read_number(now, storage::table::meta, storage::row_count_key({false, c.id})).value_or(0) > 0;
}

const context_declaration& context_with(const system_declaration& system, const record_type& state) {
  const auto found = std::ranges::find(system.contexts, &state, &context_declaration::state);
  if (found == system.contexts.end()) throw std::logic_error("a rule looks up '" + std::string(state.name) + "', the state of no context");
  return *found;
}

}  // namespace

void reference_data::renew(std::function<void(std::optional<rejection>)> then) {
  const auto asked_ms = time_.steady_ms();
  renewed_ms_ = asked_ms;
  read_others_([weak = weak_from_this(), asked_ms, then = std::move(then)](result<tables> found) {
    if (!found) return then(std::move(found.why()));
    if (const auto self = weak.lock()) self->begin_lease(asked_ms, std::move(*found));
    then(std::nullopt);
  });
}

void reference_data::begin_lease(std::int64_t asked_ms, tables of_others) {
  const std::lock_guard lock(mutex_);
  if (asked_ms + lease.count() < lease_end_ms_) return;  // a later question was answered first
  of_others_ = std::move(of_others);
  invalidate();  // first: a decision that sees the new lease does not get the old rows
  lease_end_ms_ = asked_ms + lease.count();
}

// It is renewed half-way, so that under load nobody waits.
bool reference_data::has_lease() {
  const auto now = time_.steady_ms();
  if (now >= lease_end_ms_) return false;
  if (now - renewed_ms_ >= lease.count() / 2) renew([](const auto&) {});
  return true;
}

reference_data::tables reference_data::read(const system_declaration& system, const storage::snapshot& now) {
  const page_request everything{.limit = std::numeric_limits<std::uint32_t>::max(), .sort = {{{}, false}}};
  tables all;
  for (const auto& c : system.contexts) {
    if (c.is_reference_data) {
      auto& rows = all[c.state];
      auto found = storage::list_rows(now, *c.resource, everything, 0);
      for (auto& r : found->rows) rows.push_back({r.id, std::move(r.row)});
    } else if (c.resource && has_rows(now, c)) {
      all[c.state].push_back({0, value::defaults_of(*c.state)});
    }
  }
  return all;
}

void reference_data::add(tables& to, const tables& more) {
  for (const auto& [type, those] : more) {
    auto& rows = to[type];
    rows.insert(rows.end(), those.begin(), those.end());
    std::sort(rows.begin(), rows.end(), [](const auto& a, const auto& b) { return a.id < b.id; });
  }
}

std::shared_ptr<const reference_data::tables> reference_data::cached() {
  const std::lock_guard lock(mutex_);
  if (const auto generation = generation_.load(); generation != cached_generation_) {
    auto all = read(system_, *own_.read());
    add(all, of_others_);
    cached_ = std::make_shared<const tables>(std::move(all));
    cached_generation_ = generation;
  }
  return cached_;
}

const reference_data::tables& reference_data::reading::read() {
  if (!read_) {
    leased_ = all_.read_others_ && all_.has_lease();
    read_ = all_.cached();
  }
  return *read_;
}

std::span<const reference_row> reference_data::reading::rows_of(const record_type& state) {
  if (!context_with(all_.system_, state).is_reference_data)
    throw std::logic_error("a rule reads all of '" + std::string(state.name) + "'; say so in its declaration: .is_reference_data()");
  return read().at(&state);
}

// A new aggregate neither drops the cache nor waits for leases. So this shard's count is read now, and the others are asked anew.
bool reference_data::reading::has_any(const record_type& state) {
  needs_all_shards_ = true;
  (void)read();
  if (has_rows(*all_.own_.read(), context_with(all_.system_, state))) return true;
  const std::lock_guard lock(all_.mutex_);
  const auto found = all_.of_others_.find(&state);
  return found != all_.of_others_.end() && !found->second.empty();
}

}  // namespace crema::actors
