// The part of the scrub that compares each stored state with the state that its events produce now. The two differ if an author has changed
// `evolve` without raising the context's version. Runs on the housekeeper's thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "core/base/process/synchronized.hpp"
#include "storage/states/state_check.hpp"

namespace crema::actors {

/// The stored states that differ from their events, by the index of their context. A context without differences has no entry.
using differing_states = std::map<std::uint16_t, storage::row_differences>;

class state_scrubber {
 public:
  /// Begins one pass over all states. A context's entry in `published` is updated when more differences are found than it shows, and when
  /// the check of that context ends.
  state_scrubber(const system_declaration& system, const type_catalog& types, const storage::store& store,
                 synchronized<differing_states>& published);

  bool finished() const noexcept { return jobs_.empty(); }
  /// Checks a few states of each context, and returns the number of bytes that were read.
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
  std::map<std::uint16_t, job> jobs_;  // the unfinished checks, by context index
};

}  // namespace crema::actors
