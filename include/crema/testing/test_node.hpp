// A complete node that runs only when the test calls it. It is the node of `crema serve`, with the same actors, log, store and HTTP routes.
// Its data are in a temporary directory, and its clock is virtual.
//
//   test_node node(tickets());
//   const auto id = node.create(place);
//   node.advance(10min);
//   expect(node.row<order>(id).status == order_status::expired, "the hold ends after ten minutes");
//
// Each call returns when the node has no more work at the current virtual time, so policies have run and views are up to date. Virtual time
// passes only in advance(), and while a command waits for a timeout. Tests are therefore deterministic.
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

#include <crema/bounded_duration.hpp>
#include <crema/declaration.hpp>
#include <crema/testing/expect.hpp>
#include <crema/testing/system_data.hpp>

namespace crema::testing {

struct node_options {
  system_settings settings{};    ///< values that replace the defaults of the system's own settings
  std::string time_zone{"UTC"};  ///< the node's time zone, from which `given::local` is computed
  /// The secrets of each external service, as in {{"carrier", {{"apiKey", "k"}}}}. A call waits while a secret that it needs is missing.
  std::map<std::string, service_secrets> secrets{};
  /// The virtual time at the start. The default is 2021-02-25T04:00:00Z, or the time of the backup's last record if `backup` is set.
  std::optional<timestamp> start{};
  /// The directory of a backup from which the node starts. The backup may have any number of shards. It is restored into the node's
  /// directory, and its files are not modified.
  std::string backup{};
  /// The number of shards, from 1 to 64. With several shards, aggregates are distributed as in a cluster, and their ids are not
  /// consecutive.
  shard_id shards = 1;
};

/// Returns a token with these roles and claims for test_node::request_with(), as in token({"customer"}, {{"email", "ann@example.com"}}).
/// The token is valid at any virtual time.
std::string token(const std::vector<std::string>& roles, const std::vector<std::pair<std::string, std::string>>& claims = {});

class test_node final : public system_data {
 public:
  /// Starts the node. Throws a `failure` if a setting is unknown or has an invalid value, or if the backup cannot be read.
  explicit test_node(system_declaration system, const node_options& options = {});
  ~test_node() override;

  /// Sends a command to a new aggregate, or to the aggregate with the command's key, and returns the aggregate's id. Throws a `failure` if
  /// the command is rejected. The command bypasses the HTTP API, so it needs no HTTP operation, and the limits of its fields are not
  /// checked.
  std::uint64_t create(const any_record& command, call_site where = call_site());
  /// Sends a command to the aggregate with this id, bypassing the HTTP API. Throws a `failure` if the command is rejected.
  void send(std::uint64_t id, const any_record& command, call_site where = call_site());
  /// Like create() and send(), but these two functions return a rejection instead of throwing.
  result<std::uint64_t> try_create(const any_record& command, call_site where = call_site());
  result<std::uint64_t> try_send(std::uint64_t id, const any_record& command, call_site where = call_site());

  /// Returns a client like that of node::client(), which works in virtual time. When a call of the client returns, its future is ready, or
  /// its callback has run. The handlers of subscriptions run in the test's thread during calls of this node, and subscriptions continue
  /// after a restart. An event that was not acknowledged is delivered again only after advance().
  system_client client();

  /// Sends one request to the HTTP API, without a socket and without a token: request("POST", "/orders", R"({"seat": 7})").
  http_response request(std::string_view method, std::string_view target, std::string_view json_body = {}, call_site where = call_site());

  /// Sends one request to the HTTP API as if the node required sign-in, so the system's permissions (grants) apply. If `bearer_token` is
  /// empty, the request has no token.
  http_response request_with(std::string_view bearer_token, std::string_view method, std::string_view target,
                             std::string_view json_body = {}, call_site where = call_site());

  /// Sends a complete request with headers, such as a webhook, to the HTTP API. The body is sent unchanged.
  http_response request(const http_request& whole, call_site where = call_site());

  /// Simulates an external service from now on. `respond` receives each attempt of a call or a lookup, including the headers of
  /// authorized_by(). If it returns nullopt, the attempt gets no response and times out. Until answer_calls() is called, the service is
  /// unreachable. Retries happen only during advance().
  void answer_calls(std::string_view service, std::function<std::optional<http_response>(const http_request&)> respond);
  /// Returns the requests that the `respond` function of this service has received, oldest first.
  std::vector<http_request> calls_to(std::string_view service) const;

  timestamp now() const;
  /// Advances virtual time. Each timer fires at its due time. A virtual hour takes a few milliseconds.
  void advance(crema::detail::bounded_duration duration);

  /// Stops a context as an operator would. Commands for the context are then rejected, and durable messages to it wait.
  void stop_context(std::string_view name, call_site where = call_site());
  void start_context(std::string_view name, call_site where = call_site());

  /// Simulates a crash, as by `kill -9`, and starts the node again on the same data.
  void crash_and_restart();
  /// Simulates an upgrade: starts another version of the system on the same data and clock, and lets it build its new and changed views. If
  /// the new version does not start, the previous version runs again, and this throws a `failure` with the node's error message.
  void restart_with(system_declaration system, const node_options& options = {}, call_site where = call_site());

  /// Throws a `failure` if an invariant is violated, a message has become a dead letter, or `crema verify` would report a problem. Call it
  /// only when no saga is waiting for a timer, a call or a stopped context.
  void verify(call_site where = call_site()) const;

 private:
  const system_facade& facade() const override;
  std::vector<virtual_node*> shards() const override;

  class running;
  std::unique_ptr<running> running_;
};

}  // namespace crema::testing
