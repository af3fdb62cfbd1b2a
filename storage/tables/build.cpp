#include "storage/tables/build.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>
#include <vector>

#include "storage/journal/journal_follower.hpp"
#include "storage/tables/format.hpp"
#include "storage/tables/global_view.hpp"
#include "storage/write_set.hpp"

namespace crema::storage {

namespace {

// Index keys begin with a value, not with the id of their index, so clearing one index has to scan the keys of all indexes. Skipping a key
// is cheap, so a step may examine this many keys for each key that it may erase.
constexpr std::uint64_t keys_examined_per_erased = 16;
constexpr std::uint64_t catching_up_factor_max = 8;

// While clearing, the first byte of build_state::next says what is being cleared. The remaining bytes are the key at which to resume.
constexpr char clearing_order = 'o', clearing_rows = 'r', clearing_index = 'i';

bool is_entry_of(const derived_ref& what, std::string_view index_key) {
  const auto owner = owner_of(index_key);
  return owner.kind != 'k' && finder_of(owner).collection == what.collection && (!what.finder || *what.finder == owner.finder);
}

}  // namespace

build_state state_after(const view_failure& failure, const snapshot& s) {
  auto state = read_build_state(s, {failure.view->resource.id}).value().entering(build_phase::filling);
  state.failed = true;
  state.done = failure.sequence - 1;
  state.total = std::max(next_sequence(s) - 1, failure.sequence);
  return state;
}

build::build(build_state from, const derived_catalog& catalog, const store& s, const type_catalog& types)
    : state_(std::move(from)), declared_(catalog.find(state_.of)), store_(s), types_(types), place_(read_shard_position(*s.read())) {}

bool build::finished() const noexcept {
  const bool is_view = declared_ != nullptr && declared_->view != nullptr && !state_.of.finder;
  return state_.phase == build_phase::complete ||
         (state_.phase == build_phase::filling && is_view && follows_all_shards(*declared_->view, place_));
}

// Enlarges a step by the growth of the journal since the last step. The journal and the index grow during a build, so steps of a fixed size
// might never reach their end.
std::uint64_t build::with_growth(std::uint32_t size) {
  const auto end = next_sequence(*store_.read());
  const auto appended = end - journal_end_.value_or(end);
  journal_end_ = end;
  return std::min(size + appended, size * catching_up_factor_max);
}

commit_item build::step(std::uint32_t size) {
  commit_item item;
  const bool removes = state_.phase == build_phase::removing;
  if (state_.phase != build_phase::filling)
    state_ = clear(item, with_growth(size));
  else if (state_.of.is_states())
    state_ = fill_states(item, size);
  else
    state_ = state_.of.finder ? fill_index(item, size) : fill_view(item, with_growth(size));
  state_.failed = false;
  item.meta.emplace_back(state_.of.key(), removes && finished() ? std::string() : state_.encode());
  return item;
}

commit_item build::note_failure() {
  state_.failed = true;
  commit_item item;
  item.meta.emplace_back(state_.of.key(), state_.encode());
  return item;
}

// One step of deleting the old data of a changed or removed view or index. Concurrent commands may already have written index entries in
// the new form. Erasing those too is harmless, because the filling phase writes them again.
build_state build::clear(commit_item& item, std::uint64_t size) const {
  auto state = state_;
  const auto where = state.of.collection;
  const auto rows = collection_prefix(where);
  const auto now = store_.read();
  if (state.next.empty()) state.next = std::string(1, state.of.finder ? clearing_index : clearing_order);
  if (state.next.front() == clearing_order) {
    const auto prefix = global_view_prefix(where.id);
    const auto own = now->open(table::meta);
    for (bool there = own->seek(prefix); there && own->key().starts_with(prefix) && item.meta.size() < size; there = own->next())
      item.meta.emplace_back(own->key(), "");
    if (!item.meta.empty()) return state;
    state.next = clearing_rows + rows;
  }
  const bool in_rows = state.next.front() == clearing_rows;
  const auto in = in_rows ? table::views : table::index;
  const auto at = now->open(in);
  const auto inside = [&](bool there) { return there && (!in_rows || at->key().starts_with(rows)); };
  std::uint64_t erased = 0, examined = 0;
  bool more = inside(at->seek(std::string_view(state.next).substr(1)));
  for (; more && erased < size && examined < size * keys_examined_per_erased; more = inside(at->next()), ++examined) {
    if (!in_rows && !is_entry_of(state.of, at->key())) continue;
    append_change(item.changes, {in, at->key(), std::nullopt});
    ++erased;
  }
  if (in_rows && erased > 0) item.row_delta.emplace_back(where, -static_cast<int>(erased));
  state.done += examined;
  if (more || in_rows) {
    state.next = more ? state.next.front() + std::string(at->key()) : std::string(1, clearing_index);
    return state;
  }
  if (!state.of.finder)
    for (auto& key : {checkpoint_key(where.id), view_counter_key(where.id), row_count_key(where)}) item.meta.emplace_back(key, "");
  if (state.phase == build_phase::removing) return state.entering(build_phase::complete);
  state = state.entering(build_phase::filling);
  state.total = state.of.finder ? read_number(*now, table::meta, row_count_key(where)).value_or(0) : next_sequence(*now) - 1;
  return state;
}

// One step of filling a view. If the application's projection code hangs, the watchdog abandons the thread without unwinding its stack, so
// a snapshot on that stack would stay open forever. Therefore the snapshot for reading the records is released before any application code
// runs. `view_` needs a snapshot of its own, so it is a member instead of a local variable.
build_state build::fill_view(commit_item& item, std::uint64_t size) try {
  if (spans_shards(*declared_->view, place_)) return state_.entering(build_phase::complete);  // only the view's first shard stores rows
  if (!view_) view_ = std::make_unique<projection>(std::vector{declared_->view}, store_);
  auto state = state_;
  journal_follower log(types_, view_->position());
  const auto some = [&] {
    const auto now = store_.read();
    state.total = next_sequence(*now) - 1;
    return log.read(*now, size);
  }();
  for (const auto& r : some->records) view_->apply(r);
  item = view_->take_with_checkpoint();
  if (!log.is_behind()) {
    view_.reset();
    return state.entering(build_phase::complete);
  }
  state.done = view_->position() - 1;
  return state;
} catch (...) {
  view_.reset();  // also discards the changes of this step
  throw;
}

// One step of rebuilding a context's outdated states. An active aggregate may rebuild its own row at the same time; the second of the two
// writes finds the row changed, and is skipped. If `evolve` throws for one aggregate, the other rows are still replaced, but the stored
// progress stays before the failed aggregate.
build_state build::fill_states(commit_item& item, std::uint32_t size) {
  constexpr std::uint32_t cost_of_a_record = 4;  // records are read one by one, which costs more than a view's sequential scan
  const auto records = std::max(size / cost_of_a_record, 1U);
  auto states = std::move(states_);  // moved out, so that an exception discards the batch
  if (!states) {
    if (fold_error_.empty()) scanned_ = {state_.next, state_.last_id, true, state_.done};
    if (scanned_.has_ended) throw std::runtime_error(fold_error_);
    states = std::make_unique<state_rebuild>(*declared_->states, types_);
    states->add_next(*store_.read(), scanned_, records);
  }
  if (!states->advance(store_, records)) {
    states_ = std::move(states);
    return state_;
  }
  for (const auto& a : states->aggregates()) {
    if (a.error.empty()) item.replacements.push_back(states->replacement_of(a));
    if (fold_error_.empty()) fold_error_ = a.error;
  }
  if (!fold_error_.empty()) return state_;
  if (scanned_.has_ended) return state_.entering(build_phase::complete);
  auto state = state_;
  state.next = scanned_.next;
  state.done = scanned_.examined;
  state.total = std::max(state.total, state.done + 1);  // the estimate does not include archived rows
  return state;
}

// One step of filling an index. A command may change a row between this step's snapshot and its commit. So the snapshot is used only to
// select the rows, and to check that they can be decoded. The index entries are computed inside the commit, from the rows as they are then.
// Any later change of a row also updates the row's index entries.
build_state build::fill_index(commit_item& item, std::uint32_t size) const {
  auto state = state_;
  const auto where = state.of.collection;
  const auto& resource = *declared_->resource;
  const auto rows = collection_prefix(where);
  const auto now = store_.read();
  const auto at = now->open(table_of(where));
  if (state.next.empty()) {
    state.next = rows;
    if (at->seek_before(after_prefix(rows)) && at->key().starts_with(rows)) state.last_id = tail_number(at->key());
  }
  const auto inside = [&](bool there) { return there && at->key().starts_with(rows) && tail_number(at->key()) <= state.last_id; };
  std::vector<std::uint64_t> ids;
  bool more = inside(at->seek(state.next));
  for (; more && ids.size() < size; more = inside(at->next()))
    ids.push_back(decode_row(*resource.row, tail_number(at->key()), at->value()).id);
  state.done += ids.size();
  state.total = std::max(state.total, state.done);

  item.before_commit = [where, &resource, finder = *state.of.finder, ids = std::move(ids)](write_transaction& tx) {
    std::vector<std::string> keys;
    for (const auto id : ids)
      if (const auto row = read_row(tx, *resource.row, where, id))
        for (auto& key : index_keys(resource, id, row->row))
          if (owner_of(key).finder == finder) keys.push_back(std::move(key));
    std::sort(keys.begin(), keys.end());
    for (const auto& key : keys) tx.put(table::index, key, {});
  };
  if (!more) return state.entering(build_phase::complete);
  state.next = at->key();
  return state;
}

}  // namespace crema::storage
