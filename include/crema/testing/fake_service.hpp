// An external service in a simulation. Implement only its normal behavior: a state, and a function from request to response. The simulation
// adds the faults. It loses and delays requests, responses and webhooks, and stops the service for days.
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
  /// How the service recognizes a repeated request. The simulation does that for it: handle() sees a key once, and its response is
  /// replayed.
  struct idempotency_keys {
    /// From the first request with a key. A request that comes later is carried out again, and fails the simulation.
    std::chrono::milliseconds lifetime{};
    std::string header = "Idempotency-Key";
    /// The response to a repetition while the first request is still running.
    http_response while_running{409};
    /// Sometimes this is stored as the key's response. The request may be executed anyway, up to two minutes later.
    http_response internal_error{500};
  };

  virtual ~fake_service() = default;

  /// Carries out a request, which has the headers of authorized_by(). An exception fails the simulation.
  virtual http_response handle(const http_request& request) = 0;
  /// Called at the start of each quiet day. Use it for daily manual tasks.
  virtual void begin_quiet_day() {}
  /// Called at the end of each quiet day, when the system is idle. It may throw, as check() does.
  virtual void end_quiet_day(const system_data& /*now*/) const {}
  /// Compares the service's state with the system's at the end of a run, and throws if they disagree, for example by expect().
  virtual void check(const system_data& /*end*/) const {}

  // The constructor sets these.
  service_secrets secrets;               ///< passed to the nodes: each secret that the service declares
  std::optional<idempotency_keys> keys;  ///< nullopt: requests are not deduplicated
  int quiet_days = 0;                    ///< fault-free days before check(), so that a schedule can repair losses
};

}  // namespace crema::testing
