// The browser pages below /ui/: files from the binary, the same for everybody. What they show comes from the other paths.
//
// The pages have routes of their own, so index.html answers for each path that is no file. Written into it are what stands
// before "/ui/" where the node is asked (a system's prefix, a proxy's), and in data-system="" and data-time-zone="" which system is served
// and where, as a browser that has not signed in may not ask for that. Immutable; any thread.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>

#include "http/message/message.hpp"
#include "http/settings.hpp"

namespace crema::http {

class pages {
 public:
  pages(const server_settings& settings, std::string_view system);

  /// `below`: the path's segments behind /ui/; `prefix`: what stands before /ui/.
  response answer(const request& r, std::span<const std::string> below, const std::string& prefix) const;
  /// Leads a browser that asks for the root to the pages; nothing: the client wants links, or there are no pages.
  std::optional<response> lead_to(const request& r, const std::string& prefix) const;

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
