// Advances the watermarks of a system's shards together, so that their events can be merged into one stream (ADR 151). shard_router
// calls it.
//
// A shard's *watermark* is the lowest sequence at which the shard may still append a record. The merged stream ends at the lowest watermark
// of all shards, so an idle shard would delay the events of the busy shards. When a reader is delayed in this way, the advancer asks the
// leaders of the lagging shards to promise a higher watermark. Such a promise usually needs no commit.
//
// While no reader waits, the shards that this node leads only follow the shard that is furthest ahead. This keeps the order of the
// sequences close to the order in time.
//
// Thread-safe. The work runs on the advancer's own event loop.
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

class watermark_advancer {
 public:
  /// The advancer's access to one shard. Everything that it refers to must stay valid until stop() has returned.
  struct shard {
    shard_facade& facade;
    /// Calls the given function when the shard's state advances, possibly with a delay, until the subscription is destroyed.
    std::function<std::unique_ptr<subscription>(std::function<void()>)> subscribe;
    /// Returns the shard's actors, or null if they do not run on this node.
    std::function<std::shared_ptr<actors::shard>()> actors;
  };

  watermark_advancer(std::shared_ptr<environment> env, actors::request_layer& layer);

  /// Adds a shard. Add all shards in the order of their ids, before start().
  void add(shard s);
  std::vector<shard_facade*> facades() const;
  /// Starts watching the shards for new records. Call it after the shards have started.
  void start();
  void stop();

  /// Returns the watermark of a shard. A query that begins after this call sees all records of the shard below the returned sequence.
  /// Throws the same exceptions as event_port::next_offset().
  std::uint64_t watermark(shard_id of) const;
  /// Calls `wake` whenever a watermark has risen without a commit, until the returned subscription is destroyed.
  std::unique_ptr<subscription> subscribe(std::function<void()> wake) { return listeners_.add(std::move(wake)); }
  /// Raises the watermarks of the shards `of` to the next sequence of the shard that is furthest ahead among them. If `resume` is set, it
  /// is called when the watermarks have risen, or after a short timeout.
  void raise_watermarks(shard_range of, std::function<void()> resume = {});

 private:
  struct followed_shard : shard {
    std::unique_ptr<actors::request_endpoint> endpoint;
    actors::request_handle pending_request = {};  // the open request to the leader; used only on the event loop
  };
  /// A call of raise_watermarks() that has not completed yet.
  struct raise {
    shard_range of;
    std::function<void()> resume;
    std::uint64_t goal = 0;  // the watermark to reach; 0 until step() has chosen it
    instant deadline = {};
  };
  /// The promises of one shard's leader, as far as this node knows them. In a promise, the leader agrees to append no more records below a
  /// given sequence.
  struct promises {
    actors::journal_gap latest;
    // The highest promised sequence that this node may use. A promise is usable once this node can read all records that the leader
    // appended before making it.
    std::uint64_t watermark = 0;
    std::uint64_t goal = 0;  // the highest watermark that a reader has wanted
    bool is_requested = false;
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
