// Looks things up in a declaration, and checks it. Also the parts of system_builder.hpp that are no templates.
#include <crema/declaration.hpp>

#include <algorithm>
#include <iterator>
#include <set>
#include <stdexcept>

#include <crema/system_builder.hpp>
#include <crema/text.hpp>
#include "core/codec.hpp"
#include "core/permissions.hpp"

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

void check_resource(const resource_declaration& r, std::set<std::string>& collections) {
  if (!collections.insert(r.collection).second) mistake("two collections are called '" + r.collection + "'");
  if (r.row->find("id") != nullptr) mistake("a member of '" + r.collection + "' is called 'id', as the number of each row is already");
  std::set<std::string> finders;
  for (const auto& f : r.finders) {
    if (!finders.insert(f.name).second) mistake("'" + r.collection + "' has two finders called '" + f.name + "'");
    const auto names = "finder '" + f.name + "' of '" + r.collection + "' names ";
    for (const auto at : f.fields)
      if (at >= r.row->fields.size()) mistake(names + "a member that is not in the field list");
    for (const auto literal : f.among)
      if (literal >= std::ssize(r.row->fields[f.fields.front()].literals)) mistake(names + "a literal that its field does not have");
  }
  if (const auto wrong = mistake_in_grants(r); !wrong.empty()) mistake(wrong);
}

// Two values that differ, of whatever kind the field is.
scalar sample_of(const field_spec& f, bool other) {
  switch (f.kind) {
    case field_kind::boolean: return other;
    case field_kind::decimal: return decimal{other ? 2 : 1};
    case field_kind::text: return std::string_view(other ? "b" : "a");
    case field_kind::literal: return static_cast<std::int64_t>(other ? f.literals.size() - 1 : 0);
    case field_kind::date: return std::int64_t{other ? 20210226 : 20210225};
    case field_kind::record:
    case field_kind::list: return {};
    case field_kind::integer:
    case field_kind::time: break;
  }
  return std::int64_t{other ? 2 : 1};
}

// What the state has under the same name as the event has to depend on it: a field that was added to both, and that an evolve does not
// take, would be lost without a word.
void check_evolve(const context_declaration& c, const event_handler& h) {
  const auto after = [&](const field_spec& kept, const field_spec& told, const scalar& value) {
    const auto state = c.state->make(), event = h.type->make();
    told.set(event.get(), value);
    h.evolve(state.get(), event.get());
    return ordered_key(kept.get(state.get()));  // a text of it: the state goes
  };
  for (const auto& told : h.type->fields) {
    const auto* kept = find_by<&field_spec::name>(c.state->fields, told.name);
    const auto one = sample_of(told, false), other = sample_of(told, true);
    if (kept != nullptr && one != other && after(*kept, told, one) == after(*kept, told, other))
      mistake("the evolve of '" + c.name + "' loses '" + std::string(told.name) + "' of '" + std::string(h.type->name) +
              "'; compose the state of the event, or take the field");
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
      if (recorder == nullptr) mistake("nobody records '" + std::string(e.event->name) + "', which the book '" + b.name + "' counts");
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

std::optional<std::string> text_formats::respelled(const field_spec& f, const scalar& s) const {
  const auto* const text = std::get_if<std::string_view>(&s);
  if (!parse || f.format == text_format::any || text == nullptr) return std::nullopt;
  auto parsed = parse(f.format, *text);
  return parsed && *parsed != *text ? std::optional(std::move(*parsed)) : std::nullopt;
}

bool text_formats::same(const field_spec& f, const scalar& a, const scalar& b) const {
  if (a == b) return true;
  const auto x = respelled(f, a), y = respelled(f, b);
  return (x ? scalar(*x) : a) == (y ? scalar(*y) : b);
}

result<value> text_formats::canonical(value command) const {
  for (const auto& f : command.type().fields) {
    if (!parse || f.format == text_format::any) continue;
    const auto sent = f.get(command.data());
    const auto* const text = std::get_if<std::string_view>(&sent);
    if (text == nullptr) continue;
    const auto parsed = parse(f.format, *text);
    if (!parsed) return rejection::invalid(std::string(f.name), "Field " + in_quotes(f.name) + " must " + parsed.why().detail + ".");
    if (*parsed != *text) command = command.with(f, *parsed);
  }
  return command;
}

bool finder_declaration::finds(const scalar& first) const noexcept {
  const auto* literal = std::get_if<std::int64_t>(&first);
  return among.empty() || (literal != nullptr && std::find(among.begin(), among.end(), *literal) != among.end());
}

std::string_view name_of(const verb_declaration& v) noexcept {
  switch (v.on) {
    case verb::create: return "create";
    case verb::replace: return "replace";
    case verb::remove: return "remove";
    case verb::patch: break;
  }
  return v.status.empty() ? "change" : std::string_view(v.status);
}

const command_handler* context_declaration::handler_of(const record_type& command) const noexcept {
  return find_by<&command_handler::type>(commands, &command);
}

const ask_declaration* context_declaration::ask_of(const record_type& command) const noexcept {
  return find_by<&ask_declaration::command>(asks, &command);
}

std::optional<shard_id> context_declaration::shard_for(std::uint64_t id, const value& command, shard_id shards) const {
  if (id != 0 && !key_of) return shard_of(id, shards);
  const auto home = home_of ? home_of(command) : std::nullopt;
  if (home) return shard_of(*home, shards);
  return key_of ? std::optional(shard_of(crema::home_of(key_of(command)), shards)) : std::nullopt;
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

std::vector<const record_type*> system_declaration::all_types() const {
  std::vector<const record_type*> types{&type_of<notification>()};
  for (const auto& c : contexts) {
    if (c.state != nullptr) types.push_back(c.state);
    for (const auto& h : c.commands) types.push_back(h.type);
    for (const auto& h : c.events) types.push_back(h.type);
  }
  for (const auto& v : views) types.push_back(v.resource.row);
  return types;
}

type_catalog system_declaration::catalog() const {
  type_catalog types;
  for (const auto* t : all_types()) types.emplace(t->name, t);
  return types;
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
  for (const auto& v : views) check_resource(v.resource, collections);

  std::set<std::string_view> types;
  for (const auto* t : all_types()) {
    if (!types.insert(t->name).second) mistake("two types are called '" + std::string(t->name) + "'");
    for (const auto& f : t->fields)
      if (std::ranges::any_of(f.name, [](unsigned char c) { return c < ' ' || c == '"' || c == '\\'; }))
        mistake("a member of '" + std::string(t->name) + "' has a quote, a backslash or a control character in its name");
  }
  for (const auto& c : contexts)
    for (const auto& h : c.events) check_evolve(c, h);

  const auto recorded = [&](const record_type* event, const std::string& by) {
    if (recorder_of(*event) == nullptr) mistake("nobody records '" + std::string(event->name) + "', which " + by + " waits for");
  };
  for (const auto& p : policies) recorded(p.event, "a policy");
  for (const auto& n : notifications) recorded(n.event, "a notification");
  for (const auto& v : views)
    for (const auto& p : v.projections) recorded(p.event, "the view '" + v.name + "'");

  const auto handled = [&](const record_type* command, const std::string& when) {
    if (receiver_of(*command) == nullptr) mistake("nobody handles '" + std::string(command->name) + "', " + when);
  };
  for (const auto& c : contexts)
    for (const auto& a : c.asks) handled(a.command, "which '" + c.name + "' asks for");
  for (const auto& p : policies) handled(p.command, "told whenever '" + std::string(p.event->name) + "'");
  check_books(*this);
}

// A receiver that is told by the sender's own number lives with the sender.
bool system_declaration::may_be_told_from_afar(const context_declaration& receiver) const noexcept {
  return std::any_of(policies.begin(), policies.end(),
                     [&](const auto& p) { return p.receiver == receiver.index && (p.to != nullptr || receiver.key_of != nullptr); });
}

// A partner that is asked by number has that of its asker, or of what its asker lives with: the test of each system shows it.
std::string system_declaration::why_not_in_shards() const {
  for (const auto& c : contexts)
    for (const auto& a : c.asks) {
      const auto& asked = *receiver_of(*a.command);
      if (a.only_reads || !asked.key_of || asked.home_of) continue;
      return "'" + c.name + "' asks '" + asked.name +
             "', which is found by a key and may live in another shard; say which part of the key both have in common: .placed_by<" +
             std::string(a.command->name) + ">(…) in the declaration of '" + asked.name + "'";
    }
  return {};
}

std::size_t detail::position_at(const record_type& row, std::size_t offset) {
  return static_cast<std::size_t>(std::ranges::find(row.fields, offset, &field_spec::offset) - row.fields.begin());
}

finder_declaration detail::sum_of(const resource_declaration& r, std::string name, std::string_view finder,
                                  std::vector<std::size_t> group_by) {
  const auto at = std::ranges::find_if(r.finders, [&](const auto& f) { return f.name == finder && !f.sum_of && !f.up_to; });
  if (at == r.finders.end()) mistake("'" + name + "' adds up '" + std::string(finder) + "'; declare such a finder before it");
  for (const auto& f : r.row->fields)
    if (f.kind != field_kind::integer && !f.nullable)
      mistake("'" + name + "' cannot add up '" + std::string(f.name) + "'; make it optional, so that a sum can leave it out");
  return {std::move(name), at->fields, false, true, at->among, static_cast<std::size_t>(at - r.finders.begin()), std::move(group_by)};
}

context_declaration& system_builder::add_context(std::string name) {
  auto& c = system_.contexts.emplace_back();
  c.name = std::move(name);
  c.bulkhead = c.name;
  c.index = static_cast<std::uint16_t>(system_.contexts.size() - 1);
  return c;
}

system_declaration system_builder::build() && {
  system_.check();
  for (auto& p : system_.policies) p.receiver = system_.receiver_of(*p.command)->index;
  for (auto& b : system_.books)
    for (const auto& e : b.entries)
      if (e.side == book_side::left) b.context = system_.recorder_of(*e.event)->index;
  return std::move(system_);
}

}  // namespace crema
