#include "storage/erasure/redaction.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <sstream>
#include <utility>

#include "core/base/process/step.hpp"
#include "core/base/text/text.hpp"
#include "core/queries/constraints.hpp"
#include "storage/erasure/conditional_changes.hpp"
#include "storage/journal/journal_follower.hpp"
#include "storage/layout/open_records.hpp"
#include "storage/tables/build_state.hpp"
#include "storage/tables/constraint_progress.hpp"
#include "storage/tables/format.hpp"
#include "storage/tables/projection.hpp"
#include "storage/tables/timeline.hpp"
#include "storage/write_set.hpp"

namespace crema::storage {

namespace {

bool has_personal_field(const record_type& type) {
  bool found = false;
  for_each_field(type.fields, [&](const field_spec& f) { found = found || f.personal; });
  return found;
}

using view_rows = std::map<std::uint64_t, value>;

// Finds out whether a view's rows can be redacted in place, or whether the view must be rebuilt. It builds the rows twice, from the
// original events and from the redacted events, and then redacts both results. If they still differ, the view derives something from the
// person's values, or copies them to a field that is not marked as personal, and so must be rebuilt.
class projection_probe {
 public:
  void apply(const view_declaration& view, const journal_record& before, const journal_record& after) try {
    before_.apply(view, before);
    after_.apply(view, after);
    // The projection may fail because the probe gives it only some of the events. The view is then rebuilt.
  } catch (const std::exception&) { has_failed_ = true; }

  bool can_redact_rows(const personal_data& data) const {
    const auto redacted = [&](const auto& row) { return std::pair(row.first, encode_row({}, data.redacted(row.second))); };
    return !has_failed_ && std::ranges::equal(before_.all, after_.all, {}, redacted, redacted);
  }

 private:
  struct scratch_rows final : row_store {
    void apply(const view_declaration& view, const journal_record& r) {
      for (std::size_t i = 0; i < r.events.size(); ++i)
        if (const auto* const p = view.projection_of(r.events[i].type())) project(view, *p, *this, r, i);
    }
    value get(std::uint64_t id) override { return all.contains(id) ? all.at(id) : value(); }
    void put(std::uint64_t id, value row) override { all[id] = std::move(row); }
    void erase(std::uint64_t id) override { all.erase(id); }
    std::uint64_t next_id() override { return ++last_id; }
    reference_row last(std::string_view, const std::vector<scalar>&) override { return {}; }

    view_rows all;
    std::uint64_t last_id = 0;
  };

  scratch_rows before_, after_;
  bool has_failed_ = false;
};

class redaction_planner {
 public:
  redaction_planner(const snapshot& now, const system_declaration& system, const personal_data& data)
      : now_(now), system_(system), data_(data) {}

  redaction run() && {
    plan_.changes_chain_end = rewrite_records(now_, data_.records(), std::bind_front(&redaction_planner::redact_record, this), changes());
    if (changes().empty()) return {};
    for (const auto& [aggregate, state] : states_) replace_state(system_.contexts[aggregate.first], aggregate.second, state);
    for (const auto& view : system_.views)
      if (!view.source && !spans_shards(view, read_shard_position(now_))) redact_view(view);
    std::move(entries_).move_into(plan_.changes);
    return std::move(plan_);
  }

 private:
  wire::writer& changes() { return plan_.changes.changes; }

  // Returns the record's new body. Encoding a record again also drops the fields that were removed from its types.
  std::string redact_record(const raw_record& raw) {
    const auto before = decode_body(raw.sequence, raw.partition, raw.body, types_);
    auto after = before;
    data_.redact(after);
    keep_keys_unique(before, after);
    for (std::size_t i = 0; i < after.messages.size(); ++i) replace_message(before.messages[i], after.messages[i]);
    if (after.dead_lettered)
      entries_.replace(now_, table::deadletters, number_key(after.sequence), encode_dead_letter(*after.dead_lettered, types_));
    if (data_.reached().contains(aggregate_of(after.subject))) rebuild_state(before.subject.key, after);
    for (const auto& view : system_.views) probes_[view.index].apply(view, before, after);
    if (after.idempotency) after.idempotency->is_of_import ? entries_.replace_line(*after.idempotency) : replace_response(after);
    auto body = encode_body(after, types_);
    const bool has_changed = body != encode_body(before, types_);
    if (has_changed && after.intent && now_.get(table::outbox, open_key(after, types_))) plan_.pending.push_back({.ref = after.open_ref()});
    if (has_changed && !after.events.empty() && data_.belongs_only_to_person(before.subject))
      plan_.forgotten[aggregate_of(after.subject)] = after.subject;
    return has_changed || data_.is_own(before) ? body : std::string(raw.body);
  }

  // Keeps aggregate keys unique: if another aggregate already has the redacted key, appends this aggregate's id to it. The collision can
  // happen because shards redact at different times. A shard that has already redacted may send a message with the new key to a shard that
  // still has the old key, which creates a second aggregate.
  void keep_keys_unique(journal_record before, journal_record& after) const {
    std::vector<std::string> old_keys;
    for_each_address(before, [&](const address& a) { old_keys.push_back(a.key); });
    auto old_key = old_keys.begin();
    for_each_address(after, [&](address& a) {
      const auto id_for_key = [&](const std::string& key) {
        return read_number(now_, table::index, unique_key(types_.contexts[a.context], key));
      };
      if (const auto& old = *old_key++; a.key != old && id_for_key(a.key))
        if (const auto own = id_for_key(old)) a.key += '#' + std::to_string(*own);
    });
  }

  void replace_message(const stored_message& before, const stored_message& after) {
    if (entries_.replace_message(now_, after, types_))
      plan_.pending.push_back(
          {after.ref, after.due_ms > 0, has_forgotten_recipient(after), after.to != before.to || after.timer_name != before.timer_name});
  }

  // Rebuilds the aggregate's state from the redacted events. This also clears the fields that `evolve` derives from personal fields.
  void rebuild_state(const std::string& old_key, const journal_record& r) {
    const auto& context = system_.contexts[r.subject.context];
    if (context.state == nullptr || r.events.empty()) return;
    auto& state = states_[aggregate_of(r.subject)];
    if (!state && r.subject.key != old_key) {
      append_change(changes(), {table::index, unique_key(context.id, old_key), std::nullopt});
      append_change(changes(), {table::index, unique_key(context.id, r.subject.key), number_key(r.subject.id)});
    }
    if (!state) state = context.state->make();
    process::run_step({"erasure", context.name, r.subject.id, r.sequence}, [&] { fold(context, state.get(), r.events); });
  }

  void replace_response(const journal_record& r) {
    const auto key = as_bytes(r.idempotency->key);
    const auto stored = now_.get(table::idempotency, key);
    if (!stored) return;
    const auto entry = decode_idempotency(*stored);
    const auto header = decode_row_header(entry.row_bytes);
    if (header.sequence != r.sequence) return;  // the idempotency key was used again by a later record
    const auto state = states_.find(aggregate_of(r.subject));
    const auto row = state == states_.end() ? std::string(entry.row_bytes)
                                            : encode_row(header, value(*system_.contexts[r.subject.context].state, state->second));
    entries_.replace(now_, table::idempotency, key, idempotency_value(r.idempotency->fingerprint, entry.at, entry.context, entry.id, row));
  }

  // Null and pseudonyms violate no constraint. But `evolve` may derive any other value from them, which then has to be checked.
  bool may_violate_constraint(const context_declaration& context, std::uint64_t id, const value& after) const {
    const auto before = context.checks_steps() ? read_row(now_, *context.state, context.resource->id, id) : std::nullopt;
    const auto has_pseudonym = [](const detail::search_condition& c) {
      return std::holds_alternative<std::string>(c.with) && std::get<std::string>(c.with).find(pseudonym_prefix) != std::string::npos;
    };
    return before && std::ranges::any_of(checks_of_values(system_, context, before->row, {id, {}, after}),
                                         [&](const auto& check) { return std::ranges::none_of(check.search.conditions, has_pseudonym); });
  }

  void replace_state(const context_declaration& context, std::uint64_t id, const object_ptr& state) {
    if (may_violate_constraint(context, id, value(*context.state, state))) plan_.changes.meta.push_back(request_constraint_checks(now_));
    for (const auto where : {context.resource->id, archive_of(context.id)})
      replace_row(*context.resource, where, id, value(*context.state, state));
  }

  void replace_row(const resource_declaration& resource, collection_id where, std::uint64_t id, const value& after) {
    const auto key = row_key(where, id);
    const auto stored = now_.get(table_of(where), key);
    if (!stored) return;
    const auto row = encode_row(decode_row_header(*stored), after);
    if (row == *stored) return;
    append_change(changes(), {table_of(where), key, row});
    if (where == resource.id) derive_index(plan_.changes, resource, id, decode_row(after.type(), id, *stored).row, after);
  }

  void redact_view(const view_declaration& view) {
    if (!probes_[view.index].can_redact_rows(data_)) return rebuild(view);
    if (!has_personal_field(*view.resource.row)) return;
    std::vector<aggregate_ref> sources;
    for (const auto& a : data_.reached())
      if (std::ranges::any_of(system_.contexts[a.first].events, [&](const auto& e) { return view.projection_of(*e.type) != nullptr; }))
        sources.push_back(a);
    if (sources.empty()) return;
    const bool is_by_id = view.placement && view.placement->kind == placement_kind::per_aggregate;
    const auto redacted = is_by_id ? redact_by_id(view.resource, sources) : redact_by_value(view.resource);
    if (!redacted) return rebuild(view);
    for (const auto& [id, row] : *redacted) replace_row(view.resource, view.resource.id, id, row);
  }

  std::optional<view_rows> redact_by_id(const resource_declaration& view, const std::vector<aggregate_ref>& sources) const {
    view_rows all;
    for (const auto& source : sources)
      if (const auto stored = read_row(now_, *view.row, view.id, source.second))
        data_.redact(all.try_emplace(source.second, stored->row).first->second, source);
    return all;
  }

  // Returns the redacted form of the view's rows that belong to the person. Returns nullopt if some row's values do not show for certain
  // whether the row belongs to the person. Only the journal can then decide.
  std::optional<view_rows> redact_by_value(const resource_declaration& view) const {
    view_rows all;
    const auto prefix = collection_prefix(view.id);
    const auto at = now_.open(table::views);
    for (bool there = at->seek(prefix); there && at->key().starts_with(prefix); there = at->next()) {
      const auto stored = decode_row(*view.row, tail_number(at->key()), at->value());
      switch (data_.ownership_of(stored.row)) {
        case personal_data::ownership::none: break;
        case personal_data::ownership::possible: return std::nullopt;
        case personal_data::ownership::certain: all[stored.id] = data_.redacted(stored.row);
      }
    }
    return all;
  }

  void rebuild(const view_declaration& view) {
    const auto state = read_build_state(now_, {view.resource.id}).value().entering(build_phase::clearing);
    plan_.changes.meta.emplace_back(state.of.key(), state.encode());
  }

  const snapshot& now_;
  const system_declaration& system_;
  const personal_data& data_;
  const type_catalog types_ = system_.catalog();
  std::map<aggregate_ref, object_ptr> states_;
  std::map<std::uint16_t, projection_probe> probes_;  // by view
  conditional_changes entries_;
  redaction plan_;
};

}  // namespace

redaction plan_redaction(const snapshot& now, const system_declaration& system, const personal_data& data) {
  return redaction_planner(now, system, data).run();
}

std::vector<stored_message> timers_to_cancel(const snapshot& now, const system_declaration& system, const personal_data& data) {
  std::vector<stored_message> all;
  const auto types = system.catalog();
  for (const auto at = now.open(table::timers); at->next();) {
    wire::reader in(at->value().substr(1));  // skips the byte with the entry's kind
    auto m = decode_message(in, types);
    if (!m.timer_name.empty() && !system.contexts[m.to.context].keeps_timers_after_erasure && data.belongs_only_to_person(m.to))
      all.push_back(std::move(m));
  }
  return all;
}

namespace {

using notification_ids = std::set<std::pair<std::string, message_id>>;  // each id is a timeline and a message id

// Collects the ids of the notifications (messages to people) whose recipient was erased, and whose id does not lead to a record of this
// journal. A notification is normally looked up by the sequence in its id. That fails for a notification from another microservice or from
// before a restore, because its id names a record that this journal does not have.
notification_ids forgotten_with_foreign_ids(const snapshot& now, const type_catalog& types) {
  notification_ids all;
  journal_follower(types).for_each(now, [&](const record_ptr& r) {
    for (const auto& m : r->messages)
      if (m.first_timeline != 0 && has_forgotten_recipient(m)) all.emplace(to_hex(number_key(m.first_timeline)), m.external_id());
  });
  return all;
}

}  // namespace

std::function<bool(std::string_view)> forgotten_notifications(const store& s, const system_declaration& system) {
  return [&s, prefix = system.name + '-', types = system.catalog(), timelines = timeline_list(s),
          foreign = std::optional<notification_ids>()](std::string_view id) mutable {
    if (!id.starts_with(prefix)) return false;
    std::istringstream in{std::string(id.substr(prefix.size()))};
    std::string timeline;
    message_id of;
    char dash = 0;
    const auto now = s.read();
    if (!(std::getline(in, timeline, '-') >> of.sequence >> dash >> of.index)) return false;
    if (timeline != timelines.of(of.sequence)) {
      if (!foreign) foreign = forgotten_with_foreign_ids(*now, types);
      return foreign->contains({timeline, of});
    }
    const auto r = of.sequence < next_sequence(*now) ? read_record(*now, of.sequence, types) : nullptr;
    return r && of.index - 1 < r->messages.size() && has_forgotten_recipient(r->messages[of.index - 1]);
  };
}

}  // namespace crema::storage
