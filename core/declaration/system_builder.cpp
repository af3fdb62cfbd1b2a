// The parts of the builders that are not templates.
#include <crema/system_builder.hpp>

#include <algorithm>

#include "core/declaration/view_placement.hpp"
#include "core/values/nested.hpp"

namespace crema {

detail::builder_base::builder_base(system_declaration& system, std::size_t at, std::string_view kind, std::string_view name)
    : system_(&system), at_(at), subject_("the " + std::string(kind) + " '" + std::string(name) + "'") {}

void detail::builder_base::report(std::string_view predicate) const { system_->log.report((subject_ + " ").append(predicate)); }

std::optional<std::uint16_t> detail::context_index(system_declaration& system, std::string_view name) {
  if (const auto* const found = system.find_context(name); found != nullptr && !found->is_removed) return found->index;
  system.log.report("there is no context called '" + std::string(name) + "'; declare it before what refers to it");
  return std::nullopt;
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
      positions.push_back(static_cast<std::size_t>(part - parts.begin()));
      if (part == parts.end()) break;
      f = &*part;
    }
  }
  return finder;
}

// With a leading equality field, keys start with its value, like a finder's. A customer's entries in all indexes then share a page.
finder_declaration detail::index_on(const resource_declaration& r, std::vector<std::size_t> fields) {
  std::string names;
  bool ends_with_literal = false;
  for (const auto at : fields) {
    if (at >= r.row->fields.size()) continue;  // check() reports a missing field
    names.append(names.empty() ? "" : ",").append(r.row->fields[at].stored_key());
    ends_with_literal = r.row->fields[at].kind == field_kind::literal;
  }
  const bool up_to = fields.size() == 1 || ends_with_literal;
  return {.name = "index(" + names + ")", .fields = std::move(fields), .up_to = up_to, .is_index = true};
}

finder_declaration detail::sum_of(const resource_declaration& r, std::string name, std::string_view finder,
                                  std::vector<std::size_t> group_by, builder_log& log) {
  const auto at = std::ranges::find_if(r.finders, [&](const auto& f) { return f.name == finder && !f.sum_of && !f.up_to; });
  if (at == r.finders.end() && !finder.empty())
    log.report("'" + name + "' adds up '" + std::string(finder) + "'; declare such a finder before it");
  if (at == r.finders.end()) return {std::move(name), {}, false, true, {}, r.finders.size(), std::move(group_by)};
  return {std::move(name), at->fields, false, true, at->among, static_cast<std::size_t>(at - r.finders.begin()), std::move(group_by)};
}

finder_declaration detail::among(const record_type& row, std::string name, std::size_t field,
                                 std::initializer_list<std::string_view> literals, builder_log& log) {
  if (literals.size() == 0) log.report("finder '" + name + "' is among no values; list them, or use finder()");
  finder_declaration finder{std::move(name), {field}};
  if (field >= row.fields.size()) return finder;  // check() reports a missing field, and an unknown literal
  const auto& all = row.fields[field].literals;
  for (const auto literal : literals) finder.among.push_back(std::ranges::find(all, literal) - all.begin());
  return finder;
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
  for (auto& v : system_.views) enforce_placement(v);
  return std::move(system_);
}

}  // namespace crema
