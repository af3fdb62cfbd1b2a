// Which records views may show, and when: the one rule for views in the store (projection.hpp) and copies elsewhere
// (actors/view_copier.hpp).
//
// A step taken for an asker (a record with a hold) is shown only when a later record confirms it; a step that was undone, and
// what undid it, are never shown. So a chain that failed leaves no trace in any view.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "behaviors/core/declaration.hpp"
#include "storage/journal/record.hpp"
#include "storage/store.hpp"

namespace crema::storage {

class shown_records {
 public:
  using records = std::vector<std::shared_ptr<const journal_record>>;

  /// The views outlive it.
  explicit shown_records(std::vector<const view_declaration*> views);

  /// Sequence up to which (exclusive) everything was taken in.
  std::uint64_t position() const noexcept { return position_; }

  /// Those that are shown with this record, in log order. Older ones than position() are ignored.
  records take_in(const std::shared_ptr<const journal_record>& record);

  /// Lets the views take in the events of a record that is shown. `rows_of(view)` is its row_store.
  template <class RowsOf>
  void show(const journal_record& r, RowsOf rows_of) const {
    for (std::size_t i = 0; i < r.events.size(); ++i)
      for (const auto* const v : views_)
        if (const auto* p = v->projection_of(r.events[i].type())) {
          auto&& rows = rows_of(*v);
          p->apply(rows, r.events[i].data(), event_meta{r.subject.id, r.sequence + i, r.at});
        }
  }

  /// The position, and the places of the records that wait: these are read again from the journal. docs/formats/tables.md
  std::string checkpoint() const;
  /// Goes on from there. Throws storage_error or decode_error where it cannot be read.
  void resume(std::string_view checkpoint, const snapshot& s, const type_catalog& types);
  /// Counts how often a record began to wait, or ended that.
  std::uint64_t changes() const noexcept { return changes_; }

 private:
  bool is_wanted(const journal_record& r) const;

  std::vector<const view_declaration*> views_;
  std::vector<const record_type*> wanted_;  // the events that they take
  std::uint64_t position_ = 0;
  boost::unordered_flat_map<outbox_ref, records> pending_;  ///< by the hold they wait for
  std::uint64_t changes_ = 0;
};

}  // namespace crema::storage
