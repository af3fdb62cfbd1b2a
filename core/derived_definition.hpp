// Texts of all that the stored form of a view, or of a finder's index, depends on. What was made under another text is rebuilt.
#pragma once

#include <string>

#include <crema/declaration.hpp>

namespace crema {

/// Its version, its row's fields with their defaults, and the events that it takes.
std::string definition_of(const view_declaration& view);
/// What it searches, and the version of the row's type: an upcaster may change any field of a stored row.
std::string definition_of(const record_type& row, const finder_declaration& finder);

}  // namespace crema
