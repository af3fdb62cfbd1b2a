#include "app/import/csv_source.hpp"

#include <algorithm>
#include <utility>

#include <crema/text.hpp>
#include "core/base/text/text.hpp"
#include "core/encoding/flat_table.hpp"
#include "core/encoding/spreadsheet_text.hpp"
#include "core/import/import_line.hpp"
#include "core/values/nested.hpp"

namespace crema::csv {

namespace {

// Whether all names are those that an export of the context has. An export of an earlier version may have fewer.
bool is_export_of(const context_declaration& context, const std::string& list, const std::vector<std::string>& names) {
  const auto tables = flat_tables_of(*context.state);
  const auto exported = std::ranges::find(tables, list, &flat_table::list);
  return exported != tables.end() && names.front() == "id" && std::ranges::all_of(names, [&](const std::string& name) {
           return std::ranges::any_of(exported->columns, [&](const auto& c) { return c.prefix + c.name == name; });
         });
}

void learn_from_row(conventions& spelling, const std::vector<binding>& all, const row& r) {
  for (const auto& b : all) {
    if (b.column) spelling.learn_from(*b.field, r.cells[*b.column]);
    learn_from_row(spelling, b.parts, r);
  }
}

file_error missing_column(const table& t, const std::string& what) {
  return file_error(place_in(t.file, t.header.line) + what + " The columns are " + quoted_list(t.header.cells) + ".");
}

// A spreadsheet may show the key 17 as 17.00 in only one of the files. Three zeros might be thousands.
std::string key_in(std::string_view cell) {
  const auto mark = cell.find_first_not_of("0123456789"), last = cell.find_last_not_of('0');
  const bool has_zero_fraction = mark == last && mark != cell.npos && (cell[mark] == '.' || cell[mark] == ',') && cell.size() - mark != 4;
  return has_zero_fraction ? std::string(cell.substr(0, mark)) : from_spreadsheet_text(cell, false);
}

std::string joined_cells(const row& r, const std::vector<std::size_t>& columns, std::size_t count) {
  std::string key;
  for (std::size_t i = 0; i < count; ++i) key += key_in(trimmed(r.cells[columns[i]])) + '\0';
  return key;
}

}  // namespace

source::source(const import_job& job, const std::filesystem::path& file) : mapping(job.command.fields, {}, job.given) {
  open(job, file, {job.given.id_column.empty() ? "id" : job.given.id_column, job.context.resource->singular + "_id", job.given.key_column});
  find_id(job);
  read_once(job);
  open_lists(job, mapping.bindings);
}

source::source(const import_job& job, const binding& of_list, const source& parent)
    : list(of_list.path), mapping(of_list.field->parts, list, job.given) {
  // In SQL, the key `id` of the table of orders is usually called `order_id` in the table of their items.
  const auto& parent_name = parent.rows.header.cells[parent.key_columns.front()];
  const auto key_names = job.given.item_key_column.empty() ? std::vector{job.context.resource->singular + "_" + parent_name, parent_name}
                                                           : std::vector{job.given.item_key_column};
  open(job, given_for(job.given.item_files, list).value_or(""), key_names);
  find_parent_key(job, parent, key_names);
  constexpr std::uint64_t usual_row_bytes = 32;
  items.emplace(std::filesystem::file_size(rows.file) / usual_row_bytes);
  read_once(job);
  open_lists(job, mapping.bindings);
}

void source::open(const import_job& job, const std::filesystem::path& file, const std::vector<std::string>& key_names) {
  const auto& given = job.given;
  rows = table::of(file, given, [&](const std::string& name) {
    return mapping.knows(name) || (!comparable(name).empty() && std::ranges::count(key_names, comparable(name), comparable) > 0);
  });
  if (rows.header.cells.empty())
    throw file_error(file.string() + " has no header: none of its first rows has the name of a field, such as " +
                     quoted_list(mapping.fields_without_source()) + ". Add a header, or match other names with --column FIELD=COLUMN.");
  mapping.match(rows);
  const bool is_export = is_export_of(job.context, list, rows.header.cells);
  spelling = {.marks = decimal_marks(given.decimal_mark),
              .dates = {given.order_of_dates, given.first_year, given.time_zone},
              .is_comma_separated = rows.separator == ',' && rows.header.cells.size() > 1,
              .is_export = is_export};
  if (is_export && rows.separator == ';') spelling.marks.learn_from("0,5");  // such an export has decimal commas
  bool has_money = false;
  for_each_field(job.command.fields, [&](const field_spec& f) { has_money = has_money || f.is_money; });
  if (has_money && !mapping.has_prefixed_columns()) currency_column = mapping.use_column(rows, "currency");
}

void source::find_id(const import_job& job) {
  const auto& given = job.given;
  const bool needs_id = !needs_no_id(job.context, job.command) && (!job.context.is_import_only(job.command) || !job.context.key_of);
  const bool takes_id = needs_id || job.context.lets_import_choose_id(job.command);
  if (!given.id_column.empty() && !takes_id)
    throw file_error("--id: " + in_quotes(job.command.name) + " cannot keep old ids, because " +
                     (job.context.is_import_only(job.command) ? "its context has a key or a placement" : "it is not for import only") +
                     ". Store the old id in a field, and join items with --key COLUMN.");
  if (takes_id) id_column = mapping.use_column(rows, given.id_column.empty() ? "id" : given.id_column);
  if (takes_id && !id_column && given.id_column.empty()) id_column = mapping.use_column(rows, job.context.resource->singular + "_id");
  if (!id_column && !given.id_column.empty()) throw missing_column(rows, "--id " + given.id_column + ": there is no such column.");
  if (!id_column && needs_id)
    throw missing_column(rows,
                         in_quotes(job.command.name) + " needs the id of its " + job.context.resource->singular + ". Add --id COLUMN.");
  if (given.item_files.empty()) return;
  const auto key =
      given.key_column.empty() && id_column ? id_column : mapping.use_column(rows, given.key_column.empty() ? "id" : given.key_column);
  if (!key) throw missing_column(rows, "No column joins the rows to their items. Name it with --id COLUMN or --key COLUMN.");
  key_columns = {*key};
}

// A column `id` of a table of items is the item's own id, except in an export.
void source::find_parent_key(const import_job& job, const source& parent, const std::vector<std::string>& key_names) {
  for (const auto& name : key_names)
    if (key_columns.empty() && (comparable(name) != "id" || mapping.has_prefixed_columns() || !job.given.item_key_column.empty()))
      if (const auto column = mapping.use_column(rows, name)) key_columns = {*column};
  if (key_columns.empty())
    throw missing_column(rows, "No column joins the items to the rows of " + parent.rows.file.string() + ". Name it with --key " +
                                   parent.rows.header.cells[parent.key_columns.front()] + "=COLUMN.");
  index_names = parent.index_names;
  for (const auto& name : index_names) {
    const auto column = mapping.use_column(rows, name);
    if (!column) throw missing_column(rows, "The items of a list within a list need the column " + in_quotes(name) + ".");
    key_columns.push_back(*column);
  }
  index_column = mapping.use_column(rows, list + ".index");
  if (!index_column) return;
  key_columns.push_back(*index_column);
  index_names.push_back(list + ".index");
}

std::string source::key_of(const row& r) const { return joined_cells(r, key_columns, key_columns.size()); }

void source::scan(const import_job& job, const std::string& activity, const std::function<bool(row&)>& visit) const {
  const auto stage = activity + " " + rows.file.filename().string();
  const auto total = std::filesystem::file_size(rows.file);
  std::uint64_t reported = 0;
  rows.for_each_row([&](row& r, std::uint64_t bytes_read) {
    if (std::exchange(reported, bytes_read) != bytes_read) job.on_progress(stage, bytes_read, total);
    return visit(r);
  });
}

// A value such as 03/04/1997 in the first row may be settled by the last row, so the conversion needs a pass before it.
void source::read_once(const import_job& job) {
  scan(job, "Reading", [&](row& r) {
    learn_from_row(spelling, mapping.bindings, r);
    if (!items) return true;
    for (std::size_t column = 0; column < r.cells.size(); ++column)
      if (!mapping.uses(column)) r.cells[column].clear();
    items->add(joined_cells(r, key_columns, key_columns.size() - (index_column ? 1 : 0)), r);
    return true;
  });
}

void source::open_lists(const import_job& job, const std::vector<binding>& all) {
  for (const auto& b : all) {
    open_lists(job, b.parts);
    if (!b.has_items) continue;
    if (!list.empty() && !index_column)
      throw missing_column(rows, "Items that have a list of their own need the column " + in_quotes(list + ".index") + ".");
    lists[b.path] = std::make_unique<source>(job, b, *this);
  }
}

void source::for_each_file(const std::function<void(source&)>& visit) {
  visit(*this);
  for (const auto& [path, of_list] : lists) of_list->for_each_file(visit);
}

}  // namespace crema::csv
