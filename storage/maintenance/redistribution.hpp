// Puts records into another number of shards: several become one (joined_shards), one becomes several (divided_shards). For `restore`.
//
// Who acts together stays together. An aggregate goes where its context places it, by its state. One that is not placed goes with those
// whose steps it confirmed, or who began its conversation, so what was asked for stays with its asker; else where its number says. What
// waits for somebody who lives elsewhere then is sent there by the first node that starts. Numbers stay as they are: homes.hpp finds those
// that say nothing any more.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <vector>

#include "behaviors/core/declaration.hpp"
#include "storage/journal/record.hpp"

namespace crema::storage {

/// Takes the records of all shards in the order of their events, and gives them new sequences.
class joined_shards {
 public:
  using taker = std::function<void(journal_record)>;
  joined_shards(shard_id shards, std::uint16_t partitions) : partitions_(partitions), places_(shards) {}

  void take(journal_record r, shard_id from, const taker& give);
  /// Behind the last record: gives what was on its way between two shards.
  void finish(const taker& give);

 private:
  struct place {
    std::uint64_t before = 0, now = 0;  // sequences
    std::uint16_t partition = 0;
  };
  struct on_its_way {
    message_id before;
    stored_message what;
  };
  place find(shard_id in, std::uint64_t sequence) const;
  lane lane_of(const stored_message& m) const;

  const std::uint16_t partitions_;
  std::vector<std::vector<place>> places_;                                               // by shard, in order
  std::map<std::tuple<shard_id, shard_id, std::uint16_t>, std::deque<on_its_way>> way_;  // from, to, context
  std::uint64_t next_ = 1;
  timestamp last_;
};

/// Looks at all records twice first: place(), then look(). They keep their sequences.
class divided_shards {
 public:
  using taker = std::function<void(journal_record, shard_id)>;
  divided_shards(const system_declaration& system, shard_id shards, std::uint16_t partitions)
      : system_(system), shards_(shards), partitions_(partitions), homes_(system.contexts.size()) {}

  void place(const journal_record& r);
  void look(const journal_record& r);
  /// Throws storage_error (unsupported) where two would be parted that must not be.
  void take(journal_record r, const taker& give) const;

 private:
  static constexpr std::uint8_t everywhere = 0xFF;  // each shard has what it needs of it
  struct note {
    std::uint8_t home = everywhere;
    std::uint16_t partition = 0;
  };
  shard_id home_of(const journal_record& r) const;
  shard_id home_of(const stored_message& m, shard_id sender) const;
  std::optional<shard_id> known_home(const address& a) const;
  void remember(const address& a, shard_id home);
  lane lane_here(const stored_message& m) const;
  void take_nobodys(const journal_record& r, const taker& give) const;

  const system_declaration& system_;
  const shard_id shards_;
  const std::uint16_t partitions_;
  std::vector<std::vector<std::uint8_t>> homes_;  // by context and number: the shard, + 1; 0: nobody is there
  std::vector<note> notes_;                       // by sequence
  std::set<message_id> waiting_;                  // messages that nobody has consumed …
  std::map<message_id, shard_id> consumed_in_;    // … or somebody in another shard
};

/// The two of them, as they are needed from one number of shards to another.
class redistribution {
 public:
  using taker = divided_shards::taker;
  struct shard_counts {
    shard_id before = 1, then = 1;
    bool keys_change = false;  ///< aggregates move, though the number of shards may stay
  };
  redistribution(const system_declaration& system, shard_counts shards, std::uint16_t partitions);

  bool is_needed() const noexcept { return shards_.before != shards_.then || shards_.keys_change; }
  /// How often look() has to see all records before take().
  int looks() const noexcept { return is_needed() && shards_.then > 1 ? 2 : 0; }
  void look(const journal_record& r, shard_id from);
  void end_look();
  void take(journal_record r, shard_id from, const taker& give);
  void finish(const taker& give);

 private:
  template <class Take>
  void join(journal_record r, shard_id from, const Take& take);

  const shard_counts shards_;
  const std::uint16_t partitions_;
  std::optional<joined_shards> joined_;  // anew for each look
  divided_shards divided_;
  int looked_ = 0;
};

}  // namespace crema::storage
