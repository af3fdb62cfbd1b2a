// Describes everything that determines the stored form of a view or index. If the description changes, the view or index is rebuilt.
#pragma once

#include <string>

#include <crema/declaration.hpp>

namespace crema {

/// Its version, its row's fields with their defaults, and the events that it takes.
std::string definition_of(const view_declaration& view);
/// The searched fields, and the version of the row's type: an upcaster may change any field of a stored row.
std::string definition_of(const record_type& row, const finder_declaration& finder);

}  // namespace crema
