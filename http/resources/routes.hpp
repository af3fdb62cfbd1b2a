// Every path that exists: those that all systems have, and those that come from the declaration. Made once at start; immutable afterwards,
// any thread may read it. A route's number indexes templates(), which name it in metrics, and traits_of().
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "core/ports/query_port.hpp"
#include "http/message/problem.hpp"

namespace crema::http {

using route_id = std::uint16_t;
/// The route of requests that match no path.
inline constexpr route_id unmatched = 0;
inline constexpr std::string_view read_only = "GET, HEAD, OPTIONS";
inline constexpr std::string_view accept_patch = "Accept-Patch: application/merge-patch+json, application/json\r\n";

/// Properties of a path. A path without any serves data: it needs read permission, and only private caches may store the response.
enum class path_trait : std::uint16_t {
  none = 0,
  public_access = 1,   ///< public: links, schemas, probes
  is_document = 2,     ///< has no user data, so shared caches may store it
  no_store = 4,        ///< must not be cached
  is_operation = 8,    ///< for operators: no-store, leaves no span, and each change is audited
  is_management = 16,  ///< needs http.managementToken if authentication is off
  for_managers = 32,   ///< an operation that managers may read, too
  by_leader = 64,      ///< it shows or changes actors, which only the leader of a cluster has
  reads_data = 128,    ///< of the system: see route_table::reads_data
  is_page = 256,       ///< leaves no span; what is below it belongs to it
  is_fault = 512,      ///< there only where faults.enabled is set
  changes_by_get = 1024,
  server_wide = 2048,  ///< also there where a server has several, for all of them: see router
  takes_bytes = 4096   ///< its body is not JSON, but a part of a file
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

/// Describes a path that every system has: a row of handlers/paths.cpp.
struct fixed_path {
  std::string_view path;  ///< "/actuator/faults/{id}"
  path_trait traits = path_trait::none;
  std::string_view allow = read_only;
  handler answer = nullptr;
  // For the OpenAPI document, where a GET takes nothing and answers JSON:
  std::string_view summary = {};
  std::string_view schema = {};  ///< "books", of operator_schemas.cpp; "context[]": a list of them. Empty: the document says more of it
  /// What a management action takes, as names with spaces between. "*": its handler checks them.
  struct input_names {
    std::string_view parameters = {}, fields = {};
  };
  input_names inputs = {};
};

struct resource_entry {
  collection_ref ref;
  const resource_declaration* declared = nullptr;
  const context_declaration* context = nullptr;  ///< nullptr: a view
  const system_declaration* system = nullptr;
  route_id collection_route = 0, item_route = 0, events_route = 0, trace_route = 0, search_route = 0;
  std::vector<route_id> finder_routes = {};  ///< as declared->finders
  struct named_action {
    const verb_declaration* declared = nullptr;
    route_id route = 0;
  };
  std::vector<named_action> actions = {};
  std::string collection_allow = {}, item_allow = {};  ///< values of Allow
  const resource_declaration* parent = nullptr;        ///< of a child

  /// The verb's declaration, or nullptr. `status` only narrows a PATCH.
  const verb_declaration* find(verb v, std::string_view status = {}) const noexcept;
  bool takes(verb v) const noexcept;
};

struct webhook_entry {
  const context_declaration* service = nullptr;
  const webhook_declaration* declared = nullptr;
  route_id route = 0;
};

class route_table {
 public:
  /// Both must outlive the table. The route ids of `fixed` are their positions; the first is for unmatched requests.
  explicit route_table(const system_declaration& system, std::span<const fixed_path> fixed = {});

  const resource_entry* find(std::string_view collection) const noexcept;
  /// `segments`: of the path, without the system's prefix. nullptr: there is none.
  const fixed_path* find_fixed(std::span<const std::string> segments) const noexcept;
  route_id id_of(const fixed_path& p) const noexcept { return static_cast<route_id>(&p - fixed_.data()); }
  /// Whether the path serves the system's data. In a cluster, such a read waits until this node is current, and returns 503 without a
  /// majority; any node serves other paths at any time. `path`: as sent, without the system prefix. Returns nullopt if no path has this
  /// exact spelling.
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

/// The header lines Allow and, where PATCH is among `allow` ("GET, HEAD, OPTIONS, PATCH"), Accept-Patch.
std::string allow_lines(std::string_view allow);
problem method_not_allowed(const request& r, std::string_view allow);
/// The answer if the method is not one of `allow`: OPTIONS itself, or 405 with Allow. Nothing: go on.
std::optional<response> reject_method(const request& r, std::string_view allow);

}  // namespace crema::http
