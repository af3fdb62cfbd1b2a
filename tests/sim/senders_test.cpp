// Honest customers and a manager order beside a customer whose input makes the payment's rule throw, and beside one who floods.
// A failure counts against its sender only if no stored data can have caused it.
#include <catch2/catch.hpp>
#include <map>
#include <stdexcept>

#include "actors/supervision/services.hpp"
#include "core/base/process/sender_quarantine.hpp"
#include "core/declaration/microservices.hpp"
#include "core/values/nested.hpp"
#include "testkit/seeds.hpp"
#include "testkit/sim/request_record.hpp"
#include "testkit/sim/sites/site.hpp"
#include "testkit/sim/tokens.hpp"
#include "tests/sim/workloads.hpp"

namespace crema::sim::senders_test {

enum class layout : std::uint8_t { one_node, shards, cluster, microservices };

constexpr std::int64_t poisonous_amount = 666, patience_ms = 8000;
constexpr int manager = 0, poisoner = 1, flooder = 2, first_honest = 3, honest_count = 5;

// The context whose rule throws for every command, once it has its participants' replies.
std::string_view broken_context;

result<outcome> run_buggy_rule(const actors::rule_call& call) {
  bool is_poisonous = false;
  for_each_value(call.command, [&](const field_place& at, const scalar& s) {
    is_poisonous = is_poisonous || (at.field.name == "amt" && s == scalar(poisonous_amount));
  });
  if (is_poisonous && call.context.name == "payment") throw std::runtime_error("a bug");
  auto decided = call.context.handler_of(call.command.type())->decide(call.state.data(), call.command.data(), call.inputs);
  if (call.context.name == broken_context && decided && decided->asks.empty()) throw std::runtime_error("another bug");
  return decided;
}

// The payments of one shard serve 40 orders a second.
class shop {
 public:
  shop(layout l, std::uint64_t seed) : system_(workload_of("cafeteria").declare()), random_(seed) {
    if (l == layout::microservices) split_into_microservices(system_, {});
    site_plan plan;
    plan.declare = [this] { return system_; };
    plan.actors.seed = plan.disk_seed = plan.transport_seed = seed;
    for (const auto& setting : system_.settings) plan.actors.system[setting.name] = setting.default_value;
    plan.actors.contexts["payment"] = {{.concurrent_max = 2, .queued_max = 20}, {}, actors::milliseconds(40), actors::milliseconds(60)};
    plan.actors.run_rule = run_buggy_rule;
    plan.server.tokens = required_tokens();
    plan.commit_one_in = 8;
    plan.transport_of = [](testing::virtual_node&, shard_id) { return nullptr; };
    site_ = l == layout::microservices ? make_cluster(plan, 0, total_shards(system_, 1), random_, found_)
            : l == layout::cluster     ? make_cluster(plan, 3, 1, random_, found_)
                                       : make_one_node(plan, false, l == layout::shards ? 2 : 1, random_, found_);
    await_idle();
  }
  ~shop() {
    broken_context = {};
    auto& senders = crema::process::sender_quarantine::of_process();
    for (const auto& r : senders.rejections(senders.steady_ms())) senders.lift({r.sender}, senders.steady_ms());
  }

  /// Waits for the response, and for the order's messages. Returns the status.
  unsigned order(const std::string& customer, const std::string& phone) {
    auto& door = *site_->facades().front();
    door.rejects_senders = true;
    const auto x = door.send(order_of(token_for({"customer"}, {{"sub", customer}, {"phoneNumber", phone}}), phone, 1000, ++orders_));
    for (auto left_ms = patience_ms; !x->answer; pass_ms(50)) REQUIRE((left_ms -= 50) > 0);
    await_idle();
    return x->answer->status;
  }

  /// Returns how often each sender has got each status.
  std::map<int, std::map<unsigned, int>> offer_load(int load_ms) {
    auto& door = *site_->facades().at(random_.below(site_->facades().size()));
    door.rejects_senders = true;
    std::vector<std::pair<int, exchange_ptr>> sent;
    for (std::int64_t at_ms = 0; at_ms < load_ms; at_ms += 5) {
      const auto honest = first_honest + static_cast<int>(at_ms / 200 % honest_count);  // each orders once a second
      for (const auto& [sender, period_ms] : {std::pair(flooder, 5), {poisoner, 50}, {honest, 200}, {manager, 500}})
        if (at_ms % period_ms == 0) sent.emplace_back(sender, door.send(order_of(sender, sent.size() + 1)));
      pass_ms(5);
    }
    const auto is_answered = [](const auto& one) { return one.second->answer.has_value(); };
    const auto await_answers = [&] {
      for (auto left_ms = patience_ms; !std::ranges::all_of(sent, is_answered); pass_ms(50)) REQUIRE((left_ms -= 50) > 0);
    };
    await_answers();
    sent.emplace_back(poisoner, door.send(order_of(poisoner, sent.size() + 1)));  // only now are all her failures known
    await_answers();
    CHECK(found_.none());
    std::map<int, std::map<unsigned, int>> statuses;
    for (const auto& [sender, x] : sent) {
      ++statuses[std::min(sender, first_honest)][x->answer->status];
      if (sender >= first_honest && x->answer->status != 201) UNSCOPED_INFO(x->answer->body);
    }
    return statuses;
  }

  bool has_opened_a_circuit() {
    return std::ranges::any_of(site_->running_shards(), [](auto* n) {
      return std::ranges::any_of(n->shared().contexts, [](const auto& c) { return c.bulkhead.opening.get().has_value(); });
    });
  }

 private:
  void await_idle() {
    for (const auto end_ms = site_->now_ms() + 20'000; site_->works() || !site_->why_not_converged().empty();) {
      if (site_->now_ms() >= end_ms) FAIL("the system does not become idle: " << site_->why_not_converged());
      site_->take_step(std::chrono::milliseconds(1));
    }
  }

  static std::string order_of(int sender, std::size_t number) {
    const auto phone = "0101111000" + std::to_string(sender);
    const auto& token = sender == manager ? staff_token() : token_for({"customer"}, {{"phoneNumber", phone}});
    return order_of(token, phone, sender == poisoner ? poisonous_amount : 1000, number);
  }
  static std::string order_of(const std::string& token, const std::string& phone, std::int64_t amount, std::size_t number) {
    request_record a;
    a.number = number;
    a.verb = http::method::post;
    a.path = "/orders";
    a.body = {{"phoneNumber", phone}, {"productName", "coffee"}, {"qty", 1}, {"amt", amount}};
    a.token = token;
    return a.bytes();
  }

  void pass_ms(std::int64_t ms) {
    for (const auto end_ms = site_->now_ms() + ms; site_->now_ms() < end_ms;) site_->take_step(std::chrono::milliseconds(1));
  }

  system_declaration system_;
  testing::rng random_;
  violations found_;
  std::size_t orders_ = 0;
  std::unique_ptr<site> site_;
};

TEST_CASE("senders: beside one whose requests throw and one who floods, every honest order succeeds") {
  const auto l = GENERATE(layout::one_node, layout::shards, layout::cluster, layout::microservices);
  const auto seed = GENERATE(range(testing::seeds(1).first, testing::seeds(1).second + 1));
  shop s(l, seed);
  const int load_ms = l == layout::one_node ? 12'000 : 3000;  // a lasting flood shrinks the queue to one place
  auto statuses = s.offer_load(load_ms);
  CAPTURE(l, seed, nlohmann::json(statuses).dump());
  CHECK(statuses[first_honest] == std::map<unsigned, int>{{201, load_ms / 200}});
  CHECK(statuses[manager] == std::map<unsigned, int>{{201, load_ms / 500}});
  CHECK((statuses[poisoner][429] > 0 && statuses[poisoner][201] == 0));
  CHECK((statuses[flooder][503] > 0 && statuses[flooder][201] > 0));
  CHECK_FALSE(s.has_opened_a_circuit());
}

// A payment asks the sale of its phone number, which exists from the first order on. The order and the drink depend on that reply.
TEST_CASE("senders: a failure counts against its sender only if no stored data were used, also after a reply or a message") {
  const auto l = GENERATE(layout::one_node, layout::microservices);
  const std::string context = GENERATE("sale", "order", "drink");
  CAPTURE(l, context);
  shop s(l, 1);
  const auto suffix = context + std::to_string(static_cast<int>(l));
  REQUIRE(s.order("eve", "01022220000") == 201);
  const unsigned failed = context == "drink" ? 201 : 500;
  // A transaction that runs again may meet its own earlier steps, which look like stored data. So a few failures may not count.
  const auto status_after_failures = [&](const std::string& customer, const auto& phone_of) {
    broken_context = context;
    constexpr auto failures_max = 2 * crema::process::sender_quarantine::exceptions_max;
    for (std::size_t i = 0; i < failures_max; ++i)
      if (const auto status = s.order(customer, phone_of(i)); status != failed) return status;
    broken_context = {};
    return s.order(customer, phone_of(failures_max));
  };
  CHECK(status_after_failures("kim of " + suffix, [](std::size_t) { return "01022220000"; }) == 201);
  CHECK(status_after_failures("ann of " + suffix, [](std::size_t i) { return "010333300" + std::to_string(10 + i); }) == 429);
}

}  // namespace crema::sim::senders_test
