// Implements the lookup functions of a system's declaration.
#include <crema/declaration.hpp>

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <stdexcept>

#include <crema/text.hpp>
#include "core/encoding/codec.hpp"
#include "core/messages/forgotten.hpp"
#include "core/messages/transaction_commands.hpp"
#include "core/values/nested.hpp"

namespace crema {

namespace {

// Returns the first entry whose `Member` equals `key`, or nullptr.
template <auto Member, class Entry, class Key>
const Entry* find_by(const std::vector<Entry>& all, const Key& key) noexcept {
  for (const auto& entry : all)
    if (entry.*Member == key) return &entry;
  return nullptr;
}

[[noreturn]] void mistake(const std::string& text) { throw std::logic_error("system declaration: " + text); }

std::span<const std::size_t> inner_path(const finder_declaration& finder, std::size_t i) noexcept {
  return i < finder.inner.size() ? std::span(finder.inner[i]) : std::span<const std::size_t>();
}

std::string named_path(const finder_declaration& finder, const record_type& row, std::size_t i, std::string (*name_of)(const field_spec&)) {
  const auto* f = &row.fields[finder.fields[i]];
  auto names = name_of(*f);
  for (const auto at : inner_path(finder, i)) {
    f = &item_of(*f).parts[at];
    names.append(".").append(name_of(*f));
  }
  return names;
}

// Assigns each view or finder (declared query) its id on disk, which is a hash of its name. If two names hash to the same id, the later
// name in sorted order gets the next free id. An id may therefore change between versions, which is acceptable because views and indexes
// can be rebuilt.
void assign_free_ids(const std::map<std::string_view, stored_id*>& by_name) {
  std::set<stored_id> taken;
  for (const auto& [name, id] : by_name)
    for (*id = stored_id_of(name); !taken.insert(*id).second;) *id = static_cast<stored_id>((to_number(*id) + 1) % stored_id_count);
}

resource_declaration& identify_finders(resource_declaration& r) {
  std::map<std::string_view, stored_id*> ids;
  for (auto& f : r.finders) ids.emplace(f.name, &f.id);
  assign_free_ids(ids);
  return r;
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
  std::optional<rejection> rejected;
  replace_values(command, [&](const field_place& at, const scalar& sent) -> std::optional<replacement> {
    const auto* const text = std::get_if<std::string_view>(&sent);
    const bool is_of_money = at.outer != nullptr && at.outer->field.is_money;  // a currency was already checked when the money was parsed
    if (rejected || text == nullptr || is_of_money || !parsers.contains(at.field.format)) return std::nullopt;
    auto parsed = parsers.at(at.field.format)(*text);
    if (!parsed) rejected = rejection::invalid(at.path(), "Field " + in_quotes(at.path()) + " must " + parsed.why().detail + ".");
    return parsed && *parsed != *text ? std::optional(replacement{std::move(*parsed)}) : std::nullopt;
  });
  if (rejected) return std::move(*rejected);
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

field_path finder_declaration::path_at(std::size_t i) const {
  field_path whole{fields[i]};
  std::ranges::copy(inner_path(*this, i), std::back_inserter(whole));
  return whole;
}

std::string finder_declaration::path(const record_type& row, std::size_t i) const {
  return named_path(*this, row, i, [](const field_spec& f) { return std::string(f.name); });
}

std::string finder_declaration::stored_path(const record_type& row, std::size_t i) const {
  return named_path(*this, row, i, [](const field_spec& f) { return f.stored_key(); });
}

bool finder_declaration::has_nested_path(const record_type& row) const noexcept {
  return !row.is_flat && !is_declared_index() && std::ranges::any_of(fields, [&](std::size_t at) { return row.fields[at].has_parts(); });
}

std::vector<std::vector<scalar>> finder_declaration::arguments_of(const value& row) const {
  std::vector<std::vector<scalar>> all(1);
  for (std::size_t i = 0; i < fields.size(); ++i) {
    std::vector<scalar> values;
    any_value_at(row.type().fields[fields[i]], row.data(), inner_path(*this, i), [&](const scalar& s) {
      values.push_back(s);
      return false;
    });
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
  static const std::vector<command_handler> built_in{
      {&type_of<announce_erasure>(),
       [](const void*, const void*, const given&) -> result<outcome> { return record_event(person_forgotten{}); }},
      {&type_of<check_constraints>(), [](const void*, const void*, const given&) -> result<outcome> { return nothing(); }}};
  const auto* const own = find_by<&command_handler::type>(commands, &command);
  return own != nullptr || state == nullptr ? own : find_by<&command_handler::type>(built_in, &command);
}

bool context_declaration::creates_child(const record_type& command) const noexcept {
  return parent && std::ranges::count(placed_commands, &command) > 0;
}

bool context_declaration::allocates_ids() const noexcept {
  return !key_of && (parent || (resource && std::ranges::count(resource->verbs, verb::create, &verb_declaration::on) > 0));
}

const rejection_handler* context_declaration::rejection_handler_of(const record_type& command) const noexcept {
  return find_by<&rejection_handler::type>(rejections, &command);
}

bool context_declaration::is_used(const system_settings& settings) const {
  const auto& test = service ? service->is_used : used_when;
  return !test || test(settings);
}

bool context_declaration::may_overlap(const record_type& command) const noexcept {
  return std::ranges::find(overlapping, &command) != overlapping.end();
}

bool context_declaration::is_import_only(const record_type& command) const noexcept {
  return std::ranges::find(import_only, &command) != import_only.end();
}

bool context_declaration::lets_import_choose_id(const record_type& command) const noexcept {
  return is_import_only(command) && !key_of && !placement_hash;
}

bool context_declaration::may_ask(const record_type& command) const noexcept { return std::ranges::find(asks, &command) != asks.end(); }

std::optional<shard_id> context_declaration::shard_for(std::uint64_t id, const value& command, shard_id shards) const {
  const auto own = microservice.shards(shards);
  if (id != 0 && !key_of) return own.of(id);
  const auto home = placement_hash ? placement_hash(command) : std::nullopt;
  if (home) return own.of(*home);
  return key_of ? std::optional(own.of(crema::placement_hash(key_of(command)))) : std::nullopt;
}

const event_handler* context_declaration::evolver_of(const record_type& event) const noexcept {
  static const event_handler built_in{&type_of<person_forgotten>(), [](void*, const void*) {}};
  return &event == built_in.type && state != nullptr ? &built_in : find_by<&event_handler::type>(events, &event);
}

const projection_declaration* view_declaration::projection_of(const record_type& event) const noexcept {
  return find_by<&projection_declaration::event>(projections, &event);
}

const context_declaration* system_declaration::find_context(std::string_view context_name) const noexcept {
  return find_by<&context_declaration::name>(contexts, context_name);
}

const context_declaration& system_declaration::context_named(std::string_view context_name) const {
  const auto* found = find_context(context_name);
  if (found == nullptr) mistake("there is no context called '" + std::string(context_name) + "'");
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

bool system_declaration::sends_calls(const context_declaration& context) const noexcept {
  return context.service || std::ranges::count(notifications, context.index, &notification_declaration::context) > 0;
}

std::vector<const record_type*> system_declaration::all_types() const {
  std::vector<const record_type*> types{&type_of<notification>()};
  for (const auto& c : contexts) {
    if (c.state != nullptr) types.push_back(c.state);
    for (const auto& h : c.commands) types.push_back(h.type);
    for (const auto& h : c.events) types.push_back(h.type);
  }
  for (const auto& v : views) types.push_back(v.resource.row);
  std::set<const record_type*> calls{&type_of<notification>()};  // several services may declare the same call
  for (const auto& c : contexts)
    for (std::size_t i = 0; c.service && i < c.service->calls.size(); ++i)
      if (const auto* call = c.service->calls[i].type; calls.insert(call).second) types.push_back(call);
  return types;
}

type_catalog system_declaration::catalog(newer_data newer) const {
  type_catalog types;
  types.newer = newer;
  for (const auto* t : {&type_of<person_forgotten>(), &type_of<announce_erasure>(), &type_of<search_shard>(), &type_of<shard_searched>(),
                        &type_of<check_constraints>(), &type_of<prepare_step>(), &type_of<invalidate_row>(), &type_of<validate_reads>()})
    types.by_stored_name.emplace(t->stored_name, t);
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
  assign_free_ids(of_views);
}

std::vector<const text_format*> system_declaration::used_formats() const {
  std::vector<const text_format*> used;
  for (const auto* const type : all_types())
    for_each_field(type->fields, [&](const field_spec& f) {
      if (f.format != nullptr && std::ranges::count(used, f.format) == 0) used.push_back(f.format);
    });
  return used;
}

// Whether the context may receive messages from another shard. Two kinds of messages do not count:
// - A command that a policy sends to the aggregate with the same id as the event's aggregate, because equal ids are in the same shard.
// - An ask (a command whose reply the sender awaits within a transaction). An ask is not a durable message, and the asking shard itself
//   sends the commit decision to the participant.
bool system_declaration::receives_cross_shard(const context_declaration& receiver) const noexcept {
  const auto is_keyed = receiver.key_of != nullptr;
  return receiver.microservice.count > 1 || !receiver.rejections.empty() ||
         std::ranges::any_of(policies, [&](const auto& p) { return p.receiver == receiver.index && (p.to != nullptr || is_keyed); }) ||
         std::ranges::any_of(schedules, [&](const auto& s) { return receiver.handler_of(*s.command) && (s.to != 0 || is_keyed); }) ||
         find_by<&fan_out_declaration::receiver>(fan_outs, receiver.index) != nullptr;
}

const fan_out_declaration* system_declaration::fan_out_of(const context_declaration& receiver, const record_type& command) const noexcept {
  const auto at = std::ranges::find_if(fan_outs, [&](const auto& s) { return s.receiver == receiver.index && s.command == &command; });
  return at == fan_outs.end() ? nullptr : &*at;
}

}  // namespace crema
