#include "app/import/csv_conversion.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include <crema/text.hpp>
#include "core/base/text/text.hpp"
#include "core/encoding/json.hpp"
#include "core/import/import_line.hpp"

namespace crema::csv {

namespace {

// An error that concerns only one row, so that the conversion can go on and list more of them.
struct row_error : file_error {
  using file_error::file_error;
};

std::string shown_cell(std::string_view cell) {
  constexpr std::size_t characters_max = 40;
  std::size_t end = 0;
  for (std::size_t count = 0; count < characters_max && end < cell.size(); ++count) take_character(cell, end);
  return "'" + visible(cell.substr(0, end)) + (end < cell.size() ? "…' " : "' ");
}

// Writes the command of one row of the main file.
class line_writer {
 public:
  line_writer(const system_declaration& system, const import_job& job) : system_(system), job_(job) {
    default_spelling_.dates = {job.given.order_of_dates, job.given.first_year, job.given.time_zone};
    default_spelling_.marks = decimal_marks(job.given.decimal_mark);
  }

  const std::string& line_of(source& main, const row& r) {
    write(main, r);
    if (line_.size() >= import_batch_bytes_max)
      throw row_error(place_in(main.rows.file, r.line) + "The command has more than " + std::to_string(import_batch_bytes_max - 1) +
                      " bytes.");
    const auto checked = read_import_line(system_, line_);
    if (checked) return line_;
    // The row is written again to find the cell from which the rejected field came.
    sought_ = checked.why().field;
    found_place_ = place_in(main.rows.file, r.line);
    write(main, r);
    sought_.reset();
    throw row_error(found_place_ + checked.why().detail);
  }

  bool has_used_time_zone = false;

 private:
  struct cursor {
    source& file;
    const row& at;
    std::string_view currency;  // for the amounts that have no column for it
  };

  void write(source& main, const row& r) {
    line_ = R"({"command":)";
    append_json_text(line_, job_.command.name);
    if (const auto column = main.id_column) {
      if (sought_ == "id") found_place_ = main.rows.place(r.line, *column);
      const auto id = value_of(number_field(), r.cells[*column], {}, main.spelling);
      if (!id) reject(main.rows.place(r.line, *column), r.cells[*column], id.why());
      line_.append(R"(,"id":)").append(id->text);
    }
    line_ += R"(,"fields":)";
    write_object(main.mapping.bindings, {main, r, currency_in(main, r, job_.given.currency)}, {});
    line_ += '}';
  }

  static std::string_view currency_in(const source& file, const row& r, std::string_view otherwise) {
    return cell_or(r, file.currency_column, otherwise);
  }
  static std::string_view cell_or(const row& r, std::optional<std::size_t> column, std::string_view otherwise) {
    return column && !is_null(number_field(), r.cells[*column]) ? std::string_view(r.cells[*column]) : otherwise;
  }
  static const field_spec& number_field() {
    static const field_spec integer;
    return integer;
  }

  // An ambiguity ends the conversion, because one option settles it for all rows.
  [[noreturn]] static void reject(const std::string& place, std::string_view cell, const rejection& why) {
    const auto message = place + shown_cell(cell) + why.detail;
    if (why.kind == rejection_kind::conflict) throw file_error(message);
    throw row_error(message);
  }

  void write_object(const std::vector<binding>& all, const cursor& c, const std::string& outer) {
    line_ += '{';
    for (const auto& b : all) {
      const auto begin = line_.size();
      if (line_.back() != '{') line_ += ',';
      append_json_text(line_, b.field->name);
      line_ += ':';
      const auto value_begin = line_.size();
      write_value(b, c, sought_ ? outer + std::string(b.field->name) : outer);
      if (line_.size() == value_begin) line_.resize(begin);
    }
    line_ += '}';
  }

  // Writes nothing if the field is to be left out. `path` is like "lines[2].qty", and is kept only while a field is sought.
  void write_value(const binding& b, const cursor& c, const std::string& path) {
    if (b.is_list()) return write_list(b, c, path);
    if (!b.has_source()) return;
    if (!b.is_record()) return write_cell(b, c, path);
    if (!b.field->nullable || !is_all_null(b, c.at)) return write_object(b.parts, c, sought_ ? path + "." : path);
    if (!b.field->omittable) line_ += "null";
  }

  static bool is_all_null(const binding& b, const row& r) {
    return (!b.column || is_null(*b.field, r.cells[*b.column])) && !b.has_items &&
           std::ranges::all_of(b.parts, [&](const binding& part) { return is_all_null(part, r); });
  }

  void write_cell(const binding& b, const cursor& c, const std::string& path) {
    const bool has_value = b.column && !is_null(*b.field, c.at.cells[*b.column]);
    const auto place = [&] { return has_value || !b.fallback ? c.file.rows.place(c.at.line, *b.column) : "--default " + b.path + ": "; };
    if (sought_ && (sought_ == path || sought_->starts_with(path + "."))) found_place_ = place();
    if (!has_value && !b.fallback) {
      const auto null = value_of_null(*b.field);
      if (null) return void(line_ += null->text);
      throw row_error(place() + "The cell is empty or NULL, but the field " + in_quotes(b.path) + " " + null.why().detail +
                      ". Fill the cell, or add --default " + b.path + "=VALUE.");
    }
    const auto& cell = has_value ? c.at.cells[*b.column] : *b.fallback;
    const auto v = value_of(*b.field, cell, cell_or(c.at, b.currency, c.currency), has_value ? c.file.spelling : default_spelling_);
    if (!v) reject(place(), cell, v.why());
    line_ += v->text;
    has_used_time_zone = has_used_time_zone || v->uses_time_zone;
  }

  void write_list(const binding& b, const cursor& c, const std::string& path) {
    auto* const file = b.has_items ? c.file.lists.at(b.path).get() : nullptr;
    const auto items = file != nullptr ? items_of(b, c, *file) : std::vector<row>();
    const auto count = cell_or(c.at, b.column, {});
    if (!count.empty() && trimmed(count) != std::to_string(items.size()))
      throw row_error(c.file.rows.place(c.at.line, *b.column) + shown_cell(count) + "is not the number of the row's items, " +
                      (file != nullptr ? "because " + file->rows.file.string() + " has " + std::to_string(items.size()) + "."
                                       : "because they have no file. Add --items " + b.path + "=FILE."));
    if (file == nullptr || (items.empty() && b.column && count.empty() && b.field->nullable)) return;
    line_ += '[';
    for (std::size_t i = 0; i < items.size(); ++i) {
      if (i > 0) line_ += ',';
      const auto begin = line_.size();
      const auto item_path = sought_ ? path + "[" + std::to_string(i) + "]" : path;
      write_value(file->mapping.bindings.front(), {*file, items[i], currency_in(*file, items[i], c.currency)}, item_path);
      if (line_.size() == begin) line_ += "null";
    }
    line_ += ']';
  }

  static std::vector<row> items_of(const binding& list, const cursor& c, source& file) {
    auto found = file.items->take(c.file.key_of(c.at), c.at.line, list.field->max_items);
    const auto place = [&] { return c.file.rows.place(c.at.line, c.file.key_columns.back()); };
    if (found.other_user != 0)
      throw row_error(place() + "Line " + std::to_string(found.other_user) + " has the same key, so both rows would get the same items.");
    if (found.rows.size() > list.field->max_items)
      throw row_error(place() + file.rows.file.string() + " has more items for this row than the " + std::to_string(list.field->max_items) +
                      " that the field " + in_quotes(list.path) + " may have.");
    if (const auto index = file.index_column)
      std::ranges::stable_sort(found.rows, {}, [&](const row& r) { return number_from<std::uint64_t>(trimmed(r.cells[*index])); });
    return std::move(found.rows);
  }

  const system_declaration& system_;
  const import_job& job_;
  conventions default_spelling_;
  std::string line_;
  std::optional<std::string> sought_;  // the path of a field that the check of the command has rejected
  std::string found_place_;
};

void write_lines(line_writer& writer, source& main, const import_job& job, std::ostream& out) {
  constexpr std::size_t errors_max = 20;
  std::vector<std::string> errors;
  std::uint64_t next_line = 1;
  main.scan(job, "Checking", [&](const row& r) {
    try {
      const auto& line = writer.line_of(main, r);
      for (; next_line < r.line; ++next_line) out << '\n';
      ++next_line;
      out << line << '\n';
    } catch (const row_error& e) {
      if (std::ranges::count(errors, std::string_view(e.what())) == 0) errors.emplace_back(e.what());
    }
    return errors.size() < errors_max;
  });
  if (errors.size() == errors_max) errors.emplace_back("The later rows were not checked.");
  std::string all;
  for (const auto& error : errors) all += (all.empty() ? "" : "\n") + error;
  if (!all.empty()) throw file_error(all);
  if (!out.flush()) throw temporary_file_failure();
}

void reject_orphans(const source& parent) {
  for (const auto& [path, file] : parent.lists) {
    if (const auto orphan = file->items->first_orphan())
      throw file_error(file->rows.place(orphan->line, file->key_columns.front()) + shown_cell(orphan->cells[file->key_columns.front()]) +
                       "belongs to no row of " + parent.rows.file.string() + ", so this item would be lost. Correct or remove it.");
    reject_orphans(*file);
  }
}

std::vector<std::string> notes_on(source& main, const options& given) {
  std::vector<std::string> notes;
  std::set<std::string> lists;
  main.for_each_file([&](const source& file) {
    const auto name = file.rows.file.string();
    lists.insert(comparable(file.list));
    if (file.rows.rows_above > 0)
      notes.push_back(name + ": the header is in line " + std::to_string(file.rows.header.line) + ", and the text above it is ignored.");
    if (const auto unused = file.mapping.unused_columns(file.rows); !unused.empty())
      notes.push_back(name + ": these columns are not used: " + quoted_list(unused) + ".");
    if (const auto unset = file.mapping.fields_without_source(); !unset.empty())
      notes.push_back(name + ": these fields have no column, and get their defaults: " + quoted_list(unset) + ".");
  });
  for (const auto& [list, file] : given.item_files)
    if (!lists.contains(comparable(list))) throw file_error("--items " + list + ": the list that contains this list needs --items, too.");
  return notes;
}

}  // namespace

converted_file convert(const system_declaration& system, const std::filesystem::path& file, const options& given,
                       const progress_handler& on_progress) {
  const auto named = importable_named(system, given.command);
  if (!named) throw file_error("--" + named.why().detail);
  const import_job job{*named->first, *named->second, given, on_progress};
  check_field_options(job.command, given);
  source main(job, file);
  converted_file converted{open_temporary_stream(), notes_on(main, given)};
  line_writer writer(system, job);
  write_lines(writer, main, job, converted.lines);
  reject_orphans(main);
  if (writer.has_used_time_zone)
    converted.notes.push_back("Times without an offset are read in the time zone " + given.time_zone + "; --time-zone names another one.");
  return converted;
}

}  // namespace crema::csv
