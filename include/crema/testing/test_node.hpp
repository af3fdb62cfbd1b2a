// A whole node in the test's own thread: the real actors, journal, views and HTTP routes, with a store in memory and a virtual clock.
//
//   test_node node(tickets());
//   const auto id = node.create(place);
//   node.advance(10min);
//   expect(node.row<order>(id).status == order_status::expired, "the hold ends after ten minutes");
//
// Each call returns when the node has nothing left to do at the present virtual time: policies have run, and views are up to date. Time
// passes only in advance(), and while a command waits for a time-out. Tests are deterministic.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <crema/declaration.hpp>
#include <crema/testing/expect.hpp>
#include <crema/testing/system_data.hpp>

namespace crema::testing {

struct node_options {
  system_settings settings{};    ///< overrides of the system's own settings
  std::string time_zone{"UTC"};  ///< of `given::local`
  /// By external service, as in {{"carrier", {{"apiKey", "k"}}}}. Calls wait while a secret that they need is missing.
  std::map<std::string, service_secrets> secrets{};
  /// The virtual time at the start. By default, it is that of the backup's last record, or else 2021-02-25T04:00:00Z.
  std::optional<timestamp> start{};
  /// The directory of a backup, with any number of shards. Its journal is replayed into memory, and its files are only read.
  std::string backup{};
  /// From 1 to 64. With several, aggregates are spread as in a cluster, and their numbers are not consecutive.
  shard_id shards = 1;
};

/// A token for test_node::request_with(), as in token({"customer"}, {{"email", "ann@example.com"}}). It is valid at any virtual time.
std::string token(const std::vector<std::string>& roles, const std::vector<std::pair<std::string, std::string>>& claims = {});

class test_node final : public system_data {
 public:
  /// Throws a failure for a setting that the system does not declare or allow, or a backup that it cannot read.
  explicit test_node(system_declaration system, const node_options& options = {});
  ~test_node() override;

  /// Sends a command to a new aggregate, or to the one that the command's key finds, and returns its number. Throws a failure if the
  /// command is rejected. The command goes straight to its context, so it needs no HTTP verb, and the limits of its fields are not checked.
  std::uint64_t create(const any_record& command, call_site where = call_site());
  /// Likewise, to the aggregate with this number.
  void send(std::uint64_t id, const any_record& command, call_site where = call_site());
  /// As above, for a command that may be rejected.
  result<std::uint64_t> try_create(const any_record& command, call_site where = call_site());
  result<std::uint64_t> try_send(std::uint64_t id, const any_record& command, call_site where = call_site());

  /// The calls of node::client(), in virtual time. A future is ready, and a callback has run, when its call returns. Subscriptions run
  /// in the test's thread, during each call of this node, and go on after a restart. An event that was not acknowledged needs advance().
  system_client client();

  /// One request to the HTTP API, without a socket or a token: request("POST", "/orders", R"({"seat": 7})").
  http_response request(std::string_view method, std::string_view target, std::string_view json_body = {}, call_site where = call_site());

  /// The same as to a node that requires sign-in, so the system's grants apply. With an empty token, the request has none.
  http_response request_with(std::string_view bearer_token, std::string_view method, std::string_view target,
                             std::string_view json_body = {}, call_site where = call_site());

  /// Like request(), with headers, such as a webhook. The bytes of the body are sent as they are.
  http_response request(const http_request& whole, call_site where = call_site());

  /// Simulates an external service from now on. `respond` gets each attempt of a call or a lookup, with the headers of authorized_by(). If
  /// it returns nothing, the attempt has no response and times out. Without it, the service cannot be reached. Retries need advance().
  void answer_calls(std::string_view service, std::function<std::optional<http_response>(const http_request&)> respond);
  /// The requests that `respond` has got, oldest first.
  std::vector<http_request> calls_to(std::string_view service) const;

  timestamp now() const;
  /// Advances virtual time. Each timer fires at its due time. A virtual hour takes a few milliseconds.
  void advance(std::chrono::milliseconds duration);

  /// Stops a context as an operator would. Commands for it are rejected, and messages to it wait.
  void stop_context(std::string_view name, call_site where = call_site());
  void start_context(std::string_view name, call_site where = call_site());

  /// Ends the node as `kill -9` does, and starts it again on the same data.
  void crash_and_restart();
  /// Starts the next version of the system on the same data and clock, and runs its builds. If the node refuses to start, this
  /// throws a failure with the node's message, and the former version runs again.
  void restart_with(system_declaration system, const node_options& options = {}, call_site where = call_site());

  /// Throws a failure if a book does not balance, a message was dead-lettered, or `crema verify` would report a fault. Call it when no saga
  /// waits for a timer, a call or a stopped context.
  void verify(call_site where = call_site()) const;

 private:
  const system_facade& facade() const override;
  std::vector<virtual_node*> shards() const override;

  class running;
  std::unique_ptr<running> running_;
};

}  // namespace crema::testing
