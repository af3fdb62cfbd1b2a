// Builds views from the journal's records: the one code path for live views, catching up, and rebuilding.
//
// Only one thread at a time may use an object. The caller applies records in journal order, then takes the resulting changes and commits
// them.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include <crema/declaration.hpp>
#include "core/encoding/codec.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/layout/record.hpp"
#include "storage/store.hpp"
#include "storage/tables/projection_samples.hpp"

namespace crema::storage {

/// A view cannot apply a record: its projection threw, or data that it needs is corrupt.
struct view_failure : std::runtime_error {
  view_failure(const view_declaration& v, std::uint64_t record, const std::exception& cause)
      : std::runtime_error("the view '" + v.name + "' cannot apply record " + std::to_string(record) + " (" + cause.what() + ")"),
        view(&v),
        sequence(record) {}
  const view_declaration* view;
  std::uint64_t sequence;
};

/// Whether the exception means that the store as a whole failed, or that a snapshot expired. Such an error is not the view's fault, so it
/// does not become a view_failure.
bool is_store_failure(const std::exception& e) noexcept;

/// Applies one event of the record to a view. The projection is application code, so it runs as a process::step, which limits the damage if
/// the code hangs or crashes (core/base/process/step.hpp).
void project(const view_declaration& view, const projection_declaration& projection, row_store& rows, const journal_record& r,
             std::size_t event);

/// A set of views that follow the journal together, with their common position. It is used for views in the store, and for views that are
/// replicated to an external database (actors/view_copier.hpp).
class view_group {
 public:
  /// With `all_shards`, the group gets the records of all shards, each once, after its causes, and with its `shard` set. The group has no
  /// position then.
  enum class scope : bool { one_shard, all_shards };

  /// The views must outlive the group.
  explicit view_group(std::vector<const view_declaration*> views, scope of = scope::one_shard);

  const std::vector<const view_declaration*>& views() const noexcept { return views_; }
  /// All records before this sequence have been applied.
  std::uint64_t position() const noexcept { return position_; }

  /// Moves the position past the record, and returns whether any view has a projection for one of its events. Ignores records before
  /// position().
  bool advance(const journal_record& r);

  /// Applies the events of a record to the views. `rows_of(view)` returns the view's row_store. If there is a `sampler`, it runs the
  /// projections.
  template <class RowsOf>
  void apply_events(const journal_record& r, RowsOf rows_of, projection_sampler* sampler = nullptr) const {
    for (std::size_t i = 0; i < r.events.size(); ++i)
      for (const auto* const v : views_)
        if (const auto* p = v->projection_of(r.events[i].type())) {
          auto&& rows = rows_of(*v);
          sampler != nullptr ? sampler->apply(*v, *p, rows, r, i) : project(*v, *p, rows, r, i);
        }
  }

  /// Encodes the position as a checkpoint (docs/internals/formats/tables.md).
  std::string checkpoint() const;
  /// Sets the position from a stored checkpoint. Throws decode_error.
  void resume(std::string_view checkpoint) { position_ = wire::reader(checkpoint).varint(); }

 private:
  std::vector<const view_declaration*> views_;
  scope scope_;
  std::vector<const record_type*> wanted_;  // the event types for which any of the views has a projection
  std::uint64_t position_ = 0;
};

/// Whether the view is built from the journals of all shards (global_view.hpp). Such a view has rows in only one shard.
inline bool spans_shards(const view_declaration& view, shard_position in) noexcept { return in.shards > 1 && view.is_global(); }
/// Whether the view is built from the journals of all shards, and this is the shard that stores its rows.
inline bool follows_all_shards(const view_declaration& view, shard_position in) noexcept {
  return spans_shards(view, in) && in.shard == view.first_shard(in.shards);
}

/// The context's views that store rows, and follow only this shard's journal.
std::vector<const view_declaration*> views_of(const system_declaration& system, std::uint16_t context, shard_position in = {});

/// Applies records to a set of views and collects the changes. Each view has its own checkpoint. A view that spans shards must be the only
/// view in the set.
class projection {
 public:
  /// Thrown by apply(): a view called rows::last() with a finder (a declared query) whose index is still being built.
  struct finder_unfinished : std::runtime_error {
    explicit finder_unfinished(const view_declaration& v)
        : std::runtime_error("an index that the view searches is still being built"), view(&v) {}
    const view_declaration* view;
  };

  /// Reads the views' checkpoints. Throws view_failure if a checkpoint cannot be read. The views and the store must outlive this object.
  projection(const std::vector<const view_declaration*>& views, const store& s);
  ~projection();

  /// Adds views, which resume from their checkpoints, so position() may decrease. Call it only directly after take(). Throws as the
  /// constructor does.
  void add(const std::vector<const view_declaration*>& views);

  /// Every view has applied all records before this sequence. If there are no views, the position is beyond every record.
  std::uint64_t position() const noexcept;
  /// Returns a view whose position is the lowest. There must be at least one view.
  const view_declaration& furthest_behind() const;

  /// Applies one record; ignores records before position(). Throws view_failure, finder_unfinished or storage_error. Then discard this
  /// object; a new one starts from the last written checkpoint.
  void apply(const std::shared_ptr<const journal_record>& record);
  /// Sets a callback that apply() calls with each record whose events it has applied to a view.
  void on_applied(std::function<void(const journal_record&)> callback) { on_applied_ = std::move(callback); }

  /// Returns the changes since the last call, with the new checkpoints. Returns nullopt if no row has changed.
  std::optional<commit_item> take();
  /// Like take(), but returns the checkpoints even if no row has changed.
  commit_item take_with_checkpoint();

 private:
  class overlay;

  void apply_events(const view_group& group, const journal_record& r);

  const store& store_;
  std::vector<view_group> groups_;  // views with equal checkpoints share a group
  std::unique_ptr<overlay> changes_;
  projection_sampler sampler_;
  std::function<void(const journal_record&)> on_applied_;
};

}  // namespace crema::storage
