// A node's replies to the requests of one kind that other nodes have sent. Used to deduplicate these requests.
//
// An idempotency key covers only what was carried out. Without this table, the second copy of a refused command could be carried out after
// its refusal. Source: Ongaro, "Consensus: Bridging Theory and Practice", section 6.3. Pure; the owner locks.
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
    std::optional<request_envelope> reply;  ///< to a duplicate; none: it is being handled, or its sender no longer waits for it
  };

  /// Also drops the replies that the sender no longer waits for.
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

  /// Keeps the reply for duplicates. A read is executed again instead, because its response may be large.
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

  /// No leader takes a keyed request of an earlier term, so its reply is not needed any more.
  void begin_term(std::uint64_t term) {
    for (auto& [id, s] : sessions_)
      std::erase_if(s.requests,
                    [term](const auto& r) { return r.second.latest.repeats == repetition::keyed && r.second.latest.term < term; });
  }

 private:
  struct known_request {
    request_origin latest;  // attempt
    std::optional<request_envelope> reply;
  };
  struct session {
    std::uint64_t oldest_open = 0;
    std::map<std::uint64_t, known_request> requests;  // by number
  };
  std::map<std::uint64_t, session> sessions_;
};

}  // namespace crema::actors
