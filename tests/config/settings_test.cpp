// The list of settings against the members that they fill.
#include "config/settings.hpp"
#include <crema/system_builder.hpp>
#include "config/text_formats.hpp"

#include <algorithm>
#include <catch2/catch.hpp>

#include "tests/config/fixture.hpp"

namespace crema::config::settings_test {
namespace {

// Settings that other settings require, set in every case.
const std::vector<flag> company{{"notify.webhookUrl", "https://receiver.example", "--set"},
                                {"notify.smtp.from", "shop@example.com", "--set"},
                                {"trace.otlp.url", "https://collector.example", "--set"},
                                {"http.managementToken", "s3cret", "--set"},
                                {"http.certificateFile", "certificate.pem", "--set"},
                                {"security.issuer", "https://issuer.example", "--set"},
                                {"security.keysFile", "keys.json", "--set"},
                                {"cluster.node", "n1", "--set"},
                                {"cluster.shards", "3", "--set"},
                                {"cluster.join", "127.0.0.1:7001", "--set"},
                                {"cluster.contexts", "tab", "--set"},
                                {"payment.slow.maxMs", "2", "--set"},
                                {"tab.slow.maxMs", "2", "--set"},
                                {"pages.slow.maxMs", "2", "--set"}};

// A different valid value, close to the current one so that constraints between settings still hold.
std::string another_value(const declaration& d, const setting& present) {
  if (const auto* b = std::get_if<bool>(&present)) return *b ? "false" : "true";
  if (const auto* n = std::get_if<std::int64_t>(&present)) return std::to_string(*n < d.max ? *n + 1 : *n - 1);
  if (d.type == kind::choice) return d.choices.at(1);
  if (d.name == "cluster.allowOpen") return "sign-in";
  for (const std::string text : {"blue", "team=5", "10.0.0.1", "localhost:81", "https://other.example", "postgresql://db/shop",
                                 "Asia/Seoul", "KRW", "DE", "smtp://mail", "cafe@example.com"})
    if (!d.accepts || d.accepts(text)) return text;
  return {};
}

// Fills all members, and converts them back into settings.
registry written_back(const values& v) {
  registry r;
  auto n = settings_of(v, sample_system());
  module_list modules(detail::linked_modules());
  modules.bind_settings(binder(v), n, {});
  modules.bind_settings(binder(r), n, {});
  bind_settings(binder(r), n);
  bind_system(binder(r), sample_system(), {}, n);
  return r;
}

TEST_CASE("settings: given one that is changed, when the members are filled, then its own has the value and no other one has changed") {
  auto all = sample_settings();
  for (const auto& changed : all.all()) {
    sources from{{}, {{"CREMA_VARY_CONSTANTS", "yes"}}, company};
    if (changed.name == "security.keysUrl") from.flags.push_back({"security.keysFile", "", "--set"});  // the keys come from one of them
    if (changed.name == "security.ownerLink") from.flags.push_back({"security.devices", "true", "--set"});
    from.flags.push_back({changed.name, another_value(changed, load(all, from).get(changed.name)), "--set"});
    const auto v = load(all, from);
    CAPTURE(changed.name, value_text(v.get(changed.name)));
    REQUIRE(v.get(changed.name) != changed.default_value);
    const auto filled = written_back(v);
    const auto wrong =
        std::find_if(filled.all().begin(), filled.all().end(), [&](const auto& d) { return d.default_value != v.get(d.name); });
    CHECK((wrong == filled.all().end() ? "none" : wrong->name) == "none");
  }
}

TEST_CASE("settings: a password is detected anywhere in a database URL") {
  const auto set = [](const char* url) { load(sample_settings(), {{}, {}, {{"postgresql.url", url, "--set"}}}); };
  for (const auto* url :
       {"postgresql://crema:secret@db/shop", "postgresql://crema:se/cret@db/shop", "postgresql://db/shop?password=secret"})
    CHECK_THROWS_WITH(set(url), Catch::Contains("contains a password"));
  for (const auto* url : {"", "postgresql://", "postgresql://crema@db:5432/shop", "postgresql://[::1]:5432/shop"}) CHECK_NOTHROW(set(url));
}

TEST_CASE("settings: the settings of a shared bulkhead apply to both contexts") {
  auto system = sample_system();
  system.contexts[0].bulkhead = "payment";
  auto all = runtime_settings();
  add_system(all, system, "inn.");
  const auto v = load(all, {{}, {}, {{"inn.payment.bulkhead.callTimeoutMs", "610", "--set"}, {"inn.tab.slow.maxMs", "7", "--set"}}});
  const auto contexts = settings_of(v, system, "inn.").runtime.contexts;
  CHECK(contexts.at("tab").bulkhead.call_timeout == std::chrono::milliseconds(610));
  CHECK(contexts.at("payment").bulkhead.call_timeout == std::chrono::milliseconds(610));
  CHECK(contexts.at("tab").slow_max == std::chrono::milliseconds(7));
  CHECK(contexts.at("payment").slow_max == std::chrono::milliseconds(0));
}

TEST_CASE("settings: an external service has its own settings with its own defaults, also under a system prefix") {
  system_builder b("bar");
  b.setting({"payment.provider", std::string("none"), "Who takes the money.", 0, 0, {"none", "till"}});
  b.external("till", "https://till.example")
      .secret("apiKey", "The key.")
      .rate_limit(80)
      .used_when([](const system_settings& s) { return s.contains("notify.adapter"); })
      .checks_settings(
          [](const system_settings& s) { return s.at("payment.provider") == setting_value("none") ? "payment.provider is none" : ""; })
      .call<notification>([](const auto&, const auto&) { return http_request(); },
                          [](const auto&, const auto&, const auto&) { return call_result::succeeded(); });
  const auto system = std::move(b).build();
  const auto with = [&](std::vector<flag> flags) {
    const auto v = load(settings_with_modules(system, "bar."), {{}, {}, std::move(flags)});
    auto filled = settings_of(v, system, "bar.");
    module_list modules(detail::linked_modules());
    modules.bind_settings(binder(v), filled, {&system, 1});
    system_adapters adapters;
    for (const auto& m : modules) m->add_adapters(system, filled.runtime, adapters, {});
    check_services(system, filled.runtime.system, "bar.");
    return filled;
  };

  const auto n = with({{"bar.till.apiKeyFile", "/nowhere", "--set"}, {"bar.till.bulkhead.maxQueued", "7", "--set"}});
  CHECK(n.endpoints.at("till").url == "https://till.example");
  CHECK(n.endpoints.at("till").secret_files.at("apiKey") == "/nowhere");
  CHECK(n.runtime.contexts.at("till").bulkhead.queued_max == 7);
  CHECK(n.runtime.contexts.at("till").bulkhead.call_timeout == actors::service_bulkhead.call_timeout);
  CHECK(n.runtime.contexts.at("till").service.rate_per_second == 80);
  CHECK(n.runtime.notification_service.empty());

  CHECK(with({{"notify.adapter", "till", "--set"}, {"bar.payment.provider", "till", "--set"}}).runtime.notification_service == "till");
  CHECK_THROWS_WITH(with({{"notify.adapter", "till", "--set"}}), "bar.payment.provider is none");
  CHECK_THROWS_WITH(with({{"bar.payment.provider", "cash", "--set"}}), Catch::Matchers::EndsWith("must be one of none, till"));
  CHECK_THROWS_WITH(with({{"bar.till.apiKey", "sk_1", "--set"}}),
                    "--set: bar.till.apiKey is not a setting; the nearest is bar.till.apiKeyFile");
  CHECK_THROWS_AS(with({{"bar.till.url", "https://till.example/?key=1", "--set"}}), config_error);
}

TEST_CASE("settings: given a duration, when it is bound, then the setting counts it in its own unit") {
  std::chrono::milliseconds kept{7200000};
  registry r;
  const binder declare(r);
  declare(kept, "a.keptHours", integer(1, 10, "hours"), "How long.");
  CHECK(std::get<std::int64_t>(r.find("a.keptHours")->default_value) == 2);
  const auto v = load(r, {{}, {}, {{"a.keptHours", "3", "--set"}}});
  const binder fill(v);
  fill(kept, "a.keptHours", integer(1, 10, "hours"), "How long.");
  CHECK(kept == std::chrono::hours(3));
  CHECK_THROWS_AS(declare(kept, "a.kept", integer(1, 10), "How long."), std::logic_error);
}

TEST_CASE("settings: given two members of one setting, when their defaults differ, then that is a bug") {
  int one = 1, same = 1, other = 2;
  registry r;
  const binder bind(r);
  bind(one, "a.b", integer(0, 2), "One.");
  CHECK_NOTHROW(bind.also(same, "a.b"));
  CHECK_THROWS_AS(bind.also(other, "a.b"), std::logic_error);
}

TEST_CASE("settings: a microservice has one shard by default") {
  const auto all = sample_settings();
  const auto v = load(all, {});
  for (const shard_id microservices : {2U, 63U}) CHECK(shards_of_microservice(v, microservices) == 1);
}

}  // namespace
}  // namespace crema::config::settings_test
