// Reads rows and pages from the shards that have them, and merges the results. Thread-safe.
#pragma once

#include <algorithm>
#include <utility>
#include <vector>

#include "cluster/facade/cut_finder.hpp"
#include "cluster/router/routed_shards.hpp"

namespace crema::cluster {

class routed_rows final : public query_port {
 public:
  /// `pins` has the snapshots to read, by shard. A shard without one is read in its present state.
  explicit routed_rows(const routed_shards& all, shard_pins pins = {}) : all_(all), pins_(std::move(pins)) {}

  const system_declaration& system() const noexcept override { return all_.system(); }
  std::string_view timeline() const noexcept override { return all_.given.shards.front()->timeline(); }
  std::optional<stored_row> get(collection_ref from, std::uint64_t id) const override;
  result<page> list(collection_ref from, const page_request& request) const override;
  result<page> find(collection_ref from, const finder_declaration& finder, const std::vector<scalar>& arguments,
                    const page_request& request) const override;
  bool queries_wait(const query_scope& reads) const noexcept override {
    return all_.queries_wait(reads) || std::ranges::any_of(pins_, [](const auto& pin) { return pin && pin->queries_wait({}); });
  }

 private:
  const query_port& rows_of(shard_id shard) const;
  std::vector<stored_row> copied_rows(collection_ref from, std::size_t owner, shard_mask missing) const;
  /// Returns one page of the rows of all shards: the results of the declared query `finder`, or the whole collection if `finder` is null.
  result<page> merged(collection_ref from, const finder_declaration* finder, const std::vector<scalar>& arguments,
                      const page_request& request) const;

  const routed_shards& all_;
  const shard_pins pins_;
};

}  // namespace crema::cluster
