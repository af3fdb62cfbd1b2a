#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include <crema/declaration.hpp>
#include "core/queries/stored.hpp"

namespace crema::storage {

/// The result of a snapshot's last large sort. An export reads one snapshot in pieces, and would otherwise sort again for each piece.
struct sorted_ids {
  const resource_declaration* of = nullptr;  ///< null until a sort has been kept
  const finder_declaration* finder = nullptr;
  std::vector<row_filter> conditions{};
  std::vector<sort_key> order{};

  std::optional<page_position> after{};  ///< the ids are the first that follow this position
  std::vector<std::uint64_t> ids{};
  std::uint64_t total = 0;
  bool has_more = false;
};

}  // namespace crema::storage
