// One HTTP connection: reads a request, executes it, writes the response, and repeats. Internal to http/.
//
// A session must cope with slow, broken or hostile clients, with results that arrive from other threads or never arrive, and with a
// shutdown that must lose no response. So it handles one request at a time. Pipelined requests wait in the socket, which keeps them in
// order and applies backpressure.
//
// One deadline covers whatever the session is doing, and a watchdog timer enforces it. The timer is reset only if the new deadline is
// earlier than the timer's expiry, so a busy keep-alive connection rarely pays for a reset.
//
// All code runs on the session's I/O loop, unless a comment says otherwise. The handlers of the watchdog timer and of socket operations
// keep the session alive.
#pragma once

#include <array>
#include <atomic>
#include <boost/asio/post.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <chrono>
#include <cstdint>
#include <exception>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>

#include "core/ports/abandonable_read.hpp"
#include "http/connection/engine.hpp"
#include "http/connection/parser.hpp"
#include "http/connection/payer.hpp"
#include "http/connection/processor_meter.hpp"
#include "http/connection/request_telemetry.hpp"
#include "http/connection/transport.hpp"
#include "http/handlers/router.hpp"
#include "http/message/problem.hpp"
#include "http/message/representation.hpp"
#include "http/resources/routes.hpp"

namespace crema::http {

class session : public std::enable_shared_from_this<session> {
 public:
  /// A spare session exceeds http.connectionsMax. It answers one request, and rejects it unless it is a health probe.
  session(std::shared_ptr<engine> e, io_loop& loop, tcp_socket socket, bool is_spare);
  ~session();
  void start();
  /// Lets the connection finish its current request, and then closes it. drain() and close() may be called on any thread.
  void drain();
  void close();

 private:
  /// How the client can tell where the body of a response ends.
  enum class framing : std::uint8_t { length, chunked, end_of_connection };
  enum class phase : std::uint8_t { handshake, idle, reading, paused, waiting, writing, streaming, stream_idle, lingering, closed };
  using error_code = boost::system::error_code;

  // Reading.
  void begin_handshake(std::shared_ptr<net::ssl::context> tls);
  void perform_handshake(std::shared_ptr<net::ssl::context> tls);
  void read_some();
  void on_bytes(const error_code& ec, std::size_t bytes);
  void on_end_of_input();
  void next_request();
  void parse();
  bool parse_step();       // returns true if the caller should parse more of the buffer
  bool header_complete();  // returns false if an error response or 100 Continue is being written
  void write_continue();
  void on_parse_error(const error_code& ec);
  void protocol_error(problem p);

  // Executing the request.
  void begin_request();
  bool is_probe() const;
  void reject_spare();
  void handle();
  std::optional<problem> check_source() const;
  void await_sign_outs();
  void check_signing_key();
  void await_issuer_keys();
  void look_up_session(const stored_session& key);
  void look_up_copied_session(const stored_session& key);
  using found_session = std::variant<principal_ptr, response>;
  found_session find_session(const std::function<principal_ptr()>& find) const;  // callable on any thread
  void on_session_found(found_session found);
  void dispatch();
  bool reads_rows() const;
  void await_linearizable();
  void reject_read(const rejection& why);
  void route_read_request();
  action find_route() const;
  response failed(const std::exception& why) const;
  void execute_action(action a);
  void ask(ask_plan plan);
  void on_answer(const command_response& answer);
  void run_in_background(background_plan plan);
  void run_reader(reader_plan plan);
  void open_state(state_plan plan, route_id route);
  /// Returns a function that tells, on any thread, whether the current request is a read whose client has gone. Empty for other requests.
  std::function<bool()> abandonment() const;
  void operate(operation_plan plan);
  void await_result(wait_plan plan);
  void end_wait_early();
  void begin_waiting();
  void stop_waiting();
  void end_wait_with(response r);

  // Quotas: quotas.cpp.
  payer payer_of_peer() const;
  payer payer_without_credentials() const;
  payer payer_at_address() const;
  std::optional<client_id> client_of_request() const;
  principal_ptr known_requester() const;
  void set_payer(const payer& next);
  void hold_buffers(std::size_t response_bytes);
  void on_evicted(quota exceeded);
  void apply_quota();
  void note_staff();
  void note_untrusted_proxy();
  bool rejects_failing_sender(const command_request& command);
  bool pay_for_write(const action& a);  // returns false if it has rejected the request
  void pay_for_sending(std::size_t bytes);
  bool may_keep_reading();
  bool try_enter_turn(const fair_shares::turn& t);
  void await_turn(const fair_shares::turn& t, std::function<void(fair_shares::retry_delay)> then);
  void leave_turn();
  void post_in_turn(query_pool& pool, std::optional<std::int64_t> wait_ms, std::function<void(fair_shares::retry_delay)> work);
  void report(quota exceeded);
  response over_quota(quota exceeded, std::int64_t retry_after_ms);
  query_pool& pool_for(bool is_scan) const;
  processor_meter::work work_off_loop() const;

  /// Returns the result of `make`, or the error response for its exception.
  template <class Make>
  std::invoke_result_t<Make&> guarded(Make&& make) const {
    try {
      return make();
    } catch (const std::exception& e) { return failed(e); }
  }
  /// Wraps `then` in a callback that may be called on any thread. The callback runs `then` with its arguments on the session's loop. It
  /// does nothing if the session has meanwhile stopped waiting for this result, for example after a timeout. Call begin_waiting() before
  /// this function.
  ///
  /// The callback holds a weak pointer to the session, because the runtime may keep the callback longer than this server exists. `then`
  /// runs only while the session is alive, so it may capture `this`.
  template <class Then>
  auto back_on_loop(Then then) {
    return [weak = weak_from_this(), turn = turn_, then](auto... outcome) {
      if (const auto self = weak.lock())
        self->loop_.post_batched(self->engine_, [weak, turn, then, ... outcome = std::move(outcome)]() mutable {
          if (const auto s = weak.lock(); s && s->turn_ == turn && s->phase_ == phase::waiting) then(std::move(outcome)...);
        });
    };
  }
  /// Runs `work` in the pool, and then runs `then` with the result on the session's loop. `then` is skipped if the session has moved on
  /// meanwhile, for example because it was closed. The session is kept alive, so both functions may capture `this`.
  ///
  /// `work` may read the request only if the caller has called no_deadline(). Otherwise a timeout could start the next request, which
  /// overwrites the current request.
  template <class Work, class Then>
  void off_loop(query_pool& pool, Work work, Then then) {
    auto task = [who = payer_, kind = work_off_loop(), finish = on_loop_afterwards(), is_abandoned = abandonment(), work = std::move(work),
                 then]() mutable {
      const processor_meter meter(who, kind);
      const abandonable_read scope(is_abandoned);
      finish([then, made = work()]() mutable { then(std::move(made)); });
    };
    if (!engine_->fair_queue_of(pool)) return pool.post(std::move(task));
    post_in_turn(pool, std::nullopt, [task = std::move(task)](const fair_shares::retry_delay&) mutable { task(); });
  }
  /// Runs the first background work of a request in the pool, and then runs `then` with the result on the session's loop. Unlike
  /// off_loop(), it rejects the request if the wait for the pool would be too long, or if the client disconnects during that wait.
  template <class Work, class Then>
  void start_off_loop(query_pool& pool, Work work, Then then) {
    auto task = [this, who = payer_, kind = work_off_loop(), finish = on_loop_afterwards(), is_abandoned = abandonment(),
                 work = std::move(work), then](bool has_waited, const fair_shares::retry_delay& rejected = {}) mutable {
      if (rejected) return finish([this, rejected] { end_wait_with(over_quota(quota::processor_ms, *rejected)); });
      if (has_waited && socket_.peer()->has_disconnected())
        return finish([this] { end_wait_with(render(caller_disconnected(), request_)); });
      const processor_meter meter(who, kind);
      const abandonable_read scope(is_abandoned);
      finish([then, made = work()]() mutable { then(std::move(made)); });
    };
    if (engine_->fair_queue_of(pool))
      return post_in_turn(pool, engine_->settings.request_time_limit_ms,
                          [task = std::move(task)](const fair_shares::retry_delay& rejected) mutable { task(false, rejected); });
    const bool queued = pool.try_post(std::move(task));
    if (!queued)
      end_wait_with(render(rejection::overloaded("The node is overloaded: too many slow queries are waiting. Try again later."), request_));
  }
  /// Returns a function that may be called on any thread, and that keeps the session alive. That function runs its argument on the
  /// session's loop. It does nothing if the session has moved on meanwhile, for example because it timed out or was closed.
  std::function<void(std::function<void()>)> on_loop_afterwards();

  // Writing.
  void write(response r, framing f = framing::length);
  void encode(response r, coding as);
  void send(response r, framing f);
  void append_head(const response& r, framing f);
  void on_written(const error_code& ec);
  void record_completion(std::uint64_t bytes);
  void finish();  // half-close, then linger so that the client can read what was sent
  void linger();
  void hard_close();

  // The timer that enforces the session's deadline.
  std::uint32_t idle_ms_max() const noexcept;
  void set_deadline(steady::time_point at);
  void set_deadline_ms(std::uint32_t ms) { set_deadline(steady::now() + std::chrono::milliseconds(ms)); }
  void no_deadline() { set_deadline(steady::time_point::max()); }
  void arm(steady::time_point at);
  void expired();

  // Event streams and chunked responses: stream.cpp.
  bool begin_stream(const response& head, bool ends_connection);
  void start_stream(stream_plan plan);
  void respond_chunked(chunked_plan plan);
  std::pair<response, bool> produce_chunk(response into, const chunk_producer& next) const;
  void next_chunk();
  void stream_step();
  void read_stream();
  struct stream_update {
    event_page page;
    std::string row;    // the text that stream_plan::read_row returned
    bool ends = false;  // the stream must end: the client may no longer see the row, or its sign-in session was revoked
  };
  std::optional<stream_update> read_update(const event_query& query, const decltype(stream_plan::read_row)& read_row,
                                           const std::optional<stored_session>& stored, shard_mask missing) const;
  void stream_page(std::optional<stream_update> next_update);
  void append_partial_page(const event_page& page);
  void send_heartbeat();
  void confirm_state();
  std::function<void()> waker();
  void write_chunk(bool last);
  void on_chunk_written(const error_code& ec, bool last);
  void stream_wait();
  void stream_end();
  void leave_stream();
  void watch_peer();
  void wake();

  const bool is_spare_;
  std::shared_ptr<engine> engine_;  // declared first, so that it outlives the socket
  io_loop& loop_;
  transport socket_;
  timer timer_;
  boost::beast::flat_buffer buffer_;
  request request_;
  std::optional<request_parser> parser_;
  std::optional<ask_plan> plan_;
  struct result_wait {
    decltype(wait_plan::respond) respond;
    std::unique_ptr<pending_rows::waiter> waiter;
  };
  std::unique_ptr<result_wait> wait_;  // set while the request waits for a resource to leave its pending state (Prefer: wait)

  phase phase_ = phase::idle;
  bool armed_ = false;
  bool has_grace_ = false;  // the idle timeout has passed, and was extended once because input had arrived
  bool keep_alive_ = true;
  bool closing_ = false;  // the connection closes after the current response
  bool redirects_to_https_ = false;
  bool read_pending_ = false;
  bool input_ended_ = false;  // the client has half-closed
  // How far this node's replica may be behind the leader. Set only if the request accepts stale data (Crema-Read: local).
  std::optional<std::int64_t> local_read_lag_ms_;
  bool counted_ = false;           // the request is counted in engine_->in_flight
  std::size_t message_bytes_ = 0;  // the bytes of the current header that have been parsed
  // Incremented whenever the session begins or stops waiting for a result, so that a late result can be ignored.
  std::uint64_t turn_ = 0;
  std::uint64_t timer_turn_ = 0;
  steady::time_point deadline_, armed_until_, started_;
  std::uint64_t id_state_;  // the state of the generator for span ids and trace ids
  // The client's span id for the current request; all zero if the request had no trace context.
  request_telemetry::span_id caller_span_{};

  payer payer_;
  fair_shares::holder holder_{[this](quota exceeded) { on_evicted(exceeded); }};
  bool has_turn_ = false, limits_unsent_bytes_ = false;
  std::int64_t staff_noted_at_s_ = -1;
  std::uint64_t reads_ = 0;  // socket reads since the last complete request

  std::string head_, body_;
  std::size_t body_bytes_ = 0;  // the size of the current response's body, which is in body_ or in static storage
  std::array<char, 256> discarded_input_{};
  const site* at_ = nullptr;  // the system that serves the current request; null for a server-wide path
  route_id route_ = 0;        // an index into engine_->systems.templates()
  unsigned status_ = 0;
  std::optional<std::string> signed_in_or_out_;  // the principal that this response signs in or out

  /// The result of checking, before a heartbeat, that this node has every change that its cluster has acknowledged.
  enum class confirmation : std::uint8_t { pending, given, rejected };

  struct stream_state {
    stream_plan plan;
    std::optional<stored_session> stored;  // the client's sign-in session, which is checked for revocation with each page of events
    std::string row;                       // for a stream that follows one row of a view: the row as it was last sent
    // The position from which the client can resume a partial stream (a stream that skips unavailable shards). This position advances only
    // when an event is delivered. The position in plan.query cannot be used instead, because it may be beyond the end of the journals.
    // Another node would reject a request to resume from there.
    event_position after_last_event;
    // The unavailable shards, as last reported to the client; nullopt if the first report has not been sent yet.
    std::optional<shard_mask> missing;
    std::shared_ptr<chunk_producer> pieces;  // if set, the stream sends these chunks instead of events
    std::unique_ptr<subscription> wakes;
    std::shared_ptr<std::atomic<bool>> woken = std::make_shared<std::atomic<bool>>(false);
    // Normally, the time at which the next heartbeat is due. Before a heartbeat, a cluster node checks that it is up to date. During that
    // check, this is the time at which the check times out.
    steady::time_point heartbeat_at;
    // The result of the check that this node is up to date; null if no check has begun since the stream last wrote to the client.
    std::shared_ptr<std::atomic<confirmation>> confirmed;
    bool chunked = true;
    bool head_sent = false;
    bool behind = false;  // more events follow the page that was last read
    std::uint64_t bytes = 0;
  };
  std::unique_ptr<stream_state> stream_;
};

}  // namespace crema::http
