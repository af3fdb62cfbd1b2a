// Reads the committed state of one store. It needs no actors, so it also works on a node that does not lead the shard. Thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include <crema/declaration.hpp>
#include "actors/settings.hpp"
#include "core/ports/query_port.hpp"
#include "storage/store.hpp"
#include "storage/tables/derived_catalog.hpp"

namespace crema::actors {

/// Implements the queries of the system facade. Each query reads one committed snapshot, and throws query_rejected if it takes too long. A
/// query of a view or finder that is being built is rejected.
class stored_queries {
 public:
  stored_queries(const system_declaration& system, const storage::store& store, const runtime_settings& settings)
      : system_(system),
        types_(system.catalog(newer_data::skip_fields_and_types)),
        derived_(system),
        store_(store),
        sort_rows_max_(settings.sort_rows_max),
        rebuild_on_read_max_(settings.rebuild_on_read_max) {}

  std::optional<stored_row> get(collection_ref from, std::uint64_t id) const;
  /// Like get(), but reads from the snapshot `now`, and returns the row without decoding it.
  auto read_row(const storage::snapshot& now, collection_id from, std::uint64_t id) const {
    return derived_.read_row(now, from, id, rebuild_on_read_max_);
  }
  result<page> list(collection_ref from, const page_request& request) const;
  result<page> find(collection_ref from, const finder_declaration& finder, const std::vector<scalar>& arguments,
                    const page_request& request) const;
  event_page events(const event_query& query) const;
  std::uint64_t next_offset() const;
  const storage::store& store() const noexcept { return store_; }
  const storage::derived_catalog& derived() const noexcept { return derived_; }

  /// Runs `read` on one committed snapshot.
  template <class Read>
  auto query(Read read) const {
    try {
      return read(*store_.read());
    } catch (const storage::storage_error& e) {
      if (e.code() != storage::storage_errc::expired) throw;
      throw query_rejected(rejection::overloaded(e.what()));
    }
  }

 private:
  const system_declaration& system_;
  const type_catalog types_;
  const storage::derived_catalog derived_;
  const storage::store& store_;
  const std::uint64_t sort_rows_max_;
  const std::uint32_t rebuild_on_read_max_;
};

}  // namespace crema::actors
