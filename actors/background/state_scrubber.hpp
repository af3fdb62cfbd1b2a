// The part of the scrub that finds states which their events no longer produce: `evolve` has changed, and the context's version has not.
// Runs on the housekeeper's thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "core/base/process/synchronized.hpp"
#include "storage/states/state_check.hpp"

namespace crema::actors {

/// By the index of each context that has such states.
using differing_states = std::map<std::uint16_t, storage::row_differences>;

class state_scrubber {
 public:
  /// Begins a round. `published` gets the counts of a context when they grow, and when its check ends.
  state_scrubber(const system_declaration& system, const type_catalog& types, const storage::store& store,
                 synchronized<differing_states>& published);

  bool finished() const noexcept { return jobs_.empty(); }
  /// Checks a few states of each context, and returns the bytes that were read.
  std::uint64_t step();

 private:
  struct job {
    std::optional<storage::state_check> check;
    storage::row_differences found;
  };
  bool step(const context_declaration& context, job& j, std::uint64_t& bytes);
  void publish(const context_declaration& context, const job& j);

  const system_declaration& system_;
  const type_catalog& types_;
  const storage::store& store_;
  synchronized<differing_states>& published_;
  std::map<std::uint16_t, job> jobs_;  // by context
};

}  // namespace crema::actors
