#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "actors/execution/base_actor.hpp"
#include "core/ports/command_port.hpp"
#include "storage/layout/record.hpp"

namespace crema::actors {

struct ask_batch;

/// The result of an ask, for the actor in its `reply_to`.
struct ask_reply {
  std::uint64_t ask = 0;
  std::optional<rejection> refused = {};
  value answer = {};
  std::uint64_t depends_on = 0;                  ///< see delivery::depends_on
  bool marked = false;                           ///< see delivery::marked
  std::vector<storage::record_ref> causes = {};  ///< see delivery::causes
  bool uses_stored_data = false;                 ///< see delivery::uses_stored_data
  std::shared_ptr<ask_batch> batch = {};         ///< set: the ask was this batch, and the results are in its entries
};
using ask_reply_ptr = std::shared_ptr<ask_reply>;
inline void send_reply(const caf::actor& to, ask_reply&& reply) { send_to(to, std::make_shared<ask_reply>(std::move(reply))); }

}  // namespace crema::actors
