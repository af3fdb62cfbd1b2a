// Builds views from the journal's records: the one code path for live views, catching up, and rebuilding.
//
// Belongs to one thread at a time. The caller feeds records in log order, then takes what is to be written.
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

/// Whether the store as a whole failed, or a read expired. That is no view_failure.
bool is_store_failure(const std::exception& e) noexcept;

/// Applies one event of the record to a view, in a step (core/base/process/step.hpp).
void project(const view_declaration& view, const projection_declaration& projection, row_store& rows, const journal_record& r,
             std::size_t event);

/// Views that follow the journal together, and their position: for views in the store, and for copies elsewhere (actors/view_copier.hpp).
class view_group {
 public:
  /// `all_shards`: it gets each record once, after its causes, with its `shard` set. It has no position then.
  enum class scope : bool { one_shard, all_shards };

  /// The views outlive it.
  explicit view_group(std::vector<const view_declaration*> views, scope of = scope::one_shard);

  const std::vector<const view_declaration*>& views() const noexcept { return views_; }
  /// All records before this sequence have been applied.
  std::uint64_t position() const noexcept { return position_; }

  /// Moves past the record, and returns whether the views take any of its events. Ignores records before position().
  bool advance(const journal_record& r);

  /// Applies the events of a record to the views. `rows_of(view)` returns the view's row_store.
  template <class RowsOf>
  void show(const journal_record& r, RowsOf rows_of) const {
    for (std::size_t i = 0; i < r.events.size(); ++i)
      for (const auto* const v : views_)
        if (const auto* p = v->projection_of(r.events[i].type())) {
          auto&& rows = rows_of(*v);
          project(*v, *p, rows, r, i);
        }
  }

  /// The position, as it is stored. docs/formats/tables.md
  std::string checkpoint() const;
  /// Throws decode_error.
  void resume(std::string_view checkpoint) { position_ = wire::reader(checkpoint).varint(); }

 private:
  std::vector<const view_declaration*> views_;
  scope scope_;
  std::vector<const record_type*> wanted_;  // the events that they take
  std::uint64_t position_ = 0;
};

/// Whether this shard's part of the view follows the journals of all shards (global_view.hpp), or is empty for that reason.
inline bool spans_shards(const view_declaration& view, shard_position in) noexcept { return in.shards > 1 && view.is_global(); }
/// Whether it does, and has the rows.
inline bool follows_all_shards(const view_declaration& view, shard_position in) noexcept {
  return spans_shards(view, in) && in.shard == view.first_shard(in.shards);
}

/// The context's views that store rows, and follow only this shard's journal.
std::vector<const view_declaration*> views_of(const system_declaration& system, std::uint16_t context, shard_position in = {});

/// Applies records to a set of views and collects the changes. Each view has its own checkpoint. One that spans shards must be
/// the only view.
class projection {
 public:
  /// Thrown by apply(): a view called rows::last() with a finder whose index is still being built.
  struct finder_unfinished : std::runtime_error {
    explicit finder_unfinished(const view_declaration& v) : std::runtime_error("a finder of the view is being built"), view(&v) {}
    const view_declaration* view;
  };

  /// Reads the checkpoints. Throws view_failure where one cannot be read. All arguments outlive it.
  projection(const std::vector<const view_declaration*>& views, const store& s);
  ~projection();

  /// Adds views, which go on from their checkpoints: position() may go back. Only directly after take(). Throws as the constructor does.
  void add(const std::vector<const view_declaration*>& views);

  /// Every view has applied all records before this sequence. Without views, it is beyond every record.
  std::uint64_t position() const noexcept;
  /// A view that is at position(). There must be views.
  const view_declaration& furthest_behind() const;

  /// Applies one record; ignores records before position(). Throws view_failure, finder_unfinished or storage_error. Then discard this
  /// object; a new one starts from the last written checkpoint.
  void apply(const std::shared_ptr<const journal_record>& record);
  /// Called with each record whose events were shown just now.
  void on_visible(std::function<void(const journal_record&)> tell) { tell_ = std::move(tell); }

  /// The changes since the last take, with the new checkpoint. Nothing if no row changed.
  std::optional<commit_item> take();
  /// The same, also if only the position has changed.
  commit_item take_with_checkpoint();

 private:
  class overlay;

  void show(const view_group& group, const journal_record& r);

  const store& store_;
  std::vector<view_group> groups_;  // views with equal checkpoints share one
  std::unique_ptr<overlay> changes_;
  std::function<void(const journal_record&)> tell_;
};

}  // namespace crema::storage
