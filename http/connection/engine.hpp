// The state that all sessions of a server share: threads, router, limits and counters. Only http/ and the Kafka listener use it.
//
// Each I/O thread runs its own event loop, and each connection belongs to one loop, so a connection's state needs no locks. The server and
// all sessions share ownership of the engine, so the loop still exists when a response arrives late. Only the server stops the engine. Code
// outside this folder holds only weak pointers to sessions.
#pragma once

#include <atomic>
#include <boost/asio/basic_waitable_timer.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl/context.hpp>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <unordered_map>
#include <utility>
#include <vector>

#include "core/base/process/mutex.hpp"
#include "core/ports/system_facade.hpp"
#include "http/access/authenticator.hpp"
#include "http/access/fair_shares.hpp"
#include "http/access/issuer.hpp"
#include "http/access/quota_report.hpp"
#include "http/connection/query_pool.hpp"
#include "http/connection/reader_pool.hpp"
#include "http/connection/request_telemetry.hpp"
#include "http/handlers/pending_rows.hpp"
#include "http/handlers/router.hpp"
#include "http/identity/audit_log.hpp"
#include "http/message/forwarded.hpp"
#include "http/message/machine_time.hpp"
#include "http/settings.hpp"

namespace crema::http {

namespace net = boost::asio;
using tcp = net::ip::tcp;
using executor = net::io_context::executor_type;
using tcp_socket = net::basic_stream_socket<tcp, executor>;
using steady = std::chrono::steady_clock;
using timer = net::basic_waitable_timer<steady, net::wait_traits<steady>, executor>;

class engine;
class session;

/// Splits a listen address. Removes the brackets of "[::1]:8080", and replaces localhost by its address.
std::pair<std::string, std::uint16_t> host_and_port(const std::string& listen);

/// Increments `count` and returns true. If `count` has reached `limit`, leaves it unchanged and returns false.
inline bool try_enter(std::atomic<std::size_t>& count, std::size_t limit) noexcept {
  if (count.fetch_add(1, std::memory_order_relaxed) < limit) return true;
  count.fetch_sub(1, std::memory_order_relaxed);
  return false;
}

/// One I/O thread, and its queue for work from other threads.
class io_loop {
 public:
  executor get_executor() noexcept { return ioc_.get_executor(); }
  void start();
  bool runs() const noexcept { return thread_.joinable(); }
  /// Lets the loop finish its remaining work, and joins its thread.
  void end();

  /// Runs `work` on this loop, like asio's post(). If the calling thread posts several pieces of work within one process::wake_batch, the
  /// loop is woken only once. `owner` keeps the loop alive until it is woken. Callable on any thread.
  void post_batched(const std::shared_ptr<engine>& owner, std::function<void()> work);

 private:
  void run();
  void run_inbox();

  net::io_context ioc_{1};
  net::executor_work_guard<executor> keeps_running_{ioc_.get_executor()};
  std::thread thread_;
  mutex mutex_;
  std::vector<std::function<void()>> inbox_ GUARDED_BY(mutex_);
  bool is_woken_ GUARDED_BY(mutex_) = false;  // true while a call of run_inbox() is scheduled
};

class engine : public std::enable_shared_from_this<engine> {
 public:
  engine(server_settings s, const std::vector<mounted>& systems, telemetry::metrics& m, issuer_transport to_issuer);

  void start(bool listens, std::optional<int> inherited_socket);
  void announce_shutdown();
  void drain(std::function<void()> done);
  void stop();
  std::uint16_t port() const noexcept { return port_; }

  bool draining() const noexcept { return draining_.load(std::memory_order_acquire); }
  void remove_session(session* s);
  std::uint64_t next_seed();
  /// The TLS context for new connections; null for plain text.
  std::shared_ptr<net::ssl::context> tls() const;
  void reload_files();

  const server_settings settings;
  quota_report quotas;
  router systems;
  address_list trusted;
  http::cross_origin cross_origin;
  mutable fair_shares shares;  ///< the quotas, shared by the HTTP port and the Kafka port
  pending_rows pending;
  const std::unique_ptr<identity::audit_log> audit;  ///< null if the audit log is off
  request_telemetry recorder;
  /// Runs slow queries and other blocking work, which must not run on an I/O thread.
  std::optional<query_pool> slow_pool{std::in_place, 1, std::chrono::milliseconds(settings.request_time_limit_ms)};
  /// Runs the slow work of clients that have a quota (all clients except staff), so that staff never wait behind those clients.
  std::optional<query_pool> quota_pool{std::in_place, 1, std::chrono::milliseconds(settings.request_time_limit_ms)};
  net::thread_pool handshakes{1};  ///< computes the TLS handshakes of anonymous clients and proxies
  reader_pool readers;
  /// The pool for queries that must not run on an I/O thread. Queries that wait for other nodes have a separate pool.
  query_pool& pool_for(const query_port& facade);
  /// Returns the pool for slow queries of clients that have a quota (all clients except staff). Queries that wait for other nodes have a
  /// separate pool.
  query_pool& quota_pool_for(const query_port& facade);
  /// Returns the queue of fair_shares in which work waits before it enters `pool`. Returns nullopt if `pool` is not for clients with a
  /// quota.
  std::optional<fair_shares::queue> fair_queue_of(const query_pool& pool) const noexcept;
  /// Returns the pool for scans and exports. Scans of local data run on a thread with a low priority, so that they do not delay other work.
  query_pool& scan_pool_for(const query_port& facade) { return facade.queries_wait({}) ? pool_for(facade) : *scans_; }

  std::atomic<std::size_t> in_flight{0}, streams{0}, connections{0};

 private:
  using listener = net::basic_socket_acceptor<tcp, executor>;

  void listen(std::optional<int> inherited_socket);
  void accept();
  void start_session(io_loop& loop, tcp_socket socket);
  void close_listener();
  void finish_drain();
  void tick_shares(const std::shared_ptr<timer>& next);
  void tick_revocations(system_facade& cluster);
  io_loop& next_loop();
  std::vector<std::shared_ptr<session>> all_sessions();

  std::uint16_t port_ = 0;
  bool inherited_ = false;
  std::deque<io_loop> loops_;
  // The loop that gets the next connection. After start(), only the first loop may use this index, the acceptor and the timers.
  std::size_t next_loop_ = 0;
  std::optional<listener> acceptor_;
  std::optional<timer> accept_pause_, drain_timer_, revocations_timer_;
  std::atomic<bool> draining_ = false;
  bool stopped_ GUARDED_BY(mutex_) = false;  // set by stop()
  bool stopping_ = false;                    // used only on the first loop
  std::atomic<std::uint64_t> seed_;

  std::once_flag remote_quota_pool_created_;
  std::optional<query_pool> remote_quota_pool_;
  std::atomic<bool> has_remote_quota_pool_{false};
  std::optional<query_pool> scans_{std::in_place, 1, std::chrono::milliseconds(settings.request_time_limit_ms)};
  std::once_flag remote_pool_created_;
  std::optional<query_pool> remote_pool_;  // for queries that wait for other nodes; created on first use

  mutable mutex tls_mutex_;
  std::shared_ptr<net::ssl::context> tls_ GUARDED_BY(tls_mutex_);

  mutex mutex_;
  std::unordered_map<session*, std::weak_ptr<session>> sessions_ GUARDED_BY(mutex_);
  std::vector<session*> spare_sessions_ GUARDED_BY(mutex_);  // those of sessions_ that exceed the limit, oldest first
  std::function<void()> drained_ GUARDED_BY(mutex_);
};

}  // namespace crema::http
