#include "core/declaration/view_placement.hpp"

#include <algorithm>
#include <memory>
#include <set>
#include <stdexcept>
#include <utility>

#include <crema/money.hpp>
#include <crema/text.hpp>
#include "core/queries/stored.hpp"

namespace crema {

namespace {

// Adds an integer or money field of `row` to the same field of `total`. Returns false if the sum does not fit, or the currencies differ.
bool add_to_total(const field_spec& f, void* total, const void* row) {
  if (f.is_money) {
    const auto money_in = [&f](const void* object) { return *static_cast<const money*>(std::get<nested>(f.get(object)).object); };
    const auto both = add(money_in(total), money_in(row));
    if (both) f.set(total, nested{&f, &*both});
    return both.ok();
  }
  std::int64_t both = 0;
  if (__builtin_add_overflow(std::get<std::int64_t>(f.get(total)), std::get<std::int64_t>(f.get(row)), &both)) return false;
  f.set(total, both);
  return both >= f.member_min && both <= f.member_max;
}

void require_row_id(const view_declaration& view, std::uint64_t id) {
  if (const auto signed_id = static_cast<std::int64_t>(id); signed_id < 1)
    throw std::logic_error("the view " + in_quotes(view.name) + " writes row " + std::to_string(signed_id) +
                           ", but ids begin at 1; add an offset");
}

// Wraps the stored rows that a projection works on, and checks the ids and keys of the rows that it writes.
class checked_rows : public row_store {
 public:
  checked_rows(row_store& all, const view_declaration& view) : all_(all), view_(view) {}

  reference_row with_key(std::string_view key) override {
    if (!view_.key_finder) return row_store::with_key(key);
    auto found = last(key_finder().name, {key});
    if (found.id == 0) found.state = value::defaults_of(*view_.resource.row).with(unique_field(), key);
    return found;
  }

 protected:
  void write(std::uint64_t id, value row) {
    if (view_.chooses_ids()) require_row_id(view_, id);
    if (view_.key_finder && row)
      if (const auto other = all_.last(key_finder().name, {unique_field().get(row.data())}).id; other != 0 && other != id)
        throw std::logic_error("the view " + in_quotes(view_.name) + " writes a second row with the same " +
                               in_quotes(unique_field().name) + "; use upsert() with the key");
    all_.put(id, std::move(row));
  }

  row_store& all_;
  const view_declaration& view_;

 private:
  const finder_declaration& key_finder() const { return view_.resource.finders[*view_.key_finder]; }
  const field_spec& unique_field() const { return key_finder().parameter(*view_.resource.row, 0); }
};

// The rows of a view that has no placement rule, and is therefore stored in a single shard. An event may use any row.
class global_rows final : public checked_rows {
 public:
  using checked_rows::checked_rows;
  value get(std::uint64_t id) override { return all_.get(id); }
  void put(std::uint64_t id, value row) override { write(id, std::move(row)); }
  void erase(std::uint64_t id) override { all_.erase(id); }
  std::uint64_t next_id() override { return all_.next_id(); }
  reference_row last(std::string_view name, const std::vector<scalar>& arguments) override { return all_.last(name, arguments); }
};

// A view's placement rule distributes its rows over shards. This class lets the projection of an event use only the rows that the rule puts
// in the event's own shard. None of its checks depends on what other shards have stored.
class placed_rows final : public checked_rows {
 public:
  placed_rows(row_store& all, const view_declaration& view, std::uint64_t aggregate, scalar key)
      : checked_rows(all, view), placement_(*view.placement), aggregate_(aggregate), key_(key) {
    if (is_of_one_aggregate() && aggregate != placement_.aggregate) reject("is projected");
  }

  value get(std::uint64_t id) override {
    check_id(id);
    return all_.get(id);
  }

  void put(std::uint64_t id, value row) override {
    check_id(id);
    if (is_keyed() && !has_key(row)) reject("writes a row with another " + in_quotes(key_field().name));
    write(id, std::move(row));
  }

  void erase(std::uint64_t id) override {
    check_id(id);
    all_.erase(id);
  }

  std::uint64_t next_id() override {
    if (placement_.kind == placement_kind::per_aggregate || view_.adds_up()) reject("appends a row");
    last_new_ = all_.next_id();
    if (first_new_ == 0) first_new_ = last_new_;
    return last_new_;
  }

  reference_row last(std::string_view name, const std::vector<scalar>& arguments) override {
    const auto& finders = view_.resource.finders;
    const auto finder = std::ranges::find(finders, name, &finder_declaration::name);  // the store reports an unknown finder
    if (!is_of_one_aggregate() && finder != finders.end() && !searches_by_key(*finder, arguments))
      reject("searches other rows with " + in_quotes(name));
    return all_.last(name, arguments);
  }

  // In a view that is declared with adds_up(), the projection starts from an empty row, and its result is added to the stored total. The
  // projection never sees the total, so its result cannot depend on which other events are in the same shard.
  void upsert(std::uint64_t id, const std::function<value(const value&)>& change) override {
    if (!view_.adds_up()) return row_store::upsert(id, change);
    const auto before = all_.get(id), part = change({});
    auto sum = before ? add_rows(view_, before, part) : result<value>(part);
    if (!sum) throw std::logic_error(sum.why().detail);
    write(id, std::move(*sum));
  }

 private:
  bool is_of_one_aggregate() const { return placement_.kind == placement_kind::of_one_aggregate; }
  bool is_keyed() const { return placement_.kind == placement_kind::colocated_with || placement_.kind == placement_kind::placed_by; }
  const field_spec& key_field() const { return view_.resource.row->fields[placement_.fields.front()]; }
  bool has_key(const value& row) const { return row && key_field().get(row.data()) == key_; }

  bool searches_by_key(const finder_declaration& finder, const std::vector<scalar>& arguments) const {
    for (std::size_t i = 0; is_keyed() && i < std::min(arguments.size(), finder.fields.size()); ++i)
      if (finder.fields[i] == placement_.fields.front() && arguments[i] == key_) return true;
    return false;
  }

  void check_id(std::uint64_t id) const {
    if (placement_.kind == placement_kind::per_aggregate && id == aggregate_) return;
    if (is_of_one_aggregate()) return;
    if (first_new_ != 0 && id >= first_new_ && id <= last_new_) return;
    if (is_keyed() && has_key(all_.get(id))) return;
    reject("uses row " + std::to_string(id));
  }

  std::string rule() const {
    if (is_keyed()) return "it may append rows, and use existing ones, with its own " + in_quotes(key_field().name) + " only";
    if (is_of_one_aggregate()) return "of_one_aggregate() allows aggregate " + std::to_string(placement_.aggregate) + " only";
    if (view_.adds_up()) return "adds_up() allows upsert() only";
    if (placement_.kind == placement_kind::append_only) return "append_only() allows new rows only";
    return "per_aggregate() allows row " + std::to_string(aggregate_) + " only";
  }

  [[noreturn]] void reject(const std::string& what) const {
    throw std::logic_error("in the view " + in_quotes(view_.name) + ", an event of aggregate " + std::to_string(aggregate_) + " " + what +
                           ", but " + rule() + "; change the projection or the view's placement (docs/reference/views.md)");
  }

  const placement_declaration& placement_;
  const std::uint64_t aggregate_;
  const scalar key_;
  std::uint64_t first_new_ = 0, last_new_ = 0;  // the range of row ids that were allocated for this event
};

// Computes the hash that chooses an aggregate's shard, for a sample value in the field `key`. Returns nullopt if the context does not
// choose shards by that field.
std::optional<std::uint64_t> placement_hash_of_sample(const context_declaration& context, const field_spec& key) {
  constexpr std::int64_t sample_id = 101;
  constexpr std::string_view text = "sample";
  const auto* const own = context.state->find(key.name);
  if (own == nullptr || own->kind != key.kind || !context.placement_hash) return std::nullopt;
  if (context.parent && std::ranges::count(context.resource->verbs, verb::create, &verb_declaration::on) > 0) return std::nullopt;
  const bool is_text = key.kind == field_kind::text;
  const auto home = context.placement_hash(value::defaults_of(*context.state).with(*own, is_text ? scalar(text) : scalar(sample_id)));
  // NOLINTNEXTLINE(misc-redundant-expression): the hash differs from the id
  const bool follows = is_text ? home == placement_hash(text) : home == placement_hash(sample_id) || home == std::uint64_t{sample_id};
  return follows ? home : std::nullopt;
}

void check_placed_by(const system_declaration& system, const view_declaration& view, const field_spec& key, std::set<std::string>& found) {
  const auto it = "is placed by " + in_quotes(key.name) + ", ";
  if (key.kind != field_kind::text && key.kind != field_kind::integer) return (void)found.insert(it + "which must be a text or an integer");
  std::set<std::uint64_t> homes;
  for (const auto& p : view.projections) {
    if (const auto* const own = p.event->find(key.name); own == nullptr || own->kind != key.kind)
      found.insert(it + "but the event " + in_quotes(p.event->name) + " has no such field; add it there");
    const auto* const recorder = system.recorder_of(*p.event);
    if (recorder == nullptr) continue;
    if (const auto home = placement_hash_of_sample(*recorder, key))
      homes.insert(*home);
    else
      found.insert(it + "but the context " + in_quotes(recorder->name) +
                   " is not placed by that field; add .placed_by<COMMAND>(MEMBER) there, or remove the view's placement");
  }
  if (homes.size() > 1) found.insert(it + "for which one context has placed_by() and another colocated_with(); use the same in both");
}

void check_total(const resource_declaration& resource, std::size_t at, std::set<std::string>& found) {
  const auto& f = resource.row->fields[at];
  const auto it = "adds up " + in_quotes(f.name) + ", ";
  if (f.nullable || (f.kind != field_kind::integer && !f.is_money))
    return (void)found.insert(it + "which must be an integer or money, and not optional");
  const auto initial = f.get(resource.row->defaults.get());
  if (std::get<std::int64_t>(f.is_money ? f.parts.front().get(std::get<nested>(initial).object) : initial) != 0)
    found.insert(it + "whose default would be added with each event; make it 0");
  for (const auto& finder : resource.finders)
    if (std::ranges::count(finder.fields, at) > 0)
      found.insert(it + "so no single shard can index its total; remove " + in_quotes(finder.name) + ", and filter or sort without it");
}

}  // namespace

reference_row row_store::with_key(std::string_view) {
  throw std::logic_error("a projection addresses a row by a key; add keyed_by(&ROW::MEMBER) to its view");
}

std::vector<std::string> placement_mistakes(const system_declaration& system, const view_declaration& view) {
  const auto it = "the view " + in_quotes(view.name) + " ";
  const auto is_placed_by_key = [&] {
    return view.placement->kind == placement_kind::placed_by && view.placement->fields == view.resource.finders[*view.key_finder].fields;
  };
  if (view.key_finder && (view.source || (view.placement && !is_placed_by_key())))
    return {it + "has keyed_by, so one shard must have all events of a key; remove its placement, or use placed_by with the key"};
  if (!view.placement) return {};
  const auto kind = view.placement->kind;
  const auto& fields = view.resource.row->fields;
  std::set<std::string> found;
  if (view.source && kind != placement_kind::per_aggregate) found.insert("selects its rows from a context; remove its placement");
  for (const auto at : view.placement->fields) {
    if (at >= fields.size())
      found.insert("names a member in its placement that is not in the field list");
    else if (kind == placement_kind::adds_up)
      check_total(view.resource, at, found);
    else if (kind == placement_kind::placed_by)
      check_placed_by(system, view, fields[at], found);
    else if (fields[at].kind != field_kind::integer)
      found.insert("has colocated_with for " + in_quotes(fields[at].name) + ", which must be an integer: the id of an aggregate");
  }
  std::vector<std::string> all;
  all.reserve(found.size());
  for (const auto& mistake : found) all.push_back(it + mistake);
  return all;
}

void enforce_placement(view_declaration& view) {
  const auto declared = std::make_shared<const view_declaration>(view);  // the wrappers need a copy, because `view` may be moved later
  if (!view.placement) {
    for (auto& p : view.projections)
      p.apply = [declared, apply = std::move(p.apply)](row_store& all, const void* event, const event_meta& m) {
        global_rows allowed(all, *declared);
        apply(allowed, event, m);
      };
    return;
  }
  const bool is_placed_by = view.placement->kind == placement_kind::placed_by;
  for (auto& p : view.projections) {
    const auto* const key = is_placed_by ? p.event->find(view.resource.row->fields[view.placement->fields.front()].name) : nullptr;
    p.apply = [declared, key, apply = std::move(p.apply)](row_store& all, const void* event, const event_meta& m) {
      placed_rows allowed(all, *declared, static_cast<std::uint64_t>(m.id), key != nullptr ? key->get(event) : scalar(m.id));
      apply(allowed, event, m);
    };
  }
}

result<value> add_rows(const view_declaration& view, const value& a, const value& b) {
  const auto& type = *view.resource.row;
  auto sum = type.copy(a.data());
  for (std::size_t at = 0; at < type.fields.size(); ++at) {
    const auto& f = type.fields[at];
    const auto failure = [&](const std::string& why) {
      return rejection::failed("The view " + in_quotes(view.name) + " cannot add up " + in_quotes(f.name) + ". " + why);
    };
    if (view.adds_up(at) && !add_to_total(f, sum.get(), b.data())) return failure("The sum is too large, or has several currencies.");
    if (!view.adds_up(at) && f.get(a.data()) != f.get(b.data()))
      return failure("Events give this field different values. Name it in adds_up(), or give it the same value with each event of a row.");
  }
  return value(type, std::move(sum));
}

}  // namespace crema
