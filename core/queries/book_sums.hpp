// Maintains the sums of both sides of each book. Only unbalanced aggregate numbers are stored.
//
// While a context is stopped, every new order is unbalanced, and there may be millions. Numbers beyond `open_max` per book are therefore
// counted in groups. A group has one sum, to which each number adds its difference times a factor derived from the number. The sum is zero
// once all numbers balance, and a missing payment is not hidden by another order's double payment.
//
// An operator may write off a difference. The number then counts as balanced while its difference is zero or exactly that one.
//
// Not thread-safe. Memory: open_max numbers and 16 KiB of groups for each book, and the numbers that are never grouped.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include <crema/declaration.hpp>
#include "core/encoding/codec.hpp"

namespace crema {

class book_sums {
 public:
  /// One number whose sides differ. Neither is below zero: an order that was canceled, but not its payment, has 0 on the left.
  struct difference {
    std::uint64_t number = 0;
    std::int64_t left = 0, right = 0;
    timestamp since;
  };
  struct summary {
    std::int64_t left = 0, right = 0;           ///< of all numbers
    std::size_t open = 0;                       ///< numbers whose sides differ
    std::size_t broken = 0;                     ///< of those, the ones unbalanced since before `broken_before`
    std::size_t groups = 0, groups_broken = 0;  ///< the same counts for groups
    std::size_t written_off = 0;                ///< numbers that have their accepted difference; they are not open
    std::int64_t written_off_amount = 0;        ///< the sum of those differences
    std::vector<difference> oldest;

    bool balanced() const noexcept { return open == 0 && groups == 0; }
  };

  struct number_difference {
    std::size_t book = 0;
    std::uint64_t number = 0;
    std::int64_t amount = 0;  ///< left minus right
  };

  book_sums(const system_declaration& system, std::size_t open_max);

  /// An event of aggregate `number`, recorded at `at`.
  void count(const value& event, std::uint64_t number, timestamp at);
  /// Likewise, but only the amounts for which `is_wanted(book, entry, the number under which it counts)` is true.
  using entry_filter = std::function<bool(const book_declaration&, const book_entry&, std::uint64_t)>;
  void count(const value& event, std::uint64_t number, timestamp at, const entry_filter& is_wanted);
  /// Whether all books are.
  bool balanced() const noexcept;
  /// Changes with the books' events, sides and amounts.
  std::string names() const;

  /// Left minus right. Nothing: only the sum of the number's group is known.
  std::optional<std::int64_t> difference_of(std::size_t place, std::uint64_t number) const;
  std::int64_t accepted_of(std::size_t place, std::uint64_t number) const;
  /// Replaces the accepted difference of a number whose own is known. Such a number is never grouped. It is not part of encode().
  void accept(const number_difference& d);
  /// Forgets all that was counted. With `ungroups`, the numbers of the groups that do not balance now are never grouped again.
  void clear(bool ungroups = false);

  /// Summarizes the book at this index, with up to `listed_max` differences, oldest first.
  summary of(std::size_t place, timestamp broken_before = {}, std::size_t listed_max = 0) const;
  /// Equal for instances that counted the same events, regardless of their limits. Otherwise different, barring a collision.
  std::uint64_t fingerprint(std::size_t place) const;

  /// Format: docs/formats/tables.md.
  std::string encode() const;
  /// Returns false and changes nothing if the bytes were written for other books. Throws decode_error.
  bool decode(std::string_view bytes);

 private:
  struct sides {
    std::uint64_t left = 0, right = 0;  // unsigned: wraparound preserves their difference
    std::int64_t since_ms = 0;
  };
  struct group {
    std::uint64_t sum = 0;
    std::int64_t since_ms = 0;
  };
  struct book {
    std::uint64_t left = 0, right = 0;
    std::unordered_map<std::uint64_t, sides> open;
    std::vector<group> groups;  // empty until one is needed
  };
  struct line {
    const record_type* event;
    std::size_t book;
    const book_entry* entry;
  };

  struct exceptions {
    std::unordered_map<std::uint64_t, std::int64_t> accepted;
    std::set<std::size_t> ungrouped;
  };

  void add(std::size_t place, std::uint64_t number, book_side side, std::uint64_t amount, timestamp at);
  bool is_written_off(std::size_t place, std::uint64_t number, const sides& s) const;
  bool may_group(std::size_t place, std::uint64_t number) const;
  bool add_to_group(std::size_t place, std::uint64_t number, std::uint64_t ahead, timestamp at);

  const std::vector<book_declaration>& declared_;
  const std::size_t open_max_;
  std::vector<line> lines_;  // by event
  std::vector<book> books_;
  std::vector<exceptions> exceptions_;  // by book
};

}  // namespace crema
