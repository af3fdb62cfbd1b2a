#include "http/connection/response_streamer.hpp"

#include <algorithm>
#include <array>
#include <boost/asio/post.hpp>
#include <chrono>
#include <cstdio>
#include <variant>

#include "core/base/telemetry/log.hpp"
#include "core/encoding/json.hpp"
#include "http/connection/spool.hpp"
#include "http/message/problem.hpp"
#include "http/resources/feed.hpp"

namespace crema::http {

namespace {

// How many journal records a filtered event stream scans at a time. inline_scan_limit applies on the I/O thread, and is enough for a
// subscriber that has caught up. background_scan_limit applies in a pool, and is low enough not to delay other streams.
constexpr std::uint32_t inline_scan_limit = 32, background_scan_limit = 2000;

// How often a stream polls, if commits do not wake it. Two kinds of streams poll:
// - A stream that follows a view's row, because a view's commit has no events and so may wake no subscriber.
// - A stream of a client with a quota (any client except staff). Otherwise each commit would wake hundreds of streams, and delay the
//   response to the command that committed.
constexpr std::chrono::milliseconds stream_poll_interval{500};

bool chooses(const event_query& q) { return q.context || q.id || !q.type.empty(); }

query_scope reads_of(const stream_plan& plan) {
  return plan.query.context ? query_scope{collection_ref{false, *plan.query.context}, plan.query.id} : query_scope{};
}

}  // namespace

// Prepares the headers of a streamed response. Returns false, after sending a complete response instead, if the request is a HEAD or too
// many streams are open.
bool response_streamer::begin_stream(const response& head, bool ends_connection) {
  const auto framed = request_.version >= 11 ? framing::chunked : framing::end_of_connection;
  if (request_.verb == method::head) {
    writer_.write({head.status, head.content_type, {}, head.headers}, framed);
    return false;
  }
  if (!request_.has_quota && !try_enter(engine_.streams, engine_.settings.event_streams_max)) {
    writer_.write(render(
        problem{problem_code::overloaded, "The node has reached its limit of open event streams and exports. Try again later.", {}, 5000},
        request_));
    return false;
  }
  engine_.recorder.streams.add(1);
  stream_ = std::make_unique<stream_state>();
  stream_->chunked = framed == framing::chunked;
  if (!stream_->chunked) connection_.socket.set_reset_on_close(true);  // HTTP/1.0 has no other way to show that a body is incomplete
  connection_.has_stream = true;
  writer_.prepare_stream(head, framed, ends_connection);
  return true;
}

void response_streamer::start_stream(stream_plan plan) {
  response head{200, plan.sse ? content::sse : content::ndjson, {}, std::string(stream_lines)};
  head.header("Crema-Timeline", std::string(current_.at->facade.timeline()));
  if (plan.sends_start_position) head.header("Crema-From", position_text(current_.at->facade, plan.query.position()));
  if (!begin_stream(head, plan.follow)) return;
  stream_->plan = std::move(plan);
  stream_->after_last_event = stream_->plan.query.position();
  if (request_.missing_shards.none()) stream_->missing = shard_mask();
  if (request_.session_principal) stream_->stored = current_.at->stored_session_in(request_);
  // Subscribe to commits before the first read, so that no commit can be missed between reading and subscribing.
  if (!account_.who() && (stream_->plan.follow || !current_.at->facade.shards().empty()))
    stream_->wakes = current_.at->facade.subscribe(waker());
  if (stream_->plan.follow) reader_.watch_peer();
  body_ = stream_->plan.sse ? "retry: 1000\n\n" : "";
  // Send the start position as a Server-Sent Events id, without an event. The browser stores the id, and sends it as Last-Event-ID when it
  // reconnects.
  if (stream_->plan.sse && stream_->plan.sends_start_position)
    body_.append("id: ").append(event_id_before(current_.at->facade, stream_->after_last_event)).append("\n\n");
  if (!stream_->plan.lost.empty()) {
    append_feed_reset(body_, current_.at->facade, stream_->plan.lost);
    return write_chunk(true);
  }
  stream_step();
}

// Returns a function that wakes this stream. The function may be called on any thread.
std::function<void()> response_streamer::waker() {
  return [this, weak = connection_.owner.weak_from_this(), woken = stream_->woken] {
    if (woken->exchange(true)) return;  // a wake-up is already scheduled
    if (const auto self = weak.lock())
      net::post(connection_.socket.get_executor(), [this, weak] {
        if (const auto s = weak.lock()) wake();
      });
  };
}

// Appends the next chunk to `into`. Returns the response, and whether more chunks follow. On failure, returns the error response and false.
std::pair<response, bool> response_streamer::produce_chunk(response into, const chunk_producer& next) const {
  try {
    const auto more = next(into.body);
    return more ? std::pair(std::move(into), *more) : std::pair(render(more.why(), request_), false);
  } catch (const std::exception& e) { return {current_.failed(e), false}; }
}

void response_streamer::respond_chunked(chunked_plan plan) {
  const auto pieces = std::make_shared<chunk_producer>(std::move(plan.next));
  auto work = [this, pieces, head = std::move(plan.head)]() mutable { return produce_chunk(std::move(head), *pieces); };
  waiter_.start_off_loop(account_.pool_for(true), std::move(work), [this, pieces](std::pair<response, bool> taken) {
    auto& [first, more] = taken;
    if (!more) return waiter_.end_wait_with(std::move(first));
    waiter_.stop_waiting();
    first.headers.append(stream_lines);
    if (!begin_stream(first, false)) return;
    // The first chunk goes through the spool, too, because a client that does not read would block its write.
    auto whole = [rest = std::exchange(*pieces, nullptr), begin = std::move(first.body)](std::string& body) mutable {
      body = std::exchange(begin, {});
      return rest(body);
    };
    stream_->pieces = std::make_shared<chunk_producer>(spooled(std::move(whole), engine_.settings.spool_directory));
    body_.clear();
    write_chunk(false);
  });
}

void response_streamer::next_chunk() {
  connection_.no_deadline();
  auto work = [this, pieces = stream_->pieces] { return produce_chunk({}, *pieces); };
  account_.off_loop(account_.pool_for(true), std::move(work), [this](std::pair<response, bool> taken) {
    auto& [made, more] = taken;
    // Producing the chunk has failed. Close without the terminating chunk, so that the client can tell that the body is incomplete.
    if (made.status != 200) return connection_.owner.hard_close();
    body_ = std::move(made.body);
    write_chunk(!more);
  });
}

void response_streamer::stream_step() {
  if (connection_.is(session_phase::closed) || !stream_) return;
  if (!stream_->head_sent || engine_.draining() || account_.try_enter_turn({})) return read_stream();
  account_.await_turn({}, [this](const fair_shares::retry_delay&) { read_stream(); });
}

// Reads the stream's next page of events. An unfiltered page is cheap, so it is read on the I/O thread. A filtered page may need a long
// scan of the journal. So a filtered stream that has not caught up is read in a pool, where it alternates with other streams.
//
// The stream of a single aggregate may also be slow to read, and is treated like a filtered stream. An aggregate's events are linked from
// newest to oldest, so the read must first follow the links back to the stream's position.
void response_streamer::read_stream() {
  account_.leave_turn();
  const auto meter = account_.meter();
  connection_.enter(session_phase::streaming);
  if (stream_->pieces) return next_chunk();
  request_.now = wall_clock();
  // A subscriber may continue only while its token is valid and it has not signed out.
  const auto is_out = [&] {
    return !current_.at->is_anonymous(request_) && std::holds_alternative<problem>(current_.at->auth.admit(request_));
  };
  if (stream_->plan.follow && (engine_.draining() || is_out())) return write_chunk(true);
  stream_->woken->store(false);
  auto query = stream_->plan.query;
  const auto missing = stream_->stored ? current_.at->missing_for_sessions() : shard_mask();
  const bool takes_time = (chooses(query) && stream_->behind) || current_.at->facade.queries_wait(reads_of(stream_->plan)) ||
                          missing.any() || (stream_->stored && current_.at->facade.queries_wait(current_.at->reads_of(*stream_->stored)));
  if (chooses(query)) query.scan_limit = takes_time ? background_scan_limit : inline_scan_limit;
  if (!takes_time) return stream_page(read_update(query, stream_->plan.read_row, stream_->stored, missing));
  connection_.no_deadline();
  auto work = [this, query = std::move(query), read_row = stream_->plan.read_row, stored = stream_->stored, missing] {
    return read_update(query, read_row, stored, missing);
  };
  account_.off_loop(account_.pool_for(false), std::move(work),
                    [this](std::optional<stream_update> next_update) { stream_page(std::move(next_update)); });
}

// Reads the next page or row of the stream, on any thread. If the read fails, logs the error and returns nullopt.
std::optional<response_streamer::stream_update> response_streamer::read_update(const event_query& query,
                                                                               const decltype(stream_plan::read_row)& read_row,
                                                                               const std::optional<stored_session>& stored,
                                                                               shard_mask missing) const {
  try {
    stream_update next_update;
    if (read_row) {
      next_update.row = read_row().value_or("");
      next_update.ends = next_update.row.empty();
      next_update.page.at_end = true;
    } else {
      next_update.page = current_.at->facade.events(query);
    }
    // Check the client's sign-in session after the read, so that no event is sent that was committed after the session was revoked.
    if (stored && !current_.at->principal_of(*stored, missing)) next_update.ends = true;
    return next_update;
  } catch (const std::exception& e) {
    if (connection_.socket.peer()->has_disconnected()) return std::nullopt;
    telemetry::log(telemetry::level::error, "an event stream failed", {{"what", e.what()}, {"trace", trace_id_text(request_.trace)}});
    return std::nullopt;
  }
}

void response_streamer::stream_page(std::optional<stream_update> next_update) {
  const auto meter = account_.meter();
  // If the read has failed, close without the terminating chunk, so that the client can tell that the stream is incomplete.
  if (!next_update) return connection_.owner.hard_close();
  if (next_update->ends) return stream_->plan.follow ? write_chunk(true) : connection_.owner.hard_close();
  if (next_update->row != stream_->row) body_ += stream_->row = std::move(next_update->row);
  auto* const found = &next_update->page;
  auto& plan = stream_->plan;
  if (plan.query.may_be_partial)
    append_partial_page(*found);
  else
    for (const auto& e : found->events) append_feed_entry(body_, current_.at->facade, e, plan.sse, plan.shows_principals);
  plan.query.continue_after(*found);
  stream_->behind = !found->at_end;
  if (found->at_end && !found->waits && !stream_->plan.follow) return write_chunk(true);
  if (!body_.empty() || !stream_->head_sent) return write_chunk(false);
  if (found->at_end) return stream_->confirmed || steady::now() >= stream_->heartbeat_at ? send_heartbeat() : stream_wait();
  // No event has matched yet, so no write would notice that the client has gone.
  if (current_.abandonment(connection_.socket)()) return connection_.owner.hard_close();
  // Let other connections run before scanning on.
  net::post(connection_.socket.get_executor(), [this, self = connection_.share()] { stream_step(); });
}

void response_streamer::append_partial_page(const event_page& page) {
  const auto& plan = stream_->plan;
  if (std::exchange(stream_->missing, page.missing) != page.missing)
    append_missing_shards(body_, current_.at->facade.system(), static_cast<shard_id>(current_.at->facade.shards().size()), page.missing,
                          plan.sse);
  for (const auto& e : page.events) {
    stream_->after_last_event.advance(e.offset + 1, page.missing);
    append_partial_entry(body_, current_.at->facade, e, stream_->after_last_event, plan.sse, plan.shows_principals);
  }
}

// A heartbeat tells the client that it has missed no event. In a cluster, the node must first confirm that it is up to date, as for a
// linearizable read. If it cannot, it ends the stream, so that the client reconnects to another node.
void response_streamer::send_heartbeat() {
  if (current_.at->facade.may_lag()) {
    if (!stream_->confirmed) return confirm_state();
    const auto answer = stream_->confirmed->load();
    if (answer == confirmation::pending && steady::now() < stream_->heartbeat_at) return stream_wait();
    if (answer != confirmation::given) return stream_->plan.follow ? write_chunk(true) : connection_.owner.hard_close();
  }
  body_ = stream_->plan.sse ? ": heartbeat\n\n" : "\n";
  write_chunk(false);
}

// Starts the check that this node is up to date. The stream keeps sending events while the check is pending.
void response_streamer::confirm_state() {
  stream_->confirmed = std::make_shared<std::atomic<confirmation>>(confirmation::pending);
  stream_->heartbeat_at = steady::now() + std::chrono::milliseconds(engine_.settings.request_time_limit_ms);
  auto go = [confirmed = stream_->confirmed, wake_up = waker()](const std::optional<rejection>& why) {
    confirmed->store(why ? confirmation::rejected : confirmation::given);
    wake_up();
  };
  // Also check that this node is up to date about the client's sign-in session, which may be stored in another shard than the stream's
  // events.
  const auto of_session = stream_->stored ? std::optional(current_.at->reads_of(*stream_->stored)) : std::nullopt;
  auto confirm_session = [&facade = current_.at->facade, of_session, go](const std::optional<rejection>& why) {
    if (why || !of_session) return go(why);
    facade.await_available_shards(*of_session,
                                  [go](const result<shard_mask>& missing) { go(missing ? std::nullopt : std::optional(missing.why())); });
  };
  auto reads = reads_of(stream_->plan);
  if (!stream_->plan.query.may_be_partial) {
    current_.at->facade.await_linearizable_of(reads, std::move(confirm_session));
    return stream_wait();
  }
  reads.is_stream = true;
  current_.at->facade.await_available_shards(reads, [told = stream_->missing.value_or(0),
                                                     confirm_session](const result<shard_mask>& missing) {
    if (!missing) return confirm_session(missing.why());
    if ((*missing & ~told).any())
      return confirm_session(rejection::stopped("A shard of this event stream has become unavailable. Reconnect to resume the stream."));
    confirm_session(std::nullopt);
  });
  stream_wait();
}

void response_streamer::write_chunk(bool last) {
  if (stream_->chunked) {
    char size[24];
    const auto n = std::snprintf(size, sizeof size, "%zx\r\n", body_.size());
    if (!body_.empty()) {
      head_.append(size, static_cast<std::size_t>(n));
      body_.append("\r\n");
    }
    if (last) body_.append("0\r\n\r\n");
  }
  stream_->head_sent = true;
  stream_->bytes += body_.size();
  account_.pay_for_sending(body_.size());
  connection_.set_deadline_ms(engine_.settings.write_timeout_ms);
  const std::array<net::const_buffer, 2> parts{net::buffer(head_), net::buffer(body_)};
  connection_.socket.async_write(
      parts, [this, self = connection_.share(), last](const error_code& ec, std::size_t) { on_chunk_written(ec, last); });
}

void response_streamer::on_chunk_written(const error_code& ec, bool last) {
  if (!connection_.is(session_phase::streaming)) return;
  if (ec) return connection_.owner.hard_close();
  head_.clear();
  body_.clear();
  stream_->heartbeat_at = steady::now() + std::chrono::milliseconds(engine_.settings.event_heartbeat_ms);
  stream_->confirmed.reset();
  if (!last) return stream_step();
  if (!stream_->chunked) connection_.socket.set_reset_on_close(false);
  const bool ends = writer_.is_closing() || engine_.draining();
  leave_stream();
  if (ends) return reader_.finish();
  connection_.owner.next_request();
}

void response_streamer::stream_wait() {
  connection_.enter(session_phase::stream_idle);
  connection_.set_deadline(stream_->plan.read_row || account_.who() ? std::min(stream_->heartbeat_at, steady::now() + stream_poll_interval)
                                                                    : stream_->heartbeat_at);
  // If a commit has woken the stream meanwhile, continue through the loop's queue. A direct call would recurse without bound if many
  // commits match no event.
  if (stream_->woken->load()) net::post(connection_.socket.get_executor(), [this, self = connection_.share()] { wake(); });
}

void response_streamer::wake() {
  if (connection_.is(session_phase::stream_idle)) stream_step();
}

void response_streamer::stream_end() {
  connection_.enter(session_phase::streaming);
  write_chunk(true);
}

void response_streamer::leave_stream() {
  if (!stream_) return;
  current_.record_completion(stream_->bytes);
  stream_.reset();
  connection_.has_stream = false;
  if (!request_.has_quota) engine_.streams.fetch_sub(1, std::memory_order_relaxed);
  engine_.recorder.streams.add(-1);
}

}  // namespace crema::http
