// Random edits of a declaration that has data. After each edit, startup either succeeds or fails with the line that the edit requires.
// Afterwards all stored data keep their meaning: rows, events, messages, timers, responses, dead letters, finders and views.
#include <algorithm>
#include <catch2/catch.hpp>
#include <map>
#include <memory>

#include "recovery/restore/restore.hpp"
#include "storage/queries/queries.hpp"
#include "storage/tables/build.hpp"
#include "testkit/rng.hpp"
#include "testkit/seeds.hpp"
#include "tests/storage/small_system.hpp"
#include "tests/storage/tables/generated_system.hpp"

namespace crema::generated {

namespace {

using namespace crema::recovery;
using namespace crema::storage;

// An aggregate with one event. Some also have a message, a timer, a dead letter and a stored response, all with the same fields.
struct stored_thing {
  int context = 0;
  std::uint64_t id = 0, sequence = 0;
  bool has_messages = false;
  json meaning;
};

struct edit {
  std::string what;
  system_model declared;
  std::vector<stored_thing> things;       // as they should read afterwards
  std::optional<system_model> without{};  // the same edit without its line
  std::string line{};
  bool builds_nothing = false;
};

std::string in_source(const std::string& text) { return '"' + text + '"'; }

json stored_default(const field_model& f) {
  if (f.former_default) return *f.former_default;
  if (f.former_kinds.empty()) return present_default(f);
  return converted(f.former_kinds.front() == kind::flag ? json(false) : json(0), f.former_kinds.front(), f.is);
}

class editor {
 public:
  explicit editor(testing::rng& dice) : dice_(dice) {}

  context_model new_context() {
    context_model c{++uids_, name(), {}, name()};
    for (auto n = dice_.between(2, 5); n > 0; --n) c.whole.parts.push_back(new_field(c.whole, true));
    for (const auto& f : c.whole.parts)
      if (!f.has_parts() && dice_.one_in(2)) c.finders.push_back(f.uid);
    c.has_view = dice_.one_in(2);
    return c;
  }

  json any_value(const field_model& f) {
    switch (f.is) {
      case kind::flag: return dice_.one_in(2);
      case kind::text: return std::string(dice_.below(3), 'x');
      case kind::choice: return any(f.values).uid;
      case kind::record: return any_record(f);
      case kind::list: return dice_.one_in(3) ? json::array() : json::array({any_record(f), any_record(f)});
      default: return f.is == kind::maybe && dice_.one_in(3) ? json() : json(dice_.between(-1, 2));
    }
  }
  json any_record(const field_model& whole) {
    auto all = json::object();
    for (const auto& f : whole.parts) all[f.key()] = any_value(f);
    return all;
  }

  // Empty if the randomly chosen edit does not apply.
  std::optional<edit> any_edit(const system_model& before, const std::vector<stored_thing>& things) {
    e_ = {{}, before, things};
    context_ = &any(e_.declared.contexts);
    record_ = &context_->whole;
    if (auto& f = any(record_->parts); f.has_parts() && !dice_.one_in(4)) record_ = &f;
    field_ = &any(record_->parts);
    static constexpr std::array edits{&editor::reorder,        &editor::add_field,    &editor::rename_field,   &editor::remove_field,
                                      &editor::change_default, &editor::change_type,  &editor::change_type,    &editor::add_value,
                                      &editor::rename_value,   &editor::remove_value, &editor::reorder_values, &editor::add_context,
                                      &editor::rename_context, &editor::rename_event, &editor::remove_context, &editor::change_derived};
    e_.what = (this->*any(edits))();
    return e_.what.empty() ? std::nullopt : std::optional(e_);
  }

 private:
  template <class All>
  auto any(All& all) -> decltype(all[0]) {
    return all[dice_.below(all.size())];
  }
  template <class T>
  void shuffle(std::vector<T>& all) {
    for (auto& one : all) std::swap(one, any(all));
  }
  template <class T>
  void insert_anywhere(std::vector<T>& all, T one) {
    all.insert(all.begin() + static_cast<std::ptrdiff_t>(dice_.below(all.size() + 1)), std::move(one));
  }
  std::string name() { return "n" + std::to_string(++uids_) + "_" + std::to_string(dice_.below(1000)); }

  field_model new_field(const field_model& in, bool may_nest) {
    field_model f{++uids_, 0, static_cast<kind>(dice_.below(may_nest ? 9 : 7)), name()};
    if (f.is > (may_nest ? kind::list : kind::choice)) f.is = kind::choice;
    while (std::ranges::count(in.parts, f.cell, &field_model::cell) > 0) ++f.cell;
    for (int n = 0; n < 3 && f.is == kind::choice; ++n) f.values.push_back({++uids_, name()});
    for (int n = 0; n < 2 && f.has_parts(); ++n) f.parts.push_back(new_field(f, false));
    if (f.is < kind::choice) f.initial = any_value(f);
    return f;
  }

  // Records that the declaration so far lacks this line.
  void needs(std::string line) {
    e_.without = e_.declared;
    e_.line = std::move(line);
  }

  // Each stored instance of the record that is edited.
  void change_records(const std::function<void(json&)>& change) {
    for (auto& t : e_.things) {
      if (t.context != context_->uid) continue;
      if (record_ == &context_->whole)
        change(t.meaning);
      else if (auto& v = t.meaning.at(record_->key()); v.is_array())
        std::ranges::for_each(v, change);
      else
        change(v);
    }
  }

  // After an edit that may have changed the field's default.
  void keep_default(const json& stored) {
    if (stored_default(*field_) == stored) return;
    if (!e_.without) {
      const auto is_choice = field_->is == kind::choice;
      needs(is_choice
                ? "literal(" + in_source(field_->values.at(static_cast<std::size_t>(position_of(*field_, stored))).name) + ").was_default()"
                : ".formerly_defaulted_to(" + (stored.is_null() ? "std::nullopt" : stored.dump()) + ")");
    }
    field_->former_default = stored;
  }

  std::string reorder() {
    for (auto& c : e_.declared.contexts) {
      shuffle(c.whole.parts);
      shuffle(c.finders);
      for (auto& f : c.whole.parts) shuffle(f.parts);
    }
    shuffle(e_.declared.contexts);
    e_.builds_nothing = true;
    return "reorder";
  }

  std::string add_field() {
    if (record_->parts.size() == cells_max) return {};
    const auto f = new_field(*record_, record_ == &context_->whole);
    change_records([&](json& r) { r[f.key()] = present_default(f); });
    insert_anywhere(record_->parts, f);
    return "add a field";
  }

  std::string rename_field() {
    const auto first = field_->stored_name();
    field_->name = name();
    if (field_->stored_as.empty()) needs(".stored_as(" + in_source(first) + ")");
    field_->stored_as = first;
    e_.builds_nothing = true;
    return "rename a field";
  }

  std::string remove_field() {
    if (record_->parts.size() == 1) return {};
    const auto f = *field_;
    std::erase_if(record_->parts, [&](const field_model& other) { return other.uid == f.uid; });
    std::erase(context_->finders, f.uid);
    change_records([&](json& r) { r.erase(f.key()); });
    needs("removed_fields<" + in_source(f.stored_name()));
    for (std::size_t i = 0; i <= f.former_kinds.size(); ++i)
      record_->removed.push_back(f.stored_name() + (i == 0 ? "" : "#" + std::to_string(i + 1)));
    return "remove a field";
  }

  std::string change_default() {
    if (field_->is >= kind::choice) return {};
    const auto stored = stored_default(*field_);
    field_->initial = any_value(*field_);
    keep_default(stored);
    return "change a default";
  }

  std::string change_type() {
    const auto from = field_->is;
    const auto stored = stored_default(*field_);
    if (from == kind::small) {
      field_->is = kind::number;
      return "widen";
    }
    if (from == kind::number && field_->former_kinds.empty() && dice_.one_in(3)) {
      field_->is = kind::maybe;
      field_->initial = nullptr;
      keep_default(stored);
      return "make optional";
    }
    if (from != kind::flag && from != kind::number) return {};
    const auto to = field_->is = from == kind::flag ? kind::number : kind::text;
    field_->initial = any_value(*field_);
    field_->former_default.reset();
    needs(from == kind::flag ? ".upcast_from<bool>(" : ".upcast_from<std::int64_t>(");
    field_->former_kinds.push_back(from);
    keep_default(converted(stored, from, to));
    change_records([&](json& r) { r[field_->key()] = converted(r[field_->key()], from, to); });
    return "change a type";
  }

  // Selects a choice field as the field to edit.
  bool find_choice() {
    const auto at = std::ranges::find(record_->parts, kind::choice, &field_model::is);
    if (at != record_->parts.end()) field_ = &*at;
    return at != record_->parts.end();
  }

  std::string add_value() {
    if (!find_choice()) return {};
    const auto stored = stored_default(*field_);
    insert_anywhere(field_->values, {++uids_, name()});
    keep_default(stored);
    e_.builds_nothing = !context_->has_view;
    return "add a value";
  }

  std::string reorder_values() {
    if (!find_choice()) return {};
    const auto stored = stored_default(*field_);
    shuffle(field_->values);
    keep_default(stored);
    e_.builds_nothing = true;
    return "reorder values";
  }

  std::string rename_value() {
    if (!find_choice()) return {};
    auto& v = any(field_->values);
    const auto old = std::exchange(v.name, name());
    if (v.stored_as.empty()) {
      needs(").stored_as(" + in_source(old) + ")");
      v.stored_as = old;
    }
    e_.builds_nothing = true;
    return "rename a value";
  }

  std::string remove_value() {
    if (!find_choice() || field_->values.size() == 1) return {};
    const auto stored = stored_default(*field_);
    const auto old = any(field_->values);
    std::erase_if(field_->values, [&](const value_model& v) { return v.uid == old.uid; });
    auto& heir = any(field_->values);
    const auto stored_name = old.stored_as.empty() ? old.name : old.stored_as;
    if (heir.replaces.size() + old.replaces.size() >= 8) return {};
    needs(").replaces(" + in_source(stored_name) + ")");
    heir.replaces.push_back(stored_name);
    heir.replaces.insert(heir.replaces.end(), old.replaces.begin(), old.replaces.end());
    const auto replaced = [&](const json& v) { return v == old.uid ? json(heir.uid) : v; };
    keep_default(replaced(stored));
    change_records([&](json& r) { r[field_->key()] = replaced(r[field_->key()]); });
    return "remove a value";
  }

  std::string add_context() {
    if (e_.declared.contexts.size() == 4) return {};
    insert_anywhere(e_.declared.contexts, new_context());
    return "add a context";
  }

  std::string rename_context() {
    const auto old = std::exchange(context_->name, name());
    if (context_->stored_as.empty()) {
      needs(".stored_as(" + in_source(old) + ")");
      context_->stored_as = old;
    }
    e_.builds_nothing = true;
    return "rename a context";
  }

  std::string rename_event() {
    const auto old = std::exchange(context_->event, name());
    if (context_->event_stored_as.empty()) {
      needs("stored_as = " + in_source(old) + ";");
      context_->event_stored_as = old;
    }
    e_.builds_nothing = true;
    return "rename an event";
  }

  std::string remove_context() {
    const auto c = *context_;
    const auto waits = [&](const stored_thing& t) { return t.context == c.uid && t.has_messages; };
    if (e_.declared.contexts.size() == 1 || std::ranges::any_of(e_.things, waits)) return {};
    std::erase_if(e_.declared.contexts, [&](const context_model& other) { return other.uid == c.uid; });
    const auto stored_name = c.stored_as.empty() ? c.name : c.stored_as;
    needs("s.removed_context(" + in_source(stored_name) + ");");
    e_.declared.removed_contexts.push_back(stored_name);
    e_.declared.removed_types.push_back(c.command());
    e_.declared.removed_types.push_back(c.event_stored_as.empty() ? c.event : c.event_stored_as);
    return "remove a context";
  }

  std::string change_derived() {
    if (const auto& f = any(context_->whole.parts); f.has_parts() || dice_.one_in(3))
      context_->has_view = !context_->has_view;
    else if (std::erase(context_->finders, f.uid) == 0)
      insert_anywhere(context_->finders, f.uid);
    return "add or remove a view or a finder";
  }

  testing::rng& dice_;
  int uids_ = 0;
  edit e_;
  context_model* context_ = nullptr;
  field_model *record_ = nullptr, *field_ = nullptr;
};

idempotency_key key_for(const stored_thing& t) {
  idempotency_key k;
  k.key[0] = static_cast<std::uint8_t>(t.id);
  return k;
}

void finish_builds(store& disk, const declared_system& d) {
  const derived_catalog catalog(d.system);
  journal_writer log(disk, d.system);
  for (const auto& state : unfinished_builds(*disk.read()))
    for (build b(state, catalog, disk, d.types); !b.finished();) {
      auto step = b.step(100);
      log.write({&step, 1});
    }
}

// As an entity and a projector would.
void write(store& disk, const declared_system& d, stored_thing& t) {
  const auto& m = *d.find(t.context);
  const auto& c = d.context(m);
  outer object;
  fill(object, m.whole, t.meaning);
  const auto as = [&](const record_type* type) { return value(*type, type->copy(&object)); };
  journal_writer log(disk, d.system);
  auto r = small::hand::step(c.index, t.id, {as(c.events.front().type)});
  r.sequence = t.sequence = log.next_sequence();
  r.version = 1;
  r.idempotency = key_for(t);
  for (std::uint32_t i = 1; i <= 2 && t.has_messages; ++i) {
    const outbox_ref ref{{c.index, r.partition}, {r.sequence, i}};
    r.messages.push_back({.ref = ref,
                          .to = r.subject,
                          .from = r.subject,
                          .causation = r.sequence,
                          .correlation = r.subject,
                          .due_ms = i == 2 ? 5000 : 0,
                          .payload = as(c.commands.front().type)});
  }
  if (t.has_messages) r.dead_lettered = dead_letter{r.messages.front(), "it failed"};
  commit_item item;
  derive_rows(item, {c, t.id, {}, value::defaults_of(*c.state)}, as(c.state), 1);
  encode_body(r, item.body, d.types);
  const auto record = item.record = std::make_shared<journal_record>(std::move(r));
  log.write({&item, 1});
  projection views(views_of(d.system, c.index), disk);
  views.apply(record);
  if (auto rows = views.take()) log.write({&*rows, 1});
}

void check_messages(const snapshot& now, const declared_system& d, const stored_thing& t, const journal_record& r) {
  const auto& m = *d.find(t.context);
  const auto is_right = [&](const stored_message& stored) {
    return stored.to.context == d.context(m).index && stored.payload.type().name == m.command() &&
           meaning_of(*static_cast<const outer*>(stored.payload.data()), m.whole) == t.meaning;
  };
  const auto waiting = [&](table in, const std::string& key) {
    wire::reader bytes(now.get(in, key).value().substr(1));
    return decode_message(bytes, d.types);
  };
  REQUIRE(is_right(waiting(table::outbox, outbox_key({{d.context(m).index, r.partition}, {t.sequence, 1}}, d.types))));
  REQUIRE(is_right(waiting(table::timers, timer_key(5000, {t.sequence, 2}))));
  REQUIRE(is_right(decode_dead_letter(now.get(table::deadletters, number_key(t.sequence)).value(), d.types).message));
}

void check_collection(const snapshot& now, const resource_declaration& resource, const context_model& m, const stored_thing& t,
                      const std::vector<stored_thing>& all) {
  const auto row = read_row(now, *resource.row, resource.id, t.id).value().row;
  REQUIRE(meaning_of(*static_cast<const outer*>(row.data()), m.whole) == t.meaning);
  const auto reused = resource.row->make_request();
  for (const auto& f : resource.row->fields) {
    const auto bytes = now.get(table_of(resource.id), row_key(resource.id, t.id)).value();
    decode_part_of_row(*resource.row, bytes, std::vector{&f}, reused.get());
    REQUIRE((f.get(reused.get()) == f.get(row.data())));
  }
  for (const auto& finder : resource.finders) {
    const auto key = finder.name.substr(2);
    std::vector<std::uint64_t> expected, found;
    for (const auto& other : all)
      if (other.context == t.context && other.meaning.at(key) == t.meaning.at(key)) expected.push_back(other.id);
    const auto page = find_rows(now, resource, finder, {resource.row->fields[finder.fields.front()].get(row.data())}, {.limit = 999}, 999);
    for (const auto& r : page->rows) found.push_back(r.id);
    REQUIRE(found == expected);
  }
}

void check_meaning(const store& disk, const declared_system& d, const std::vector<stored_thing>& all) {
  const auto now = disk.read();
  for (const auto& t : all) {
    const auto r = read_record(*now, t.sequence, d.types);
    const auto& c = d.system.contexts[r->subject.context];
    const auto* const m = d.find(t.context);
    REQUIRE(c.is_removed == (m == nullptr));
    if (m == nullptr) continue;
    REQUIRE(c.name == m->name);
    REQUIRE(r->events.front().type().name == m->event);
    REQUIRE(meaning_of(*static_cast<const outer*>(r->events.front().data()), m->whole) == t.meaning);
    const auto answer = decode_idempotency(now->get(table::idempotency, as_bytes(key_for(t).key)).value());
    REQUIRE(answer.context == c.id);
    REQUIRE(meaning_of(*static_cast<const outer*>(decode_row(*c.state, t.id, answer.row_bytes).row.data()), m->whole) == t.meaning);
    if (t.has_messages) check_messages(*now, d, t, *r);
    check_collection(*now, *c.resource, *m, t, all);
    for (const auto* const v : views_of(d.system, c.index)) check_collection(*now, v->resource, *m, t, all);
  }
  REQUIRE(verify(disk, d.system, [](auto&&...) {}).faults == std::vector<std::string>());
}

// Null if two of its names have the same id.
std::unique_ptr<declared_system> declare(const system_model& m) try {
  return std::make_unique<declared_system>(m);
} catch (const std::logic_error& e) {
  REQUIRE_THAT(e.what(), Catch::Contains("would be stored under one id"));
  return nullptr;
}

void start(store& disk, const declared_system& d) { prepare(disk, d.system, small::partitions, small::the_timeline); }

}  // namespace

TEST_CASE("schema: given random edits of a declaration, then old data mean the same, or the start is rejected with the line to add") {
  constexpr int edits_of_a_seed = 15;
  std::map<std::string, int> made;
  const auto [first, last] = testing::seeds(40);
  for (auto seed = first; seed <= last; ++seed) {
    testing::rng dice(seed);
    editor edits(dice);
    std::unique_ptr<declared_system> d;
    while (!d) d = declare({{edits.new_context(), edits.new_context()}});
    const auto disk = make_memory_store();
    start(*disk, *d);
    std::vector<stored_thing> things;
    std::string history;
    for (int n = 0; n < edits_of_a_seed;) {
      const auto& c = d->model.contexts[dice.below(d->model.contexts.size())];
      auto with_one_more = things;
      with_one_more.push_back({c.uid, things.size() + 1, next_sequence(*disk->read()), c.uid % 2 == 0, edits.any_record(c.whole)});
      auto e = edits.any_edit(d->model, with_one_more);
      auto next = e ? declare(e->declared) : nullptr;
      if (!next) continue;
      write(*disk, *d, with_one_more.back());
      history += "; " + e->what;
      INFO("CREMA_SEEDS=" << seed << history);
      if (const auto careless = e->without ? declare(*e->without) : nullptr) {
        const auto before = small::contents(*disk);
        REQUIRE_THROWS_WITH(start(*disk, *careless), Catch::Contains(e->line));
        REQUIRE((small::contents(*disk) == before));
      }
      REQUIRE_NOTHROW(start(*disk, *next));
      if (e->builds_nothing) REQUIRE(unfinished_builds(*disk->read()).empty());
      d = std::move(next);
      things = std::move(e->things);
      finish_builds(*disk, *d);
      check_meaning(*disk, *d, things);
      ++made[e->what];
      ++n;
    }
    INFO("CREMA_SEEDS=" << seed << history << "; restore");
    const auto restored = make_memory_store();
    restore(*disk, *restored, d->system, 2, {}, [](auto&&...) {});
    check_meaning(*restored, *d, things);
  }
  if (last - first >= 39) CHECK(made.size() == 17);  // every kind of edit was drawn
}

}  // namespace crema::generated
