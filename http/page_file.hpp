// One file of the browser pages as it is in the binary.
#pragma once

#include <string_view>

namespace crema::http {

/// All of it is there as long as the program runs.
struct page_file {
  std::string_view name;  ///< below /ui/: "index.html", "app-5QZ3K2AB.js"
  std::string_view plain;
  std::string_view gzip;
};

}  // namespace crema::http
