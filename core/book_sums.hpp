// Counts what events have left on both sides of each book. Of a book's numbers, only those are kept whose sides differ.
//
// Problem: while a context is stopped, every new order differs, and there may be millions. Solution: beyond `open_max` numbers of a book,
// the others are counted in groups. A group has one sum, to which each number adds its difference times a factor of its own. So the sum
// is zero once each of them balances, and an order that lacks its payment is never hidden by another that has two.
//
// Belongs to one thread at a time. Memory: open_max numbers and 16 KiB of groups for each book.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include <crema/declaration.hpp>
#include "core/codec.hpp"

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
    std::size_t broken = 0;                     ///< … and have done so since before the time that was given
    std::size_t groups = 0, groups_broken = 0;  ///< that differ, beside the numbers
    std::vector<difference> oldest;

    bool balanced() const noexcept { return open == 0 && groups == 0; }
  };

  book_sums(const system_declaration& system, std::size_t open_max);

  /// An event of aggregate `number`, recorded at `at`.
  void count(const value& event, std::uint64_t number, timestamp at);

  /// Of the book at this place in the declaration, with so many differences, the oldest first.
  summary of(std::size_t place, timestamp broken_before = {}, std::size_t listed_max = 0) const;
  /// The same for two that have counted the same events, whatever their limits; else different but for chance.
  std::uint64_t fingerprint(std::size_t place) const;

  /// What decode() reads again. Format: docs/formats/tables.md.
  std::string encode() const;
  /// False, and nothing has changed: the bytes are of other books than the declaration's. Throws decode_error.
  bool decode(std::string_view bytes);

 private:
  struct sides {
    std::uint64_t left = 0, right = 0;  // without a sign: they may wrap around, and differ by the same all the same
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

  void add(book& b, std::uint64_t number, book_side side, std::uint64_t amount, timestamp at);
  bool add_to_group(book& b, std::uint64_t number, std::uint64_t ahead, timestamp at) const;
  std::string names() const;

  const std::vector<book_declaration>& declared_;
  const std::size_t open_max_;
  std::vector<line> lines_;  // by event
  std::vector<book> books_;
};

}  // namespace crema
