#include "app/module/node_module.hpp"
#include "config/settings.hpp"
#include "modules/devices/device_sessions.hpp"
#include "modules/devices/owner_link.hpp"

namespace crema::devices {

namespace {

class owner_link_task final : public module_task {
 public:
  owner_link_task(process_parts::system served, bool always) : served_(served), always_(always) {}

  void on_listening(const std::string& url) override {
    if (!url.empty()) printer_ = start_printing_owner_link(*served_.facade, *served_.settings, url, always_);
  }
  void on_draining() override { printer_ = {}; }

 private:
  const process_parts::system served_;
  const bool always_;
  std::jthread printer_;
};

class devices_module final : public node_module {
 public:
  void bind_settings(const config::binder& bind, config::node_settings& node, std::span<const system_declaration>) override {
    bind(is_enabled_, "security.devices", config::authenticating(config::boolean()),
         "Enables browser sign-in with one-time links. Only guests then have access without signing in. Until a manager has a device, the "
         "node prints a manager's sign-in link at every startup.");
    bind(always_prints_link_, "security.ownerLink", config::boolean(),
         "Always prints a manager's sign-in link at startup. Use it to recover access after losing all devices, then remove it.");
    bind.require([](const config::values& v) -> std::optional<std::string> {
      if (!v.get_bool("security.ownerLink") || v.get_bool("security.devices")) return std::nullopt;
      return "security.ownerLink is true, but security.devices is not: set both";
    });
    // The context "device" reads this value in used_when(), to know that it is in use.
    if (is_enabled_) node.runtime.system.emplace("security.devices", true);
  }

  void extend_api(http::server_settings& server, std::span<const system_declaration> systems) const override {
    if (!is_enabled_) return;
    if (systems.size() > 1)
      throw config::config_error(
          "security.devices is set, and devices belong to one system: name that system on the command line instead of --all");
    const auto sessions = std::make_shared<device_sessions>(devices_of(systems.front()));
    server.sessions = sessions;
    server.extensions.push_back(sessions);
  }

  std::unique_ptr<module_task> make_task(const process_parts& parts) const override {
    return is_enabled_ ? std::make_unique<owner_link_task>(parts.systems.front(), always_prints_link_) : nullptr;
  }

 private:
  bool is_enabled_ = false, always_prints_link_ = false;
};

}  // namespace

std::unique_ptr<node_module> make_module() { return std::make_unique<devices_module>(); }

}  // namespace crema::devices
