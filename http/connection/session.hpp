// One HTTP connection: reads a request, executes it, writes the response, and repeats. Internal to http/.
//
// Must cope with slow, broken or hostile clients, with results that arrive from other threads or never, and with a shutdown that loses no
// response. So a connection handles one request at a time; pipelined requests wait in the socket, which gives ordering and backpressure.
// One deadline covers the current activity. The timer is reset only if that deadline is earlier than its expiry, so a busy keep-alive
// connection never touches it.
//
// Everything runs on the session's loop. The pending watchdog or an operation of the socket owns the session.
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
  session(std::shared_ptr<engine> e, io_loop& loop, tcp_socket socket);
  ~session();
  void start();
  /// Any thread.
  void drain();
  void close();

 private:
  /// How the reader knows where the body ends.
  enum class framing : std::uint8_t { length, chunked, end_of_connection };
  enum class phase : std::uint8_t { greeting, idle, reading, paused, waiting, writing, streaming, stream_idle, lingering, closed };
  using error_code = boost::system::error_code;

  // Reading.
  void begin_handshake(std::shared_ptr<net::ssl::context> tls);
  void shake_hands(std::shared_ptr<net::ssl::context> tls);
  void read_some();
  void on_bytes(const error_code& ec, std::size_t bytes);
  void on_end_of_input();
  void next_request();
  void parse();
  bool parse_step();       // true: go on parsing what is buffered
  bool header_complete();  // false: an answer or a 100 is on its way
  void write_continue();
  void on_parse_error(const error_code& ec);
  void protocol_error(problem p);

  // Executing the request.
  void begin_request();
  void handle();
  void await_issuer_keys();
  void look_up_session(const stored_session& key);
  void look_up_copied_session(const stored_session& key);
  using found_session = std::variant<principal_ptr, response>;
  found_session find_session(const std::function<principal_ptr()>& find) const;  // on any thread
  void take_session(found_session found);
  void dispatch();
  bool reads_rows() const;
  void await_linearizable();
  void refuse_read(const rejection& why);
  void route_reader();
  action find_route() const;
  response failed(const std::exception& why) const;
  void execute_action(action a);
  void ask(ask_plan plan);
  void on_answer(const command_response& answer);
  void run_in_background(background_plan plan);
  void run_reader(reader_plan plan);
  void operate(operation_plan plan);
  void await_result(wait_plan plan);
  void end_wait_early();
  void begin_waiting();
  void stop_waiting();
  void answer_waiting(response r);

  // Budgets: budgeting.cpp.
  payer payer_of_peer() const;
  payer payer_without_credentials() const;
  payer payer_at_address() const;
  std::optional<client_id> client_of_request() const;
  principal_ptr known_requester() const;
  void set_payer(const payer& next);
  void hold_buffers(std::size_t response_bytes);
  void on_evicted(budget exceeded);
  void apply_budget();
  void note_staff();
  void note_untrusted_proxy();
  bool refuses_failing_sender(const command_request& command);
  bool pay_for_write(const action& a);  // false: the request is being refused
  void pay_for_sending(std::size_t bytes);
  bool may_read_on();
  bool try_enter_turn(const fair_shares::turn& t);
  void await_turn(const fair_shares::turn& t, std::function<void(fair_shares::refusal)> then);
  void leave_turn();
  void post_in_turn(query_pool& pool, std::optional<std::int64_t> wait_ms, std::function<void(fair_shares::refusal)> work);
  void report(budget exceeded);
  response over_budget(budget exceeded, std::int64_t retry_after_ms);
  query_pool& pool_for(bool is_scan) const;
  processor_meter::work work_off_loop() const;

  /// Returns the result of `make`, or the error response for its exception.
  template <class Make>
  std::invoke_result_t<Make&> guarded(Make&& make) const {
    try {
      return make();
    } catch (const std::exception& e) { return failed(e); }
  }
  /// Returns a callback for any thread that runs `then` with its arguments on the loop, unless the client was already told that the outcome
  /// is unknown. It holds the session weakly, since the runtime may keep it longer than this server exists. `then` runs only while the
  /// session is held, so it may capture `this`. Call it after begin_waiting(), which starts the turn that it belongs to.
  template <class Then>
  auto back_on_loop(Then then) {
    return [weak = weak_from_this(), turn = turn_, then](auto... outcome) {
      if (const auto self = weak.lock())
        self->loop_.hand_over(self->engine_, [weak, turn, then, ... outcome = std::move(outcome)]() mutable {
          if (const auto s = weak.lock(); s && s->turn_ == turn && s->phase_ == phase::waiting) then(std::move(outcome)...);
        });
    };
  }
  /// Runs `work` in the pool, and `then` with its result on the loop, unless the session has gone on meanwhile. Holds the session, so both
  /// may capture `this`. `work` may read the request: the caller has set no_deadline(), so that the watchdog does not go on to the next.
  template <class Work, class Then>
  void off_loop(query_pool& pool, Work work, Then then) {
    auto task = [who = payer_, kind = work_off_loop(), finish = on_loop_afterwards(), work = std::move(work), then]() mutable {
      const processor_meter meter(who, kind);
      finish([then, made = work()]() mutable { then(std::move(made)); });
    };
    if (!engine_->queue_before(pool)) return pool.post(std::move(task));
    post_in_turn(pool, std::nullopt, [task = std::move(task)](const fair_shares::refusal&) mutable { task(); });
  }
  /// Like off_loop(), for the first work of a request. The request is refused if it would wait too long, or its client leaves meanwhile.
  template <class Work, class Then>
  void start_off_loop(query_pool& pool, Work work, Then then) {
    auto task = [this, who = payer_, kind = work_off_loop(), finish = on_loop_afterwards(), work = std::move(work), then](
                    bool has_waited, const fair_shares::refusal& refused = {}) mutable {
      if (refused) return finish([this, refused] { answer_waiting(over_budget(budget::processor_ms, *refused)); });
      if (has_waited && socket_.peer()->has_gone()) return finish([this] { answer_waiting(render(caller_has_gone(), request_)); });
      const processor_meter meter(who, kind);
      finish([then, made = work()]() mutable { then(std::move(made)); });
    };
    if (engine_->queue_before(pool))
      return post_in_turn(pool, engine_->settings.request_time_limit_ms,
                          [task = std::move(task)](const fair_shares::refusal& refused) mutable { task(false, refused); });
    const bool queued = pool.try_post(std::move(task));
    if (!queued) answer_waiting(render(rejection::overloaded("Too many slow queries are waiting."), request_));
  }
  /// Returns a function for any thread that holds the session, and runs its argument on the loop unless the session has gone on.
  std::function<void(std::function<void()>)> on_loop_afterwards();

  // Writing.
  void write(response r, framing f = framing::length);
  void encode(response r, coding as);
  void send(response r, framing f);
  void append_head(const response& r, framing f);
  void on_written(const error_code& ec);
  void account(std::uint64_t bytes);
  void finish();  // half-close, then linger so that the client can read what was sent
  void linger();
  void hard_close();

  // The watchdog.
  std::uint32_t idle_ms_max() const noexcept;
  void set_deadline(steady::time_point at);
  void set_deadline_ms(std::uint32_t ms) { set_deadline(steady::now() + std::chrono::milliseconds(ms)); }
  void no_deadline() { set_deadline(steady::time_point::max()); }
  void arm(steady::time_point at);
  void expired();

  // Event streams and other long answers: stream.cpp.
  bool begin_stream(const response& head, bool ends_connection);
  void start_stream(stream_plan plan);
  void respond_chunked(chunked_plan plan);
  std::pair<response, bool> take_chunk(response into, const chunk_producer& next) const;
  void next_chunk();
  void stream_step();
  void read_stream();
  struct stream_update {
    event_page page;
    std::string row;    // as stream_plan::read_row has it
    bool ends = false;  // the reader may see nothing more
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

  std::shared_ptr<engine> engine_;  // first: outlives the socket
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
  std::unique_ptr<result_wait> wait_;  // while the request waits for a pending resource

  phase phase_ = phase::idle;
  bool armed_ = false;
  bool has_grace_ = false;  // past the idle timeout, but waiting for an imminent request
  bool keep_alive_ = true;
  bool closing_ = false;  // the present answer is the last
  bool is_sent_to_https_ = false;
  bool read_pending_ = false;
  bool input_ended_ = false;                       // the client has half-closed
  std::optional<std::int64_t> local_read_lag_ms_;  // the request reads this node's own state (Crema-Read)
  bool counted_ = false;                           // in engine_->in_flight
  std::size_t message_bytes_ = 0;                  // of the present header, consumed so far
  std::uint64_t turn_ = 0;                         // which request a late answer belongs to
  std::uint64_t timer_turn_ = 0;
  steady::time_point deadline_, armed_until_, started_;
  std::uint64_t id_state_;                    // of the generator for span and trace ids
  request_telemetry::span_id caller_span_{};  // of the present request; all zero: it brought no trace

  payer payer_;
  fair_shares::holder holder_{[this](budget exceeded) { on_evicted(exceeded); }};
  bool has_turn_ = false, limits_unsent_bytes_ = false;
  std::int64_t staff_noted_at_s_ = -1;
  std::uint64_t reads_ = 0;  // since the last complete request

  std::string head_, body_;
  std::size_t body_bytes_ = 0;  // of the present answer, wherever they are
  std::array<char, 256> unwanted_{};
  const site* at_ = nullptr;  // the system that the present request is for; none: above them
  route_id route_ = 0;        // in engine_->systems.templates()
  unsigned status_ = 0;
  std::optional<std::string> signed_in_or_out_;  // the principal that this response signs in or out

  /// Whether this node has everything that its cluster has acknowledged.
  enum class confirmation : std::uint8_t { pending, given, refused };

  struct stream_state {
    stream_plan plan;
    std::optional<stored_session> stored;  // of the reader
    std::string row;                       // as it was last sent
    // Of a partial stream. Only events move it: the query may pass the journals' ends, and another node would refuse such a position.
    event_position after_last_event;
    std::optional<shard_mask> missing;       // as the reader was last told; nothing: it must be told
    std::shared_ptr<chunk_producer> pieces;  // set: these are sent, and no events
    std::unique_ptr<subscription> wakes;
    std::shared_ptr<std::atomic<bool>> woken = std::make_shared<std::atomic<bool>>(false);
    steady::time_point heartbeat_at;                       // counted from the last write; while a confirmation is pending, its deadline
    std::shared_ptr<std::atomic<confirmation>> confirmed;  // set: it was asked for since the last write
    bool chunked = true;
    bool head_sent = false;
    bool behind = false;  // the page before was not the last one
    std::uint64_t bytes = 0;
  };
  std::unique_ptr<stream_state> stream_;
};

}  // namespace crema::http
