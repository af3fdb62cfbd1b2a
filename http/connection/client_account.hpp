// Charges a connection's memory, processor time and writes to the quota of a client (quotas.md), and makes the connection's work wait for
// its turn. It owns the connection's registration with fair_shares. Without a payer, as for staff, nothing is charged and nothing waits.
//
// It runs on the connection's I/O loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>

#include "core/ports/abandonable_read.hpp"
#include "http/access/fair_shares.hpp"
#include "http/connection/connection_state.hpp"
#include "http/connection/current_request.hpp"
#include "http/connection/payer.hpp"
#include "http/connection/processor_meter.hpp"
#include "http/connection/query_pool.hpp"

namespace crema::http {

class client_account {
 public:
  client_account(connection_state& connection, current_request& current) : connection_(connection), current_(current) {}
  client_account(const client_account&) = delete;
  client_account& operator=(const client_account&) = delete;

  const payer& who() const noexcept { return payer_; }
  /// Returns whose quota pays for a request without credentials. On a node without authentication no quota pays, because such a client has
  /// full access (the role "manager").
  payer payer_without_credentials() const;
  void set_payer(const payer& next);
  /// Ends the registration with fair_shares. Call this before the account is destroyed.
  void release();

  /// Charges the processor time of the caller's scope.
  [[nodiscard]] processor_meter meter() const { return processor_meter(payer_); }
  /// Charges the connection's buffers, and `response_bytes` of a response that is not in them yet.
  void hold_buffers(std::size_t response_bytes);
  void pay_for_sending(std::size_t bytes);
  /// Returns the response that rejects the action, if the client may not perform it now.
  std::optional<response> pay_for_write(const action& a);
  /// Returns false if a client that already uses much processor time keeps sending input that never becomes a request, such as empty lines.
  /// The caller then closes the connection.
  bool may_keep_reading();
  /// Call this when the input has become a request.
  void on_request() noexcept { reads_ = 0; }

  /// Returns true if the connection's work may run now. Otherwise call await_turn().
  bool try_enter_turn(const fair_shares::turn& t);
  /// Pauses the session, and runs `then` on its loop when the turn has come, or has been rejected.
  void await_turn(const fair_shares::turn& t, std::function<void(fair_shares::retry_delay)> then);
  void leave_turn();

  /// Returns the pool for the request's slow work. Clients with a quota have their own pools.
  query_pool& pool_for(bool is_scan) const;
  /// Returns how the time of that work is measured.
  processor_meter::work work_off_loop() const;
  /// Runs `work` in `pool` when fair_shares grants it a seat (a concurrency slot). The work waits in fair_shares and not in the pool's FIFO
  /// queue, so that clients are served in a fair order.
  void post_in_turn(query_pool& pool, std::optional<std::int64_t> wait_ms, std::function<void(fair_shares::retry_delay)> work);
  /// Runs `work` in the pool, and then runs `then` with the result on the session's loop. `then` is skipped if the session has moved on
  /// meanwhile, for example because it was closed. The session is kept alive, so both functions may capture `this`.
  ///
  /// `work` may read the request only if the caller has called no_deadline(). Otherwise a timeout could start the next request, which
  /// overwrites the current request.
  template <class Work, class Then>
  void off_loop(query_pool& pool, Work work, Then then) {
    auto task = [who = payer_, kind = work_off_loop(), on_loop = connection_.on_loop_afterwards(),
                 is_abandoned = current_.abandonment(connection_.socket), work = std::move(work), then]() mutable {
      const processor_meter meter(who, kind);
      const abandonable_read scope(is_abandoned);
      on_loop([then, made = work()]() mutable { then(std::move(made)); });
    };
    if (!engine_.fair_queue_of(pool)) return pool.post(std::move(task));
    post_in_turn(pool, std::nullopt, [task = std::move(task)](const fair_shares::retry_delay&) mutable { task(); });
  }

  /// Records for operators that the client has exceeded a quota.
  void report(quota exceeded);
  /// Builds the 429 response for a client that has exceeded a quota. `retry_after_ms` is 0 if waiting does not help, because the client
  /// must first end one of its requests.
  response over_quota(quota exceeded, std::int64_t retry_after_ms);

 private:
  void on_evicted(quota exceeded);
  std::optional<response> reject_failing_sender(const command_request& command);

  connection_state& connection_;
  current_request& current_;
  engine& engine_ = *connection_.shared_engine;
  request& request_ = current_.message;
  payer payer_;
  fair_shares::holder holder_{[this](quota exceeded) { on_evicted(exceeded); }};
  bool has_turn_ = false, limits_unsent_bytes_ = false;
  std::uint64_t reads_ = 0;  // socket reads since the last complete request
};

}  // namespace crema::http
