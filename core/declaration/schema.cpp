#include "core/declaration/schema.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <functional>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <span>

#include "core/encoding/codec.hpp"
#include "core/values/nested.hpp"

namespace crema {

namespace {

using schema_json = nlohmann::json;  // keeps keys sorted, so the text is deterministic

// The stored name of each field_kind, in the order of the enumeration. Like all names in a schema, these are FROZEN.
constexpr std::array<std::string_view, 9> stored_kinds{"integer", "decimal", "boolean", "text", "time",
                                                       "date",    "literal", "record",  "list"};

std::string_view stored_kind(const field_spec& f) { return stored_kinds.at(static_cast<std::size_t>(f.kind)); }

std::string quoted_name(std::string_view name) { return "'" + std::string(name) + "'"; }
std::string in_source(std::string_view text) { return schema_json(text).dump(-1, ' ', false, schema_json::error_handler_t::replace); }

template <class Range, class Show>
std::string listed(const Range& all, std::string_view between, Show show) {
  std::string text;
  for (const auto& one : all) text.append(text.empty() ? "" : between).append(show(one));
  return text;
}

schema_json describe_fields(const field_list& fields, std::span<const std::string_view> removed);

// Whether the field's format rewrites values, which makes the format part of the schema. Built-in formats only validate. A module's format
// may accept several spellings of a value, and searches find only the canonical spelling.
bool is_canonicalized(const field_spec& f) { return f.format != nullptr && !f.format->module_name.empty(); }

schema_json describe_kind(const field_spec& f) {
  schema_json j{{"kind", stored_kind(f)}, {"nullable", f.nullable}};
  if (f.kind == field_kind::integer) j["range"] = {f.member_min, f.member_max};
  if (is_canonicalized(f)) j["format"] = f.format->name;
  if (f.kind == field_kind::record) j["fields"] = describe_fields(f.parts, f.removed_parts);
  if (f.kind == field_kind::list) j["item"] = describe_kind(f.parts.front());
  for (const auto& l : f.stored_literals) j["values"][std::string(l.name)] = f.stored_literals[static_cast<std::size_t>(l.value)].name;
  return j;
}

schema_json describe_value(const field_spec& f, const scalar& s) {
  if (const auto* const i = std::get_if<std::int64_t>(&s))
    return f.kind == field_kind::literal ? schema_json(f.stored_literals.at(static_cast<std::size_t>(*i)).name) : schema_json(*i);
  if (const auto* const d = std::get_if<decimal>(&s)) return schema_json::array({d->whole, d->millionths});
  if (const auto* const b = std::get_if<bool>(&s)) return *b;
  if (const auto* const text = std::get_if<std::string_view>(&s)) return *text;
  const auto* const n = std::get_if<nested>(&s);
  if (n == nullptr) return nullptr;
  auto j = f.kind == field_kind::list ? schema_json::array() : schema_json::object();
  for (std::size_t i = 0; i < n->size(); ++i) {
    const auto& part = n->field_at(i);
    (j.is_array() ? j.emplace_back() : j[part.stored_key()]) = describe_value(part, part.get(n->holder_at(i)));
  }
  return j;
}

schema_json describe_fields(const field_list& fields, std::span<const std::string_view> removed) {
  auto all = schema_json::object();
  for (const auto& f : fields) {
    auto& j = all[f.stored_key()] = describe_kind(f);
    j["default"] = describe_value(f, f.stored_default);
    for (std::size_t i = 0; i < f.former_types.size(); ++i)
      (all[f.stored_key(i)] = describe_kind(f.former_types[i].field))["former"] = true;
  }
  for (const auto key : removed) all[std::string(key)] = nullptr;
  return all;
}

// The types that are stored under their type name: events, commands, calls and notifications.
std::map<std::string_view, const record_type*> named_types(const system_declaration& system) {
  std::map<std::string_view, const record_type*> all{{notification::type_name, &type_of<notification>()}};
  for (const auto& c : system.contexts) {
    for (const auto& h : c.commands) all.emplace(h.type->stored_name, h.type);
    for (const auto& h : c.events) all.emplace(h.type->stored_name, h.type);
    if (c.service)
      for (const auto& call : c.service->calls) all.emplace(call.type->stored_name, call.type);
  }
  for (const auto& t : system.removed_types) all.emplace(t->stored_name, t.get());
  return all;
}

schema_json describe_record(const record_type& t) {
  return {{"version", t.version}, {"fields", describe_fields(t.fields, t.removed_keys)}};
}

std::string source_type(const schema_json& stored) {
  const auto kind = stored.at("kind").get<std::string>();
  const std::map<std::string, std::string> plain{{"decimal", "decimal"}, {"boolean", "bool"},       {"text", "std::string"},
                                                 {"time", "timestamp"},  {"date", "calendar_date"}, {"literal", "/* the old enum */"}};
  auto type = plain.contains(kind) ? plain.at(kind) : "/* the old struct */";
  if (kind == "list") type = "std::vector<" + source_type(stored.at("item")) + ">";
  if (kind == "integer") {
    const bool is_signed = stored.at("range").at(0) != 0;
    const auto bits = std::bit_ceil(static_cast<unsigned>(std::bit_width(stored.at("range").at(1).get<std::uint64_t>())));
    type = (is_signed ? "std::int" : "std::uint") + std::to_string(bits) + "_t";
  }
  return stored.at("nullable") == true ? "std::optional<" + type + ">" : type;
}

std::string source_value(const field_spec& f, const schema_json& v) {
  if (v.is_null()) return "std::nullopt";
  if (f.has_parts()) return "/* the old default: " + v.dump() + " */";
  if (f.kind == field_kind::decimal) return "decimal{" + v.at(0).dump() + ", " + v.at(1).dump() + "}";
  if (f.kind == field_kind::time) return "timestamp{" + v.dump() + "}";
  if (f.kind == field_kind::date) return "calendar_date{" + v.dump() + "}";
  if (f.kind != field_kind::literal) return v.dump();
  return in_source(f.literals[static_cast<std::size_t>(literal_with(f, stored_id_of(v.get<std::string>())))]);
}

// The declared field that a stored key belongs to.
struct found_field {
  const field_spec* present = nullptr;
  const former_type* former = nullptr;  // set if the key belongs to a former type of the field

  const field_spec& as_stored() const { return former != nullptr ? former->field : *present; }
};

found_field find_stored(const field_list& fields, std::string_view key) {
  for (const auto& f : fields)
    for (std::size_t i = 0; i <= f.former_types.size(); ++i)
      if (f.stored_key(i) == key) return {&f, i < f.former_types.size() ? &f.former_types[i] : nullptr};
  return {};
}

bool is_stored_in(const schema_json& record, const field_spec& f) { return record.at("fields").contains(f.stored_key(0)); }

// Returns the context's events that were stored under this schema with the field. If `with_field` is false, returns those that were stored
// without the field, and have it now.
std::vector<const event_handler*> stored_events(const schema_json& stored, const context_declaration& c, const field_spec& f,
                                                bool with_field) {
  std::vector<const event_handler*> all;
  for (const auto& h : c.events) {
    const auto old = stored.at("types").value(std::string(h.type->stored_name), schema_json());
    if (!old.is_null() && std::ranges::count(h.type->fields, f.stored_name, &field_spec::stored_name) > 0 &&
        is_stored_in(old, f) == with_field)
      all.push_back(&h);
  }
  return all;
}

// The stored description of the context's state, or null if the context is new or has no state.
schema_json stored_state(const schema_json& stored, const context_declaration& c) {
  const auto old = stored.at("contexts").value(c.stored_name, schema_json());
  return c.state == nullptr || old.is_null() ? schema_json() : old.value("state", schema_json());
}

void add_new_mandatory(const std::string& path, const field_spec& f, const schema_json& record, std::vector<std::string>& all) {
  if (!is_stored_in(record, f)) {
    if (f.required) all.push_back(path);
    return;
  }
  const auto* old = record.at("fields").contains(f.stored_key()) ? &record.at("fields").at(f.stored_key()) : nullptr;
  while (old != nullptr && old->contains("item")) old = &old->at("item");
  if (old == nullptr || !old->contains("fields")) return;
  for (const auto& part : item_of(f).parts) add_new_mandatory(path + "." + std::string(part.name), part, *old, all);
}

void set_described(const field_spec& f, void* object, const schema_json& v);

// Sets a field to a value from the stored schema, and upcasts the value as decoding would.
void set_stored(const found_field& to, void* object, const schema_json& v) {
  if (to.present == nullptr) return;  // the field was removed
  if (to.former == nullptr) return set_described(*to.present, object, v);
  const auto old = to.former->make();
  set_described(to.former->field, old.get(), v);
  to.present->set(object, to.former->convert(old.get()).first);
}

// The inverse of describe_value(). `f` must be able to read values of the described field.
void set_described(const field_spec& f, void* object, const schema_json& v) {
  if (v.is_null()) return f.set(object, {});
  switch (f.kind) {
    case field_kind::decimal: return f.set(object, decimal{v.at(0).get<std::int64_t>(), v.at(1).get<std::uint32_t>()});
    case field_kind::boolean: return f.set(object, v.get<bool>());
    case field_kind::text: return f.set(object, std::string_view(v.get_ref<const std::string&>()));
    case field_kind::literal: return f.set(object, literal_with(f, stored_id_of(v.get<std::string>())));
    case field_kind::list:
      for (void* const list = f.reset(object); const auto& item : v) set_described(f.parts.front(), f.append(list), item);
      return;
    case field_kind::record: {
      void* const record = f.reset(object);
      for (const auto& part : f.parts) part.set(record, part.stored_default);
      for (const auto& [key, part] : v.items()) set_stored(find_stored(f.parts, key), record, part);
      return;
    }
    default: return f.set(object, v.get<std::int64_t>());
  }
}

class schema_comparison {
 public:
  explicit schema_comparison(const system_declaration& system) : system_(system) {}

  std::vector<std::string> with(const schema_json& stored) && {
    collect_keys(stored);
    for (const auto& [name, context] : stored.at("contexts").items()) compare_context(name, context, stored.at("contexts"));
    compare_types(stored.at("types"));
    for (const auto& c : system_.contexts) check_copied_fields(stored, c);
    return std::move(reasons_);
  }

 private:
  void reject(std::string reason) { reasons_.push_back(std::move(reason)); }

  void collect_keys(const schema_json& part) {
    if (!part.is_object()) return;
    for (const auto& [key, inner] : part.items()) {
      if (inner.contains("kind")) stored_keys_.insert(key);
      collect_keys(inner);
    }
  }

  // was_default() marks the former default value of an enumeration. Old records that omit a field of this enumeration are read with that
  // value. This is meant for fields that were already stored, but a new field of the same enumeration would get the value by accident. So
  // this function rejects such a new field, unless the field declares its own value for old records.
  void check_new_field(const std::string& record, const field_spec& f) {
    if (f.kind != field_kind::literal || !f.has_former_default || f.has_declared_default || stored_keys_.contains(f.stored_key())) return;
    reject("Field " + quoted_name(record + "." + std::string(f.name)) + " is new, and was_default() would give it to old records as " +
           quoted_name(f.literals[static_cast<std::size_t>(std::get<std::int64_t>(f.stored_default))]) +
           ". Declare the value for old records: .formerly_defaulted_to(" + in_source(f.literals.front()) + ")");
  }

  // A stored event does not show which fields its type had. So if an event gains a field that the default evolve() copies, a replay of the
  // old events would overwrite the state's value with the default.
  void check_copied_fields(const schema_json& stored, const context_declaration& c) {
    const auto state = stored_state(stored, c);
    if (state.is_null()) return;
    for (const auto& f : c.state->fields) {
      if (!is_stored_in(state, f) && stored_events(stored, c, f, true).empty()) continue;  // no stored event can have set the field
      for (const auto* const h : stored_events(stored, c, f, false))
        if (h->copies_fields && std::ranges::find(h->type->fields, f.stored_name, &field_spec::stored_name)->member_of == f.member_of)
          reject("Field " + quoted_name(std::string(h->type->name) + "." + std::string(f.name)) +
                 " is new, so a replay of the old events would reset the state's " + quoted_name(f.name) +
                 ". Record the field in a new type of event, or write an evolve() for " + quoted_name(h->type->name) +
                 " that ignores the field while it has its default.");
    }
  }

  void reject_reuse(const std::string& what, const std::string& line) {
    reject(what + " was removed, and its stored name cannot be used again. Declare it as removed; for a new one, add " + line);
  }

  void compare_context(const std::string& name, const schema_json& stored, const schema_json& all_stored) {
    const auto c = std::ranges::find(system_.contexts, name, &context_declaration::stored_name);
    const auto what = "Context " + quoted_name(name);
    if (c == system_.contexts.end()) {
      std::string renamed;
      if (std::ranges::any_of(system_.contexts, [&](const auto& other) { return !all_stored.contains(other.stored_name); }))
        renamed =
            "\n    If it was renamed, add to it: " +
            (stored.contains("state") ? ".stored_as(" + in_source(name) + ")" : "s.context(/* its name */, " + in_source(name) + ");");
      return reject(what + " is not declared. If it was removed, add: s.removed_context(" + in_source(name) + ");" + renamed);
    }
    if (stored.is_null() && !c->is_removed) return reject_reuse(what, ".stored_as(" + in_source(name + "2") + ")");
    if (c->is_removed || !stored.contains("state")) return;
    const auto as_new =
        " To begin a new context, add .stored_as(" + in_source(name + "2") + ") and s.removed_context(" + in_source(name) + ");";
    if (c->state == nullptr) return reject(what + " has aggregates, and is declared without a state." + as_new);
    if (stored.at("keyed") != static_cast<bool>(c->key_of)) reject(what + " cannot gain or lose keyed_by." + as_new);
    if (stored.at("archives") == true && !c->archived) reject(what + " may have archived aggregates. Keep the function archived().");
    if (stored.at("stateName") != c->state->stored_name)
      reject("The state of context " + quoted_name(name) +
             " was renamed. Add to its struct: static constexpr std::string_view stored_as = " + stored.at("stateName").dump() + ";");
    compare_record(*c->state, stored.at("state"));
  }

  void compare_types(const schema_json& stored) {
    const auto declared = named_types(system_);
    std::vector<std::string> missing;
    for (const auto& [name, type] : stored.items()) {
      const auto found = declared.find(name);
      if (found == declared.end()) {
        missing.push_back(name);
        continue;
      }
      const auto& t = *found->second;
      if (t.is_removed) continue;
      const auto new_name = "static constexpr std::string_view stored_as = " + in_source(name + "2") + ";";
      if (type.is_null()) {
        reject_reuse("Type " + quoted_name(name), new_name);
        continue;
      }
      compare_record(t, type);
      const auto* const recorder = system_.recorder_of(t);
      if (type.contains("recordedBy") && (recorder == nullptr || type.at("recordedBy") != recorder->stored_name) &&
          std::ranges::count(system_.contexts, type.at("recordedBy").get<std::string>(), &context_declaration::stored_name) > 0)
        reject("Event " + quoted_name(name) + " was recorded by context " + quoted_name(type.at("recordedBy").get<std::string>()) +
               ", and cannot move. To make it a new event, add " + new_name + " and s.removed_types({" + in_source(name) + "});");
    }
    if (missing.empty()) return;
    std::string renamed;
    if (std::ranges::any_of(declared, [&](const auto& t) { return !stored.contains(t.first); }))
      renamed = "\n    If one was renamed, add to its struct: " + listed(missing, " or ", [](const std::string& name) {
                  return "static constexpr std::string_view stored_as = " + in_source(name) + ";";
                });
    reject("These events or commands are not declared: " + listed(missing, ", ", quoted_name) +
           ". If they were removed, and no state depends on them, add: s.removed_types({" + listed(missing, ", ", in_source) + "});" +
           renamed);
  }

  void compare_record(const record_type& t, const schema_json& stored) {
    if (t.version < stored.at("version"))
      reject(quoted_name(t.name) + " was stored with version " + stored.at("version").dump() +
             ". Add: static constexpr std::uint16_t version = " + stored.at("version").dump() + ";");
    compare_fields(std::string(t.name), t.fields, t.removed_keys, stored.at("fields"), t.make().get());
  }

  // `scratch` is an object of the type that has `fields`. It is used to try out defaults, and may be overwritten.
  void compare_fields(const std::string& record, const field_list& fields, std::span<const std::string_view> removed,
                      const schema_json& stored, void* scratch) {
    std::map<std::string, std::vector<std::string>> missing;  // the undeclared keys, by stored field name
    for (const auto& [key, old] : stored.items()) {
      if (std::ranges::find(removed, key) != removed.end()) continue;
      const auto found = find_stored(fields, key);
      const auto name = key.substr(0, key.find('#'));
      if (found.present == nullptr)
        missing[name].push_back(key);
      else if (old.is_null())
        reject_reuse("Field " + quoted_name(record + "." + name), ".stored_as(" + in_source(name + "2") + ")");
      else
        compare_field(record + "." + std::string(found.present->name), found, old, scratch);
    }
    for (const auto& f : fields) check_new_field(record, f);
    for (const auto& [name, keys] : missing) reject_missing(record, name, keys, fields, stored);
  }

  void reject_missing(const std::string& record, const std::string& name, const std::vector<std::string>& keys, const field_list& fields,
                      const schema_json& stored) {
    const auto what = "Field " + quoted_name(record + "." + name);
    if (std::ranges::count(fields, name, &field_spec::stored_name) > 0)
      return reject(
          what +
          " was stored with a newer type than this program declares. Declare it with that type, and with each upcast_from that it had.");
    std::vector<std::string_view> added;
    for (const auto& f : fields)
      if (!stored.contains(f.stored_key(0))) added.push_back(f.name);
    reject(what + " is not declared. If it was removed, put in its place: removed_fields<" + listed(keys, ", ", in_source) + ">" +
           (added.empty()
                ? ""
                : "\n    If it is now " + listed(added, " or ", quoted_name) + ", add to that field: .stored_as(" + in_source(name) + ")"));
  }

  void compare_field(const std::string& path, const found_field& found, const schema_json& stored, void* scratch) {
    const auto reasons_before = reasons_.size();
    const auto old = found.former != nullptr ? found.former->make() : nullptr;
    if (!can_read(path, found.as_stored(), stored, old ? old.get() : scratch))
      reject("Field " + quoted_name(path) + " was stored with another type. " + (old ? "Correct its upcaster" : "Add to it") +
             ": .upcast_from<" + source_type(stored) + ">([](const auto& old) { return /* the new value */; })");
    if (reasons_.size() > reasons_before || !stored.contains("default")) return;

    const auto& f = *found.present;
    try {
      set_stored(found, scratch, stored.at("default"));
    } catch (const std::exception& e) {
      return reject("The upcaster of field " + quoted_name(path) + " must accept the old default " + stored.at("default").dump() + ": " +
                    e.what());
    }
    if (f.get(scratch) == f.stored_default) return;
    const auto former = source_value(f, describe_value(f, f.get(scratch)));
    const auto for_enum =
        f.kind == field_kind::literal && f.stored_default == scalar(std::int64_t{0})
            ? "\n    If another value has become the first of the enumeration, write in one_of: literal(" + former + ").was_default()"
            : "";
    reject("Field " + quoted_name(path) + " has another default, which would change stored records. Add to it: .formerly_defaulted_to(" +
           former + ")" + for_enum);
  }

  // Checks whether `f` can read values that were stored with the given description. Returns false if the types differ. Other
  // incompatibilities are added to `reasons_`.
  bool can_read(const std::string& path, const field_spec& f, const schema_json& stored, void* scratch) {
    if (stored.at("kind") != stored_kind(f) || (stored.at("nullable") == true && !f.nullable)) return false;
    switch (f.kind) {
      case field_kind::integer: return stored.at("range").at(0) >= f.member_min && stored.at("range").at(1) <= f.member_max;
      case field_kind::text: return !is_canonicalized(f) || stored.value("format", "") == f.format->name;
      case field_kind::list: return can_read(path + "[]", f.parts.front(), stored.at("item"), f.append(f.reset(scratch)));
      case field_kind::record: compare_fields(path, f.parts, f.removed_parts, stored.at("fields"), f.reset(scratch)); break;
      case field_kind::literal: compare_literals(path, f, stored.at("values")); break;
      default: break;
    }
    return true;
  }

  // Checks that every stored enum value is still read as before. `stored` comes from the stored schema. It maps the name of each enum value
  // to the name that the value was read as: the same name, or the name of its replacement if the value was removed.
  void compare_literals(const std::string& path, const field_spec& f, const schema_json& stored) {
    const auto find = [&](std::string_view name) { return std::ranges::find(f.stored_literals, name, &stored_literal::name); };
    for (const auto& [name, read_as] : stored.items()) {
      const auto own = find(name), replacement = find(read_as.get_ref<const std::string&>());
      const auto what = "Value " + quoted_name(name) + " of field " + quoted_name(path);
      if (read_as != name && replacement != f.stored_literals.end() && (own == f.stored_literals.end() || own->value != replacement->value))
        reject(what + " was removed. Keep in one_of: literal(" + in_source(f.literals[static_cast<std::size_t>(replacement->value)]) +
               ").replaces(" + in_source(name) + ")");
      else if (own == f.stored_literals.end())
        reject(what + " is not declared. If it was renamed, write in one_of: literal(/* its text */).stored_as(" + in_source(name) +
               ")\n    If it was removed: literal(/* what it reads as */).replaces(" + in_source(name) + ")");
    }
  }

  const system_declaration& system_;
  std::set<std::string> stored_keys_;  // the keys of all fields of all records in the stored schema
  std::vector<std::string> reasons_;
};

void add_conversions(const std::string& record, const field_list& fields, std::span<const std::string_view> removed,
                     std::set<std::string>& all) {
  for (const auto key : removed) all.insert(record + " without " + std::string(key));
  for (const auto& f : fields) {
    const auto path = record + "." + f.stored_key();
    if (!f.former_types.empty()) all.insert(path);
    for (const auto& l : std::span(f.stored_literals).subspan(f.literals.size())) all.insert(path + " without " + std::string(l.name));
    add_conversions(path, f.parts, f.removed_parts, all);
  }
}

// A set of names whose stored ids must be distinct. Reports each collision as a mistake.
class id_scope {
 public:
  id_scope(std::string what, std::vector<std::string>& mistakes) : what_(std::move(what)), mistakes_(mistakes) {}

  void add(const std::string& name) {
    const auto [other, is_free] = names_.emplace(stored_id_of(name), name);
    if (is_free) return;
    mistakes_.push_back(what_ + " " + quoted_name(other->second) + " and " + quoted_name(name) +
                        " would be stored under one id; add to the newer one: .stored_as(" + in_source(name + "2") + ")");
  }

 private:
  const std::string what_;
  std::vector<std::string>& mistakes_;
  std::map<stored_id, std::string> names_;
};

void check_field_ids(const std::string& record, const field_list& fields, std::span<const std::string_view> removed,
                     std::vector<std::string>& mistakes);

void check_ids_inside(const std::string& path, const field_spec& f, std::vector<std::string>& mistakes) {
  id_scope values("in " + quoted_name(path) + ", the values", mistakes);
  for (const auto& l : f.stored_literals) values.add(std::string(l.name));
  if (f.kind == field_kind::list) check_ids_inside(path, f.parts.front(), mistakes);
  if (f.kind == field_kind::record) check_field_ids(path, f.parts, f.removed_parts, mistakes);
  for (const auto& former : f.former_types) check_ids_inside(path, former.field, mistakes);
}

void check_field_ids(const std::string& record, const field_list& fields, std::span<const std::string_view> removed,
                     std::vector<std::string>& mistakes) {
  id_scope keys("in " + quoted_name(record) + ", the fields", mistakes);
  for (const auto key : removed) keys.add(std::string(key));
  for (const auto& f : fields) {
    for (std::size_t i = 0; i <= f.former_types.size(); ++i) keys.add(f.stored_key(i));
    check_ids_inside(record + "." + std::string(f.name), f, mistakes);
  }
}

}  // namespace

std::string schema_of(const field_spec& f) { return describe_fields({f}, {}).dump(); }

std::string schema_of(const system_declaration& system) {
  schema_json schema{{"contexts", schema_json::object()}};
  auto& types = schema["types"];
  for (const auto& [name, t] : named_types(system)) types[std::string(name)] = t->is_removed ? schema_json() : describe_record(*t);
  for (const auto& c : system.contexts) {
    auto& j = schema["contexts"][c.stored_name] = c.is_removed ? schema_json() : schema_json::object();
    if (c.state != nullptr)
      j = {{"state", describe_record(*c.state)},
           {"stateName", c.state->stored_name},
           {"keyed", c.key_of != nullptr},
           {"placed", c.placement_hash != nullptr},
           {"archives", c.archived != nullptr}};
    for (const auto& h : c.events) types[std::string(h.type->stored_name)]["recordedBy"] = c.stored_name;
  }
  return schema.dump();
}

std::vector<std::string> incompatibilities(std::string_view stored_schema, const system_declaration& system) try {
  return schema_comparison(system).with(schema_json::parse(stored_schema));
} catch (const schema_json::exception& e) { throw decode_error(std::string("the stored schema cannot be read: ") + e.what()); }

std::vector<std::string> contexts_with_changed_placement(std::string_view stored_schema, const system_declaration& system) {
  const auto stored = schema_json::parse(stored_schema).at("contexts");
  std::vector<std::string> names;
  for (const auto& c : system.contexts)
    if (const auto old = stored.find(c.stored_name); c.state != nullptr && old != stored.end() && old->contains("placed"))
      if (old->at("placed") != static_cast<bool>(c.placement_hash)) names.push_back(c.name);
  return names;
}

new_state_fields new_fields_of(std::string_view stored_schema, const context_declaration& context) {
  const auto stored = schema_json::parse(stored_schema);
  const auto state = stored_state(stored, context);
  new_state_fields found;
  if (state.is_null()) return found;
  for (const auto& f : context.state->fields)
    if (!is_stored_in(state, f) && !stored_events(stored, context, f, true).empty())
      found.in_stored_events.emplace_back(f.name);
    else
      add_new_mandatory(std::string(f.name), f, state, found.mandatory);
  return found;
}

std::string conversions_of(const record_type& type) {
  std::set<std::string> all{"version " + std::to_string(type.version)};
  add_conversions({}, type.fields, type.removed_keys, all);
  return listed(all, ", ", std::identity());
}

std::vector<std::string> validate_stored_names(const system_declaration& system) {
  std::vector<std::string> mistakes;
  id_scope contexts("the contexts", mistakes);
  for (const auto& c : system.contexts) contexts.add(c.stored_name);
  auto types = system.all_types();
  for (const auto& t : system.removed_types) types.push_back(t.get());
  std::map<std::string_view, const record_type*> by_name;
  for (const auto* const t : types) {
    if (by_name.emplace(t->stored_name, t).first->second != t) mistakes.push_back("two types are stored as " + quoted_name(t->stored_name));
    check_field_ids(std::string(t->name), t->fields, t->removed_keys, mistakes);
  }
  return mistakes;
}

}  // namespace crema
