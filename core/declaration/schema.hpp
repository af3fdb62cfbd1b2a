// Describes a declaration's stored types independently of their order, and checks whether another declaration is compatible with them. See
// docs/schema-evolution.md for the rules and docs/formats/record.md for the format. Pure and thread-safe.
//
// Views and finders are not part of a schema. They are derived, and built again when they change.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <crema/declaration.hpp>

namespace crema {

/// JSON. Renaming with stored_as and reordering leave it as it is.
std::string schema_of(const system_declaration& system);

/// Why `system` would misread data that were written under `stored_schema`: one sentence for each reason, with the line that fixes it.
/// Empty if compatible. Throws decode_error if the text is not a schema.
std::vector<std::string> incompatibilities(std::string_view stored_schema, const system_declaration& system);

/// The contexts that have gained or lost placed_by or lives_with. In several shards, their aggregates would be looked for elsewhere.
std::vector<std::string> contexts_with_changed_placement(std::string_view stored_schema, const system_declaration& system);

/// The declared changes by which stored records of the type read differently than before: its version, upcasters, removed fields and
/// replaced literals. What was derived from such records has to be derived again. A new or renamed field is not among them.
std::string conversions_of(const record_type& type);

/// Describes each pair of names with the same stored id, and the line that fixes it.
std::vector<std::string> validate_stored_names(const system_declaration& system);

/// A field's stored key and type, with its parts. Equal for two fields that store and read values alike.
std::string schema_of(const field_spec& f);

}  // namespace crema
