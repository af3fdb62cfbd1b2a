// Implements system_declaration::check(). It reports all mistakes in one pass, so no check may assume that another check has passed.
#include <algorithm>
#include <cctype>
#include <map>
#include <set>
#include <stdexcept>

#include <crema/declaration.hpp>
#include "core/declaration/permissions.hpp"
#include "core/declaration/schema.hpp"
#include "core/declaration/view_placement.hpp"
#include "core/queries/query_field.hpp"
#include "core/queries/virtual_view.hpp"
#include "core/values/nested.hpp"

namespace crema {

namespace {

// Finds a personal field that `crema forget` cannot erase. That command can only replace text and set optional fields to null.
const field_spec* unerasable(const field_list& fields) {
  for (const auto& f : fields) {
    if (f.personal && (f.nullable || f.kind == field_kind::text)) continue;
    if (f.personal && (f.is_money || !f.has_parts())) return &f;
    if (const auto* const inner = unerasable(f.parts)) return inner;
  }
  return nullptr;
}

// Returns a sample value for the field. `other` selects a second, different value.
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

// Fills a field with a sample value. A list gets one item, or its minimum number of items. All money gets the same currency.
void set_sample(const field_spec& f, void* object, bool other) {
  if (!f.has_parts()) return f.set(object, sample_of(f, other));
  void* const parts = f.reset(object);
  if (f.kind == field_kind::record)
    for (const auto& part : f.parts) set_sample(part, parts, other && part.format != &text_format::currency);
  for (std::size_t i = 0; f.kind == field_kind::list && i < std::max<std::size_t>(1, f.min_items); ++i)
    set_sample(f.parts.front(), f.append(parts), other);
}

// Creates an object in which no list is empty, because application code may rely on a list's first item.
object_ptr with_samples_in_lists(const record_type& type) {
  auto object = type.make();
  for (const auto& f : type.fields)
    if (f.has_parts()) set_sample(f, object.get(), false);
  return object;
}

// Creates sample commands that differ only in the field `varied`.
std::vector<value> samples_varying(const record_type& type, const field_spec& varied) {
  std::vector<value> all;
  for (const bool other : {false, true}) {
    auto object = type.make();
    for (const auto& f : type.fields) set_sample(f, object.get(), other && &f == &varied);
    all.emplace_back(type, std::move(object));
  }
  // Add more text samples, because a key function may ignore case, or use only a prefix.
  if (varied.kind == field_kind::text && varied.format == nullptr)
    for (const std::string_view text : {"A", "aaaaaaaaaaaaaaaa", "aaaaaaaaaaaaaaab"}) all.push_back(all.front().with(varied, text));
  if (varied.kind == field_kind::integer)  // add more numbers, because a key function may map a range of numbers to one key
    for (const std::int64_t n : {3, 100, 101}) all.push_back(all.front().with(varied, n));
  return all;
}

bool fits(const field_spec& parameter, const setting_value& argument) {
  const auto* const text = std::get_if<std::string>(&argument);
  if (parameter.kind == field_kind::boolean) return std::holds_alternative<bool>(argument);
  if (parameter.kind == field_kind::text) return text != nullptr;
  if (parameter.kind == field_kind::literal && text != nullptr) return text->empty() || std::ranges::count(parameter.literals, *text) > 0;
  return parameter.kind != field_kind::decimal && std::holds_alternative<std::int64_t>(argument);
}

bool is_standard_operation(std::string_view name) {
  return name == "read" || name == "create" || name == "replace" || name == "change" || name == "remove";
}

// The nested fields that lead to parameter `i` of a finder (a declared query), outermost first. Empty if the path has a member that is not
// in its record's field list.
std::vector<const field_spec*> fields_on_path(const finder_declaration& finder, const record_type& row, std::size_t i) {
  if (finder.fields[i] >= row.fields.size()) return {};
  std::vector<const field_spec*> path{&row.fields[finder.fields[i]]};
  if (i >= finder.inner.size()) return path;
  for (const auto at : finder.inner[i]) {
    const auto& parts = item_of(*path.back()).parts;
    if (at >= parts.size()) return {};
    path.push_back(&parts[at]);
  }
  return path;
}

bool names_only_fields(const finder_declaration& finder, const record_type& row) {
  for (std::size_t i = 0; i < finder.fields.size(); ++i)
    if (fields_on_path(finder, row, i).empty()) return false;
  return std::ranges::all_of(finder.group_by, [&](std::size_t at) { return at < row.fields.size(); });
}

std::string builder_method_of(const verb_declaration& v) {
  if (v.on != verb::patch) return "on_" + std::string(name_of(v));
  return v.status.empty() ? "on_patch" : "on_status(\"" + v.status + "\")";
}

class declaration_check {
 public:
  explicit declaration_check(const system_declaration& system) : system_(system) {}

  std::vector<std::string> mistakes() && {
    report_all(system_.log.mistakes());
    check_names();
    check_types();
    for (const auto& c : system_.contexts)
      if (c.resource) check_context(c);
    for (const auto& v : system_.views) check_view(v);
    check_policies();
    check_invariants();
    check_services();
    check_schedules();
    report_all(validate_stored_names(system_));
    return std::move(mistakes_);
  }

 private:
  // Skips duplicates: many records may share a field, and each of them would report the field's mistake.
  void report(std::string text) {
    if (std::ranges::count(mistakes_, text) == 0) mistakes_.push_back(std::move(text));
  }
  void report_all(std::vector<std::string> texts) {
    for (auto& text : texts) report(std::move(text));
  }

  template <class Part, class Name>
  void require_unique(const std::vector<Part>& parts, Name name_in, const std::string& plural) {
    std::set<std::string> names;
    for (const auto& part : parts)
      if (const std::string name(std::invoke(name_in, part)); !names.insert(name).second)
        report("two " + plural + " are called '" + name + "'");
  }

  // `use` ends the error message, and says why the type is needed, such as "which triggers a policy".
  const context_declaration* require_recorder(const record_type& event, const std::string& use) {
    const auto* const found = system_.recorder_of(event);
    if (found == nullptr) report("no context records '" + std::string(event.name) + "', " + use);
    return found;
  }
  const context_declaration* require_receiver(const record_type& command, const std::string& use) {
    const auto* const found = system_.receiver_of(command);
    if (found == nullptr) report("no context handles '" + std::string(command.name) + "', " + use);
    if (found != nullptr) reject_import_only(*found, command, use);
    return found;
  }
  void reject_import_only(const context_declaration& receiver, const record_type& command, const std::string& use) {
    if (receiver.is_import_only(command))
      report("only an import can send '" + std::string(command.name) + "', " + use +
             "; remove it from for_import_only<…>, or use another command there");
  }
  // Checks that a context handles the command. If that context finds its aggregates by key, also checks that the command has a key. Timers,
  // the results of calls and tell_all() need no key, because their receiver is already known.
  const context_declaration* require_address(const record_type& command, const std::string& use) {
    const auto* const found = require_receiver(command, use);
    if (found != nullptr && found->key_of && std::ranges::count(found->keyed_commands, &command) == 0)
      report("'" + found->name + "' has no key for '" + std::string(command.name) + "', " + use + "; add it to keyed_by<…>");
    return found;
  }

  void check_names() {
    std::vector<std::string_view> collections;
    for (const auto& c : system_.contexts)
      if (c.resource) collections.push_back(c.resource->collection);
    for (const auto& v : system_.views) collections.push_back(v.resource.collection);
    require_unique(collections, std::identity(), "collections");
    require_unique(system_.contexts, &context_declaration::name, "contexts");
    require_unique(system_.views, &view_declaration::name, "views");
    require_unique(system_.settings, &setting_declaration::name, "settings");
    require_unique(system_.event_attributes, &std::pair<std::string, bool>::first, "event attributes");
  }

  void check_types() {
    std::vector<const record_type*> distinct;
    for (const auto* const type : system_.all_types())
      if (std::ranges::count(distinct, type) == 0)
        distinct.push_back(type);
      else
        report("'" + std::string(type->name) + "' is declared twice; list it once, in one context or view");
    require_unique(distinct, &record_type::name, "types");
    for (const auto* const type : distinct) {
      const auto of = " of '" + std::string(type->name) + "' ";
      if (const auto* const f = unerasable(type->fields))
        report("the personal field '" + std::string(f->name) + "'" + of +
               "could not be erased, because it is not a string; make it optional");
      check_fields(type->fields, of);
    }
  }

  void check_fields(const field_list& fields, const std::string& of) {
    std::set<std::string_view> names;
    for (const auto& f : fields) {
      const auto it = "the field '" + std::string(f.name) + "' ";
      report_all(f.log.mistakes());
      if (std::ranges::any_of(f.name, [](unsigned char c) { return c < ' ' || c == '"' || c == '\\'; }))
        report("a member" + of + "has a quote, a backslash or a control character in its name");
      auto accepted = f.aliases;
      accepted.push_back(f.name);
      for (const auto name : accepted)
        if (!names.insert(name).second) report("the fields" + of + "have the name or alias '" + std::string(name) + "' twice; keep one");
      if (f.kind == field_kind::list && f.max_items == 0) report(it + "is a list with no bound on its length; add .items(fewest, most)");
      if (f.min > f.max || f.min_length > f.max_length) report(it + "accepts no value; its lower limit must not exceed its upper limit");
      if ((f.omittable || f.sparse) && !f.nullable)
        report(it + "is never null; make it a std::optional, or remove " + (f.sparse ? "omitted_if_null" : "allow_omitted"));
      if (f.omittable && f.required) report(it + "has mandatory and allow_omitted; keep one");
      check_fields(f.parts, of);
    }
  }

  void check_context(const context_declaration& c) {
    check_resource(*c.resource);
    for (const auto& v : c.resource->verbs) check_verb(c, v);
    check_addressing(c);
    if (c.time_zone_field) check_time_zone(c, *c.time_zone_field);
    if (!c.allows_lookups && !c.is_reference_data) report("'" + c.name + "' is declared without_lookups(); add is_reference_data()");
    for (const auto& h : c.rejections) check_rejection_handler(c, h);
    if (c.parent) check_child(c);
    for (const auto* const command : c.asks) require_address(*command, "which '" + c.name + "' asks for");
    for (const auto* const command : c.overlapping)
      if (c.handler_of(*command) == nullptr)
        report("'" + c.name + "' lets '" + std::string(command->name) + "' overlap, but does not handle it; add it to handles<…>");
    for (const auto* const command : c.import_only)
      if (c.handler_of(*command) == nullptr)
        report("'" + c.name + "' has '" + std::string(command->name) + "' for import only, but does not handle it; add it to handles<…>");
  }

  void check_child(const context_declaration& c) {
    const auto& parent = system_.contexts[c.parent->context];
    const auto it = "'" + c.name + "' is a child of '" + parent.name + "', ";
    const auto& fields = c.state->fields;
    if (!parent.resource || &parent == &c) return report(it + "which must be another context with aggregates");
    if (c.parent->field >= fields.size() || fields[c.parent->field].kind != field_kind::integer)
      report(it + "so child_of must name an integer field of its state");
    if (c.key_of) report(it + "so it is found by its id; remove keyed_by");
    const auto reject = [&](const record_type& command, const std::string& sender) {
      report(it + "so only a policy on an event of its parent can send '" + std::string(command.name) + "'; give " + sender +
             " another command");
    };
    for (const auto& v : c.resource->verbs) {
      if (c.creates_child(*v.command)) reject(*v.command, "the request");
      if (v.action == parent.resource->singular) report(it + "so it has a link called '" + v.action + "'; rename that action");
    }
    for (const auto* const command : c.placed_commands) {
      if (std::ranges::any_of(system_.contexts, [&](const auto& asker) { return asker.may_ask(*command); })) reject(*command, "the ask");
      if (std::ranges::count(system_.schedules, command, &schedule_declaration::command) > 0) reject(*command, "the schedule");
      if (std::ranges::count(system_.fan_outs, command, &fan_out_declaration::command) > 0) reject(*command, "tell_all");
      if (c.is_import_only(*command)) reject(*command, "the import");
    }
    for (const auto& p : system_.policies) {
      const auto *const from = system_.recorder_of(*p.event), *const to = system_.receiver_of(*p.command);
      const auto policy = "'" + std::string(p.command->name) + "', which a policy sends on '" + std::string(p.event->name) + "'";
      if (c.creates_child(*p.command)) {
        if (from != &parent) reject(*p.command, "the policy on '" + std::string(p.event->name) + "'");
        if (p.to) report(it + "so it gets a new id; remove .at() from " + policy);
      } else if (!p.to && ((from == &parent && to == &c) || (from == &c && to == &parent && !parent.key_of))) {
        report(it + "so their ids differ; add .at(…) to " + policy);
      }
    }
  }

  void check_time_zone(const context_declaration& c, std::size_t field) {
    const auto& fields = c.state->fields;
    if (!c.is_reference_data) report("'" + c.name + "' sets the time zone; add is_reference_data()");
    if (field >= fields.size() || fields[field].format != &text_format::time_zone)
      report("'" + c.name + "' sets the time zone; name a field that has with_format(text_format::time_zone)");
    if (std::ranges::count_if(system_.contexts, [](const auto& other) { return other.time_zone_field.has_value(); }) > 1)
      report("'" + c.name + "' and another context set the time zone; keep one");
  }

  void check_verb(const context_declaration& c, const verb_declaration& v) {
    const auto& r = *c.resource;
    const std::string command(v.command->name);
    if (c.handler_of(*v.command) == nullptr)
      report("'" + c.name + "' offers '" + command + "' but does not handle it");
    else if (v.on == verb::create)
      require_address(*v.command, "which on_create sends");
    else
      reject_import_only(c, *v.command, "which '" + r.collection + "' offers");
    if (v.on == verb::action) return check_action(r, v);
    if (std::ranges::count_if(r.verbs, [&](const auto& other) { return other.on == v.on && other.status == v.status; }) > 1)
      report("'" + r.collection + "' has " + builder_method_of(v) + " twice; keep one");
    if (is_standard_operation(v.status))
      report("the status '" + v.status + "' of '" + r.collection + "' has the name of a permission; rename it");
  }

  // Checks that the context's placement rule, which chooses an aggregate's shard, lists every command that finds or creates an aggregate.
  // An unlisted command would look for its aggregate in the wrong shard.
  void check_addressing(const context_declaration& c) {
    const auto check_list = [&](const std::vector<const record_type*>& listed, const char* method) {
      for (const auto* const command : listed) {
        const auto has = "'" + c.name + "' has '" + std::string(command->name) + "' in " + method;
        if (c.handler_of(*command) == nullptr) report(has + ", but does not handle it");
        if (std::ranges::count(listed, command) > 1) report(has + " twice; keep one");
      }
    };
    check_list(c.keyed_commands, "keyed_by");
    check_list(c.placed_commands, "placed_by or colocated_with");
    if (!c.placement_hash || c.parent) return;  // a child aggregate is always in its parent's shard, so it needs no check
    auto addressing = c.keyed_commands;
    for (const auto& v : c.resource->verbs)
      if (v.on == verb::create) addressing.push_back(v.command);
    for (const auto* const command : addressing)
      if (std::ranges::count(c.placed_commands, command) == 0)
        report("'" + c.name + "' does not place '" + std::string(command->name) + "'; add it to placed_by<…> or colocated_with<…>");
    if (c.key_of) check_key_decides_placement(c);
  }

  // Checks that commands with the same key are placed in the same shard. The key and placement functions cannot be inspected, so this calls
  // them with sample commands that differ in one field.
  void check_key_decides_placement(const context_declaration& c) {
    std::map<std::string, std::uint64_t> homes;  // for each key, the hash that chooses its shard
    const auto has_other_placement = [&](const value& command) {
      try {
        const auto key = c.key_of(command);
        const auto home = c.placement_hash(command);
        return !key.empty() && home && homes.try_emplace(key, *home).first->second != *home;
      } catch (const std::exception&) { return false; }  // the sample is invalid, so no client could send it
    };
    for (const auto* const type : c.keyed_commands)
      for (const auto& varied : type->fields)
        for (const auto& command : samples_varying(*type, varied))
          if (has_other_placement(command))
            return report("'" + c.name + "' is placed by a value that does not follow from its key: two commands '" +
                          std::string(type->name) +
                          "' with the same key can go to different shards, where each would create an aggregate. Place it by a part of its "
                          "key, or remove the placement");
  }

  void check_view(const view_declaration& v) {
    const auto it = "the view '" + v.name + "' ";
    check_resource(v.resource);
    for (const auto& p : v.projections) {
      require_recorder(*p.event, "which " + it + "projects");
      if (v.projection_of(*p.event) != &p) report(it + "projects '" + std::string(p.event->name) + "' twice; handle it in one function");
    }
    report_all(placement_mistakes(system_, v));
    if (v.source) report_all(virtual_view::mistakes_in(v, system_.contexts[*v.source]));
  }

  void check_resource(const resource_declaration& r) {
    if (r.row->find("id") != nullptr) report("a member of '" + r.collection + "' is called 'id', which is reserved for the row's id");
    require_unique(r.finders, &finder_declaration::name, "finders of '" + r.collection + "'");
    for (const auto& f : r.finders) {
      const auto it = (f.is_index ? "an index" : "finder '" + f.name + "'") + " of '" + r.collection + "' ";
      if (!names_only_fields(f, *r.row)) {
        report(it + "names a member that is not in the field list");
        continue;
      }
      if (f.is_for_constraint) continue;
      f.is_index ? check_index(*r.row, f, it) : check_finder(*r.row, f, it);
      if (f.sum_of) check_sum(*r.row, f);
    }
    report_all(validate_grants(system_, r));
  }

  void check_finder(const record_type& row, const finder_declaration& finder, const std::string& it) {
    if (finder.fields.empty() && !finder.sum_of) report(it + "has no field to search by; name a member");
    for (const auto literal : finder.among)
      if (literal >= std::ssize(row.fields[finder.fields.front()].literals)) report(it + "names a literal that its field does not have");
    if (finder.has_nested_path(row) && (finder.up_to || !finder.among.empty() || finder.sum_of))
      return report(it + "searches inside a record or a list, which only finder() and plain_finder() support");
    std::set<std::string> parameters;
    std::size_t in_lists = 0;
    for (std::size_t i = 0; i < finder.fields.size(); ++i) {
      const auto path = fields_on_path(finder, row, i);
      const std::string name(path.back()->name);
      if (item_of(*path.back()).has_parts()) report(it + "compares the record '" + name + "'; name one of its fields, with inside(…)");
      if (!parameters.insert(name).second) report(it + "has two parameters called '" + name + "'");
      if (std::ranges::count(path, field_kind::list, &field_spec::kind) > 0 && ++in_lists > 1)
        report(it + "has two parameters in lists; declare a finder for each");
    }
  }

  void check_index(const record_type& row, const finder_declaration& index, const std::string& it) {
    constexpr std::size_t fields_max = 4;  // the number of long text values that fit into one storage key
    std::vector<field_ref> named;
    std::size_t amounts = 0;  // money has two columns, and counts as one field
    for (std::size_t i = 0; i < index.fields.size(); ++i) {
      const auto at = field_of(index, i);
      const auto name = index.path(row, i);
      if (spec_at(row, at).has_parts() || is_repeated(row, at) || is_hidden_at(row, index.path_at(i)))
        report(it + "names '" + name + "', which is hidden, a record or a list; name a single value, with inside(…) if it is in a record");
      if (std::ranges::count(named, at) > 0) report(it + "names '" + name + "' twice");
      if (is_money_member(row, at, money_amount)) ++amounts;
      named.push_back(at);
    }
    if (named.size() - amounts > fields_max) report(it + "has more than " + std::to_string(fields_max) + " fields");
  }

  void check_sum(const record_type& row, const finder_declaration& sum) {
    for (const auto by : sum.group_by)
      if (const auto& f = row.fields[by]; f.has_parts())
        report("'" + sum.name + "' cannot group by '" + std::string(f.name) + "'; give the row a field of its own to group by");
  }

  void check_policies() {
    for (const auto& p : system_.policies) {
      const auto told = "which a policy sends on '" + std::string(p.event->name) + "'";
      require_recorder(*p.event, "which triggers a policy");
      if (const auto* const receiver = require_address(*p.command, told); receiver != nullptr && receiver->key_of && p.to)
        report("'" + receiver->name + "' is found by a key; remove .at() from '" + std::string(p.command->name) + "', " + told);
    }
    for (const auto& n : system_.notifications) require_recorder(*n.event, "which triggers a notification");
    for (const auto& s : system_.fan_outs)
      if (s.command != s.event) check_fan_out(s);
  }

  // An action's name is used as the last segment of a path, as the name of a link, and as the name of a permission. It must be valid and
  // unique in all three.
  void check_action(const resource_declaration& r, const verb_declaration& v) {
    const auto is_letter = [](char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); };
    const auto is_allowed = [&](char c) { return is_letter(c) || (c >= '0' && c <= '9') || c == '-'; };
    const auto action = "the action '" + v.action + "' of '" + r.collection + "' ";
    if (v.action.empty() || !is_letter(v.action.front()) || !std::ranges::all_of(v.action, is_allowed))
      report(action + "needs a name of letters, digits and hyphens that begins with a letter");
    const std::set<std::string_view> links{"curies", "events", "self", "trace", r.singular};
    if (links.contains(v.action) || is_standard_operation(v.action))
      report(action + "has the name of a path, a link or a permission that already exists; rename it");
    for (const auto& other : r.verbs) {
      if (&other != &v && name_of(other) == v.action) report(action + "has the name of another action or status; rename it");
      if (&other != &v && other.on == verb::action && other.command == v.command)
        report(action + "sends the same command as '" + other.action + "'; give each a command of its own");
    }
  }

  void check_rejection_handler(const context_declaration& c, const rejection_handler& h) {
    const auto it = "'" + c.name + "' has on_rejected for '" + std::string(h.type->name) + "'";
    const auto tells_it = [&](const auto& reaction) { return reaction.command == h.type && c.evolver_of(*reaction.event) != nullptr; };
    if (std::ranges::none_of(system_.policies, tells_it) && std::ranges::none_of(system_.fan_outs, tells_it))
      report(it + ", but no policy on its events sends that command");
    if (c.rejection_handler_of(*h.type) != &h) report(it + " twice; keep one");
    if (c.handler_of(*h.answer) == nullptr)
      report(it + ", but does not handle the command that on_rejected returns, '" + std::string(h.answer->name) + "'");
    reject_import_only(c, *h.answer, "which on_rejected returns");
  }

  void check_services() {
    std::set<std::string> paths;
    for (const auto& c : system_.contexts) {
      if (!c.service) continue;
      const auto service = "the external service '" + c.name + "'";
      for (const auto& call : c.service->calls) {
        const std::string name(call.type->name);
        if (c.service->call_of(*call.type) != &call) report(service + " declares the call '" + name + "' twice");
        if (call.unknown_type != nullptr) require_receiver(*call.unknown_type, "the unknown result of '" + name + "'");
      }
      require_unique(c.service->secrets, &secret_declaration::name, "secrets of " + service);
      for (const auto& w : c.service->webhooks) {
        if (!w.path.starts_with("/webhooks/")) report("the path '" + w.path + "' of " + service + " must begin with /webhooks/");
        if (!paths.insert(w.method + w.path).second) report("two webhooks have the path '" + w.path + "'");
      }
      if (c.service->resumes_on != nullptr) require_recorder(*c.service->resumes_on, "on which " + service + " resumes");
      const auto is_own = [&](const auto& d) { return d.context == c.index; };
      if (std::ranges::any_of(system_.notifications, is_own) || std::ranges::any_of(system_.views, is_own))
        report(service + " cannot own notifications or views; declare another context for them");
    }
  }

  void check_fan_out(const fan_out_declaration& s) {
    const auto it = "tell_all<" + std::string(s.command->name) + "> ";
    require_recorder(*s.event, "which triggers tell_all<" + std::string(s.command->name) + ">");
    const auto* const receiver = require_receiver(*s.command, "which tell_all sends");
    if (receiver == nullptr) return;
    const auto& r = *receiver->resource;
    const auto finder = std::ranges::find(r.finders, s.finder, &finder_declaration::name);
    if (finder == r.finders.end() || finder->sum_of || finder->is_index)
      return report(it + "needs a finder '" + s.finder + "' of '" + receiver->name + "'");
    if (s.arguments.size() != finder->fields.size())
      return report(it + "needs " + std::to_string(finder->fields.size()) + " arguments for '" + s.finder + "'");
    if (!names_only_fields(*finder, *r.row)) return;
    const auto sample = with_samples_in_lists(*s.command);
    for (std::size_t i = 0; i < s.arguments.size(); ++i)
      if (const auto& f = finder->parameter(*r.row, i); !fits(f, s.arguments[i](sample.get())))
        report(it + "has an argument that is not a value of '" + std::string(f.name) + "'");
    // A fan-out (tell_all) finds its receivers with a finder (a declared query). If the finder has an upper bound on a field, the fan-out
    // saves the last value of that field that it has reached. A restore could not erase personal data from this saved progress, so the
    // field must not be personal.
    if (finder->up_to && finder->parameter(*r.row, finder->fields.size() - 1).personal)
      report(it + "cannot use a finder whose upper bound is a personal field; use another finder");
  }

  void check_schedules() {
    constexpr std::uint32_t catches_up_max = 1000;
    const auto is_plain = [](unsigned char c) { return std::isalnum(c) != 0; };
    require_unique(system_.schedules, &schedule_declaration::name, "schedules");
    for (const auto& s : system_.schedules) {
      const auto it = "the schedule '" + s.name + "' ";
      if (s.name.empty() || s.name.size() > 64 || !std::ranges::all_of(s.name, is_plain))
        report(it + "needs a name of 1 to 64 letters and digits");
      if (s.catches_up > catches_up_max) report(it + "can catch up " + std::to_string(catches_up_max) + " due times at most");
      const auto* const receiver = require_address(*s.command, "which " + it + "sends");
      if (receiver == nullptr) continue;
      if (receiver->key_of && s.to != 0) report("'" + receiver->name + "' is found by a key, so " + it + "cannot have .at()");
      if (!receiver->key_of && receiver->placement_hash && s.to == 0)
        report(it + "cannot make a '" + receiver->name +
               "', because that context has a placement rule; name an existing receiver with .at()");
    }
  }

  void check_invariants() {
    require_unique(system_.invariants, &invariant_declaration::name, "invariants");
    for (const auto& b : system_.invariants) {
      std::set<std::pair<invariant_side, const record_type*>> counted;
      std::set<const context_declaration*> on_the_left;
      bool has_right = false;
      for (const auto& e : b.entries) {
        const auto* recorder = require_recorder(*e.event, "which the invariant '" + b.name + "' counts");
        if (!counted.emplace(e.side, e.event).second)
          report("the invariant '" + b.name + "' counts '" + std::string(e.event->name) + "' twice on one side");
        if (e.side == invariant_side::left) on_the_left.insert(recorder);
        has_right = has_right || e.side == invariant_side::right;
      }
      if (on_the_left.empty() || !has_right) report("the invariant '" + b.name + "' needs events on its left and on its right side");
      on_the_left.erase(nullptr);
      if (on_the_left.size() > 1)
        report("the left side of the invariant '" + b.name +
               "' has events of several contexts, whose ids cannot be matched; use the events of one context");
      const auto compares = [&](const schedule_declaration& s) { return s.name == b.compared_by && s.progress; };
      if (!b.compared_by.empty() && std::ranges::none_of(system_.schedules, compares))
        report("the invariant '" + b.name + "' is compared_by '" + b.compared_by + "', which is no schedule with progress_from");
    }
    for (const auto& s : system_.schedules)
      if (const auto* const to = system_.receiver_of(*s.command);
          s.progress && to && (!to->resource || to->resource->row != s.progress_state))
        report("the schedule '" + s.name + "' has a progress_from function that does not take the state of '" + to->name + "'");
  }

  const system_declaration& system_;
  std::vector<std::string> mistakes_;
};

}  // namespace

void system_declaration::check() const {
  const auto mistakes = declaration_check(*this).mistakes();
  if (mistakes.empty()) return;
  auto text =
      "the declaration of '" + name + "' has " + (mistakes.size() == 1 ? "a mistake:" : std::to_string(mistakes.size()) + " mistakes:");
  for (const auto& line : mistakes) text.append("\n  ").append(line);
  throw std::logic_error(text);
}

}  // namespace crema
