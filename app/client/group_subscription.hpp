// One subscription of a program: a member of a consumer group, as one over HTTP is (core/feed/batches.hpp).
//
// It claims a batch at the coordinator, reads its events on this node, and gives them to the handler one by one. Then it commits the offset
// behind the last acknowledged one, which also ends the claim. After any failure, it claims again.
//
// Its steps and its handler run on its own queue. The public methods are thread-safe.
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
#include "core/base/telemetry/duty.hpp"
#include "core/feed/batches.hpp"

namespace crema {

class group_subscription : public std::enable_shared_from_this<group_subscription> {
 public:
  group_subscription(std::shared_ptr<const node_link> link, std::string name, std::vector<const record_type*> events,
                     detail::client_port::event_receiver handler);

  /// Begins, or begins again as after a crash: what was not committed is delivered again.
  void start();
  /// Unless the handler is the caller, this waits for it, and a few seconds for the commit.
  void stop();
  bool run_due() { return queue_.run_due(); }
  /// Whether it is active under that name with other types. Each of the two would commit past the other's events.
  bool conflicts_with(const group_subscription& other) const {
    return !stops_ && name_ == other.name_ && !std::ranges::is_permutation(events_, other.events_);
  }
  /// Nothing once it has stopped.
  std::optional<telemetry::duty> duty() const;

 private:
  struct batch {
    std::string receipt;
    std::uint32_t partition = 0;
    std::vector<feed::partition_event> events{};
    std::size_t handled = 0;
    std::int64_t claimed_ms = 0;
  };
  class delivery_token;
  struct setback {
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
  std::chrono::milliseconds note_setback(std::optional<std::uint32_t> partition, std::string error);
  void note_progress(std::optional<std::uint32_t> partition);
  void claim_after(std::chrono::milliseconds pause);

  const std::shared_ptr<const node_link> link_;
  const std::string name_;
  const std::vector<const record_type*> events_;
  detail::client_port::event_receiver handler_;
  std::optional<batch> batch_;
  std::uint64_t deliveries_ = 0;
  bool has_started_ = false, is_delivering_ = false, is_committing_ = false;
  std::string handler_error_;          // of the current delivery
  std::chrono::milliseconds pause_{};  // after the current batch
  std::atomic<bool> stops_ = false;
  std::optional<std::promise<void>> last_commit_;

  mutable mutex mutex_;
  std::int64_t progressed_ms_ GUARDED_BY(mutex_);
  std::map<std::optional<std::uint32_t>, setback> setbacks_
      GUARDED_BY(mutex_);  // by the partition whose next event fails; nullopt: the node fails

  task_queue queue_;
};

}  // namespace crema
