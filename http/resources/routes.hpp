// The table of all paths of a system: the built-in paths, and the paths that come from its declaration. The table is built once at startup
// and is then immutable, so any thread may read it. A route's id is an index into templates(), which has the route's name for metrics.
#pragma once

#include <cstdint>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "core/ports/query_port.hpp"
#include "http/message/problem.hpp"
#include "http/resources/reference_links.hpp"

namespace crema::operations {
struct shard_reports;
}

namespace crema::http {

using route_id = std::uint16_t;
/// The route of requests that match no path.
inline constexpr route_id unmatched = 0;
inline constexpr std::string_view read_only = "GET, HEAD, OPTIONS";
inline constexpr std::string_view accept_patch = "Accept-Patch: application/merge-patch+json, application/json\r\n";

/// Properties of a path. A path without any trait serves data: it needs read permission, and only private caches may store the response.
enum class path_trait : std::uint16_t {
  none = 0,
  public_access = 1,   ///< needs no authentication: links, schemas and probes
  is_document = 2,     ///< has no user data, so shared caches may store it
  no_store = 4,        ///< must not be cached
  is_operation = 8,    ///< for operators: responses are not cached, no span is recorded, and each change is audited
  is_management = 16,  ///< needs http.managementToken if authentication is off
  for_managers = 32,   ///< an operator endpoint that managers may use, too
  by_leader = 64,      ///< shows or changes actors, so a shard's leader must handle it
  reads_data = 128,    ///< reads the system's data: see route_table::reads_data
  is_page = 256,       ///< part of the web UI: matches all paths below it, and records no span
  is_fault = 512,      ///< exists only if faults.enabled is set
  /// A GET of this path changes the node, so it is written to the audit log.
  changes_by_get = 1024,
  server_wide = 2048,     ///< on a server with several systems, also served at the root for all of them: see router
  has_binary_body = 4096  ///< the body is a part of a file, and not JSON
};
constexpr path_trait operator|(path_trait a, path_trait b) noexcept {
  return static_cast<path_trait>(static_cast<std::uint16_t>(a) | static_cast<std::uint16_t>(b));
}
constexpr bool has(path_trait traits, path_trait one) noexcept {
  return (static_cast<std::uint16_t>(traits) & static_cast<std::uint16_t>(one)) != 0;
}

struct action;
struct site;
struct call;
using handler = action (*)(const site&, const std::shared_ptr<const call>&);

/// What is derived from the type of a path's response (handlers/operation_paths.hpp).
struct response_type {
  /// Adds the schemas that the response needs to `components`, and returns its own. Null if the response has no content.
  nlohmann::json (*schema)(nlohmann::json& components) = nullptr;
  /// Merges the responses of the shards' leaders. Throws json::exception if a part is not such a response.
  nlohmann::json (*merge)(const operations::shard_reports&) = nullptr;
  std::span<const unsigned> statuses = {};  ///< of the operation's own rejections
};

/// Describes a path that every system has: an entry of the table in handlers/paths.cpp.
struct fixed_path {
  std::string_view path;  ///< "/actuator/faults/{id}"
  path_trait traits = path_trait::none;
  std::string_view allow = read_only;
  handler answer = nullptr;
  /// If `summary` is empty, openapi_paths.cpp describes the path by hand. Otherwise the description is derived from this row.
  std::string_view summary = {};
  response_type response = {};
  /// The query parameters and body fields that a management action accepts, as names separated by spaces. "*" means that the handler checks
  /// the names itself.
  struct input_names {
    std::string_view parameters = {}, fields = {};
  };
  input_names inputs = {};
};

struct resource_entry {
  collection_ref ref;
  const resource_declaration* declared = nullptr;
  const context_declaration* context = nullptr;  ///< nullptr if the collection is a view
  const system_declaration* system = nullptr;
  route_id collection_route = 0, item_route = 0, events_route = 0, trace_route = 0, search_route = 0, totals_route = 0;
  std::vector<route_id> finder_routes = {};  ///< in the order of declared->finders
  struct named_action {
    const verb_declaration* declared = nullptr;
    route_id route = 0;
  };
  std::vector<named_action> actions = {};
  std::string collection_allow = {}, item_allow = {};  ///< the values of the Allow header for the collection and for one row
  const resource_declaration* parent = nullptr;        ///< for a child aggregate, the resource of its parent
  std::vector<reference_link> references = {};

  /// Returns the declaration for this verb, or nullptr. A PATCH may send different commands, depending on the "status" in its body; pass
  /// that value as `status`.
  const verb_declaration* find(verb v, std::string_view status = {}) const noexcept;
  bool offers_verb(verb v) const noexcept;
};

struct webhook_entry {
  const context_declaration* service = nullptr;
  const webhook_declaration* declared = nullptr;
  route_id route = 0;
};

class route_table {
 public:
  /// `system` and `fixed` must outlive the table. The route id of a built-in path is its index in `fixed`, whose first entry is for
  /// unmatched requests.
  explicit route_table(const system_declaration& system, std::span<const fixed_path> fixed = {});

  const resource_entry* find(std::string_view collection) const noexcept;
  /// Returns the built-in path that matches, or nullptr. `segments` must not include the system's prefix.
  const fixed_path* find_fixed(std::span<const std::string> segments) const noexcept;
  route_id id_of(const fixed_path& p) const noexcept { return static_cast<route_id>(&p - fixed_.data()); }
  /// Whether the path serves the system's data. In a cluster, such a read waits until this node is up to date, and gets 503 if there is no
  /// majority. Any node serves the other paths at any time. `path` is the path as it was sent, without the system's prefix. Only the first
  /// segment is looked up, without percent-decoding; returns nullopt if that segment is unknown.
  std::optional<bool> reads_data(std::string_view path) const noexcept;
  const std::vector<resource_entry>& resources() const noexcept { return resources_; }
  const std::vector<std::string>& templates() const noexcept { return templates_; }
  const std::vector<webhook_entry>& webhooks() const noexcept { return webhooks_; }
  path_trait traits_of(route_id route) const noexcept;

 private:
  void add(const system_declaration& system, collection_ref ref, const resource_declaration& declared, const context_declaration* context);

  std::span<const fixed_path> fixed_;
  std::vector<resource_entry> resources_;
  std::vector<webhook_entry> webhooks_;
  std::unordered_map<std::string_view, std::size_t> by_collection_;
  std::vector<std::string> templates_;
};

/// Returns the header line Allow with the methods in `allow`, such as "GET, HEAD, OPTIONS, PATCH". If they include PATCH, also returns
/// Accept-Patch.
std::string allow_lines(std::string_view allow);
problem method_not_allowed(const request& r, std::string_view allow);
/// Returns the response to OPTIONS, or 405 if the method is not in `allow`. Returns nullopt if the caller should handle the request.
std::optional<response> reject_method(const request& r, std::string_view allow);

}  // namespace crema::http
