// One file of the web UI, embedded in the binary.
#pragma once

#include <string_view>

namespace crema::http {

/// All members refer to static storage.
struct page_file {
  std::string_view name;  ///< the path below /ui/, such as "index.html" or "app-5QZ3K2AB.js"
  std::string_view plain;
  std::string_view gzip;
};

}  // namespace crema::http
