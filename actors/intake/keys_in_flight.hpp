#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "core/base/process/mutex.hpp"
#include "core/ports/command_port.hpp"

namespace crema::actors {

inline rejection key_reused() {
  return rejection::invalid("Idempotency-Key", "This Idempotency-Key was used with another request; use a new key for a new request.");
}

/// The requests in flight, by idempotency key. A duplicate request waits for the response to the first request. A different request with
/// the same key also waits, because its rejection depends on the outcome of the first request. Thread-safe.
class keys_in_flight {
 public:
  /// Registers the key, and returns true. If the key is already in flight, queues `on_answer` and returns false.
  bool enter(const idempotency_key& key, response_handler& on_answer) {
    const lock_guard lock(mutex_);
    const auto [at, first] = in_flight_.try_emplace(key.key, waiting{key.fingerprint, {}});
    if (first) return true;
    if (at->second.fingerprint == key.fingerprint)
      at->second.also.push_back(std::move(on_answer));
    else
      at->second.also.push_back([respond_with = std::move(on_answer)](const command_response&) {
        respond_with({key_reused(), {}, false});
      });
    return false;
  }

  /// Registers the key, and returns true. If the key is already in flight, returns false and queues nothing.
  bool enter_alone(const idempotency_key& key) {
    const lock_guard lock(mutex_);
    return in_flight_.try_emplace(key.key, waiting{key.fingerprint, {}}).second;
  }

  /// Removes the key, and returns the handlers that were queued for it.
  std::vector<response_handler> leave(const idempotency_key& key) {
    const lock_guard lock(mutex_);
    const auto left = in_flight_.extract(key.key);
    return left ? std::move(left.mapped().also) : std::vector<response_handler>();
  }

  /// Combines the first caller and the callers of its duplicates into one caller, which counts as gone only when none of them is waiting.
  /// So a request is not abandoned if its client has retried on a new connection.
  std::shared_ptr<const caller> callers_of(const idempotency_key& key, std::shared_ptr<const caller> first) {
    return std::make_shared<all_callers>(*this, key, std::move(first));
  }

 private:
  struct all_callers final : caller {
    all_callers(keys_in_flight& k, const idempotency_key& of, std::shared_ptr<const caller> c) : keys(k), key(of), first(std::move(c)) {}
    bool has_disconnected() const override {
      if (!first->has_disconnected()) return false;
      const lock_guard lock(keys.mutex_);
      const auto at = keys.in_flight_.find(key.key);
      return at == keys.in_flight_.end() || at->second.also.empty();
    }
    keys_in_flight& keys;
    const idempotency_key key;
    const std::shared_ptr<const caller> first;
  };
  struct waiting {
    std::uint64_t fingerprint = 0;
    std::vector<response_handler> also;
  };
  mutex mutex_;
  std::map<std::array<std::uint8_t, 16>, waiting> in_flight_ GUARDED_BY(mutex_);
};

}  // namespace crema::actors
