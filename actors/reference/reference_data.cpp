#include "actors/reference/reference_data.hpp"

#include <algorithm>

#include "actors/execution/base_actor.hpp"
#include "core/base/process/step.hpp"
#include "core/base/text/text.hpp"
#include "core/declaration/microservices.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/layout/layout.hpp"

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

}  // namespace

std::uint64_t owners_of(const context_declaration& context, shard_id shards) noexcept {
  const auto range = context.microservice.shards(shards);
  return (~std::uint64_t{0} >> (64 - range.count)) << range.first;
}

kernel::row_name row_name_of(const context_declaration& context, const storage::address& aggregate) noexcept {
  const auto by_id = kernel::tag_of_id(context.id, aggregate.id);
  return {by_id, aggregate.key.empty() ? by_id : kernel::tag_of_key(context.id, aggregate.key), kernel::tag_of_all(context.id)};
}

rejection copy_is_not_current(const system_declaration& system, shard_position owner) {
  return rejection::overloaded(capitalized(describe_shard(system, owner)) +
                               " has not confirmed that the copy of its reference data is current. Nothing was changed; try again later.");
}

reference_data::reference_data(const system_declaration& system, const runtime_settings& settings, const clock& time,
                               const storage::store& own, handle_slot& copier)
    : system_(system),
      types_(system.catalog()),
      settings_(settings),
      time_(time),
      own_(own),
      copier_(copier),
      snapshot_(std::make_shared<const reference_snapshot>(system, settings.place.shards)) {}

bool reference_data::is_owner(shard_id shard) const noexcept {
  return std::ranges::any_of(system_.contexts, [&](const context_declaration& c) {
    return c.is_reference_data && c.microservice.shards(settings_.place.shards).contains(shard);
  });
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
  wake_copier();
}

void reference_data::wake_copier() { send_to(copier_.get(), wakeup{}); }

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

void reference_data::sync(std::function<void(const sync_result&)> done, milliseconds time_limit) {
  add_request({time_.steady_ms() + std::min(time_limit, sync_time_limit).count(), std::move(done)});
  wake_copier();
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
    if (changed) publish(settings_.place.shard, *changed);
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
  if (!context.allows_lookups)
    throw std::logic_error("a rule looks up the rows of '" + context.name +
                           "', which is declared without_lookups(); remove that call, or ask the aggregate");
  if (!snapshot_) {
    if (copies_ != nullptr) reads_.refreshes = copies_->refreshes();  // first, so that no later refresh goes unnoticed
    snapshot_ = all_.current();
  }
  const auto& rows = snapshot_->of(context);
  rows.require_readable();
  if (rows.has_outdated_rows()) failure_ = not_rebuilt(context);
  return rows;
}

// A row that exists stays with its owner. One that was not found could appear in any shard of its context.
const reference_row* reference_data::reading::note_read(const context_declaration& context, kernel::row_tag tag,
                                                        const reference_snapshot::collection::listed_row* found) {
  if (reads_.rows.empty()) reads_.rows.reserve(16);
  if (reads_.rows.empty() || reads_.rows.back() != tag) reads_.rows.push_back(tag);
  reads_.owners |= found != nullptr ? kernel::bit_of(found->owner) : owners_of(context, all_.settings_.place.shards);
  reads_.context = context.index;
  return found != nullptr ? &found->row : nullptr;
}

reference_rows reference_data::reading::rows_of(const record_type& state) {
  const process::engine_call from_step;
  const auto& context = context_with(all_.system_, state);
  note_read(context, kernel::tag_of_all(context.id), nullptr);
  return collection_of(context).rows();
}

const reference_row* reference_data::reading::row_with_id(const record_type& state, std::uint64_t id) {
  const process::engine_call from_step;
  const auto& context = context_with(all_.system_, state);
  return note_read(context, kernel::tag_of_id(context.id, id), collection_of(context).with_id(id));
}

const reference_row* reference_data::reading::row_with_key(const record_type& state, std::string_view key) {
  const process::engine_call from_step;
  const auto& context = context_with(all_.system_, state);
  if (!context.key_of)
    throw std::logic_error("a rule looks up '" + context.name + "' by a key, but it has none; use its id, or declare .keyed_by()");
  return note_read(context, kernel::tag_of_key(context.id, key), collection_of(context).with_key(key));
}

std::string reference_data::reading::random_token() {
  const process::engine_call from_step;
  note_use();
  if (!token_seed_) {
    if (tokens_used_ == tokens_.size()) tokens_.push_back(all_.settings_.random_token());
    return tokens_[tokens_used_++];
  }
  token_seed_ = token_seed_.derive("next");
  return token_seed_.token();
}

std::span<const reference_row> reference_data::reading::search(detail::search_request request) {
  const process::engine_call from_step;
  note_use();
  const auto& context = context_with(all_.system_, *request.state);
  const auto found = searches_ != nullptr ? searches_->find(context, std::move(request)) : std::nullopt;
  if (!found) throw rule_suspended{};  // NOLINT(*-exception-baseclass): see rule_suspended
  return *found;
}

}  // namespace crema::actors
