// One file of an import, ready for conversion: its columns are matched, its conventions are known, and its items are indexed.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <crema/declaration.hpp>
#include "app/import/cell_values.hpp"
#include "app/import/column_mapping.hpp"
#include "app/import/item_index.hpp"

namespace crema::csv {

/// Receives the name of a stage, such as "Reading orders.csv", and how many of its bytes are done.
using progress_handler = std::function<void(const std::string& stage, std::uint64_t done, std::uint64_t total)>;

/// What all files of an import share. It must outlive them.
struct import_job {
  const context_declaration& context;
  const record_type& command;
  const options& given;
  const progress_handler& on_progress;
};

struct source {
  /// Reads the main file, and all files of items, once. Throws file_error.
  source(const import_job& job, const std::filesystem::path& file);
  /// For the items of a list that belongs to the rows of `parent`.
  source(const import_job& job, const binding& list, const source& parent);

  /// The text that the items of this row have as their key.
  std::string key_of(const row& r) const;
  /// Calls table::for_each_row(), and reports the progress.
  void scan(const import_job& job, const std::string& activity, const std::function<bool(row&)>& visit) const;
  /// Visits this file, and those of its items at any depth.
  void for_each_file(const std::function<void(source&)>& visit);

  const std::string list;  ///< the path of the list; empty for the main file
  column_mapping mapping;
  table rows;
  conventions spelling;
  std::optional<std::size_t> id_column;
  std::optional<std::size_t> currency_column;  ///< for the amounts that have no such column of their own
  std::optional<std::size_t> index_column;     ///< the item's position in its list
  /// The columns that identify a row. In a file of items, all but the index identify the parent's row.
  std::vector<std::size_t> key_columns;
  std::vector<std::string> index_names;                  ///< the names of the index columns among key_columns, outermost first
  std::optional<item_index> items;                       ///< the rows of a file of items
  std::map<std::string, std::unique_ptr<source>> lists;  ///< by their paths

 private:
  void open(const import_job& job, const std::filesystem::path& file, const std::vector<std::string>& key_names);
  void find_id(const import_job& job);
  void find_parent_key(const import_job& job, const source& parent, const std::vector<std::string>& key_names);
  void read_once(const import_job& job);
  void open_lists(const import_job& job, const std::vector<binding>& all);
};

}  // namespace crema::csv
