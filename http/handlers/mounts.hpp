// The systems that one server serves: one at the root, or several, each below its prefix, with a few paths above them all.
//
// Thread-safety: any thread; immutable but for the routers' flags.
#pragma once

#include <array>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/telemetry/history.hpp"
#include "base/telemetry/trace.hpp"
#include "http/handlers/router.hpp"
#include "http/message/representation.hpp"

namespace crema::http {

/// A system on a server. The door outlives the server.
struct mounted {
  std::string prefix;  ///< "" (then it is the only one) or "/hotel"
  front_door* door = nullptr;
  telemetry::trace_ring* traces = nullptr;      ///< of the same life; nullptr: requests leave no span
  const telemetry::history* history = nullptr;  ///< as well; nullptr: none is kept
  feed::event_feed* topics = nullptr;           ///< as well; nullptr: there are no consumer groups
};

class mounts {
 public:
  struct mount {
    mount(const server_settings& settings, const mounted& m, doorkeeper& people, route_id first)
        : routes(settings, *m.door, people, m.prefix, m.history, m.topics), door(*m.door), traces(m.traces), first_route(first) {}
    router routes;
    front_door& door;
    telemetry::trace_ring* traces;
    route_id first_route;  ///< its routes' numbers count from here in templates()
  };

  /// `link`: to the issuer, if people sign in there. Settings outlive the mounts. Throws std::invalid_argument where there is none, or one
  /// of several has no plain prefix.
  mounts(const server_settings& settings, const std::vector<mounted>& all, issuer_link link = {});

  /// Below which one the target lies. nullptr: above them all; route_above() answers.
  const mount* find(std::string_view target) const noexcept;
  /// The list of systems, health and metrics of all of them, the pages on problems. Numbers count from 0 in templates().
  action route_above(const request& r) const;

  const std::vector<std::string>& templates() const noexcept { return templates_; }
  /// "POST /orders": what a request's span is called. Empty for those that leave none: operators' and the pages'.
  std::string_view span_name(method m, route_id route) const noexcept { return span_names_[route][static_cast<std::size_t>(m)]; }
  path_trait traits_of(route_id route) const noexcept { return traits_[route]; }
  keepers kept_by(route_id route) const noexcept;
  /// From now on what other nodes ask is answered, by work that `run` does on a thread that may wait; {}: no more.
  void answer_other_nodes(const std::function<void(std::function<void()> work)>& run);
  void set_draining() noexcept;
  void set_management_token(const std::string& token);
  const doorkeeper& people() const noexcept { return doorkeeper_; }
  /// As of doorkeeper.
  void reload_keys() { doorkeeper_.reload(); }

 private:
  response answer_above(const request& r, std::span<const std::string> path) const;
  response answer_health(std::string_view which) const;

  doorkeeper doorkeeper_;  // before those who ask it
  std::deque<mount> all_;
  std::vector<std::string> templates_;
  std::vector<path_trait> traits_;                                 // by route
  std::vector<std::array<std::string, method_count>> span_names_;  // by route
};

}  // namespace crema::http
