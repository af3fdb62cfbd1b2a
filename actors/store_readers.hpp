// What reads the committed state of one store, on any node, also one that runs no actors: queries, the event feed, backups. Thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <thread>
#include <vector>

#include <crema/declaration.hpp>
#include "core/codec.hpp"
#include "core/ports/feed_source.hpp"
#include "core/ports/front_door.hpp"
#include "storage/store.hpp"

namespace crema::actors {

class node;

/// The queries of the front door. Each sees the state as one commit left it, and throws query_refused where that took too long.
class stored_queries {
 public:
  /// `sort_rows_max`: sorting that would look at more rows is refused.
  stored_queries(const system_declaration& system, const storage::store& store, std::uint64_t sort_rows_max)
      : system_(system), types_(system.catalog()), store_(store), sort_rows_max_(sort_rows_max) {}

  std::optional<stored_row> get(collection_ref from, std::uint64_t id) const;
  result<page> list(collection_ref from, const page_request& request) const;
  result<page> find(collection_ref from, const finder_declaration& finder, const std::vector<scalar>& arguments,
                    const page_request& request) const;
  event_page events(const event_query& query) const;
  std::uint64_t next_offset() const;

  /// What `read` makes of the state as one commit left it.
  template <class Read>
  auto query(Read read) const {
    try {
      return read(*store_.read());
    } catch (const storage::storage_error& e) {
      if (e.code() != storage::storage_errc::expired) throw;
      throw query_refused(rejection::overloaded(e.what()));
    }
  }

 private:
  const system_declaration& system_;
  const type_catalog types_;
  const storage::store& store_;
  const std::uint64_t sort_rows_max_;
};

/// One shard as the event feed sees it. Its notes are written through the journal of the node that leads.
class stored_feed final : public feed_source {
 public:
  struct leader {
    std::shared_ptr<node> here;  ///< null: the actors run elsewhere
    std::uint64_t term = 0;
  };
  /// The store outlives it. `lead` is called on any thread.
  stored_feed(const system_declaration& system, const storage::store& store, std::function<leader()> lead)
      : types_(system.catalog()), store_(store), lead_(std::move(lead)) {}

  bool scan(std::uint64_t from, const std::function<bool(const record_head&)>& visit) const override;
  value decode(std::string_view& encoded) const override;
  notes read_notes(std::string_view prefix) const override;
  std::uint64_t term() const override;
  bool write_notes(std::uint64_t in_term, notes changed, std::function<void(bool)> done) override;

 private:
  const type_catalog types_;
  const storage::store& store_;
  const std::function<leader()> lead_;
};

/// Copies of a running store that are being made, each on a thread of its own.
class backups {
 public:
  explicit backups(const storage::store& of) : of_(of) {}
  ~backups() { end(); }

  /// `done` is called once, on any thread.
  void start(const backup_request& wanted, std::function<void(std::optional<rejection>)> done);
  /// Those under way end soon, refused, and leave nothing. None starts afterwards.
  void cancel() { stop_.request_stop(); }
  /// Cancels, and waits for their end.
  void end();

 private:
  const storage::store& of_;
  std::stop_source stop_;
  std::mutex mutex_;
  struct backup {
    std::thread thread;
    std::shared_ptr<std::atomic<bool>> over;
  };
  std::vector<backup> under_way_;  // and some that are over
};

}  // namespace crema::actors
