// Checks of every idle node: no work is pending, all gauges are zero, the stored data match the journal, and the views match a rebuild.
#pragma once

#include <map>

#include "tests/actors/stepped_node.hpp"

namespace crema::testing {

std::map<std::string, std::string> table_of(const storage::store& s, storage::table t);

std::unique_ptr<storage::store> copy_of(const storage::store& s);

/// Every field of every row, by view and id.
std::map<std::pair<std::uint16_t, std::uint64_t>, std::string> view_rows_of(const storage::store& s, const system_declaration& system);

void check_disk(stepped_node& n);

void check_at_rest(stepped_node& n);

}  // namespace crema::testing
