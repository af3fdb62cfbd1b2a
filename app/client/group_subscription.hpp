// One in-process subscription. It is a member of a consumer group, and follows the same protocol as a consumer over HTTP
// (core/feed/batches.hpp). node_client::subscribe() creates it.
//
// The subscription claims a batch from the group coordinator, reads the batch's events on this node, and passes them to the handler one at
// a time. Then it commits the offset after the last acknowledged event, which also releases the claim. After any failure, it claims a batch
// again.
//
// These steps and the handler run on the subscription's own task_queue. The public methods are thread-safe.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <future>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <crema/system_client.hpp>
#include "app/client/node_link.hpp"
#include "core/base/process/mutex.hpp"
#include "core/base/telemetry/background_job.hpp"
#include "core/feed/batches.hpp"

namespace crema {

class group_subscription : public std::enable_shared_from_this<group_subscription> {
 public:
  group_subscription(std::shared_ptr<const node_link> link, std::string name, std::vector<const record_type*> events,
                     detail::client_port::event_receiver handler);

  /// Starts the subscription. A second call restarts it as after a crash: events whose offsets were not committed are delivered again.
  void start();
  /// Stops the subscription. Waits for a running handler to return, and then up to a few seconds for the last commit. Does not wait if the
  /// handler itself is the caller.
  void stop();
  bool run_due() { return queue_.run_due(); }
  /// Returns whether this subscription is active and has the same name as `other`, but different event types. That is not allowed: the two
  /// would share their offsets, so each would skip events that the other needs.
  bool conflicts_with(const group_subscription& other) const {
    return !is_stopped_ && name_ == other.name_ && !std::ranges::is_permutation(events_, other.events_);
  }
  /// Returns the subscription's progress as a background job for health reports, or nullopt after stop().
  std::optional<telemetry::background_job> job() const;

 private:
  struct batch {
    std::string receipt;
    std::uint32_t partition = 0;
    std::vector<feed::partition_event> events{};
    std::size_t handled = 0;
    std::int64_t claimed_ms = 0;
  };
  class delivery_token;
  /// A series of consecutive failures: when it began, how many failures it has, and the last error.
  struct failure_streak {
    std::int64_t since_ms = 0;
    std::uint32_t count = 0;
    std::string error{};
  };

  template <class T>
  std::function<void(result<T>)> continuation(void (group_subscription::*next)(result<T>));
  template <class Work>
  void on_feed(const std::string& receipt, Work work) const;
  void claim();
  void on_claimed(result<std::string> receipt);
  void on_read(result<std::vector<feed::partition_event>> events);
  void deliver_next();
  void on_delivery_ended(std::uint64_t delivery, bool is_acknowledged);
  void commit();
  void on_committed(result<bool> outcome);
  std::chrono::milliseconds record_failure(std::optional<std::uint32_t> partition, std::string error);
  void record_progress(std::optional<std::uint32_t> partition);
  void claim_after(std::chrono::milliseconds pause);

  const std::shared_ptr<const node_link> link_;
  const std::string name_;
  const std::vector<const record_type*> events_;
  detail::client_port::event_receiver handler_;
  std::optional<batch> batch_;
  std::uint64_t deliveries_ = 0;
  bool has_started_ = false, is_delivering_ = false, is_committing_ = false;
  std::string handler_error_;          // the error to report if the current event is not acknowledged
  std::chrono::milliseconds pause_{};  // the backoff between the current batch and the next claim
  std::atomic<bool> is_stopped_ = false;
  std::optional<std::promise<void>> last_commit_;

  mutable mutex mutex_;
  std::int64_t progressed_ms_ GUARDED_BY(mutex_);
  /// The current delivery failures, by the partition whose next event the handler has not acknowledged. The key nullopt is used for
  /// failures to claim, read or commit a batch.
  std::map<std::optional<std::uint32_t>, failure_streak> failures_ GUARDED_BY(mutex_);

  task_queue queue_;
};

}  // namespace crema
