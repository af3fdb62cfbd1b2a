#include <catch2/catch.hpp>

#include <crema/sender.hpp>
#include "tests/config/fixture.hpp"
#include "tests/support/systems.hpp"

namespace crema::config::modules_test {

TEST_CASE("modules: a program without them has none of their settings") {
  const auto without = runtime_settings(), with = sample_settings();
  for (const auto* name :
       {"security.devices", "kafka.listen", "kafka.aliases", "notify.adapter", "trace.otlp.url", "phone.country", "postgresql.url"}) {
    CAPTURE(name);
    CHECK((without.find(name) == nullptr && with.find(name) != nullptr));
  }
}

TEST_CASE("modules: a system is rejected with the names of those that the program lacks") {
  auto system = find_system("cafeteria");
  system.views.front().resource.grants.push_back({anonymous_role, {}, {"read"}});
  auto linked = detail::linked_modules();
  CHECK_NOTHROW(module_list(linked).require_for(system));
  linked.clear();
  CHECK_THROWS_WITH(module_list(linked).require_for(system), Catch::Contains("MODULES guests kakaotalk notifications phone_numbers)"));
}

TEST_CASE("modules: their listeners need protection, and their sign-in counts as such") {
  std::vector<flag> flags{{"kafka.listen", "10.0.0.1:9092", "--set"}, {"http.certificateFile", "certificate.pem", "--set"}};
  CHECK_THROWS_WITH(load(sample_settings(), {{}, {}, flags}), Catch::Contains("not a loopback address, and security.keysFile"));
  flags.push_back({"security.devices", "true", "--set"});
  CHECK_NOTHROW(load(sample_settings(), {{}, {}, flags}));
}

TEST_CASE("modules: devices need one system that declares them") {
  const auto v = load(sample_settings(), {{}, {}, {{"security.devices", "true", "--set"}}});
  const auto start = [&](const std::vector<system_declaration>& systems) {
    node_settings node;
    module_list modules(detail::linked_modules());
    modules.bind_settings(binder(v), node, systems);
    for (const auto& m : modules) m->extend_api(node.http, systems);
  };
  CHECK_THROWS_WITH(start(shipped_catalog().select("hotel")), Catch::Contains("'hotel' declares no devices"));
  CHECK_THROWS_WITH(start(shipped_catalog().select("")), Catch::Contains("instead of --all"));
}

}  // namespace crema::config::modules_test
