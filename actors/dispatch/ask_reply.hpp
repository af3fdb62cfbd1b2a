#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "actors/execution/base_actor.hpp"
#include "core/ports/command_port.hpp"
#include "kernel/tentative_reply.hpp"
#include "storage/layout/record.hpp"

namespace crema::actors {

struct ask_batch;

/// The result of an ask: an answer or a rejection. It is sent to the actor that the ask names in `reply_to`.
struct ask_reply {
  std::uint64_t ask = 0;
  std::optional<rejection> rejected = {};
  value answer = {};
  /// The response to the client must wait until the record with this sequence is durable.
  std::uint64_t depends_on = 0;
  /// True if the trace spans of this ask must be kept, whatever the sampling (see delivery::marked).
  bool marked = false;
  std::vector<storage::record_ref> causes = {};  ///< the journal records on which the answer depends
  /// True if the answer may contain data that another client has stored (see delivery::uses_stored_data).
  bool uses_stored_data = false;
  /// Set if the ask was a batch of asks. The results are then in the entries of the batch.
  std::shared_ptr<ask_batch> batch = {};
  kernel::tentative_reply tentative = {};
};
using ask_reply_ptr = std::shared_ptr<ask_reply>;
inline void send_reply(const caf::actor& to, ask_reply&& reply) { send_to(to, std::make_shared<ask_reply>(std::move(reply))); }

}  // namespace crema::actors
