#include "cluster/router/merged_page.hpp"

#include <algorithm>
#include <vector>

#include "core/queries/row_order.hpp"

namespace crema::cluster {

namespace {

constexpr std::uint64_t skipped_rows_per_read = 10'000;

// The page that was last read from one shard, and how many of its rows have been merged.
struct shard_part {
  page read;
  std::size_t taken = 0;

  bool is_used_up() const { return taken == read.rows.size(); }
  // Whether the shard ended its scan early, and all rows that it returned have been merged. The shard's next row is then unknown, but comes
  // after `stopped_at`.
  bool has_stopped() const { return is_used_up() && read.stopped_at; }
  const stored_row& head() const { return read.rows[taken]; }
  // Returns the position at which the next page continues in this shard. If a list is sorted by creation time, its cursor stores one such
  // position for each shard.
  //
  // For an empty shard, the position is below all ids. Any row that the shard stores later is newer than the rows of this page.
  page_position position(const row_order& order) const {
    if (has_stopped()) return read.end.front();
    if (read.begin.empty()) return {};
    if (taken == 0) return read.begin.front();
    return (read.begin.front().values.empty() ? order.by_id() : order).behind(read.rows[taken - 1]);
  }
};

// Returns the earliest position at which a shard ended its scan. The merge must not pass it, because that shard's later rows are unknown.
// Returns null if no shard ended its scan early.
const page_position* earliest_stop(const std::vector<shard_part>& parts, const row_order& order) {
  const page_position* earliest = nullptr;
  for (const auto& part : parts)
    if (part.has_stopped() && (earliest == nullptr || order(*part.read.stopped_at, *earliest))) earliest = &*part.read.stopped_at;
  return earliest;
}

}  // namespace

std::uint64_t bytes_for_each_shard(const page_request& request, std::size_t shards) {
  constexpr std::uint64_t shares_max = 16;  // smaller shares would need too many round trips
  return request.bytes_max / std::min<std::uint64_t>(shards, shares_max);
}

// The cursor of a list that is sorted by creation has one position for each shard. Each shard returns its rows in its own order, which can
// differ from the order of their timestamps: concurrent requests may get their ids and their timestamps in different orders, and a clock
// may jump. A single position therefore cannot say how far each shard has been read.
result<page> merged_page(const page_request& request, std::size_t shards, std::uint64_t rows_max, const shard_page_source& ask) {
  const row_order order(request.sort);
  if (!request.after.empty() && request.after.size() != (order.is_by_creation() ? shards : 1)) return cursor_mismatch();
  const auto end = request.offset + request.limit;
  auto wanted = request;
  wanted.offset = 0;
  wanted.bytes_max = bytes_for_each_shard(request, shards);
  wanted.may_be_short = request.may_be_short && request.offset == 0;
  wanted.limit = static_cast<std::uint32_t>(std::min({end, rows_max, std::max<std::uint64_t>(request.limit, skipped_rows_per_read)}));
  page all;
  const auto read_shard = [&](const pending_page& asked) -> result<page> {
    auto part = asked();
    if (!part || !part->needed_full_sort) return part;
    if (request.offset > rows_max) return offset_too_high(rows_max);
    all.needed_full_sort = true;
    return part;
  };
  std::vector<pending_page> first_reads;
  for (std::size_t shard = 0; shard < shards; ++shard) {
    if (request.after.size() > 1) wanted.after = {request.after[shard]};
    first_reads.push_back(ask(shard, wanted));
  }
  std::vector<shard_part> parts;
  for (const auto& asked : first_reads) {
    auto part = read_shard(asked);
    if (!part || !part->complete) return part;
    all.total += part->total;
    all.is_counted = all.is_counted && part->is_counted;
    parts.push_back({std::move(*part)});
  }
  if (all.is_counted && request.offset > all.total) return all;

  const auto positions = [&] {
    std::vector<page_position> each;
    for (std::size_t shard = 0; order.is_by_creation() && shard < shards; ++shard) each.push_back(parts[shard].position(order));
    return each;
  };
  wanted.count_limit = 0;
  page_budget budget(request);
  for (std::uint64_t n = 0; n < end && !budget.is_spent(); ++n) {
    if (n == request.offset) all.begin = positions();
    shard_part* first = nullptr;
    for (std::size_t shard = 0; shard < shards; ++shard) {
      auto& part = parts[shard];
      if (part.is_used_up() && part.read.has_more && !part.has_stopped()) {
        wanted.after = part.read.end;
        auto next = read_shard(ask(shard, wanted));
        if (!next || !next->complete) return next;
        part = {std::move(*next)};
      }
      if (!part.is_used_up() && (first == nullptr || order(part.head(), first->head()))) first = &part;
    }
    if (const auto* const stop = earliest_stop(parts, order); stop != nullptr && (first == nullptr || order(*stop, first->head())))
      all.stopped_at = *stop;
    if (first == nullptr || all.stopped_at) break;
    if (n >= request.offset) budget.add(all.rows.emplace_back(first->head()));
    ++first->taken;
  }
  all.has_more = std::ranges::any_of(parts, [](const shard_part& part) { return !part.is_used_up() || part.read.has_more; });
  all.is_cut = all.has_more && budget.is_spent() && all.rows.size() < request.limit;
  all.end = positions();
  if (!order.is_by_creation()) order.set_bounds(all, request);
  return all;
}

}  // namespace crema::cluster
