// Answers questions about a shard from this node's replica, once that has everything that was acknowledged before.
//
// Thread-safe. What is as quick as reading one row is answered at once. For the rest it has two threads, which begin with the first need.
#pragma once

#include <condition_variable>
#include <deque>
#include <filesystem>
#include <future>
#include <map>
#include <mutex>
#include <thread>
#include <vector>

#include "actors/stored_queries.hpp"
#include "cluster/door/shard_calls.hpp"
#include "cluster/door/shard_questions.hpp"

namespace crema::cluster {

/// A shard as this node has it. All of it outlives shard_server::stop().
struct local_replica {
  const system_declaration& system;
  const storage::store& state;
  /// False: `state` is not to be read. It is false before the state goes.
  std::function<bool()> is_there;
  std::function<void(std::function<void(std::optional<rejection>)> go)> await_linearizable;
};

class shard_server {
 public:
  /// `seed`: random. `sort_rows_max`: as of stored_queries. `directory`: its own, where copies wait until they are fetched.
  shard_server(local_replica of, const actors::clock& time, std::uint64_t seed, std::uint64_t sort_rows_max,
               std::filesystem::path directory);
  ~shard_server() { stop(); }

  void serve(std::string_view asked, shard_calls::reply done);
  /// Now and then: removes copies that nobody fetches any more.
  void tick();
  /// Afterwards its threads answer nothing.
  void stop();

 private:
  result<std::string> answer(std::string_view asked);
  result<std::string> answer(question what, wire::reader& in);
  result<std::string> page_of(wire::reader& in) const;
  std::string old_numbers();
  std::string copy_for(std::uint64_t backup);
  result<std::string> piece_of(wire::reader& in);
  void remove_copy(std::uint64_t backup);
  void post(std::function<void()> work);
  void work();

  const local_replica replica_;
  const actors::clock& time_;
  const std::uint64_t name_;  // of this server: no other one's copy has the same bytes
  const actors::stored_queries queries_;
  const std::filesystem::path directory_;

  std::mutex old_numbers_mutex_;
  std::string old_numbers_;  // they never change; empty: not listed yet

  struct lent_copy {
    std::shared_future<void> made;
    std::int64_t asked_ms = 0;
  };
  std::mutex mutex_;  // all below
  std::condition_variable changed_;
  std::stop_source stop_;
  std::map<std::uint64_t, lent_copy> copies_;  // by the number of their backup
  std::deque<std::function<void()>> work_;
  std::vector<std::thread> threads_;
};

}  // namespace crema::cluster
