#include "storage/tables/derived_catalog.hpp"

#include <algorithm>

#include "core/declaration/derived_definition.hpp"
#include "core/encoding/codec.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/states/state_rebuild.hpp"
#include "storage/tables/projection_samples.hpp"

namespace crema::storage {

namespace {

constexpr std::int64_t read_again_after_ms = 1000;

// The initial build state for a new or changed declaration. The build is complete at once if there are no data to build from.
build_state first_state(const snapshot& s, const derived_catalog::entry& declared, bool has_old_entries) {
  const auto& of = declared.complete.of;
  const auto records = next_sequence(s) - 1;
  if (records == 0) return declared.complete;
  if (has_old_entries && !of.is_states()) return declared.complete.entering(build_phase::clearing);
  auto state = declared.complete.entering(build_phase::filling);
  if (of.is_states()) {
    state.last_id = read_number(s, table::meta, counter_key(of.collection.id)).value_or(0);
    state.total = read_number(s, table::meta, row_count_key(of.collection)).value_or(0);
    return state.last_id == 0 ? declared.complete : state;
  }
  state.total = of.finder ? read_number(s, table::meta, row_count_key(of.collection)).value_or(0) : records;
  return state.total == 0 ? declared.complete : state;
}

}  // namespace

derived_catalog::derived_catalog(const system_declaration& system) : types_(system.catalog()) {
  const auto add = [&](const derived_ref& what, std::string name, const std::string& of_view, const std::string& of_finder, entry e) {
    const auto fingerprint = [&](const std::string& description) { return checksum(what.key() + '\n' + description, 0) | 1U; };  // never 0
    e.complete = {what, std::move(name), fingerprint(of_view + of_finder)};
    e.request_fingerprint = system.microservices.empty() ? e.complete.fingerprint : fingerprint(e.complete.name + of_finder);
    entries_.emplace(what, std::move(e));
  };
  const auto add_finders = [&](const std::string& of_view, entry e) {
    const auto& r = *e.resource;
    for (std::size_t i = 0; i < r.finders.size(); ++i) {
      e.finder = &r.finders[i];
      if (e.finder->sum_of) continue;
      add({r.id, e.finder->id}, r.collection + (e.finder->is_index ? "/" : "/search/") + e.finder->name, of_view,
          definition_of(*r.row, *e.finder), e);
    }
  };
  for (const auto& c : system.contexts) {
    if (!c.resource) continue;
    const derived_ref states{c.resource->id};
    entries_.emplace(states, entry{{states, c.resource->collection, c.version}, c.index, &*c.resource, nullptr, nullptr, &c});
    add_finders({}, {{}, c.index, &*c.resource});
  }
  for (const auto& v : system.views) {
    if (v.source) continue;
    const entry e{{}, v.context, &v.resource, &v};
    const auto description = definition_of(v);
    add({v.resource.id}, v.resource.collection, description, {}, e);
    add_finders(description, e);
  }
}

const derived_catalog::entry* derived_catalog::find(const derived_ref& what) const noexcept {
  const auto at = entries_.find(what);
  return at == entries_.end() ? nullptr : &at->second;
}

const derived_catalog::entry* derived_catalog::find(collection_id from, const finder_declaration* finder) const noexcept {
  for (auto at = entries_.lower_bound({from}); at != entries_.end() && at->first.collection == from; ++at)
    if (at->second.finder == finder) return &at->second;
  return nullptr;
}

std::uint64_t derived_catalog::fingerprint_of(collection_id from, const finder_declaration* finder) const noexcept {
  const auto* const declared = find(from, finder);
  return declared == nullptr || declared->states != nullptr ? 0 : declared->request_fingerprint;
}

bool derived_catalog::has(std::uint64_t fingerprint) const noexcept {
  return fingerprint == 0 || std::ranges::any_of(entries_, [&](const auto& e) { return e.second.request_fingerprint == fingerprint; });
}

std::optional<build_state> derived_catalog::state_of(const snapshot& s, const derived_ref& what) const {
  const auto* const declared = find(what);
  auto state = declared == nullptr ? std::nullopt : read_build_state(s, what);
  return state && state->fingerprint == declared->complete.fingerprint ? state : std::nullopt;
}

std::optional<rejection> derived_catalog::rejection_for(const snapshot& s, collection_id from, const finder_declaration* finder) const {
  if (finder != nullptr)
    if (auto of_view = rejection_for(s, from)) return of_view;
  const auto* const declared = find(from, finder);
  if (declared == nullptr) return std::nullopt;
  // A context's states may be read even if another version of the context computed them, because the leader handles commands with those
  // same states. Reads are rejected only while a rebuild is in progress.
  const auto& of = declared->complete.of;
  const auto state = of.is_states() ? read_build_state(s, of) : state_of(s, of);
  if (!state) return of.is_states() || next_sequence(s) == 1 ? std::nullopt : std::optional(declaration_mismatch());
  if (state->phase == build_phase::complete) return std::nullopt;
  auto detail = "/" + declared->complete.name + (state->failed ? " is incomplete: " : " is being built: ") + state->progress() + ".";
  if (state->failed) detail += " The last build step failed and will be retried; the node's log file says why.";
  return rejection{rejection_kind::building, std::move(detail), {}, read_again_after_ms};
}

result<std::optional<std::string>> derived_catalog::read_row(const snapshot& s, collection_id from, std::uint64_t id,
                                                             std::uint32_t fold_max) const {
  using found = std::optional<std::string>;
  const auto why = rejection_for(s, from);
  if (!why) return found(s.get(table_of(from), row_key(from, id)));
  if (from.view || !state_of(s, {from})) return *why;
  const auto& context = *find({from})->states;
  for (const auto where : {from, archive_of(from.id)}) {
    const auto row = s.get(table::state, row_key(where, id));
    if (!row) continue;
    if (!is_outdated(context, *row)) return where == from ? found(row) : found();
    state_rebuild again(context, types_);
    again.add(row_key(where, id), *row);
    const auto& a = again.aggregates().front();
    if (a.header.version > fold_max || !again.advance(s, fold_max) || !a.error.empty()) return *why;
    return again.is_archived(a) ? found() : found(again.row_of(a));
  }
  return found();
}

rejection declaration_mismatch() {
  return {rejection_kind::building,
          "The shard's leader runs a version that declares this view or finder differently, or not at all, so it cannot be read yet. It is "
          "built once a node with this version becomes the leader.",
          {},
          read_again_after_ms};
}

// Unfinished builds are resumed if their declaration is unchanged. The indexes of a view that is being built get their entries together
// with the view's rows, so they have no build of their own.
std::map<derived_ref, std::optional<build_state>> changed_builds(const snapshot& now, const system_declaration& system) {
  const derived_catalog catalog(system);
  std::map<derived_ref, build_state> stored, planned;
  for (auto& state : read_build_states(now)) stored.emplace(state.of, std::move(state));
  for (const auto& [what, declared] : catalog.entries())  // version 1 of a context has no stored build state
    if (what.is_states()) stored.try_emplace(what, build_state{what, declared.complete.name, 1});

  const auto finders_differ = [&](collection_id view) {
    const auto is_changed = [&](const auto& s) {
      const auto* const declared = catalog.find(s.first);
      // An unfinished index counts as changed. An index stays unfinished if its view failed while the index was being built.
      const bool is_half_built = s.first.finder && s.second.phase != build_phase::complete;
      return s.first.collection == view && (declared == nullptr || declared->complete.fingerprint != s.second.fingerprint || is_half_built);
    };
    const auto is_new = [&](const auto& e) { return e.first.collection == view && !stored.contains(e.first); };
    return std::ranges::any_of(stored, is_changed) || std::ranges::any_of(catalog.entries(), is_new);
  };
  const auto follows_its_view = [&](const derived_ref& what) {
    if (!what.finder || !what.collection.view) return false;
    const auto view = planned.find({what.collection});
    return view == planned.end() || view->second.phase != build_phase::complete;
  };

  for (const auto& [what, declared] : catalog.entries()) {
    const auto old = stored.find(what);
    bool resumes = old != stored.end() && old->second.fingerprint == declared.complete.fingerprint;
    if (resumes && what.collection.view && !what.finder)
      resumes =
          !(old->second.phase == build_phase::filling && finders_differ(what.collection)) && !contradicts_samples(now, *declared.view);
    auto state = follows_its_view(what) ? declared.complete : resumes ? old->second : first_state(now, declared, old != stored.end());
    state.name = declared.complete.name;
    planned.emplace(what, std::move(state));
  }
  std::map<derived_ref, std::optional<build_state>> changed;
  for (const auto& [what, old] : stored) {
    if (planned.contains(what)) continue;
    if (what.is_states()) {  // a removed context: its rows stay, and are rebuilt if the context is declared again
      planned.emplace(what, build_state{what, old.name});
      continue;
    }
    if (follows_its_view(what) || next_sequence(now) == 1)
      changed.emplace(what, std::nullopt);
    else
      planned.emplace(what, old.phase == build_phase::removing ? old : build_state{what, old.name, 0, build_phase::removing});
  }
  for (const auto& [what, state] : planned)
    if (const auto old = stored.find(what); old == stored.end() || old->second.encode() != state.encode()) changed.emplace(what, state);
  return changed;
}

void plan_builds(write_transaction& tx, const system_declaration& system) {
  for (const auto& [what, state] : changed_builds(tx, system)) {
    state ? tx.put(table::meta, what.key(), state->encode()) : tx.erase(table::meta, what.key());
    if (what.collection.view && !what.finder)
      for (const auto& key : sample_keys(tx, what.collection.id)) tx.erase(table::meta, key);
  }
}

}  // namespace crema::storage
