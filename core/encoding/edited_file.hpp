// Reads the small files that people edit: settings, permissions, machines, keys and secrets.
//
// The functions throw std::invalid_argument. Its message continues a sentence that begins with the file's name, as in "is longer than 4096
// bytes". It never contains the path, because an operator may have given a secret in place of its file.
#pragma once

#include <cstddef>
#include <filesystem>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>

namespace crema {

/// Returns the text without a byte order mark. A longer file is rejected without being loaded.
std::string read_edited_file(const std::filesystem::path& file, std::size_t bytes_max = std::size_t{1} << 20U);
/// Returns the text without the line ends after it.
std::string read_secret_file(const std::filesystem::path& file);
/// Names the line of a syntax error, and rejects a member that is given twice.
nlohmann::json parse_edited_json(std::string_view text);

}  // namespace crema
