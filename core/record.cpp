#include <crema/record.hpp>

#include <algorithm>
#include <stdexcept>

#include "core/nested.hpp"

namespace crema {

namespace {

// To a caller, who does not see hidden parts.
bool looks_the_same(const scalar& a, const scalar& b) {
  const auto *x = std::get_if<nested>(&a), *y = std::get_if<nested>(&b);
  if (x == nullptr || y == nullptr) return a == b;
  if (x->size() != y->size()) return false;
  for (std::size_t i = 0; i < x->size(); ++i)
    if (const auto& f = x->field_at(i); !f.hidden && !looks_the_same(f.get(x->holder_at(i)), f.get(y->holder_at(i)))) return false;
  return true;
}

}  // namespace

std::size_t nested::size() const noexcept { return field->vector != nullptr ? field->vector->size(object) : field->parts.size(); }
const field_spec& nested::field_at(std::size_t i) const noexcept { return field->parts[field->vector != nullptr ? 0 : i]; }
const void* nested::holder_at(std::size_t i) const noexcept { return field->vector != nullptr ? field->vector->at(object, i) : object; }

std::strong_ordering operator<=>(const nested& a, const nested& b) {
  const auto shared = std::min(a.size(), b.size());
  for (std::size_t i = 0; i < shared; ++i)
    if (const auto order = a.field_at(i).get(a.holder_at(i)) <=> b.field_at(i).get(b.holder_at(i)); order != 0) return order;
  return a.size() <=> b.size();
}

bool operator==(const nested& a, const nested& b) { return a.size() == b.size() && (a <=> b) == 0; }

void field_spec::mark(bool field_spec::*flag) noexcept {
  this->*flag = true;
  if (is_money) return;
  for (auto& part : parts) part.mark(flag);
}

field_spec&& field_spec::items(std::size_t fewest, std::size_t most) && {
  auto* list = this;
  while (list->kind == field_kind::list && list->max_items != 0) list = &list->parts.front();
  if (list->kind != field_kind::list || most == 0 || fewest > most)
    throw std::logic_error("field '" + std::string(name) +
                           "': call items(fewest, most) once for each list, with most >= 1 and most >= fewest");
  list->min_items = fewest;
  return with(list->max_items, most);
}

field_spec& field_spec::limited() {
  if (kind == field_kind::list || is_money) return parts.front().limited();
  if (kind == field_kind::record)
    throw std::logic_error("field '" + std::string(name) + "' is a record: put the limit on one of its fields");
  return *this;
}

field_list detail::fields_of_nested(field_list (*fields)(), std::string_view name) {
  struct call {
    field_list (*fields)();
    const call* outer;
  };
  thread_local const call* innermost = nullptr;
  for (const auto* c = innermost; c != nullptr; c = c->outer)
    if (c->fields == fields)
      throw std::logic_error("field '" + std::string(name) + "' is a record that contains itself: refer to the other one by a number");
  const call this_call{fields, innermost};
  const std::unique_ptr<const call, void (*)(const call*)> leave(innermost = &this_call, [](const call* c) { innermost = c->outer; });
  return fields();
}

void detail::copy_nested(const field_spec& f, void* member, const nested& from) {
  void* const to = f.renew(member);
  for (std::size_t i = 0; i < from.size(); ++i) {
    const auto part = from.field_at(i).get(from.holder_at(i));
    if (f.kind == field_kind::list)
      f.parts.front().set(f.append(to), part);
    else
      f.parts.at(i).set(to, part);
  }
}

record_type::record_type(const record_traits& traits)
    : record_traits(traits), fields(list_fields()), defaults(make()), is_flat(std::ranges::none_of(fields, &field_spec::has_parts)) {}

std::shared_ptr<void> record_type::own(void* object) const { return {object, destroy}; }

const field_spec* record_type::find(std::string_view field_name) const noexcept { return find_field(fields, field_name); }

const field_spec* changed_since(const as_read& sent, const void* present) {
  for (const auto at : sent.fields)
    if (const auto& f = sent.row.type().fields[at]; !looks_the_same(f.get(sent.row.data()), f.get(present))) return &f;
  return nullptr;
}

field_list detail::fields_of(std::initializer_list<placed_part> parts) {
  field_list all;
  for (const auto& part : parts)
    for (auto& f : part.fields()) all.emplace_back(std::move(f)).offset += part.offset;
  return all;
}

}  // namespace crema
