#include "core/declaration/derived_definition.hpp"

#include <set>
#include <span>

#include "core/declaration/schema.hpp"
#include "core/encoding/codec.hpp"

namespace crema {

std::string definition_of(const view_declaration& view) {
  const auto& row = *view.resource.row;
  std::set<std::string> lines{"row version " + std::to_string(row.version)};
  for (const auto& f : row.fields) lines.insert(schema_of(f));
  for (const auto key : row.removed_keys) lines.insert("without " + std::string(key));
  for (const auto& p : view.projections) lines.insert("takes " + std::string(p.event->stored_name) + ": " + conversions_of(*p.event));
  if (const auto& placement = view.placement) {
    lines.insert("placement " + std::to_string(static_cast<int>(placement->kind)));
    for (const auto at : placement->fields) lines.insert("placement field " + row.fields[at].stored_key());
  }
  if (view.key_finder) lines.insert("key " + view.resource.finders[*view.key_finder].stored_path(row, 0));
  auto text = view.name + " version " + std::to_string(view.version);
  for (const auto& line : lines) text += '\n' + line;
  return text;
}

// The index stores a literal (an enum value) by its id, not by its position. So adding or reordering literals normally leaves the
// definition unchanged. The exception is a finder (a declared query) with an upper bound, because its results depend on the order of the
// literals.
std::string definition_of(const record_type& row, const finder_declaration& finder) {
  auto text = std::to_string(row.version) + (finder.up_to ? " up to" : "") + (finder.ignores_case ? " ignoring case" : "");
  for (std::size_t i = 0; i < finder.fields.size(); ++i) {
    const auto& f = finder.parameter(row, i);
    text += '\n' + finder.stored_path(row, i);
    const auto replaced = std::span(f.stored_literals).subspan(f.literals.size());
    std::set<std::string> literals;
    for (const auto& l : replaced) literals.insert(" without " + std::string(l.name));
    if (i == 0)
      for (const auto position : finder.among) literals.insert(" among " + std::to_string(to_number(stored_id_of(f, position))));
    for (const auto& l : literals) text += l;
    if (finder.up_to && i + 1 == finder.fields.size())
      for (const auto& l : f.stored_literals) text.append(" ").append(l.name);
  }
  return text;
}

}  // namespace crema
