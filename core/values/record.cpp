#include <crema/record.hpp>

#include <algorithm>
#include <map>
#include <set>
#include <stdexcept>

#include "core/values/cpp_name.hpp"
#include "core/values/nested.hpp"

namespace crema {

namespace {

// Compares two values, ignoring nested fields that are hidden from the API.
bool are_visibly_equal(const scalar& a, const scalar& b) {
  const auto *x = std::get_if<nested>(&a), *y = std::get_if<nested>(&b);
  if (x == nullptr || y == nullptr) return a == b;
  if (x->size() != y->size()) return false;
  for (std::size_t i = 0; i < x->size(); ++i)
    if (const auto& f = x->field_at(i); !f.hidden && !are_visibly_equal(f.get(x->holder_at(i)), f.get(y->holder_at(i)))) return false;
  return true;
}

// Throws if the struct has bytes that could hold a member which `fields` does not list. This finds what counting the members cannot: an
// unlisted base class, and any member of a struct with a constructor. In the latter, even padding could be a small member.
void require_covered(const field_list& fields, const detail::struct_info& of) {
  if (of.bytes == 0) return;
  std::map<std::size_t, std::size_t> extents{{of.bytes, 0}};
  for (const auto& f : fields)
    if (f.member_of != nullptr) extents[f.offset] = f.member_bytes;
  // Two empty bases of one type need different addresses, so the placeholders of removed fields can leave a gap.
  const bool may_be_displaced = std::ranges::any_of(fields, &field_spec::is_removed);
  std::size_t covered = 0;
  for (const auto& [offset, bytes] : extents) {
    if (offset > covered && !of.is_aggregate)
      throw std::logic_error("fields() of '" + cpp_name(*of.type) +
                             "' may omit a member, which would never be stored. List every member. If all are listed, remove the struct's "
                             "constructors and make its members public, so that they can be counted");
    if (offset >= covered + (covered == 0 ? 1 : of.alignment) && !may_be_displaced)
      throw std::logic_error("fields() of '" + cpp_name(*of.type) +
                             "' lists no member of its base class; add a field<…> for each, or it is never stored");
    covered = offset + bytes;
  }
}

// Returns the field list. Throws if the list omits a member of the struct, or lists only some of the members of a base class.
field_list checked_fields(field_list (*list)(), const detail::struct_info& of) {
  auto fields = list();
  std::map<const std::type_info*, std::set<std::size_t>> offsets;
  for (const auto& f : fields)
    if (f.member_of != nullptr) offsets[f.member_of->type].insert(f.offset);
  const auto require = [&](const detail::struct_info& s) {
    if (const auto listed = offsets[s.type].size(); listed < s.members)
      throw std::logic_error("fields() of '" + cpp_name(*s.type) + "' lists " + std::to_string(listed) + " of its " +
                             std::to_string(s.members) + " members; add a field<…> for each of the others, or it is never stored");
  };
  require(of);
  require_covered(fields, of);
  for (const auto& f : fields)
    if (f.member_of != nullptr) require(*f.member_of);
  return fields;
}

// Removes the removed_field() entries from the list, and returns their keys.
std::vector<std::string_view> take_removed(field_list& fields) {
  std::vector<std::string_view> keys;
  for (const auto& f : fields)
    if (f.is_removed) keys.push_back(f.name);
  std::erase_if(fields, [](const field_spec& f) { return f.is_removed; });
  return keys;
}

void summarize_parts(field_spec& spec) {
  spec.has_list = spec.kind == field_kind::list || std::ranges::any_of(spec.parts, &field_spec::has_list);
  spec.has_literal = std::ranges::any_of(spec.parts, &field_spec::has_literal);
}

}  // namespace

field_spec::field_spec() = default;
field_spec::field_spec(const field_spec&) = default;
field_spec::field_spec(field_spec&&) noexcept = default;
field_spec& field_spec::operator=(const field_spec&) = default;
field_spec& field_spec::operator=(field_spec&&) noexcept = default;
field_spec::~field_spec() = default;

template field_spec detail::describe_with_default(std::string_view, const bool&);
template field_spec detail::describe_with_default(std::string_view, const std::int64_t&);
template field_spec detail::describe_with_default(std::string_view, const std::string&);
template field_spec detail::describe_with_default(std::string_view, const timestamp&);

std::strong_ordering operator<=>(const nested& a, const nested& b) {
  const auto shared = std::min(a.size(), b.size());
  for (std::size_t i = 0; i < shared; ++i)
    if (const auto order = a.field_at(i).get(a.holder_at(i)) <=> b.field_at(i).get(b.holder_at(i)); order != 0) return order;
  return a.size() <=> b.size();
}

void field_spec::mark(bool field_spec::*flag) noexcept {
  this->*flag = true;
  if (is_money) return;
  for (auto& part : parts) part.mark(flag);
}

field_spec&& field_spec::items(std::size_t fewest, std::size_t most) && {
  auto* list = this;
  while (list->kind == field_kind::list && list->max_items != 0) list = &list->parts.front();
  if (list->kind != field_kind::list || most == 0 || fewest > most) {
    report("needs items(fewest, most) once for each list, with most >= 1 and most >= fewest");
    return std::move(*this);
  }
  list->min_items = fewest;
  if (list == this && fewest > 0 && !nullable) required = true;  // an omitted list would be empty, and so too short
  return with(list->max_items, most);
}

field_spec& field_spec::once(std::string_view method) {
  log.once("the field '" + std::string(name) + "'", method);
  return *this;
}

void field_spec::report(std::string_view predicate) { log.report(("the field '" + std::string(name) + "' ").append(predicate)); }

field_spec& field_spec::limited(std::string_view method, bool is_for_text) {
  once(method);
  auto* part = this;
  while (part->kind == field_kind::list || part->is_money) part = &part->parts.front();
  if (part->kind == field_kind::record)
    report("is a record; put " + std::string(method) + " on one of its fields");
  else if (part->kind == field_kind::boolean || part->kind == field_kind::literal || (part->kind == field_kind::text) != is_for_text)
    report((is_for_text ? "is not a text; remove " : "is not a number; remove ") + std::string(method));
  return *part;
}

// A limit is clamped to the range of the member's type. A wider limit would accept values that the member then truncates.
field_spec&& field_spec::at_least(std::int64_t v) && {
  auto& part = limited("at_least", false);
  return with(part.min, std::max(v, part.member_min));
}

field_spec&& field_spec::at_most(std::int64_t v) && {
  auto& part = limited("at_most", false);
  return with(part.max, std::min(v, part.member_max));
}

field_spec&& field_spec::length(std::size_t shortest, std::size_t longest) && {
  auto& part = limited("length", true);
  return with(part.min_length, shortest).with(part.max_length, longest);
}

field_spec&& field_spec::with_format(const text_format& f) && { return with(limited("with_format", true).format, &f); }

field_spec&& field_spec::sanitized_by(std::optional<std::string> (*f)(std::string_view), std::string_view rule, std::string_view form) && {
  auto& part = limited("sanitized_by", true);
  return with(part.sanitize, f).with(part.sanitize_rule, rule).with(part.sanitized_pattern, form);
}

field_spec&& field_spec::alias(std::string_view other) && {
  aliases.push_back(other);
  return std::move(*this);
}

void detail::describe_list(field_spec& spec, const vector_traits& traits, field_spec (*describe_item)(std::string_view)) {
  spec.kind = field_kind::list;
  spec.vector = &traits;
  spec.parts.push_back(describe_item(spec.name));
  summarize_parts(spec);
}

void detail::describe_record(field_spec& spec, field_list (*fields)(), const struct_info& of) {
  struct call {
    field_list (*fields)();
    const call* outer;
  };
  thread_local const call* innermost = nullptr;
  for (const auto* c = innermost; c != nullptr; c = c->outer)
    if (c->fields == fields)
      throw std::logic_error("field '" + std::string(spec.name) +
                             "' is a record that contains itself: refer to the nested record by an id");
  const call this_call{fields, innermost};
  const std::unique_ptr<const call, void (*)(const call*)> leave(innermost = &this_call, [](const call* c) { innermost = c->outer; });
  spec.kind = field_kind::record;
  spec.parts = checked_fields(fields, of);
  spec.removed_parts = take_removed(spec.parts);
  summarize_parts(spec);
}  // NOLINT(clang-analyzer-core.StackAddressEscape): `leave` resets `innermost`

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

std::string field_spec::stored_key() const { return stored_key(former_types.size()); }

std::string field_spec::stored_key(std::size_t types_before) const {
  return std::string(stored_name) + (types_before == 0 ? "" : "#" + std::to_string(types_before + 1));
}

field_spec&& field_spec::stored_as(std::string_view first_name) && {
  once("stored_as");
  stored_name = first_name;
  for (std::size_t i = 0; i < former_types.size(); ++i) former_types[i].field.id = stored_id_of(stored_key(i));
  return with(id, stored_id_of(stored_key()));
}

namespace {

// Whether the field `f` can hold every value of the field `from`.
bool can_hold_values_of(const field_spec& f, const field_spec& from) {
  return f.kind == from.kind && (f.nullable || !from.nullable) && f.literals == from.literals &&
         std::ranges::equal(f.parts, from.parts, can_hold_values_of);
}

bool can_hold_value(const field_spec& f, const scalar& s) {
  if (const auto* const n = std::get_if<nested>(&s)) return can_hold_values_of(f, *n->field);
  if (const auto* const i = std::get_if<std::int64_t>(&s)) {
    if (f.kind == field_kind::literal) return *i >= 0 && *i < std::ssize(f.literals);
    return f.kind == field_kind::integer || f.kind == field_kind::time || f.kind == field_kind::date;
  }
  if (std::holds_alternative<decimal>(s)) return f.kind == field_kind::decimal;
  if (std::holds_alternative<bool>(s)) return f.kind == field_kind::boolean;
  return std::holds_alternative<std::string_view>(s) ? f.kind == field_kind::text : f.nullable;
}

}  // namespace

// Registers a type that the field had earlier. An old record omits the field if its value was the default of that former type. So the
// field's stored default must become that former default, converted to the new type.
void field_spec::add_former_type(former_type former, const field_spec& converted) {
  if (!can_hold_values_of(*this, converted)) return report("needs a function in upcast_from that returns the type of the member");
  if (former_types.empty() && !has_declared_default) {
    const auto [s, owner] = former.convert(former.make().get());
    set_former_default(s, owner);
  }
  former.field.id = id;
  former_types.push_back(std::move(former));
  id = stored_id_of(stored_key());
}

void field_spec::set_former_default(const scalar& former, std::shared_ptr<const void> owner) {
  auto wanted = former;
  if (const auto* const text = std::get_if<std::string_view>(&former); text != nullptr && kind == field_kind::literal)
    wanted = std::int64_t{std::ranges::find(literals, *text) - literals.begin()};
  if (!can_hold_value(*this, wanted)) return report("needs a value of the member's type in formerly_defaulted_to");
  stored_default = wanted;
  default_owner = std::move(owner);
  has_former_default = has_declared_default = true;
}

field_spec removed_field(std::string_view stored_key) {
  field_spec f;
  f.name = stored_key;
  f.is_removed = true;
  return f;
}

void detail::describe_literals(field_spec& spec, std::span<const literal> declared) {
  spec.kind = field_kind::literal;
  spec.has_literal = true;
  for (const auto& l : declared) {
    spec.stored_literals.push_back({l.stored_name, stored_id_of(l.stored_name), std::ssize(spec.literals)});
    spec.literals.push_back(l.text);
    if (l.is_former_default) spec.log.once("the enumeration of '" + std::string(spec.name) + "'", "was_default");
  }
  for (std::int64_t value = 0; const auto& l : declared) {
    for (const auto name : std::span(l.replaced).first(l.replaced_count)) spec.stored_literals.push_back({name, stored_id_of(name), value});
    ++value;
  }
}

void detail::describe_default(field_spec& spec, void* member, void (*release)(void*), std::span<const literal> declared) {
  struct described_member {
    std::unique_ptr<void, void (*)(void*)> member;
    field_spec field;  // the default of a record or a list points to this description
  };
  const std::shared_ptr<const described_member> owner(new described_member{{member, release}, spec});
  if (spec.kind == field_kind::record && !spec.nullable)
    for (const auto& part : spec.parts) {
      if (part.has_former_default) part.set(member, part.stored_default);
      spec.has_former_default = spec.has_former_default || part.has_former_default;
    }
  spec.stored_default = owner->field.get(member);
  spec.default_owner = owner;
  const auto former = std::ranges::find_if(declared, &literal::is_former_default);
  if (former == declared.end() || spec.stored_default != scalar(std::int64_t{0})) return;
  spec.stored_default = std::int64_t{former - declared.begin()};
  spec.has_former_default = true;
}

record_type::record_type(const record_traits& traits) : record_type(traits, checked_fields(traits.list_fields, traits.info)) {}

// Sets every field to its stored default, because a struct may give the members of its base classes different defaults than the base
// classes do.
record_type::record_type(const record_traits& traits, field_list declared)
    : record_traits(traits),
      fields(std::move(declared)),
      removed_keys(take_removed(fields)),
      is_flat(std::ranges::none_of(fields, &field_spec::has_parts)) {
  if (stored_name.empty()) stored_name = name;
  const auto object = make_request();
  for (const auto& f : fields) {
    has_former_default = has_former_default || f.get(object.get()) != f.stored_default;
    f.set(object.get(), f.stored_default);
  }
  defaults = object;
}

object_ptr record_type::copy(const void* original) const {
  return {size, [this, original](void* at) { construct(at, original); }, destroy};
}

const field_spec* record_type::find(std::string_view field_name) const noexcept { return find_field(fields, field_name); }

const field_spec* changed_since(const echoed_fields& sent, const void* present) {
  for (const auto at : sent.fields)
    if (const auto& f = sent.row.type().fields[at]; !are_visibly_equal(f.get(sent.row.data()), f.get(present))) return &f;
  return nullptr;
}

field_list detail::fields_of(std::initializer_list<placed_part> parts) {
  field_list all;
  for (const auto& part : parts)
    for (auto& f : checked_fields(part.fields, *part.info)) all.emplace_back(std::move(f)).offset += part.offset;
  return all;
}

}  // namespace crema
