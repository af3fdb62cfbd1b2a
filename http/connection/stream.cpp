// The part of a session that sends event streams and chunked responses. It reads one page, writes it, and only then reads the next page, so
// a slow client costs one page of memory. A stream with follow=true sleeps until the system facade wakes it, or a heartbeat is due.
#include <cstdio>
#include <variant>

#include "core/base/telemetry/log.hpp"
#include "core/encoding/json.hpp"
#include "http/connection/session.hpp"
#include "http/connection/spool.hpp"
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
bool session::begin_stream(const response& head, bool ends_connection) {
  const auto framed = request_.version >= 11 ? framing::chunked : framing::end_of_connection;
  if (request_.verb == method::head) {
    write({head.status, head.content_type, {}, head.headers}, framed);
    return false;
  }
  if (!request_.has_quota && !try_enter(engine_->streams, engine_->settings.event_streams_max)) {
    write(render(
        problem{problem_code::overloaded, "The node has reached its limit of open event streams and exports. Try again later.", {}, 5000},
        request_));
    return false;
  }
  engine_->recorder.streams.add(1);
  stream_ = std::make_unique<stream_state>();
  stream_->chunked = framed == framing::chunked;
  if (!stream_->chunked) socket_.set_reset_on_close(true);  // HTTP/1.0 has no other way to show that a body is incomplete
  phase_ = phase::streaming;
  status_ = head.status;
  closing_ = !stream_->chunked || !keep_alive_ || ends_connection;
  head_.clear();
  append_head(head, framed);
  return true;
}

void session::start_stream(stream_plan plan) {
  response head{200, plan.sse ? content::sse : content::ndjson, {}, std::string(stream_lines)};
  head.header("Crema-Timeline", std::string(at_->facade.timeline()));
  if (plan.sends_start_position) head.header("Crema-From", position_text(at_->facade, plan.query.position()));
  if (!begin_stream(head, plan.follow)) return;
  stream_->plan = std::move(plan);
  stream_->after_last_event = stream_->plan.query.position();
  if (request_.missing_shards.none()) stream_->missing = shard_mask();
  if (request_.session_principal) stream_->stored = at_->stored_session_in(request_);
  // Subscribe to commits before the first read, so that no commit can be missed between reading and subscribing.
  if (!payer_ && (stream_->plan.follow || !at_->facade.shards().empty())) stream_->wakes = at_->facade.subscribe(waker());
  if (stream_->plan.follow) watch_peer();
  body_ = stream_->plan.sse ? "retry: 1000\n\n" : "";
  // Send the start position as a Server-Sent Events id, without an event. The browser stores the id, and sends it as Last-Event-ID when it
  // reconnects.
  if (stream_->plan.sse && stream_->plan.sends_start_position)
    body_.append("id: ").append(event_id_before(at_->facade, stream_->after_last_event)).append("\n\n");
  if (!stream_->plan.lost.empty()) {
    append_feed_reset(body_, at_->facade, stream_->plan.lost);
    return write_chunk(true);
  }
  stream_step();
}

// Returns a function that wakes this stream. The function may be called on any thread.
std::function<void()> session::waker() {
  return [weak = weak_from_this(), woken = stream_->woken] {
    if (woken->exchange(true)) return;  // a wake-up is already scheduled
    if (const auto self = weak.lock())
      net::post(self->socket_.get_executor(), [weak] {
        if (const auto s = weak.lock()) s->wake();
      });
  };
}

// Appends the next chunk to `into`. Returns the response, and whether more chunks follow. On failure, returns the error response and false.
std::pair<response, bool> session::produce_chunk(response into, const chunk_producer& next) const {
  try {
    const auto more = next(into.body);
    return more ? std::pair(std::move(into), *more) : std::pair(render(more.why(), request_), false);
  } catch (const std::exception& e) { return {failed(e), false}; }
}

// Sends a response whose body is produced in chunks. If the whole body fits in the first chunk, it is sent as an ordinary response.
void session::respond_chunked(chunked_plan plan) {
  const auto pieces = std::make_shared<chunk_producer>(std::move(plan.next));
  auto work = [this, pieces, head = std::move(plan.head)]() mutable { return produce_chunk(std::move(head), *pieces); };
  start_off_loop(pool_for(true), std::move(work), [this, pieces](std::pair<response, bool> taken) {
    auto& [first, more] = taken;
    if (!more) return end_wait_with(std::move(first));
    stop_waiting();
    first.headers.append(stream_lines);
    if (!begin_stream(first, false)) return;
    // The first chunk goes through the spool, too, because a client that does not read would block its write.
    auto whole = [rest = std::exchange(*pieces, nullptr), begin = std::move(first.body)](std::string& body) mutable {
      body = std::exchange(begin, {});
      return rest(body);
    };
    stream_->pieces = std::make_shared<chunk_producer>(spooled(std::move(whole), engine_->settings.spool_directory));
    body_.clear();
    write_chunk(false);
  });
}

void session::next_chunk() {
  no_deadline();
  auto work = [this, pieces = stream_->pieces] { return produce_chunk({}, *pieces); };
  off_loop(pool_for(true), std::move(work), [this](std::pair<response, bool> taken) {
    auto& [made, more] = taken;
    // Producing the chunk has failed. Close without the terminating chunk, so that the client can tell that the body is incomplete.
    if (made.status != 200) return hard_close();
    body_ = std::move(made.body);
    write_chunk(!more);
  });
}

void session::stream_step() {
  if (phase_ == phase::closed || !stream_) return;
  if (!stream_->head_sent || engine_->draining() || try_enter_turn({})) return read_stream();
  await_turn({}, [this](const fair_shares::retry_delay&) { read_stream(); });
}

// Reads the stream's next page of events. An unfiltered page is cheap, so it is read on the I/O thread. A filtered page may need a long
// scan of the journal. So a filtered stream that has not caught up is read in a pool, where it alternates with other streams.
//
// The stream of a single aggregate may also be slow to read, and is treated like a filtered stream. An aggregate's events are linked from
// newest to oldest, so the read must first follow the links back to the stream's position.
void session::read_stream() {
  leave_turn();
  const processor_meter meter(payer_);
  phase_ = phase::streaming;
  if (stream_->pieces) return next_chunk();
  request_.now = wall_clock();
  // A subscriber may continue only while its token is valid and it has not signed out.
  const auto is_out = [&] { return !at_->is_anonymous(request_) && std::holds_alternative<problem>(at_->auth.admit(request_)); };
  if (stream_->plan.follow && (engine_->draining() || is_out())) return write_chunk(true);
  stream_->woken->store(false);
  auto query = stream_->plan.query;
  const auto missing = stream_->stored ? at_->missing_for_sessions() : shard_mask();
  const bool takes_time = (chooses(query) && stream_->behind) || at_->facade.queries_wait(reads_of(stream_->plan)) || missing.any() ||
                          (stream_->stored && at_->facade.queries_wait(at_->reads_of(*stream_->stored)));
  if (chooses(query)) query.scan_limit = takes_time ? background_scan_limit : inline_scan_limit;
  if (!takes_time) return stream_page(read_update(query, stream_->plan.read_row, stream_->stored, missing));
  no_deadline();
  auto work = [this, query = std::move(query), read_row = stream_->plan.read_row, stored = stream_->stored, missing] {
    return read_update(query, read_row, stored, missing);
  };
  off_loop(pool_for(false), std::move(work), [this](std::optional<stream_update> next_update) { stream_page(std::move(next_update)); });
}

// Reads the next page or row of the stream, on any thread. If the read fails, logs the error and returns nullopt.
std::optional<session::stream_update> session::read_update(const event_query& query, const decltype(stream_plan::read_row)& read_row,
                                                           const std::optional<stored_session>& stored, shard_mask missing) const {
  try {
    stream_update next_update;
    if (read_row) {
      next_update.row = read_row().value_or("");
      next_update.ends = next_update.row.empty();
      next_update.page.at_end = true;
    } else {
      next_update.page = at_->facade.events(query);
    }
    // Check the client's sign-in session after the read, so that no event is sent that was committed after the session was revoked.
    if (stored && !at_->principal_of(*stored, missing)) next_update.ends = true;
    return next_update;
  } catch (const std::exception& e) {
    if (socket_.peer()->has_disconnected()) return std::nullopt;
    telemetry::log(telemetry::level::error, "an event stream failed", {{"what", e.what()}, {"trace", trace_id_text(request_.trace)}});
    return std::nullopt;
  }
}

void session::stream_page(std::optional<stream_update> next_update) {
  const processor_meter meter(payer_);
  // If the read has failed, close without the terminating chunk, so that the client can tell that the stream is incomplete.
  if (!next_update) return hard_close();
  if (next_update->ends) return stream_->plan.follow ? write_chunk(true) : hard_close();
  if (next_update->row != stream_->row) body_ += stream_->row = std::move(next_update->row);
  auto* const found = &next_update->page;
  auto& plan = stream_->plan;
  if (plan.query.may_be_partial)
    append_partial_page(*found);
  else
    for (const auto& e : found->events) append_feed_entry(body_, at_->facade, e, plan.sse, plan.shows_principals);
  plan.query.continue_after(*found);
  stream_->behind = !found->at_end;
  if (found->at_end && !found->waits && !stream_->plan.follow) return write_chunk(true);
  if (!body_.empty() || !stream_->head_sent) return write_chunk(false);
  if (found->at_end) return stream_->confirmed || steady::now() >= stream_->heartbeat_at ? send_heartbeat() : stream_wait();
  // No event has matched yet, so no write would notice that the client has gone.
  if (abandonment()()) return hard_close();
  // Let other connections run before scanning on.
  net::post(socket_.get_executor(), [self = shared_from_this()] { self->stream_step(); });
}

void session::append_partial_page(const event_page& page) {
  const auto& plan = stream_->plan;
  if (std::exchange(stream_->missing, page.missing) != page.missing)
    append_missing_shards(body_, at_->facade.system(), static_cast<shard_id>(at_->facade.shards().size()), page.missing, plan.sse);
  for (const auto& e : page.events) {
    stream_->after_last_event.advance(e.offset + 1, page.missing);
    append_partial_entry(body_, at_->facade, e, stream_->after_last_event, plan.sse, plan.shows_principals);
  }
}

// A heartbeat tells the client that it has missed no event. In a cluster, the node must first confirm that it is up to date, as for a
// linearizable read. If it cannot, it ends the stream, so that the client reconnects to another node.
void session::send_heartbeat() {
  if (at_->facade.may_lag()) {
    if (!stream_->confirmed) return confirm_state();
    const auto answer = stream_->confirmed->load();
    if (answer == confirmation::pending && steady::now() < stream_->heartbeat_at) return stream_wait();
    if (answer != confirmation::given) return stream_->plan.follow ? write_chunk(true) : hard_close();
  }
  body_ = stream_->plan.sse ? ": heartbeat\n\n" : "\n";
  write_chunk(false);
}

// Starts the check that this node is up to date. The stream keeps sending events while the check is pending.
void session::confirm_state() {
  stream_->confirmed = std::make_shared<std::atomic<confirmation>>(confirmation::pending);
  stream_->heartbeat_at = steady::now() + std::chrono::milliseconds(engine_->settings.request_time_limit_ms);
  auto go = [confirmed = stream_->confirmed, wake_up = waker()](const std::optional<rejection>& why) {
    confirmed->store(why ? confirmation::rejected : confirmation::given);
    wake_up();
  };
  // Also check that this node is up to date about the client's sign-in session, which may be stored in another shard than the stream's
  // events.
  const auto of_session = stream_->stored ? std::optional(at_->reads_of(*stream_->stored)) : std::nullopt;
  auto confirm_session = [&facade = at_->facade, of_session, go](const std::optional<rejection>& why) {
    if (why || !of_session) return go(why);
    facade.await_available_shards(*of_session,
                                  [go](const result<shard_mask>& missing) { go(missing ? std::nullopt : std::optional(missing.why())); });
  };
  auto reads = reads_of(stream_->plan);
  if (!stream_->plan.query.may_be_partial) {
    at_->facade.await_linearizable_of(reads, std::move(confirm_session));
    return stream_wait();
  }
  reads.is_stream = true;
  at_->facade.await_available_shards(reads, [told = stream_->missing.value_or(0), confirm_session](const result<shard_mask>& missing) {
    if (!missing) return confirm_session(missing.why());
    if ((*missing & ~told).any())
      return confirm_session(rejection::stopped("A shard of this event stream has become unavailable. Reconnect to resume the stream."));
    confirm_session(std::nullopt);
  });
  stream_wait();
}

void session::write_chunk(bool last) {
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
  pay_for_sending(body_.size());
  set_deadline_ms(engine_->settings.write_timeout_ms);
  const std::array<net::const_buffer, 2> parts{net::buffer(head_), net::buffer(body_)};
  socket_.async_write(parts, [self = shared_from_this(), last](const error_code& ec, std::size_t) { self->on_chunk_written(ec, last); });
}

void session::on_chunk_written(const error_code& ec, bool last) {
  if (phase_ != phase::streaming) return;
  if (ec) return hard_close();
  head_.clear();
  body_.clear();
  stream_->heartbeat_at = steady::now() + std::chrono::milliseconds(engine_->settings.event_heartbeat_ms);
  stream_->confirmed.reset();
  if (!last) return stream_step();
  if (!stream_->chunked) socket_.set_reset_on_close(false);
  const bool ends = closing_ || engine_->draining();
  leave_stream();
  if (ends) return finish();
  next_request();
}

void session::stream_wait() {
  phase_ = phase::stream_idle;
  set_deadline(stream_->plan.read_row || payer_ ? std::min(stream_->heartbeat_at, steady::now() + stream_poll_interval)
                                                : stream_->heartbeat_at);
  // If a commit has woken the stream meanwhile, continue through the loop's queue. A direct call would recurse without bound if many
  // commits match no event.
  if (stream_->woken->load()) net::post(socket_.get_executor(), [self = shared_from_this()] { self->wake(); });
}

void session::wake() {
  if (phase_ == phase::stream_idle) stream_step();
}

void session::stream_end() {
  phase_ = phase::streaming;
  write_chunk(true);
}

void session::leave_stream() {
  if (!stream_) return;
  record_completion(stream_->bytes);
  stream_.reset();
  if (!request_.has_quota) engine_->streams.fetch_sub(1, std::memory_order_relaxed);
  engine_->recorder.streams.add(-1);
}

// Detects when the subscriber disconnects. Without this, only the next write would notice.
void session::watch_peer() {
  // TLS input cannot be peeked at. The connection ends with the stream, so any input can be read and discarded.
  if (socket_.encrypted()) {
    read_pending_ = true;
    return socket_.async_read_some(net::buffer(discarded_input_), [self = shared_from_this()](const error_code& ec, std::size_t) {
      self->read_pending_ = false;
      if (self->phase_ == phase::lingering) return ec ? self->hard_close() : self->linger();
      const processor_meter meter(self->payer_);
      if (self->stream_) ec || !self->may_keep_reading() ? self->hard_close() : self->watch_peer();
    });
  }
  socket_.socket().async_wait(tcp::socket::wait_read, [self = shared_from_this()](const error_code& ec) {
    if (ec || !self->stream_) return;
    error_code peek_error;
    char byte = 0;
    self->socket_.socket().non_blocking(true, peek_error);
    const auto n = self->socket_.socket().receive(net::buffer(&byte, 1), tcp::socket::message_peek, peek_error);
    if (peek_error == net::error::would_block) return self->watch_peer();
    if (n == 0 || peek_error) self->hard_close();
  });
}

}  // namespace crema::http
