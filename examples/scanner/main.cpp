// scanner [SETTING=VALUE]…   reads a scanner's lines from the standard input, until that ends.
// scanner COMMAND …          runs a command of Crema, such as verify.
#include <caf/actor_system_config.hpp>
#include <cstdlib>
#include <iostream>
#include <span>
#include <string_view>

#include <crema/node.hpp>
#include "actors.hpp"

using namespace warehouse;

int main(int argc, char** argv) try {
  node_config config{.on_failure = [](const std::string& why) {
    std::cerr << "scanner: " << why << '\n';
    std::_Exit(3);
  }};
  if (const auto exit_code = run_command(argc, argv, "scanner", declare, config)) return *exit_code;
  if (argc > 1 && argv[1] != std::string_view("serve"))  // run_command has read the options of `serve`
    for (const std::string setting : std::span(argv, static_cast<std::size_t>(argc)).subspan(1))
      config.settings[setting.substr(0, setting.find('='))] = setting.substr(setting.find('=') + 1);

  caf::actor_system_config caf_config;
  caf::actor_system actors(caf_config);
  node durable(declare, config);
  if (!durable.wait_until_ready(std::chrono::minutes(1))) throw std::runtime_error("the node is not ready");

  const line_writer show = [](const std::string& line) { std::cout << line + '\n' << std::flush; };
  const auto stocks = spawn_gateway<stock, receive_goods>(actors, durable.client());
  const auto listener = actors.spawn(scan_listener, stocks, show);
  const auto labels = subscribe_actor<goods_received>(durable.client(), "labels", actors.spawn(label_printer, show));

  for (std::string line; std::getline(std::cin, line);) caf::anon_send(listener, line);
} catch (const std::exception& e) {
  std::cerr << "scanner: " << e.what() << '\n';
  return 1;
}
