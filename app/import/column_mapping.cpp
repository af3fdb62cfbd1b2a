#include "app/import/column_mapping.hpp"

#include <algorithm>
#include <functional>
#include <iterator>
#include <utility>

#include <crema/text.hpp>
#include "app/import/cell_values.hpp"

namespace crema::csv {

namespace {

// A column matches by the field's whole path, else by its path within the list's item, else by its own name.
enum matching_step : std::uint8_t { by_path, by_path_in_item, by_own_name, matching_steps };

std::string joined_path(const std::string& outer, std::string_view name) { return outer + (outer.empty() ? "" : ".") + std::string(name); }

binding binding_of(const field_spec& f, std::string path, const options& given) {
  binding b{.field = &f, .path = std::move(path)};
  b.has_items = b.is_list() && given_for(given.item_files, b.path);
  if (!b.is_list()) b.fallback = given_for(given.defaults, b.path);
  if (!b.is_record()) return b;
  for (const auto& part : f.parts)
    if (!part.hidden) b.parts.push_back(binding_of(part, joined_path(b.path, part.name), given));
  return b;
}

template <class Bindings, class Visit>
void for_each_leaf(Bindings& all, const Visit& visit) {
  for (auto& b : all) b.is_record() ? for_each_leaf(b.parts, visit) : visit(b);
}

void add_paths(const field_spec& f, const std::string& path, std::vector<std::string>& values, std::vector<std::string>& lists) {
  if (f.hidden) return;
  if (f.kind == field_kind::list) lists.push_back(path);
  if (f.kind == field_kind::list) return add_paths(f.parts.front(), path, values, lists);
  if (f.is_money) values.insert(values.end(), {path, path + ".currency"});
  if (!f.has_parts()) values.push_back(path);
  if (f.is_money) return;
  for (const auto& part : f.parts) add_paths(part, joined_path(path, part.name), values, lists);
}

}  // namespace

bool binding::has_source() const { return is_list() ? has_items : column || fallback || std::ranges::any_of(parts, &binding::has_source); }

std::string quoted_list(const std::vector<std::string>& names) {
  constexpr std::size_t shown_max = 50;
  std::string text;
  for (std::size_t i = 0; i < std::min(names.size(), shown_max); ++i) text += (i == 0 ? "" : ", ") + in_quotes(names[i]);
  return names.size() > shown_max ? text + " and more" : text;
}

std::optional<std::string> given_for(const by_field& option, const std::string& path) {
  const auto found = std::ranges::find(option, comparable(path), [](const auto& pair) { return comparable(pair.first); });
  return found == option.end() ? std::nullopt : std::optional(found->second);
}

void check_field_options(const record_type& command, const options& given) {
  std::vector<std::string> values, lists;
  for (const auto& f : command.fields) add_paths(f, std::string(f.name), values, lists);
  const auto check = [&](const std::string& option, const by_field& pairs, const std::vector<std::string>& paths, const std::string& kind) {
    std::set<std::string> named;
    for (const auto& [name, ignored] : pairs) {
      if (!named.insert(comparable(name)).second) throw file_error(option + " names " + in_quotes(name) + " twice.");
      if (std::ranges::count(paths, comparable(name), comparable) == 0)
        throw file_error(option + ": " + in_quotes(command.name) + " has no " + kind + " " + in_quotes(name) + "." +
                         (paths.empty() ? "" : " Its " + kind + "s are " + quoted_list(paths) + "."));
    }
  };
  check("--column", given.columns, values, "field");
  std::erase_if(values, [](const std::string& path) { return path.ends_with(".currency"); });  // --currency is their default
  check("--default", given.defaults, values, "field");
  check("--items", given.item_files, lists, "list");
}

column_mapping::column_mapping(const std::vector<field_spec>& fields, std::string list, const options& given)
    : list_(std::move(list)), given_(given) {
  for (const auto& f : fields)
    if (!f.hidden) bindings.push_back(binding_of(f, list_.empty() ? std::string(f.name) : list_, given));
  for (const auto& s : slots_of(bindings)) {
    for (const auto& names : s.names) known_names_.insert(names.begin(), names.end());
    if (const auto column = given_for(given.columns, s.path)) known_names_.insert(comparable(*column));
  }
}

bool column_mapping::knows(const std::string& name) const { return known_names_.contains(comparable(name)); }

std::vector<column_mapping::slot> column_mapping::slots_of(std::vector<binding>& all) const {
  std::vector<slot> slots;
  for_each_leaf(all, [&](binding& b) {
    const bool is_whole_item = b.path == list_;
    const auto outer = b.path.substr(0, b.path.size() - (is_whole_item ? 0 : b.field->name.size()));
    auto own_names = b.field->aliases;
    own_names.push_back(b.field->name);
    if (is_whole_item) own_names = {"value"};
    const auto add = [&](std::string path, std::initializer_list<std::string_view> endings, std::optional<std::size_t>& column) {
      auto& names = slots.emplace_back(slot{std::move(path), std::vector<std::vector<std::string>>(matching_steps), &column}).names;
      for (const auto ending : endings)
        for (const auto own : own_names) {
          const auto last = std::string(own).append(ending);
          names[by_path].push_back(comparable(outer + last));
          names[by_path_in_item].push_back(comparable(outer.substr(list_.size()) + last));
          if (!b.is_list()) names[by_own_name].push_back(comparable(is_whole_item ? std::string(b.field->name).append(ending) : last));
        }
    };
    if (b.is_list()) return add(b.path + ".count", {"count"}, b.column);
    if (!b.field->is_money) return add(b.path, {""}, b.column);
    add(b.path, {"", "amount"}, b.column);
    add(b.path + ".currency", {"currency"}, b.currency);
  });
  return slots;
}

std::optional<std::size_t> column_mapping::use_column(const table& t, const std::string& name) {
  const auto& names = t.header.cells;
  const bool is_exact = std::ranges::count(names, name) == 1;
  std::optional<std::size_t> found;
  for (std::size_t column = 0; column < names.size(); ++column) {
    if (is_exact ? names[column] != name : comparable(names[column]) != comparable(name)) continue;
    if (found) throw file_error(t.place(t.header.line, column) + "Another column has this name. Rename one of them.");
    found = column;
  }
  if (found) used_.insert(*found);
  return found;
}

void column_mapping::match(const table& t) {
  const auto slots = slots_of(bindings);
  for (const auto& s : slots)
    if (const auto name = given_for(given_.columns, s.path); name && !(*s.column = use_column(t, *name)))
      throw file_error(place_in(t.file, t.header.line) + "--column " + s.path + "=" + *name +
                       ": there is no such column. The columns are " + quoted_list(t.header.cells) + ".");
  std::vector<std::string> names;
  std::ranges::transform(t.header.cells, std::back_inserter(names), comparable);
  // In an export of items, the columns without the list's path belong to the row that has the list.
  for (std::size_t step = by_path; step < matching_steps && !has_prefixed_columns_; ++step)
    for (std::size_t column = 0; column < names.size(); ++column) {
      const auto matches = [&](const slot& s) {
        return std::ranges::count(s.names[step], names[column]) > 0 && !given_for(given_.columns, s.path);
      };
      if (used_.contains(column) || std::ranges::count_if(slots, matches) != 1) continue;
      const auto& s = *std::ranges::find_if(slots, matches);
      if (*s.column && std::ranges::count(s.names[step], names[**s.column]) > 0)
        throw file_error(t.place(t.header.line, column) + "Column " + in_quotes(t.header.cells[**s.column]) + " also matches the field " +
                         in_quotes(s.path) + ". Choose one with --column " + s.path + "=COLUMN.");
      if (*s.column) continue;
      *s.column = column;
      used_.insert(column);
      has_prefixed_columns_ = has_prefixed_columns_ || (!list_.empty() && t.header.cells[column].starts_with(list_ + "."));
    }
  require_mandatory(t, bindings);
}

void column_mapping::require_mandatory(const table& t, const std::vector<binding>& all) const {
  for (const auto& b : all) {
    const bool is_needed = b.field->required || b.path == list_;
    if (b.is_record() && (is_needed || b.has_source())) require_mandatory(t, b.parts);
    if (!is_needed || b.has_source()) continue;
    const auto start = place_in(t.file, t.header.line) + "The field " + in_quotes(b.path) + " is mandatory, but ";
    if (b.is_list()) throw file_error(start + "has no items. Name their file with --items " + b.path + "=FILE.");
    const auto unused = unused_columns(t);
    throw file_error(start + "no column has its name. Add --column " + b.path + "=COLUMN or --default " + b.path + "=VALUE." +
                     (unused.empty() ? "" : " These columns are unused: " + quoted_list(unused) + "."));
  }
}

std::vector<std::string> column_mapping::unused_columns(const table& t) const {
  std::vector<std::string> names;
  for (std::size_t column = 0; column < t.header.cells.size(); ++column)
    if (!used_.contains(column)) names.push_back(t.header.cells[column]);
  return names;
}

std::vector<std::string> column_mapping::fields_without_source() const {
  std::vector<std::string> paths;
  for_each_leaf(bindings, [&](const binding& b) {
    if (!b.has_source()) paths.push_back(b.path);
  });
  return paths;
}

}  // namespace crema::csv
