#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>
#include <utility>

#include <crema/declaration.hpp>
#include "core/ports/feed_source.hpp"
#include "storage/store.hpp"

namespace crema::actors {

class shard;

/// Gives the event feed access to one shard. Records and notes (the feed's own key-value data) are read from the store. Notes are written
/// through the journal, which is possible only on the node that leads the shard.
class stored_feed final : public feed_source {
 public:
  struct leader {
    std::shared_ptr<shard> here;  ///< null if the shard's actors run on another node
    std::uint64_t term = 0;
  };
  /// `store` must outlive this object. `lead` returns the shard's current leadership, and may be called on any thread.
  stored_feed(const system_declaration& system, const storage::store& store, std::function<leader()> lead)
      : types_(system.catalog(newer_data::skip_fields)), store_(store), lead_(std::move(lead)) {}

  bool scan(std::uint64_t from, const std::function<bool(const record_head&)>& visit) const override;
  std::uint64_t revision() const override;
  value decode(std::string_view& encoded) const override;
  notes read_notes(std::string_view prefix) const override;
  std::uint64_t term() const override;
  bool write_notes(std::uint64_t in_term, notes changed, std::function<void(bool)> done) override;

 private:
  const type_catalog types_;
  const storage::store& store_;
  const std::function<leader()> lead_;
};

}  // namespace crema::actors
