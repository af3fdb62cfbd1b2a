// Overload in virtual time: goodput under random loads, and the node's admission queue.
#include <caf/send.hpp>
#include <cmath>
#include <queue>

#include "actors/dispatch/request_counts.hpp"
#include "actors/supervision/services.hpp"
#include "testkit/seeds.hpp"
#include "tests/actors/carrier.hpp"
#include "tests/actors/scenarios.hpp"
#include "tests/support/leaving_caller.hpp"

namespace crema::overload_test {

using namespace crema::testing;
using namespace std::chrono_literals;
using std::chrono::milliseconds;

namespace {

/// A healthy participant, and requests that arrive at random times whatever the responses are.
struct experiment {
  std::uint32_t slots = 20;
  std::int64_t service_min_ms = 800, service_max_ms = 1200;
  double load = 1;  // offered, as a share of the capacity
  std::int64_t duration_ms = 30'000;

  static experiment drawn(rng& random) {
    const auto mean_ms = random.between(200, 1200), spread_ms = mean_ms * random.between(0, 40) / 100;
    const auto slots = random.between(1, 24);
    const auto load = static_cast<double>(random.one_in(2) ? random.between(50, 150) : random.between(150, 1000)) / 100;
    return {static_cast<std::uint32_t>(slots), mean_ms - spread_ms, mean_ms + spread_ms, load,
            std::max<std::int64_t>(12'000, 300 * mean_ms / slots)};
  }
  std::int64_t mean_ms() const { return (service_min_ms + service_max_ms) / 2; }
  double capacity() const { return static_cast<double>(slots * duration_ms) / static_cast<double>(mean_ms()); }

  std::vector<std::int64_t> arrivals_ms(rng& random) const {
    std::vector<std::int64_t> all;
    const auto gap_ms = static_cast<double>(mean_ms()) / slots / load;
    for (double at = 0;
         (at -= gap_ms * std::log(static_cast<double>(random.between(1, 1'000'000)) / 1e6)) < static_cast<double>(duration_ms);)
      all.push_back(static_cast<std::int64_t>(at));
    return all;
  }

  /// What could be served: the calls that end within the run, if a queue with perfect knowledge lets each wait up to `wait_max_ms`.
  double servable(const std::vector<std::int64_t>& arrivals_ms, std::int64_t wait_max_ms) const {
    std::priority_queue free_at_ms(std::greater<>(), std::vector<std::int64_t>(slots, 0));
    double served = 0;
    for (const auto at_ms : arrivals_ms) {
      const auto start_ms = std::max(at_ms, free_at_ms.top());
      if (start_ms - at_ms > wait_max_ms || start_ms + mean_ms() > duration_ms) continue;
      free_at_ms.pop();
      free_at_ms.push(start_ms + mean_ms());
      ++served;
    }
    return served;
  }
};

struct goodput {
  double offered = 0, served = 0, servable = 0;
  std::vector<std::int64_t> rejected_after_ms;
  std::size_t queued_at_end = 0;
  bool circuit_opened = false;

  std::int64_t rejection_p99_ms() {
    std::ranges::sort(rejected_after_ms);
    return rejected_after_ms.at(rejected_after_ms.size() * 99 / 100);
  }
};

template <record Command>
command_request request_for(stepped_node& n, const char* context, Command c) {
  command_request r;
  r.context = n.system().context_named(context).index;
  r.command = value::of(std::move(c));
  return r;
}

/// `make` returns the request with this number. `each_ms` runs before each millisecond.
void offer(stepped_node& n, const experiment& e, const std::vector<std::int64_t>& arrivals_ms, const char* participant, goodput& seen,
           const std::function<command_request(std::size_t)>& make, const std::function<void(std::int64_t)>& each_ms = {}) {
  std::size_t next = 0;
  for (std::int64_t now_ms = 0; now_ms < e.duration_ms; ++now_ms) {
    if (each_ms) each_ms(now_ms);
    for (; next < arrivals_ms.size() && arrivals_ms[next] <= now_ms; ++next)
      n.node().ask(make(next), [&seen, &time = n.clock(), sent_ms = n.clock().steady_ms()](const command_response& a) {
        if (!a.rejected) ++seen.served;
        if (a.rejected && a.rejected->kind == rejection_kind::overloaded) seen.rejected_after_ms.push_back(time.steady_ms() - sent_ms);
      });
    n.run_until_idle();
    n.advance(1ms);
  }
  const auto& bulkhead = n.shared().contexts[n.system().context_named(participant).index].bulkhead;
  seen.offered = static_cast<double>(arrivals_ms.size());
  seen.circuit_opened = bulkhead.opening.get().has_value();
  seen.queued_at_end = bulkhead.queued;
  n.stop();  // while `seen` exists
}

actors::runtime_settings with_slow_ledger(const experiment& e) {
  auto s = few_partitions();
  s.faults_enabled = true;
  auto& c = s.contexts["ledger"];
  c.slow_min = milliseconds(e.service_min_ms);
  c.slow_max = milliseconds(e.service_max_ms);
  c.bulkhead.concurrent_max = e.slots;
  return s;
}

goodput of_asks(const experiment& e, rng& random, const std::function<void(stepped_node&, std::int64_t)>& each_ms = {}) {
  goodput seen;
  plain_node n(with_slow_ledger(e));
  const auto arrivals_ms = e.arrivals_ms(random);
  seen.servable = e.servable(arrivals_ms, actors::bulkhead_settings().call_timeout.count() - e.service_max_ms);
  const auto make = [&](std::size_t i) { return request_for(n, "account", transfer{1, "t", std::to_string(i)}); };
  offer(n, e, arrivals_ms, "ledger", seen, make, [&](std::int64_t now_ms) { each_ms ? each_ms(n, now_ms) : void(); });
  return seen;
}

/// A call is served if its response arrives within ten seconds of the request.
goodput of_calls(const experiment& e, rng& random, std::uint32_t rate_per_second = 0) {
  using namespace carrier;
  goodput seen;
  shipping_node n(shipping_settings([&](auto& s) {
    if (rate_per_second == 0) s.bulkhead.concurrent_max = e.slots;
    s.service.rate_per_second = rate_per_second;
  }));
  n.carrier->answers = [](const http_request&) { return std::nullopt; };
  const auto arrivals_ms = e.arrivals_ms(random);
  std::multimap<std::int64_t, std::size_t> due_ms;
  std::size_t scheduled = 0;
  double in_time = 0;
  const auto make = [&](std::size_t i) { return request_for(n, "parcel", compose<send_parcel>(label{"urgent " + std::to_string(i)})); };
  offer(n, e, arrivals_ms, "carrier", seen, make, [&](std::int64_t now_ms) {
    for (; scheduled < n.carrier->requests.size(); ++scheduled)
      due_ms.emplace(now_ms - 1 + random.between(e.service_min_ms, e.service_max_ms), scheduled);
    for (; !due_ms.empty() && due_ms.begin()->first <= now_ms; due_ms.erase(due_ms.begin())) {
      const auto& call = n.carrier->requests[due_ms.begin()->second];
      if (now_ms - arrivals_ms.at(std::stoul(call.request.body.substr(std::size("urgent")))) <= 10'000) ++in_time;
      call.done(scripted_carrier::with_status(200));
    }
  });
  seen.served = in_time;
  seen.servable = e.servable(arrivals_ms, actors::service_settings().queue_wait_max.count());
  return seen;
}

goodput of_kind(bool external, const experiment& e, rng& random) { return external ? of_calls(e, random) : of_asks(e, random); }

/// Two requests run at once.
struct queueing_node : stepped_node {
  explicit queueing_node(milliseconds slow = 0ms) : stepped_node(test_system(), settings(slow)) { run_until_idle(); }
  static actors::runtime_settings settings(milliseconds slow) {
    auto s = few_partitions();
    s.queue_above = 2;
    s.contexts["account"].slow_min = s.contexts["account"].slow_max = slow;
    return s;
  }
  answers deposits(int count, const std::shared_ptr<const caller>& client = {}, std::optional<idempotency_key> key = {}) {
    answers all;
    for (int i = 0; i < count; ++i) {
      auto r = request_for(*this, "account", deposit{1, "d"});
      r.client = client;
      r.idempotency = key;
      all.push_back(send(std::move(r)));
    }
    return all;
  }
  std::int64_t queued() { return shared().requests.queued; }
};

}  // namespace

TEST_CASE("overload: given random capacities, service times and loads, a healthy participant's circuit stays closed and it is kept busy") {
  const bool external = GENERATE(false, true);
  const auto [first, last] = seeds(12);
  for (auto seed = first; seed <= last; ++seed) {
    rng random(seed);
    const auto e = experiment::drawn(random);
    CAPTURE(external, seed, e.slots, e.service_min_ms, e.service_max_ms, e.load);
    const auto seen = of_kind(external, e, random);
    CHECK_FALSE(seen.circuit_opened);
    CHECK(seen.served >= 0.9 * seen.servable);
  }
}

TEST_CASE("overload: given 20 slots of a second, then a burst is absorbed, and lasting overload is rejected at once behind a short queue") {
  const bool external = GENERATE(false, true);
  CAPTURE(external);
  rng random(1);
  const auto calm = of_kind(external, {.load = 0.8, .duration_ms = 120'000}, random);
  CHECK(static_cast<double>(calm.rejected_after_ms.size()) <= 0.01 * calm.offered);
  for (const auto load : {1.2, 2.0, 10.0}) {
    CAPTURE(load);
    const experiment e{.load = load, .duration_ms = 40'000};
    auto seen = of_kind(external, e, random);
    CHECK(seen.served >= 0.9 * e.capacity());
    if (load < 10) continue;
    CHECK(seen.rejection_p99_ms() <= 200);
    CHECK(seen.queued_at_end <= 8);
  }
}

TEST_CASE("overload: given a service that is limited by its rate, then its queue is bounded by that rate") {
  rng random(1);
  const experiment e{.slots = 2, .service_min_ms = 100, .service_max_ms = 100, .load = 5};
  CHECK(of_calls(e, random, 20).served >= 0.9 * e.capacity());
}

TEST_CASE("overload: given a busy participant that begins to hang, then its circuit opens within two call timeouts") {
  const auto load = GENERATE(0.8, 10.0);
  rng random(1);
  const auto seen = of_asks({.load = load, .duration_ms = 16'000}, random, [](stepped_node& n, std::int64_t now_ms) {
    if (now_ms == 12'000) REQUIRE(n.node().try_read(operations::add_fault{{{"target", "ledger"}, {"kind", "hang"}}}));
  });
  CHECK(seen.circuit_opened);
}

TEST_CASE("admission: requests above the limit wait, and start in order as others are answered") {
  queueing_node n;
  const auto all = n.deposits(5);
  n.run_actors();
  CHECK(n.queued() == 3);
  REQUIRE(n.commit());
  n.run_actors();
  CHECK(count_ok({all[0], all[1]}) == 2);
  CHECK(n.queued() == 1);
  n.run_until_idle();
  CHECK(count_ok(all) == 5);
  check_at_rest(n);
}

TEST_CASE("admission: given running requests that only wait, then the idle node starts more") {
  queueing_node n(100ms);
  const auto all = n.deposits(20);
  n.run_until_idle();
  n.advance(120ms);
  CHECK(count_ok(all) == 20);
  check_at_rest(n);
}

TEST_CASE("admission: given a disk that does not keep up, then queued requests are rejected at half of their time, without effect") {
  queueing_node n;
  const auto all = n.deposits(3);
  n.run_actors();
  n.advance_without_disk(2500ms);
  CHECK_FALSE(all[2]->done());
  n.advance_without_disk(1ms);
  REQUIRE(all[2]->done());
  CHECK(all[2]->answer->rejected->kind == rejection_kind::overloaded);
  n.run_until_idle();
  CHECK(all_rows<account>(n, "account").size() == 2);
  check_at_rest(n);
}

TEST_CASE("admission: given a node that starts 20 requests a second, then one that would wait too long is rejected at once") {
  queueing_node n;
  const auto first = n.deposits(24);
  while (count_ok(first) < 24) {
    n.run_actors();
    n.advance_without_disk(100ms);
    n.commit();
  }
  const auto burst = n.deposits(100);
  n.run_actors();
  const auto rejected = std::ranges::count_if(burst, [](const auto& p) { return p->done(); });
  CHECK(rejected >= 40);  // about 50 can start within 2.5 s
  CHECK(rejected <= 70);
  n.run_until_idle();
  CHECK(count_ok(burst) == 100 - rejected);
}

TEST_CASE("admission: given a client that has gone, then its request is dropped unless it has begun or was retried with its key") {
  queueing_node n;
  const auto client = std::make_shared<leaving_caller>();
  const idempotency_key key{{1}, 1};
  const auto begun = n.deposits(2, client), queued = n.deposits(1, client), first = n.deposits(1, client, key);
  n.run_actors();
  client->gone = true;
  const auto retry = n.deposits(1, {}, key);
  n.run_until_idle();
  CHECK(count_ok(begun) == 2);
  CHECK(queued[0]->answer->rejected->kind == rejection_kind::overloaded);
  CHECK(retry[0]->ok());
  CHECK(all_rows<account>(n, "account").size() == 3);
  check_at_rest(n);
}

TEST_CASE("admission: given that its actor is killed, then each queued request is still answered once") {
  queueing_node n;
  const auto all = n.deposits(6);
  if (GENERATE(false, true)) n.run_actors();
  caf::anon_send_exit(n.shared().directory.admission.get(), caf::exit_reason::kill);
  n.run_until_idle();
  for (const auto& p : all) CHECK(p->answers == 1);
  CHECK(count_ok(all) == 6);
  check_at_rest(n);
}

TEST_CASE("overload: deadlocks and indirect waits lower the number of requests that run at once, and responses raise it again") {
  actors::request_counts requests(512);
  requests.in_flight = 400;
  requests.note_deadlock();
  CHECK(requests.running_max() == 350);
  requests.note_indirect_wait();
  CHECK(requests.running_max() == 347);
  for (int i = 0; i < 100; ++i) requests.note_deadlock();
  CHECK(requests.running_max() == 8);
  for (int i = 0; i < 16; ++i) requests.note_response();
  CHECK(requests.running_max() == 9);
  for (int i = 0; i < 10'000; ++i) requests.note_response();
  CHECK(requests.running_max() == 512);

  actors::request_counts few(2);
  few.note_deadlock();
  CHECK(few.running_max() == 2);
}

}  // namespace crema::overload_test
