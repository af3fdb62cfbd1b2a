// Forwards operator requests to other nodes, and serves the requests that they forward. Part of the clustered facade.
//
// A request for the leader waits until there is one, and is retried if it reached a former leader. A lost request is resent only if it is
// read-only. Otherwise the caller learns that the outcome is unknown.
//
// Thread-safe. Runs no callbacks under a lock, except the handler of answer_by().
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "actors/runtime/clock.hpp"
#include "cluster/facade/forwarded.hpp"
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
  explicit node_requests(parts p) : parts_(std::move(p)), waiting_(parts_.seed) {}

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
  /// Call periodically: expires overdue requests.
  void tick();

 private:
  struct waiting {
    node_request asked;
    node_responses done;
    std::int64_t deadline_ms = 0;
    bool for_leader = false;
    std::string sent_to;  // empty: nobody has it
  };
  void ask(waiting w);
  void pass_on(std::uint64_t number);
  void keep_unsent(std::uint64_t number);
  void answer(const std::string& node, std::uint64_t number, bool for_leader, node_request asked);
  void receive_response(const std::string& node, std::uint64_t number, node_response a);

  const parts parts_;
  std::atomic<bool> leader_wait_timed_out_ = false;
  std::mutex mutex_;
  open_requests<waiting> waiting_;
  std::mutex handler_mutex_;
  handler handler_;
};

}  // namespace crema::cluster
