// The HTTP API without sockets. It parses, routes and executes request bytes like a session (http/connection/). The client may read the
// response at any later time, and loses it if the connection breaks first.
//
// A transport is valid only until its node stops or restarts. Create the transport after the node has started, and destroy it before the
// node stops.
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

/// One attempt of an HTTP request, with its response.
struct exchange {
  http::request request;
  std::optional<http::ask_plan> plan;
  bool kept = false;                            ///< whether the endpoint's responses may be cached
  std::optional<http::response> answer;         ///< the response, once it has arrived
  int answers = 0;                              ///< how many responses the node sent: 1, or 0 if the node died first
  bool cut = false;                             ///< whether the connection broke before the response arrived
  bool lacked_majority = false;                 ///< a read was rejected, as the node could not confirm that it is current
  bool store_failed = false;                    ///< whether a read failed with an I/O error shortly before the node exited
  bool granted_after_cut = false;               ///< the node reported success after the connection broke
  std::pair<std::uint64_t, std::uint64_t> row;  ///< the id and version in the response to a command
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
  /// Runs the delayed work of handlers that is now due, such as the next round of a barrier.
  void run_due();

  /// Whether a read first confirms that the node's data is current. The deliberate bug read_without_asking clears this.
  bool confirms_reads = true;
  /// Whether commands of quarantined (blocked) senders are rejected. The list of those senders is shared by the whole process, and uses the
  /// real clock, not the virtual clock.
  bool rejects_senders = false;
  /// Runs work that waits for other nodes. The work must finish before the transport is destroyed.
  std::function<void(std::function<void()>)> run_blocking = [](const std::function<void()>& work) { work(); };
  /// Breaks all connections.
  void close();

 private:
  void route(const exchange_ptr& x);
  void continue_with(const exchange_ptr& x, bool may_block, std::function<http::action()> make);
  void continue_now(const exchange_ptr& x, const std::function<http::action()>& make);
  void open_state(const exchange_ptr& x, http::state_plan todo, http::route_id route);
  void execute_action(const exchange_ptr& x, http::action todo);
  void ask(const exchange_ptr& x, http::ask_plan plan);
  static void operate(const exchange_ptr& x, const http::operation_plan& plan);
  http::response whole_stream(http::stream_plan plan) const;
  static http::response whole_body(http::chunked_plan plan, const http::request& r);

  const http::server_settings settings_;
  system_facade& facade_;
  const actors::clock& time_;
  http::router systems_;
  std::uint64_t id_state_;  // the state of the generator of trace ids
  std::vector<exchange_ptr> open_;
  std::multimap<std::int64_t, std::function<void(std::int64_t)>> delayed_;  // delayed work, by its due time on the steady clock
  bool is_closed_ = false;
  // Reset by close(). Callbacks hold a weak pointer to it, because they may run after the transport was destroyed.
  std::shared_ptr<bool> open_token_ = std::make_shared<bool>();
};

}  // namespace crema::sim
