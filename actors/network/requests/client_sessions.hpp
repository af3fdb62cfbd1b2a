// Deduplicates the requests of one kind that other nodes send to this node, by remembering this node's replies.
//
// An idempotency key is not enough for that, because a key is stored only with a command that was executed. Without this table, a second
// copy of a rejected command could be executed after the client has seen the rejection. Source: Ongaro, "Consensus: Bridging Theory and
// Practice", section 6.3.
//
// The class does no I/O, and is not thread-safe: its owner, the shard_route, holds a lock.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "actors/network/requests/request_envelope.hpp"

namespace crema::actors {

class client_sessions {
 public:
  struct arrival {
    bool is_new = false;
    /// The stored reply, if the request is a duplicate. A duplicate has no reply if the request is still being handled, or if its sender no
    /// longer waits for it.
    std::optional<request_envelope> reply;
  };

  /// Registers an arriving request, and returns whether it is new. Also drops the stored replies that the sender no longer waits for.
  arrival receive(const request_origin& request) {
    auto& s = sessions_[request.session];
    s.oldest_open = std::max(s.oldest_open, request.oldest_open);
    s.requests.erase(s.requests.begin(), s.requests.lower_bound(s.oldest_open));
    if (request.number < s.oldest_open) return {};
    auto& known = s.requests[request.number];
    if (request.attempt < known.latest.attempt) return {};
    if (request.attempt == known.latest.attempt) return {false, known.reply};
    known = {request, std::nullopt};
    return {true, std::nullopt};
  }

  /// Stores the reply, so that duplicates of the request get it too. The reply to a read is not stored, because it may be large; a
  /// duplicate of a read is executed again.
  void complete(const request_envelope& reply) {
    const auto s = sessions_.find(reply.header.session);
    if (s == sessions_.end()) return;
    const auto known = s->second.requests.find(reply.header.number);
    if (known == s->second.requests.end() || known->second.latest.attempt != reply.header.attempt) return;
    if (changes_state(reply.header.repeats))
      known->second.reply = reply;
    else
      s->second.requests.erase(known);
  }

  /// The requests that are being handled.
  std::vector<request_origin> unanswered() const {
    std::vector<request_origin> all;
    for (const auto& [id, s] : sessions_)
      for (const auto& [number, known] : s.requests)
        if (!known.reply) all.push_back(known.latest);
    return all;
  }

  /// Call this when a new Raft term begins. Forgets the requests of earlier terms that rely on an idempotency key (repetition::keyed). No
  /// leader accepts a request of an earlier term, so their stored replies are no longer needed.
  void begin_term(std::uint64_t term) {
    for (auto& [id, s] : sessions_)
      std::erase_if(s.requests,
                    [term](const auto& r) { return r.second.latest.repeats == repetition::keyed && r.second.latest.term < term; });
  }

 private:
  struct known_request {
    request_origin latest;  // the latest attempt of the request
    std::optional<request_envelope> reply;
  };
  struct session {
    std::uint64_t oldest_open = 0;
    std::map<std::uint64_t, known_request> requests;  // by the request's number
  };
  std::map<std::uint64_t, session> sessions_;
};

}  // namespace crema::actors
