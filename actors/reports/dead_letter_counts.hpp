#pragma once

#include <cstdint>
#include <map>
#include <string>

#include <crema/record.hpp>
#include "core/base/process/mutex.hpp"
#include "storage/store.hpp"

namespace crema::actors {

/// Counts the stored dead letters of each context. Health checks need these counts often, so an update reads only the new dead letters. All
/// dead letters are read again only after some were removed. Thread-safe.
class dead_letter_counts {
 public:
  struct count {
    std::uint64_t letters = 0;
    timestamp oldest;
  };
  struct key {
    std::uint16_t context = 0;
    bool is_message = false;  ///< false for a request or an ask, whose caller has already received an error

    auto operator<=>(const key&) const = default;
  };

  /// Returns the counts. One call reads a limited number of dead letters, so if there are very many, the first calls count only the oldest.
  /// Throws storage_error.
  std::map<key, count> update(const storage::snapshot& now, const type_catalog& types);

 private:
  mutex mutex_;
  std::map<key, count> counts_ GUARDED_BY(mutex_);
  std::uint64_t read_ GUARDED_BY(mutex_) = 0;
  std::string next_key_ GUARDED_BY(mutex_);
};

}  // namespace crema::actors
