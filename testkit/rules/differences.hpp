// Describes the differences between two records, for the message of a failed check.
#pragma once

#include <string>

#include <crema/record.hpp>

namespace crema::testing {

/// Formats the field `f` of `object` as JSON, even if the field is declared as hidden.
std::string field_as_json(const field_spec& f, const void* object);

/// Returns one line for each field that differs, each line preceded by a line break. Empty if all fields are equal, or if the two values
/// have different types.
std::string differences(const value& actual, const value& expected);

}  // namespace crema::testing
