#include "actors/runtime/reference_data.hpp"

#include <algorithm>

#include "actors/runtime/base_actor.hpp"
#include "core/base/process/step.hpp"
#include "core/base/text/text.hpp"
#include "core/declaration/microservices.hpp"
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

}  // namespace

reference_data::reference_data(const system_declaration& system, const runtime_settings& settings, const clock& time,
                               const storage::store& own, handle_slot& copier)
    : system_(system),
      settings_(settings),
      time_(time),
      own_(own),
      copier_(copier),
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

bool reference_data::has_rows(const storage::snapshot& now, const context_declaration& c) {
  return storage::read_number(now, storage::table::meta, storage::row_count_key({false, c.id})).value_or(0) > 0;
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

std::shared_ptr<const reference_data::decoded_rows> reference_data::cached() {
  const lock_guard lock(mutex_);
  if (const auto generation = generation_.load(); generation != cached_generation_) {
    decoded_rows all;
    const auto add = [&](std::string_view rows) {
      storage::add_reference_rows(all.tables, rows, system_);
      for (const auto& c : system_.contexts)
        if (c.is_reference_data && storage::has_outdated_rows(c, rows)) all.outdated.insert(c.state);
    };
    add(storage::read_reference_rows(*own_.read(), system_));
    for (const auto& rows : copies_) add(rows);
    for (auto& [state, rows] : all.tables) std::ranges::sort(rows, {}, &reference_row::id);
    cached_ = std::make_shared<const decoded_rows>(std::move(all));
    cached_generation_ = generation;
  }
  return cached_;
}

std::span<const reference_row> reference_data::reading::rows_of(const record_type& state) {
  const process::engine_call from_step;
  was_used_ = true;
  if (!context_with(all_.system_, state).is_reference_data)
    throw std::logic_error("a rule reads all of '" + std::string(state.name) + "'; say so in its declaration: .is_reference_data()");
  if (!read_) {
    if (!needs_ && !all_.has_caught_up()) needs_ = sync_goal::catch_up;  // first: the copier may catch up between these two lines
    read_ = all_.cached();
  }
  if (read_->outdated.contains(&state)) failure_ = not_refolded(context_with(all_.system_, state));
  const auto found = read_->tables.find(&state);
  return found == read_->tables.end() ? std::span<const reference_row>() : found->second;
}

std::string reference_data::reading::random_token() {
  const process::engine_call from_step;
  was_used_ = true;
  return all_.settings_.random_token();
}

// One shard can prove "yes". Only all of them can prove "no".
bool reference_data::reading::has_any(const record_type& state) {
  const process::engine_call from_step;
  was_used_ = true;
  const auto& context = context_with(all_.system_, state);
  if (context.archived && storage::is_refolding(*all_.own_.read(), context)) failure_ = not_refolded(context);
  if (has_rows(*all_.own_.read(), context)) return true;
  const auto here = all_.settings_.place;
  const auto owners = context.microservice.shards(here.shards);
  if (owners.count == 1 && owners.first == here.shard) return false;
  if (synced_ == nullptr || synced_->goal != sync_goal::all_shards) {
    needs_ = sync_goal::all_shards;
    return false;
  }
  if (synced_->populated.contains(context.id)) return true;
  if (const auto lost = std::ranges::find_if(synced_->missing, [&](shard_id s) { return owners.contains(s); });
      lost != synced_->missing.end())
    failure_ = rejection::overloaded(capitalized(describe_shard(all_.system_, {*lost, here.shards})) +
                                     " does not answer, and this request depends on whether it has any '" + context.name +
                                     "'. Send it again when that shard is available.");
  return false;
}

}  // namespace crema::actors
