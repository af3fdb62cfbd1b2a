// Performs the searches in one shard, for its own entities and for the asks of other shards: it locks a range (kernel/range_locks.hpp),
// reads the store, and adds the steps that the store does not show yet.
//
// A search that names the placement's field needs only the *home* shard of that value, unless the context has strays: rows whose field has
// changed since their shard was chosen. A step that makes a stray first notifies the home shard. That shard keeps the notice only in
// memory. So a searcher believes a leader of the home shard only after all other shards have confirmed that they have no strays.
//
// There is one searcher per shard. It is thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "actors/transactions/search/search_message.hpp"
#include "actors/transactions/transaction_manager.hpp"
#include "storage/tables/derived_catalog.hpp"

namespace crema::actors {

/// The home shard of the search's rows, if the search names the placement's field, and the context has several shards.
std::optional<shard_id> home_of(const shard_search& search, shard_id shards);

class shard_searcher {
 public:
  struct attempt {
    std::optional<shard_result> found = {};  ///< absent if the search must wait, or if its transaction cannot commit
    std::vector<transaction_ptr> blockers = {};
    std::uint64_t follows = 0;  ///< the sequence of a record that must be durable before the result is shown; may be 0
  };

  shard_searcher(const step_dependencies& shared, transaction_manager& transactions, std::function<bool(shard_id)> is_unreachable);

  /// Throws std::logic_error if no index serves the search, and passes on the store's exceptions.
  attempt search(transaction& t, const shard_search& what);

  /// Those of the shards, given as one bit for each, that are not known to be unreachable.
  std::uint64_t reachable(std::uint64_t shards) const;
  /// The placement proof of the shard `home` that all other shards have confirmed, or 0.
  std::atomic<std::uint64_t>& confirmed_proof(const context_declaration& context, shard_id home) noexcept {
    return confirmed_[std::size_t{context.index} * shared_.settings.place.shards + home];
  }

 private:
  // The search for strays among the rows that were stored before this leader began.
  struct stray_scan {
    std::uint64_t next_id = 0, last_id = 0;
    bool has_found = false;
  };

  bool has_only_placed_rows(const storage::snapshot& now, const context_declaration& context);

  const step_dependencies& shared_;
  transaction_manager& transactions_;
  const std::function<bool(shard_id)> is_unreachable_;
  const storage::derived_catalog catalog_;
  std::vector<std::atomic<std::uint64_t>> confirmed_;
  mutex mutex_;
  std::uint64_t proof_ GUARDED_BY(mutex_) = 0;
  std::vector<stray_scan> scans_ GUARDED_BY(mutex_);
};

}  // namespace crema::actors
