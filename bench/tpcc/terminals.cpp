#include "bench/tpcc/terminals.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>
#include <future>
#include <vector>

#include "bench/tpcc/connection.hpp"
#include "bench/tpcc/dice.hpp"
#include "bench/tpcc/row.hpp"

namespace tpcc {
namespace {

using clock = std::chrono::steady_clock;
using std::to_string;

/// Each transaction returns whether it ended as it should.
class terminal {
 public:
  terminal(int port, int number, const scale& size)
      : node(port),
        size_(size),
        w_(number % size.warehouses + 1),
        own_district_(number / size.warehouses % 10 + 1),
        d_(static_cast<std::uint64_t>(clock::now().time_since_epoch().count() + number)) {}

  bool new_order() {
    const bool is_mistaken = d_.percent(1);
    row r;
    r("w_id", w_)("d_id", d_.between(1, 10))("c_id", customer()).open("wanted", "[");
    for (int left = d_.between(5, 15); left > 0; --left) {
      r.open("", "{")("i_id", is_mistaken && left == 1 ? size_.items + 1 : d_.nurand(8191, 1, size_.items, 7911));
      r("supply_w_id", d_.percent(1) ? d_.other_than(w_, size_.warehouses) : w_)("quantity", d_.between(1, 10)).close("}");
    }
    const bool is_right = node.post("/orders", r.close("]").end()) == (is_mistaken ? 422 : 200);
    placed += is_right && !is_mistaken ? 1 : 0;
    return is_right;
  }

  bool payment() {
    const int district = d_.between(1, 10);
    const bool is_remote = d_.percent(15);
    row r;
    r("w_id", w_)("d_id", district)("amount", d_.between(100, 500'000));
    r("c_w_id", is_remote ? d_.other_than(w_, size_.warehouses) : w_)("c_d_id", is_remote ? d_.between(1, 10) : district);
    return node.post("/payments", (d_.percent(60) ? r("c_last", last_name()) : r("c_id", customer())).end()) == 200;
  }

  bool order_status() {
    const auto w = to_string(w_), district = to_string(d_.between(1, 10)), where = "?w_id=" + w + "&d_id=" + district;
    const auto path = d_.percent(60) ? "/customers/search/findByName" + where + "&c_last=" + last_name() + "&sort=c_first&size=200"
                                     : "/customers/key/" + w + '-' + district + '-' + to_string(customer());
    if (node.get(path) != 200) return false;
    const auto found = values_of("\"c_id\":");
    if (found.empty()) return false;
    const int id = found[(found.size() - 1) / 2];
    return node.get("/orders" + where + "&c_id=" + to_string(id) + "&sort=o_id,desc&size=1") == 200 &&
           values_of("\"c_id\":") == std::vector{id};
  }

  bool delivery() { return node.post("/deliveries", row()("w_id", w_)("carrier_id", d_.between(1, 10)).end()) == 201; }

  bool stock_level() {
    return node.post("/stockChecks", row()("w_id", w_)("d_id", own_district_)("threshold", d_.between(10, 20)).end()) == 200;
  }

  /// A position in `kinds`: 45 % New-Order, 43 % Payment, and 4 % of each other transaction.
  std::size_t next_kind() {
    const int n = d_.between(1, 100);
    return static_cast<std::size_t>(n <= 45 ? 0 : n <= 88 ? 1 : 2 + (n - 89) / 4);
  }

  connection node;
  long placed = 0;

 private:
  int customer() { return d_.nurand(1023, 1, size_.customers, 259); }
  std::string last_name() { return d_.last_name(size_, 223); }
  std::vector<int> values_of(std::string_view member) const {
    std::vector<int> all;
    const auto json = node.body();
    for (auto at = json.find(member); at != json.npos; at = json.find(member, at + 1)) all.push_back(std::atoi(&json[at + member.size()]));
    return all;
  }

  scale size_;
  int w_, own_district_;
  dice d_;
};

constexpr std::array<std::pair<const char*, bool (terminal::*)()>, 5> kinds{{{"new_order", &terminal::new_order},
                                                                             {"payment", &terminal::payment},
                                                                             {"order_status", &terminal::order_status},
                                                                             {"delivery", &terminal::delivery},
                                                                             {"stock_level", &terminal::stock_level}}};

struct tally {
  std::array<std::vector<long>, kinds.size()> microseconds;
  std::vector<std::string> failures;
  long placed = 0;
};

}  // namespace

void run_terminals(const scale& size, const run_plan& plan) {
  const auto chosen = std::ranges::find_if(kinds, [&](const auto& k) { return plan.only == k.first; });
  if (chosen == kinds.end() && plan.only != "mix") throw std::runtime_error("there is no transaction " + plan.only);
  const auto start = clock::now();
  const auto client = [&](int number) {
    terminal t(plan.ports[static_cast<std::size_t>(number) % plan.ports.size()], number, size);
    tally seen;
    for (int done = 0; plan.count > 0 ? done < plan.count : clock::now() - start < std::chrono::seconds(plan.seconds); ++done) {
      const auto kind = chosen != kinds.end() ? static_cast<std::size_t>(chosen - kinds.begin()) : t.next_kind();
      const auto began = clock::now();
      if ((t.*kinds[kind].second)())
        seen.microseconds[kind].push_back((clock::now() - began) / std::chrono::microseconds(1));
      else
        seen.failures.push_back(kinds[kind].first + (": " + std::string(t.node.body().substr(0, 400))));
    }
    seen.placed = t.placed;
    return seen;
  };
  std::vector<std::future<tally>> clients;
  clients.reserve(static_cast<std::size_t>(plan.clients));
  for (int i = 0; i < plan.clients; ++i) clients.push_back(std::async(std::launch::async, client, i));

  tally all;
  for (auto& c : clients) {
    const auto seen = c.get();
    for (std::size_t k = 0; k < kinds.size(); ++k)
      all.microseconds[k].insert(all.microseconds[k].end(), seen.microseconds[k].begin(), seen.microseconds[k].end());
    all.failures.insert(all.failures.end(), seen.failures.begin(), seen.failures.end());
    all.placed += seen.placed;
  }
  row result;
  result("ms", (clock::now() - start) / std::chrono::milliseconds(1))("placed", all.placed)("failed", std::ssize(all.failures));
  for (std::size_t k = 0; k < kinds.size(); ++k) {
    auto& times = all.microseconds[k];
    if (times.empty()) continue;
    std::ranges::sort(times);
    result.open(kinds[k].first, "{")("count", std::ssize(times))("p50", times[times.size() / 2])("p99", times[times.size() * 99 / 100])
        .close("}");
  }
  std::puts(result.end().c_str());
  for (std::size_t i = 0; i < all.failures.size(); i += all.failures.size() / 5 + 1) std::fprintf(stderr, "%s\n", all.failures[i].c_str());
}

}  // namespace tpcc
