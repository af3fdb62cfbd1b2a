// The simulation's interface for fake services. Use no other source of time or randomness: the same seed must give the same run.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include <crema/external/http_message.hpp>
#include <crema/record.hpp>

namespace crema::testing {

class service_environment {
 public:
  virtual ~service_environment() = default;

  /// The true time. The clocks of nodes may be wrong by up to 25 minutes.
  virtual timestamp now() const = 0;
  /// A random number from 0 to n - 1.
  virtual std::uint64_t below(std::uint64_t n) = 0;
  bool one_in(std::uint64_t n) { return below(n) == 0; }
  /// A run is checked only when all such actions have run, so they must come to an end.
  virtual void after(std::chrono::milliseconds delay, std::function<void()> action) = 0;

  /// Sends a webhook to any node, and retries with backoff until one answers 2xx, 20 times at most. The simulation may also send it late,
  /// twice or never. `make` runs for each attempt, so it can sign with the present time.
  virtual void send_webhook(std::function<http_request()> make) = 0;
  /// Sends one request to any node, as a customer's browser does. `then` gets nothing if no node answers within 10 seconds.
  virtual void visit(http_request request, std::function<void(const std::optional<http_response>&)> then) = 0;

  /// Counts a case for simulation_report::cases, such as "paid late". The report then shows whether the seeds reached it.
  virtual void count(const std::string& what) = 0;
};

}  // namespace crema::testing
