// Routes and authorizes requests: selects the system by path prefix, then the handler. Built only from declarations, with no domain
// knowledge. Never throws on client input.
//
// Thread-safe; immutable except for flags. A request and its site must not change until the response is built.
#pragma once

#include <array>
#include <atomic>
#include <concepts>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/telemetry/time_series.hpp"
#include "core/base/telemetry/trace.hpp"
#include "core/encoding/json.hpp"
#include "core/ports/system_facade.hpp"
#include "http/access/authenticator.hpp"
#include "http/access/issuer.hpp"
#include "http/extension/anonymous_access.hpp"
#include "http/extension/api_extension.hpp"
#include "http/extension/session_store.hpp"
#include "http/handlers/condition_monitor.hpp"
#include "http/handlers/pages.hpp"
#include "http/handlers/webhooks.hpp"
#include "http/message/forwarded.hpp"
#include "http/message/problem.hpp"
#include "http/message/representation.hpp"
#include "http/resources/routes.hpp"
#include "http/settings.hpp"

namespace crema::feed {
class event_feed;
}

namespace crema::http {

class budget_report;

/// Sends a command to the system facade; answered() turns the result into a response.
struct ask_plan {
  command_request command;
  const resource_entry* entry = nullptr;
  /// If set, the command must not run. The client gets this problem, unless the command already ran under the same idempotency key.
  std::optional<problem> refused = {};
  std::uint32_t wait_s = 0;  ///< for so long the answer waits while the resource is pending
  /// Set: the command is a webhook's or a sign-in's, has no `entry`, and this makes its response.
  std::function<response(const request&, const command_response&)> respond = {};
};
/// A resource is pending, and the client prefers to wait until it is not.
struct wait_plan {
  const context_declaration* context = nullptr;
  stored_row row;
  std::uint32_t wait_s = 0;  ///< counted from the request's arrival
  /// With the state at the end of the wait. Nothing: the resource has gone.
  std::function<response(const std::optional<stored_row>&)> respond;
};
/// A query that may be slow: to be run on another thread than the io threads.
struct background_plan {
  std::function<response()> run;
  bool is_scan = false;  ///< it may read a whole collection
};
/// An asynchronous runtime operation without a time limit. It completes on any thread, when the connection may be gone. So it returns a
/// function that builds the response where the request is available.
using make_response = std::function<response(const request&)>;
struct operation_plan {
  std::function<void(std::function<void(make_response)> done)> start;
  bool starts_slowly = false;  ///< `start` may block, so it runs on a background thread
};
/// Events, page after page; a following stream goes on when more are committed.
struct stream_plan {
  event_query query;
  bool sse = false;
  bool follow = false;
  bool shows_principals = false;
  bool sends_start_position = false;  ///< send the start position before the first event, so that the subscriber can resume there
  std::string lost;                   ///< SSE: why the subscriber's position is not in this history; nothing else is sent
  /// Set: the stream has a row of a view in place of events, again whenever this text changes. Nothing: the row has gone.
  std::function<std::optional<std::string>()> read_row = {};
};
/// Appends the next piece of a long body, and says whether there are more.
using chunk_producer = std::function<result<bool>(std::string& body)>;
/// A body of any length, produced in chunks off the I/O threads. A rejection of the first chunk becomes the response; a later one closes
/// the connection.
struct chunked_plan {
  response head;
  chunk_producer next;
};

struct action;
/// A webhook. Its reader is an author's code, which may be slow or never return.
struct reader_plan {
  std::function<result<webhook_verdict>()> read;  ///< owns all that it uses; any thread
  std::function<action(const request&, result<webhook_verdict>)> then;
};

/// A handler's plan for a request, which the session executes.
struct action {
  std::variant<response, ask_plan, background_plan, operation_plan, stream_plan, chunked_plan, wait_plan, reader_plan> what;
  route_id route = unmatched;  ///< filled in by the router

  action() = default;
  /// Implicit, so that a handler can return a response.
  template <typename T>  // NOLINTNEXTLINE(google-explicit-constructor,bugprone-forwarding-reference-overload)
  requires std::constructible_from<decltype(what), T&&> action(T&& plan) : what(std::forward<T>(plan)) {}
};

/// A system on a server. All that it points to outlives the server.
struct mounted {
  std::string prefix;  ///< "" (then it is the only one) or "/hotel": stripped from paths, carried by links
  system_facade* facade = nullptr;
  telemetry::trace_ring* traces = nullptr;                 ///< nullptr: requests leave no span
  const telemetry::time_series* recent_metrics = nullptr;  ///< nullptr: none is kept
  feed::event_feed* topics = nullptr;                      ///< nullptr: there are no consumer groups
  webhook_dependencies webhooks = {};
  telemetry::metrics* metrics = nullptr;   ///< with the label of the system; nullptr: its conditions are not exported
  const budget_report* budgets = nullptr;  ///< set by the server
};

/// Runs `work` after a delay on a thread that may block, or drops it if the server has stopped. `work` gets the time of a steady clock.
using delayed_executor = std::function<void(std::int64_t delay_ms, std::function<void(std::int64_t now_ms)> work)>;

/// One served system, as passed to every handler. Everything it refers to must outlive it.
struct site {
  site(const server_settings& settings, const mounted& m, authenticator& auth, route_id first_route = 0);

  const server_settings& settings;
  system_facade& facade;
  authenticator& auth;
  telemetry::trace_ring* const traces;
  const telemetry::time_series* const recent_metrics;
  feed::event_feed* const topics;
  const budget_report* const budgets;
  const std::string prefix;
  const std::size_t depth;     ///< of paths: the segments of the prefix
  const route_id first_route;  ///< its routes' numbers count from here in router::templates()
  const std::vector<fixed_path> paths;
  const route_table table;
  const webhook_handler webhooks;
  const pages files;
  const std::vector<std::string> staff_roles;
  const bool takes_anonymous;
  std::vector<std::unique_ptr<const site>> shards;  ///< for what only the leader of each knows; empty: there is one
  /// Runs work on a thread that may block, or drops it if the server has stopped. A copy may outlive the server.
  std::function<void(std::function<void()>)> run_slowly = [](const auto& work) { work(); };
  delayed_executor run_later;  ///< set before the first request
  mutable condition_monitor conditions;
  std::atomic<bool> is_draining = false;
  mutable std::once_flag openapi_is_made;  // when it is first asked for: it takes some milliseconds
  mutable std::string openapi;

  /// For the handlers of paths that a leader answers: they are given the site of one shard.
  shard_operations& shard() const noexcept { return facade.shard(0); }
  bool ready() const noexcept { return facade.ready() && !is_draining; }
  bool is_anonymous(const request& r) const noexcept;
  bool is_webhook(const request& r) const noexcept;
  /// The session that has to be looked up before the request is routed.
  std::optional<stored_session> stored_session_in(const request& r) const;
  /// As far as this node knows; null: the session has ended. Blocks and throws as row() does.
  principal_ptr principal_of(const stored_session& session, shard_mask missing = {}) const;
  /// The shards that are known to be unavailable, if one of them has sessions. Otherwise none.
  shard_mask missing_for_sessions() const;
  /// Reference data of the `missing` shards are read from their newest copy. Blocks and throws as query_port::get does.
  std::optional<stored_row> row(collection_ref from, std::uint64_t id, shard_mask missing) const;
  /// The base URL of links, as this client sees the system.
  std::string base(const request& r) const { return base_url(r, prefix); }
  /// The same without scheme and host.
  std::string base_path(const request& r) const { return std::string(forwarded_prefix(r)) + prefix; }
  /// As `pages` has it, for a request for the root.
  std::optional<response> redirect_to_pages(const request& r) const { return files.browser_redirect(r, base_path(r)); }
  /// As route_table has it, however the path is written.
  bool reads_data(const request& r) const;
  /// What a request gets of the rows of an unavailable shard.
  enum class fallback : std::uint8_t { refusal, omission, copy };
  fallback fallback_for(const request& r) const;
  /// For the ETag of this aggregate. The history is that of the shard which its number names, so no other shard is needed.
  version_scope scope_of(const resource_entry& entry, std::uint64_t id) const noexcept;
  struct item {
    collection_ref of;
    std::uint64_t id = 0;
    bool is_all = false;  ///< nothing follows in the path
  };
  /// Parses "/orders/17" and its subpaths. Returns nullopt if the request may need more than that item.
  std::optional<item> item_in(const request& r) const;
  /// For "/stocks/key/A-17" and its subpaths: what the lookup of the key reads.
  std::optional<query_scope> key_in(const request& r) const;
  /// The collection that the path is in, and its row if that is all which the request needs.
  query_scope reads_of(const request& r) const;
  query_scope reads_of(const stored_session& session) const;
  /// Whether a request that reads data needs query_port::await_committed_steps(). A consumer group gets each step when it is recorded.
  bool awaits_steps(const request& r) const { return r.path().substr(prefix.size()) != "/events" || reads_of(r).is_stream; }
  /// The unavailable ones among the shards of the collection, or of the system.
  shard_mask unavailable_for(const query_scope& reads) const;
};

/// One request on its way through a site. Shared: a background query outlives the call that planned it.
struct call {
  const request& r;
  uri target;
  std::size_t depth;          ///< as of the site
  principal_ptr requester{};  ///< of an operator, too

  std::span<const std::string> segments() const noexcept { return std::span(target.segments).subspan(depth); }
  std::size_t size() const noexcept { return target.segments.size() - depth; }
  const std::string& operator[](std::size_t i) const noexcept { return target.segments[depth + i]; }
};
using call_ptr = std::shared_ptr<const call>;

/// Admits the sender, and returns the action of the path's handler.
action route(const site& s, const request& r);
/// The response for a command's outcome (commands.cpp).
response answered(const site& s, const request& r, const ask_plan& plan, const command_response& answer);
/// The same, where the client prefers to wait and the resource is pending. All arguments but `answer` outlive the plan.
std::optional<wait_plan> wait_after(const site& s, const request& r, const ask_plan& plan, const command_response& answer);

/// The systems that one server serves: one at the root, or several, each below its prefix, with a few paths above them all.
class router {
 public:
  /// `to_issuer`: the connection to the issuer, for browser sign-in. Settings outlive the router. Throws std::invalid_argument where there
  /// is no system, or one of several has no plain prefix.
  router(const server_settings& settings, const std::vector<mounted>& all, issuer_transport to_issuer = {});

  /// The system that the target belongs to. If nullptr, route_server_wide() serves it.
  const site* find(std::string_view target) const noexcept;
  /// That system's time format, or the first system's if the target belongs to none.
  time_format time_format_at(std::string_view target) const noexcept;
  /// The list of systems, health and metrics of all of them, the pages on problems. Numbers count from 0 in templates().
  action route_server_wide(const request& r) const;

  const std::vector<std::string>& templates() const noexcept { return templates_; }
  /// The span name of a request: "POST /orders". Empty for operator and UI paths, which have no span.
  std::string_view span_name(method m, route_id route) const noexcept { return span_names_[route][static_cast<std::size_t>(m)]; }
  path_trait traits_of(route_id route) const noexcept { return traits_[route]; }
  cache_policy cache_policy_of(route_id route) const noexcept;
  /// Starts serving requests from other nodes. `run` executes them on a thread that may block; {} stops serving.
  void handle_other_nodes(const std::function<void(std::function<void()> work)>& run);
  /// Sets site::run_later of each system.
  void run_later_by(const delayed_executor& run);
  /// As condition_monitor::sample, for each system.
  void sample_conditions(const std::vector<telemetry::reading>& readings) const;
  /// From now on readiness is DOWN.
  void set_draining() noexcept;

  authenticator auth;  // before the sites, which ask it

 private:
  response handle_server_wide(const request& r, std::span<const std::string> path) const;
  response handle_health(const request& r, std::string_view which) const;

  std::deque<site> all_;
  std::vector<std::string> templates_;
  std::vector<path_trait> traits_;                                 // by route
  std::vector<std::array<std::string, method_count>> span_names_;  // by route
};

}  // namespace crema::http
