#include <algorithm>
#include <map>

#include "app/module/node_module.hpp"
#include "config/binder.hpp"
#include "core/declaration/microservices.hpp"
#include "modules/postgresql/connection.hpp"
#include "modules/postgresql/postgresql_copy.hpp"

namespace crema::postgresql {

namespace {

bool is_postgresql_url(std::string_view s) { return s.empty() || options_in(std::string(s)); }

void bind_database(const config::binder& bind, const std::string& section, copy_settings& to, const std::string& meaning) {
  bind(to.url, section + ".url", config::text("a postgresql:// URL", is_postgresql_url), meaning);
  bind(to.password, section + ".password", config::secret(), "Password for " + section + ".url.");
  bind.require([section](const config::values& v) -> std::optional<std::string> {
    const auto options = options_in(v.get_text(section + ".url"));
    // libpq reads a password with a slash as a port, and the rest up to the real host as a part of the database's name.
    const auto has_password = [](const auto& o) {
      return o.first == "password" || (o.first == "dbname" && o.second.find('@') != std::string::npos);
    };
    if (!options || std::ranges::none_of(*options, has_password)) return std::nullopt;
    return section + ".url contains a password, which would be displayed: move the password to a file and set " + section + ".passwordFile";
  });
}

class postgresql_module final : public node_module {
 public:
  void bind_settings(const config::binder& bind, config::node_settings&, std::span<const system_declaration> systems) override {
    bind_database(bind, "postgresql", settings_,
                  "PostgreSQL database to which all aggregates, views and events are copied, such as "
                  "postgresql://crema@db.example:5432/shop?sslmode=verify-full. If empty, nothing is copied.");
    bind.constant(settings_.cached_bytes_max, "postgresql.cachedBytesMax");
    of_microservices_.clear();
    for (const auto& system : systems)
      for (const auto& c : system.contexts)
        if (!c.service && !c.is_removed && !of_microservices_.contains(c.name) && bind.can_bind(c.name + ".postgresql.url"))
          bind_database(bind, c.name + ".postgresql", of_microservices_[c.name],
                        "PostgreSQL database of the microservice " + c.name + ", in place of postgresql.url.");
  }

  void add_adapters(const system_declaration& system, actors::runtime_settings&, system_adapters& adapters,
                    const client_source&) const override {
    std::vector by_microservice(system.microservices.size(), settings_);
    for (const auto& [name, own] : of_microservices_) {
      if (own.url.empty()) continue;
      const auto is_named = [&, &wanted = name](const auto& contexts) { return system.contexts[contexts.front()].name == wanted; };
      const auto found = std::ranges::find_if(system.microservices, is_named);
      if (found == system.microservices.end())
        throw config::config_error(name + ".postgresql.url is set, but this system has no microservice '" + name +
                                   "'; set postgresql.url, or launch it with --services");
      by_microservice[static_cast<std::size_t>(found - system.microservices.begin())] = {own.url, own.password, settings_.cached_bytes_max};
    }
    adapters.make_copy = [&system, by_microservice, settings = settings_](shard_position in) {
      const auto own = microservice_of(system, in);
      auto chosen = own ? by_microservice[*own] : settings;
      for (shard_id shard = 0; shard < in.shards; ++shard)
        if (const auto other = microservice_of(system, {shard, in.shards}); other && by_microservice[*other].url != chosen.url)
          chosen.elsewhere.push_back(shard);
      return make_postgresql_copy(system, chosen, in);
    };
  }

 private:
  copy_settings settings_;
  std::map<std::string, copy_settings> of_microservices_;  // by the name of each context that could name a microservice
};

}  // namespace

std::unique_ptr<node_module> make_module() { return std::make_unique<postgresql_module>(); }

}  // namespace crema::postgresql
