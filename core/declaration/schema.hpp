// A schema describes the types that a system stores, independently of the order in which they are declared. The schema is stored with the
// data, so that a later version of the program can check whether it would read the data correctly. See how-to/change-a-schema.md for the
// rules and docs/internals/formats/record.md for the format. All functions are pure and thread-safe.
//
// Views and finders are not part of a schema. They are derived data, and are rebuilt when they change.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <crema/declaration.hpp>

namespace crema {

/// The system's schema as JSON. Reordering declarations, or renaming them with stored_as, does not change the result.
std::string schema_of(const system_declaration& system);

/// The reasons why `system` would misread data that was written under `stored_schema`. Each reason is a message that includes the line of
/// code that fixes it. Empty if the system is compatible. Throws decode_error if the text is not a schema.
std::vector<std::string> incompatibilities(std::string_view stored_schema, const system_declaration& system);

/// The contexts that have gained or lost a placement rule (placed_by or colocated_with, which choose an aggregate's shard) since the schema
/// was stored. In a system with several shards, their existing aggregates would be looked up in the wrong shard.
std::vector<std::string> contexts_with_changed_placement(std::string_view stored_schema, const system_declaration& system);

/// The fields that a context's state has gained since a schema was stored.
struct new_state_fields {
  std::vector<std::string> in_stored_events;  ///< stored events have their values, so the stored states must be rebuilt
  std::vector<std::string> mandatory;         ///< the paths of the other new fields that are mandatory, and that old rows lack
};
new_state_fields new_fields_of(std::string_view stored_schema, const context_declaration& context);

/// Describes the declared conversions that change how stored records of this type are read: the version, upcasters, removed fields and
/// replaced literals. If the description changes, data that was derived from such records must be rebuilt. New and renamed fields are not
/// included.
std::string conversions_of(const record_type& type);

/// Returns an error message for each pair of names that have the same stored id. The message includes the line of code that fixes it.
std::vector<std::string> validate_stored_names(const system_declaration& system);

/// A field's stored key and type, including its nested fields. Two fields have the same result if they store and read values in the same
/// way.
std::string schema_of(const field_spec& f);

}  // namespace crema
