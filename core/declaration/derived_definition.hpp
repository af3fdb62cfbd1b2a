// Describes everything that determines the stored form of a view or index. If the description changes, the view or index is rebuilt.
#pragma once

#include <string>

#include <crema/declaration.hpp>

namespace crema {

/// Returns a text that describes a view: its version, the fields of its rows with their defaults, its placement on shards, its key, and the
/// events that it projects. The view is rebuilt when this text changes.
std::string definition_of(const view_declaration& view);
/// Returns a text that describes the index of a finder (a declared query): the searched fields, and the version of the row type. The index
/// is rebuilt when this text changes. The version is included because an upcaster may change any field of a stored row.
std::string definition_of(const record_type& row, const finder_declaration& finder);

}  // namespace crema
