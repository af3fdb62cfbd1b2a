#include <crema/node.hpp>

#include <atomic>
#include <condition_variable>
#include <future>
#include <mutex>
#include <optional>
#include <stdexcept>
#include <thread>
#include <utility>

#include "app/client/task_queue.hpp"
#include "app/serve/running_node.hpp"
#include "core/base/process/mutex.hpp"
#include "core/base/process/process.hpp"
#include "core/base/process/watchdog.hpp"
#include "core/base/telemetry/log.hpp"

namespace crema {

namespace {

std::atomic<bool> process_has_node = false;

cli::serve_options serve_options_of(const commands::system_catalog& catalog, const node_config& given) {
  const auto read = [&catalog, &given] {
    config::sources from{given.settings_file, config::process_environment(), {}};
    for (const auto& [name, text] : given.settings) from.flags.push_back({name, text, "node_config"});
    return config::load(running_node::settings_for(catalog, catalog.names().front()), from);
  };
  return {catalog.names().front(), read(), read};
}

}  // namespace

// Owns the thread that starts and stops the node. A dedicated thread has two benefits: all of the node's threads inherit its signal mask,
// and the node can stop after a failure without a call from the application.
class node::owner {
 public:
  owner(declare_system declare, node_config config) : config_(std::move(config)), catalog_({declare}, detail::linked_modules()) {
    if (process_has_node.exchange(true))
      throw std::logic_error("this process has a running node, and can run only one; stop that node first");
    std::promise<void> started;
    auto has_started = started.get_future();
    {
      const process::blocked_signals inherited;
      thread_ = std::jthread([this, started = std::move(started)]() mutable { run(started); });
    }
    has_started.get();
  }
  ~owner() { stop(); }

  bool wait_until_ready(std::chrono::milliseconds timeout) {
    constexpr std::chrono::milliseconds poll_every{2};  // polled, because no single event signals that all parts are ready
    const auto began = std::chrono::steady_clock::now();
    for (;;) {
      if (const lock_guard lock(node_mutex_); node_ && node_->is_ready()) return true;
      if (std::chrono::floor<std::chrono::milliseconds>(std::chrono::steady_clock::now() - began) >= timeout || await_end(poll_every))
        return false;
    }
  }

  void reload() {
    const lock_guard lock(node_mutex_);
    if (node_) node_->reload();
  }

  void stop() {
    request_end({});
    // Do not join from one of the node's own threads. The shutdown waits for the calling thread, so joining would deadlock.
    if (task_queue::is_any_queue_thread() || std::this_thread::get_id() == thread_id_) return;
    std::call_once(joined_, [this] { thread_.join(); });
  }

  std::shared_ptr<node_client> client;
  std::uint16_t port = 0;

 private:
  void run(std::promise<void>& started) {
    process::name_thread("node");
    thread_id_ = std::this_thread::get_id();
    try {
      start();
    } catch (const std::exception&) {
      release(take_node());
      return started.set_exception(std::current_exception());
    }
    started.set_value();
    unique_lock lock(end_mutex_);
    end_requested_.wait(lock, [this]() REQUIRES(end_mutex_) { return ends_; });
    const bool has_failed = !failure_.empty();
    lock.unlock();
    auto ending = take_node();
    if (has_failed) client->disconnect();  // after a failure, no request in flight will get its response
    const auto for_probes = ending->announce_shutdown();
    if (!has_failed) std::this_thread::sleep_for(for_probes);
    ending->stop();
    release(std::move(ending));
    lock.lock();
    const auto failure = failure_;  // copied under the lock, because a stuck thread that outlives the node may still set it
    lock.unlock();
    try {
      if (!failure.empty() && config_.on_failure) config_.on_failure(failure);
    } catch (...) {
      telemetry::log(telemetry::level::error, "on_failure has thrown an exception", {{"reason", task_queue::current_exception_text()}});
    }
  }

  void start() {
    const auto options = serve_options_of(catalog_, config_);
    const running_node::process_hooks hooks{
        .is_cancelled = [] { return false; },
        .on_failure = [this](const std::string& why) { request_end(why); },
        .on_threads_lost = [this] { request_end("too many threads are lost to steps that never returned"); }};
    const lock_guard lock(node_mutex_);
    node_ = std::make_unique<running_node>(catalog_, options, hooks);
    options.settings.origin("http.listen") == "default" ? node_->serve_peers_only() : node_->listen({});
    node_->start_modules();
    client = node_->client();
    port = node_->port();
  }

  std::unique_ptr<running_node> take_node() {
    const lock_guard lock(node_mutex_);
    return std::move(node_);
  }

  // Destroys the node. If a thread is still stuck in a handler that timed out, that thread may use the system's declaration, so the node is
  // leaked instead. The data directory then stays locked until the process exits.
  static void release(std::unique_ptr<running_node> ended) {
    process::watchdog::configure({});
    if (process::watchdog::lost_threads() > 0) std::ignore = ended.release();
    ended.reset();
    telemetry::stop_logging();
    process_has_node = false;
  }

  void request_end(const std::string& failure) {
    const lock_guard lock(end_mutex_);
    if (failure_.empty() && !failure.empty()) failure_ = failure;
    ends_ = true;
    end_requested_.notify_all();
  }

  bool await_end(std::chrono::milliseconds timeout) {
    unique_lock lock(end_mutex_);
    return end_requested_.wait_for(lock, timeout, [this]() REQUIRES(end_mutex_) { return ends_; });
  }

  const node_config config_;
  const commands::system_catalog catalog_;
  mutex node_mutex_;
  std::unique_ptr<running_node> node_ GUARDED_BY(node_mutex_);  // null once the node begins to stop
  mutex end_mutex_;
  bool ends_ GUARDED_BY(end_mutex_) = false;
  std::string failure_ GUARDED_BY(end_mutex_);
  std::condition_variable end_requested_;
  std::once_flag joined_;
  std::thread::id thread_id_;  // stored separately, because a join resets the id of thread_
  std::jthread thread_;
};

node::node(declare_system declare, node_config config) : owner_(std::make_unique<owner>(declare, std::move(config))) {}
node::~node() = default;

bool node::wait_until_ready(detail::bounded_duration timeout) const { return owner_->wait_until_ready(timeout.ms()); }
system_client node::client() const { return system_client(owner_->client); }
std::uint16_t node::http_port() const { return owner_->port; }
void node::reload() { owner_->reload(); }
void node::stop() { owner_->stop(); }

}  // namespace crema
