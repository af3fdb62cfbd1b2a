#include "app/module/node_module.hpp"
#include "modules/guests/guest_access.hpp"

namespace crema::guests {

namespace {

class guests_module final : public node_module {
 public:
  void extend_api(http::server_settings& server, std::span<const system_declaration>) const override {
    const auto access = std::make_shared<guest_access>();
    server.anonymous = access;
    server.extensions.push_back(access);
  }
};

}  // namespace

std::unique_ptr<node_module> make_module() { return std::make_unique<guests_module>(); }

}  // namespace crema::guests
