// The report of /actuator/imports/{name}.
#pragma once

#include <cstdint>

#include "core/reports/report.hpp"

namespace crema::reports {

struct imported_lines {
  static constexpr std::string_view schema_name = "import";

  /// The checksum is a text, because some JSON parsers cannot represent 64-bit integers.
  struct block {
    static constexpr std::string_view schema_name = "importedBlock";

    std::uint64_t first_line = 0;
    std::string imported{};
    std::optional<std::string> checksum{};

    static void fields(auto&& f, auto&... r) {
      f("firstLine", first, r.first_line...);
      f("imported", about("One bit for each line, in hexadecimal; the lowest bit comes first."), r.imported...);
      f("checksum", about("The sum of the checksums of these lines. An erasure may have removed it."), r.checksum...);
    }
  };

  std::vector<block> blocks{};

  static void fields(auto&& f, auto&... r) { f("blocks", appended, r.blocks...); }
};

}  // namespace crema::reports
