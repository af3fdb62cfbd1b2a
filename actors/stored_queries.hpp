// Reads the committed state of one store. It needs no actors, so it also works on a node that does not lead the shard. Thread-safe.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include <crema/declaration.hpp>
#include "actors/settings.hpp"
#include "core/ports/query_port.hpp"
#include "storage/queries/queries.hpp"
#include "storage/store.hpp"
#include "storage/tables/derived_catalog.hpp"

namespace crema::actors {

/// Implements the queries of the system facade. Each query reads one committed snapshot, and throws query_rejected if it takes too long. A
/// query of a view or finder that is being built is rejected.
class stored_queries {
 public:
  stored_queries(const system_declaration& system, const storage::store& store, const runtime_settings& settings)
      : system_(system),
        catalogs_(
            std::make_shared<catalogs>(catalogs{system.catalog(newer_data::skip_fields_and_types), storage::derived_catalog(system)})),
        store_(store),
        sort_rows_max_(settings.sort_rows_max),
        rebuild_on_read_max_(settings.rebuild_on_read_max) {}
  /// Reads another store of the same shard, which must be a pinned snapshot: its rows must not change between two lists, and
  /// only one thread may use it at a time. This constructor is cheap.
  stored_queries(const stored_queries& like, const storage::store& store)
      : system_(like.system_),
        catalogs_(like.catalogs_),
        store_(store),
        sort_rows_max_(like.sort_rows_max_),
        rebuild_on_read_max_(like.rebuild_on_read_max_),
        last_sort_(std::make_shared<storage::kept_sort>()) {}

  std::optional<stored_row> get(collection_ref from, std::uint64_t id) const;
  /// Like get(), but reads from the snapshot `now`, and returns the row without decoding it.
  auto read_row(const storage::snapshot& now, collection_id from, std::uint64_t id) const {
    return derived_.read_row(now, from, id, rebuild_on_read_max_);
  }
  result<page> list(collection_ref from, const page_request& request) const;
  result<page> find(collection_ref from, const finder_declaration& finder, const std::vector<scalar>& arguments,
                    const page_request& request) const;
  /// If `history` is set, it supplies the records of a query for one aggregate.
  event_page events(const event_query& query, const storage::record_source& history = {}) const;
  std::uint64_t next_offset() const;
  const storage::store& store() const noexcept { return store_; }
  const system_declaration& system() const noexcept { return system_; }
  const type_catalog& types() const noexcept { return types_; }
  const storage::derived_catalog& derived() const noexcept { return derived_; }

  /// Runs `read` on one committed snapshot. A scan of that snapshot ends if its read is abandoned (core/ports/abandonable_read.hpp).
  template <class Read>
  auto query(Read read) const {
    try {
      return read(*abandonable_snapshot());
    } catch (const storage::storage_error& e) {
      if (e.code() != storage::storage_errc::expired) throw;
      throw query_rejected(rejection::overloaded(e.what()));
    }
  }

 private:
  struct catalogs {
    type_catalog types;
    storage::derived_catalog derived;
  };
  std::unique_ptr<storage::snapshot> abandonable_snapshot() const;

  const system_declaration& system_;
  const std::shared_ptr<const catalogs> catalogs_;
  const type_catalog& types_ = catalogs_->types;
  const storage::derived_catalog& derived_ = catalogs_->derived;
  const storage::store& store_;
  const std::uint64_t sort_rows_max_;
  const std::uint32_t rebuild_on_read_max_;
  const std::shared_ptr<storage::kept_sort> last_sort_;  // null unless the store is a pinned snapshot
};

}  // namespace crema::actors
