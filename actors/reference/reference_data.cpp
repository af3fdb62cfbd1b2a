#include "actors/reference/reference_data.hpp"

#include <algorithm>

#include "actors/execution/base_actor.hpp"
#include "core/base/process/step.hpp"
#include "storage/layout/layout.hpp"
#include "storage/tables/build_state.hpp"

namespace crema::actors {

namespace {

const context_declaration& context_with(const system_declaration& system, const record_type& state) {
  const auto found = std::ranges::find(system.contexts, &state, &context_declaration::state);
  if (found == system.contexts.end())
    throw std::logic_error("a rule looks up '" + std::string(state.name) + "', which is not the state of any context");
  return *found;
}

rejection not_refolded(const context_declaration& context) {
  return rejection::overloaded("This request depends on '" + context.name + "', whose states do not all have version " +
                               std::to_string(context.version) + " yet. Send it again later.");
}

bool has_rows(const storage::snapshot& now, const context_declaration& c) {
  return storage::read_number(now, storage::table::meta, storage::row_count_key({false, c.id})).value_or(0) > 0;
}

void add_rows(decoded_rows& to, std::string_view rows, const system_declaration& system) {
  storage::add_reference_rows(to.tables, rows, system);
  for (const auto& c : system.contexts)
    if (c.is_reference_data && storage::has_outdated_rows(c, rows)) to.outdated.insert(c.state);
}

void sort_rows(decoded_rows& all) {
  for (auto& [state, rows] : all.tables) std::ranges::sort(rows, {}, &reference_row::id);
}

std::vector<bool> contexts_with_path_to_reference_data(const system_declaration& system) {
  std::vector<bool> has_path;
  for (const auto& c : system.contexts) has_path.push_back(c.is_reference_data);
  const auto leads_to_change = [&](const context_declaration& c) {
    const auto is_asked = [&](const record_type* command) {
      const auto* const receiver = system.receiver_of(*command);
      return receiver != nullptr && has_path[receiver->index];
    };
    const auto is_told = [&](const auto& policy) { return has_path[policy.receiver] && c.evolver_of(*policy.event) != nullptr; };
    return std::ranges::any_of(c.asks, is_asked) || std::ranges::any_of(system.policies, is_told) ||
           std::ranges::any_of(system.sweeps, is_told);
  };
  for (bool has_grown = true; std::exchange(has_grown, false);)
    for (const auto& c : system.contexts)
      if (!has_path[c.index] && leads_to_change(c)) has_path[c.index] = has_grown = true;
  return has_path;
}

}  // namespace

lookup_results::collection& lookup_results::of(std::uint16_t context) {
  const auto found = std::ranges::find(collections, context, &collection::context);
  return found != collections.end() ? *found : collections.emplace_back(collection{context});
}

reference_data::reference_data(const system_declaration& system, const runtime_settings& settings, const clock& time,
                               const storage::store& own, handle_slot& copier)
    : system_(system),
      settings_(settings),
      time_(time),
      own_(own),
      copier_(copier),
      has_path_to_change_(contexts_with_path_to_reference_data(system)),
      has_caught_up_(settings.place.shards == 1 || std::ranges::none_of(system.contexts, &context_declaration::is_reference_data)),
      copies_(settings.place.shards) {
  for (shard_id owner = 0; owner < copies_.size(); ++owner)
    if (owner != settings.place.shard) copies_[owner] = storage::reference_part::read(*own.read(), owner).rows;
}

bool reference_data::is_owner(shard_id shard) const noexcept {
  return std::ranges::any_of(system_.contexts, [&](const context_declaration& c) {
    return c.is_reference_data && c.microservice.shards(settings_.place.shards).contains(shard);
  });
}

collection_contents reference_data::contents_of(const context_declaration& context) const {
  const auto now = own_.read();
  return {has_rows(*now, context), context.is_reference_data ? storage::read_reference_rows(*now, system_) : std::string()};
}

void reference_data::note_change() {
  ++generation_;
  send_to(copier_.get(), wake_copier{});
}

void reference_data::sync(sync_goal goal, std::function<void(const sync_result&)> done, milliseconds time_limit) {
  add_request({goal, time_.steady_ms() + std::min(time_limit, sync_time_limit).count(), std::move(done)});
  send_to(copier_.get(), wake_copier{});
}

void reference_data::add_request(sync_request request) {
  const lock_guard lock(mutex_);
  requests_.push_back(std::move(request));
}

std::vector<reference_data::sync_request> reference_data::take_requests() {
  const lock_guard lock(mutex_);
  return std::exchange(requests_, {});
}

void reference_data::set_copy(shard_id owner, std::string rows) {
  const lock_guard lock(mutex_);
  copies_[owner] = std::move(rows);
  ++generation_;
}

std::shared_ptr<const decoded_rows> reference_data::cached() {
  const lock_guard lock(mutex_);
  if (const auto generation = generation_.load(); generation != cached_generation_) {
    decoded_rows all;
    add_rows(all, storage::read_reference_rows(*own_.read(), system_), system_);
    for (const auto& rows : copies_) add_rows(all, rows, system_);
    sort_rows(all);
    cached_ = std::make_shared<const decoded_rows>(std::move(all));
    cached_generation_ = generation;
  }
  return cached_;
}

const decoded_rows& reference_data::reading::snapshot() {
  if (!needs_ && !results_.snapshot && !all_.has_caught_up()) needs_ = need{};  // first: the copier may catch up meanwhile
  auto& rows = needs_ && !results_.snapshot ? provisional_ : results_.snapshot;
  if (!rows) rows = all_.cached();
  return *rows;
}

// The shards are locked in ascending order, so two lookups of one collection cannot deadlock.
bool reference_data::reading::locks_all_shards(const context_declaration& context) {
  const auto locked = results_.of(context.index).locked_shards;
  const auto owners = context.microservice.shards(all_.settings_.place.shards);
  for (auto shard = owners.first; shard < owners.end(); ++shard)
    if ((locked >> shard & 1U) == 0) {
      if (!needs_) needs_ = {context.index, shard};
      return false;
    }
  return true;
}

std::span<const reference_row> reference_data::reading::rows_of(const record_type& state) {
  const process::engine_call from_step;
  was_used_ = true;
  const auto& context = context_with(all_.system_, state);
  if (!context.is_reference_data)
    throw std::logic_error("a rule reads all of '" + std::string(state.name) + "'; say so in its declaration: .is_reference_data()");
  auto* const locked = locks_rows_ && locks_all_shards(context) ? &results_.of(context.index) : nullptr;
  if (locked != nullptr && !locked->decoded) {
    decoded_rows all;
    add_rows(all, locked->rows, all_.system_);
    sort_rows(all);
    locked->decoded = std::move(all);
  }
  const auto& all = locked != nullptr ? *locked->decoded : snapshot();
  if (all.outdated.contains(&state)) failure_ = not_refolded(context);
  const auto found = all.tables.find(&state);
  return found == all.tables.end() ? std::span<const reference_row>() : found->second;
}

std::string reference_data::reading::random_token() {
  const process::engine_call from_step;
  was_used_ = true;
  return all_.settings_.random_token();
}

// One shard can prove "yes", and needs no lock for that unless aggregates can be archived. Only all shards can prove "no".
bool reference_data::reading::has_any(const record_type& state) {
  const process::engine_call from_step;
  was_used_ = true;
  const auto& context = context_with(all_.system_, state);
  if (context.archived && storage::is_refolding(*all_.own_.read(), context)) failure_ = not_refolded(context);
  const auto& known = results_.of(context.index);
  if (known.has_rows) return true;
  if (const auto here = all_.settings_.place.shard; (known.locked_shards >> here & 1U) == 0 && has_rows(*all_.own_.read(), context)) {
    if (context.archived && !needs_) needs_ = {context.index, here};
    return true;
  }
  locks_all_shards(context);
  return false;
}

}  // namespace crema::actors
