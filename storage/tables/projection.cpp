#include "storage/tables/projection.hpp"

#include <algorithm>
#include <boost/unordered/unordered_flat_map.hpp>
#include <iterator>
#include <limits>
#include <map>
#include <stdexcept>
#include <utility>

#include "core/base/process/assertion.hpp"
#include "core/base/process/step.hpp"
#include "core/encoding/codec.hpp"
#include "storage/layout/implicit_entry.hpp"
#include "storage/layout/layout.hpp"
#include "storage/layout/used_ids.hpp"
#include "storage/tables/derived_catalog.hpp"
#include "storage/tables/format.hpp"
#include "storage/write_set.hpp"

namespace crema::storage {

[[gnu::flatten]] void project(const view_declaration& view, const projection_declaration& projection, row_store& rows,
                              const journal_record& r, std::size_t event) {
  struct guarded_rows final : row_store {
    explicit guarded_rows(row_store& of_engine) : all(of_engine) {}
    value get(std::uint64_t id) override {
      const process::engine_call from_step;
      return all.get(id);
    }
    void put(std::uint64_t id, value row) override {
      const process::engine_call from_step;
      all.put(id, std::move(row));
    }
    void erase(std::uint64_t id) override {
      const process::engine_call from_step;
      all.erase(id);
    }
    std::uint64_t next_id() override {
      const process::engine_call from_step;
      return all.next_id();
    }
    reference_row last(std::string_view finder, const std::vector<scalar>& arguments) override {
      const process::engine_call from_step;
      return all.last(finder, arguments);
    }
    row_store& all;
  } guarded(rows);
  const auto shown = r.events[event];
  const event_meta meta{static_cast<std::int64_t>(r.subject.id), r.sequence + event, r.at, r.principal};
  const auto identity = process::mix(process::mix(static_cast<std::uint64_t>(r.at.ms), r.subject.id), meta.offset);
  process::run_step({shown.type().name, view.name, 0, identity}, [&] { projection.apply(guarded, shown.data(), meta); });
}

bool is_store_failure(const std::exception& e) noexcept {
  const auto* const of_store = dynamic_cast<const storage_error*>(&e);
  return of_store != nullptr && of_store->code() != storage_errc::corrupt;
}

view_group::view_group(std::vector<const view_declaration*> views, scope of) : views_(std::move(views)), scope_(of) {
  for (const auto* const v : views_)
    for (const auto& p : v->projections) wanted_.push_back(p.event);
}

bool view_group::advance(const journal_record& r) {
  if (r.sequence < position_) return false;
  if (scope_ == scope::one_shard) position_ = r.sequence + r.width();
  return std::ranges::any_of(r.events, [this](const value& e) { return std::ranges::find(wanted_, &e.type()) != wanted_.end(); });
}

std::string view_group::checkpoint() const {
  wire::writer out;
  out.varint(position_);
  return out.str();
}

// The rows that have changed since the last take(), overlaid on the stored rows.
class projection::overlay final {
 public:
  explicit overlay(const store& s) : store_(s), in_(read_shard_position(*s.read())), keeps_times_(keeps_creation_times(*s.read())) {}

  /// Takes a snapshot, unless a snapshot is already open. The same snapshot can be used until the next take(), because nothing else writes
  /// these views. The changes that take() returns are committed before more records are applied, so the next snapshot includes them.
  void begin() {
    if (!snapshot_) snapshot_ = store_.read();
  }
  /// Sets the creation time for rows that are created from now on. `at` is the time of the record that is being applied.
  void set_time(timestamp at) { creation_time_ = keeps_times_ ? at : timestamp{}; }
  void end() { snapshot_.reset(); }
  bool empty() const { return rows_.empty(); }
  shard_position place() const noexcept { return in_; }

  // The row_store of one view, which exists while one event is applied.
  class rows_of final : public row_store {
   public:
    rows_of(overlay& all, const view_declaration& view) : all_(all), view_(view) {}
    value get(std::uint64_t id) override { return all_.find(view_, id).row; }
    void put(std::uint64_t id, value row) override { all_.put(view_, id, std::move(row)); }
    void erase(std::uint64_t id) override { all_.put(view_, id, {}); }
    std::uint64_t next_id() override { return all_.next_id(view_); }
    reference_row last(std::string_view finder, const std::vector<scalar>& arguments) override {
      return all_.last(view_, finder, arguments);
    }

   private:
    overlay& all_;
    const view_declaration& view_;
  };

  commit_item take() {
    auto item = std::exchange(item_, {});
    for (const auto& e : rows_) {
      put_row(item, e.where, e.id, e.version + 1, e.row, e.created);
      const int delta = static_cast<int>(static_cast<bool>(e.row)) - static_cast<int>(e.was_there);
      if (delta != 0) item.row_delta.emplace_back(e.where, delta);
    }
    for (const auto& [view, n] : ids_) item.meta.emplace_back(view_counter_key(view), number_key(n));
    rows_.clear();
    places_.clear();
    ids_.clear();
    forget_index();
    return item;
  }

 private:
  struct entry {
    collection_id where;
    std::uint64_t id = 0;
    value row = {};
    std::uint64_t version = 0;
    bool was_there = false;
    timestamp created{};
  };

  struct searched_finder {
    index_owner owner;
    std::size_t position = 0;  // the position of this finder (declared query) among those of its view
  };

  struct text_hash : std::hash<std::string_view> {
    using is_transparent = void;
  };
  using last_rows = boost::unordered_flat_map<std::string, reference_row, text_hash, std::equal_to<>>;
  static constexpr std::size_t remembered_max = 16384;  // about 6 MB; at this size the cache is cleared

  // Returns the overlay's entry for a row, and loads the stored row if necessary. The result is valid until the next call.
  entry& find(const view_declaration& view, std::uint64_t id) {
    const auto [at, fresh] = places_.try_emplace({view.index, id}, rows_.size());
    if (!fresh) return rows_[at->second];
    auto& e = rows_.emplace_back(entry{view.resource.id, id});
    auto& used = used_in(view);
    if (used.may_contain(id))
      if (const auto bytes = snapshot_->get(table::views, row_key(e.where, id))) {
        auto stored = decode_row(*view.resource.row, id, *bytes);
        e = {e.where, id, std::move(stored.row), stored.version, true, stored.created};
      }
    used.add(id);
    return e;
  }

  // Returns the set of row ids that the view may have used. An id outside the set needs no lookup in the store. That is the usual case,
  // because most rows are new and have the highest id so far.
  used_ids& used_in(const view_declaration& view) {
    const auto [at, fresh] = used_.try_emplace(view.index);
    if (fresh) {
      const auto prefix = collection_prefix(view.resource.id);
      const auto c = snapshot_->open(table::views);
      if (c->seek_before(after_prefix(prefix)) && c->key().starts_with(prefix)) at->second.add_all_up_to(tail_number(c->key()));
    }
    return at->second;
  }

  void put(const view_declaration& view, std::uint64_t id, value row) {
    auto& e = find(view, id);
    derive_index(item_, view.resource, id, e.row, row);
    for (const auto& asked : searched_) {
      if (asked.owner.collection != view.resource.id.id) continue;
      if (!has_same_finder_values(view.resource, asked.position, e.row, row))
        if (const auto known = remembered(view, asked.position, e.row); known != last_rows_.end() && known->second.id == id)
          last_rows_.erase(known);
      if (const auto known = remembered(view, asked.position, row); known != last_rows_.end() && known->second.id <= id)
        known->second = {id, row};
    }
    if (!e.row && !view.chooses_ids()) e.created = creation_time_;  // a view that chooses its ids is listed by id, so it needs no times
    e.row = std::move(row);
  }

  last_rows::iterator remembered(const view_declaration& view, std::size_t finder, const value& row) {
    if (view.resource.finders[finder].has_nested_path(*view.resource.row) || !has_index_key(view.resource, finder, row))
      return last_rows_.end();
    key_.clear();
    put_index_key(key_, view.resource, finder, 0, row);
    return last_rows_.find(key_.view().substr(0, key_.size() - sizeof(std::uint64_t)));
  }

  bool is_searched(const index_owner& owner) const {
    return std::ranges::find(searched_, owner, &searched_finder::owner) != searched_.end();
  }

  // Adds the index changes since the last call to `index_`, a sorted map. To save work, this is done only when a projection runs a query,
  // and only for the indexes that have been queried.
  void update_index(const searched_finder& asked) {
    if (!is_searched(asked.owner)) {
      searched_.push_back(asked);
      forget_index();
    }
    visit_changes(item_.changes.view().substr(std::exchange(indexed_bytes_, item_.changes.size())), [this](const change& c) {
      if (is_searched(owner_of(c.key))) index_[std::string(c.key)] = c.value.has_value();
    });
  }

  void forget_index() {
    index_.clear();
    indexed_bytes_ = 0;
  }

  std::uint64_t next_id(const view_declaration& view) {
    auto at = ids_.find(view.resource.id.id);
    if (at == ids_.end())
      at = ids_.emplace(view.resource.id.id, read_number(*snapshot_, table::meta, view_counter_key(view.resource.id.id)).value_or(0)).first;
    // An appended row may depend on the previous row, as a running sum does. So its creation time is never earlier than that of the
    // previous row, even if its record is older.
    if (keeps_times_) creation_time_.ms = std::max(creation_time_.ms, creation_time_of(view, at->second).ms);
    return at->second = view.next_row_id(at->second, in_);
  }

  // Does not use find(), because that would add the row to the overlay, and the row would be written again.
  timestamp creation_time_of(const view_declaration& view, std::uint64_t id) const {
    if (const auto at = places_.find({view.index, id}); at != places_.end()) return rows_[at->second].created;
    const auto bytes = snapshot_->get(table::views, row_key(view.resource.id, id));
    return bytes ? decode_row_header(*bytes).created : timestamp{};
  }

  value peek(const view_declaration& view, std::uint64_t id) const {
    if (const auto at = places_.find({view.index, id}); at != places_.end()) return rows_[at->second].row;
    auto stored = read_row(*snapshot_, *view.resource.row, view.resource.id, id);
    return stored ? std::move(stored->row) : value();
  }

  reference_row last(const view_declaration& view, std::string_view finder, const std::vector<scalar>& arguments) {
    const auto& finders = view.resource.finders;
    const auto at = std::find_if(finders.begin(), finders.end(), [&](const auto& f) { return f.name == finder; });
    if (at == finders.end()) throw std::logic_error("view '" + view.name + "' has no finder '" + std::string(finder) + "'");
    const searched_finder asked{{'v', view.resource.id.id, at->id}, static_cast<std::size_t>(at - finders.begin())};
    const auto& owner = asked.owner;
    auto prefix = index_prefix(view.resource, asked.position, arguments);
    if (const auto known = last_rows_.find(prefix); known != last_rows_.end()) return known->second;

    if (!is_searched(owner))
      if (const auto index = read_build_state(*snapshot_, finder_of(owner)); index && index->phase != build_phase::complete)
        throw finder_unfinished(view);
    update_index(asked);
    const auto key = std::max(last_in_overlay(prefix), last_on_disk(prefix));
    auto found = key.empty() ? reference_row{} : reference_row{tail_number(key), peek(view, tail_number(key))};
    if (const auto id = implicit_candidate(*at, *view.resource.row, arguments); id > found.id)
      if (auto row = peek(view, *id); has_implicit_entry(*at, *id, row)) found = {*id, std::move(row)};
    // Caches the result of the lookup, if put() can keep it up to date. That requires a lookup with all arguments, in an index with one key
    // for each row. A miss that the Bloom filter has detected is not cached, because it is cheap to repeat.
    if (arguments.size() == at->fields.size() && !at->has_nested_path(*view.resource.row) && store_.may_contain(table::index, prefix)) {
      if (last_rows_.size() == remembered_max) last_rows_.clear();
      last_rows_.emplace(std::move(prefix), found);
    }
    return found;
  }

  std::string last_in_overlay(const std::string& prefix) const {
    const std::reverse_iterator last_one(index_.lower_bound(after_prefix(prefix)));
    for (auto at = last_one; at != index_.rend() && at->first.starts_with(prefix); ++at)
      if (at->second) return at->first;
    return {};
  }

  std::string last_on_disk(const std::string& prefix) const {
    if (!store_.may_contain(table::index, prefix)) return {};
    const auto c = snapshot_->open(table::index);
    for (bool there = c->seek_before(after_prefix(prefix)); there && c->key().starts_with(prefix); there = c->prev()) {
      std::string key(c->key());
      if (const auto changed = index_.find(key); changed == index_.end() || changed->second) return key;
    }
    return {};
  }

  const store& store_;
  const shard_position in_;
  const bool keeps_times_;
  timestamp creation_time_;
  std::unique_ptr<snapshot> snapshot_;
  std::vector<entry> rows_;
  // Maps a view and a row id to a position in rows_.
  boost::unordered_flat_map<std::pair<std::uint16_t, std::uint64_t>, std::size_t> places_;
  commit_item item_;                       // collects the index changes
  std::vector<searched_finder> searched_;  // the finders (declared queries) that last() has run
  std::map<std::string, bool> index_;      // the changed index entries of the finders in searched_: true if put, false if erased
  std::size_t indexed_bytes_ = 0;          // how many bytes of item_.changes are reflected in index_
  last_rows last_rows_;                    // cached results of last() by index prefix; nothing else writes these views
  wire::writer key_;                       // a member, so that its memory is reused
  std::map<stored_id, std::uint64_t> ids_;
  std::map<std::uint16_t, used_ids> used_;  // for each view; not cleared by take()
};

std::vector<const view_declaration*> views_of(const system_declaration& system, std::uint16_t context, shard_position in) {
  std::vector<const view_declaration*> own;
  for (const auto& v : system.views)
    if (v.context == context && !v.source && !spans_shards(v, in)) own.push_back(&v);
  return own;
}

projection::projection(const std::vector<const view_declaration*>& views, const store& s)
    : store_(s), changes_(std::make_unique<overlay>(s)) {
  add(views);
}

projection::~projection() = default;

void projection::add(const std::vector<const view_declaration*>& views) {
  const auto now = store_.read();
  std::map<std::string, std::vector<const view_declaration*>> by_checkpoint;
  const auto blaming = [](const view_declaration& v, const auto& read) {
    try {
      read();
    } catch (const std::exception& e) {
      if (is_store_failure(e)) throw;
      throw view_failure(v, 1, e);  // record 1, because the view's position is not known
    }
  };
  for (const auto* const v : views)
    blaming(*v, [&] { by_checkpoint[std::string(now->get(table::meta, checkpoint_key(v->resource.id.id)).value_or(""))].push_back(v); });
  for (const auto& group : by_checkpoint) {
    const bool sees_all = spans_shards(*group.second.front(), changes_->place());
    groups_.emplace_back(group.second, sees_all ? view_group::scope::all_shards : view_group::scope::one_shard);
    if (!group.first.empty()) blaming(*group.second.front(), [&] { groups_.back().resume(group.first); });
  }
}

const view_declaration& projection::furthest_behind() const {
  assert_that(!groups_.empty(), "only a projection with views can be behind");
  return *std::ranges::min_element(groups_, {}, &view_group::position)->views().front();
}

std::uint64_t projection::position() const noexcept {
  auto least = std::numeric_limits<std::uint64_t>::max();
  for (const auto& g : groups_) least = std::min(least, g.position());
  return least;
}

void projection::apply_events(const view_group& group, const journal_record& r) {
  const view_declaration* current = group.views().front();
  try {
    const auto rows_of = [&](const view_declaration& v) { return overlay::rows_of(*changes_, *(current = &v)); };
    group.apply_events(r, rows_of, &sampler_);
  } catch (const finder_unfinished&) { throw; } catch (const std::exception& e) {
    if (is_store_failure(e)) throw;
    throw view_failure(*current, r.sequence, e);
  }
}

void projection::apply(const std::shared_ptr<const journal_record>& record) {
  for (auto& group : groups_) {
    if (!group.advance(*record)) continue;
    changes_->begin();
    changes_->set_time(record->at);
    try {
      apply_events(group, *record);
    } catch (...) {
      changes_->end();  // the snapshot must be released on the thread that took it
      throw;
    }
    if (on_applied_) on_applied_(*record);
  }
}

std::optional<commit_item> projection::take() {
  changes_->end();
  if (changes_->empty()) return std::nullopt;
  return take_with_checkpoint();
}

commit_item projection::take_with_checkpoint() {
  changes_->end();
  auto item = changes_->take();
  sampler_.move_into(item);
  for (const auto& g : groups_) {
    const auto checkpoint = g.checkpoint();
    for (const auto* const v : g.views()) item.meta.emplace_back(checkpoint_key(v->resource.id.id), checkpoint);
  }
  return item;
}

}  // namespace crema::storage
