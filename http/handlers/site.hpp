// One system as it is served, and one request on its way through it: what every handler is given.
//
// Thread-safety: any thread; immutable but for flags, limits and the management token. A request stays as it is until its answer is made,
// and so does the site.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <span>
#include <string>

#include "base/telemetry/history.hpp"
#include "http/access/doorkeeper.hpp"
#include "http/access/management_guard.hpp"
#include "http/access/rate_limiter.hpp"
#include "http/handlers/action.hpp"
#include "http/handlers/pages.hpp"
#include "http/message/uri.hpp"
#include "http/settings.hpp"

namespace crema::feed {
class event_feed;
}

namespace crema::http {

struct site {
  /// `prefix`: "" or "/cafeteria": stripped from paths, carried by links. `kept`: nullptr: no figures are. All that is referred to outlives
  /// the site.
  site(const server_settings& settings, front_door& door, doorkeeper& people, std::string prefix, const telemetry::history* kept);

  const server_settings& settings;
  front_door& door;
  doorkeeper& people;
  const telemetry::history* const figures;
  feed::event_feed* topics = nullptr;  ///< nullptr: there are no consumer groups
  const std::string prefix;
  const std::size_t depth;  ///< of paths: the segments of the prefix
  const route_table table;
  const pages files;
  management_guard guard;
  const allowances role_limits;
  std::atomic<bool> is_draining = false;
  mutable std::once_flag openapi_is_made;  // when it is first asked for: it takes some milliseconds
  mutable std::string openapi;

  bool ready() const noexcept { return door.ready() && !is_draining; }
  /// What links begin with, as this client knows the system.
  std::string base(const request& r) const;
  /// The same without scheme and host.
  std::string path_ahead(const request& r) const;
  /// As `pages` has it, for who asks for the root.
  std::optional<response> lead_to_pages(const request& r) const { return files.lead_to(r, path_ahead(r)); }
};

/// Shared: a background query outlives the call that planned it.
struct call {
  const request& r;
  uri target;
  std::size_t depth;  ///< as of the site
  person_ptr who{};   ///< of an operator, too
  std::string limits{};
  std::uint64_t client = 0;  ///< as in action

  std::span<const std::string> segments() const noexcept { return std::span(target.segments).subspan(depth); }
  std::size_t size() const noexcept { return target.segments.size() - depth; }
  const std::string& operator[](std::size_t i) const noexcept { return target.segments[depth + i]; }
};
using call_ptr = std::shared_ptr<const call>;

inline response not_found(const request& r, std::string detail = "There is no such path.") {
  return render(problem{problem_code::not_found, std::move(detail)}, r);
}

}  // namespace crema::http
