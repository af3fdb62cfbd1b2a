// Sends event streams and chunked responses. It reads one page, writes it, and only then reads the next page, so a slow client costs one
// page of memory. A stream with follow=true sleeps until the system facade wakes it, or a heartbeat is due.
//
// It owns the position and the subscription of the open stream. It runs on the connection's I/O loop, and reads slow pages in a pool.
#pragma once

#include <atomic>
#include <boost/system/error_code.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "http/connection/client_account.hpp"
#include "http/connection/connection_state.hpp"
#include "http/connection/current_request.hpp"
#include "http/connection/request_reader.hpp"
#include "http/connection/response_writer.hpp"
#include "http/connection/result_waiter.hpp"
#include "http/extension/session_store.hpp"
#include "http/handlers/router.hpp"

namespace crema::http {

class response_streamer {
 public:
  response_streamer(connection_state& connection, current_request& current, client_account& account, request_reader& reader,
                    response_writer& writer, result_waiter& waiter)
      : connection_(connection), current_(current), account_(account), reader_(reader), writer_(writer), waiter_(waiter) {}

  void start_stream(stream_plan plan);
  /// Sends a response whose body is produced in chunks. If the whole body fits in the first chunk, it is sent as an ordinary response.
  void respond_chunked(chunked_plan plan);
  /// Continues the open stream. Call this when the deadline of a sleeping stream has passed.
  void stream_step();
  /// Ends a sleeping stream with its terminating chunk.
  void stream_end();
  /// Records and releases the open stream, if there is one. It sends nothing.
  void leave_stream();

 private:
  using error_code = boost::system::error_code;

  struct stream_update {
    event_page page;
    std::string row;    // the text that stream_plan::read_row returned
    bool ends = false;  // the stream must end: the client may no longer see the row, or its sign-in session was revoked
  };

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

  bool begin_stream(const response& head, bool ends_connection);
  std::pair<response, bool> produce_chunk(response into, const chunk_producer& next) const;
  void next_chunk();
  void read_stream();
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
  void wake();

  connection_state& connection_;
  current_request& current_;
  client_account& account_;
  request_reader& reader_;
  response_writer& writer_;
  result_waiter& waiter_;
  engine& engine_ = *connection_.shared_engine;
  request& request_ = current_.message;
  std::string& head_ = connection_.buffers.head;
  std::string& body_ = connection_.buffers.body;
  std::unique_ptr<stream_state> stream_;
};

}  // namespace crema::http
