// polyglot serve [OPTIONS]   serves the cafeteria over HTTP, and over gRPC at the socket grpc.sock in its data directory.
// polyglot COMMAND …         runs another command of Crema, such as trace.
#include <grpcpp/grpcpp.h>

#include <csignal>
#include <cstdlib>
#include <iostream>
#include <string_view>

#include <crema/node.hpp>
#include "front_door.hpp"
#include "system.hpp"

int main(int argc, char** argv) try {
  using namespace std::chrono_literals;
  crema::node_config config{.settings = {{"http.listen", "127.0.0.1:8080"}, {"data.directory", "data/polyglot/node"}},
                            .on_failure = [](const std::string& why) {
                              std::cerr << "polyglot: " << why << '\n';
                              std::_Exit(3);
                            }};
  if (const auto exit_code = crema::run_command(argc, argv, "polyglot", polyglot::declare, config)) return *exit_code;
  if (argc < 2 || argv[1] != std::string_view("serve")) throw std::invalid_argument("a command is expected; see polyglot serve --help");

  sigset_t stop_signals;  // blocked before any thread starts, so that only sigwait() receives them
  sigemptyset(&stop_signals);
  for (const int number : {SIGINT, SIGTERM}) sigaddset(&stop_signals, number);
  pthread_sigmask(SIG_BLOCK, &stop_signals, nullptr);

  const crema::node node(polyglot::declare, config);
  // A caller has every permission, so the socket is in a directory that only the node's user can enter.
  const auto address = "unix:" + config.settings.at("data.directory") + "/grpc.sock";
  polyglot::front_door orders(node.client());
  const auto server =
      grpc::ServerBuilder().AddListeningPort(address, grpc::InsecureServerCredentials()).RegisterService(&orders).BuildAndStart();
  if (!server) throw std::runtime_error("cannot listen on " + address);

  int received = 0;
  sigwait(&stop_signals, &received);
  server->Shutdown(std::chrono::system_clock::now() + 1s);
} catch (const std::exception& e) {
  std::cerr << "polyglot: " << e.what() << '\n';
  return 1;
}
