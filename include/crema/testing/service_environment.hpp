// The functions that the simulation offers to a fake service. A fake must use no other source of time or randomness, because the same seed
// must always give the same run.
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

  /// Returns the simulation's true time. The clocks of the nodes may differ from it by up to 25 minutes.
  virtual timestamp now() const = 0;
  /// Returns a random number from 0 to n - 1.
  virtual std::uint64_t below(std::uint64_t n) = 0;
  /// Returns true with the probability 1/n.
  bool one_in(std::uint64_t n) { return below(n) == 0; }
  /// Runs `action` after `delay` of virtual time. The final checks begin only after all such actions have run, so actions must not schedule
  /// further actions forever.
  virtual void after(std::chrono::milliseconds delay, std::function<void()> action) = 0;

  /// Sends a webhook request to one of the nodes, and retries with backoff, at most 20 times, until a node responds with 2xx. The
  /// simulation may also deliver the webhook late, twice or never. `make` is called for each attempt, so it can sign the request with the
  /// current time.
  virtual void send_webhook(std::function<http_request()> make) = 0;
  /// Sends one request to one of the nodes, as a customer's browser would. `then` receives the response, or nullopt if no node responds
  /// within 10 seconds.
  virtual void visit(http_request request, std::function<void(const std::optional<http_response>&)> then) = 0;

  /// Counts an occurrence of a scenario, such as "paid late", in simulation_report::cases. The report then shows whether the seeds have
  /// covered that scenario.
  virtual void count(const std::string& what) = 0;
};

}  // namespace crema::testing
