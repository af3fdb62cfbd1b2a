#include "actors/reference/reference_data.hpp"

#include <algorithm>

#include "actors/execution/base_actor.hpp"
#include "core/base/process/step.hpp"
#include "storage/journal/stored_journal.hpp"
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

rejection not_rebuilt(const context_declaration& context) {
  return rejection::overloaded("This request depends on '" + context.name + "', whose states do not all have version " +
                               std::to_string(context.version) + " yet, because they are being rebuilt. Send the request again later.");
}

bool has_rows(const storage::snapshot& now, const context_declaration& c) {
  return storage::read_number(now, storage::table::meta, storage::row_count_key({false, c.id})).value_or(0) > 0;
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
           std::ranges::any_of(system.fan_outs, is_told);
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
      types_(system.catalog()),
      settings_(settings),
      time_(time),
      own_(own),
      copier_(copier),
      has_path_to_change_(contexts_with_path_to_reference_data(system)),
      has_caught_up_(settings.place.shards == 1 || std::ranges::none_of(system.contexts, &context_declaration::is_reference_data)),
      snapshot_(std::make_shared<const reference_snapshot>(system, settings.place.shards)) {}

bool reference_data::is_owner(shard_id shard) const noexcept {
  return std::ranges::any_of(system_.contexts, [&](const context_declaration& c) {
    return c.is_reference_data && c.microservice.shards(settings_.place.shards).contains(shard);
  });
}

// The version of the requester's copy is identified by the hash of its rows. Version numbers cannot be used, because the reference copier
// and this class number versions differently.
collection_contents reference_data::contents_of(const context_declaration& context, const lock_collection& asked) {
  collection_contents contents{has_rows(*own_.read(), context), settings_.place.shard};
  if (!context.is_reference_data) return contents;
  const lock_guard lock(mutex_);
  // Refresh even if the snapshot is not marked as stale, because a commit is durable before its callbacks run.
  refresh();
  const auto known = std::ranges::find(own_versions_, static_cast<std::uint64_t>(asked.copy_hash), &storage::reference_version::hash);
  contents.changes = own_part_.changes_since(known != own_versions_.end() ? known->number : 0, context.id).encode();
  return contents;
}

std::shared_ptr<const void> reference_data::announce_change(storage::reference_address aggregate) {
  const lock_guard lock(announced_mutex_);
  auto& known = announced_[aggregate];
  auto pending = known.lock();
  if (!pending) known = pending = std::make_shared<const char>();
  return pending;
}

void reference_data::note_commit() {
  is_stale_ = true;
  send_to(copier_.get(), wake_copier{});
}

void reference_data::note_erasure() {
  must_read_all_ = true;
  note_commit();
}

void reference_data::refresh_if_stale() {
  if (settings_.place.shards > 1 || !is_stale_) return;
  try {
    current();
  } catch (const std::exception&) {}  // ignored: the current command may need no other row, and the next lookup reports the error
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

void reference_data::set_copy(shard_id owner, const storage::reference_delta& changed) {
  const lock_guard lock(mutex_);
  publish(owner, changed);
}

storage::reference_delta reference_data::own_changes_since(std::uint64_t number) {
  const lock_guard lock(mutex_);
  refresh();
  return own_part_.changes_since(number);
}

std::shared_ptr<const reference_snapshot> reference_data::current() {
  const lock_guard lock(mutex_);
  if (is_stale_) refresh();
  return snapshot_;
}

void reference_data::refresh() {
  is_stale_ = false;  // cleared first, so that a concurrent commit sets it again
  try {
    const auto changed = revise_own_part(must_read_all_.exchange(false));
    if (!changed) return;
    publish(settings_.place.shard, *changed);
    own_versions_.push_front(changed->version);
    if (own_versions_.size() > remembered_versions_max) own_versions_.pop_back();
  } catch (...) {
    must_read_all_ = true;  // the announcements were already removed, so the next refresh must read all rows
    is_stale_ = true;
    throw;
  }
}

// Reads this shard's changed reference rows from the store into memory. Before a step is appended, the step registers its row with
// announce_change(). All rows of a committed transaction are therefore registered, and this function reads either all changes of a
// transaction or none.
//
// A row stays registered until its step has committed or been discarded, and the row has been read once more after that.
std::optional<storage::reference_delta> reference_data::revise_own_part(bool reads_all) {
  std::unique_ptr<storage::snapshot> now;
  std::vector<storage::reference_address> wanted;
  {
    const lock_guard lock(announced_mutex_);
    if (!reads_all && announced_.empty()) return std::nullopt;
    std::vector<storage::reference_address> expired;
    for (const auto& [aggregate, pending] : announced_) {
      wanted.push_back(aggregate);
      if (pending.expired()) expired.push_back(aggregate);
    }
    now = own_.read();
    for (const auto& aggregate : expired) announced_.erase(aggregate);
  }
  const auto end = storage::next_sequence(*now);
  if (std::exchange(read_until_, end) == end && !reads_all) return std::nullopt;
  return own_part_.revise(
      reads_all ? storage::read_reference_rows(*now, system_, types_) : storage::read_reference_rows(*now, system_, types_, wanted),
      reads_all);
}

void reference_data::publish(shard_id owner, const storage::reference_delta& changed) {
  auto next = std::make_shared<reference_snapshot>(*snapshot_);
  next->apply(owner, changed);
  snapshot_ = std::move(next);
}

const reference_snapshot& reference_data::reading::snapshot() {
  // Check whether this shard's copy of the reference data has caught up before taking the snapshot. In the opposite order, the copy could
  // catch up between the two actions, and an outdated snapshot would be accepted.
  if (!needs_ && !results_.snapshot && !all_.has_caught_up()) needs_ = need{};
  auto& rows = needs_ && !results_.snapshot ? provisional_ : results_.snapshot;
  if (!rows) rows = all_.current();
  return *rows;
}

// Returns the rows of a collection that is locked in all of its shards. Only the rows of this context are up to date in the result.
const reference_snapshot& reference_data::reading::locked_rows(const context_declaration& context) {
  auto& locked = results_.of(context.index);
  if (!locked.current) {
    auto rows = *locked.copy;
    for (const auto& reply : locked.replies)
      rows.apply(static_cast<shard_id>(reply.shard), storage::reference_delta::decode(reply.changes));
    locked.current = std::move(rows);
  }
  return *locked.current;
}

void reference_data::reading::require_lock(const context_declaration& context, shard_id shard) {
  if (needs_) return;
  auto& copy = results_.of(context.index).copy;
  if (context.is_reference_data && !copy) copy = all_.current();
  needs_ = {context.index, shard, {copy ? static_cast<std::int64_t>(copy->hash_of(shard)) : 0}};
}

// The shards are locked in ascending order, so two lookups of one collection cannot deadlock.
bool reference_data::reading::locks_all_shards(const context_declaration& context) {
  const auto locked = results_.of(context.index).locked_shards;
  const auto owners = context.microservice.shards(all_.settings_.place.shards);
  for (auto shard = owners.first; shard < owners.end(); ++shard)
    if ((locked >> shard & 1U) == 0) {
      require_lock(context, shard);
      return false;
    }
  return true;
}

// Notes that the rule has used a lookup. The rule now depends on stored data, which another client may have written. The client that sent
// the command must therefore not be blamed if the step crashes, so that client is removed from the description of the running step. The
// watchdog thread also reads that description, but never during a lookup (an engine_call), so there is no data race.
void reference_data::reading::note_use() {
  was_used_ = true;
  if (process::step::current != nullptr) process::step::current->sender = {};
}

const reference_snapshot::collection& reference_data::reading::collection_of(const context_declaration& context) {
  note_use();
  if (!context.is_reference_data)
    throw std::logic_error("a rule looks up the rows of '" + context.name +
                           "', which is not declared as reference data; add .is_reference_data() to its declaration");
  const auto& rows = (locks_rows_ && locks_all_shards(context) ? locked_rows(context) : snapshot()).of(context);
  rows.require_readable();
  if (rows.has_outdated_rows()) failure_ = not_rebuilt(context);
  return rows;
}

reference_rows reference_data::reading::rows_of(const record_type& state) {
  const process::engine_call from_step;
  return collection_of(context_with(all_.system_, state)).rows();
}

const reference_row* reference_data::reading::row_with_id(const record_type& state, std::uint64_t id) {
  const process::engine_call from_step;
  return collection_of(context_with(all_.system_, state)).with_id(id);
}

const reference_row* reference_data::reading::row_with_key(const record_type& state, std::string_view key) {
  const process::engine_call from_step;
  const auto& context = context_with(all_.system_, state);
  if (!context.key_of)
    throw std::logic_error("a rule looks up '" + context.name + "' by a key, but it has none; use its id, or declare .keyed_by()");
  return collection_of(context).with_key(key);
}

std::string reference_data::reading::random_token() {
  const process::engine_call from_step;
  note_use();
  if (!token_seed_) return all_.settings_.random_token();
  token_seed_ = token_seed_.derive("next");
  return token_seed_.token();
}

// Whether any aggregate with this type of state exists. If this shard has such an aggregate, the answer needs no lock, because the
// aggregate cannot disappear. The exception is a context that can archive its aggregates, which must be locked in this shard. The answer
// that no aggregate exists needs a lock in every shard.
bool reference_data::reading::has_any(const record_type& state) {
  const process::engine_call from_step;
  note_use();
  const auto& context = context_with(all_.system_, state);
  if (context.archived && storage::is_rebuilding_states(*all_.own_.read(), context)) failure_ = not_rebuilt(context);
  const auto& known = results_.of(context.index);
  if (known.has_rows) return true;
  if (const auto here = all_.settings_.place.shard; (known.locked_shards >> here & 1U) == 0 && has_rows(*all_.own_.read(), context)) {
    if (context.archived) require_lock(context, here);
    return true;
  }
  locks_all_shards(context);
  return false;
}

}  // namespace crema::actors
