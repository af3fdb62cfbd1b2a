// The HTTP API without sockets. It parses, routes and executes request bytes like a session (http/connection/). The client may read the
// response at any later time, and loses it if the connection breaks first.
//
// Belongs to one run of a node: create it after the start, and destroy it before the stop.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "actors/execution/clock.hpp"
#include "http/handlers/router.hpp"

namespace crema::sim {

/// One request in flight.
struct exchange {
  http::request request;
  std::optional<http::ask_plan> plan;
  bool kept = false;                            ///< its endpoint's responses are cacheable
  std::optional<http::response> answer;         ///< once it is there
  int answers = 0;                              ///< responses from the node: 1, or 0 if it died first
  bool cut = false;                             ///< the connection broke first
  bool lacked_majority = false;                 ///< a read was refused, as the node could not confirm that it is current
  bool store_failed = false;                    ///< after an I/O error, before the node has ended
  bool granted_after_cut = false;               ///< the node reported success after the connection broke
  std::pair<std::uint64_t, std::uint64_t> row;  ///< the number and version in the response to a command
};
using exchange_ptr = std::shared_ptr<exchange>;

class transport {
 public:
  transport(system_facade& facade, const actors::clock& time, std::uint64_t seed, http::webhook_dependencies webhooks = {},
            http::server_settings settings = {});
  ~transport();
  transport(const transport&) = delete;
  transport& operator=(const transport&) = delete;

  /// Sends one complete request. The caller must step the node to execute it.
  exchange_ptr send(std::string_view bytes);
  /// Runs what handlers have left for the present time, such as the next round of a barrier.
  void run_due();

  bool confirms_reads = true;    ///< false: for a canary
  bool refuses_senders = false;  ///< by the quarantine of the process, which has the real clock
  /// Runs work that waits for other nodes. It must end before this is destroyed.
  std::function<void(std::function<void()>)> run_blocking = [](const std::function<void()>& work) { work(); };
  /// Breaks all connections.
  void close();

 private:
  void route(const exchange_ptr& x);
  void route_now(const exchange_ptr& x);
  void execute_action(const exchange_ptr& x, http::action todo);
  void ask(const exchange_ptr& x, http::ask_plan plan);
  static void operate(const exchange_ptr& x, const http::operation_plan& plan);
  http::response whole_stream(http::stream_plan plan) const;
  static http::response whole_body(http::chunked_plan plan, const http::request& r);

  const http::server_settings settings_;
  system_facade& facade_;
  const actors::clock& time_;
  http::router systems_;
  std::uint64_t id_state_;  // of the generator for trace ids
  std::vector<exchange_ptr> open_;
  std::multimap<std::int64_t, std::function<void(std::int64_t)>> delayed_;  // by the steady clock
  bool is_closed_ = false;
  std::shared_ptr<bool> open_token_ = std::make_shared<bool>();  // until close(); work may be handed in after the transport has gone
};

}  // namespace crema::sim
