#include "tests/actors/stepped_node.hpp"

namespace crema::testing {

stepped_node::stepped_node(system_declaration system, actors::runtime_settings settings, std::shared_ptr<storage::store> disk)
    : virtual_node(std::move(system), std::move(settings),
                   disk ? std::move(disk) : std::shared_ptr<storage::store>(storage::make_memory_store())) {
  start();
}

std::shared_ptr<stepped_node::pending> stepped_node::send(command_request r) {
  auto p = std::make_shared<pending>();
  node().ask(std::move(r), [p](command_response a) {
    if (++p->answers == 1) p->answer = std::move(a);
  });
  return p;
}

std::vector<std::string> stepped_node::event_names() {
  std::vector<std::string> names;
  event_query q;
  q.limit = 10000;
  for (const auto& e : node().events(q).events) names.emplace_back(e.event.type().name);
  return names;
}

void stepped_node::switch_context(std::string_view name, bool running) {
  const auto switched = std::make_shared<bool>(false);  // the callback may outlive this call if a test fails
  node().run(operations::switch_context{std::string(name), running}, [switched](const auto& done) { *switched = done.ok(); });
  run_until_idle();
  for (int i = 0; i < 100 && !*switched; ++i) advance(std::chrono::milliseconds(1));
  REQUIRE(*switched);
}

}  // namespace crema::testing
