// Serves the web UI under /ui/: static files embedded in the binary. The UI gets its data from the other endpoints.
//
// The UI does its routing in the browser, so every path that is not a file returns index.html. In that page, the server inserts the
// system's or proxy's prefix before each "/ui/". It also fills in attributes such as data-system="" and data-time-zone="", because a
// browser cannot query these values before it signs in. Immutable and thread-safe.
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

  /// Serves a file or index.html. `below` has the path segments after /ui/, and `prefix` is the part of the path before /ui/.
  response answer(const request& r, std::span<const std::string> below, const std::string& prefix) const;
  /// Redirects a browser from the root to the UI. Returns nullopt if the client wants links, or there is no UI.
  std::optional<response> browser_redirect(const request& r, const std::string& prefix) const;

 private:
  struct served_file {
    const page_file* file;
    std::string_view type;
    bool is_immutable;
    std::string tag;  // the ETag of the uncompressed file
  };
  response send(const served_file& f, const request& r) const;

  std::unordered_map<std::string_view, served_file> files_;
  std::string index_;  // the text of index.html; empty if the build has no web UI
  bool compresses_;
};

}  // namespace crema::http
