#include "core/declaration/constraint_declarations.hpp"

#include <algorithm>
#include <string>

#include <crema/system_builder.hpp>
#include "core/values/nested.hpp"
#include "core/values/used_types.hpp"

namespace crema {

namespace {

constexpr std::size_t unique_fields_max = 4;  // the number of long texts that fit into one index key

bool is_registered(const context_declaration& c, detail::type_use use) {
  return std::ranges::any_of(used_types(), [&](const used_type& u) {
    return u.use == use && c.state != nullptr && c.state->info.type != nullptr && *u.cpp_type == *c.state->info.type;
  });
}

// A finder or an index of the author that has exactly these fields serves the constraint, too.
void require_index(resource_declaration& r, const std::vector<field_path>& paths, bool ignores_case) {
  const auto has_paths = [&](const finder_declaration& f) {
    if (f.sum_of || !f.among.empty() || f.ignores_case != ignores_case || f.fields.size() != paths.size()) return false;
    for (std::size_t i = 0; i < paths.size(); ++i)
      if (f.path_at(i) != paths[i]) return false;
    return true;
  };
  if (std::ranges::any_of(r.finders, has_paths)) return;
  // The keys begin with the id of the index, so the Bloom filter of first values need not hold them.
  finder_declaration index{.name = ignores_case ? "constraint-ignoring-case(" : "constraint(",
                           .fields = {},
                           .up_to = true,
                           .is_index = true,
                           .is_for_constraint = true,
                           .ignores_case = ignores_case};
  for (const auto& path : paths) {
    index.fields.push_back(path.front());
    index.inner.emplace_back(path.begin() + 1, path.end());
    index.name += index.stored_path(*r.row, index.fields.size() - 1) + (&path == &paths.back() ? ")" : ",");
  }
  r.finders.push_back(std::move(index));
}

// Whether an erasure would change the keys of the context. Only the author's function knows what a key contains, so it gets a sample.
bool has_personal_keys(const context_declaration& c) {
  constexpr std::string_view sample = "20200229";  // unchanged by a change of case, and by the removal of anything but digits
  return std::ranges::any_of(c.keyed_commands, [&](const record_type* type) {
    value command(*type, type->make());
    const bool has_personal_text = replace_values(command, [&](const field_place& at, const scalar&) {
      return at.field.personal && at.field.kind == field_kind::text ? std::optional(replacement{std::string(sample)}) : std::nullopt;
    });
    try {
      return has_personal_text && c.key_of(command).find(sample) != std::string::npos;
    } catch (const std::exception&) { return true; }  // the function rejects the sample, so the key may contain anything
  });
}

// Each of the next two functions returns the rest of a sentence that describes a mistake, or an empty string.
std::string mistake_in(const context_declaration& c, const unique_declaration& u) {
  if (u.fields.size() > unique_fields_max) return "with more than " + std::to_string(unique_fields_max) + " fields";
  bool has_text = false;
  for (const auto& path : u.fields) {
    const auto* const f = field_at(*c.state, path);
    if (f == nullptr) return "on a member that is not in the field list";
    const auto on = "on '" + name_at(*c.state, path) + "'";
    if (f->has_parts()) return on + ", which is a record; name one of its fields, with inside(…)";
    if (is_in_list(*c.state, path)) return on + ", which is in a list; give each item an aggregate of its own";
    if (std::ranges::count(u.fields, path) > 1) return on + " twice; keep one";
    has_text = has_text || f->kind == field_kind::text;
  }
  return u.ignores_case && !has_text ? "that ignores case, but has no text; use unique()" : "";
}

std::string mistake_in(const context_declaration& c, const reference_declaration& r, const context_declaration* target) {
  const auto* const f = field_at(*c.state, r.field);
  if (f == nullptr) return "whose member is not a field of its state";
  const auto in = "in '" + name_at(*c.state, r.field) + "'";
  if (target == nullptr || target->state == nullptr) return in + " to '" + r.target + "', which is not a context with aggregates";
  if (std::ranges::count(c.references, r.field, &reference_declaration::field) > 1) return in + " twice; keep one";
  if (f->kind == field_kind::integer) return {};
  // Each shard erases at its own time and without locks, so a key and the references to it cannot change together.
  if (f->kind == field_kind::text && target->key_of && (f->personal || has_personal_keys(*target)))
    return in + " to '" + r.target + "' by a key that is personal data, which an erasure would replace; refer to it by its id";
  if (f->kind == field_kind::text && target->key_of) return {};
  return in + ", which must be an integer for an id" + (target->key_of ? ", or a text for a key" : "");
}

bool add_references_in(context_declaration& c, const field_list& fields, field_path& path, const field_spec& member,  // NOLINT(*-recursion)
                       std::string_view target) {
  bool has_found = false;
  for (path.push_back(0); path.back() < fields.size(); ++path.back()) {
    const auto& f = fields[path.back()];
    const bool is_member = f.name == member.name && *f.member_of->type == *member.member_of->type;
    if (is_member) c.references.push_back({path, std::string(target)});
    has_found = is_member || add_references_in(c, item_of(f).parts, path, member, target) || has_found;
  }
  path.pop_back();
  return has_found;
}

}  // namespace

bool detail::add_references(context_declaration& c, const field_spec& member, std::string_view target) {
  field_path path;
  return add_references_in(c, c.state->fields, path, member, target);
}

void complete_constraints(system_declaration& system) {
  for (auto& c : system.contexts) {
    const auto is_valid = [&](std::string_view what, const std::string& mistake) {
      if (!mistake.empty()) system.log.report("the context '" + c.name + "' has " + std::string(what) + " " + mistake);
      return mistake.empty();
    };
    for (const auto& u : c.uniques)
      if (is_valid("a unique constraint", mistake_in(c, u))) require_index(*c.resource, u.fields, u.ignores_case);
    for (auto& r : c.references) {
      const auto* const target = system.find_context(r.target);
      if (!is_valid("a reference", mistake_in(c, r, target))) continue;
      r.context = target->index;
      system.contexts[r.context].is_referenced = true;
      require_index(*c.resource, {r.field}, false);
    }
  }
  for (auto& c : system.contexts) {
    const bool has_conditions = !c.uniques.empty() || !c.references.empty() || is_registered(c, detail::type_use::search);
    c.is_searched = has_conditions || c.is_referenced || is_registered(c, detail::type_use::any);
    if (!has_conditions || c.placement_field >= c.state->fields.size()) c.placement_field.reset();
  }
}

}  // namespace crema
