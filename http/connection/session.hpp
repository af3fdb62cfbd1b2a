// One HTTP connection: reads a request, executes it, writes the response, and repeats. Internal to http/.
//
// A session must cope with slow, broken or hostile clients, with results that arrive from other threads or never arrive, and with a
// shutdown that must lose no response. So it handles one request at a time. Pipelined requests wait in the socket, which keeps them in
// order and applies backpressure.
//
// The session opens and closes the connection, and handles the events that concern several of its parts. Each request passes through these
// parts:
//
//   request_reader ──▶ request_admission ──▶ request_executor ──▶ result_waiter ──▶ response_writer
//                                                   └───────────▶ response_streamer
//
// The parts share connection_state, current_request and client_account. All code runs on the session's I/O loop, unless a comment says
// otherwise.
#pragma once

#include <memory>

#include "http/connection/client_account.hpp"
#include "http/connection/connection_state.hpp"
#include "http/connection/current_request.hpp"
#include "http/connection/engine.hpp"
#include "http/connection/request_admission.hpp"
#include "http/connection/request_executor.hpp"
#include "http/connection/request_reader.hpp"
#include "http/connection/response_streamer.hpp"
#include "http/connection/response_writer.hpp"
#include "http/connection/result_waiter.hpp"

namespace crema::http {

class session final : public connection_owner {
 public:
  /// A spare session exceeds http.connectionsMax. It answers one request, and rejects it unless it is a health probe.
  session(std::shared_ptr<engine> e, io_loop& loop, tcp_socket socket, bool is_spare);
  ~session() override;
  void start();
  /// Lets the connection finish its current request, and then closes it. drain() and close() may be called on any thread.
  void drain();
  void close();

 private:
  // connection_owner
  void on_request() override;
  void on_protocol_error(problem p) override;
  void on_deadline() override;
  void on_evicted() override;
  void next_request() override;
  void hard_close() override;

  void begin_handshake(std::shared_ptr<net::ssl::context> tls);
  void perform_handshake(std::shared_ptr<net::ssl::context> tls);
  void begin_request();
  void reject_spare();

  const bool is_spare_;
  // Each part uses only the parts that are declared before it.
  connection_state connection_;
  engine& engine_ = *connection_.shared_engine;
  current_request current_{engine_};
  request& request_ = current_.message;
  client_account account_{connection_, current_};
  request_reader reader_{connection_, current_, account_};
  response_writer writer_{connection_, current_, account_, reader_};
  result_waiter waiter_{connection_, current_, account_, writer_};
  response_streamer streamer_{connection_, current_, account_, reader_, writer_, waiter_};
  request_executor executor_{connection_, current_, account_, writer_, waiter_, streamer_};
  request_admission admission_{connection_, current_, account_, writer_, waiter_, executor_};
};

}  // namespace crema::http
