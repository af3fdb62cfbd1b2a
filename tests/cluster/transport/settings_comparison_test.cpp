// Nodes with different settings: who is rejected, and what is named.
#include "cluster/transport/settings_comparison.hpp"

#include "tests/cluster/transport/connected_node.hpp"

namespace crema::cluster::settings_comparison_test {

using Catch::Contains;
using strings = std::vector<std::string>;

namespace {

const shared_setting signs_in{"sign-in", {}, "required", "not required", openness::restricted},
    signs_nobody_in{"sign-in", {}, "not required", "not required"};
const shared_setting with_faults{"faults.enabled", {}, "true", "false", openness::opened};

transport_settings having(std::vector<shared_setting> shared, strings allow_open = {}) {
  auto s = in_plain_text();
  s.shared = std::move(shared);
  s.allow_open = std::move(allow_open);
  return s;
}

bool is_rejected(const connected_node& n) {
  return eventually([&] { return !n.on.rejected().of_this_node.empty(); });
}

// Uptimes are compared in milliseconds.
void let_time_pass() {
  const auto until = std::chrono::steady_clock::now() + 2ms;
  eventually([&] { return std::chrono::steady_clock::now() > until; });
}

}  // namespace

TEST_CASE("settings comparison: each opening is named, and cluster.allowOpen allows only those that it names") {
  const auto objection = [](strings allowed) {
    return check_openness(having({signs_nobody_in, with_faults}, std::move(allowed)), {signs_in}, "on n2").value_or("none");
  };
  CHECK_THAT(objection({}), Contains("sign-in is not required here, but required on n2; faults.enabled is true here, but false on n2") &&
                                Catch::EndsWith("cluster.allowOpen=sign-in,faults.enabled"));
  CHECK_THAT(objection({"faults.enabled"}), Catch::EndsWith("cluster.allowOpen=sign-in"));
  CHECK(objection({"faults.enabled", "sign-in"}) == "none");
  CHECK_FALSE(check_openness(having({signs_in}), {with_faults}, "on n2"));
  const shared_setting no_token{"token", {}, "not set", "not set"}, needs_no_token{"token", {}, "not set", "not set", openness::restricted};
  CHECK_FALSE(check_openness(having({signs_nobody_in, no_token}, {"sign-in"}), {signs_in, needs_no_token}, "on n2"));
}

TEST_CASE("settings comparison: what only another version knows is no difference, but a grant that it adds is one") {
  const shared_setting newer{"shop.tax", {}, "9", "0"}, removed{"grants", "a", "no", "yes", openness::restricted},
      added{"grants", "b", "yes", "no", openness::opened};
  CHECK(differences({signs_in}, "on n1", {signs_in, newer, removed, added}, "on n2") == strings{"grants (b) is no on n1, but yes on n2."});
  CHECK_FALSE(check_openness(having({signs_in}), {signs_in, newer, removed}, "on n2"));
}

TEST_CASE("transport: a node that is more open is rejected, whichever starts first and whichever dials") {
  const bool open_starts_first = GENERATE(true, false), open_dials = GENERATE(true, false);
  std::optional<connected_node> open;
  if (open_starts_first) open.emplace("open", having({signs_nobody_in}));
  let_time_pass();
  connected_node strict("strict", having({signs_in}));
  if (!open_starts_first) open.emplace("open", having({signs_nobody_in}));
  open->on.set_cluster(7);
  auto &from = open_dials ? *open : strict, &to = open_dials ? strict : *open;
  from.dial(to.owner.node, to.on.address());
  CHECK(from.fails(to.owner.node, "sign-in is not required here, but required on strict"));
  CHECK(is_rejected(*open));
  CHECK(strict.on.rejected().of_this_node.empty());
  CHECK_FALSE(from.to(to.owner.node).up);
}

TEST_CASE("transport: open members stay when one node is restricted, but not before they have a cluster") {
  const bool has_cluster = GENERATE(true, false);
  connected_node n1("n1", having({signs_nobody_in})), n2("n2", having({signs_nobody_in}));
  n1.dial("n2", n2.on.address());
  REQUIRE(n1.up("n2"));
  CHECK(n1.to("n2").differences.empty());
  if (has_cluster) n1.on.set_cluster(7);
  let_time_pass();
  const connected_node n3("n3", having({signs_in}));
  n1.dial("n3", n3.on.address());
  if (!has_cluster) {
    CHECK(is_rejected(n1));
    return;
  }
  REQUIRE(n1.up("n3"));
  CHECK(n1.to("n3").differences == strings{"sign-in is not required on n1, but required on n3."});
}

TEST_CASE("transport: a node that starts after a restricted one is rejected, also if it meets an open one first") {
  connected_node n2("n2", having({signs_nobody_in})), n3("n3", having({signs_nobody_in}));
  n3.on.set_cluster(7);
  n3.dial("n2", n2.on.address());
  REQUIRE(n3.up("n2"));
  hello greeting{peer_protocol_version, "ours", "cafeteria", "n1", "n3"};
  greeting.settings = encode(announced_settings{3'600'000, {signs_in}});
  raw_connection n1(n3.on.address());
  n1.send({frame_kind::hello, 0, encode(greeting)});
  CHECK(n1.next().value().kind == frame_kind::rejected);
  CHECK(is_rejected(n3));
}

TEST_CASE("transport: a node that is open on purpose joins, and so does one that compares nothing") {
  connected_node strict("strict", having({signs_in})), open("open", having({signs_nobody_in}, {"sign-in"})), older("older");
  strict.dial("open", open.on.address());
  strict.dial("older", older.on.address());
  REQUIRE((strict.up("open") && strict.up("older")));
  CHECK(strict.to("open").differences == strings{"sign-in is required on strict, but not required on open."});
  CHECK(strict.to("older").differences.empty());
}

}  // namespace crema::cluster::settings_comparison_test
