// Routes an admitted request, and executes the plan that its handler returns. If the handler reads rows, the executor first waits until
// this node's data are as current as the request demands. It owns the plan of the command that is being executed.
//
// It runs on the connection's I/O loop, and moves a handler that may block to a pool.
#pragma once

#include <optional>

#include "http/connection/client_account.hpp"
#include "http/connection/connection_state.hpp"
#include "http/connection/current_request.hpp"
#include "http/connection/response_streamer.hpp"
#include "http/connection/response_writer.hpp"
#include "http/connection/result_waiter.hpp"
#include "http/handlers/router.hpp"

namespace crema::http {

class request_executor {
 public:
  request_executor(connection_state& connection, current_request& current, client_account& account, response_writer& writer,
                   result_waiter& waiter, response_streamer& streamer)
      : connection_(connection), current_(current), account_(account), writer_(writer), waiter_(waiter), streamer_(streamer) {}

  void dispatch();
  /// Responds to a request whose deadline has passed while it was waiting.
  void time_out();
  /// Call this before the next request.
  void reset() noexcept { plan_.reset(); }

 private:
  bool reads_rows() const;
  void await_linearizable();
  void reject_read(const rejection& why);
  void route_read_request();
  action find_route() const;
  void execute_action(action a);
  void ask(ask_plan plan);
  void on_answer(const command_response& answer);
  void run_in_background(background_plan plan);
  void run_reader(reader_plan plan);
  void open_state(state_plan plan, route_id route);
  void operate(operation_plan plan);

  connection_state& connection_;
  current_request& current_;
  client_account& account_;
  response_writer& writer_;
  result_waiter& waiter_;
  response_streamer& streamer_;
  engine& engine_ = *connection_.shared_engine;
  request& request_ = current_.message;
  std::optional<ask_plan> plan_;
};

}  // namespace crema::http
