// The parameter `expand`, which embeds the resources that a row refers to (queries.md). It reads through the port that it is given,
// and so may block.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/ports/query_port.hpp"
#include "http/resources/routes.hpp"

namespace crema::http {

/// The most bytes that may be embedded into one row.
inline constexpr std::uint64_t embedded_bytes_max = std::uint64_t{16} << 20U;

/// A reference that can be expanded. It has the name of its link.
struct expandable {
  std::string name;
  field_path field;
  std::uint16_t context = 0;  ///< of the referenced aggregates
  bool is_array = false;
};
/// The references of a context, and the link to its parent.
std::vector<expandable> expandables_of(const system_declaration& system, const context_declaration& context);
/// Parses the value of `expand`, such as "customer,lines.product".
result<std::vector<expandable>> parse_expand(std::string_view text, const resource_entry& entry);

struct expansion_source {
  const query_port& port;
  const route_table& table;
  std::string base;  ///< a result of base_url()
  shard_mask without_shards;
  std::function<bool(const resource_entry&, const stored_row&)> is_visible;  ///< whether the client may read a row
};

/// Returns the JSON object `_embedded` for each of the first rows. It stops after the row with which these objects reach page_bytes_max. A
/// resource that does not exist and one that the client may not read are both left out, so the client cannot tell them apart. Rejects a
/// first row that exceeds embedded_bytes_max. Throws query_rejected.
result<std::vector<std::string>> read_embedded(const expansion_source& source, std::span<const expandable> wanted,
                                               std::span<const stored_row> rows);

/// Adds the member `_embedded` to the JSON object with which `out` ends.
void append_embedded(std::string& out, std::string_view embedded);

}  // namespace crema::http
