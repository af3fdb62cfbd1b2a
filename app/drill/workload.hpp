// The customers of a drill. Each is a thread that pauses for a random time, sends a request and waits for the response, as the load tool
// `siege` does.
//
// The workload remembers every accepted request, to compare it with the stored rows afterwards. Call it from the main thread.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <exception>
#include <functional>
#include <map>
#include <set>
#include <stop_token>
#include <string>
#include <vector>

#include "app/drill/definition.hpp"
#include "app/drill/deployment.hpp"
#include "app/drill/report.hpp"
#include "app/drill/tally.hpp"
#include "core/base/process/mutex.hpp"

namespace crema::drill {

class workload {
 public:
  /// The requests to measure. `participant_calls` are requests that call another context synchronously. These are ordinary orders, unless
  /// the system has a definition::follow_up.
  enum class kind { orders, participant_calls };

  /// Creates the rows that orders refer to.
  workload(deployment& nodes, const definition& system, kind requests);

  /// Runs customers until `scenario` returns and their last requests are answered. Prints progress.
  tally run(int customers, std::chrono::milliseconds pause_max, const std::function<void()>& scenario);
  /// Returns the responses that the current run has received until now.
  tally current_tally() const;
  /// Finds the accepted requests that are not stored, and returns the times at which they were accepted, oldest first. verify() then
  /// reports these requests as lost instead of failing.
  std::vector<steady_clock::time_point> write_off_missing();
  /// Repeats each request that was accepted since the last call, with its original Idempotency-Key, and checks that no request takes effect
  /// twice. `in_open_items` has the ids of the orders that partly survived a data loss: some of their steps exist, even if the order itself
  /// is not stored.
  void repeat_accepted(const std::set<std::uint64_t>& in_open_items, report& to);
  /// Checks that the stored rows match the responses of all runs, and that the invariants hold.
  void verify(report& to);

 private:
  struct keyed_request {
    std::string method, path, key;
    json body;
  };

  void run_customer(const std::stop_token& stop, std::chrono::milliseconds pause_max);
  bool pause(const std::stop_token& stop, elapsed time);
  json next_order();
  void send_follow_up(const std::stop_token& stop);
  void measure(const std::string& method, const std::string& path, const json& body);
  std::vector<std::uint64_t> stored_ids() const;

  deployment& nodes_;
  const definition& system_;
  const bool follows_up_;
  const std::string collection_;  ///< the collection that the measured requests change
  std::vector<json> orders_;      ///< templates, used in turn
  std::atomic<std::size_t> sequence_ = 0;

  mutable mutex mutex_;
  std::condition_variable_any stopped_;
  tally tally_ GUARDED_BY(mutex_);
  std::vector<std::uint64_t> accepted_ids_ GUARDED_BY(mutex_);
  std::map<std::uint64_t, steady_clock::time_point> accepted_at_ GUARDED_BY(mutex_);  ///< by id
  std::map<std::uint64_t, keyed_request> to_repeat_ GUARDED_BY(mutex_);               ///< by id
  std::size_t unknown_outcomes_ GUARDED_BY(mutex_) = 0, lost_ GUARDED_BY(mutex_) = 0;
  std::exception_ptr error_ GUARDED_BY(mutex_);  ///< an exception from a customer's thread, which run() rethrows
};

}  // namespace crema::drill
