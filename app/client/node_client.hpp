// The implementation behind system_client, for a real node and for a test node. Start here.
//
// It turns a typed request into the same call to the system facade that an HTTP request makes. Each request completes exactly once: with
// its result, at its deadline, or when the node stops. The application's callbacks run on separate threads, never on a thread of the
// engine. Thread-safe.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <crema/system_client.hpp>
#include "app/client/group_subscription.hpp"
#include "app/client/node_link.hpp"
#include "app/client/row_watch.hpp"
#include "core/base/process/mutex.hpp"
#include "core/reads/current_reads.hpp"
#include "http/connection/request_telemetry.hpp"

namespace crema {

class node_client final : public detail::client_port, public std::enable_shared_from_this<node_client> {
 public:
  /// `seed` is the random seed for trace ids. Only the trace sampling is read from `settings`.
  node_client(std::shared_ptr<node_link> link, const http::server_settings& settings, std::uint64_t seed);

  /// Connects the client to a node that has started. Existing subscriptions resume from their committed offsets.
  void connect(node_link::ports to);
  /// Ends the subscriptions, and then waits for the requests in flight.
  void drain();
  /// Fails the requests that are still in flight, and waits until all callbacks have run.
  void disconnect();
  /// Runs the tasks that are due, for tests in virtual time. Returns false if no task was due.
  bool run_due();
  std::vector<telemetry::background_job> jobs() const;

  void submit(detail::client_request request, result_handler done) override;
  subscription_handle subscribe(std::string name, std::vector<const record_type*> events, event_receiver handler) override;
  subscription_handle watch(detail::client_request read, result_handler handler) override;

 private:
  struct pending_request {
    result_handler done;
    std::int64_t deadline_ms = 0;
    bool has_callback = false, is_command = false;
  };
  struct job {
    std::uint64_t number = 0;
    detail::client_request request;
    std::int64_t deadline_ms = 0;
    collection_ref collection{};
    read_gaps gaps{};
    state_ptr state{};  // set only until read_state() begins
  };
  using job_ptr = std::shared_ptr<job>;
  using step = void (node_client::*)(const node_link::ports&, const job_ptr&);

  void attempt(step next, const job_ptr& j);
  void begin(const node_link::ports& node, const job_ptr& j);
  std::function<void(const std::optional<rejection>&)> continuation(step next, const job_ptr& j);
  void await_current_rows(const node_link::ports& node, const job_ptr& j);
  void look_up(const node_link::ports& node, const job_ptr& j);
  void open_state(const node_link::ports& node, const job_ptr& j);
  void read_state(const node_link::ports& node, const job_ptr& j);
  void fetch(const node_link::ports& node, const job_ptr& j, std::uint64_t id);
  void ask(const node_link::ports& node, const job_ptr& j, std::optional<std::uint64_t> id);
  telemetry::span begin_span(const detail::client_request& r);
  void finish(std::uint64_t number, result<rows> outcome);
  void expire(std::int64_t until_ms, const char* cause);
  void watch_deadlines();
  void read_watched(const std::shared_ptr<row_watch>& watched);
  std::vector<std::shared_ptr<group_subscription>> subscriptions() const;

  const std::shared_ptr<node_link> link_;
  http::trace_sampler sampler_;
  std::atomic<std::uint64_t> seed_;

  mutable mutex mutex_;
  std::map<std::uint64_t, pending_request> pending_ GUARDED_BY(mutex_);
  std::uint64_t requests_ GUARDED_BY(mutex_) = 0;
  std::vector<std::weak_ptr<group_subscription>> subscriptions_ GUARDED_BY(mutex_);
  bool is_draining_ GUARDED_BY(mutex_) = false, watches_deadlines_ GUARDED_BY(mutex_) = false;
  std::condition_variable became_idle_;

  task_queue callbacks_, reads_, deadlines_;
};

}  // namespace crema
