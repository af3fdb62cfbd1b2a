// How two records differ, for the message of a failure.
#pragma once

#include <string>

#include <crema/record.hpp>

namespace crema::testing {

/// One field of `object` as JSON, also if it is hidden.
std::string field_as_json(const field_spec& f, const void* object);

/// A line for each field that differs, each after a line break. Empty if none does, or if the two are not of one type.
std::string differences(const value& actual, const value& expected);

}  // namespace crema::testing
