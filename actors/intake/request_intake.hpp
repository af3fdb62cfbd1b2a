// Takes the commands of clients into a shard: answers a repeated idempotency key from its stored response, finds the command's aggregate,
// and passes the command to the admission queue or to its partition. Thread-safe.
#pragma once

#include <functional>
#include <optional>
#include <string_view>

#include "actors/intake/keys_in_flight.hpp"
#include "actors/intake/pending_operation.hpp"
#include "actors/supervision/services.hpp"
#include "core/base/process/lifetime_guard.hpp"

namespace crema::actors {

rejection not_replayable(std::string_view why);

class request_intake {
 public:
  /// `answers` closes when the shard begins to stop. `runs` is shard::runs().
  request_intake(services& shared, const process::lifetime_guard& answers, std::function<bool()> runs)
      : shared_(shared), answers_(answers), runs_(std::move(runs)) {}

  void execute(command_request request, response_handler on_answer);
  /// Replays the request of the dead letter `id` under its original idempotency key, so a concurrent retry waits for this response. The
  /// request's record removes the dead letter.
  void replay(std::uint64_t id, const storage::dead_letter& letter, const pending_operation::done_handler& done);

  // The steps of execute(), for the lines of an import, which have no stored responses.
  result<delivery_ptr> prepare(command_request&& request);
  response_handler after_copying(std::uint16_t context, response_handler on_answer, milliseconds time_limit);
  void submit(delivery_ptr d, milliseconds time_limit, response_handler on_answer);

  /// Returns the reason why the shard takes no change now, if there is one.
  std::optional<rejection> rejection_of_request() const;
  /// See shard::is_confirmed().
  bool is_confirmed() const { return runs_() && (!shared_.partners || shared_.partners->is_confirmed()); }
  /// Delays the shard's stop while the result is kept. Returns null if the shard is stopping.
  std::shared_ptr<void> enter() const noexcept { return answers_.enter(); }

 private:
  std::optional<command_response> stored_response(const idempotency_key& key) const;

  services& shared_;
  const process::lifetime_guard& answers_;
  const std::function<bool()> runs_;
  keys_in_flight keys_;
};

}  // namespace crema::actors
