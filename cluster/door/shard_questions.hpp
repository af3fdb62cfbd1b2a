// What a node asks of a shard: the first byte of a question. FROZEN: docs/formats/links.md has what follows, and the answers.
#pragma once

#include <cstdint>

namespace crema::cluster {

enum class question : std::uint8_t {
  value = 1,    ///< of one key
  references,   ///< all rows of reference data
  entries,      ///< of a table, from a key on
  last_entry,   ///< of a table, before a key
  count,        ///< of a table's entries
  page,         ///< of a collection or a finder
  old_numbers,  ///< storage/tables/homes.hpp
  copy,         ///< of all, for a backup: is it made?
  piece         ///< of that copy
};

}  // namespace crema::cluster
