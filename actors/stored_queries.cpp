#include "actors/stored_queries.hpp"

#include <cstdint>
#include <optional>
#include <vector>

#include "core/ports/abandonable_read.hpp"
#include "core/queries/virtual_view.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/layout/layout.hpp"
#include "storage/queries/overlay_store.hpp"
#include "storage/queries/queries.hpp"

namespace crema::actors {

namespace {

class abandonable_cursor final : public storage::cursor {
 public:
  explicit abandonable_cursor(std::unique_ptr<storage::cursor> at) : at_(std::move(at)) {}

  bool seek(std::string_view key) override { return at_->seek(key); }
  bool seek_before(std::string_view key) override { return at_->seek_before(key); }
  bool next() override { return counted().next(); }
  bool prev() override { return counted().prev(); }
  std::string_view key() const override { return at_->key(); }
  std::string_view value() const override { return at_->value(); }
  void stop_at(std::string_view end) override { at_->stop_at(end); }
  storage::scan_end scan(storage::scan_bound until, const storage::run_visitor& visit) override {
    return at_->scan(until, [&](std::span<const storage::entry_view> run) {
      counted(run.size());
      return visit(run);
    });
  }

 private:
  storage::cursor& counted(std::size_t steps = 1) {
    constexpr std::size_t steps_per_check = 8192;  // a few milliseconds
    if ((steps_ += steps) >= steps_per_check) {
      steps_ = 0;
      abandonable_read::check();
    }
    return *at_;
  }

  const std::unique_ptr<storage::cursor> at_;
  std::size_t steps_ = 0;
};

struct checked_snapshot final : storage::wrapping_snapshot {
  using wrapping_snapshot::wrapping_snapshot;
  std::unique_ptr<storage::cursor> open(storage::table t) const override { return std::make_unique<abandonable_cursor>(below_->open(t)); }
};

}  // namespace

std::unique_ptr<storage::snapshot> stored_queries::abandonable_snapshot() const {
  if (!abandonable_read::is_open()) return store_.read();
  abandonable_read::check();
  return std::make_unique<checked_snapshot>(store_.read());
}

std::optional<stored_row> stored_queries::get(collection_ref from, std::uint64_t id) const {
  if (const auto view = virtual_view::of(system_, from)) return view->select(get(view->source(), id));
  const auto& resource = resource_of(system_, from);
  return query([&](const auto& now) {
    auto row = read_row(now, resource.id, id);
    if (!row) throw query_rejected(std::move(row.why()));
    return *row ? std::optional(storage::decode_row(*resource.row, id, **row)) : std::nullopt;
  });
}

result<page> stored_queries::list(collection_ref from, const page_request& request) const {
  if (!request.key.empty())
    return query([&](const auto& now) {
      page found;
      const auto key = storage::unique_key(resource_of(system_, from).id.id, request.key);
      if (const auto id = storage::read_number(now, storage::table::index, key)) found.end = {{*id}};
      return found;
    });
  if (const auto view = virtual_view::of(system_, from)) return view->select(list(view->source(), view->in_source(request)));
  return query([&](const auto& now) -> result<page> {
    if (auto why = derived_.rejection_for(now, resource_of(system_, from).id)) return std::move(*why);
    const auto unfinished = [&](const auto& index) { return derived_.rejection_for(now, resource_of(system_, from).id, &index); };
    return storage::list_rows(now, resource_of(system_, from), request, sort_rows_max_,
                              {&system_.formats, std::cref(unfinished), last_sort_.get()});
  });
}

result<page> stored_queries::find(collection_ref from, const finder_declaration& finder, const std::vector<scalar>& arguments,
                                  const page_request& request) const {
  if (const auto view = virtual_view::of(system_, from))
    return view->select(find(view->source(), view->in_source(finder), arguments, view->in_source(request)));
  return query([&](const auto& now) -> result<page> {
    const auto unfinished = [&](const auto& index) { return derived_.rejection_for(now, resource_of(system_, from).id, &index); };
    if (auto why = unfinished(finder)) return std::move(*why);
    return storage::find_rows(now, resource_of(system_, from), finder, arguments, request, sort_rows_max_,
                              {&system_.formats, std::cref(unfinished), last_sort_.get()});
  });
}

// If the snapshot expires during the read, an empty page is returned, and the next page starts at the same offset. The progress of the
// failed read is discarded, because it may point past events that were not returned.
event_page stored_queries::events(const event_query& wanted, const storage::record_source& history) const try {
  return query([&](const auto& now) { return storage::read_events(now, types_, wanted, history); });
} catch (const query_rejected&) { return {{}, wanted.from, false, false, nullptr}; }

// The offset is read from the store, like the events. So it is greater than the offset of every event that a reader has seen.
std::uint64_t stored_queries::next_offset() const {
  return query([](const auto& now) { return storage::next_sequence(now); });
}

}  // namespace crema::actors
