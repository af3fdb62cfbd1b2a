// The searches of a rule (docs/reference/searches.md):
//
//   g.search<order>().where(&order::product_id, g.id).order_by(&order::placed_at).limit(10).rows()
//
// A search is a read of the transaction. No other transaction changes its result until this one has ended, not even by adding a row.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include <crema/member_path.hpp>
#include <crema/reference_rows.hpp>

namespace crema {

/// A search that would read more rows than this is rejected.
inline constexpr std::size_t search_rows_max = 10'000;

namespace detail {

/// The operators of filters. A rule's search uses those up to at_most. FROZEN: sent between nodes.
enum class comparison : std::uint8_t { equal, greater, at_least, less, at_most, not_equal, one_of, is_null, starts_with, contains };

/// A `scalar` that owns its text.
using operand = std::variant<std::monostate, std::int64_t, decimal, bool, std::string>;

template <class T>
operand operand_of(T v) {
  if constexpr (is_optional<T>)
    return v ? operand_of(std::move(*v)) : operand();
  else if constexpr (std::is_same_v<T, bool> || std::is_same_v<T, decimal> || std::is_same_v<T, std::string>)
    return v;
  else if constexpr (std::is_same_v<T, timestamp>)
    return v.ms;
  else if constexpr (std::is_same_v<T, calendar_date>)
    return std::int64_t{v.yyyymmdd};
  else
    return static_cast<std::int64_t>(v);
}

/// A condition inside a list holds if it holds for any item. Null passes no range comparison.
struct search_condition {
  field_path path;
  comparison is = comparison::equal;
  operand with = {};
  bool ignores_case = false;  ///< if set, `with` is case-folded
  friend bool operator==(const search_condition&, const search_condition&) = default;
};

enum class search_for : std::uint8_t { rows, count, any };  // FROZEN: sent between nodes

struct search_request {
  const record_type* state = nullptr;
  search_for wants = search_for::rows;
  std::vector<search_condition> conditions = {};
  std::optional<std::size_t> order = {};  ///< the position of the field to sort by. The id breaks ties, in the same direction
  bool is_descending = false;
  std::size_t limit = std::numeric_limits<std::size_t>::max();
  bool is_for_update = false;
  // Only the checks of constraints use the following members.
  std::optional<std::uint64_t> id = {};  ///< if set, only this aggregate is searched
  std::optional<std::string> key = {};   ///< likewise
  std::uint64_t except_id = 0;
  friend bool operator==(const search_request&, const search_request&) = default;
};

}  // namespace detail

/// The runtime's implementation of the lookups that `given` offers to a rule. A decision calls decide() several times if it asks other
/// aggregates; every function here except random_token() returns the same result in each of those calls.
class lookups {
 public:
  virtual ~lookups() = default;
  virtual reference_rows rows_of(const record_type& state) = 0;
  virtual const reference_row* row_with_id(const record_type& state, std::uint64_t id) = 0;       ///< returns null if there is no such row
  virtual const reference_row* row_with_key(const record_type& state, std::string_view key) = 0;  ///< returns null if there is no such row
  /// Returns the rows in the requested order. They are valid until the next search, and have no states unless the request wants rows. If
  /// the search must wait, an exception that is not a std::exception ends this run of the rule.
  virtual std::span<const reference_row> search(detail::search_request request) = 0;
  virtual std::string random_token() = 0;
};

/// An aggregate that a search has found.
template <record State>
struct found_row {
  std::int64_t id = 0;
  State state;
};

/// Describes a search; given::search() returns it. A finder or an index of the context must serve at least one condition, or the order.
/// Each method consumes the builder, so write a search as one expression that ends with rows(), count() or any().
template <record State>
class [[nodiscard]] search_builder {
  template <class Member>
  using value_type = typename detail::value_at<Member>::type;

 public:
  explicit search_builder(lookups& in) : in_(&in), request_{&type_of<State>()} {}

  /// Finds the rows in which the member equals `v`. std::nullopt finds null. The member may be `inside(…)`.
  template <class Member>
  search_builder where(const Member& member, std::optional<value_type<Member>> v) && {
    return add(member, detail::comparison::equal, std::move(v));
  }
  template <class Member>
  search_builder at_least(const Member& member, value_type<Member> v) && {
    return add(member, detail::comparison::at_least, std::move(v));
  }
  template <class Member>
  search_builder at_most(const Member& member, value_type<Member> v) && {
    return add(member, detail::comparison::at_most, std::move(v));
  }
  template <class Member>
  search_builder greater_than(const Member& member, value_type<Member> v) && {
    return add(member, detail::comparison::greater, std::move(v));
  }
  template <class Member>
  search_builder less_than(const Member& member, value_type<Member> v) && {
    return add(member, detail::comparison::less, std::move(v));
  }
  /// Sorts by one member, with null first. Without an order, and among equal values, rows are sorted by id.
  template <class T, class Facts>
  search_builder order_by(T Facts::*member) && {
    static_assert(!detail::is_nested<T>, "a search cannot be sorted by a record or a list");
    if (std::exchange(request_.order, detail::position_of<State>(member))) throw std::logic_error("a search has two orders; keep one");
    return std::move(*this);
  }
  template <class T, class Facts>
  search_builder order_by_descending(T Facts::*member) && {
    request_.is_descending = true;
    return std::move(*this).order_by(member);
  }
  /// Finds only the first `rows` rows. Other transactions may then change the rows that follow them.
  search_builder limit(std::size_t rows) && {
    request_.limit = rows;
    return std::move(*this);
  }

  /// Makes this search wait for the transactions that have made a search with the same conditions, also for update. Use it if the rule will
  /// change what it finds. It is a hint about speed: without it, two such transactions deadlock, and one of them runs again.
  search_builder for_update() && {
    request_.is_for_update = true;
    return std::move(*this);
  }

  std::vector<found_row<State>> rows() && {
    const auto found = run(detail::search_for::rows);
    std::vector<found_row<State>> all;
    all.reserve(found.size());
    for (const auto& row : found) all.push_back({static_cast<std::int64_t>(row.id), *row.state.template as<State>()});
    return all;
  }
  /// Unlike rows(), count() and any() let other transactions change the rows, provided that the answer stays the same.
  std::int64_t count() && {
    const bool has_limit = request_.limit != std::numeric_limits<std::size_t>::max();
    return std::ssize(run(has_limit ? detail::search_for::rows : detail::search_for::count));
  }
  bool any() && {
    request_.order.reset();
    request_.limit = std::min<std::size_t>(request_.limit, 1);
    return !run(detail::search_for::any).empty();
  }

 private:
  template <class Member, class T>
  search_builder add(const Member& member, detail::comparison is, T v) {
    static_assert(!detail::is_nested<T>, "a search cannot compare a record; name one of its fields, with inside(…)");
    if (request_.conditions.empty()) request_.conditions.reserve(4);
    request_.conditions.push_back({detail::path_of<State>(member), is, detail::operand_of(std::move(v))});
    return std::move(*this);
  }
  std::span<const reference_row> run(detail::search_for wants) {
    request_.wants = wants;
    return request_.limit == 0 ? std::span<const reference_row>() : in_->search(std::move(request_));
  }

  lookups* in_;
  detail::search_request request_;
};

}  // namespace crema
