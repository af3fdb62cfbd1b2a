// Simulates the external services of a run, and the network between those services and the nodes. The test's fake services behave
// correctly, and this class adds the faults. It also checks what only a service can observe: all attempts with one idempotency key have the
// same bytes, and no attempt arrives after the service has forgotten the key.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <crema/testing/fake_service.hpp>
#include "core/ports/service_transport.hpp"
#include "testkit/sim/action_queue.hpp"
#include "testkit/sim/canary.hpp"
#include "testkit/sim/fault.hpp"
#include "testkit/sim/sent_request.hpp"
#include "testkit/sim/transport.hpp"
#include "testkit/sim/workload.hpp"

namespace crema::sim {

class external_world final : public testing::service_environment {
 public:
  enum class reach : std::uint8_t {
    up,
    silent,  ///< services execute requests, but no response arrives
    down,    ///< services refuse connections
  };

  /// Creates a fake for each service that is in use with `settings`. `elapsed_ms` returns the virtual time since the run began.
  external_world(const workload& s, const system_declaration& system, const system_settings& settings, std::uint64_t seed,
                 std::optional<canary> broken, std::function<std::int64_t()> elapsed_ms, violations& found);

  bool has_services() const noexcept { return !services_.empty(); }
  /// The secrets of each fake, by the service's name.
  std::map<std::string, service_secrets> secrets() const;
  /// Returns the transport through which `node` sends its calls. The node must outlive the transport.
  std::shared_ptr<service_transport> transport_of(testing::virtual_node& node, shard_id shard);
  /// Implements the deliberate bug call_before_commit: each call is also sent as soon as its request is built, before its record commits.
  void send_when_recorded(system_declaration& system);

  /// Runs the actions that are due. Each webhook or browser request goes to a random node from `facades`.
  void take_step(const std::function<std::vector<transport*>()>& facades);
  /// Returns nullopt if no action is scheduled.
  std::optional<std::chrono::milliseconds> until_next() const { return action_queue_.until_next(); }
  bool waits_for_a_node() const noexcept { return !visits_.empty(); }
  /// The due time of the last action that a fake has scheduled, in milliseconds since the run began.
  std::int64_t planned_until_ms() const noexcept { return planned_until_ms_; }

  /// Activates a service fault. From now on, the fault affects a random share of the requests or webhooks.
  void begin(const fault& f) { one_in_[f.kind] = 2 + f.pick % 6; }
  void end_faults() { one_in_.clear(); }
  void set_reach(reach now) noexcept { reach_ = now; }
  /// The longest time for which any service remembers an idempotency key. One day if no service supports such keys.
  std::chrono::milliseconds key_lifetime() const;
  int quiet_days() const;
  void begin_quiet_day();
  void end_quiet_day(const testing::system_data& now) const { run_checks(&testing::fake_service::end_quiet_day, now); }

  /// Call this after a restore. The restore may have lost the records of earlier calls, so those calls are no longer checked.
  void on_restore();
  bool has_seen_restore() const { return cases_.contains("restored"); }

  /// Runs the fakes' own checks.
  void check(const testing::system_data& end) const { run_checks(&testing::fake_service::check, end); }
  const std::vector<sent_request>& sent() const noexcept { return sent_; }
  /// One line for each request that a service executed, for each fault and for each webhook.
  const std::vector<std::string>& transcript() const noexcept { return transcript_; }
  const std::map<std::string, std::uint64_t>& cases() const noexcept { return cases_; }

  // service_environment
  timestamp now() const override;
  std::uint64_t below(std::uint64_t n) override { return random_.below(n); }
  void after(std::chrono::milliseconds delay, std::function<void()> action) override;
  void send_webhook(std::function<http_request()> make) override;
  void visit(http_request request, std::function<void(const std::optional<http_response>&)> then) override;
  void count(const std::string& what) override { ++cases_[what]; }

 private:
  struct known_key {
    http_request request;
    std::int64_t forgotten_at_ms = 0;
    std::optional<http_response> response = {};  // nullopt while the service is still executing the request
    bool is_from_before_restore = false;
  };
  struct service {
    const context_declaration* declared = nullptr;
    std::unique_ptr<testing::fake_service> fake;
    std::map<std::string, known_key> keys = {};
  };
  // One attempt of a call or a lookup.
  struct attempt {
    service* to = nullptr;
    http_request request;
    std::function<void(exchange_report)> done;  // empty once the attempt has ended
    action_queue::entry time_out = {};
  };
  using attempt_ptr = std::shared_ptr<attempt>;
  // An HTTP request that a service or a browser sends to a node, such as a webhook.
  struct visitor {
    std::function<http_request()> make;
    std::function<void(const std::optional<http_response>&)> then;
    exchange_ptr x = {};  // null until the request is sent
    std::int64_t gives_up_at_ms = 0;
  };
  class node_transport;

  void send(sent_request what, std::chrono::milliseconds time_limit, std::function<void(exchange_report)> done);
  void break_request(attempt& a);
  void arrive(const attempt_ptr& a);
  void arrive_with_key(const attempt_ptr& a, const std::string& key);
  http_response execute_action(service& s, http_request request);
  void respond(const attempt_ptr& a, http_response response);
  void end_soon(const attempt_ptr& a, exchange_report report);
  void end(attempt& a, exchange_report report);
  void deliver_webhook(const std::function<http_request()>& make, std::chrono::milliseconds delay, int tries);

  void run_checks(void (testing::fake_service::*which)(const testing::system_data&) const, const testing::system_data& data) const;
  bool fires(fault_kind kind);
  std::chrono::milliseconds up_to(std::chrono::milliseconds longest);
  std::chrono::milliseconds latency() { return up_to(std::chrono::milliseconds(4)); }
  void note(const std::string& line);
  void note(const attempt& a, const std::string& what);

  const std::optional<canary> broken_;
  violations& found_;
  testing::rng random_;
  action_queue action_queue_;
  std::map<std::uint16_t, service> services_;  // by context
  std::vector<visitor> visits_;
  std::map<fault_kind, std::uint64_t> one_in_;
  reach reach_ = reach::up;
  std::int64_t planned_until_ms_ = 0;
  std::vector<sent_request> sent_;
  std::vector<std::string> transcript_;
  std::map<std::string, std::uint64_t> cases_;
};

}  // namespace crema::sim
