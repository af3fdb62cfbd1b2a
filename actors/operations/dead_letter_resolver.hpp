// Replays or drops single dead letters. Thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <set>

#include "actors/intake/request_intake.hpp"
#include "core/base/process/mutex.hpp"

namespace crema::actors {

class dead_letter_resolver {
 public:
  using done_handler = pending_operation::done_handler;

  dead_letter_resolver(services& shared, request_intake& requests) : shared_(shared), requests_(requests) {}

  std::optional<rejection> reject_replay(std::uint64_t id, const storage::dead_letter& letter) const;
  void resolve(std::uint64_t id, bool replay, done_handler done);

 private:
  bool lacks_receiver(const storage::dead_letter& letter) const;
  void remove(std::uint64_t id, const storage::dead_letter& letter, bool replay, done_handler done);

  services& shared_;
  request_intake& requests_;
  mutex mutex_;
  // The dead letters that have been replayed or dropped since the shard started. If two operators resolve the same dead letter at the same
  // moment, this set lets only one of them succeed.
  std::set<std::uint64_t> resolved_ GUARDED_BY(mutex_);
};

}  // namespace crema::actors
