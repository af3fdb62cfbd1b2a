#include "actors/transactions/search/shard_searcher.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "storage/layout/layout.hpp"
#include "storage/queries/search_reader.hpp"

namespace crema::actors {

namespace {

// Searches continue the scan for strays, a little each. Until it has ended, they visit all shards.
constexpr int rows_scanned_per_search = 2000;

}  // namespace

std::optional<shard_id> home_of(const shard_search& search, shard_id shards) {
  const auto& context = *search.context;
  const auto owners = context.microservice.shards(shards);
  if (owners.count == 1 || !context.placement_field) return std::nullopt;
  for (const auto& c : search.request.conditions) {
    if (c.path.front() != context.placement_field || c.is != comparison::equal || c.ignores_case || view_of(c.with) == scalar()) continue;
    const auto sample = value::defaults_of(*context.state).with(context.state->fields[c.path.front()], view_of(c.with));
    return owners.of(context.placement_hash(sample).value_or(0));
  }
  return std::nullopt;
}

shard_searcher::shard_searcher(const step_dependencies& shared, transaction_manager& transactions,
                               std::function<bool(shard_id)> is_unreachable)
    : shared_(shared),
      transactions_(transactions),
      is_unreachable_(std::move(is_unreachable)),
      catalog_(shared.system),
      confirmed_(shared.system.contexts.size() * shared.settings.place.shards),
      scans_(shared.system.contexts.size()) {
  for (const auto& context : shared.system.contexts) {
    if (!context.placement_field) continue;
    const auto now = shared.store.read();
    const auto rows = storage::collection_prefix(context.resource->id);
    if (const auto at = now->open(storage::table::state); at->seek_before(storage::after_prefix(rows)) && at->key().starts_with(rows))
      scans_[context.index].last_id = storage::tail_number(at->key());
  }
}

shard_searcher::attempt shard_searcher::search(transaction& t, const shard_search& what) {
  const auto& [context, request, purpose] = what;
  // A search needs no actor. It is refused all the same, so that a stopped context behaves like a microservice that is down.
  if (const auto& status = shared_.contexts[context->index]; status.stopped)
    return {shard_result{.rejected = not_running(*context, status)}};
  auto view = transactions_.with([&, durable = shared_.journal.durable()](kernel::protocol& shard) {
    return shard.locks.ranges.lock(t, what.context->index, what.request, what.purpose, durable);
  });
  if (purpose == search_purpose::stray_notice && view.blockers.empty() && t.is_open()) return {shard_result{}};
  if (!view.lock) return {std::nullopt, std::move(view.blockers)};

  std::vector<std::uint64_t> outdated;
  for (const auto& row : view.newer_rows) outdated.push_back(row.id);
  const auto now = shared_.store.read();
  auto stored = storage::search_rows(*now, catalog_, *context, request, outdated);
  if (!stored) return {shard_result{.rejected = std::move(stored.why())}, {}, view.last_change};
  shard_result found{std::move(*stored)};
  for (auto& row : view.newer_rows)
    if (row.state) found.rows.push_back({row.id, request.wants == search_for::rows ? std::move(row.state) : value()});
  if (view.is_absent) found.rows.clear();
  if (!view.newer_rows.empty()) sort_and_limit(request, found.rows);

  if (!view.uncommitted.empty() || (found.rows.size() == request.limit && !request.id && !request.key))
    if (auto blockers = transactions_.with([&](kernel::protocol&) { return kernel::range_locks::settle(view, found.rows); });
        !blockers.empty())
      return {std::nullopt, std::move(blockers)};
  if (!view.may_have_strays && home_of(what, shared_.settings.place.shards) && has_only_placed_rows(*now, *context)) {
    const lock_guard held(mutex_);
    if (proof_ == 0) proof_ = storage::checksum(shared_.settings.random_token(), 0) | 1U;
    found.placement_proof = proof_;
  }
  return {std::move(found), {}, view.last_change};
}

std::uint64_t shard_searcher::reachable(std::uint64_t shards) const {
  for (shard_id shard = 0; shard < shared_.settings.place.shards; ++shard)
    if (shard != shared_.settings.place.shard && is_unreachable_(shard)) shards &= ~kernel::bit_of(shard);
  return shards;
}

// The kernel knows of each stray that a step has made since this leader began.
bool shard_searcher::has_only_placed_rows(const storage::snapshot& now, const context_declaration& context) {
  const lock_guard held(mutex_);
  auto& scan = scans_[context.index];
  if (scan.has_found || scan.next_id > scan.last_id) return !scan.has_found;
  const auto object = context.state->make();
  const value row(*context.state, object);
  const std::array placed_by{&context.state->fields[context.placement_field.value_or(0)]};
  const auto end = storage::row_key(context.resource->id, scan.last_id + 1);
  const auto at = now.open(storage::table::state);
  bool there = at->seek(storage::row_key(context.resource->id, scan.next_id));
  for (int left = rows_scanned_per_search; there && at->key() < end; there = at->next()) {
    scan.next_id = storage::tail_number(at->key());
    if (left-- == 0) return false;
    storage::decode_part_of_row(*context.state, at->value(), placed_by, object.get());
    scan.has_found = shared_.locations.is_stray(context, row);
    if (scan.has_found) return false;
  }
  scan.next_id = scan.last_id + 1;
  return true;
}

}  // namespace crema::actors
