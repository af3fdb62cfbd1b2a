#include "http/server.hpp"

#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <chrono>
#include <exception>
#include <future>
#include <mutex>
#include <stdexcept>
#include <system_error>
#include <utility>

#include <crema/sender.hpp>
#include "core/base/process/mutex.hpp"
#include "core/base/process/process.hpp"
#include "core/base/process/wake_batch.hpp"
#include "core/base/process/watched_thread.hpp"
#include "core/base/telemetry/log.hpp"
#include "http/access/authenticator.hpp"
#include "http/connection/request_telemetry.hpp"
#include "http/connection/session.hpp"
#include "http/connection/transport.hpp"
#include "http/handlers/revoked_tokens.hpp"
#include "http/identity/audit_log.hpp"
#include "http/message/problem.hpp"

namespace crema::http {

namespace {

[[noreturn]] void fail(const boost::system::error_code& ec, const std::string& what) {
  throw std::system_error(ec.value(), std::system_category(), what);
}

server_settings checked(server_settings s) {
  if (s.page_size_default == 0 || s.page_size_default > s.page_size_max)
    throw std::invalid_argument("http.pageSizeDefault must be from 1 to http.pageSizeMax");
  return s;
}

fair_shares::limits share_limits_of(const server_settings& s) {
  return {.connections = std::max<std::size_t>(s.connections_max / 2, 1),
          .memory_bytes = s.quota.memory_bytes,
          .writes_per_minute = static_cast<double>(s.quota.writes_per_minute),
          .heavy_cores = std::max(0.2, 0.1 * process::available_cores())};
}

std::unique_ptr<identity::audit_log> open_audit_log(const std::filesystem::path& file, fair_shares& shares) {
  const auto has_room = [&shares](const identity::audit_entry& e) {
    const bool is_known = !e.requester.empty() && e.requester != anonymous_role;
    return !shares.spend(is_known ? user_named(e.requester) : client_at(e.from), quota::audit_lines, steady_ms());
  };
  return file.empty() ? nullptr : std::make_unique<identity::audit_log>(file, has_room);
}

std::vector<mounted> reporting(const quota_report& quotas, std::vector<mounted> systems) {
  for (auto& m : systems) m.quotas = &quotas;
  return systems;
}

// An exception from an I/O handler is logged, and the loop continues. So a bug in a handler ends at most its own connection.
void log_failed_handler(const std::exception& e) {
  telemetry::log(telemetry::level::error, "an I/O handler of the HTTP server failed with an unexpected exception", {{"what", e.what()}});
}

tcp protocol_of(int socket) {
  sockaddr_storage address{};
  socklen_t length = sizeof address;
  if (getsockname(socket, reinterpret_cast<sockaddr*>(&address), &length) != 0)
    throw std::system_error(errno, std::system_category(), "the inherited socket cannot be used");
  return address.ss_family == AF_INET6 ? tcp::v6() : tcp::v4();
}

}  // namespace

std::pair<std::string, std::uint16_t> host_and_port(const std::string& listen) {
  const auto colon = listen.rfind(':');
  auto host = listen.substr(0, colon);
  if (host.starts_with('[')) host = host.substr(1, host.size() - 2);
  if (host == "localhost") host = "127.0.0.1";
  return {host, static_cast<std::uint16_t>(std::stoi(listen.substr(colon + 1)))};
}

void io_loop::start() {
  thread_ = std::thread([this] { run(); });
}

// Runs the event loop. If a handler wakes another thread, the wake-up is deferred until the loop has run all handlers that were ready at
// the same time. The wake-ups are then sent as one batch.
void io_loop::run() {
  const process::watched_thread watched("http");
  const process::wake_batch round([this] { net::post(ioc_, &process::wake_batch::flush); });
  while (true) {
    try {
      ioc_.run();
      return;
    } catch (const std::exception& e) { log_failed_handler(e); }
  }
}

void io_loop::end() {
  keeps_running_.reset();
  if (thread_.joinable()) thread_.join();
}

void io_loop::post_batched(const std::shared_ptr<engine>& owner, std::function<void()> work) {
  {
    const lock_guard lock(mutex_);
    inbox_.push_back(std::move(work));
    if (is_woken_) return;
  }
  process::wake_batch::wake(this, [this, owner] {
    unique_lock lock(mutex_);
    if (std::exchange(is_woken_, true)) return;
    lock.unlock();
    net::post(ioc_, [this] { run_inbox(); });
  });
}

void io_loop::run_inbox() {
  unique_lock lock(mutex_);
  const auto all = std::exchange(inbox_, {});
  is_woken_ = false;
  lock.unlock();
  for (const auto& work : all) try {
      work();
    } catch (const std::exception& e) { log_failed_handler(e); }
}

engine::engine(server_settings s, const std::vector<mounted>& served, telemetry::metrics& m, issuer_transport to_issuer)
    : settings(checked(std::move(s))),
      quotas(m),
      systems(settings, reporting(quotas, served), std::move(to_issuer)),
      trusted(settings.trusted_proxies),
      cross_origin(settings),
      shares(share_limits_of(settings),
             [this] {
               if (!loops_.empty()) tick_shares(std::make_shared<timer>(loops_.front().get_executor()));
             }),
      audit(open_audit_log(settings.audit_file, shares)),
      recorder(settings, systems, trusted, audit.get(), m),
      seed_(process::random_number()),
      tls_(make_tls(settings)) {
  scans_->post(process::lower_thread_priority);
  net::post(handshakes, [] { process::name_thread("handshakes"); });
}

std::shared_ptr<net::ssl::context> engine::tls() const {
  const lock_guard lock(tls_mutex_);
  return tls_;
}

// Reloads the token keys and the TLS certificate. An error in the keys is thrown only at the end, so that it does not prevent the renewal
// of the certificate.
void engine::reload_files() {
  std::exception_ptr failure;
  try {
    systems.auth.reload();
  } catch (const std::invalid_argument&) { failure = std::current_exception(); }
  {
    auto fresh = make_tls(settings);
    const lock_guard lock(tls_mutex_);
    tls_ = std::move(fresh);
  }
  if (failure) std::rethrow_exception(failure);
}

// Returns a different seed for each session. The increment is odd, so the seeds repeat only after 2^64 calls. Each session's generator
// mixes the bits.
std::uint64_t engine::next_seed() { return seed_.fetch_add(0xd1342543de82ef95, std::memory_order_relaxed); }

void engine::listen(std::optional<int> inherited_socket) {
  boost::system::error_code ec;
  if (inherited_socket) {
    inherited_ = true;
    acceptor_->assign(protocol_of(*inherited_socket), *inherited_socket, ec);
    if (ec) fail(ec, "the inherited socket cannot be used");
  } else {
    const auto [host, port] = host_and_port(settings.listen);
    const auto address = net::ip::make_address(host, ec);
    if (ec) fail(ec, "http.listen: '" + host + "' is not a numeric address");
    const tcp::endpoint endpoint(address, port);
    acceptor_->open(endpoint.protocol(), ec);
    if (!ec) acceptor_->set_option(net::socket_base::reuse_address(true), ec);
    if (!ec) acceptor_->bind(endpoint, ec);
    if (!ec) acceptor_->listen(net::socket_base::max_listen_connections, ec);
    if (ec)
      throw std::runtime_error("cannot listen on " + host + ":" + std::to_string(port) + ": " + ec.message() +
                               "; choose another address with --listen");
  }
  port_ = acceptor_->local_endpoint().port();
}

void engine::start(bool listens, std::optional<int> inherited_socket) {
  loops_.resize(settings.threads > 0 ? settings.threads : process::available_cores());
  acceptor_.emplace(loops_.front().get_executor());
  if (listens) listen(inherited_socket);
  accept_pause_.emplace(acceptor_->get_executor());
  drain_timer_.emplace(acceptor_->get_executor());
  if (listens) net::post(acceptor_->get_executor(), [self = shared_from_this()] { self->accept(); });
  const auto run_blocking = [weak = weak_from_this()](std::function<void()> work) {
    const auto self = weak.lock();
    if (!self) return;
    const lock_guard lock(self->mutex_);
    if (!self->stopped_) self->slow_pool->post(std::move(work));
  };
  systems.handle_other_nodes(run_blocking);
  // Handlers must schedule only short delays here, because stop() waits until every such timer has expired.
  systems.run_later_by([run_blocking, loop = loops_.front().get_executor()](std::int64_t delay_ms, auto work) {
    const auto delay = std::make_shared<timer>(loop, std::chrono::milliseconds(delay_ms));
    delay->async_wait([delay, run_blocking, work](const boost::system::error_code&) { run_blocking([work] { work(steady_ms()); }); });
  });
  revocations_timer_.emplace(acceptor_->get_executor());
  const auto* const only = systems.find("/");  // in a cluster, the server has only one system, at the root path
  if (only != nullptr && only->facade.others() != nullptr && systems.auth.tokens()) {
    systems.auth.tokens()->set_behind(true);
    tick_revocations(only->facade);
  }
  for (auto& l : loops_) l.start();
}

void engine::tick_revocations(system_facade& cluster) {
  const auto& tokens = systems.auth.tokens();
  const auto now_s = wall_clock().ms / 1000;
  if (tokens->has_unstored_revocations()) slow_pool->post([tokens, now_s] { store_revoked_tokens(*tokens, now_s); });
  fetch_revoked_tokens(*cluster.others(), answers_to_catch_up(cluster), tokens, now_s);
  revocations_timer_->expires_after(revoked_tokens_interval);
  revocations_timer_->async_wait([this, &cluster](const boost::system::error_code&) {
    if (!stopping_) tick_revocations(cluster);
  });
}

// Calls fair_shares::tick() periodically, until no work is waiting. The handler may capture `this` without owning the engine, because the
// engine owns the loop that runs the handler.
void engine::tick_shares(const std::shared_ptr<timer>& next) {
  next->expires_after(fair_shares::tick_interval);
  next->async_wait([this, next](const boost::system::error_code&) {
    if (shares.tick(steady_ms())) tick_shares(next);
  });
}

// Connections are spread over the loops in turn.
io_loop& engine::next_loop() { return loops_[next_loop_++ % loops_.size()]; }

void engine::accept() {
  auto& loop = next_loop();
  acceptor_->async_accept(loop.get_executor(), [self = shared_from_this(), &loop](const boost::system::error_code& ec, tcp_socket socket) {
    // Start the session even if the listener has been closed meanwhile. The connection was accepted before that, and its client may already
    // be sending a request.
    if (!ec) self->start_session(loop, std::move(socket));
    if (!self->acceptor_->is_open()) return;
    if (ec != net::error::no_descriptors && ec != net::error::no_buffer_space && ec != net::error::no_memory) return self->accept();
    // The process has run out of file descriptors or memory. Pause briefly; the connection stays in the listen backlog meanwhile.
    self->accept_pause_->expires_after(std::chrono::milliseconds(100));
    self->accept_pause_->async_wait([self](const boost::system::error_code&) {
      if (self->acceptor_->is_open()) self->accept();
    });
  });
}

// Beyond http.connectionsMax, a few spare sessions tell clients about the limit, and answer health probes. A new one replaces the oldest,
// so connections that send nothing cannot keep a probe out.
void engine::start_session(io_loop& loop, tcp_socket socket) {
  if (stopping_) return;
  constexpr std::size_t spare_sessions_max = 64;
  std::shared_ptr<session> replaced;  // its destructor takes the mutex
  unique_lock lock(mutex_);
  const bool is_spare = sessions_.size() - spare_sessions_.size() >= settings.connections_max;
  const auto made = std::make_shared<session>(shared_from_this(), loop, std::move(socket), is_spare);
  sessions_.emplace(made.get(), made);
  if (is_spare) spare_sessions_.push_back(made.get());
  if (is_spare && spare_sessions_.size() > spare_sessions_max)
    replaced = sessions_.at(spare_sessions_[spare_sessions_.size() - spare_sessions_max - 1]).lock();
  lock.unlock();
  if (replaced) recorder.rejected_connections.add();
  if (replaced) replaced->close();
  made->start();
}

// Runs on the first loop.
void engine::close_listener() {
  if (!acceptor_->is_open()) return;
  boost::system::error_code ec;
  if (!inherited_) {
    // Closing the listener would reset the connections in its backlog, so accept them first. The loop is bounded, because new connections
    // may keep arriving. This is skipped for a socket that was inherited from the parent process: its backlog is left for the next server
    // process.
    acceptor_->non_blocking(true, ec);
    for (int queued = 0; queued < net::socket_base::max_listen_connections; ++queued) {
      auto& loop = next_loop();
      tcp_socket socket(loop.get_executor());
      acceptor_->accept(socket, ec);
      if (ec) break;
      start_session(loop, std::move(socket));
    }
  }
  acceptor_->close(ec);
  accept_pause_->cancel();
}

std::vector<std::shared_ptr<session>> engine::all_sessions() {
  std::vector<std::shared_ptr<session>> all;
  const lock_guard lock(mutex_);
  for (const auto& [address, weak] : sessions_)
    if (auto s = weak.lock()) all.push_back(std::move(s));
  return all;
}

void engine::remove_session(session* s) {
  std::function<void()> done;
  {
    const lock_guard lock(mutex_);
    sessions_.erase(s);
    std::erase(spare_sessions_, s);
    if (sessions_.empty()) done = std::exchange(drained_, nullptr);
  }
  if (done)
    net::post(acceptor_->get_executor(), [this, done = std::move(done)] {
      drain_timer_->cancel();
      done();
    });
}

void engine::announce_shutdown() {
  // Readiness goes DOWN first, so a client that is told to close its connection never finds the node UP afterwards.
  systems.set_draining();
  draining_.store(true, std::memory_order_release);
}

void engine::drain(std::function<void()> done) {
  announce_shutdown();
  if (!acceptor_) return done();
  net::post(acceptor_->get_executor(), [self = shared_from_this(), done = std::move(done)]() mutable {
    self->close_listener();
    {
      const lock_guard lock(self->mutex_);
      self->drained_ = std::move(done);
    }
    for (const auto& s : self->all_sessions()) s->drain();
    self->drain_timer_->expires_after(std::chrono::milliseconds(self->settings.drain_limit_ms));
    self->drain_timer_->async_wait([self](const boost::system::error_code& ec) {
      if (!ec) self->finish_drain();
    });
    if (self->all_sessions().empty()) self->finish_drain();
  });
}

query_pool& engine::pool_for(const query_port& facade) {
  if (!facade.queries_wait({})) return *slow_pool;
  std::call_once(remote_pool_created_, [this] {
    remote_pool_.emplace(settings.remote_query_threads, std::chrono::milliseconds(settings.request_time_limit_ms));
  });
  return remote_pool_ ? *remote_pool_ : *slow_pool;
}

query_pool& engine::quota_pool_for(const query_port& facade) {
  if (!facade.queries_wait({})) return *quota_pool;
  std::call_once(remote_quota_pool_created_, [this] {
    remote_quota_pool_.emplace(fair_shares::seats.back(), std::chrono::milliseconds(settings.request_time_limit_ms));
    has_remote_quota_pool_ = true;
  });
  return has_remote_quota_pool_ ? *remote_quota_pool_ : *quota_pool;
}

std::optional<fair_shares::queue> engine::fair_queue_of(const query_pool& pool) const noexcept {
  if (&pool == &*quota_pool) return fair_shares::queue::queries;
  return has_remote_quota_pool_ && &pool == &*remote_quota_pool_ ? std::optional(fair_shares::queue::remote_queries) : std::nullopt;
}

// Runs on the first loop, which owns drain_timer_.
void engine::finish_drain() {
  unique_lock lock(mutex_);
  const auto done = std::exchange(drained_, nullptr);
  lock.unlock();
  drain_timer_->cancel();
  if (done) done();
}

void engine::stop() {
  unique_lock lock(mutex_);
  const bool has_stopped = std::exchange(stopped_, true);
  lock.unlock();
  if (has_stopped || loops_.empty() || !loops_.front().runs()) return;
  systems.handle_other_nodes({});
  pending.stop();
  scans_->join();
  slow_pool->join();
  quota_pool->join();
  std::call_once(remote_pool_created_, [] {});
  if (remote_pool_) remote_pool_->join();
  std::call_once(remote_quota_pool_created_, [] {});
  if (remote_quota_pool_) remote_quota_pool_->join();
  std::promise<void> told;
  net::post(acceptor_->get_executor(), [this, &told] {
    boost::system::error_code ec;
    stopping_ = true;
    acceptor_->close(ec);
    accept_pause_->cancel();
    drain_timer_->cancel();
    revocations_timer_->cancel();
    for (const auto& s : all_sessions()) s->close();
    told.set_value();
  });
  told.get_future().wait();  // wait until the sessions are told to close; a stopped loop would never run that work, and they would leak
  // End the first loop last, because closing sessions post to it.
  for (std::size_t i = loops_.size(); i-- > 0;) loops_[i].end();
  readers.stop();
  slow_pool.reset();  // destroy the pools: a task queued after join() holds its session, which would keep this engine alive forever
  scans_.reset();
  quota_pool.reset();
  remote_quota_pool_.reset();
  handshakes.join();
}

server::server(server_settings settings, const std::vector<mounted>& systems, telemetry::metrics& metrics, issuer_transport to_issuer)
    : engine_(std::make_shared<engine>(std::move(settings), systems, metrics, std::move(to_issuer))) {}
server::~server() { stop(); }
void server::start(std::optional<int> inherited_socket) { engine_->start(true, inherited_socket); }
void server::start_without_listener() { engine_->start(false, {}); }
std::uint16_t server::port() const noexcept { return engine_->port(); }
void server::announce_shutdown() { engine_->announce_shutdown(); }
void server::set_management_token(const std::string& token) { engine_->systems.auth.management.set_token(token); }
void server::reload_keys() { engine_->systems.auth.reload(); }
void server::sample_conditions(const std::vector<telemetry::reading>& readings) const { engine_->systems.sample_conditions(readings); }
void server::reload_files() { engine_->reload_files(); }
void server::drain(std::function<void()> done) { engine_->drain(std::move(done)); }
void server::stop() { engine_->stop(); }

}  // namespace crema::http
