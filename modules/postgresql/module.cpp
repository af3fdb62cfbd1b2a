#include "app/module/node_module.hpp"
#include "config/binder.hpp"
#include "modules/postgresql/postgresql_copy.hpp"

namespace crema::postgresql {

namespace {

bool is_postgresql_url(std::string_view s) { return s.empty() || options_in(std::string(s)); }

class postgresql_module final : public node_module {
 public:
  void bind_settings(const config::binder& bind, config::node_settings&, std::span<const system_declaration>) override {
    bind(settings_.url, "postgresql.url", config::text("a postgresql:// URL", is_postgresql_url),
         "PostgreSQL database to which all views and events are copied, such as "
         "postgresql://crema@db.example:5432/shop?sslmode=verify-full. "
         "If empty, nothing is copied.");
    bind(settings_.password, "postgresql.password", config::secret(), "Password for postgresql.url.");
    bind.constant(settings_.cached_bytes_max, "postgresql.cachedBytesMax");
    bind.require([](const config::values& v) -> std::optional<std::string> {
      const auto options = options_in(v.get_text("postgresql.url"));
      if (!options || !options->contains("password")) return std::nullopt;
      return "postgresql.url contains a password, which would be displayed: move the password to a file and set postgresql.passwordFile";
    });
  }

  void add_adapters(const system_declaration& system, actors::runtime_settings&, system_adapters& adapters,
                    const client_source&) const override {
    adapters.make_copy = [&system, settings = settings_](shard_position in) { return make_postgresql_copy(system, settings, in); };
  }

 private:
  copy_settings settings_;
};

}  // namespace

std::unique_ptr<node_module> make_module() { return std::make_unique<postgresql_module>(); }

}  // namespace crema::postgresql
