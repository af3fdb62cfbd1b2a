// Keeps the sequences of a node's shards level, so that their events can be merged into one stream (docs/adr/0151).
//
// A shard's *watermark* is the lowest sequence that may still get a record. The merged stream ends at the lowest watermark. When that
// holds a reader back, the leaders of the shards that lag are asked to promise a higher one, which as a rule takes no commit. Without a
// reader, they only follow the furthest shard, so that the order of sequences stays close to the order of times.
//
// Thread-safe.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "actors/network/requests/request_endpoint.hpp"
#include "actors/shard.hpp"
#include "cluster/environment.hpp"
#include "cluster/facade/state_listeners.hpp"
#include "core/base/process/mutex.hpp"

namespace crema::cluster {

class shard_levelling {
 public:
  /// All of it outlives stop().
  struct shard {
    shard_facade& facade;
    std::function<std::unique_ptr<subscription>(std::function<void()>)> subscribe;  ///< as the facade's, but the wake-ups may be late
    std::function<std::shared_ptr<actors::shard>()> actors;                         ///< null while they run on another node
  };

  shard_levelling(std::shared_ptr<environment> env, actors::request_layer& layer);

  /// Adds the next shard, before start().
  void add(shard s);
  std::vector<shard_facade*> facades() const;
  /// Once the shards have started.
  void start();
  void stop();

  /// Queries that begin after this call see all records before the result. Throws as event_port::next_offset().
  std::uint64_t watermark(shard_id of) const;
  /// `wake` is called when a watermark has risen without a commit.
  std::unique_ptr<subscription> subscribe(std::function<void()> wake) { return listeners_.add(std::move(wake)); }
  /// Raises the watermarks of these shards to the end of the furthest one. `go`, if set, is called then, or after a short time.
  void raise_watermarks(shard_range of, std::function<void()> go = {});

 private:
  struct followed_shard : shard {
    std::unique_ptr<actors::request_endpoint> endpoint;
    actors::request_handle question = {};  // belongs to the loop
  };
  struct raise {
    shard_range of;
    std::function<void()> go;
    std::uint64_t goal = 0;  // 0: it is new
    instant deadline = {};
  };
  struct promises {
    actors::journal_gap latest;
    std::uint64_t watermark = 0;  // of an earlier one, whose preceding records are here
    std::uint64_t goal = 0;       // the highest watermark that a reader has wanted
    bool is_asked = false;
  };

  void step_within(std::chrono::milliseconds delay);
  instant step();
  void ask_leader(shard_id of);
  void receive(shard_id from, actors::journal_gap promised);
  bool is_reached(const raise& r) const;

  const std::shared_ptr<environment> env_;
  actors::request_layer& layer_;
  std::vector<followed_shard> shards_;
  std::vector<std::unique_ptr<subscription>> subscriptions_;
  state_listeners listeners_;

  mutable mutex mutex_;
  instant steps_at_ GUARDED_BY(mutex_) = event_loop::when_woken, raised_at_ GUARDED_BY(mutex_) = {};
  std::vector<raise> raises_ GUARDED_BY(mutex_);
  mutable std::vector<promises> promises_ GUARDED_BY(mutex_);  // by shard

  const std::unique_ptr<event_loop> loop_;
};

}  // namespace crema::cluster
