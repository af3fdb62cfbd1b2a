// A declaration that is built at run time from a plain description, for schema_edits_test.cpp.
//
// Every field, value and context has a `uid` that no edit changes. A record's meaning is JSON keyed by uids, so it can be compared across
// declarations independently of Crema's stored schema. A context's state, event, command and view row have the same fields.
#pragma once

#include <array>
#include <deque>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <crema/system_builder.hpp>

namespace crema::generated {

using json = nlohmann::json;

enum class kind : std::uint8_t { small, number, maybe, flag, text, choice, record, list };

struct value_model {
  int uid = 0;
  std::string name, stored_as{};
  std::vector<std::string> replaces{};
};

struct field_model {
  int uid = 0;
  std::size_t cell = 0;
  kind is = kind::number;
  std::string name, stored_as{};
  json initial{};                        ///< the member's default; a choice defaults to its first value
  std::optional<json> former_default{};  ///< declared
  std::vector<kind> former_kinds{};
  std::vector<value_model> values{};
  std::vector<field_model> parts{};
  std::vector<std::string> removed{};

  const std::string& stored_name() const { return stored_as.empty() ? name : stored_as; }
  std::string key() const { return std::to_string(uid); }
  bool has_parts() const { return is >= kind::record; }
};

struct context_model {
  int uid = 0;
  std::string name, stored_as{};
  std::string event, event_stored_as{};
  field_model whole{};
  std::vector<int> finders{};  ///< uids of fields
  bool has_view = false;

  std::string command() const { return "do" + std::to_string(uid); }
};

struct system_model {
  std::vector<context_model> contexts;
  std::vector<std::string> removed_contexts{}, removed_types{};
};

inline constexpr std::size_t cells_max = 12;

struct leaf_cell {
  std::int32_t small = 0;  // also the position of a choice
  std::int64_t number = 0;
  std::optional<std::int64_t> maybe;
  bool flag = false;
  std::string text;
};
struct inner {
  std::array<leaf_cell, cells_max> leaves;
  static inline field_list described;  // the fields being declared
  static field_list fields() { return described; }
};

}  // namespace crema::generated

// The fields of `inner` are not its members, so its members must not be checked.
template <>
inline constexpr crema::detail::struct_info crema::detail::info_of<crema::generated::inner>{&typeid(generated::inner)};

namespace crema::generated {

struct outer {
  std::array<leaf_cell, cells_max> leaves;
  std::array<inner, cells_max> records;
  std::array<std::vector<inner>, cells_max> lists;
};

/// flag becomes number, and number becomes text.
inline json converted(json v, kind from, kind to) {
  if (from == kind::flag) v = v == true ? 10 : 0;
  return to == kind::text ? json("n" + v.dump()) : v;
}

inline std::string_view kept(const std::string& text) {
  static std::set<std::string> all;
  return *all.insert(text).first;
}

inline std::int32_t position_of(const field_model& f, const json& uid) {
  return static_cast<std::int32_t>(std::ranges::find(f.values, uid.get<int>(), &value_model::uid) - f.values.begin());
}

inline json present_default(const field_model& f) {
  if (f.is == kind::choice) return f.values.front().uid;
  if (f.is != kind::record) return f.is == kind::list ? json::array() : f.initial;
  auto all = json::object();
  for (const auto& part : f.parts) all[part.key()] = present_default(part);
  return all;
}

template <class Object>
void fill(Object& to, const field_model& whole, const json& meaning) {
  for (const auto& f : whole.parts) {
    const auto& v = meaning.at(f.key());
    auto& cell = to.leaves[f.cell];
    if (f.is == kind::small) cell.small = v;
    if (f.is == kind::number) cell.number = v;
    if (f.is == kind::maybe && !v.is_null()) cell.maybe = v.template get<std::int64_t>();
    if (f.is == kind::flag) cell.flag = v;
    if (f.is == kind::text) cell.text = v;
    if (f.is == kind::choice) cell.small = position_of(f, v);
    if constexpr (std::is_same_v<Object, outer>) {
      if (f.is == kind::record) fill(to.records[f.cell], f, v);
      if (f.is == kind::list)
        for (const auto& item : v) fill(to.lists[f.cell].emplace_back(), f, item);
    }
  }
}

template <class Object>
json meaning_of(const Object& from, const field_model& whole) {
  auto all = json::object();
  for (const auto& f : whole.parts) {
    auto& v = all[f.key()];
    const auto& cell = from.leaves[f.cell];
    if (f.is == kind::small) v = cell.small;
    if (f.is == kind::number) v = cell.number;
    if (f.is == kind::maybe && cell.maybe) v = *cell.maybe;
    if (f.is == kind::flag) v = cell.flag;
    if (f.is == kind::text) v = cell.text;
    if (f.is == kind::choice) v = f.values.at(static_cast<std::size_t>(cell.small)).uid;
    if constexpr (std::is_same_v<Object, outer>) {
      if (f.is == kind::record) v = meaning_of(from.records[f.cell], f);
      if (f.is != kind::list) continue;
      v = json::array();
      for (const auto& item : from.lists[f.cell]) v.push_back(meaning_of(item, f));
    }
  }
  return all;
}

// The equivalent of describe_with_default() for an enumeration.
inline field_spec choice_field(const field_model& f) {
  std::vector<literal> declared;
  for (const auto& v : f.values) {
    auto l = literal(kept(v.name));
    if (!v.stored_as.empty()) l = l.stored_as(kept(v.stored_as));
    for (const auto& old : v.replaces) l = l.replaces(kept(old));
    declared.push_back(f.former_default == json(v.uid) ? l.was_default() : l);
  }
  auto spec = detail::describe<std::int32_t>(kept(f.name));
  detail::describe_literals(spec, declared);
  detail::describe_default(
      spec, new std::int32_t(), [](void* member) { delete static_cast<std::int32_t*>(member); }, declared);
  return spec;
}

template <class Old>
void add_upcaster(field_spec& spec, kind from, kind to) {
  if (to == kind::text)
    std::move(spec).upcast_from<Old>([=](const Old& old) { return converted(old, from, to).template get<std::string>(); });
  else
    std::move(spec).upcast_from<Old>([=](const Old& old) { return converted(old, from, to).template get<std::int64_t>(); });
}

inline field_list fields_of(const field_model& whole) {
  static const outer probe;
  field_list all;
  for (const auto& f : whole.parts) {
    const auto with = [&](const auto& member, const auto& initial) {
      auto spec = detail::describe_with_default<std::decay_t<decltype(member)>>(kept(f.name), initial);
      spec.offset = detail::offset_in(&probe, &member);
      return spec;
    };
    const field_model alone{.parts = {f}};
    outer initial;
    fill(initial, alone, {{f.key(), present_default(f)}});
    const auto &at = probe.leaves[f.cell], &is = initial.leaves[f.cell];
    if (f.has_parts()) inner::described = fields_of(f);
    auto& spec = all.emplace_back();
    switch (f.is) {
      case kind::small: spec = with(at.small, is.small); break;
      case kind::number: spec = with(at.number, is.number); break;
      case kind::maybe: spec = with(at.maybe, is.maybe); break;
      case kind::flag: spec = with(at.flag, is.flag); break;
      case kind::text: spec = with(at.text, is.text); break;
      case kind::choice: (spec = choice_field(f)).offset = detail::offset_in(&probe, &at.small); break;
      case kind::record: spec = with(probe.records[f.cell], initial.records[f.cell]); break;
      case kind::list: spec = with(probe.lists[f.cell], initial.lists[f.cell]).items(0, 9); break;
    }
    for (const auto from : f.former_kinds) (from == kind::flag ? add_upcaster<bool> : add_upcaster<std::int64_t>)(spec, from, f.is);
    if (!f.stored_as.empty()) std::move(spec).stored_as(kept(f.stored_as));
    if (!f.former_default || f.is == kind::choice) continue;
    if (const auto& v = *f.former_default; v.is_null())
      std::move(spec).formerly_defaulted_to(std::nullopt);
    else if (v.is_boolean())
      std::move(spec).formerly_defaulted_to(v.get<bool>());
    else if (v.is_string())
      std::move(spec).formerly_defaulted_to(v.get<std::string>());
    else
      std::move(spec).formerly_defaulted_to(v.get<std::int64_t>());
  }
  for (const auto& key : whole.removed) all.push_back(removed_field(kept(key)));
  return all;
}

/// Throws std::logic_error if two names have the same id.
class declared_system {
 public:
  explicit declared_system(system_model m) : model(std::move(m)) {
    system_builder removed("generated");
    for (const auto& name : model.removed_contexts) removed.removed_context(name);
    removed.removed_types(model.removed_types);
    system = std::move(removed).build();
    for (const auto& c : model.contexts) add(c);
    system.identify();
    system.check();
    types = system.catalog();
  }
  declared_system(const declared_system&) = delete;

  const context_declaration& context(const context_model& c) const { return system.context_named(c.name); }
  /// Null if the context was removed.
  const context_model* find(int uid) const {
    const auto at = std::ranges::find(model.contexts, uid, &context_model::uid);
    return at == model.contexts.end() ? nullptr : &*at;
  }

  const system_model model;
  system_declaration system;
  type_catalog types;

 private:
  void add(const context_model& m) {
    const auto fields = fields_of(m.whole);
    const auto type = [&](const std::string& name, const std::string& stored_as = {}) {
      const record_traits traits{
          .name = kept(name),
          .size = sizeof(outer),
          .construct = [](void* at, const void* p) { p != nullptr ? new (at) outer(*static_cast<const outer*>(p)) : new (at) outer(); },
          .destroy = [](void* p) { static_cast<outer*>(p)->~outer(); },
          .stored_name = kept(stored_as)};
      return &record_types_.emplace_back(traits, fields);
    };
    const auto resource = [&](const std::string& name) {
      resource_declaration r{name + "s", name, type(name)};
      for (const auto uid : m.finders) {
        const auto at = std::ranges::find(m.whole.parts, uid, &field_model::uid) - m.whole.parts.begin();
        r.finders.push_back({"by" + std::to_string(uid), {static_cast<std::size_t>(at)}});
      }
      return r;
    };
    auto& c = system.contexts.emplace_back();
    c.name = m.name;
    c.stored_name = m.stored_as;
    c.index = static_cast<std::uint16_t>(system.contexts.size() - 1);
    c.resource = resource("state" + std::to_string(m.uid));
    c.state = c.resource->row;
    c.commands.push_back({type(m.command())});
    c.events.push_back(
        {type(m.event, m.event_stored_as), [](void* s, const void* e) { *static_cast<outer*>(s) = *static_cast<const outer*>(e); }});
    if (!m.has_view) return;
    auto& v = system.views.emplace_back();
    v.name = "view" + std::to_string(m.uid);
    v.index = static_cast<std::uint16_t>(system.views.size() - 1);
    v.context = c.index;
    v.placement = placement_declaration{placement_kind::per_aggregate};
    v.resource = resource(v.name);
    v.projections.push_back({c.events.front().type, [row = v.resource.row](row_store& all, const void* e, const event_meta& meta) {
                               all.put(static_cast<std::uint64_t>(meta.id), value(*row, row->copy(e)));
                             }});
  }

  std::deque<record_type> record_types_;
};

}  // namespace crema::generated
