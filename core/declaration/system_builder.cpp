// Implements the non-template parts of the builders with which a system is declared.
#include <crema/system_builder.hpp>

#include <algorithm>

#include "core/declaration/constraint_declarations.hpp"
#include "core/declaration/view_placement.hpp"
#include "core/queries/query_field.hpp"
#include "core/values/nested.hpp"

namespace crema {

detail::builder_base::builder_base(system_declaration& system, std::size_t at, std::string_view kind, std::string_view name)
    : system_(&system), at_(at), subject_("the " + std::string(kind) + " '" + std::string(name) + "'") {}

void detail::builder_base::report(std::string_view predicate) const { system_->log.report((subject_ + " ").append(predicate)); }

void detail::builder_base::report(std::string_view before, const record_type& type, std::string_view after) const {
  report(std::string(before).append(" '").append(type.name).append("' ").append(after));
}

std::optional<std::uint16_t> detail::context_index(system_declaration& system, std::string_view name) {
  if (const auto* const found = system.find_context(name); found != nullptr && !found->is_removed) return found->index;
  system.log.report("there is no context called '" + std::string(name) + "'; declare it before what refers to it");
  return std::nullopt;
}

std::size_t detail::position_at(const record_type& row, std::size_t offset) {
  return static_cast<std::size_t>(std::ranges::find(row.fields, offset, &field_spec::offset) - row.fields.begin());
}

field_path detail::path_at(const record_type& row, std::size_t position, std::span<const std::size_t> offsets) {
  field_path path{position};
  for (const auto offset : offsets)
    if (const auto* const f = field_at(row, path))
      path.push_back(static_cast<std::size_t>(std::ranges::find(f->parts, offset, &field_spec::offset) - f->parts.begin()));
  return path;
}

void detail::add_finder(resource_declaration& r, std::string_view name, bool plain_array, positions fields,
                        std::initializer_list<std::span<const std::size_t>> offsets) {
  auto& finder = r.finders.emplace_back(finder_declaration{std::string(name), fields, false, plain_array});
  for (std::size_t i = 0; i < offsets.size() && finder.fields[i] < r.row->fields.size(); ++i) {  // check() reports a missing field
    const auto path = path_at(*r.row, finder.fields[i], offsets.begin()[i]);
    finder.inner.emplace_back(path.begin() + 1, path.end());
  }
}

void detail::add_finder_up_to(resource_declaration& r, std::string_view name, std::size_t field) {
  r.finders.push_back({std::string(name), {field}, true, false});
}

// Declares an index. If its first field is compared for equality, its keys start with that field's value, like the keys of a finder (a
// declared query). So the entries for one value, such as one customer, are on the same storage page for all indexes.
void detail::add_index(resource_declaration& r, std::initializer_list<field_path> paths) {
  finder_declaration index{.name = {}, .fields = {}, .up_to = paths.size() == 1, .is_index = true};
  for (const auto& path : paths) {
    const field_ref named{path.front(), {path.begin() + 1, path.end()}};
    const auto* const f = field_at(*r.row, path);  // null for a missing field, which check() reports
    for (auto& column : f != nullptr ? ordering_fields(*r.row, named) : std::vector{named}) {
      index.fields.push_back(column.field);
      index.inner.push_back(std::move(column.inner));
      if (f != nullptr) index.name.append(index.name.empty() ? "" : ",").append(index.stored_path(*r.row, index.fields.size() - 1));
    }
    if (&path == paths.end() - 1 && f != nullptr && f->kind == field_kind::literal) index.up_to = true;
  }
  index.name = "index(" + index.name + ")";
  if (std::ranges::all_of(index.inner, &field_path::empty)) index.inner.clear();
  r.finders.push_back(std::move(index));
}

void detail::add_sum(resource_declaration& r, std::string_view name, std::string_view finder, positions group_by, builder_log& log) {
  const auto at = std::ranges::find_if(r.finders, [&](const auto& f) { return f.name == finder && !f.sum_of && !f.up_to; });
  finder_declaration sum{std::string(name), {}, false, true, {}, static_cast<std::size_t>(at - r.finders.begin()), group_by};
  if (at != r.finders.end()) {
    sum.fields = at->fields;
    sum.among = at->among;
  } else if (!finder.empty()) {
    log.report("'" + sum.name + "' adds up '" + std::string(finder) +
               "'; declare a finder with that name, and without an upper bound, before the sum");
  }
  r.finders.push_back(std::move(sum));
}

void detail::add_finder_among(resource_declaration& r, std::string_view name, std::size_t field,
                              std::initializer_list<std::string_view> literals, std::optional<std::size_t> up_to, builder_log& log) {
  auto& finder = r.finders.emplace_back(finder_declaration{std::string(name), {field}, up_to.has_value()});
  if (up_to) finder.fields.push_back(*up_to);
  if (literals.size() == 0) log.report("finder '" + finder.name + "' has an empty list of values; list them, or use finder()");
  if (field >= r.row->fields.size()) return;  // check() reports a missing field, and an unknown literal
  const auto& all = r.row->fields[field].literals;
  for (const auto literal : literals) finder.among.push_back(std::ranges::find(all, literal) - all.begin());
}

void detail::add_grant(resource_declaration& r, std::string_view role, std::optional<std::size_t> own,
                       std::vector<std::string>&& operations) {
  r.grants.push_back({std::string(role), own, std::move(operations)});
}

void detail::add_verb(resource_declaration& r, verb on, std::string_view status_or_action, const record_type& command) {
  auto& v = r.verbs.emplace_back(verb_declaration{on, {}, &command});
  (on == verb::action ? v.action : v.status) = status_or_action;
}

void detail::add_handlers(context_declaration& c, std::initializer_list<command_handler> commands,
                          std::initializer_list<event_handler> events) {
  c.commands.insert(c.commands.end(), commands);
  c.events.insert(c.events.end(), events);
}

void detail::add_types(std::vector<const record_type*>& list, std::initializer_list<const record_type*> types) {
  list.insert(list.end(), types);
}

void detail::add_entry(invariant_declaration& b, const record_type& event, invariant_side side, decltype(invariant_entry::amount)&& amount,
                       decltype(invariant_entry::id)&& id) {
  b.entries.push_back({&event, side, std::move(amount), std::move(id)});
}

void detail::add_projection(view_declaration& v, const record_type& event, decltype(projection_declaration::apply)&& apply) {
  v.projections.push_back({&event, std::move(apply)});
}

namespace detail {

reaction_base::reaction_base(system_declaration& system, const record_type& event) : system_(&system), event_(&event) {}
reaction_base::reaction_base(const reaction_base&) = default;
reaction_base& reaction_base::operator=(const reaction_base&) = default;
reaction_base::~reaction_base() = default;

template <class Made>
callback<Made(const void*, const event_meta&)> reaction_base::with_condition(callback<Made(const void*, const event_meta&)> make) const {
  if (!applies_) return make;
  system_->log.withdraw(unused_condition_);
  return [make = std::move(make), applies = applies_](const void* e, const event_meta& m) { return applies(e) ? make(e, m) : Made(); };
}

std::size_t reaction_base::add_policy(const record_type& command, decltype(policy_declaration::make)&& make) const {
  system_->policies.push_back({event_, &command, 0, with_condition(std::move(make)), {}});  // build() finds the receiver
  return system_->policies.size() - 1;
}

void reaction_base::add_fan_out(const record_type& command, decltype(fan_out_declaration::make)&& make, std::string_view finder,
                                decltype(fan_out_declaration::arguments)&& arguments) const {
  system_->fan_outs.push_back({event_, &command, with_condition(std::move(make)), std::string(finder), std::move(arguments)});
}

void reaction_base::add_notification(std::string_view context, decltype(notification_declaration::make)&& make) const {
  system_->notifications.push_back({event_, context_index(*system_, context).value_or(0), with_condition(std::move(make))});
}

void reaction_base::set_receiver(std::size_t policy, decltype(policy_declaration::to)&& to) const {
  if (std::exchange(system_->policies.at(policy).to, std::move(to)))
    system_->log.report("a policy of '" + std::string(event_->name) + "' has .at() twice; keep one");
}

void reaction_base::add_condition(callback<bool(const void* event)>&& test) {
  if (applies_) {
    system_->log.withdraw(unused_condition_);
    applies_ = [earlier = applies_, later = std::move(test)](const void* e) { return earlier(e) && later(e); };
  } else {
    applies_ = std::move(test);
  }
  unused_condition_ =
      system_->log.report("a condition on '" + std::string(event_->name) + "' has no effect; continue its expression with tell or notify");
}

std::vector<policy_command> reaction_base::as_commands(value&& command) {
  std::vector<policy_command> all;
  if (command) all.push_back({std::move(command)});
  return all;
}

}  // namespace detail

service_builder& service_builder::secret(std::string name, std::string meaning) {
  self().secrets.push_back({std::move(name), std::move(meaning), true});
  return *this;
}

service_builder& service_builder::webhook_secret(std::string name, std::string meaning) {
  self().secrets.push_back({std::move(name), std::move(meaning), false});
  return *this;
}

service_builder& service_builder::authorized_by(std::function<std::vector<http_header>(const service_secrets&)> headers) {
  once("authorized_by");
  self().authorize = std::move(headers);
  return *this;
}

service_builder& service_builder::used_when(std::function<bool(const system_settings&)> test) {
  once("used_when");
  self().is_used = std::move(test);
  return *this;
}

service_builder& service_builder::checks_settings(std::function<std::string(const system_settings&)> check) {
  once("checks_settings");
  self().check_settings = std::move(check);
  return *this;
}

service_builder& service_builder::checks_secrets(std::function<std::string(const secrets_context&)> check) {
  once("checks_secrets");
  self().check_secrets = std::move(check);
  return *this;
}

service_builder& service_builder::webhook(std::string path, std::function<webhook_result(const webhook_context&)> read) {
  self().webhooks.push_back({"POST", std::move(path), std::move(read)});
  return *this;
}

service_builder& service_builder::return_url(std::string path, std::function<webhook_result(const webhook_context&)> read) {
  self().webhooks.push_back({"GET", std::move(path), std::move(read)});
  return *this;
}

system_builder::system_builder(std::string name) { system_.name = std::move(name); }
system_builder::system_builder(const system_builder&) = default;
system_builder::system_builder(system_builder&&) noexcept = default;
system_builder::~system_builder() = default;

context_declaration& system_builder::add_context(std::string name) {
  auto& c = system_.contexts.emplace_back();
  c.name = std::move(name);
  c.bulkhead = c.name;
  c.index = static_cast<std::uint16_t>(system_.contexts.size() - 1);
  return c;
}

context_declaration& system_builder::add_context(std::string_view name, std::string_view singular, std::string_view collection,
                                                 const record_type& state) {
  auto& c = add_context(std::string(name));
  c.state = &state;
  c.resource = resource_declaration{std::string(collection), std::string(singular), &state};
  return c;
}

std::size_t system_builder::add_view(std::string_view context, std::string_view singular, std::string_view collection,
                                     const record_type& row) {
  const auto index = static_cast<std::uint16_t>(system_.views.size());
  const resource_declaration shown{std::string(collection), std::string(singular), &row};
  system_.views.push_back({shown.singular, index, detail::context_index(system_, context).value_or(0), shown, {}});
  return index;
}

service_builder system_builder::external(std::string name, std::string url) {
  auto& c = add_context(std::move(name));
  c.service = service_declaration{std::move(url)};
  return {system_, c.index};
}

invariant_builder<detail::unit_amount> system_builder::invariant(std::string_view name, std::string_view statement) {
  system_.invariants.push_back({std::string(name), std::string(statement)});
  return {system_, system_.invariants.size() - 1, {}};
}

void system_builder::staff_roles(const std::vector<std::string>& roles) {
  system_.staff_roles.insert(system_.staff_roles.end(), roles.begin(), roles.end());
}

void system_builder::needs_module(std::string name) { system_.modules.push_back(std::move(name)); }
void system_builder::add_event_attribute(std::string member, bool is) { system_.event_attributes.emplace_back(std::move(member), is); }
void system_builder::setting(setting_declaration s) { system_.settings.push_back(std::move(s)); }

schedule_builder system_builder::add_schedule(schedule_declaration schedule, std::string cron, std::string time_zone) {
  if (schedule.has_calendar) {
    const auto it = "the schedule '" + schedule.name + "'";
    setting({schedule.cron_setting(), std::move(cron), "When " + it + " fires, as a cron expression. If empty, it never fires.", 0, 200});
    setting({schedule.time_zone_setting(), std::move(time_zone), "The time zone of " + it + ". If empty, node.timeZone is used.", 0, 64});
  }
  system_.schedules.push_back(std::move(schedule));
  return {system_, system_.schedules.size() - 1};
}

void system_builder::context(std::string name, std::string_view stored_as) { add_context(std::move(name)).stored_name = stored_as; }

void system_builder::removed_types(const std::vector<std::string>& stored_names) {
  struct stand_in {
    std::string name;
    record_type type{{.name = name, .construct = [](void*, const void*) {}, .is_removed = true}, {}};
  };
  for (const auto& name : stored_names) {
    const std::shared_ptr<const stand_in> owner(new stand_in{name});
    system_.removed_types.emplace_back(owner, &owner->type);
  }
}

system_declaration system_builder::build() && {
  complete_constraints(system_);
  system_.identify();
  system_.check();
  for (auto& p : system_.policies) p.receiver = system_.receiver_of(*p.command)->index;
  for (auto& s : system_.fan_outs) s.receiver = system_.receiver_of(*s.command)->index;
  for (const auto& c : system_.contexts)
    if (const auto* const event = c.service ? c.service->resumes_on : nullptr)
      system_.fan_outs.push_back(
          {event, event, [event](const void* e, const event_meta&) { return value(*event, event->copy(e)); }, {}, {}, c.index});
  for (auto& b : system_.invariants)
    for (const auto& e : b.entries)
      if (e.side == invariant_side::left) b.context = system_.recorder_of(*e.event)->index;
  for (auto& v : system_.views) enforce_placement(v);
  return std::move(system_);
}

}  // namespace crema
