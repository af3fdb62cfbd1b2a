// Collects what the partitions of a shard report about their active aggregates, for `crema actors`. Each partition supervisor adds its part
// on its own thread. The survey is complete, and calls its callback, when the last reference to it is dropped.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "actors/entity/mailbox.hpp"
#include "core/base/process/mutex.hpp"

namespace crema::actors {

class actor_survey {
 public:
  /// The maximum number of actors that are listed, and of messages that are listed for one actor.
  static constexpr std::size_t listed_max = 100;

  struct actor {
    storage::outbox_queue where;
    std::uint64_t id = 0;
    std::string_view state;
    std::uint64_t unfinished = 0;
    std::uint32_t restarts = 0;
    std::int64_t step_began_us = 0;  ///< when the current step began; 0 if no step is running
    /// The unfinished messages, oldest first. Only the oldest message is listed, unless the survey is about this one aggregate.
    std::vector<mailbox::entry> messages;

    /// The order of the report: the actor with the oldest message comes first, and among equals the actor with the most restarts.
    bool is_worse_than(const actor& other) const noexcept {
      const auto rank = [](const actor& a) {
        return std::tuple(a.messages.empty() ? INT64_MAX : a.messages.front().sent_us, -std::int64_t{a.restarts}, a.where.context, a.id);
      };
      return rank(*this) < rank(other);
    }
  };
  /// The report of one partition.
  struct part {
    std::uint16_t context = 0;
    std::vector<actor> worst = {};
    std::size_t active = 0;
    /// When the oldest unfinished message was sent. This includes messages that have not been passed to an actor yet.
    std::int64_t oldest_sent_us = INT64_MAX;
  };

  /// `only` is the id of the one aggregate to report on, or 0 to report on all aggregates.
  actor_survey(std::uint64_t only, std::function<void(std::vector<part>)> done) : only_(only), done_(std::move(done)) {}
  ~actor_survey() { done_(std::move(parts_)); }
  actor_survey(const actor_survey&) = delete;
  actor_survey& operator=(const actor_survey&) = delete;

  std::uint64_t only() const noexcept { return only_; }
  void add(part p) {
    const lock_guard lock(mutex_);
    parts_.push_back(std::move(p));
  }
  static void keep_worst(std::vector<actor>& all) {
    const auto end = all.begin() + static_cast<std::ptrdiff_t>(std::min(all.size(), listed_max));
    std::partial_sort(all.begin(), end, all.end(), std::mem_fn(&actor::is_worse_than));
    all.erase(end, all.end());
  }

 private:
  const std::uint64_t only_;
  const std::function<void(std::vector<part>)> done_;
  mutex mutex_;
  std::vector<part> parts_ GUARDED_BY(mutex_);
};

}  // namespace crema::actors
