// The command line of crema-sandbox.
#include <CLI/CLI.hpp>
#include <csignal>
#include <filesystem>
#include <iostream>

#include "tools/sandbox/server.hpp"

int main(int argc, char** argv) {
  crema::sim::server::options options;
  const std::map<std::string, std::int64_t> units{{"ms", 1}, {"s", 1000}, {"m", 60'000}, {"h", 3'600'000}};
  CLI::App app("Simulates Stripe, Toss Payments and a KakaoTalk gateway. No money moves.");
  app.add_option("--listen", options.listen, "The address to listen on")->capture_default_str();
  app.add_option("--stripe-webhook", options.stripe_webhooks, "A URL for Stripe's webhooks; may be repeated");
  app.add_option("--toss-webhook", options.toss_webhooks, "A URL for Toss's webhooks; may be repeated");
  app.add_option("--state", options.state_path, "A file that keeps payments, keys and unsent webhooks across restarts");
  app.add_option("--seed", options.seed, "The seed of the faults")->capture_default_str();
  app.add_flag("--record", options.is_recording, "Keep all requests of the providers' APIs, for GET /sandbox/requests");
  app.add_option("--owner", options.owner, "The process that the sandbox serves; without it, the sandbox runs until it is stopped");
  app.add_option("--linger", options.linger_ms, "How long the sandbox outlives its owner")
      ->transform(CLI::AsNumberWithUnit(units))
      ->default_str("10m");
  CLI11_PARSE(app, argc, argv);

  std::signal(SIGPIPE, SIG_IGN);
  try {
    if (!options.state_path.empty()) options.state_path = std::filesystem::absolute(options.state_path).lexically_normal();
    crema::sim::server(options).run();
  } catch (const std::exception& e) {
    std::cerr << "crema-sandbox: " << e.what() << '\n';
    return 1;
  }
}
