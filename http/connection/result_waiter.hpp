// Ends a request's wait for its result. It owns what a waiting request holds: its place among the requests in flight, and its subscription
// to a pending row. It releases them however the wait ends: with a result, a rejection, a timeout or a closed connection.
//
// It runs on the connection's I/O loop.
#pragma once

#include <memory>
#include <utility>

#include "core/ports/abandonable_read.hpp"
#include "core/ports/caller.hpp"
#include "http/connection/client_account.hpp"
#include "http/connection/connection_state.hpp"
#include "http/connection/current_request.hpp"
#include "http/connection/response_writer.hpp"
#include "http/handlers/pending_rows.hpp"
#include "http/handlers/router.hpp"
#include "http/message/problem.hpp"

namespace crema::http {

class result_waiter {
 public:
  result_waiter(connection_state& connection, current_request& current, client_account& account, response_writer& writer)
      : connection_(connection), current_(current), account_(account), writer_(writer) {}

  /// Counts the request as in flight, and begins to wait. Returns false if too many requests are in flight.
  bool try_begin_in_flight();
  /// Responds when the resource has left its pending state (Prefer: wait), or when the plan's time has passed. `is_readable` is true if the
  /// plan's row was read from this node's replica.
  void await_row(wait_plan plan, bool is_readable);
  bool awaits_row() const noexcept { return wait_ != nullptr; }
  /// Runs the first background work of a request in the pool, and then runs `then` with the result on the session's loop. Unlike
  /// client_account::off_loop(), it rejects the request if the wait for the pool would be too long, or if the client disconnects during
  /// that wait.
  template <class Work, class Then>
  void start_off_loop(query_pool& pool, Work work, Then then) {
    auto task = [this, who = account_.who(), kind = account_.work_off_loop(), on_loop = connection_.on_loop_afterwards(),
                 is_abandoned = current_.abandonment(connection_.socket), work = std::move(work),
                 then](bool has_waited, const fair_shares::retry_delay& rejected = {}) mutable {
      if (rejected) return on_loop([this, rejected] { end_wait_with(account_.over_quota(quota::processor_ms, *rejected)); });
      if (has_waited && connection_.socket.peer()->has_disconnected())
        return on_loop([this] { end_wait_with(render(caller_disconnected(), request_)); });
      const processor_meter meter(who, kind);
      const abandonable_read scope(is_abandoned);
      on_loop([then, made = work()]() mutable { then(std::move(made)); });
    };
    if (engine_.fair_queue_of(pool))
      return account_.post_in_turn(pool, engine_.settings.request_time_limit_ms,
                                   [task = std::move(task)](const fair_shares::retry_delay& rejected) mutable { task(false, rejected); });
    const bool queued = pool.try_post(std::move(task));
    if (!queued)
      end_wait_with(render(rejection::overloaded("The node is overloaded: too many slow queries are waiting. Try again later."), request_));
  }

  void end_wait_with(response r);
  /// Ends await_row() with the row as it is now.
  void end_wait_early();
  /// Ends the wait without a response.
  void stop_waiting();

 private:
  struct row_wait {
    decltype(wait_plan::respond) respond;
    std::unique_ptr<pending_rows::waiter> waiter;
  };

  connection_state& connection_;
  current_request& current_;
  client_account& account_;
  response_writer& writer_;
  engine& engine_ = *connection_.shared_engine;
  request& request_ = current_.message;
  std::unique_ptr<row_wait> wait_;
  bool counted_ = false;  // the request is counted in engine::in_flight
};

}  // namespace crema::http
