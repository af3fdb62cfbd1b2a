// The part of a session that sends events, and other long answers: a page is read, written, and only then the next is read, so a slow
// client costs one page of memory. A following stream sleeps until the system facade wakes it, or a heartbeat is due.
#include <cstdio>
#include <variant>

#include "core/base/telemetry/log.hpp"
#include "core/encoding/json.hpp"
#include "http/connection/session.hpp"
#include "http/resources/feed.hpp"

namespace crema::http {

namespace {

// Records scanned per step of a filtered stream: on the I/O thread, enough for a live subscriber; in the background, few enough not to
// delay others.
constexpr std::uint32_t looked_at_once = 32, looked_at_a_turn = 2000;

// The commit of a view has no events, so it may wake nobody. The streams of clients with a budget are polled too: otherwise each commit
// would wake hundreds of them just when its own response is due.
constexpr std::chrono::milliseconds stream_poll_interval{500};

bool chooses(const event_query& q) { return q.context || q.id || !q.type.empty(); }

query_scope reads_of(const stream_plan& plan) {
  return plan.query.context ? query_scope{collection_ref{false, *plan.query.context}, plan.query.id} : query_scope{};
}

}  // namespace

// Returns false if there is nothing to stream; the response has then been sent.
bool session::begin_stream(const response& head, bool ends_connection) {
  const auto framed = request_.version >= 11 ? framing::chunked : framing::end_of_connection;
  if (request_.verb == method::head) {
    write({head.status, head.content_type, {}, head.headers}, framed);
    return false;
  }
  if (!request_.has_budget && !try_enter(engine_->streams, engine_->settings.event_streams_max)) {
    write(render(problem{problem_code::overloaded, "Too many streams are open.", {}, 5000}, request_));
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
  head.header("Crema-History", std::string(at_->facade.history()));
  if (plan.sends_start_position) head.header("Crema-From", place_of(at_->facade, plan.query.position()));
  if (!begin_stream(head, plan.follow)) return;
  stream_->plan = std::move(plan);
  stream_->after_last_event = stream_->plan.query.position();
  if (request_.missing_shards.none()) stream_->missing = shard_mask();
  if (request_.session_principal) stream_->stored = at_->stored_session_in(request_);
  // Before the first read: what is committed in between must wake us.
  if (!payer_ && (stream_->plan.follow || !at_->facade.shards().empty())) stream_->wakes = at_->facade.subscribe(waker());
  if (stream_->plan.follow) watch_peer();
  body_ = stream_->plan.sse ? "retry: 1000\n\n" : "";
  // No event: a browser only keeps the id, and sends it when it comes back.
  if (stream_->plan.sse && stream_->plan.sends_start_position)
    body_.append("id: ").append(event_id_before(at_->facade, stream_->after_last_event)).append("\n\n");
  if (!stream_->plan.lost.empty()) {
    append_feed_reset(body_, at_->facade, stream_->plan.lost);
    return write_chunk(true);
  }
  stream_step();
}

// What it returns may be called on any thread.
std::function<void()> session::waker() {
  return [weak = weak_from_this(), woken = stream_->woken] {
    if (woken->exchange(true)) return;  // already on its way
    if (const auto self = weak.lock())
      net::post(self->socket_.get_executor(), [weak] {
        if (const auto s = weak.lock()) s->wake();
      });
  };
}

// With whether there are more; after a failure there are none.
std::pair<response, bool> session::take_chunk(response into, const chunk_producer& next) const {
  try {
    const auto more = next(into.body);
    return more ? std::pair(std::move(into), *more) : std::pair(render(more.why(), request_), false);
  } catch (const std::exception& e) { return {failed(e), false}; }
}

// A body of a single piece is sent as an ordinary response.
void session::respond_chunked(chunked_plan plan) {
  const auto pieces = std::make_shared<chunk_producer>(std::move(plan.next));
  auto work = [this, pieces, head = std::move(plan.head)]() mutable { return take_chunk(std::move(head), *pieces); };
  start_off_loop(pool_for(true), std::move(work), [this, pieces](std::pair<response, bool> taken) {
    auto& [first, more] = taken;
    if (!more) return answer_waiting(std::move(first));
    stop_waiting();
    first.headers.append(stream_lines);
    if (!begin_stream(first, false)) return;
    stream_->pieces = pieces;
    body_ = std::move(first.body);
    write_chunk(false);
  });
}

void session::next_chunk() {
  no_deadline();
  auto work = [this, pieces = stream_->pieces] { return take_chunk({}, *pieces); };
  off_loop(pool_for(true), std::move(work), [this](std::pair<response, bool> taken) {
    auto& [made, more] = taken;
    if (made.status != 200) return hard_close();  // without the last chunk: the client can tell that this is not the end
    body_ = std::move(made.body);
    write_chunk(!more);
  });
}

void session::stream_step() {
  if (phase_ == phase::closed || !stream_) return;
  if (!stream_->head_sent || engine_->draining() || try_enter_turn({})) return read_stream();
  await_turn({}, [this](const fair_shares::refusal&) { read_stream(); });
}

// An unfiltered page starts where the last one ended, so it is read on the I/O thread. A filtered page, or one of an aggregate's
// backward-chained events, may need a long scan. So a reader that has not caught up continues in the background, where readers take turns.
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
  if (chooses(query)) query.scan_limit = takes_time ? looked_at_a_turn : looked_at_once;
  if (!takes_time) return stream_page(read_update(query, stream_->plan.read_row, stream_->stored, missing));
  no_deadline();
  auto work = [this, query = std::move(query), read_row = stream_->plan.read_row, stored = stream_->stored, missing] {
    return read_update(query, read_row, stored, missing);
  };
  off_loop(pool_for(false), std::move(work), [this](std::optional<stream_update> next_update) { stream_page(std::move(next_update)); });
}

// On any thread. Nothing: it failed, and was logged.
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
    if (stored && !at_->principal_of(*stored, missing)) next_update.ends = true;  // last, so that what follows a revocation is not sent
    return next_update;
  } catch (const std::exception& e) {
    telemetry::log(telemetry::level::error, "an event stream failed", {{"what", e.what()}, {"trace", trace_id_text(request_.trace)}});
    return std::nullopt;
  }
}

void session::stream_page(std::optional<stream_update> next_update) {
  const processor_meter meter(payer_);
  if (!next_update) return hard_close();  // without the last chunk: the client can tell that this is not the end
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
  net::post(socket_.get_executor(), [self = shared_from_this()] { self->stream_step(); });  // nothing matched yet: others first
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

// A heartbeat tells the reader that this node is current. In a cluster, that needs the same proof as a linearizable read. A node that
// does not get it ends the stream, so that the reader turns to another node.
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

// Events are still sent while the answer is pending.
void session::confirm_state() {
  stream_->confirmed = std::make_shared<std::atomic<confirmation>>(confirmation::pending);
  stream_->heartbeat_at = steady::now() + std::chrono::milliseconds(engine_->settings.request_time_limit_ms);
  auto go = [confirmed = stream_->confirmed, wake_up = waker()](const std::optional<rejection>& why) {
    confirmed->store(why ? confirmation::refused : confirmation::given);
    wake_up();
  };
  // A session may live in another shard, or be read from a copy.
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
    if ((*missing & ~told).any()) return confirm_session(rejection::stopped("A shard that the reader expects does not answer."));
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
  // Posted, because many commits with few matches would otherwise recurse without bound.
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
  account(stream_->bytes);
  stream_.reset();
  if (!request_.has_budget) engine_->streams.fetch_sub(1, std::memory_order_relaxed);
  engine_->recorder.streams.add(-1);
}

// A disconnected subscriber would otherwise be noticed only by the next write.
void session::watch_peer() {
  if (socket_.encrypted()) {  // the connection ends with the stream, so nothing that comes is wanted
    read_pending_ = true;
    return socket_.async_read_some(net::buffer(unwanted_), [self = shared_from_this()](const error_code& ec, std::size_t) {
      self->read_pending_ = false;
      if (self->phase_ == phase::lingering) return ec ? self->hard_close() : self->linger();
      const processor_meter meter(self->payer_);
      if (self->stream_) ec || !self->may_read_on() ? self->hard_close() : self->watch_peer();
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
