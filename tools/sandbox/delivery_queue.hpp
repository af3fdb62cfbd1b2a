// The queue of requests that the sandbox has to send: webhooks, and the return of a customer's browser. The server does the I/O.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include <crema/external/http_message.hpp>
#include "tools/sandbox/scheduler.hpp"

namespace crema::sim {

class delivery_queue {
 public:
  struct delivery {
    std::function<http_request()> make;  ///< runs for each attempt; the target is a whole URL
    unsigned success_status_max = 299;
    int retries_max = 0;
    std::int64_t pause_ms_max = 0;
    int retries = 0;
  };

  explicit delivery_queue(scheduler& clock) : clock_(clock) {}

  void add(std::int64_t delay_ms, delivery d) {
    clock_.add_task(delay_ms, [this, due = std::move(d)] {
      due_.emplace(++last_id_, due);
      unsent_.insert(last_id_);
    });
  }

  /// The id and the request of the next attempt.
  std::optional<std::pair<std::uint64_t, http_request>> next() {
    if (unsent_.empty() || due_.size() - unsent_.size() >= in_flight_max) return std::nullopt;
    const auto id = unsent_.extract(unsent_.begin()).value();
    return std::pair(id, due_.at(id).make());
  }

  /// Records the result of an attempt, and schedules a retry if it failed. The status 0 means that there was no response.
  void complete(std::uint64_t id, unsigned status) {
    auto d = std::move(due_.at(id));
    due_.erase(id);
    unsent_.erase(id);  // a replay of the state file sends nothing
    if ((status >= 200 && status <= d.success_status_max) || d.retries == d.retries_max) return;
    const auto pause_ms = std::min(d.pause_ms_max, first_pause_ms << std::min(d.retries++, 16));
    add(pause_ms, std::move(d));
  }

  std::size_t due() const { return due_.size(); }

 private:
  static constexpr std::size_t in_flight_max = 32;
  static constexpr std::int64_t first_pause_ms = 250;

  scheduler& clock_;
  std::map<std::uint64_t, delivery> due_;
  std::set<std::uint64_t> unsent_;
  std::uint64_t last_id_ = 0;
};

}  // namespace crema::sim
