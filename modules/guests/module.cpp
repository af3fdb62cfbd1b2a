#include "app/module/node_module.hpp"
#include "config/settings.hpp"
#include "modules/guests/guest_access.hpp"

namespace crema::guests {

namespace {

class guests_module final : public node_module {
 public:
  void bind_settings(const config::binder& bind, config::node_settings&, std::span<const system_declaration>) override {
    bind(
        limits_.requests_per_s, "security.guestRatePerSecond", config::integer(0, 1000000),
        "Maximum requests per second from all guests at one address, with bursts of ten times as many. Excess requests are rejected (429). "
        "0 disables the limit.");
    bind(limits_.open_max, "security.guestInFlightMax", config::integer(0, 1000000),
         "Maximum number of concurrent requests and event streams from all guests at one address. Further requests are rejected (429). 0 "
         "disables the limit.");
  }

  void extend_api(http::server_settings& server, std::span<const system_declaration>) const override {
    const auto access = std::make_shared<guest_access>(limits_);
    server.anonymous = access;
    server.extensions.push_back(access);
  }

 private:
  guest_limits limits_;
};

}  // namespace

std::unique_ptr<node_module> make_module() { return std::make_unique<guests_module>(); }

}  // namespace crema::guests
