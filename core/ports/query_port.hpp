// The port through which the rows of a running system are read.
//
// Thread-safe. A query runs on the caller's thread, reads committed data only, and is bounded by the limits that it is given.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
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

/// Describes what a query reads, which determines the shards that the query needs.
struct query_scope {
  std::optional<collection_ref> collection{};  ///< nullopt if the query may read any data
  std::optional<std::uint64_t> id{};           ///< set if the query reads one row of the collection
  /// Whether the query reads events as one ordered stream, up to event_port::stream_end().
  bool is_stream = false;
  /// Set if the query reads one aggregate by its key. `id` then only selects the shard.
  std::string key{};
};

/// Receives the row, nullopt if the row does not exist, or an error. `pending` contains the row's shard if a committed transaction may not
/// have been applied to the row yet. Called once, on any thread. Must not block or throw.
using row_handler = std::function<void(result<std::optional<stored_row>>, shard_mask pending)>;

/// A function that returns the page that request_page() has requested. If the page is not available yet, the function waits for the page or
/// reads it. Call the function at most once. Throws query_rejected.
using pending_page = std::function<result<page>()>;

/// Thrown when a query is aborted because it takes too long. The query can be retried.
class query_rejected : public std::runtime_error {
 public:
  explicit query_rejected(rejection why) : std::runtime_error(why.detail), why_(std::move(why)) {}
  const rejection& why() const noexcept { return why_; }

 private:
  rejection why_;
};

class query_port;

/// Describes one state of the data, from which several queries or several shards are read.
struct state_request {
  std::vector<collection_ref> collections{};
  shard_mask missing{};  ///< the unavailable shards that the read omits
  /// Whether the response already says that it may lack changes. Views are then read as they are, and unknown outcomes are not awaited.
  bool is_stale = false;
  bool is_local = false;  ///< whether the client accepts this node's replicas as they are, so that no leader is asked
};
/// A port whose get(), list() and find() all see the same state of the requested collections. It holds snapshots, so release it as soon as
/// possible. Only one thread at a time may use it.
using state_ptr = std::shared_ptr<const query_port>;
using state_handler = std::function<void(result<state_ptr>)>;

class query_port {
 public:
  virtual ~query_port() = default;

  virtual const system_declaration& system() const noexcept = 0;
  /// The id of the current timeline: the journal's history since the last restore. Event offsets are valid only within one timeline. The id
  /// has 16 hexadecimal digits, and is empty before startup.
  virtual std::string_view timeline() const noexcept = 0;

  /// get(), list() and find() may throw query_rejected.
  virtual std::optional<stored_row> get(collection_ref from, std::uint64_t id) const = 0;
  /// Returns a page of a collection. If no index serves the request, its offset is limited, and a higher offset is rejected as invalid.
  virtual result<page> list(collection_ref from, const page_request& request) const = 0;
  /// Returns a page of the results of a finder (a declared query). `arguments` are in the order of the finder's fields. If no index
  /// provides the requested order, the offset is limited, and a higher offset is rejected as invalid.
  virtual result<page> find(collection_ref from, const finder_declaration& finder, const std::vector<scalar>& arguments,
                            const page_request& request) const = 0;

  /// Starts a find(), or a list() if `finder` is null. If another node has the rows, that node starts working immediately, so several
  /// shards can be queried in parallel. `arguments` must outlive the result.
  virtual pending_page request_page(collection_ref from, const finder_declaration* finder, const std::vector<scalar>& arguments,
                                    const page_request& request) const {
    return [this, from, finder, &arguments, request] {
      return finder != nullptr ? find(from, *finder, arguments, request) : list(from, request);
    };
  }

  /// Whether queries may miss acknowledged changes. If so, call await_linearizable() first.
  virtual bool may_lag() const noexcept { return false; }
  /// Calls `go`, on any thread, once queries see every change that was acknowledged before this call. On failure, `go` receives the error.
  virtual void await_linearizable(std::function<void(std::optional<rejection>)> go) { go(std::nullopt); }
  /// Like await_linearizable(), but waits only for the shards that the given scope needs.
  virtual void await_linearizable_of(const query_scope& /*reads*/, std::function<void(std::optional<rejection>)> go) {
    await_linearizable(std::move(go));
  }
  /// Like await_linearizable_of(), for a query that accepts partial results. `go` receives the unavailable shards, or an error if no shard
  /// can be read. A query for an event stream (query_scope::is_stream) does not wait for a shard without a leader, as long as another shard
  /// of the stream is available.
  virtual void await_available_shards(const query_scope& /*reads*/, std::function<void(result<shard_mask>)> go) {
    await_linearizable([go = std::move(go)](std::optional<rejection> why) { why ? go(std::move(*why)) : go(shard_mask()); });
  }

  /// Waits until every transaction that committed before this call has been applied to the data in the scope. First call
  /// await_linearizable(), await_linearizable_of() or await_available_shards(), and pass the shards that were unavailable as `missing`.
  /// `go` is called on any thread, and receives the shards for which the wait did not succeed in time. For a view, use await_view().
  virtual void await_committed_steps(const query_scope& /*reads*/, shard_mask /*missing*/, std::function<void(shard_mask pending)> go) {
    go({});
  }

  /// Waits until the view of the scope has applied every change that was acknowledged before this call. Call it under the same conditions
  /// as await_committed_steps(), which it includes. `go` receives the shards whose events the view may still lack. These are the shards of
  /// source microservices that are down, and with `accepts_older_data` any shard for which the wait has failed.
  virtual void await_view(const query_scope& /*reads*/, shard_mask /*missing*/, bool /*accepts_older_data*/,
                          std::function<void(result<shard_mask>)> go) {
    go(shard_mask());
  }

  /// Whether even a single query of this scope needs open_state(), because its result depends on the steps of several shards.
  virtual bool spans_shards(const query_scope& /*reads*/) const noexcept { return false; }
  /// Opens one state of the data. Use open_current_state() (core/reads/current_reads.hpp), which also waits for acknowledged changes.
  /// `done` is called on any thread, unless the node stops. The default suits a port whose data do not change during a read.
  virtual void open_state(state_request /*wanted*/, state_handler done) { done(state_ptr(state_ptr(), this)); }

  /// Whether queries with this scope block while they wait for other nodes, and so must not run on an I/O thread.
  virtual bool queries_wait(const query_scope& /*reads*/) const noexcept { return false; }
  /// Combines await_linearizable_of(), await_committed_steps() and get() without blocking. It does not wait for a view.
  virtual void fetch(collection_ref from, std::uint64_t id, row_handler done) { done(get(from, id), {}); }

  /// By how many milliseconds queries may be behind the acknowledged changes.
  virtual std::int64_t lag_ms() const noexcept { return 0; }
};

}  // namespace crema
