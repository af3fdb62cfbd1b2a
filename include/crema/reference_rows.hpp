// The result of given::all: the aggregates of a context that is declared as reference data.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <span>

#include <crema/record.hpp>

namespace crema {

/// A type-erased row together with its id, such as an aggregate that is reference data. Use state.as<T>() to get the typed row.
struct reference_row {
  std::uint64_t id = 0;
  value state;
};

/// A random-access range of rows, ordered by id, that does not copy the rows. The range, its iterators and its rows are valid until the
/// rule returns.
class reference_rows {
 public:
  /// Returns the row at a position of `source`.
  using accessor = const reference_row& (*)(const void* source, std::size_t position);

  class iterator {
   public:
    using iterator_category = std::random_access_iterator_tag;
    using value_type = reference_row;
    using difference_type = std::ptrdiff_t;
    using pointer = const reference_row*;
    using reference = const reference_row&;

    iterator() = default;
    iterator(const void* source, accessor at, difference_type position) noexcept : source_(source), at_(at), position_(position) {}

    reference operator*() const { return at_(source_, static_cast<std::size_t>(position_)); }
    pointer operator->() const { return &**this; }
    reference operator[](difference_type n) const { return *(*this + n); }
    iterator& operator+=(difference_type n) noexcept {
      position_ += n;
      return *this;
    }
    iterator& operator-=(difference_type n) noexcept { return *this += -n; }
    iterator& operator++() noexcept { return *this += 1; }
    iterator& operator--() noexcept { return *this -= 1; }
    iterator operator++(int) noexcept { return ++*this - 1; }
    iterator operator--(int) noexcept { return --*this + 1; }
    friend iterator operator+(iterator i, difference_type n) noexcept { return i += n; }
    friend iterator operator+(difference_type n, iterator i) noexcept { return i += n; }
    friend iterator operator-(iterator i, difference_type n) noexcept { return i -= n; }
    friend difference_type operator-(const iterator& a, const iterator& b) noexcept { return a.position_ - b.position_; }
    friend bool operator==(const iterator& a, const iterator& b) noexcept { return a.position_ == b.position_; }
    friend std::strong_ordering operator<=>(const iterator& a, const iterator& b) noexcept { return a.position_ <=> b.position_; }

   private:
    const void* source_ = nullptr;
    accessor at_ = nullptr;
    difference_type position_ = 0;
  };

  reference_rows() = default;
  reference_rows(const void* source, accessor at, std::size_t size) noexcept : first_(source, at, 0), size_(size) {}
  explicit reference_rows(std::span<const reference_row> rows) noexcept : reference_rows(rows.data(), in_array, rows.size()) {}

  iterator begin() const noexcept { return first_; }
  iterator end() const noexcept { return first_ + static_cast<std::ptrdiff_t>(size_); }
  std::size_t size() const noexcept { return size_; }
  bool empty() const noexcept { return size_ == 0; }
  const reference_row& operator[](std::size_t position) const { return first_[static_cast<std::ptrdiff_t>(position)]; }
  const reference_row& front() const { return *first_; }
  const reference_row& back() const { return (*this)[size_ - 1]; }

 private:
  static const reference_row& in_array(const void* first, std::size_t position) {
    return static_cast<const reference_row*>(first)[position];
  }

  iterator first_;
  std::size_t size_ = 0;
};

}  // namespace crema

template <>
inline constexpr bool std::ranges::enable_borrowed_range<crema::reference_rows> = true;
