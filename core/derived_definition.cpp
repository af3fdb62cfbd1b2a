#include "core/derived_definition.hpp"

#include <set>
#include <string_view>

#include "base/text/text.hpp"
#include "core/codec.hpp"

namespace crema {

namespace {

// Literals are listed, as rows and index keys hold their numbers.
std::string shape_of(const field_spec& f) {
  auto text = std::string(f.name) + ' ' + std::to_string(static_cast<int>(f.kind)) + (f.nullable ? "?" : "");
  for (const auto literal : f.literals) text.append(" ").append(literal);
  for (const auto& part : f.parts) text += " (" + shape_of(part) + ")";
  return text;
}

std::string default_of(const field_spec& f, const void* defaults) {
  const auto s = f.get(defaults);
  const auto* const parts = std::get_if<nested>(&s);
  if (parts == nullptr) return to_hex(ordered_key(s));
  std::string text;
  for (std::size_t i = 0; i < parts->size(); ++i) text += "(" + default_of(parts->field_at(i), parts->holder_at(i)) + ")";
  return text;
}

}  // namespace

std::string definition_of(const view_declaration& view) {
  const auto& row = *view.resource.row;
  auto text = view.name + " version " + std::to_string(view.version);
  for (const auto& f : row.fields) text += '\n' + shape_of(f) + " = " + default_of(f, row.defaults.get());
  std::set<std::string_view> events;
  for (const auto& p : view.projections) events.insert(p.event->name);
  for (const auto event : events) text.append("\ntakes ").append(event);
  return text;
}

std::string definition_of(const record_type& row, const finder_declaration& finder) {
  auto text = std::to_string(row.version) + (finder.up_to ? " up to" : "");
  for (std::size_t i = 0; i < finder.fields.size(); ++i) text += '\n' + finder.path(row, i) + ": " + shape_of(finder.parameter(row, i));
  for (const auto literal : finder.among) text += '\n' + std::to_string(literal);
  return text;
}

}  // namespace crema
