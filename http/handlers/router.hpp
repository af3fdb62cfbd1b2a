// Finds what a request asks for, and whether its sender may ask for it. Made from the declaration only: knows no domain word. Never throws
// for anything that a client sends. Any thread.
#pragma once

#include <deque>
#include <string>
#include <utility>

#include "http/handlers/site.hpp"

namespace crema::http {

class router {
 public:
  /// As of site.
  router(const server_settings& settings, front_door& door, doorkeeper& people, std::string prefix = {},
         const telemetry::history* kept = nullptr, feed::event_feed* topics = nullptr)
      : site_(settings, door, people, prefix, kept) {
    site_.topics = topics;
    for (auto* const shard : door.shards()) shards_.emplace_back(settings, *shard, people, prefix, kept);
  }

  action route(const request& r) const;
  response answered(const request& r, const ask_plan& plan, const command_answer& answer) const;

  /// As route_table has it, however the path is written.
  bool reads_data(const request& r) const;
  struct item {
    collection_ref of;
    std::uint64_t id = 0;
    bool is_all = false;  ///< nothing follows in the path
  };
  /// Of "/orders/17" and what is below it. Nothing: it may ask for more.
  std::optional<item> item_in(const request& r) const;
  const route_table& table() const noexcept { return site_.table; }
  const std::string& prefix() const noexcept { return site_.prefix; }
  std::optional<response> lead_to_pages(const request& r) const { return site_.lead_to_pages(r); }
  bool live() const noexcept { return site_.door.live(); }
  bool ready() const noexcept { return site_.ready(); }
  /// From now on readiness is DOWN.
  void set_draining() noexcept { site_.is_draining = true; }
  /// From now on management asks for this token.
  void set_management_token(const std::string& token) {
    site_.guard.set_token(token);
    for (auto& s : shards_) s.guard.set_token(token);
  }
  /// Why this request may not look at the node itself; nothing: it may.
  std::optional<problem> refuse_operator(const request& r) const;
  /// Whether who sent the request may read on: his token still counts, and he has not signed out.
  bool still_knows(const request& r) const;
  /// For the audit log: as its token says. Empty: not known.
  std::string name_of_caller(const request& r) const;

 private:
  action answer(const call_ptr& c, const fixed_path& path) const;
  action ask_leaders(const call_ptr& c, const fixed_path& path) const;

  site site_;
  std::deque<site> shards_;  // for what only the leader of each knows; empty: there is one
};

/// What "OPTIONS *" is answered.
response options_of_server();

}  // namespace crema::http
