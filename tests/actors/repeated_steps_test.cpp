// A restore repeats the steps that it has lost. Each must make the same call as before, so that a service that honors keys charges once.
#include <map>
#include <set>

#include "actors/supervision/services.hpp"
#include "storage/journal/journal_follower.hpp"
#include "tests/actors/carrier.hpp"
#include "tests/actors/stepped_shards.hpp"

namespace crema::repeated_steps_test {

using namespace crema::testing;
using carrier::scripted_carrier;
using namespace std::chrono_literals;

struct purpose {
  std::string purpose;
  static field_list fields() { return {field<&purpose::purpose>("purpose")}; }
};
struct reference {
  std::string reference;
  static field_list fields() { return {field<&reference::reference>("reference")}; }
};
struct stage {
  std::string stage;
  static field_list fields() { return {field<&stage::stage>("stage")}; }
};
struct charge : call<"charge", purpose, reference> {};

outcome with_charge(outcome o, const std::string& what, const given& g) {
  return std::move(o).then_call<charge>(purpose{what}, reference{g.random_token()});
}

// A signed contract causes one charge for each way in which a step can be caused.
struct contract : state<"contract", stage> {};
struct sign : command<"sign"> {};
struct signed_up : event<"Signed", stage> {};
result<outcome> decide(const contract&, const sign&, const given&) { return record_event<signed_up>(stage{"signed"}); }

struct fee : state<"fee", stage> {};
struct levy : command<"levy", purpose> {};
struct levied : event<"Levied", stage> {};
result<outcome> decide(const fee&, const levy& c, const given& g) { return with_charge(record_event<levied>(stage{"due"}), c.purpose, g); }

struct bill : state<"bill", stage> {};
struct issue : command<"issue", purpose> {};
struct issued : event<"Issued", stage> {};
result<outcome> decide(const bill&, const issue& c, const given& g) {
  if (c.purpose != "message") return with_charge(record_event<issued>(stage{"open"}), c.purpose, g);
  if (g.replies.empty()) return ask_all(ask<levy>(purpose{"first ask"}), ask<levy>(purpose{"second ask"}));
  auto twice = with_charge(with_charge(record_event<issued>(stage{"open"}), "message", g), "message, again", g);
  return std::move(twice).then_after(std::chrono::minutes(10), compose<issue>(purpose{"timer"}));
}

struct day : state<"day", stage> {};
struct close_day : command<"close_day"> {};
struct day_closed : event<"DayClosed", stage> {};
result<outcome> decide(const day&, const close_day&, const given&) { return record_event<day_closed>(stage{"closed"}); }

system_declaration billing() {
  system_builder s("billing");
  s.context<contract>("contract", "contract", "contracts").handles<sign>().records<signed_up>();
  s.context<bill>("bill", "bill", "bills").handles<issue>().records<issued>().asks<levy>().finder("findByStage", &bill::stage);
  s.context<fee>("fee", "fee", "fees").handles<levy>().records<levied>().keyed_by<levy>([](const levy& c) { return c.purpose; });
  s.context<day>("day", "day", "days").handles<close_day>().records<day_closed>().keyed_by<close_day>([](const auto&) { return "day"; });
  s.whenever<signed_up>().tell<issue>([](const signed_up&) { return compose<issue>(purpose{"message"}); });
  s.whenever<day_closed>().tell_all<issue>([](const day_closed&) { return compose<issue>(purpose{"schedule"}); }, "findByStage", "open");
  s.schedule<close_day>("nightly", "30 4 * * *", [](const due_time&) { return close_day{}; });
  const auto make = [](const charge& c, const call_context& x) {
    return http_request{"POST", "/" + c.reference, {{"Key", std::string(x.key)}}, c.purpose};
  };
  const auto read = [](const charge& c, const http_response&, const call_context&) {
    return c.purpose == "timer" ? call_result::succeeded(compose<issue>(purpose{"result"})) : call_result::succeeded();
  };
  s.external("gateway", "https://gateway.example").call<charge>(make, read).repeatable_for(23h);
  return std::move(s).build();
}

struct with_gateway {
  std::shared_ptr<scripted_carrier> gateway = std::make_shared<scripted_carrier>();
};

// It begins at 04:00.
struct office : with_gateway, stepped_shards {
  explicit office(layout in) : stepped_shards(billing(), {}, in, gateway) { run_until_idle(); }

  void sign_contract() { REQUIRE_FALSE(shard_of("contract").ask("contract", {}, sign{}).rejected); }
  void resume_calls() {
    for (shard_id s = 0; s < size(); ++s) (*this)[s].node().run(operations::resume_calls{}, [](const auto&) {});
    run_until_idle();
  }
  // The offsets of all records from the signing on.
  std::vector<std::uint64_t> offsets() {
    std::set<std::uint64_t> all;
    std::uint64_t first = 0;
    for (shard_id s = 0; s < size(); ++s)
      storage::journal_follower((*this)[s].shared().types).for_each(*(*this)[s].disk()->read(), [&](const storage::record_ptr& r) {
        all.insert(r->sequence * size() + s);
        if (!r->events.empty() && r->events.front().as<signed_up>() != nullptr) first = r->sequence * size() + s;
      });
    return {all.find(first), all.end()};
  }
  // What the gateway has executed. A repeated key must come with the same request.
  std::multiset<std::string> charges() const {
    std::map<std::string, http_request> by_key;
    std::multiset<std::string> all;
    for (const auto& sent : gateway->requests) {
      const auto [first, is_new] = by_key.emplace(sent.request.header("Key").value_or(""), sent.request);
      CHECK(first->second == sent.request);
      if (is_new) all.insert(sent.request.body);
    }
    return all;
  }
};

const std::multiset<std::string> each_once{"first ask", "second ask", "message", "message, again", "timer", "result", "schedule"};

TEST_CASE("repeated steps: given a restore to any record, then each lost step makes the same call with the same key") {
  const auto in = GENERATE(values<layout>({{1}, {2}, {1, true}}));
  std::size_t repeated = 0;
  for (std::size_t cut = 0, cuts = 1; cut < cuts; ++cut) {
    CAPTURE(in.shards, in.is_split, cut);
    office n(in);
    n.sign_contract();
    n.wait(1s);
    n.wait(35min, 5min);
    n.wait(1s);
    REQUIRE(n.charges() == each_once);
    const auto offsets = n.offsets();
    cuts = offsets.size();
    n.restore(in.is_split ? n.size() : static_cast<shard_id>(1 + cut % 3), {offsets.at(cut), {}});
    n.wait(1s);
    n.resume_calls();
    n.wait(15min, 5min);
    n.wait(1s);
    const auto charges = n.charges();
    CHECK(charges == each_once);
    repeated += n.gateway->requests.size() - charges.size();
  }
  CHECK(repeated >= each_once.size());
}

TEST_CASE("repeated steps: a new request never gets the keys of a lost request, although it gets the same ids") {
  office n(1);
  n.sign_contract();
  const auto first_only = n.offsets().back();
  n.sign_contract();
  n.restore(1, {first_only, {}});
  n.wait(1s);
  n.resume_calls();
  n.sign_contract();
  CHECK(n.rows<contract>("contract").size() == 2);
  CHECK(n.charges().count("message") == 3);
}

TEST_CASE("repeated steps: a repeated call is not sent once the service may have forgotten its key") {
  office n(1);
  n.sign_contract();
  const auto signing = n.offsets().front();
  const bool is_late = GENERATE(false, true);
  n.crash(is_late ? 23h : 22h);
  n.gateway->requests.clear();
  n.restore(1, {signing, {}});
  n.wait(1s);
  n.resume_calls();
  CHECK(n.charges().count("message") == (is_late ? 0 : 1));
}

TEST_CASE("repeated steps: nor is it sent if the restore is dated before the lost step, as by a clock that is behind") {
  office n(GENERATE(values<layout>({{1}, {2}, {1, true}})));
  n.sign_contract();
  n.wait(1s);
  const auto before_timer = n.offsets().back();
  const auto dated = n.now();
  n.wait(15min, 5min);
  REQUIRE(n.charges().count("timer") == 1);
  const bool is_late = GENERATE(false, true);
  n.crash(is_late ? 23h : 22h);
  n.gateway->requests.clear();
  n.restore(n.size(), {before_timer, {}}, {}, dated);
  n.wait(1s);
  n.resume_calls();
  CHECK(n.charges().count("timer") == (is_late ? 0 : 1));
}

}  // namespace crema::repeated_steps_test
