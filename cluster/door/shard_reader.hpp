// A shard's state for this node's readers, wherever it is: the replica here, or else that of the node that leads the shard (ADR 80).
//
// What is asked of another node is linearizable. Who asks for it by the store's port waits for the answer, and each step sees the state
// anew. That will do for the journal, which only grows, and for single rows. Pages are made over there, of one moment.
//
// Thread-safe. What waits throws query_refused.
#pragma once

#include "actors/runtime/reference_data.hpp"
#include "cluster/door/forwarded.hpp"
#include "cluster/door/shard_server.hpp"

namespace crema::cluster {

class shard_reader final : public storage::store {
 public:
  struct parts {
    local_replica replica;
    const actors::clock& time;
    std::uint64_t seed = 0;               ///< random
    std::string node;                     ///< this one
    std::function<std::string()> leader;  ///< empty: none is known
    std::function<void(const std::string& node, std::string message)> send;
    std::uint64_t sort_rows_max = 0;  ///< and the next: as of shard_server
    std::filesystem::path directory;
  };
  explicit shard_reader(parts p);

  bool is_here() const { return replica_.is_there(); }

  // ---- linearizable, and nobody waits. `done` is called once, on any thread
  void fetch(collection_ref from, std::uint64_t id, row_handler done);
  void fetch_references(std::function<void(result<actors::reference_data::tables>)> done);

  // ---- these wait
  result<page> ask_for(const page_query& wanted) const;
  /// As storage::homes::list_old() has them.
  std::string old_numbers() const;

  // store: to read only
  std::unique_ptr<storage::snapshot> read() const override;
  std::unique_ptr<storage::transaction> write() override { throw std::logic_error("only a shard's leader writes to it"); }
  void copy_to(const std::filesystem::path& directory, const std::stop_token& stop) const override;
  void update_copy(const std::filesystem::path& directory, const std::stop_token& stop) const override {
    replica_.state.update_copy(directory, stop);
  }
  storage::store_usage usage() const override { return replica_.state.usage(); }
  storage::shortage short_of() const noexcept override { return replica_.state.short_of(); }
  void make_room() noexcept override {}

  /// As shard_calls has them.
  void receive(const std::string& node, std::string_view message) { calls_.receive(node, message); }
  void tick();
  void stop();

 private:
  void fetch_copy(const std::filesystem::path& file, const std::stop_token& stop) const;

  const local_replica replica_;
  shard_server server_;
  mutable shard_calls calls_;
  mutable actors::random_source random_;
};

}  // namespace crema::cluster
