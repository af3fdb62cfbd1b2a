// Questions to a node that has a replica of a shard, and its answers: bytes that change nothing, and so may be sent again.
//
// Thread-safe. Calls nobody while it holds its lock. Format: docs/formats/links.md.
#pragma once

#include <cstdint>
#include <functional>
#include <mutex>
#include <string>
#include <string_view>
#include <unordered_map>

#include "actors/runtime/clock.hpp"
#include "behaviors/core/result.hpp"

namespace crema::cluster {

class shard_calls {
 public:
  /// Called once, on any thread. Must not wait: it may be the one that brings all answers.
  using reply = std::function<void(result<std::string>)>;
  struct parts {
    const actors::clock& time;
    std::uint64_t seed = 0;                                                  ///< random
    std::string node;                                                        ///< this one
    std::function<std::string()> server;                                     ///< whom to ask now, perhaps this node; empty: nobody
    std::function<void(const std::string& node, std::string message)> send;  ///< what is lost is sent again
    /// Answers a question, or throws decode_error. Refused as `stopped`, it is asked again, of whoever is the server then.
    std::function<void(std::string_view question, reply)> serve;
  };
  /// For a fail-over, and the answer.
  static constexpr std::int64_t time_limit_ms = 3000;
  static constexpr std::int64_t again_after_ms = 1000;

  explicit shard_calls(parts p) : parts_(std::move(p)), numbers_(parts_.seed) {}

  void call(std::string question, reply done);
  /// Waits for the answer. Throws query_refused.
  std::string call(std::string question);

  /// From another node. Throws decode_error.
  void receive(const std::string& node, std::string_view message);
  /// Now and then: ends what is too late, and sends again what may be lost.
  void tick();
  /// Refuses all that wait, and all that come.
  void stop();

 private:
  struct waiting {
    std::string question;
    reply done;
    std::int64_t deadline_ms = 0, sent_ms = 0;
    std::string sent_to;  // empty: nobody has it
  };
  void pass_on(std::uint64_t number, const std::string& to, std::string_view question);
  void take(std::uint64_t number, result<std::string> answer);

  const parts parts_;
  std::mutex mutex_;
  std::uint64_t numbers_;  // begins at random: an answer to what this node asked in an earlier life is nobody's
  std::unordered_map<std::uint64_t, waiting> waiting_;
  bool stopped_ = false;
};

}  // namespace crema::cluster
