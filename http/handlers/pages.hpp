// Serves the web UI under /ui/: static files embedded in the binary. The UI gets its data from the other endpoints.
//
// The UI routes on the client, so every path that is not a file returns index.html. The server inserts the path before "/ui/" (a system or
// proxy prefix), and fills data-system="" and data-time-zone="", which a browser cannot query before it signs in. Immutable; thread-safe.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>

#include <crema/declaration.hpp>
#include "http/message/message.hpp"
#include "http/settings.hpp"

namespace crema::http {

class pages {
 public:
  pages(const server_settings& settings, const system_declaration& system, shard_id shards);

  /// `below`: the path segments after /ui/. `prefix`: the path before it.
  response answer(const request& r, std::span<const std::string> below, const std::string& prefix) const;
  /// Redirects a browser from the root to the UI. Returns nullopt if the client wants links, or there is no UI.
  std::optional<response> browser_redirect(const request& r, const std::string& prefix) const;

 private:
  struct served_file {
    const page_file* file;
    std::string_view type;
    bool is_immutable;
    std::string tag;  // of `plain`
  };
  response send(const served_file& f, const request& r) const;

  std::unordered_map<std::string_view, served_file> files_;
  std::string index_;  // empty: there are no pages
  bool compresses_;
};

}  // namespace crema::http
