// A reader's handle of one shard's pinned snapshot, which is on this node or on the shard's leader (pin_table.hpp). As a query_port, it
// reads that snapshot. Destroying the handle releases the snapshot.
//
// The methods with a callback do not block. The callback is called once, on any thread, unless the node stops.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "cluster/facade/shard_reader.hpp"
#include "core/ports/query_port.hpp"

namespace crema::cluster {

class shard_pin final : public query_port {
 public:
  explicit shard_pin(shard_reader& reader) : reader_(reader), pin_(reader.new_pin()), release_(reader.releaser_of(pin_)) {}
  ~shard_pin() override { release_(); }
  shard_pin(const shard_pin&) = delete;
  shard_pin& operator=(const shard_pin&) = delete;

  /// These methods call those of storage::cut_snapshot. advance() first waits until the replica has all acknowledged changes.
  void open(const storage::cut_scope& scope, std::function<void(result<storage::cut_start>)> done) const;
  void advance(std::uint64_t cut, std::function<void(result<storage::cut_progress>)> done) const;
  void records_from(std::uint64_t sequence, reply done) const;
  void project(std::string_view of_sources, reply done) const;

  const system_declaration& system() const noexcept override { return reader_.system(); }
  std::string_view timeline() const noexcept override { return {}; }
  bool queries_wait(const query_scope& /*reads*/) const noexcept override { return !pin_.is_here; }
  std::optional<stored_row> get(collection_ref from, std::uint64_t id) const override;
  result<page> list(collection_ref from, const page_request& request) const override;
  result<page> find(collection_ref from, const finder_declaration& finder, const std::vector<scalar>& arguments,
                    const page_request& request) const override;
  pending_page request_page(collection_ref from, const finder_declaration* finder, const std::vector<scalar>& arguments,
                            const page_request& request) const override;

 private:
  shard_reader& reader_;
  const pin_ref pin_;
  const std::function<void()> release_;  // does nothing once the reader has stopped, so the handle may outlive the reader
};

}  // namespace crema::cluster
