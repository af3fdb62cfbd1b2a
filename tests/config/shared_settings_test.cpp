// What a node tells the other nodes of its settings.
#include "config/shared_settings.hpp"

#include <catch2/catch.hpp>

#include "core/declaration/permissions.hpp"
#include "tests/config/fixture.hpp"
#include "tests/http/fake_facade.hpp"

namespace crema::config::shared_settings_test {

using cluster::openness;
using changes = std::map<std::string, std::pair<std::string, openness>>;

namespace {

changes changed_by(const std::vector<std::pair<std::string, std::string>>& set, const system_declaration& declared = {},
                   const system_declaration& served = {}) {
  sources from;
  for (const auto& [name, text] : set) from.flags.push_back({name, text, "--set"});
  changes all;
  for (const auto& s : shared_settings_of(load(sample_settings(), from), declared, served))
    if (s.value != s.default_value) all[s.detail.empty() ? s.name : s.detail] = {s.value, s.access};
  return all;
}

}  // namespace

TEST_CASE("shared settings: those that decide an answer are listed, without secrets and paths") {
  CHECK(changed_by({{"data.directory", "/srv"}, {"log.level", "debug"}}).empty());
  CHECK(changed_by({{"security.keysFile", "/etc/keys.json"},
                    {"http.managementToken", "s3cret"},
                    {"faults.enabled", "true"},
                    {"security.staffRoles", "waiter,cook"},
                    {"bar.cups", "4"}}) == changes{{"sign-in", {"required", openness::restricted}},
                                                   {"security.keysFile", {"set", openness::by_default}},
                                                   {"http.managementToken", {"set", openness::restricted}},
                                                   {"faults.enabled", {"true", openness::opened}},
                                                   {"security.staffRoles", {"'cook,waiter'", openness::by_default}},
                                                   {"bar.cups", {"4", openness::by_default}}});
  CHECK(changed_by({{"security.devices", "true"}}).contains("sign-in"));
}

TEST_CASE("shared settings: security.insecure opens only a node without sign-in") {
  CHECK(changed_by({{"security.insecure", "true"}}).at("security.insecure").second == openness::opened);
  CHECK(changed_by({{"security.insecure", "true"}, {"security.devices", "true"}}).at("security.insecure").second == openness::by_default);
}

TEST_CASE("shared settings: a permissions file opens by the grants that it adds, and not by those that it narrows") {
  auto declared = fake::make_system(), served = fake::make_system();
  set_permissions(declared, R"({"cups": [{"role": "customer", "may": ["read"]}]})");
  set_permissions(served, R"({"cups": [{"role": "customer", "own": "phoneNumber", "may": ["read"]}, {"role": "cook", "may": ["read"]}]})");
  CHECK(changed_by({}, declared, served) ==
        changes{{"customer may read cups", {"not granted", openness::restricted}}, {"cook may read cups", {"granted", openness::opened}}});
}

TEST_CASE("shared settings: cluster.allowOpen names only what can open a node") {
  CHECK_NOTHROW(changed_by({{"cluster.allowOpen", "sign-in,faults.enabled,security.permissionsFile"}}));
  CHECK_THROWS_WITH(changed_by({{"cluster.allowOpen", "node.timeZone"}}), Catch::Contains("may name only these settings: sign-in,"));
}

}  // namespace crema::config::shared_settings_test
