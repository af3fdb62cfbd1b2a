#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "storage/journal/record.hpp"

namespace crema::actors {

/// The in-memory state of a call between attempts. The call itself is read from the outbox again.
struct waiting_call {
  storage::outbox_ref ref;
  std::size_t group = 0;  ///< message_groups::name
  std::uint32_t tries = 0;
  bool may_have_executed = false;                ///< an attempt by this actor may have been executed
  std::optional<std::int64_t> recorded_ms = {};  ///< steady clock; nullopt until computed
};

}  // namespace crema::actors
