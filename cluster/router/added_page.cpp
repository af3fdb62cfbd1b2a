#include "cluster/router/added_page.hpp"

#include <algorithm>
#include <functional>
#include <limits>
#include <set>
#include <utility>
#include <vector>

#include "core/declaration/view_placement.hpp"
#include "core/ports/query_port.hpp"
#include "core/queries/row_order.hpp"

namespace crema::cluster {

namespace {

constexpr std::uint64_t rows_per_read = 1000;

// Builds one page of a view whose rows are sums of one partial row per shard. It reads every shard in the order of the row ids, whatever
// order the client requested, so that all parts of a row arrive together.
class added_reader {
 public:
  added_reader(const view_declaration& view, const page_request& request, std::size_t shards, std::uint64_t rows_max,
               const added_source& source)
      : view_(view), request_(request), order_(order_of(request)), shards_(shards), rows_max_(rows_max), source_(source) {}

  result<page> read() const {
    if (request_.after.size() > 1 || (!request_.after.empty() && !order_.fits(request_.after.front(), *view_.resource.row)))
      return cursor_mismatch();
    auto found = order_.keys().front().field ? sort_all() : walk();
    if (!found) return found;
    found->is_cut = found->has_more && !found->stopped_at && found->rows.size() < request_.limit;
    order_.set_bounds(*found, request_);
    return found;
  }

 private:
  // Returns the requested order without its creation-time keys. A summed row has no single creation time, because each shard created its
  // part at a different time. Sorting by id instead gives the same order as a system with one shard.
  static row_order order_of(const page_request& request) {
    auto keys = row_order(request.sort).keys();
    std::erase_if(keys, [](const sort_key& k) { return k.by_creation; });
    return row_order(keys);
  }

  // Calls `visit` with each summed row after the position `after`, until `visit` returns false. If a shard rejects a read, returns that
  // rejection.
  std::optional<rejection> scan(const std::vector<page_position>& after, const std::function<bool(stored_row)>& visit) const {
    const auto order = order_.by_id();
    page_request wanted{.limit = static_cast<std::uint32_t>(std::min(rows_per_read, rows_max_)), .sort = order.keys(), .count_limit = 0};
    wanted.bytes_max = bytes_for_each_shard(request_, shards_);
    // For each shard, the rows not yet visited, in reverse order.
    std::vector<page> unread(shards_, page{.rows = {}, .has_more = true, .end = after});
    for (;;) {
      std::vector<pending_page> asked(shards_);
      for (std::size_t shard = 0; shard < shards_; ++shard) {
        if (!unread[shard].rows.empty() || !unread[shard].has_more) continue;
        wanted.after = unread[shard].end;
        asked[shard] = source_.ask(shard, wanted);
      }
      const stored_row* first = nullptr;
      for (std::size_t shard = 0; shard < shards_; ++shard) {
        auto& part = unread[shard];
        if (asked[shard]) {
          auto next = asked[shard]();
          if (!next) return next.why();
          part = std::move(*next);
          std::ranges::reverse(part.rows);
        }
        if (!part.rows.empty() && (first == nullptr || order(part.rows.back(), *first))) first = &part.rows.back();
      }
      if (first == nullptr) return std::nullopt;
      std::optional<stored_row> whole;
      const auto id = first->id;
      for (std::size_t shard = 0; shard < shards_; ++shard) {
        if (auto& left = unread[shard].rows; !left.empty() && left.back().id == id) {
          add_part(view_, whole, std::move(left.back()));
          left.pop_back();
        } else if (source_.get) {
          add_part(view_, whole, source_.get(shard, id));
        }
      }
      if (!visit(std::move(whole).value())) return std::nullopt;
    }
  }

  result<page> walk() const {
    page found;
    page_budget budget(request_);
    std::uint64_t skipped_rows = 0, end = request_.offset + request_.limit;
    auto why = scan(request_.after, [&](stored_row row) {
      if (!source_.matches(row)) {
        if (++skipped_rows > rows_max_ && request_.may_be_short && request_.offset == 0) found.stopped_at = order_.behind(row);
      } else if (found.total++ >= request_.offset && found.total <= end) {
        if (!budget.add(found.rows.emplace_back(std::move(row)))) end = found.total;
      }
      found.has_more = found.stopped_at || found.total > end;
      return !found.has_more;
    });
    if (!why && (found.has_more || !request_.after.empty())) why = count_matches(found);
    if (why) return std::move(*why);
    return found;
  }

  // Counts the rows that match the filters, up to a limit. The rows must be read for this, because no single shard knows how many summed
  // rows exist.
  std::optional<rejection> count_matches(page& found) const {
    auto left = std::min({request_.count_limit, rows_max_, rows_per_read});
    found.total = 0;
    found.is_counted = left > 0;
    if (!found.is_counted) return std::nullopt;
    return scan({}, [&](const stored_row& row) {
      found.total += source_.matches(row) ? 1U : 0U;
      found.is_counted = left-- > 0;
      return found.is_counted;
    });
  }

  result<page> sort_all() const {
    if (request_.offset > rows_max_) return offset_too_high(rows_max_);
    page found;
    std::set<stored_row, row_order> first(order_);
    const auto why = scan({}, [&](stored_row row) {
      if (!source_.matches(row)) return true;
      ++found.total;
      if (request_.after.empty() || order_(request_.after.front(), row)) first.insert(std::move(row));
      if (first.size() > request_.offset + request_.limit) {
        first.erase(std::prev(first.end()));
        found.has_more = true;
      }
      return true;
    });
    if (why) return *why;
    found.needed_full_sort = found.total > rows_max_;
    page_budget budget(request_);
    for (std::uint64_t n = 0; const auto& row : first) {
      found.has_more = found.has_more || budget.is_spent();
      if (n++ >= request_.offset && !budget.is_spent()) budget.add(found.rows.emplace_back(row));
    }
    return found;
  }

  const view_declaration& view_;
  const page_request& request_;
  const row_order order_;
  const std::size_t shards_;
  const std::uint64_t rows_max_;
  const added_source& source_;
};

}  // namespace

void add_part(const view_declaration& view, std::optional<stored_row>& subtotal, std::optional<stored_row> part) {
  if (!part) return;
  if (subtotal) {
    auto sum = add_rows(view, subtotal->row, part->row);
    if (!sum) throw query_rejected(std::move(sum.why()));
    part->row = std::move(*sum);
  }
  subtotal = std::move(part);
}

result<page> added_page(const view_declaration& view, const page_request& request, std::size_t shards, std::uint64_t rows_max,
                        const added_source& source) {
  if (request.scan_limit != std::numeric_limits<std::uint64_t>::max()) return page{.rows = {}, .complete = false};
  return added_reader(view, request, shards, rows_max, source).read();
}

}  // namespace crema::cluster
