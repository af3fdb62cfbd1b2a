// What a rule's search means (include/crema/search.hpp): which rows it covers, and in which order. Storage, the locks, the test kit and the
// simulation's checker all use these pure functions, so that they agree.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include <crema/search.hpp>

namespace crema {

using detail::search_for;
using detail::search_request;

scalar view_of(const detail::operand& o);
detail::operand operand_from(const scalar& s);

/// An aggregate at one time. `state` is empty if the aggregate does not exist then, or is archived.
struct row_view {
  std::uint64_t id = 0;
  std::string_view key;
  const value& state;
};

bool meets_conditions(const search_request& request, const value& state);
bool is_found_by(const search_request& request, const row_view& row);
/// Sorts the rows as the request demands, and drops those beyond its limit.
void sort_and_limit(const search_request& request, std::vector<reference_row>& rows);

/// The rows on which the result of a search depends, whether they exist or not.
class search_range {
 public:
  explicit search_range(search_request request) : request_(std::move(request)) {}

  const search_request& request() const noexcept { return request_; }
  /// Whether the search has reached its limit with these sorted rows, so that it does not depend on later rows.
  bool ends_at(std::span<const reference_row> found) const noexcept { return found.size() == request_.limit; }
  /// Leaves out the rows that follow `last`. A search for any row then depends on that row alone.
  void end_at(reference_row last) { last_ = std::move(last); }

  bool contains(const row_view& row) const;
  /// Whether a step that leads from `before` to the state `after` changes the result.
  bool is_changed_by(const row_view& before, const value& after) const;

 private:
  search_request request_;
  reference_row last_;  // its id is 0 if the range has no end
};

}  // namespace crema
