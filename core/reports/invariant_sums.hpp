// Maintains the sums of the left and the right side of each invariant, such as orders and payments. The sides are compared for each
// aggregate id. An id whose sides differ is "open", and only open ids are stored.
//
// While a context is stopped, every new order is open, and there may be millions of them. So beyond `open_max` ids for one invariant,
// further ids are counted in groups. A group has one sum, to which each id adds its difference times a factor that is derived from the id.
// The sum is zero once the sides of all ids are equal. Because of the factors, one order's missing payment is not hidden by another order's
// double payment.
//
// An operator may write off an id's difference. The id then counts as satisfied while its difference is zero, or exactly the amount that
// was written off.
//
// Not thread-safe. For each invariant, the memory is limited to `open_max` ids, 16 KiB of groups, and the ids that are never grouped.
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

class invariant_sums {
 public:
  /// An aggregate id for which the invariant's two sums differ. If a sum is negative, both are raised by the same amount, so that neither
  /// is shown below zero.
  struct difference {
    std::uint64_t id = 0;
    std::int64_t left = 0, right = 0;
    timestamp since;
  };
  struct summary {
    std::int64_t left = 0, right = 0;  ///< the totals over all ids
    std::size_t open = 0;              ///< the number of ids whose sides differ
    std::size_t violated = 0;          ///< how many of the open ids have been open since before `violated_before`
    /// `groups` is the number of id groups that have a difference. `groups_violated` counts the groups whose difference is older than
    /// `violated_before`.
    std::size_t groups = 0, groups_violated = 0;
    /// The number of ids whose difference equals the written-off amount. They do not count as open.
    std::size_t written_off = 0;
    std::int64_t written_off_amount = 0;  ///< the sum of the written-off differences
    std::vector<difference> oldest;

    bool satisfied() const noexcept { return open == 0 && groups == 0; }
  };

  struct id_difference {
    std::size_t invariant = 0;
    std::uint64_t id = 0;
    std::int64_t amount = 0;  ///< left minus right
  };

  invariant_sums(const system_declaration& system, std::size_t open_max);

  /// Adds the amounts of an event that aggregate `id` recorded at the time `at`.
  void count(const value& event, std::uint64_t id, timestamp at);
  /// A filter that decides which amounts the overload of count() below adds. The filter receives the invariant, the invariant's rule for
  /// this type of event, and the id to whose sums the amount would be added.
  using entry_filter = std::function<bool(const invariant_declaration&, const invariant_entry&, std::uint64_t)>;
  void count(const value& event, std::uint64_t id, timestamp at, const entry_filter& is_wanted);
  /// Whether all invariants are satisfied.
  bool satisfied() const noexcept;
  /// A description of the declared invariants. It changes whenever their events, sides or amounts change.
  std::string names() const;

  /// The left side minus the right side of one id, in the invariant at index `place`. Returns nullopt if only the sum of the id's group is
  /// known.
  std::optional<std::int64_t> difference_of(std::size_t place, std::uint64_t id) const;
  /// The difference that an operator has written off for this id, or 0.
  std::int64_t accepted_of(std::size_t place, std::uint64_t id) const;
  /// Records the difference that an operator has written off for an id. difference_of() must be known for that id. From then on, the id is
  /// always tracked individually, not in a group of ids. encode() does not store written-off differences.
  void accept(const id_difference& d);
  /// Resets all sums. If `ungroups` is set, each group of ids that has a difference now is dissolved for good, so that a recount finds the
  /// difference of each individual id.
  void clear(bool ungroups = false);

  /// Summarizes the invariant at this index, with up to `listed_max` differences, oldest first.
  summary of(std::size_t place, timestamp violated_before = {}, std::size_t listed_max = 0) const;
  /// A hash of one invariant's sums. It is equal for two instances that have counted the same events, whatever their `open_max`. Otherwise
  /// it differs, except for a hash collision.
  std::uint64_t fingerprint(std::size_t place) const;

  /// Encodes the sums in the format of docs/internals/formats/tables.md.
  std::string encode() const;
  /// Loads the output of encode(). Returns false, and changes nothing, if the bytes were written for different invariants. Throws
  /// decode_error.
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
  struct invariant {
    std::uint64_t left = 0, right = 0;
    std::unordered_map<std::uint64_t, sides> open;
    std::vector<group> groups;  // empty until a group is needed
  };
  struct line {
    const record_type* event;
    std::size_t invariant;
    const invariant_entry* entry;
  };

  struct exceptions {
    std::unordered_map<std::uint64_t, std::int64_t> accepted;
    std::set<std::size_t> ungrouped;
  };

  void add(std::size_t place, std::uint64_t id, invariant_side side, std::uint64_t amount, timestamp at);
  bool is_written_off(std::size_t place, std::uint64_t id, const sides& s) const;
  bool may_group(std::size_t place, std::uint64_t id) const;
  bool add_to_group(std::size_t place, std::uint64_t id, std::uint64_t ahead, timestamp at);

  const std::vector<invariant_declaration>& declared_;
  const std::size_t open_max_;
  std::vector<line> lines_;  // sorted by event type
  std::vector<invariant> invariants_;
  std::vector<exceptions> exceptions_;  // by invariant
};

}  // namespace crema
