#include "storage/maintenance/view_writer.hpp"

#include <stdexcept>

#include "storage/journal/journal_follower.hpp"
#include "storage/maintenance/progress_meter.hpp"
#include "storage/tables/build.hpp"
#include "storage/tables/derived_catalog.hpp"
#include "storage/tables/format.hpp"
#include "storage/tables/global_view.hpp"

namespace crema::storage {

namespace {

void erase_all(store& s, table t, bool (*wanted)(std::string_view key)) {
  constexpr std::size_t chunk = 10000;  // keeps one transaction's dirty pages in memory bounded
  for (std::string from;;) {
    std::vector<std::string> keys;
    {
      const auto now = s.read();
      const auto c = now->open(t);
      for (bool there = c->seek(from); there && keys.size() < chunk; there = c->next()) {
        from = std::string(c->key()) + '\0';
        if (wanted(c->key())) keys.push_back(std::string(c->key()));
      }
      if (keys.empty()) return;
    }
    const auto tx = s.write();
    for (const auto& k : keys) tx->erase(t, k);
    tx->commit();
  }
}

// Whether a key of the table `meta` belongs to a view, including a view that is no longer declared.
bool is_key_of_a_view(std::string_view meta_key) {
  for (auto key : {checkpoint_key({}), view_counter_key({}), row_count_key({true}), derived_ref{{true}}.key()}) {
    key.pop_back();  // removes the view's id, which leaves the common prefix
    if (meta_key.starts_with(key)) return true;
  }
  return meta_key.starts_with(global_views_prefix);
}

void delete_views(store& s, const system_declaration& system) {
  erase_all(s, table::views, [](std::string_view) { return true; });
  erase_all(s, table::index, [](std::string_view key) { return owner_of(key).kind == 'v'; });
  erase_all(s, table::meta, is_key_of_a_view);
  const auto tx = s.write();
  // The invariants are counted again at the next start.
  tx->erase(table::meta, invariants_key());
  plan_builds(*tx, system);
  tx->commit();
}

}  // namespace

view_writer::view_writer(store& s, mutex& writing, const system_declaration& system, const job_options& job)
    : store_(s), writing_(writing), journal_(s, system) {
  const auto in = read_shard_position(*s.read());
  for (const auto& v : system.views)
    if (spans_shards(v, in))
      global_views_.push_back(&v);
    else if (!v.source)
      views_.emplace_back(*this, v, job);
}

void view_writer::handle(const std::shared_ptr<const record_batch>& batch) {
  for (auto& view : views_) view.stage.post([this, &view, batch] { apply(view, *batch); });
}

void view_writer::apply(view_build& view, const record_batch& batch) try {
  constexpr std::size_t records_per_commit = 5000;
  if (view.failure) return;
  for (const auto& r : batch) {
    view.made.apply(r.decoded());
    if (++view.unwritten == records_per_commit) write(view);
  }
} catch (const view_failure& e) { view.failure = e; }

void view_writer::write(view_build& view) {
  view.unwritten = 0;
  if (view.failure) return;
  // The checkpoint is written even without new rows. Otherwise a node would read these records again.
  auto item = view.made.take_with_checkpoint();
  const lock_guard lock(writing_);
  journal_.write({&item, 1});
}

std::optional<std::string> view_writer::finish() {
  for (auto& view : views_) view.stage.post([this, &view] { write(view); });
  for (auto& view : views_) view.stage.wait();
  std::string failures;
  const lock_guard lock(writing_);
  const auto tx = store_.write();
  for (const auto& view : views_) {
    if (view.failure) failures.append(view.failure->what()).append("; ");
    const auto state = view.failure ? state_after(*view.failure, *tx)
                                    : read_build_state(*tx, {view.declared.resource.id}).value().entering(build_phase::complete);
    tx->put(table::meta, state.of.key(), state.encode());
  }
  for (const auto* const view : global_views_) {
    const auto phase = follows_all_shards(*view, read_shard_position(*tx)) ? build_phase::filling : build_phase::complete;
    const auto state = read_build_state(*tx, {view->resource.id}).value().entering(phase);
    tx->put(table::meta, state.of.key(), state.encode());
  }
  tx->commit();
  if (failures.empty()) return std::nullopt;
  return failures + "the other views are complete. Fix the projection, then start a node, which completes the failed view";
}

void rebuild_views(store& s, const system_declaration& system, const job_options& job) {
  // Snapshots are kept short, because an open snapshot keeps all later writes in memory.
  constexpr std::uint64_t records_per_snapshot = 2000;
  begin_initialization(s, initialization::views);
  delete_views(s, system);
  mutex writing;
  view_writer views(s, writing, system, job);
  progress_meter progress(job, "building the views", next_sequence(*s.read()));
  const auto types = system.catalog();
  std::deque<std::pair<raw_record, std::string>> piece;  // records that were read ahead, each with a copy of its body
  journal_follower log(types);
  std::string body;
  const auto next = [&]() -> std::optional<merged_log::entry> {
    if (piece.empty() && log.is_behind())
      log.scan(*s.read(), [&](const raw_record& raw) {
        if (piece.size() == records_per_snapshot) return false;
        piece.emplace_back(raw, raw.body);
        return true;
      });
    if (piece.empty()) return std::nullopt;
    auto raw = piece.front().first;
    raw.body = body = std::move(piece.front().second);
    piece.pop_front();
    progress.reach(raw.sequence);
    return merged_log::entry{0, raw};
  };
  decode_records(types, job, next, [&](const auto& batch) { views.handle(batch); });
  const auto failure = views.finish();
  // Remove the mark of an unfinished rebuild, even if a projection has failed. That is safe, because every commit contained a view's rows
  // together with its checkpoint, from which a node can continue.
  end_initialization(s);
  if (failure) throw std::runtime_error(*failure);
}

}  // namespace crema::storage
