#include "http/connection/session.hpp"

#include <algorithm>
#include <boost/beast/http/error.hpp>
#include <ctime>
#include <variant>

#include "core/base/process/socket_owner.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/text/text.hpp"
#include "core/queries/read_sources.hpp"
#include "core/reads/current_reads.hpp"
#include "core/reads/unknown_outcome.hpp"
#include "http/access/authenticator.hpp"
#include "http/handlers/revoked_tokens.hpp"
#include "http/message/forwarded.hpp"
#include "http/settings.hpp"

namespace crema::http {

namespace {

namespace beast = boost::beast;

constexpr std::uint32_t linger_ms = 2000;
// The longest idle timeout that the Keep-Alive header advertises. The real timeout may be longer, but middleboxes may silently drop an idle
// connection after a few minutes.
constexpr std::uint32_t keep_alive_advertised_s_max = 60;
// An idle connection frees each buffer that is larger than this.
constexpr std::size_t idle_bytes_max = 4096;

// Returns "Date: Tue, 15 Nov 1994 08:12:31 GMT\r\n". Each thread formats the line at most once per second.
const std::string& date_line(timestamp now) {
  thread_local std::int64_t second = -1;
  thread_local std::string line;
  if (now.ms / 1000 != second) {
    second = now.ms / 1000;
    const auto t = static_cast<std::time_t>(second);
    std::tm utc{};
    gmtime_r(&t, &utc);
    char text[64];
    const auto n = std::strftime(text, sizeof text, "Date: %a, %d %b %Y %H:%M:%S GMT\r\n", &utc);
    line.assign(text, n);
  }
  return line;
}

std::string address_text(const tcp::endpoint& at, bool with_port) {
  auto address = at.address();
  if (address.is_v6() && address.to_v6().is_v4_mapped()) address = net::ip::make_address_v4(net::ip::v4_mapped, address.to_v6());
  auto text = address.to_string();
  if (!with_port) return text;
  return (address.is_v6() ? "[" + text + "]" : text) + ":" + std::to_string(at.port());
}

// Whether the request is a read whose client has asked for data that may lack a committed transaction.
bool accepts_older_data(const request& r) { return is_reading(r.verb) && (prefers_partial(r.prefer) || r.crema_read == "local"); }

// The header lines that name the sources whose latest events a view may lack.
std::string stale_view_lines(const system_facade& facade, shard_mask stale) {
  std::string lines, names;
  append_header(lines, "Crema-Stale-Shards", list_shards(stale));
  const auto& system = facade.system();
  for (shard_id index = 0; index < system.microservices.size(); ++index) {
    const auto own =
        system.contexts[system.microservices[index].front()].microservice.shards(static_cast<shard_id>(facade.shards().size()));
    if ((stale & mask_of(own)).any()) names.append(names.empty() ? "" : ", ").append(microservice_name(system, index));
  }
  if (!names.empty()) append_header(lines, "Crema-Stale-Sources", names);
  return lines;
}

// The 503 for a request that depends on an intent whose outcome is unknown. `r.pending_shards` are the shards that have not answered.
response reject_unknown_outcome(const system_facade& facade, request& r) {
  r.missing_shards = r.pending_shards;
  return render(unknown_transaction_outcome(facade, r.pending_shards), r);
}

}  // namespace

session::session(std::shared_ptr<engine> e, io_loop& loop, tcp_socket socket, bool is_spare)
    : is_spare_(is_spare),
      engine_(std::move(e)),
      loop_(loop),
      socket_(std::move(socket)),
      timer_(socket_.get_executor()),
      buffer_(engine_->settings.header_bytes_max + server_settings::credential_bytes_max + 16384),
      id_state_(engine_->next_seed()) {
  engine_->connections.fetch_add(1, std::memory_order_relaxed);
  engine_->recorder.connections.add(1);
}

session::~session() {
  if (payer_) payer_.shares->remove(holder_, steady_ms());
  leave_stream();
  engine_->connections.fetch_sub(1, std::memory_order_relaxed);
  engine_->recorder.connections.add(-1);
  engine_->remove_session(this);
}

void session::start() {
  net::post(socket_.get_executor(), [self = shared_from_this()] {
    error_code ec;
    auto& socket = self->socket_.socket();
    socket.set_option(tcp::no_delay(true), ec);
    const auto remote = socket.remote_endpoint(ec);
    if (ec) return self->hard_close();  // the client has already disconnected
    self->request_.remote_address = address_text(remote, false);
    self->request_.local_authority = address_text(socket.local_endpoint(ec), true);
    if (!self->engine_->systems.auth.requires_credentials())
      self->request_.is_other_user = !process::peer_is_own_user_or_root(socket.native_handle());
    self->request_.trusted_peer = self->engine_->trusted.contains(self->request_.remote_address);
    self->set_payer(self->payer_of_peer());
    if (auto tls = self->engine_->tls()) return self->begin_handshake(std::move(tls));
    self->next_request();
  });
}

void session::drain() {
  net::post(socket_.get_executor(), [self = shared_from_this()] {
    if (self->phase_ == phase::stream_idle) return self->stream_end();
    if (self->wait_) return self->end_wait_early();
    if (self->phase_ != phase::idle) return;
    // A request may already be on its way on this idle connection. Wait briefly, so that the request still gets a response.
    self->set_deadline(std::min(self->deadline_, steady::now() + std::chrono::milliseconds(self->engine_->settings.drain_idle_ms)));
  });
}

void session::close() {
  net::post(socket_.get_executor(), [self = shared_from_this()] { self->hard_close(); });
}

// Plain HTTP on a TLS port is redirected to https, so that no second port is needed.
void session::begin_handshake(std::shared_ptr<net::ssl::context> tls) {
  phase_ = phase::handshake;
  set_deadline_ms(engine_->settings.request_read_timeout_ms);
  socket_.socket().async_wait(tcp::socket::wait_read, [self = shared_from_this(), tls = std::move(tls)](error_code ec) mutable {
    constexpr char handshake_record = 0x16;
    char first = 0;
    if (!ec) self->socket_.socket().receive(net::buffer(&first, 1), tcp::socket::message_peek, ec);
    if (ec || self->phase_ != phase::handshake) return self->hard_close();
    self->redirects_to_https_ = first != handshake_record;
    self->request_.over_tls = true;
    if (self->redirects_to_https_) return self->next_request();
    const fair_shares::turn turn{.width = handshake_seats, .wait_ms = self->engine_->settings.request_read_timeout_ms};
    if (self->try_enter_turn(turn)) return self->perform_handshake(std::move(tls));
    self->await_turn(turn, [s = self.get(), tls](const fair_shares::retry_delay& rejected) {
      if (rejected) s->report(quota::processor_ms);
      rejected || s->socket_.peer()->has_disconnected() ? s->hard_close() : s->perform_handshake(tls);
    });
  });
}

void session::perform_handshake(std::shared_ptr<net::ssl::context> tls) {
  payer_.charge(handshake_ms);
  hold_buffers(0);
  phase_ = phase::handshake;
  set_deadline_ms(engine_->settings.request_read_timeout_ms);
  auto opened = [self = shared_from_this()](const error_code& failed) {
    if (failed || self->phase_ != phase::handshake) return self->hard_close();
    self->leave_turn();
    self->request_.certificate_name = self->socket_.name_of_peer();
    self->next_request();
  };
  // The TLS handshake runs in a separate pool if the peer is a proxy, or a client at an address that staff have not used recently. A burst
  // of such handshakes then does not delay the requests of staff.
  if (request_.trusted_peer || (payer_ && !payer_.shares->is_on_site(payer_.client)))
    return socket_.async_open_in(engine_->handshakes, std::move(tls), std::move(opened));
  socket_.async_open(std::move(tls), std::move(opened));
}

void session::read_some() {
  const bool in_body = parser_ && parser_->is_header_done();
  read_pending_ = true;
  const auto room = buffer_.max_size() - buffer_.size();
  const auto bytes = std::min<std::size_t>(room, in_body ? 16384 : 4096);
  socket_.async_read_some(buffer_.prepare(bytes),
                          [self = shared_from_this()](const error_code& ec, std::size_t n) { self->on_bytes(ec, n); });
}

void session::on_bytes(const error_code& ec, std::size_t bytes) {
  const processor_meter meter(payer_);
  read_pending_ = false;
  if (phase_ == phase::lingering) return ec ? hard_close() : linger();
  if (phase_ != phase::idle && phase_ != phase::reading) {  // the read timed out, and a response is being written
    input_ended_ = input_ended_ || ec == net::error::eof;
    return;
  }
  if (ec == net::error::eof) return on_end_of_input();
  if (ec || !may_keep_reading()) return hard_close();
  buffer_.commit(bytes);
  parse();
}

void session::on_end_of_input() {
  input_ended_ = true;
  if (phase_ == phase::idle) return finish();
  protocol_error({problem_code::bad_request, "The request ended before it was complete. Check its Content-Length, and send it again."});
}

void session::next_request() {
  parser_.reset();
  plan_.reset();
  if (request_.trusted_peer) set_payer({});
  signed_in_or_out_.reset();
  closing_ = false;
  if (buffer_.size() > 0) return parse();
  if (input_ended_) return finish();
  for (auto* const text : {&body_, &request_.body})
    if (text->capacity() > idle_bytes_max) std::string().swap(*text);
  if (buffer_.capacity() > idle_bytes_max) buffer_.shrink_to_fit();
  hold_buffers(0);
  phase_ = phase::idle;
  has_grace_ = false;
  set_deadline_ms(idle_ms_max());
  read_some();
}

void session::parse() {
  while (parse_step()) {}
}

bool session::parse_step() {
  const auto& limits = engine_->settings;
  if (!parser_) {
    // Empty lines before a request are allowed (RFC 9112, 2.2).
    const auto* text = static_cast<const char*>(buffer_.data().data());
    std::size_t blank = 0;
    while (blank < buffer_.size() && (text[blank] == '\r' || text[blank] == '\n')) ++blank;
    buffer_.consume(blank);
    if (buffer_.size() == 0) {
      next_request();
      return false;
    }
    parser_.emplace(request_, limits);
    message_bytes_ = 0;
  }
  const bool in_body = parser_->is_header_done();
  if (in_body) parser_->eager(true);
  error_code ec;
  const auto used = parser_->put(buffer_.data(), ec);
  if (ec && ec != beast::http::error::need_more) {
    on_parse_error(ec);
    return false;
  }
  buffer_.consume(used);
  if (!in_body) {
    message_bytes_ += used;
    if (parser_->is_header_done() && !header_complete()) return false;
    if (!parser_->is_header_done() && message_bytes_ + buffer_.size() > limits.header_bytes_max + server_settings::credential_bytes_max) {
      on_parse_error(beast::http::error::header_limit);
      return false;
    }
  }
  if (parser_->is_done()) {
    handle();
    return false;
  }
  if (!ec && used > 0 && buffer_.size() > 0) return true;
  if (buffer_.size() >= buffer_.max_size()) {
    on_parse_error(beast::http::error::bad_chunk_extension);
    return false;
  }
  if (input_ended_) {
    on_end_of_input();
    return false;
  }
  if (phase_ != phase::reading) {
    phase_ = phase::reading;  // one deadline covers the whole request, so a client cannot gain time by sending slowly
    set_deadline_ms(limits.request_read_timeout_ms);
  }
  hold_buffers(0);
  read_some();
  return false;
}

bool session::header_complete() {
  const auto& limits = engine_->settings;
  const auto credential_bytes =
      std::min<std::size_t>(request_.authorization.size() + request_.cookie.size(), server_settings::credential_bytes_max);
  if (message_bytes_ > limits.header_bytes_max + credential_bytes) {
    on_parse_error(beast::http::error::header_limit);
    return false;
  }
  if (auto p = check_header(request_, parser_->chunked())) {
    protocol_error(std::move(*p));
    return false;
  }
  if (request_.trusted_peer && !parser_->is_done() && parser_->content_length().value_or(SIZE_MAX) > buffer_.size()) {
    // Charge the quota of the client behind the proxy before the body is read, because the proxy may relay a slow upload as it arrives.
    read_forwarded(request_, engine_->trusted);
    set_payer(payer_without_credentials());
  }
  if (request_.expect.empty()) return true;
  if (!equal_ignoring_case(request_.expect, "100-continue")) {
    protocol_error({problem_code::expectation_failed, "Expect: only 100-continue is supported."});
    return false;
  }
  if (request_.version < 11 || parser_->is_done() || buffer_.size() > 0) return true;
  write_continue();
  return false;
}

void session::write_continue() {
  static constexpr std::string_view interim = "HTTP/1.1 100 Continue\r\n\r\n";
  phase_ = phase::reading;
  set_deadline_ms(engine_->settings.request_read_timeout_ms);
  socket_.async_write(net::buffer(interim), [self = shared_from_this()](const error_code& ec, std::size_t) {
    if (self->phase_ != phase::reading) return;
    if (ec) return self->hard_close();
    self->read_some();
  });
}

void session::on_parse_error(const error_code& ec) {
  if (parser_->uri_too_long()) return protocol_error({problem_code::uri_too_long, {}});
  if (ec == beast::http::error::body_limit)
    return protocol_error(
        {problem_code::body_too_large, "The body is larger than " + std::to_string(parser_->body_bytes_max()) + " bytes."});
  if (ec == beast::http::error::header_limit) {
    // If the request line is still incomplete, the URI is too long (414). Otherwise the headers are too large (431).
    const std::string_view seen(static_cast<const char*>(buffer_.data().data()), buffer_.size());
    const bool line_open = message_bytes_ == 0 && seen.find('\n') == std::string_view::npos;
    return protocol_error({line_open ? problem_code::uri_too_long : problem_code::headers_too_large, {}});
  }
  protocol_error({problem_code::bad_request, "The request cannot be read: " + ec.message() + "."});
}

void session::protocol_error(problem p) {
  engine_->recorder.bad_requests.add();
  at_ = nullptr;
  begin_request();
  p.close = true;
  write(render(p, request_));
}

void session::begin_request() {
  started_ = steady::now();
  route_ = unmatched;
  request_.is_staff = false;
  reads_ = 0;
  local_read_lag_ms_.reset();
  request_.now = wall_clock();
  request_.times = engine_->systems.time_format_at(request_.target);
  request_.ticks_ms = std::chrono::duration_cast<std::chrono::milliseconds>(started_.time_since_epoch()).count();
  read_forwarded(request_, engine_->trusted);
  caller_span_ = engine_->recorder.begin_trace(request_, id_state_);
}

std::optional<problem> session::check_source() const {
  if (engine_->systems.auth.requires_credentials()) return reject_foreign_change(request_, engine_->settings);
  if (at_ != nullptr && at_->is_webhook(request_)) return std::nullopt;  // a webhook is public on every node
  const auto path = request_.path().substr(at_ != nullptr ? at_->prefix.size() : 0);
  const bool is_for_page = is_reading(request_.verb) && (path.size() <= 1 || path == "/ui" || path.starts_with("/ui/"));
  return reject_foreign_request(request_, engine_->settings, is_for_page);
}

bool session::is_probe() const {
  const auto path = request_.path().substr(at_ != nullptr ? at_->prefix.size() : 0);
  return path == "/actuator/health/liveness" || path == "/actuator/health/readiness";
}

void session::reject_spare() {
  engine_->recorder.rejected_connections.add();
  write(render(
      problem{
          problem_code::overloaded, "The node has reached its limit of open connections (http.connectionsMax). Try again later.", {}, 1000},
      request_));
}

void session::handle() {
  begin_request();
  keep_alive_ = parser_->keep_alive() && !is_spare_;
  if (redirects_to_https_) {
    response there{308, {}, {}, {}, true};
    return write(std::move(there.header("Location", base_url(request_, {}) + request_.target)));
  }
  at_ = engine_->systems.find(request_.target);
  if (is_spare_ && !is_probe()) return reject_spare();
  if (!request_.cookie.empty()) join_session_cookies(request_);
  if (const auto rejected = check_source()) return write(render(*rejected, request_));
  if (at_ != nullptr && at_->is_anonymous(request_)) request_.network = client_at(client_address(request_, engine_->trusted));
  if (const auto key = at_ != nullptr ? at_->stored_session_in(request_) : std::nullopt) return look_up_session(*key);
  if (!*engine_->knows_sign_outs && at_ != nullptr && !token_of(request_).empty()) return await_sign_outs();
  check_signing_key();
}

// The node has just started, and the token's user may have signed out at another node while this node was down.
void session::await_sign_outs() {
  begin_waiting();
  no_deadline();  // the request to the other nodes has its own time limit
  fetch_revoked_tokens(*at_->facade.others(), engine_->systems.auth.tokens(), request_.now.ms / 1000,
                       [this, on_loop = on_loop_afterwards()] { on_loop([this] { check_signing_key(); }); });
}

void session::check_signing_key() {
  const auto& auth = engine_->systems.auth;
  auth.refresh_keys&& auth.lacks_key_of(token_of(request_)) ? await_issuer_keys() : apply_quota();
}

// The token names an unknown signing key. An issuer may sign with a new key as soon as it has published it, so fetch the keys before
// rejecting the token.
void session::await_issuer_keys() {
  begin_waiting();
  no_deadline();  // the fetch has its own time limit
  engine_->systems.auth.refresh_keys([this, on_loop = on_loop_afterwards()] { on_loop([this] { apply_quota(); }); });
}

// Looks up the client's sign-in session in the aggregate that stores it. The read is linearizable even if the request accepts stale data
// (Crema-Read: local), so that a revoked session is never accepted.
void session::look_up_session(const stored_session& key) {
  begin_waiting();
  set_deadline_ms(engine_->settings.request_time_limit_ms);
  if (at_->missing_for_sessions().any()) return look_up_copied_session(key);
  const auto fall_back = [this, key](const rejection& why) {
    // The shard that stores the sign-in session is unavailable. Other shards keep copies of the session, so use those if there are other
    // shards.
    at_->shards.empty() ? end_wait_with(render(why, request_)) : look_up_copied_session(key);
  };
  if (at_->facade.queries_wait(at_->reads_of(key)))
    return at_->facade.fetch(at_->settings.sessions->rows(), key.id,
                             back_on_loop([this, key, fall_back](const result<std::optional<stored_row>>& row, shard_mask) {
                               row ? on_session_found(find_session([&] { return at_->settings.sessions->principal_of(*at_, key, *row); }))
                                   : fall_back(row.why());
                             }));
  at_->facade.await_linearizable_of(at_->reads_of(key), back_on_loop([this, key, fall_back](const std::optional<rejection>& why) {
                                      why ? fall_back(*why) : on_session_found(find_session([&] { return at_->principal_of(key); }));
                                    }));
}

// Looks up a sign-in session while its own shard is unavailable, in the copies that the other shards keep. The newest copy includes every
// acknowledged revocation, because a revocation is acknowledged only when the other shards have stored it.
void session::look_up_copied_session(const stored_session& key) {
  const auto read_copies = [this, key](const result<shard_mask>& missing) {
    if (!missing) return end_wait_with(render(missing.why(), request_));
    // A proxy sends the requests of many clients over one connection. Do not charge this request to the client of the previous request.
    if (request_.trusted_peer && payer_) set_payer(payer_without_credentials());
    no_deadline();
    const auto work = [this, key, without = *missing] { return find_session([&] { return at_->principal_of(key, without); }); };
    start_off_loop(pool_for(false), work, [this](found_session found) { on_session_found(std::move(found)); });
  };
  at_->facade.await_available_shards(at_->reads_of(key), back_on_loop(read_copies));
}

session::found_session session::find_session(const std::function<principal_ptr()>& find) const {
  if (at_->facade.timeline().empty()) return render(rejection::stopped("This node is starting; try again."), request_);
  return guarded([&] { return found_session(find()); });
}

void session::on_session_found(found_session found) {
  if (auto* const error_response = std::get_if<response>(&found)) return end_wait_with(std::move(*error_response));
  request_.session_principal = std::get<principal_ptr>(std::move(found));
  apply_quota();
}

void session::dispatch() {
  if (auto allowed = engine_->cross_origin.preflight(request_)) return write(std::move(*allowed));
  if (at_ == nullptr || !(at_->facade.may_lag() ? reads_rows() : at_->reads_view(request_))) return execute_action(find_route());
  if (request_.crema_read != "local") return await_linearizable();
  if (!at_->facade.may_lag()) return execute_action(find_route());
  local_read_lag_ms_ = at_->facade.lag_ms();
  const bool may_be_partial = at_->fallback_for(request_) != site::fallback::rejection;
  const auto shards = at_->facade.shards();
  shard_mask leaderless;
  for (std::size_t s = 0; s < shards.size(); ++s) {
    const auto* const others = shards[s]->others();
    leaderless[s] = others != nullptr && (others->is_down() || !others->has_leader());
    if (may_be_partial) request_.missing_shards[s] = shards[s]->queries_wait({}) && !others->has_leader();
  }
  if (leaderless.none() || !at_->awaits_steps(request_)) return route_read_request();
  // The lag of the local replica does not cover an intent whose coordinator has no leader, so look for such intents and name their shards.
  begin_waiting();
  set_deadline_ms(engine_->settings.request_time_limit_ms);
  at_->facade.await_committed_steps(at_->reads_of(request_), leaderless, back_on_loop([this](shard_mask silent) {
                                      request_.pending_shards = silent;
                                      route_read_request();
                                    }));
}

// Whether this node reads rows to handle the request, and so must first be up to date. This is true for reads, and for two kinds of writes:
// - a write for which this node checks a precondition, or the client's permission to see the row
// - a write to an aggregate that has a key. The key is read from the aggregate's row. If a transaction in another shard creates the
//   aggregate, that row may not exist yet, even though the transaction has committed.
bool session::reads_rows() const {
  const auto is_keyed = [this] {
    const auto named = at_->shards.empty() || is_reading(request_.verb) ? std::nullopt : at_->item_in(request_);
    return named && !named->of.view && at_->facade.system().contexts[named->of.index].key_of;
  };
  const bool looks_first = !request_.if_match.empty() || !request_.if_none_match.empty() || !request_.certificate_name.empty() ||
                           presents_credentials(request_) || at_->is_anonymous(request_) || is_keyed();
  const auto changes_row = [&] {
    return request_.verb == method::post ? at_->item_in(request_).has_value() : request_.verb != method::options;
  };
  const bool reads =
      is_reading(request_.verb) || (looks_first && changes_row()) || (request_.verb != method::options && at_->key_in(request_));
  return reads && at_->reads_data(request_);
}

void session::await_linearizable() {
  begin_waiting();
  set_deadline_ms(engine_->settings.request_time_limit_ms);
  const auto reads = at_->reads_of(request_);
  const bool may_be_partial = at_->fallback_for(request_) != site::fallback::rejection;
  const auto named = may_be_partial ? std::nullopt : at_->item_in(request_);
  if (named && named->is_whole_path && !named->of.view && is_reading(request_.verb) && at_->facade.queries_wait(reads)) {
    auto on_row_read = back_on_loop([this](result<std::optional<stored_row>> row, shard_mask silent) {
      if (!row) {
        request_.pending_shards = silent;
        return silent.any() ? route_read_request() : reject_read(row.why());
      }
      request_.fetched.emplace(std::move(*row));
      execute_action(find_route());
    });
    return at_->facade.fetch(named->of, named->id, std::move(on_row_read));
  }
  const read_tolerance tolerates{may_be_partial, accepts_older_data(request_), at_->awaits_steps(request_)};
  await_acknowledged(at_->facade, reads, tolerates, back_on_loop([this](const result<read_gaps>& gaps) {
                       if (!gaps) return reject_read(gaps.why());
                       request_.missing_shards = gaps->missing;
                       request_.pending_shards = gaps->pending;
                       request_.stale_shards = gaps->stale;
                       route_read_request();
                     }));
}

void session::reject_read(const rejection& why) {
  request_.missing_shards = at_->unavailable_for(at_->reads_of(request_));
  end_wait_with(render(why, request_));
}

// Routes a request whose handler may read rows. If those reads may wait for another node, the handler runs in a pool.
void session::route_read_request() {
  const processor_meter meter(payer_);
  if (request_.pending_shards.any() && is_reading(request_.verb) && !accepts_older_data(request_))
    return end_wait_with(reject_unknown_outcome(at_->facade, request_));
  // Some shards are unavailable, so the result may be incomplete. It cannot prove that the client's cached response is current, so never
  // respond with 304.
  if (request_.missing_shards.any()) request_.if_none_match.clear();
  // If shards are unavailable, the row may be read from a copy in any other shard. So consider all shards, and not only the row's own.
  const auto named = request_.missing_shards.any() ? std::nullopt : at_->item_in(request_);
  if (!at_->facade.queries_wait(named ? query_scope{named->of, named->id} : query_scope{})) return execute_action(find_route());
  begin_waiting();
  no_deadline();  // the pool reads request_, so no timeout may start the next request
  const auto work = [this] { return find_route(); };
  start_off_loop(pool_for(false), work, [this](action todo) { execute_action(std::move(todo)); });
}

action session::find_route() const {
  return guarded([this] { return at_ != nullptr ? route(*at_, request_) : engine_->systems.route_server_wide(request_); });
}

response session::failed(const std::exception& why) const {
  if (const auto* const rejected = dynamic_cast<const query_rejected*>(&why)) return render(rejected->why(), request_);
  telemetry::log(telemetry::level::error, "a request failed with an unexpected exception",
                 {{"what", why.what()}, {"trace", trace_id_text(request_.trace)}});
  return render(problem{problem_code::internal, {}}, request_);
}

void session::execute_action(action a) {
  route_ = static_cast<route_id>((at_ != nullptr ? at_->first_route : 0) + a.route);
  if (auto* ready = std::get_if<response>(&a.what)) {
    // A write that reaches its aggregate meets the intent there. But a write must not be rejected here for a row that the intent may
    // change.
    const bool depends_on_row = ready->status == 404 || ready->status == 412;
    if (depends_on_row && request_.pending_shards.any() && !accepts_older_data(request_))
      return write(reject_unknown_outcome(at_->facade, request_));
    return write(std::move(*ready));
  }
  if (auto* plan = std::get_if<reader_plan>(&a.what)) return run_reader(std::move(*plan));
  if (auto* plan = std::get_if<state_plan>(&a.what)) return open_state(std::move(*plan), a.route);
  if (!pay_for_write(a)) return;
  if (auto* stream = std::get_if<stream_plan>(&a.what)) return start_stream(std::move(*stream));
  if (!try_enter(engine_->in_flight, engine_->settings.in_flight_max))
    return write(
        render(problem{problem_code::overloaded, "The node is overloaded: too many requests are in flight. Try again later.", {}, 1000},
               request_));
  counted_ = true;
  engine_->recorder.in_flight.add(1);
  begin_waiting();
  if (auto* plan = std::get_if<ask_plan>(&a.what)) return ask(std::move(*plan));
  if (auto* plan = std::get_if<wait_plan>(&a.what)) return await_result(std::move(*plan));
  no_deadline();
  if (auto* plan = std::get_if<background_plan>(&a.what)) return run_in_background(std::move(*plan));
  if (auto* plan = std::get_if<chunked_plan>(&a.what)) return respond_chunked(std::move(*plan));
  operate(std::move(std::get<operation_plan>(a.what)));
}

void session::ask(ask_plan plan) {
  set_deadline_ms(engine_->settings.request_time_limit_ms + 1000);
  auto command = std::move(plan.command);
  command.client = socket_.peer();
  plan_.emplace(std::move(plan));
  try {
    at_->facade.ask(std::move(command), back_on_loop([this](const command_response& answer) { on_answer(answer); }));
  } catch (const std::exception& e) { end_wait_with(failed(e)); }
}

void session::on_answer(const command_response& answer) {
  if (answer.rejected && plan_->command.id &&
      // Explaining the rejection may read the aggregate's row. If that read would wait for another node, do it in a pool.
      at_->facade.queries_wait({collection_ref{false, plan_->command.context}, plan_->command.id})) {
    no_deadline();
    const auto work = [this, answer] { return guarded([&] { return render_command_response(*at_, request_, *plan_, answer); }); };
    return off_loop(pool_for(false), work, [this](response r) { end_wait_with(std::move(r)); });
  }
  if (plan_->wait_s > 0)
    if (auto wait = wait_after(*at_, request_, *plan_, answer)) return await_result(std::move(*wait));
  end_wait_with(guarded([&] { return render_command_response(*at_, request_, *plan_, answer); }));
}

void session::await_result(wait_plan plan) {
  const auto respond_now = [&] { end_wait_with(guarded([&] { return plan.respond(plan.row); })); };
  if (engine_->draining()) return respond_now();
  const auto run = [weak = std::weak_ptr(engine_), &loop = loop_, &facade = at_->facade](std::function<void()> work, bool may_block) {
    if (const auto e = weak.lock()) may_block ? e->pool_for(facade).post(std::move(work)) : loop.post_batched(e, std::move(work));
  };
  const auto done =
      back_on_loop([this](const std::optional<stored_row>& row) { end_wait_with(guarded([&] { return wait_->respond(row); })); });
  try {
    auto waiter = engine_->pending.wait(at_->facade, *plan.context, plan.row, !plan_, run, done);
    wait_ = std::make_unique<result_wait>(result_wait{std::move(plan.respond), std::move(waiter)});
    // If the wait cannot begin because the row's shard cannot be found now, respond at once with the row as it is. That is allowed, because
    // the header Prefer: wait is only a preference.
  } catch (const std::exception&) { return respond_now(); }
  set_deadline(started_ + std::chrono::seconds(plan.wait_s));
}

void session::end_wait_early() {
  end_wait_with(guarded([&] { return wait_->respond(wait_->waiter->latest()); }));
}

void session::run_in_background(background_plan plan) {
  auto work = [this, run = std::move(plan.run)] { return guarded(run); };
  start_off_loop(pool_for(plan.is_scan), std::move(work), [this](response r) { end_wait_with(std::move(r)); });
}

void session::run_reader(reader_plan plan) {
  begin_waiting();
  no_deadline();  // runtime.stepTimeoutMs already limits the function that reads the webhook
  auto read = [who = payer_, unmetered = std::move(plan.read)] {
    const processor_meter meter(who, processor_meter::work::lengthy);
    return unmetered();
  };
  engine_->readers.post({std::move(read), back_on_loop([this, then = std::move(plan.then)](result<webhook_result> webhook) {
                           execute_action(guarded([&] { return then(request_, std::move(webhook)); }));
                         })});
}

void session::open_state(state_plan plan, route_id route) {
  begin_waiting();
  set_deadline_ms(engine_->settings.request_time_limit_ms);
  plan.wanted.missing = request_.missing_shards;
  plan.wanted.is_stale = request_.pending_shards.any() || request_.stale_shards.any();
  plan.wanted.is_local = request_.crema_read == "local";
  auto with_state = back_on_loop([this, route, then = std::move(plan.then)](result<state_ptr> state) {
    if (!state) return reject_read(state.why());
    const processor_meter meter(payer_);
    const bool may_block = (*state)->queries_wait({});
    auto work = [this, route, then, state = std::move(*state)]() mutable {
      auto next = guarded([&] { return then(std::move(state)); });
      next.route = route;
      return next;
    };
    if (!may_block) return execute_action(work());
    no_deadline();  // the pool reads request_, so no timeout may start the next request
    start_off_loop(pool_for(false), std::move(work), [this](action next) { execute_action(std::move(next)); });
  });
  open_current_state(at_->facade, std::move(plan.wanted), plan.awaited, std::move(with_state));
}

// A client that has only half-closed its connection looks the same as one that has gone. It gets its response if that takes little time.
std::function<bool()> session::abandonment() const {
  constexpr std::chrono::milliseconds grace{250};
  if (!is_reading(request_.verb)) return {};
  return [peer = socket_.peer(), from = started_ + grace] { return steady::now() >= from && peer->has_disconnected(); };
}

void session::operate(operation_plan plan) {
  auto answer = back_on_loop([this](const make_response& make) {
    request_.client_has_gone = socket_.peer()->has_disconnected();
    end_wait_with(guarded([&] { return make(request_); }));
  });
  auto try_start = [start = std::move(plan.start), answer = std::move(answer)]() -> std::exception_ptr {
    try {
      start(answer);
      return nullptr;
    } catch (const std::exception&) { return std::current_exception(); }
  };
  const auto on_started = [this](const std::exception_ptr& error) {
    if (error) end_wait_with(guarded([&]() -> response { std::rethrow_exception(error); }));
  };
  plan.start_may_block ? start_off_loop(pool_for(false), std::move(try_start), on_started) : on_started(try_start());
}

std::function<void(std::function<void()>)> session::on_loop_afterwards() {
  return [self = shared_from_this(), turn = turn_, during = phase_](std::function<void()> then) {
    net::post(self->socket_.get_executor(), [self, turn, during, then = std::move(then)] {
      if (self->turn_ == turn && self->phase_ == during) then();
    });
  };
}

void session::begin_waiting() {
  phase_ = phase::waiting;
  ++turn_;
}

void session::stop_waiting() {
  wait_.reset();
  if (std::exchange(counted_, false)) {
    engine_->in_flight.fetch_sub(1, std::memory_order_relaxed);
    engine_->recorder.in_flight.add(-1);
  }
  ++turn_;
}

void session::end_wait_with(response r) {
  stop_waiting();
  write(std::move(r));
}

void session::write(response r, framing f) {
  const processor_meter meter(payer_);
  leave_turn();
  if (payer_ && is_reading(request_.verb) && r.body.size() > payer_.shares->response_bytes_max()) {
    report(quota::memory_bytes);
    r = render(bad_parameter("size", "the response would take too much memory; ask for fewer rows."), request_);
  }
  if (f == framing::length) {
    const auto bytes_min = engine_->settings.compress_bytes_min;
    const auto as = coding_for(r, request_, bytes_min);
    // A committed transaction may not have been applied to this row yet. So the row cannot prove that the client's cached response is
    // current: never respond with 304.
    if (request_.pending_shards.any() || request_.stale_shards.any()) request_.if_none_match.clear();
    validate(r, request_, engine_->systems.cache_policy_of(route_) != cache_policy::no_store, as, r.scope);
    // Check the body's size again before compressing it, because validate() replaces the body if it turns the response into 304 or 412.
    if (as != coding::identity && r.body.size() >= bytes_min) return encode(std::move(r), as);
  }
  send(std::move(r), f);
}

// Compresses the body. A small body, such as a page of rows, is compressed on the I/O thread. A body that takes a millisecond or more is
// compressed in a pool.
void session::encode(response r, coding as) {
  constexpr std::size_t at_once_bytes_max = 65536;
  const auto encoded = [as](response plain) {
    plain.body = compress(as, plain.body);
    plain.encoding = name_of(as);
    return plain;
  };
  if (r.body.size() <= at_once_bytes_max) return send(guarded([&] { return encoded(std::move(r)); }), framing::length);
  begin_waiting();
  no_deadline();
  hold_buffers(r.body.size());
  auto work = [this, encoded, plain = std::move(r)]() mutable { return guarded([&] { return encoded(std::move(plain)); }); };
  off_loop(payer_ ? *engine_->quota_pool : *engine_->slow_pool, std::move(work),
           [this](response made) { send(std::move(made), framing::length); });
}

void session::send(response r, framing f) {
  phase_ = phase::writing;
  status_ = r.status;
  signed_in_or_out_ = std::move(r.signed_in_or_out);
  engine_->recorder.record_span({request_, at_, route_, started_, status_}, caller_span_);
  // While the server drains, keep the connection open if another request has already arrived on it, so that this request also gets a
  // response.
  closing_ = r.close || !keep_alive_ || (engine_->draining() && buffer_.size() == 0 && !socket_.has_input());
  head_.clear();
  append_head(r, f);
  if (request_.verb == method::head || r.status == 204 || r.status == 304) r.drop_content();
  body_ = std::move(r.body);
  const auto sent = r.constant.empty() ? std::string_view(body_) : r.constant;
  body_bytes_ = sent.size();
  pay_for_sending(sent.size());
  set_deadline_ms(engine_->settings.write_timeout_ms);
  const std::array<net::const_buffer, 2> parts{net::buffer(head_), net::buffer(sent)};
  socket_.async_write(parts, [self = shared_from_this()](const error_code& ec, std::size_t) { self->on_written(ec); });
}

void session::append_head(const response& r, framing f) {
  text_appender lines(head_);
  lines.append("HTTP/1.1 ").append_number(r.status).append(" ").append(reason_phrase(r.status)).append("\r\n");
  lines.append(date_line(request_.now));
  if (!r.content_type.empty()) lines.append("Content-Type: ").append(r.content_type).append("\r\n");
  if (f == framing::chunked)
    lines.append("Transfer-Encoding: chunked\r\n");
  else if (f == framing::length && r.status != 204 && r.status != 304)
    lines.append("Content-Length: ").append_number(r.content().size()).append("\r\n");
  if (!r.encoding.empty()) lines.append("Content-Encoding: ").append(r.encoding).append("\r\n");
  lines.append("traceparent: ").append(traceparent_text(request_.trace).whole()).append("\r\n");
  if (local_read_lag_ms_) lines.append("Crema-Read: local; lagMs=").append_number(*local_read_lag_ms_).append("\r\n");
  const bool is_partial = (r.status == 200 || r.status == 404 || r.status == 503) && request_.missing_shards.any();
  if (is_partial) {
    const bool is_from_copy = r.status != 503 && at_->fallback_for(request_) == site::fallback::copy;
    lines.append(std::string_view(is_from_copy ? "Crema-Stale-Shards: " : "Crema-Missing-Shards: "));
    lines.append(list_shards(request_.missing_shards)).append("\r\n");
  }
  const bool is_pending = (r.status == 200 || r.status == 404) && is_reading(request_.verb) && request_.pending_shards.any();
  if (is_pending) lines.append("Crema-Pending-Shards: ").append(list_shards(request_.pending_shards)).append("\r\n");
  const bool is_stale = (r.status == 200 || r.status == 404) && request_.stale_shards.any();
  if (is_stale) lines.append(stale_view_lines(at_->facade, request_.stale_shards));
  if (!r.tag.empty()) lines.append("ETag: \"").append(r.tag).append("\"\r\n");
  lines.flush();
  const bool read = is_reading(request_.verb) && (r.status == 200 || r.status == 304);
  const auto policy = read && !is_partial && !is_pending && !is_stale ? engine_->systems.cache_policy_of(route_) : cache_policy::no_store;
  if (f == framing::length) append_cache_lines(head_, policy, r.has_immutable_content, engine_->settings.compress_bytes_min > 0);
  engine_->cross_origin.append_lines(head_, request_);
  // HSTS covers all ports of a host, so on localhost it would break a developer's other servers.
  if (const auto hsts_s = engine_->settings.hsts_s;
      hsts_s > 0 && is_https(request_) && !redirects_to_https_ && host_in(request_.host) != "localhost")
    head_.append("Strict-Transport-Security: max-age=").append(std::to_string(hsts_s)).append("\r\n");
  head_.append(r.headers);
  head_.append(closing_ ? "Connection: close\r\n" : "Connection: keep-alive\r\n");
  // Advertises the idle timeout, so that the client does not send a request on a connection that is about to close.
  if (const auto idle_s = std::min(idle_ms_max() / 1000, keep_alive_advertised_s_max); !closing_ && idle_s > 0)
    head_.append("Keep-Alive: timeout=").append(std::to_string(idle_s)).append("\r\n");
  head_.append("\r\n");
}

void session::on_written(const error_code& ec) {
  if (phase_ != phase::writing) return;
  const processor_meter meter(payer_);
  record_completion(body_bytes_);
  if (ec) return hard_close();
  if (closing_) return finish();
  next_request();
}

void session::record_completion(std::uint64_t bytes) {
  engine_->recorder.record_response({request_, at_, route_, started_, status_}, bytes, signed_in_or_out_);
}

void session::finish() {
  phase_ = phase::lingering;
  set_deadline_ms(linger_ms);
  socket_.async_end([self = shared_from_this()](const error_code& ec) {
    if (self->phase_ != phase::lingering) return;
    if (ec || self->input_ended_) return self->hard_close();
    self->linger();
  });
}

// Reads and discards input until the client closes. Closing a socket with unread input would reset the connection, and the client could
// lose the response that is still on its way.
void session::linger() {
  // If a read is already in progress, its handler will call linger() again. Do not start a second read, which would never see the end of
  // input.
  if (read_pending_) return;
  body_.resize(4096);
  socket_.socket().async_read_some(net::buffer(body_), [self = shared_from_this()](const error_code& ec, std::size_t) {
    if (self->phase_ != phase::lingering) return;
    const processor_meter meter(self->payer_);
    if (ec || !self->may_keep_reading()) return self->hard_close();
    self->linger();
  });
}

void session::hard_close() {
  if (phase_ == phase::closed) return;
  stop_waiting();
  phase_ = phase::closed;
  if (payer_) std::exchange(payer_, {}).shares->remove(holder_, steady_ms());
  leave_stream();
  socket_.close();
  timer_.cancel();
}

// How long the connection may be idle from now on. The limit is shorter when the server is near http.connectionsMax, so that idle
// connections do not lock out new clients.
std::uint32_t session::idle_ms_max() const noexcept {
  const auto& settings = engine_->settings;
  if (engine_->draining()) return settings.drain_idle_ms;
  const bool crowded = engine_->connections.load(std::memory_order_relaxed) > settings.connections_max / 4 * 3;
  return crowded ? std::min(settings.keep_alive_idle_ms, settings.request_read_timeout_ms) : settings.keep_alive_idle_ms;
}

void session::set_deadline(steady::time_point at) {
  deadline_ = at;
  if (!armed_ || at < armed_until_) arm(at);
}

void session::arm(steady::time_point at) {
  armed_ = true;
  // Start the timer even if there is no deadline, because the timer's handler holds a shared pointer that keeps the session alive.
  armed_until_ = std::min(at, steady::now() + std::chrono::hours(1));
  timer_.expires_at(armed_until_);
  timer_.async_wait([self = shared_from_this(), turn = ++timer_turn_](const error_code&) {
    if (turn != self->timer_turn_ || self->phase_ == phase::closed) return;
    self->armed_ = false;
    if (steady::now() < self->deadline_) return self->arm(self->deadline_);
    self->expired();
  });
}

void session::expired() {
  const processor_meter meter(payer_);
  switch (phase_) {
    case phase::handshake: engine_->recorder.timeouts_read.add(); return hard_close();
    case phase::idle:
      // If input has just arrived, extend the idle timeout so that the pending read can deliver it. Extend it only once, because a partial
      // TLS record may never complete.
      if (!std::exchange(has_grace_, true) && socket_.has_input()) return set_deadline_ms(linger_ms);
      return hard_close();  // no response is in transit, so there is no need to linger
    case phase::reading: engine_->recorder.timeouts_read.add(); return protocol_error({problem_code::request_timeout, {}});
    case phase::waiting: {
      if (wait_) return end_wait_early();
      engine_->recorder.timeouts_answer.add();
      if (plan_ && plan_->respond)
        return end_wait_with(plan_->respond(request_, {rejection::outcome_unknown("The node did not answer in time"), {}, false}));
      problem p{problem_code::outcome_unknown, {}, {}, 1000};
      if (!plan_)
        p = {problem_code::overloaded,
             "Nothing was done, because a majority of the cluster's nodes did not answer in time. Try again later.",
             {},
             1000};
      p.close = true;
      return end_wait_with(render(p, request_));
    }
    case phase::stream_idle: return stream_step();
    case phase::writing:
    case phase::streaming:
      engine_->recorder.timeouts_write.add();
      if (phase_ == phase::writing) record_completion(body_bytes_);  // the request was executed, so it must be logged
      return hard_close();
    case phase::lingering: return hard_close();
    case phase::paused:
    case phase::closed: return;
  }
}

}  // namespace crema::http
