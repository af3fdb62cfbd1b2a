// The base class of a fake external service in a simulation. Implement only the normal behavior of the service: its state, and a function
// from request to response. The simulation adds the faults: it loses and delays requests, responses and webhooks, and makes the service
// unavailable for days.
//
//   struct fake_carrier : fake_service {
//     explicit fake_carrier(service_environment&) { keys = idempotency_keys{24h}; }
//     http_response handle(const http_request& r) override { return {201, {}, std::to_string(++bookings[r.body])}; }
//     void check(const system_data&) const override { for (const auto& [parcel, n] : bookings) expect(n == 1, parcel); }
//     std::map<std::string, int> bookings;
//   };
//   simulation(parcels).service<fake_carrier>("carrier").run();
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include <crema/external/service_declaration.hpp>
#include <crema/testing/service_environment.hpp>
#include <crema/testing/system_data.hpp>

namespace crema::testing {

class fake_service {
 public:
  /// Describes how the service deduplicates requests by their idempotency key. The simulation implements the deduplication: handle()
  /// receives only the first request with a key, and repeated requests get the stored response.
  struct idempotency_keys {
    /// How long the service remembers a key, counted from the first request with that key. A request that is repeated after this time is
    /// executed again, which fails the simulation.
    std::chrono::milliseconds lifetime{};
    std::string header = "Idempotency-Key";
    /// The response to a repeated request while the first request is still being executed.
    http_response while_running{409};
    /// The error response with which the simulation sometimes answers a request. The response is stored, so repeated requests with the same
    /// idempotency key get the same error. As with a real service, the error does not prove that nothing happened: the request may still be
    /// executed, up to two minutes later.
    http_response internal_error{500};
    /// The response to a request that differs from the first request with its key. Only a step that a restore repeats may send one.
    http_response other_request{422};
  };

  virtual ~fake_service() = default;

  /// Executes a request and returns the response. The request includes the headers of service_builder::authorized_by(). An exception fails
  /// the simulation.
  virtual http_response handle(const http_request& request) = 0;
  /// Called at the start of each simulated day without faults (see `quiet_days`). Use it to simulate tasks that a person would do daily.
  virtual void begin_quiet_day() {}
  /// Called at the end of each simulated day without faults, when the system is idle. It may throw to fail the simulation.
  virtual void end_quiet_day(const system_data& /*now*/) const {}
  /// Called at the end of a run. Compare the state of the service with the system's data here, and throw if they disagree, for example with
  /// expect().
  virtual void check(const system_data& /*end*/) const {}

  // The constructor of the derived class sets the following members.
  service_secrets secrets;               ///< a value for each secret that the service declares; the nodes receive these values
  std::optional<idempotency_keys> keys;  ///< if nullopt, the service does not deduplicate requests
  /// The number of days without faults that pass before check() is called. They give the system's schedules time to repair the effects of
  /// lost messages.
  int quiet_days = 0;
};

}  // namespace crema::testing
