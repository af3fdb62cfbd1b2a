// State shared by a server's sessions: threads, router, limits and counters. Used only by http/ and the Kafka listener.
//
// Each I/O thread has its own loop, and each connection belongs to one loop, so connections need no locks. The server and every session own
// the engine, so that a late response still finds its loop; only the server stops it. Handlers outside this folder hold only weak pointers
// to sessions.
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
#include "http/access/budget_report.hpp"
#include "http/access/fair_shares.hpp"
#include "http/access/issuer.hpp"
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
/// The current time, for response timestamps.

/// Adds one to a bounded count. False: it is at its limit.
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
  /// Returns once nothing is left to do.
  void end();

  /// As post(), but one wake-up serves all that the calling thread hands over in a round. `owner` keeps this alive. Any thread.
  void hand_over(const std::shared_ptr<engine>& owner, std::function<void()> work);

 private:
  void run();
  void run_inbox();

  net::io_context ioc_{1};
  net::executor_work_guard<executor> keeps_running_{ioc_.get_executor()};
  std::thread thread_;
  mutex mutex_;
  std::vector<std::function<void()>> inbox_ GUARDED_BY(mutex_);
  bool is_woken_ GUARDED_BY(mutex_) = false;  // run_inbox() will be called
};

class engine : public std::enable_shared_from_this<engine> {
 public:
  engine(server_settings s, const std::vector<mounted>& systems, telemetry::metrics& m, issuer_transport to_issuer);

  void start(bool listens, std::optional<int> inherited_socket);
  void announce_end();
  void drain(std::function<void()> done);
  void stop();
  std::uint16_t port() const noexcept { return port_; }

  bool draining() const noexcept { return draining_.load(std::memory_order_acquire); }
  void leave(session* s);
  std::uint64_t next_seed();
  /// The TLS context for new connections; null for plain text.
  std::shared_ptr<net::ssl::context> tls() const;
  void reload_files();

  const server_settings settings;
  budget_report budgets;
  router systems;
  address_list trusted;
  http::cross_origin cross_origin;
  mutable fair_shares shares;  ///< of this port, and of Kafka's
  pending_rows pending;
  const std::unique_ptr<identity::audit_log> audit;  ///< null: there is none
  request_telemetry recorder;
  std::optional<query_pool> slow{std::in_place, 1, std::chrono::milliseconds(settings.request_time_limit_ms)};
  /// For clients with a budget, so that staff never wait behind them.
  std::optional<query_pool> budgeted{std::in_place, 1, std::chrono::milliseconds(settings.request_time_limit_ms)};
  net::thread_pool handshakes{1};  ///< of strangers
  reader_pool readers;
  /// The pool for queries that must not run on an I/O thread. Queries that wait for other nodes have a separate pool.
  query_pool& pool_for(const query_port& facade);
  /// Likewise for clients with a budget.
  query_pool& budgeted_pool_for(const query_port& facade);
  /// The fair queue in front of a pool of those; nullopt for any other pool.
  std::optional<fair_shares::queue> queue_before(const query_pool& pool) const noexcept;
  /// As pool_for(), for scans and exports. Local ones have a thread with a low priority, so that they delay no other work.
  query_pool& scan_pool_for(const query_port& facade) { return facade.queries_wait({}) ? pool_for(facade) : *scans_; }

  std::atomic<std::size_t> in_flight{0}, streams{0}, connections{0};

 private:
  using listener = net::basic_socket_acceptor<tcp, executor>;

  void listen(std::optional<int> inherited_socket);
  void accept();
  void take(io_loop& loop, tcp_socket socket);
  void refuse(tcp_socket socket);
  void close_listener();
  void finish_drain();
  void tick_shares(const std::shared_ptr<timer>& next);
  void tick_revocations(other_nodes& others);
  io_loop& next_loop();
  std::vector<std::shared_ptr<session>> all_sessions();

  std::uint16_t port_ = 0;
  bool inherited_ = false;
  std::deque<io_loop> loops_;
  std::size_t next_loop_ = 0;  // these are used on the first loop only, once started
  std::optional<listener> acceptor_;
  std::optional<timer> accept_pause_, drain_timer_, revocations_timer_;
  std::atomic<bool> draining_ = false;
  bool stopped_ GUARDED_BY(mutex_) = false;  // set by stop()
  bool stopping_ = false;                    // on the first loop
  std::atomic<std::uint64_t> seed_;
  std::atomic<std::size_t> refusing_{0};

  std::once_flag budgeted_began_to_wait_;
  std::optional<query_pool> budgeted_waiting_;
  std::atomic<bool> has_budgeted_waiting_{false};
  std::optional<query_pool> scans_{std::in_place, 1, std::chrono::milliseconds(settings.request_time_limit_ms)};
  std::once_flag began_to_wait_;
  std::optional<query_pool> waiting_;  // for queries that wait for other nodes; created on first use

  mutable mutex tls_mutex_;
  std::shared_ptr<net::ssl::context> tls_ GUARDED_BY(tls_mutex_);

  mutex mutex_;
  std::unordered_map<session*, std::weak_ptr<session>> sessions_ GUARDED_BY(mutex_);
  std::function<void()> drained_ GUARDED_BY(mutex_);
};

}  // namespace crema::http
