// The port through which the rows of a running system are read.
//
// Thread-safe. A query runs on the caller's thread, reads committed data only, and is bounded by the limits that it is given.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <crema/declaration.hpp>
#include <crema/result.hpp>
#include "core/queries/stored.hpp"

namespace crema {

inline const resource_declaration& resource_of(const system_declaration& system, collection_ref c) {
  return c.view ? system.views[c.index].resource : *system.contexts[c.index].resource;
}

/// What a query reads, and so the shards that it needs.
struct query_scope {
  std::optional<collection_ref> collection{};  ///< nothing: any data
  std::optional<std::uint64_t> id{};           ///< of one row in it
  bool is_stream = false;                      ///< their events are read in one order, up to event_port::stream_end()
  std::string key{};                           ///< of one aggregate in it. Then `id` only selects the shard
};

/// Receives the row, nullopt if it does not exist, or an error. `pending` has the row's shard if the row may lack a committed step.
/// Called once, on any thread. Must not block or throw.
using row_handler = std::function<void(result<std::optional<stored_row>>, shard_mask pending)>;

/// Waits for a page that was requested, or reads it. Call it at most once. Throws query_rejected.
using pending_page = std::function<result<page>()>;

/// Thrown when a query is aborted for taking too long. It can be retried.
class query_rejected : public std::runtime_error {
 public:
  explicit query_rejected(rejection why) : std::runtime_error(why.detail), why_(std::move(why)) {}
  const rejection& why() const noexcept { return why_; }

 private:
  rejection why_;
};

class query_port {
 public:
  virtual ~query_port() = default;

  virtual const system_declaration& system() const noexcept = 0;
  /// The id of the history that offsets refer to: 16 hexadecimal digits, generated with the data and by every restore. Empty before
  /// startup.
  virtual std::string_view history() const noexcept = 0;

  /// Each of these three throws query_rejected.
  virtual std::optional<stored_row> get(collection_ref from, std::uint64_t id) const = 0;
  /// Rejected (invalid) where the offset is too high for a list that no index serves.
  virtual result<page> list(collection_ref from, const page_request& request) const = 0;
  /// `arguments` in the order of the finder's fields. Rejected as `list`.
  virtual result<page> find(collection_ref from, const finder_declaration& finder, const std::vector<scalar>& arguments,
                            const page_request& request) const = 0;

  /// As find(), or as list() without a finder, but another node works on it at once. `arguments` must outlive the result.
  virtual pending_page request_page(collection_ref from, const finder_declaration* finder, const std::vector<scalar>& arguments,
                                    const page_request& request) const {
    return [this, from, finder, &arguments, request] {
      return finder != nullptr ? find(from, *finder, arguments, request) : list(from, request);
    };
  }

  /// Whether queries may miss acknowledged changes. If so, call await_linearizable() first.
  virtual bool may_lag() const noexcept { return false; }
  /// Calls `go`, on any thread, once queries see everything that was acknowledged before this call, or with an error.
  virtual void await_linearizable(std::function<void(std::optional<rejection>)> go) { go(std::nullopt); }
  /// Like await_linearizable(), for these reads only.
  virtual void await_linearizable_of(const query_scope& /*reads*/, std::function<void(std::optional<rejection>)> go) {
    await_linearizable(std::move(go));
  }
  /// Likewise, for partial results. `go` receives the unavailable shards, or an error if there is nothing to read from.
  /// A stream does not wait for a shard without a leader while it has another one.
  virtual void await_available_shards(const query_scope& /*reads*/, std::function<void(result<shard_mask>)> go) {
    await_linearizable([go = std::move(go)](std::optional<rejection> why) { why ? go(std::move(*why)) : go(shard_mask()); });
  }

  /// Follows one of these three, which has found the `missing` shards unavailable. Calls `go`, on any thread, once the aggregates or
  /// events in `reads` show the steps of all transactions that had committed before. `go` receives the shards for which that is not certain
  /// in time.
  virtual void await_committed_steps(const query_scope& /*reads*/, shard_mask /*missing*/, std::function<void(shard_mask pending)> go) {
    go({});
  }

  /// Whether these queries block on other nodes, and so must not run on an io thread.
  virtual bool queries_wait(const query_scope& /*reads*/) const noexcept { return false; }
  /// Combines await_linearizable_of(), await_committed_steps() and get() without blocking.
  virtual void fetch(collection_ref from, std::uint64_t id, row_handler done) { done(get(from, id), {}); }

  /// The maximum staleness of queries.
  virtual std::int64_t lag_ms() const noexcept { return 0; }
};

}  // namespace crema
