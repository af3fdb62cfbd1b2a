// The error with which a node rejects a data directory that is unexpectedly empty, was reverted to an older state, is only partly restored,
// or belongs to another system (ADR 89).
#pragma once

#include <string>
#include <string_view>

#include "core/base/text/program_name.hpp"
#include "storage/store.hpp"

namespace crema::storage {

/// `cause` completes "The data directory is not current: ", and `fix` is a sentence. Neither ends with a full stop.
inline storage_error not_current(std::string_view cause,
                                 const std::string& fix = with_program_name("Start the node on its current data, or run 'crema recover'")) {
  return {storage_errc::outdated,
          "The data directory is not current: " + std::string(cause) + ". " + fix + " (docs/how-to/recover-a-shard.md)."};
}

inline storage_error unfinished_restore_error() {
  return not_current("it is from a restore that was not finished", with_program_name("Run 'crema restore' again"));
}

}  // namespace crema::storage
