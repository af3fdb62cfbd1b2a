#include "core/queries/virtual_view.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace crema {

namespace {

bool hold_same_values(const field_spec& a, const field_spec& b) {
  return a.name == b.name && a.kind == b.kind && a.nullable == b.nullable && a.format == b.format && a.literals == b.literals &&
         a.member_min == b.member_min && a.member_max == b.member_max && std::ranges::equal(a.parts, b.parts, hold_same_values);
}

}  // namespace

virtual_view::virtual_view(const view_declaration& view, const context_declaration& source) : view_(view), source_(source) {
  const auto& fields = source.state->fields;
  positions_.reserve(view.resource.row->fields.size());
  for (const auto& own : view.resource.row->fields) {
    const auto same = std::ranges::find_if(fields, [&](const field_spec& f) { return hold_same_values(own, f); });
    positions_.push_back(static_cast<std::size_t>(same - fields.begin()));
  }
}

std::optional<virtual_view> virtual_view::of(const system_declaration& system, collection_ref from) {
  if (!from.view || !system.views[from.index].source) return std::nullopt;
  const auto& view = system.views[from.index];
  return virtual_view(view, system.contexts[*view.source]);
}

std::vector<std::string> virtual_view::mistakes_in(const view_declaration& view, const context_declaration& source) {
  const auto lacks = [&](const std::string& what) {
    return "view '" + view.name + "' selects from '" + source.name + "', which has no " + what +
           "; declare it in that context, or remove selects_from()";
  };
  if (source.state == nullptr) return {lacks("aggregates")};
  const virtual_view selected(view, source);
  std::vector<std::string> mistakes;
  for (std::size_t i = 0; i < selected.positions_.size(); ++i)
    if (selected.positions_[i] == source.state->fields.size())
      mistakes.push_back(lacks("field '" + std::string(view.resource.row->fields[i].name) + "' of the same type"));
  for (const auto& finder : view.resource.finders)
    if (!finder.sum_of && selected.find_in_source(finder) == nullptr) mistakes.push_back(lacks("finder like '" + finder.name + "'"));
  return mistakes;
}

page_request virtual_view::in_source(page_request request) const {
  const auto translate = [this](std::size_t& field) {
    if (field != id_field) field = positions_[field];
  };
  for (auto& key : request.sort)
    if (key.field) translate(*key.field);
  for (auto& filter : request.filters) translate(filter.field);
  if (!request.totals) return request;
  for (auto& key : request.totals->keys) translate(key.of.field);
  for (auto& total : request.totals->totals)
    if (total.of) translate(total.of->field);
  return request;
}

const finder_declaration& virtual_view::in_source(const finder_declaration& finder) const { return *find_in_source(finder); }

const finder_declaration* virtual_view::find_in_source(const finder_declaration& finder) const {
  const auto is_same_field = [this](std::size_t own, std::size_t other) { return own < positions_.size() && positions_[own] == other; };
  for (const auto& f : source_.resource->finders)
    if (!f.sum_of && f.up_to == finder.up_to && f.among == finder.among && f.inner == finder.inner &&
        std::ranges::equal(finder.fields, f.fields, is_same_field))
      return &f;
  return nullptr;
}

value virtual_view::select(const value& state) const {
  const auto& type = *view_.resource.row;
  auto object = type.make();
  for (std::size_t i = 0; i < positions_.size(); ++i)
    type.fields[i].set(object.get(), state.type().fields[positions_[i]].get(state.data()));
  return {type, std::move(object)};
}

std::optional<stored_row> virtual_view::select(std::optional<stored_row> found) const {
  if (found) found->row = select(found->row);
  return found;
}

result<page> virtual_view::select(result<page> found) const {
  if (found)
    for (auto& r : found->rows) r.row = select(r.row);
  return found;
}

}  // namespace crema
