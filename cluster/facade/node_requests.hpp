// Forwards operator requests to other nodes, and serves the requests that they forward. Part of the clustered facade.
//
// A request for the leader waits until there is one. An attempt is sent to one node, again and again until that node answers. The node
// handles it once (client_sessions.hpp), so its refusal holds for all copies. It forgets that when it restarts, so a change names the
// session of the process that may carry it out.
//
// A new attempt begins only if the request is read-only, or if the last attempt is proven not to be carried out. Otherwise the caller
// learns that the outcome is unknown.
//
// Thread-safe. Runs no callbacks under a lock, except the handler of answer_by().
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "actors/execution/clock.hpp"
#include "cluster/facade/client_sessions.hpp"
#include "cluster/facade/forwarded.hpp"
#include "core/base/process/mutex.hpp"
#include "core/encoding/codec.hpp"
#include "core/ports/system_facade.hpp"

namespace crema::cluster {

class node_requests final : public other_nodes, public std::enable_shared_from_this<node_requests> {
 public:
  struct parts {
    const actors::clock& time;
    std::uint64_t seed = 0;               ///< random
    std::string node;                     ///< this one
    std::function<std::string()> leader;  ///< empty: none is known
    std::function<std::vector<std::string>()> reachable;
    std::function<bool(const std::string& node, std::string message)> send;  ///< false: it is lost
    std::function<bool()> is_down = [] { return false; };
  };
  explicit node_requests(parts p);

  // other_nodes
  bool leader_is_local() const override { return parts_.leader() == parts_.node; }
  bool has_leader() const override { return !parts_.leader().empty(); }
  bool is_unavailable() const override { return is_down() || (leader_wait_timed_out_ && !has_leader()); }
  bool is_down() const override { return parts_.is_down(); }
  void mark_unavailable() override { leader_wait_timed_out_ = true; }
  void ask_leader(const node_request& asked, node_responses done) override;
  void ask_all(const node_request& asked, std::function<void(std::vector<node_response>)> done) override;
  void answer_by(handler h) override;

  /// Throws decode_error.
  void receive(const std::string& node, std::string_view message);
  /// Treats the outstanding requests to `node` as lost.
  void lose(const std::string& node);
  /// Call periodically: expires overdue requests, and resends those that may be lost.
  void tick();

 private:
  struct attempt {
    std::string node;           // empty: there is none
    std::uint64_t session = 0;  // of that node; 0: not known yet, and it refuses a change
    std::uint64_t copies = 0;   // that may have arrived
    std::int64_t sent_ms = 0;   // the last copy
  };
  struct waiting {
    node_request asked;
    node_responses done;
    std::string addressee;  // empty: the leader
    std::int64_t asked_ms = 0;
    attempt latest = {};

    bool may_have_changed() const;
  };
  struct forwarded;
  void ask(waiting w);
  void pass_on(std::uint64_t number);
  std::uint64_t end_attempt(std::uint64_t number) REQUIRES(mutex_);
  void serve(const std::string& node, std::uint64_t number, forwarded request);
  void receive_response(const std::string& node, std::uint64_t number, node_response a);
  void receive_session(const std::string& node, std::uint64_t number, std::uint64_t session);
  std::uint64_t receive_refusal(const std::string& node, std::uint64_t number);

  const parts parts_;
  const std::uint64_t session_;  // random, and never 0
  std::atomic<bool> leader_wait_timed_out_ = false;
  mutex mutex_;
  open_requests<waiting> waiting_ GUARDED_BY(mutex_);
  std::map<std::string, std::uint64_t> sessions_ GUARDED_BY(mutex_);  // of other nodes, as last heard
  client_sessions served_ GUARDED_BY(mutex_);
  mutex handler_mutex_;
  handler handler_ GUARDED_BY(handler_mutex_);
};

}  // namespace crema::cluster
