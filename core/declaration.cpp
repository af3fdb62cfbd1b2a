// Lookup and validation of declarations, and the non-template parts of system_builder.hpp.
#include <crema/declaration.hpp>

#include <algorithm>
#include <cctype>
#include <iterator>
#include <map>
#include <set>
#include <span>
#include <stdexcept>

#include <crema/system_builder.hpp>
#include <crema/text.hpp>
#include "core/codec.hpp"
#include "core/nested.hpp"
#include "core/permissions.hpp"
#include "core/schema.hpp"
#include "core/virtual_view.hpp"

namespace crema {

namespace {

// The first entry whose member is the key, or nullptr.
template <auto Member, class Entry, class Key>
const Entry* find_by(const std::vector<Entry>& all, const Key& key) noexcept {
  for (const auto& entry : all)
    if (entry.*Member == key) return &entry;
  return nullptr;
}

[[noreturn]] void mistake(const std::string& text) { throw std::logic_error("system declaration: " + text); }

// The item of a list, at any depth; any other field is itself.
const field_spec& item_of(const field_spec& f) noexcept { return f.kind == field_kind::list ? item_of(f.parts.front()) : f; }

std::span<const std::size_t> inner_path(const finder_declaration& finder, std::size_t i) noexcept {
  return i < finder.inner.size() ? std::span(finder.inner[i]) : std::span<const std::size_t>();
}

// An empty list has no values, and neither has a record or a list that is null.
void gather_values(const field_spec& f, const void* holder, std::span<const std::size_t> inner, std::vector<scalar>& found) {
  const auto s = f.get(holder);
  if (!f.has_parts()) return found.push_back(s);
  const auto* const parts = std::get_if<nested>(&s);
  if (parts == nullptr) return;
  if (f.kind == field_kind::record) return gather_values(f.parts[inner.front()], parts->object, inner.subspan(1), found);
  for (std::size_t i = 0; i < parts->size(); ++i) gather_values(parts->field_at(i), parts->holder_at(i), inner, found);
}

void check_inside(const resource_declaration& r, const finder_declaration& finder) {
  const auto it = "finder '" + finder.name + "' of '" + r.collection + "' ";
  if (finder.up_to || !finder.among.empty() || finder.sum_of)
    mistake(it + "looks into a record or a list; only finder() and plain_finder() can");
  std::set<std::string_view> parameters;
  std::size_t in_lists = 0;
  for (std::size_t i = 0; i < finder.fields.size(); ++i) {
    const auto* f = &r.row->fields[finder.fields[i]];
    bool is_in_list = f->kind == field_kind::list;
    for (const auto at : inner_path(finder, i)) {
      f = &item_of(*f).parts[at];
      is_in_list = is_in_list || f->kind == field_kind::list;
    }
    const std::string name(f->name);
    if (item_of(*f).has_parts()) mistake(it + "compares the record '" + name + "'; name one of its fields, with inside(…)");
    if (!parameters.insert(f->name).second) mistake(it + "has two parameters called '" + name + "'");
    if (is_in_list && ++in_lists > 1) mistake(it + "has two parameters in lists; declare a finder for each");
  }
}

// Finds a personal field that `restore --forget` cannot erase. It can only replace text and set optional fields to null.
const field_spec* unerasable(const field_list& fields) {
  for (const auto& f : fields) {
    if (f.personal && (f.nullable || f.kind == field_kind::text)) continue;
    if (f.personal && (f.is_money || !f.has_parts())) return &f;
    if (const auto* const inner = unerasable(f.parts)) return inner;
  }
  return nullptr;
}

void check_fields(const record_type& type) {
  const auto of = " of '" + std::string(type.name) + "' ";
  if (const auto* const f = unerasable(type.fields))
    mistake("the personal field '" + std::string(f->name) + "'" + of + "could not be erased, because it is not a string; make it optional");
  for_each_field(type.fields, [&](const field_spec& f) {
    if (std::ranges::any_of(f.name, [](unsigned char c) { return c < ' ' || c == '"' || c == '\\'; }))
      mistake("a member" + of + "has a quote, a backslash or a control character in its name");
    if (f.kind == field_kind::list && f.max_items == 0)
      mistake("the list '" + std::string(f.name) + "'" + of + "has no bound on its length; add .items(fewest, most) to its field");
  });
}

// An action's name is the end of a path, the name of a link, and what a grant allows.
void check_action(const resource_declaration& r, const verb_declaration& v) {
  const auto is_letter = [](char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); };
  const auto is_allowed = [&](char c) { return is_letter(c) || (c >= '0' && c <= '9') || c == '-'; };
  const auto action = "the action '" + v.action + "' of '" + r.collection + "' ";
  if (v.action.empty() || !is_letter(v.action.front()) || !std::ranges::all_of(v.action, is_allowed))
    mistake(action + "needs a name of letters, digits and hyphens that begins with a letter");
  const std::set<std::string_view> reserved{"change", "create",  "curies", "events", "read",
                                            "remove", "replace", "self",   "trace",  r.singular};
  if (reserved.contains(v.action)) mistake(action + "has the name of a path, a link or a permission that already exists; rename it");
  for (const auto& other : r.verbs) {
    if (&other != &v && name_of(other) == v.action) mistake(action + "has the name of another action or status; rename it");
    if (&other != &v && other.on == verb::action && other.command == v.command)
      mistake(action + "sends the same command as '" + other.action + "'; give each a command of its own");
  }
}

void check_resource(const resource_declaration& r, std::set<std::string>& collections) {
  if (!collections.insert(r.collection).second) mistake("two collections are called '" + r.collection + "'");
  if (r.row->find("id") != nullptr) mistake("a member of '" + r.collection + "' is called 'id', which is reserved for the row's number");
  if (std::ranges::count(r.verbs, verb::create, &verb_declaration::on) > 1) mistake("'" + r.collection + "' has on_create twice; keep one");
  for (const auto& v : r.verbs)
    if (v.on == verb::action) check_action(r, v);
  std::set<std::string> finders;
  for (const auto& f : r.finders) {
    if (!finders.insert(f.name).second) mistake("'" + r.collection + "' has two finders called '" + f.name + "'");
    const auto names = "finder '" + f.name + "' of '" + r.collection + "' names ";
    for (const auto at : f.fields)
      if (at >= r.row->fields.size()) mistake(names + "a member that is not in the field list");
    for (const auto literal : f.among)
      if (literal >= std::ssize(r.row->fields[f.fields.front()].literals)) mistake(names + "a literal that its field does not have");
    if (f.has_nested_path(*r.row)) check_inside(r, f);
  }
  if (const auto wrong = validate_grants(r); !wrong.empty()) mistake(wrong);
}

// Two values that differ, of whatever kind the field is.
scalar sample_of(const field_spec& f, bool other) {
  switch (f.kind) {
    case field_kind::boolean: return other;
    case field_kind::decimal: return decimal{other ? 2 : 1};
    case field_kind::text: return std::string_view(f.format == &text_format::currency ? (other ? "USD" : "EUR") : (other ? "b" : "a"));
    case field_kind::literal: return static_cast<std::int64_t>(other ? f.literals.size() - 1 : 0);
    case field_kind::date: return std::int64_t{other ? 20210226 : 20210225};
    case field_kind::record:
    case field_kind::list: return {};
    case field_kind::integer:
    case field_kind::time: break;
  }
  return std::int64_t{other ? 2 : 1};
}

// A list gets `items` equal items, or as many as it must have. All money is in one currency, so that an evolve can add it up.
void set_sample(const field_spec& f, void* object, bool other, std::size_t items) {
  if (!f.has_parts()) return f.set(object, sample_of(f, other));
  void* const parts = f.reset(object);
  if (f.kind == field_kind::record)
    for (const auto& part : f.parts) set_sample(part, parts, other && part.format != &text_format::currency, items);
  for (std::size_t i = 0; f.kind == field_kind::list && i < std::max(items, f.min_items); ++i)
    set_sample(f.parts.front(), f.append(parts), other, items);
}

// An evolve may rely on list items that its decision saw, so no list is empty. A state's lists have an item at every sample index.
std::shared_ptr<void> with_samples_in_lists(const record_type& type, std::size_t items) {
  auto object = type.make();
  for (const auto& f : type.fields)
    if (f.has_parts()) set_sample(f, object.get(), false, items);
  return object;
}

// A state field must depend on the event field of the same name. Otherwise a field that was added to both, but not to evolve, would be lost
// silently.
void check_evolve(const context_declaration& c, const event_handler& h) {
  const auto is_lost = [&](const field_spec& kept, const field_spec& told, bool is_new) {
    std::shared_ptr<void> events[2], states[2];
    for (const std::size_t i : {0U, 1U}) {
      events[i] = with_samples_in_lists(*h.type, 1);
      states[i] = is_new ? c.state->make() : with_samples_in_lists(*c.state, 3);
      set_sample(told, events[i].get(), i == 1, 1);
      try {
        h.evolve(states[i].get(), events[i].get());
      } catch (const std::exception&) { return false; }  // no decision produces such an event, so it proves nothing
    }
    return told.get(events[0].get()) != told.get(events[1].get()) && kept.get(states[0].get()) == kept.get(states[1].get());
  };
  for (const auto& told : h.type->fields) {
    const auto* kept = find_by<&field_spec::name>(c.state->fields, told.name);
    if (kept != nullptr && is_lost(*kept, told, false) && is_lost(*kept, told, true))
      mistake("the evolve of '" + c.name + "' loses '" + std::string(told.name) + "' of '" + std::string(h.type->name) +
              "'; compose the state of the event, or take the field");
  }
}

std::string path_of(const finder_declaration& finder, const record_type& row, std::size_t i, std::string (*name_of)(const field_spec&)) {
  const auto* f = &row.fields[finder.fields[i]];
  auto names = name_of(*f);
  for (const auto at : inner_path(finder, i)) {
    f = &item_of(*f).parts[at];
    names.append(".").append(name_of(*f));
  }
  return names;
}

// For views and finders, which can be built again: where two names have one id, the later name takes the next free one.
void give_free_ids(const std::map<std::string_view, stored_id*>& by_name) {
  std::set<stored_id> taken;
  for (const auto& [name, id] : by_name)
    for (*id = stored_id_of(name); !taken.insert(*id).second;) *id = static_cast<stored_id>((to_number(*id) + 1) % stored_id_count);
}

resource_declaration& identify_finders(resource_declaration& r) {
  std::map<std::string_view, stored_id*> ids;
  for (auto& f : r.finders) ids.emplace(f.name, &f.id);
  give_free_ids(ids);
  return r;
}

void check_services(const system_declaration& system) {
  std::set<std::string> paths;
  for (const auto& c : system.contexts) {
    if (!c.service) continue;
    const auto service = "the external service '" + c.name + "'";
    for (const auto& call : c.service->calls) {
      const std::string name(call.type->name);
      if (c.service->call_of(*call.type) != &call) mistake(service + " declares the call '" + name + "' twice");
      if (call.unknown_type != nullptr && system.receiver_of(*call.unknown_type) == nullptr)
        mistake("no context handles '" + std::string(call.unknown_type->name) + "', the unknown result of '" + name + "'");
    }
    for (const auto& w : c.service->webhooks) {
      if (!w.path.starts_with("/webhooks/")) mistake("the path '" + w.path + "' of " + service + " must begin with /webhooks/");
      if (!paths.insert(w.method + w.path).second) mistake("two webhooks have the path '" + w.path + "'");
    }
    if (c.service->resumes_on != nullptr && system.recorder_of(*c.service->resumes_on) == nullptr)
      mistake("no context records '" + std::string(c.service->resumes_on->name) + "', on which " + service + " resumes");
    const auto is_own = [&](const auto& d) { return d.context == c.index; };
    if (std::ranges::any_of(system.notifications, is_own) || std::ranges::any_of(system.views, is_own))
      mistake(service + " cannot own notifications or views; declare another context for them");
  }
}

bool fits(const field_spec& parameter, const setting_value& argument) {
  const auto* const text = std::get_if<std::string>(&argument);
  if (parameter.kind == field_kind::boolean) return std::holds_alternative<bool>(argument);
  if (parameter.kind == field_kind::text) return text != nullptr;
  if (parameter.kind == field_kind::literal && text != nullptr) return text->empty() || std::ranges::count(parameter.literals, *text) > 0;
  return parameter.kind != field_kind::decimal && std::holds_alternative<std::int64_t>(argument);
}

void check_sweep(const system_declaration& system, const sweep_declaration& s) {
  const auto it = "tell_all<" + std::string(s.command->name) + "> ";
  if (system.recorder_of(*s.event) == nullptr)
    mistake("no context records '" + std::string(s.event->name) + "', which " + it + "waits for");
  const auto* const receiver = system.receiver_of(*s.command);
  if (receiver == nullptr) mistake("no context handles the command of " + it);
  const auto& r = *receiver->resource;
  const auto* const finder = find_by<&finder_declaration::name>(r.finders, s.finder);
  if (finder == nullptr || finder->sum_of || finder->is_index)
    mistake(it + "needs a finder '" + s.finder + "' of '" + receiver->name + "'");
  if (s.arguments.size() != finder->fields.size())
    mistake(it + "needs " + std::to_string(finder->fields.size()) + " arguments for '" + s.finder + "'");
  const auto sample = with_samples_in_lists(*s.command, 1);
  for (std::size_t i = 0; i < s.arguments.size(); ++i)
    if (const auto& f = finder->parameter(*r.row, i); !fits(f, s.arguments[i](sample.get())))
      mistake(it + "has an argument that is not a value of '" + std::string(f.name) + "'");
  // A sweep stores the bound that it has reached, where a restore could not erase it.
  if (finder->up_to && finder->parameter(*r.row, finder->fields.size() - 1).personal)
    mistake(it + "cannot go up to a personal field; use another finder");
}

void check_schedules(const system_declaration& system) {
  constexpr std::uint32_t catches_up_max = 1000;
  const auto is_plain = [](unsigned char c) { return std::isalnum(c) != 0; };
  for (const auto& s : system.schedules) {
    const auto it = "the schedule '" + s.name + "' ";
    if (s.name.empty() || s.name.size() > 64 || !std::ranges::all_of(s.name, is_plain))
      mistake(it + "needs a name of 1 to 64 letters and digits");
    if (find_by<&schedule_declaration::name>(system.schedules, s.name) != &s) mistake("two schedules are called '" + s.name + "'");
    if (s.catches_up > catches_up_max) mistake(it + "can catch up " + std::to_string(catches_up_max) + " due times at most");
    const auto* const receiver = system.receiver_of(*s.command);
    if (receiver == nullptr) mistake("no context handles '" + std::string(s.command->name) + "', which " + it + "sends");
    if (receiver->key_of && s.to != 0) mistake("'" + receiver->name + "' is found by a key, so " + it + "cannot have .at()");
    if (!receiver->key_of && receiver->placement_hash && s.to == 0)
      mistake(it + "cannot make a '" + receiver->name + "', which is placed with others; name its receiver with .at()");
  }
}

void check_books(const system_declaration& system) {
  std::set<std::string> names;
  for (const auto& b : system.books) {
    if (!names.insert(b.name).second) mistake("two books are called '" + b.name + "'");
    std::set<std::pair<book_side, const record_type*>> counted;
    std::set<const context_declaration*> on_the_left;
    bool has_right = false;
    for (const auto& e : b.entries) {
      const auto* recorder = system.recorder_of(*e.event);
      if (recorder == nullptr) mistake("no context records '" + std::string(e.event->name) + "', which the book '" + b.name + "' counts");
      if (!counted.emplace(e.side, e.event).second)
        mistake("the book '" + b.name + "' counts '" + std::string(e.event->name) + "' twice on one side");
      if (e.side == book_side::left) on_the_left.insert(recorder);
      has_right = has_right || e.side == book_side::right;
    }
    if (on_the_left.empty() || !has_right) mistake("the book '" + b.name + "' needs events on its left and on its right side");
    if (on_the_left.size() > 1) mistake("the left side of the book '" + b.name + "' mixes the numbers of several contexts");
  }
}

}  // namespace

std::optional<std::string> text_formats::canonicalized(const field_spec& f, const scalar& s) const {
  const auto* const text = std::get_if<std::string_view>(&s);
  if (f.format == nullptr || text == nullptr || !parsers.contains(f.format)) return std::nullopt;
  auto parsed = parsers.at(f.format)(*text);
  return parsed && *parsed != *text ? std::optional(std::move(*parsed)) : std::nullopt;
}

bool text_formats::same(const field_spec& f, const scalar& a, const scalar& b) const {
  if (a == b) return true;
  const auto x = canonicalized(f, a), y = canonicalized(f, b);
  return (x ? scalar(*x) : a) == (y ? scalar(*y) : b);
}

result<value> text_formats::canonical(value command) const {
  if (parsers.empty()) return command;
  std::optional<rejection> refused;
  replace_values(command, [&](const field_place& at, const scalar& sent) -> std::optional<replacement> {
    const auto* const text = std::get_if<std::string_view>(&sent);
    const bool is_of_money = at.outer != nullptr && at.outer->field.is_money;  // checked when it was read, or not sent
    if (refused || text == nullptr || is_of_money || !parsers.contains(at.field.format)) return std::nullopt;
    auto parsed = parsers.at(at.field.format)(*text);
    if (!parsed) refused = rejection::invalid(at.path(), "Field " + in_quotes(at.path()) + " must " + parsed.why().detail + ".");
    return parsed && *parsed != *text ? std::optional(replacement{std::move(*parsed)}) : std::nullopt;
  });
  if (refused) return std::move(*refused);
  return command;
}

bool finder_declaration::finds(const scalar& first) const noexcept {
  const auto* literal = std::get_if<std::int64_t>(&first);
  return among.empty() || (literal != nullptr && std::find(among.begin(), among.end(), *literal) != among.end());
}

const field_spec& finder_declaration::parameter(const record_type& row, std::size_t i) const noexcept {
  const auto* f = &item_of(row.fields[fields[i]]);
  for (const auto at : inner_path(*this, i)) f = &item_of(f->parts[at]);
  return *f;
}

std::string finder_declaration::path(const record_type& row, std::size_t i) const {
  return path_of(*this, row, i, [](const field_spec& f) { return std::string(f.name); });
}

std::string finder_declaration::stored_path(const record_type& row, std::size_t i) const {
  return path_of(*this, row, i, [](const field_spec& f) { return f.stored_key(); });
}

bool finder_declaration::has_nested_path(const record_type& row) const noexcept {
  return !row.is_flat && std::ranges::any_of(fields, [&](std::size_t at) { return row.fields[at].has_parts(); });
}

std::vector<std::vector<scalar>> finder_declaration::arguments_of(const value& row) const {
  std::vector<std::vector<scalar>> all(1);
  for (std::size_t i = 0; i < fields.size(); ++i) {
    std::vector<scalar> values;
    gather_values(row.type().fields[fields[i]], row.data(), inner_path(*this, i), values);
    std::sort(values.begin(), values.end());
    values.erase(std::unique(values.begin(), values.end()), values.end());
    std::vector<std::vector<scalar>> longer;
    for (const auto& before : all)
      for (const auto& s : values) longer.emplace_back(before).push_back(s);
    all = std::move(longer);
  }
  return all;
}

std::string_view name_of(const verb_declaration& v) noexcept {
  switch (v.on) {
    case verb::create: return "create";
    case verb::replace: return "replace";
    case verb::remove: return "remove";
    case verb::action: return v.action;
    case verb::patch: break;
  }
  return v.status.empty() ? "change" : std::string_view(v.status);
}

std::vector<policy_command> policy_declaration::commands_for(const void* recorded, const event_meta& meta) const {
  auto all = make(recorded, meta);
  if (to)
    for (auto& told : all) told.to = to(recorded, told.command.data());
  return all;
}

const verb_declaration* context_declaration::impossible_action(const record_type& command, const void* present) const {
  for (const auto& v : resource->verbs)
    if (v.command == &command && v.is_possible && !v.is_possible(present)) return &v;
  return nullptr;
}

const command_handler* context_declaration::handler_of(const record_type& command) const noexcept {
  return find_by<&command_handler::type>(commands, &command);
}

bool context_declaration::is_used(const system_settings& settings) const {
  const auto& test = service ? service->is_used : used_when;
  return !test || test(settings);
}

const ask_declaration* context_declaration::ask_of(const record_type& command) const noexcept {
  return find_by<&ask_declaration::command>(asks, &command);
}

std::optional<shard_id> context_declaration::shard_for(std::uint64_t id, const value& command, shard_id shards) const {
  if (id != 0 && !key_of) return shard_of(id, shards);
  const auto home = placement_hash ? placement_hash(command) : std::nullopt;
  if (home) return shard_of(*home, shards);
  return key_of ? std::optional(shard_of(crema::placement_hash(key_of(command)), shards)) : std::nullopt;
}

const event_handler* context_declaration::evolver_of(const record_type& event) const noexcept {
  return find_by<&event_handler::type>(events, &event);
}

const projection_declaration* view_declaration::projection_of(const record_type& event) const noexcept {
  return find_by<&projection_declaration::event>(projections, &event);
}

const context_declaration* system_declaration::find_context(std::string_view context_name) const noexcept {
  return find_by<&context_declaration::name>(contexts, context_name);
}

const context_declaration& system_declaration::context_named(std::string_view context_name) const {
  const auto* found = find_context(context_name);
  if (found == nullptr) mistake("there is no context called '" + std::string(context_name) + "' (declare it before what it owns)");
  return *found;
}

const context_declaration* system_declaration::receiver_of(const record_type& command) const noexcept {
  for (const auto& c : contexts)
    if (c.handler_of(command) != nullptr) return &c;
  return nullptr;
}

const context_declaration* system_declaration::recorder_of(const record_type& event) const noexcept {
  for (const auto& c : contexts)
    if (c.evolver_of(event) != nullptr) return &c;
  return nullptr;
}

const call_declaration* service_declaration::call_of(const record_type& call) const noexcept {
  return find_by<&call_declaration::type>(calls, &call);
}

const context_declaration& system_declaration::service_for(const call_request& request) const {
  const context_declaration* found = nullptr;
  const auto call = [&] { return "the call '" + std::string(request.call.type().name) + "'"; };
  for (const auto& c : contexts) {
    if (!c.service || c.service->call_of(request.call.type()) == nullptr || !(request.service.empty() || request.service == c.name))
      continue;
    if (found != nullptr) mistake("'" + found->name + "' and '" + c.name + "' both declare " + call() + "; name one with then_call_at()");
    found = &c;
  }
  if (found == nullptr)
    mistake("no external service " + (request.service.empty() ? "" : "'" + request.service + "' ") + "declares " + call());
  return *found;
}

std::vector<const record_type*> system_declaration::all_types() const {
  std::vector<const record_type*> types{&type_of<notification>()};
  for (const auto& c : contexts) {
    if (c.state != nullptr) types.push_back(c.state);
    for (const auto& h : c.commands) types.push_back(h.type);
    for (const auto& h : c.events) types.push_back(h.type);
  }
  for (const auto& v : views) types.push_back(v.resource.row);
  std::set<const record_type*> calls{&type_of<notification>()};  // several services may declare one
  for (const auto& c : contexts)
    for (std::size_t i = 0; c.service && i < c.service->calls.size(); ++i)
      if (const auto* call = c.service->calls[i].type; calls.insert(call).second) types.push_back(call);
  return types;
}

type_catalog system_declaration::catalog() const {
  type_catalog types;
  for (const auto* t : all_types()) types.by_stored_name.emplace(t->stored_name, t);
  for (const auto& t : removed_types) types.by_stored_name.emplace(t->stored_name, t.get());
  for (const auto& c : contexts) types.contexts.push_back(c.id);
  return types;
}

void system_declaration::identify() {
  std::map<std::string_view, stored_id*> of_views;
  for (auto& c : contexts) {
    if (c.stored_name.empty()) c.stored_name = c.name;
    c.id = stored_id_of(c.stored_name);
    if (c.resource) identify_finders(*c.resource).id = {false, c.id};
  }
  for (auto& v : views) {
    identify_finders(v.resource).id.view = true;
    of_views.emplace(v.name, &v.resource.id.id);
  }
  give_free_ids(of_views);
}

std::vector<const text_format*> system_declaration::used_formats() const {
  std::vector<const text_format*> used;
  for (const auto* const type : all_types())
    for_each_field(type->fields, [&](const field_spec& f) {
      if (f.format != nullptr && std::ranges::count(used, f.format) == 0) used.push_back(f.format);
    });
  return used;
}

void system_declaration::check() const {
  std::set<std::string> names, collections;
  for (const auto& c : contexts) {
    if (!names.insert(c.name).second) mistake("two contexts are called '" + c.name + "'");
    if (!c.resource) continue;
    check_resource(*c.resource, collections);
    for (const auto& v : c.resource->verbs) {
      const std::string command(v.command->name);
      if (c.key_of && v.on != verb::create)
        mistake("'" + c.name + "' is found by a key, so it cannot offer '" + command + "' under a number");
      if (c.handler_of(*v.command) == nullptr) mistake("'" + c.name + "' offers '" + command + "' but does not handle it");
    }
  }
  names.clear();
  for (const auto& v : views) {
    check_resource(v.resource, collections);
    if (!names.insert(v.name).second) mistake("two views are called '" + v.name + "'");
  }

  std::set<std::string_view> types;
  for (const auto* t : all_types()) {
    if (!types.insert(t->name).second) mistake("two types are called '" + std::string(t->name) + "'");
    check_fields(*t);
  }
  for (const auto& c : contexts)
    for (const auto& h : c.events) check_evolve(c, h);

  const auto recorded = [&](const record_type* event, const std::string& by) {
    if (recorder_of(*event) == nullptr) mistake("no context records '" + std::string(event->name) + "', which " + by + " waits for");
  };
  for (const auto& p : policies) recorded(p.event, "a policy");
  for (const auto& n : notifications) recorded(n.event, "a notification");
  for (const auto& v : views)
    for (const auto& p : v.projections) recorded(p.event, "the view '" + v.name + "'");

  const auto handled = [&](const record_type* command, const std::string& when) {
    if (receiver_of(*command) == nullptr) mistake("no context handles '" + std::string(command->name) + "', " + when);
  };
  for (const auto& c : contexts)
    for (const auto& a : c.asks) handled(a.command, "which '" + c.name + "' asks for");
  for (const auto& p : policies) handled(p.command, "told whenever '" + std::string(p.event->name) + "'");
  virtual_view::check_all(*this);
  check_books(*this);
  check_services(*this);
  for (const auto& s : sweeps)
    if (s.command != s.event) check_sweep(*this, s);
  check_schedules(*this);
  if (const auto wrong = validate_stored_names(*this); !wrong.empty()) mistake(wrong);
}

// A receiver addressed by the sender's own number is in the sender's shard.
bool system_declaration::receives_cross_shard(const context_declaration& receiver) const noexcept {
  const auto is_keyed = receiver.key_of != nullptr;
  return std::ranges::any_of(policies, [&](const auto& p) { return p.receiver == receiver.index && (p.to != nullptr || is_keyed); }) ||
         std::ranges::any_of(schedules, [&](const auto& s) { return receiver.handler_of(*s.command) && (s.to != 0 || is_keyed); }) ||
         find_by<&sweep_declaration::receiver>(sweeps, receiver.index) != nullptr;
}

const sweep_declaration* system_declaration::sweep_of(const context_declaration& receiver, const record_type& command) const noexcept {
  const auto at = std::ranges::find_if(sweeps, [&](const auto& s) { return s.receiver == receiver.index && s.command == &command; });
  return at == sweeps.end() ? nullptr : &*at;
}

// Assumes that a partner asked by number has the number of the asker, or of its lives_with() aggregate. Each system's tests check this.
std::string system_declaration::sharding_error() const {
  for (const auto& c : contexts)
    for (const auto& a : c.asks) {
      const auto& asked = *receiver_of(*a.command);
      if (a.only_reads || !asked.key_of || asked.placement_hash) continue;
      return "'" + c.name + "' asks '" + asked.name +
             "', which is found by a key and may live in another shard; say which part of the key both have in common: .placed_by<" +
             std::string(a.command->name) + ">(…) in the declaration of '" + asked.name + "'";
    }
  return {};
}

std::size_t detail::position_at(const record_type& row, std::size_t offset) {
  return static_cast<std::size_t>(std::ranges::find(row.fields, offset, &field_spec::offset) - row.fields.begin());
}

finder_declaration detail::with_nested_path(finder_declaration finder, const record_type& row,
                                            const std::vector<std::vector<std::size_t>>& offsets) {
  for (std::size_t i = 0; i < offsets.size() && finder.fields[i] < row.fields.size(); ++i) {  // check() reports a missing field
    const auto* f = &row.fields[finder.fields[i]];
    auto& positions = finder.inner.emplace_back();
    for (const auto offset : offsets[i]) {
      const auto& parts = item_of(*f).parts;
      const auto part = std::ranges::find(parts, offset, &field_spec::offset);
      if (part == parts.end())
        mistake("finder '" + finder.name + "' names a member that is not in the field list of '" + std::string(f->name) + "'");
      positions.push_back(static_cast<std::size_t>(part - parts.begin()));
      f = &*part;
    }
  }
  return finder;
}

// With a leading equality field, keys start with its value, like a finder's. A customer's entries in all indexes then share a page.
finder_declaration detail::index_on(const resource_declaration& r, std::vector<std::size_t> fields) {
  constexpr std::size_t fields_max = 4;  // the number of long texts that fit in a key
  const auto it = "an index of '" + r.collection + "' ";
  if (fields.size() > fields_max) mistake(it + "has more than " + std::to_string(fields_max) + " fields");
  std::string names;
  for (const auto at : fields) {
    if (at >= r.row->fields.size()) mistake(it + "names a member that is not in the field list");
    const auto& f = r.row->fields[at];
    if (f.has_parts() || f.hidden)
      mistake(it + "names '" + std::string(f.name) + "'; only a visible field without parts can be filtered by");
    if (std::ranges::count(fields, at) > 1) mistake(it + "names '" + std::string(f.name) + "' twice");
    names.append(names.empty() ? "" : ",").append(f.stored_key());
  }
  const bool up_to = fields.size() == 1 || r.row->fields[fields.back()].kind == field_kind::literal;
  return {.name = "index(" + names + ")", .fields = std::move(fields), .up_to = up_to, .is_index = true};
}

finder_declaration detail::sum_of(const resource_declaration& r, std::string name, std::string_view finder,
                                  std::vector<std::size_t> group_by) {
  const auto at = std::ranges::find_if(r.finders, [&](const auto& f) { return f.name == finder && !f.sum_of && !f.up_to; });
  if (at == r.finders.end() && !finder.empty())
    mistake("'" + name + "' adds up '" + std::string(finder) + "'; declare such a finder before it");
  for (const auto& f : r.row->fields)
    if (f.kind != field_kind::integer && !f.is_money && !f.nullable)
      mistake("'" + name + "' cannot add up '" + std::string(f.name) + "'; make it optional, so that a sum can leave it out");
  for (const auto by : group_by)
    if (by < r.row->fields.size() && r.row->fields[by].has_parts())
      mistake("'" + name + "' cannot group by '" + std::string(r.row->fields[by].name) + "'; give the row a field of its own to group by");
  if (finder.empty()) return {std::move(name), {}, false, true, {}, r.finders.size(), std::move(group_by)};
  return {std::move(name), at->fields, false, true, at->among, static_cast<std::size_t>(at - r.finders.begin()), std::move(group_by)};
}

context_declaration& system_builder::add_context(std::string name) {
  auto& c = system_.contexts.emplace_back();
  c.name = std::move(name);
  c.bulkhead = c.name;
  c.index = static_cast<std::uint16_t>(system_.contexts.size() - 1);
  return c;
}

schedule_builder system_builder::add_schedule(schedule_declaration schedule, std::string cron, std::string time_zone) {
  if (schedule.has_calendar) {
    const auto it = "the schedule '" + schedule.name + "'";
    setting({schedule.cron_setting(), std::move(cron), "When " + it + " fires: a cron expression. Empty: never.", 0, 200});
    setting({schedule.time_zone_setting(), std::move(time_zone), "The time zone of " + it + ". Empty: node.timeZone.", 0, 64});
  }
  return schedule_builder(system_.schedules.emplace_back(std::move(schedule)));
}

void system_builder::context(std::string name, std::string_view stored_as) { add_context(std::move(name)).stored_name = stored_as; }

void system_builder::removed_types(const std::vector<std::string>& stored_names) {
  struct stand_in {
    std::string name;
    record_type type{{.name = name,
                      .create = [](const void*) -> void* { return new char; },
                      .destroy = [](void* p) { delete static_cast<char*>(p); },
                      .is_removed = true},
                     {}};
  };
  for (const auto& name : stored_names) {
    const std::shared_ptr<const stand_in> owner(new stand_in{name});
    system_.removed_types.emplace_back(owner, &owner->type);
  }
}

system_declaration system_builder::build() && {
  system_.identify();
  system_.check();
  for (auto& p : system_.policies) p.receiver = system_.receiver_of(*p.command)->index;
  for (auto& s : system_.sweeps) s.receiver = system_.receiver_of(*s.command)->index;
  for (const auto& c : system_.contexts)
    if (const auto* const event = c.service ? c.service->resumes_on : nullptr)
      system_.sweeps.push_back(
          {event, event, [event](const void* e, const event_meta&) { return value(*event, event->copy(e)); }, {}, {}, c.index});
  for (auto& b : system_.books)
    for (const auto& e : b.entries)
      if (e.side == book_side::left) b.context = system_.recorder_of(*e.event)->index;
  return std::move(system_);
}

}  // namespace crema
