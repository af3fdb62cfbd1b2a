#include "cluster/router/merged_groups.hpp"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "core/queries/row_order.hpp"

namespace crema::cluster {

// A position without values marks a shard that has finished.
result<page> merged_groups(const page_request& request, std::size_t shards, const shard_page_source& ask) {
  if (!request.after.empty() && request.after.size() != shards) return cursor_mismatch();
  auto wanted = request;
  wanted.bytes_max = bytes_for_each_shard(request, shards);
  std::vector<pending_page> pieces(shards);
  for (std::size_t shard = 0; shard < shards; ++shard) {
    if (!request.after.empty()) wanted.after = {request.after[shard]};
    if (wanted.after.empty() || !wanted.after.front().values.empty()) pieces[shard] = ask(shard, wanted);
  }
  page all;
  all.end.resize(shards);
  for (std::size_t shard = 0; shard < shards; ++shard) {
    if (!pieces[shard]) continue;
    auto piece = pieces[shard]();
    if (!piece) return piece;
    std::ranges::move(piece->groups, std::back_inserter(all.groups));
    if (!piece->has_more) continue;
    all.has_more = true;
    all.end[shard] = std::move(piece->end.at(0));
  }
  return all;
}

result<page> grouped_rows(const record_type& row, const page_request& request,
                          const std::function<result<page>(const page_request&)>& read_rows) {
  constexpr std::uint32_t rows_per_piece = 10'000;
  auto wanted = request;
  wanted.totals.reset();
  wanted.limit = rows_per_piece;
  wanted.sort = {{}};
  wanted.may_be_short = true;
  auto found = read_rows(wanted);
  if (found) found->groups = groups_of(row, std::exchange(found->rows, {}), request);
  return found;
}

}  // namespace crema::cluster
