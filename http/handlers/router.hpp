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

class quota_report;

/// Sends a command to the system facade; render_command_response() turns the result into a response.
struct ask_plan {
  command_request command;
  const resource_entry* entry = nullptr;
  /// Set if the request has failed authorization. The command is still sent, but only so that its idempotency key is checked, and cannot
  /// take effect. The client gets this problem, unless the command was already executed under that key.
  std::optional<problem> rejected = {};
  std::uint32_t wait_s = 0;  ///< how long the response may be delayed until the resource leaves its pending state (Prefer: wait)
  /// If set, builds the response instead of the default rendering. Used for the command of a webhook or a sign-in, which belongs to no
  /// collection.
  std::function<response(const request&, const command_response&)> respond = {};
};
/// Delays the response while a resource is pending, because the client has sent Prefer: wait.
struct wait_plan {
  const context_declaration* context = nullptr;
  stored_row row;
  std::uint32_t wait_s = 0;  ///< counted from the request's arrival
  /// Builds the response from the row's state at the end of the wait. The argument is nullopt if the resource was removed.
  std::function<response(const std::optional<stored_row>&)> respond;
};
/// A query that may be slow, and so runs in a pool instead of on an I/O thread.
struct background_plan {
  std::function<response()> run;
  bool is_scan = false;  ///< the query may read a whole collection
};
/// A function that builds the response of an asynchronous operation. The operation may complete on any thread, after its connection and
/// request are gone. So the operation does not build the response itself. It hands this function to the session, which calls it only if the
/// request still exists.
using make_response = std::function<response(const request&)>;
/// An asynchronous operation without a time limit. `start` begins it, and must arrange for `done` to be called once.
struct operation_plan {
  std::function<void(std::function<void(make_response)> done)> start;
  bool start_may_block = false;  ///< `start` may block, so it runs on a background thread
};
/// Sends events, one page at a time. With `follow`, the stream stays open and sends new events when they are committed.
struct stream_plan {
  event_query query;
  bool sse = false;
  bool follow = false;
  bool shows_principals = false;
  bool sends_start_position = false;  ///< send the start position before the first event, so that the subscriber can resume there
  /// If not empty, why the subscriber cannot resume at its position, for example because the data were restored since. The Server-Sent
  /// Events stream then sends only the event "reset".
  std::string lost;
  /// If set, the stream sends a row of a view instead of events, and sends it again whenever the returned text changes. The function
  /// returns nullopt if the row no longer exists or is no longer visible.
  std::function<std::optional<std::string>()> read_row = {};
};
/// Appends the next chunk of a long body. Returns whether more chunks follow.
using chunk_producer = std::function<result<bool>(std::string& body)>;
/// A body of any length, produced in chunks outside the I/O threads. If the first chunk is rejected, that rejection becomes the response.
/// If a later chunk is rejected, the connection is closed.
struct chunked_plan {
  response head;
  chunk_producer next;
};

struct action;
/// Reads a webhook request. The reader is application code, which may be slow or never return, so it runs in the reader_pool.
struct reader_plan {
  std::function<result<webhook_result>()> read;  ///< runs on any thread, so it must own the data that it uses
  std::function<action(const request&, result<webhook_result>)> then;
};

/// Continues a read with one state of its collections (query_port::open_state). `then` runs where a handler would run.
struct state_plan {
  state_request wanted;     ///< the session adds what the request accepts
  std::size_t awaited = 0;  ///< how many of the collections, from the first, the session has waited for because of the request's path
  std::function<action(state_ptr)> then;
};

/// A handler's plan for a request, which the session executes.
struct action {
  std::variant<response, ask_plan, background_plan, operation_plan, stream_plan, chunked_plan, wait_plan, reader_plan, state_plan> what;
  route_id route = unmatched;  ///< filled in by the router

  action() = default;
  /// Implicit, so that a handler can return a response.
  template <typename T>  // NOLINTNEXTLINE(google-explicit-constructor,bugprone-forwarding-reference-overload)
  requires std::constructible_from<decltype(what), T&&> action(T&& plan) : what(std::forward<T>(plan)) {}
};

/// Describes one system that a server should serve. Everything that it points to must outlive the server.
struct mounted {
  /// A path such as "/hotel", which is stripped from requests and added to links. It may be empty if the server has only one system.
  std::string prefix;
  system_facade* facade = nullptr;
  telemetry::trace_ring* traces = nullptr;                 ///< nullptr if requests are not traced
  const telemetry::time_series* recent_metrics = nullptr;  ///< nullptr if no time series are kept
  feed::event_feed* topics = nullptr;                      ///< nullptr if there are no consumer groups
  webhook_dependencies webhooks = {};
  /// The registry for this system's metrics, which adds the system's label to each. If it is nullptr, the system's health conditions
  /// (current problems) are not exported.
  telemetry::metrics* metrics = nullptr;
  const quota_report* quotas = nullptr;  ///< set by the server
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
  const quota_report* const quotas;
  const std::string prefix;
  const std::size_t depth;     ///< the number of path segments in the prefix
  const route_id first_route;  ///< the index of this site's first route in router::templates()
  const std::vector<fixed_path> paths;
  const route_table table;
  const webhook_handler webhooks;
  const pages files;
  const std::vector<std::string> staff_roles;
  const bool allows_anonymous;
  /// One `site` (the handlers' view of a system) for each shard, used for requests that only that shard's leader can answer. Empty if the
  /// system has a single shard.
  std::vector<std::unique_ptr<const site>> shards;
  /// Runs work on a thread that may block, or drops it if the server has stopped. A copy may outlive the server.
  std::function<void(std::function<void()>)> run_blocking = [](const auto& work) { work(); };
  delayed_executor run_later;  ///< set before the first request
  mutable condition_monitor conditions;
  std::atomic<bool> is_draining = false;
  // The OpenAPI document takes some milliseconds to build, so it is built on the first request.
  mutable std::once_flag openapi_is_made;
  mutable std::string openapi;

  /// Returns the operations of the single shard that this `site` covers. Call it only in the handler of a path that must be served by a
  /// shard's leader. Other handlers may be given a `site` that covers several shards.
  shard_operations& shard() const noexcept { return facade.shard(0); }
  bool ready() const noexcept { return facade.ready() && !is_draining; }
  bool is_anonymous(const request& r) const noexcept;
  bool is_webhook(const request& r) const noexcept;
  /// Returns the sign-in session that the request's token names, if that session must be looked up in its aggregate before the request is
  /// routed.
  std::optional<stored_session> stored_session_in(const request& r) const;
  /// Returns the session's principal according to this node's data, or null if the session has ended. May block and throw, like row().
  principal_ptr principal_of(const stored_session& session, shard_mask missing = {}) const;
  /// If a shard that stores sign-in sessions is unavailable, returns all unavailable shards. Otherwise returns an empty set.
  shard_mask missing_for_sessions() const;
  /// The base URL of links, as this client sees the system.
  std::string base(const request& r) const { return base_url(r, prefix); }
  /// Returns the path of base(), without the scheme and the host.
  std::string base_path(const request& r) const { return std::string(forwarded_prefix(r)) + prefix; }
  /// Redirects a browser from the root to the web UI; see pages::browser_redirect.
  std::optional<response> redirect_to_pages(const request& r) const { return files.browser_redirect(r, base_path(r)); }
  /// Whether the request's path reads stored data. Unlike route_table::reads_data, it also recognizes other spellings of a path, such as
  /// "/./orders".
  bool reads_data(const request& r) const;
  /// How a read treats an unavailable shard: the request is rejected, the shard's rows are omitted, or they are read from a copy.
  enum class fallback : std::uint8_t { rejection, omission, copy };
  fallback fallback_for(const request& r) const;
  /// Returns the two values that this aggregate's ETag contains in addition to the aggregate's version. They are the timeline id, which
  /// changes with each restore, and the version of the aggregate's context. Only the aggregate's own shard is consulted.
  version_scope scope_of(const resource_entry& entry, std::uint64_t id) const noexcept;
  struct item {
    collection_ref of;
    std::uint64_t id = 0;
    bool is_whole_path = false;  ///< the path ends with the id, and has no subpath
  };
  /// Returns the single row that a path such as "/orders/17", or one of its subpaths, names. Returns nullopt for any other path, and if the
  /// request may need to read more than that row.
  std::optional<item> item_in(const request& r) const;
  /// For "/stocks/key/A-17" and its subpaths, returns the data that the lookup of the key reads. Returns nullopt for other paths.
  std::optional<query_scope> key_in(const request& r) const;
  /// Returns the data that the request reads: the path's collection, narrowed to one row if the request needs only that row.
  query_scope reads_of(const request& r) const;
  query_scope reads_of(const stored_session& session) const;
  /// Whether the request reads the rows of a view.
  bool reads_view(const request& r) const;
  /// Whether a read must first wait until committed transactions have been applied in all shards that it reads
  /// (query_port::await_committed_steps). A consumer group need not wait, because it receives the remaining events in a later batch.
  bool awaits_steps(const request& r) const { return r.path().substr(prefix.size()) != "/events" || reads_of(r).is_stream; }
  /// Returns the unavailable shards among those that `reads` needs: the shards of its collection, or all shards if it names no collection.
  shard_mask unavailable_for(const query_scope& reads) const;
};

/// One request, with its parsed target and its principal. It is held by a shared_ptr, because a background query outlives the handler that
/// planned it.
struct call {
  const request& r;
  uri target;
  std::size_t depth;          ///< the number of path segments in the site's prefix
  principal_ptr requester{};  ///< the authenticated client, which may also be an operator

  std::span<const std::string> segments() const noexcept { return std::span(target.segments).subspan(depth); }
  std::size_t size() const noexcept { return target.segments.size() - depth; }
  const std::string& operator[](std::size_t i) const noexcept { return target.segments[depth + i]; }
};
using call_ptr = std::shared_ptr<const call>;

/// Authenticates the client, calls the handler for the request's path, and returns the handler's action.
action route(const site& s, const request& r);
/// Builds the HTTP response for the result of a command. Defined in commands.cpp.
response render_command_response(const site& s, const request& r, const ask_plan& plan, const command_response& answer);
/// Returns a plan that delays a command's response, if the client has sent Prefer: wait and the resource is pending. Otherwise returns
/// nullopt. All arguments except `answer` must outlive the plan.
std::optional<wait_plan> wait_after(const site& s, const request& r, const ask_plan& plan, const command_response& answer);

/// The systems that one server serves. Either one system is at the root, or each of several systems is below its own prefix. In the second
/// case, a few server-wide paths, such as /actuator/health, cover all systems.
class router {
 public:
  /// `to_issuer` is the connection to the issuer, for browser sign-in. `settings` must outlive the router. Throws std::invalid_argument if
  /// `all` is empty, or if there are several systems and a prefix is not of the form "/name".
  router(const server_settings& settings, const std::vector<mounted>& all, issuer_transport to_issuer = {});

  /// The system that the target belongs to. If nullptr, route_server_wide() serves it.
  const site* find(std::string_view target) const noexcept;
  /// Returns the time format of the target's system, or of the first system if the target belongs to no system.
  time_format time_format_at(std::string_view target) const noexcept;
  /// Serves the paths outside all prefixes: the list of systems, their combined health and metrics, and the pages below /problems. The
  /// route ids of these paths start at 0 in templates().
  action route_server_wide(const request& r) const;

  const std::vector<std::string>& templates() const noexcept { return templates_; }
  /// The span name of a request: "POST /orders". Empty for operator and UI paths, which have no span.
  std::string_view span_name(method m, route_id route) const noexcept { return span_names_[route][static_cast<std::size_t>(m)]; }
  path_trait traits_of(route_id route) const noexcept { return traits_[route]; }
  cache_policy cache_policy_of(route_id route) const noexcept;
  /// Starts serving requests from other nodes. `run` executes them on a thread that may block; {} stops serving.
  void handle_other_nodes(const std::function<void(std::function<void()> work)>& run);
  /// Sets site::run_later of each system to `run`.
  void run_later_by(const delayed_executor& run);
  /// Passes a sample of the metrics to each system's condition_monitor, and exchanges health conditions (current problems) with the other
  /// nodes.
  void sample_conditions(const std::vector<telemetry::reading>& readings) const;
  /// Makes the readiness probe report DOWN from now on.
  void set_draining() noexcept;

  authenticator auth;  // declared before the sites, which refer to it

 private:
  response handle_server_wide(const request& r, std::span<const std::string> path) const;
  response handle_health(const request& r, std::string_view which) const;

  std::deque<site> all_;
  std::vector<std::string> templates_;
  std::vector<path_trait> traits_;                                 // indexed by route
  std::vector<std::array<std::string, method_count>> span_names_;  // indexed by route
};

}  // namespace crema::http
