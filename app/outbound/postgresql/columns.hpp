// How a record's fields are columns of a table: their types, and values as texts in both directions. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "behaviors/core/record.hpp"

namespace crema::outbound {

/// "phoneNumber" → "\"phone_number\"": an identifier in SQL.
std::string sql_name(std::string_view name);

/// ",\"phone_number\" text,\"qty\" bigint": as CREATE TABLE wants them.
std::string column_definitions(const record_type& type);
/// ",\"phone_number\",\"created\"": as SELECT wants them, so that value_from_columns reads them.
std::string column_readings(const record_type& type);

/// "\t01012345678\t2": a line of COPY goes on with them.
void append_columns(std::string& line, const value& row);
void append_copy_text(std::string& line, std::string_view text);

/// The record again: `texts` are its columns from the one at `first` on.
value value_from_columns(const record_type& type, const std::vector<std::optional<std::string>>& texts, std::size_t first);

/// A value as a parameter of a statement.
std::optional<std::string> parameter_text(const field_spec& f, const scalar& s);

}  // namespace crema::outbound
