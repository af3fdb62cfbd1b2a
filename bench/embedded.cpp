// embedded DATA_DIRECTORY: a node of the cafeteria in this process. For each number on the standard input, it places orders through the C++
// interface for that many seconds, 100 at a time, and prints how many succeeded and failed.
#include <future>
#include <iostream>
#include <random>

#include <crema/node.hpp>
#include "behaviors/cafeteria/cafeteria.hpp"
#include "behaviors/cafeteria/order.hpp"

using namespace crema;
using std::chrono::steady_clock;

namespace {

// The same orders as those of requests.lua. All but the first hundred are sent by callbacks, which have one thread.
struct order_load {
  system_client client;
  steady_clock::time_point end;
  std::atomic<int> in_flight = 100;
  std::uint64_t placed = 0, failed = 0;
  std::promise<void> ended{};

  void place() {
    thread_local std::mt19937 random(std::random_device{}());
    const auto number = "010" + std::to_string(100'000'000 + random() % 100'000'000).substr(1);
    client.send<cafeteria::order>(cafeteria::place_order{number, "coffee", 2, 1000}, {}, [this](const auto& answer) {
      ++(answer ? placed : failed);
      if (steady_clock::now() < end) return place();
      if (--in_flight == 0) ended.set_value();
    });
  }
};

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) return 2;
  const node cafeteria_node(cafeteria::cafeteria, {.settings = {{"data.directory", argv[1]}}});
  if (!cafeteria_node.wait_until_ready(std::chrono::minutes(1))) return 1;
  for (int seconds = 0; std::cin >> seconds;) {
    order_load load{cafeteria_node.client(), steady_clock::now() + std::chrono::seconds(seconds)};
    for (int i = 0; i < 100; ++i) load.place();
    load.ended.get_future().wait();
    std::cout << load.placed << ' ' << load.failed << std::endl;
  }
}
