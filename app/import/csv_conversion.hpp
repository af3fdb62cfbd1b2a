// Converts CSV files into the JSON lines of an import (ADR 180).
#pragma once

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include <crema/declaration.hpp>
#include "app/import/csv_options.hpp"
#include "app/import/csv_source.hpp"

namespace crema::csv {

struct converted_file {
  /// A temporary file of valid commands. Each has the line number of its row, and the other lines are empty.
  std::fstream lines;
  /// Sentences for the user: the columns and fields that were not matched, and the time zone if it was needed.
  std::vector<std::string> notes;
};

/// Throws file_error, which lists the first invalid rows. Memory does not grow with the files.
converted_file convert(const system_declaration& system, const std::filesystem::path& file, const options& given,
                       const progress_handler& on_progress);

}  // namespace crema::csv
