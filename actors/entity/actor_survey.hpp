// What the partitions of a node report about their active aggregates. Each adds its part on its own thread, and the last one to drop the
// survey completes it.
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
  static constexpr std::size_t listed_max = 100;  ///< actors, and the messages of one

  struct actor {
    storage::lane where;
    std::uint64_t id = 0;
    std::string_view state;
    std::uint64_t unfinished = 0;
    std::uint32_t restarts = 0;
    std::int64_t step_began_us = 0;        ///< 0: no step is under way
    std::vector<mailbox::entry> messages;  ///< oldest first; only that one, unless the survey is of this aggregate

    /// The oldest message comes first, then the most restarts.
    bool is_worse_than(const actor& other) const noexcept {
      const auto rank = [](const actor& a) {
        return std::tuple(a.messages.empty() ? INT64_MAX : a.messages.front().sent_us, -std::int64_t{a.restarts}, a.where.context, a.id);
      };
      return rank(*this) < rank(other);
    }
  };
  /// Of one partition.
  struct part {
    std::uint16_t context = 0;
    std::vector<actor> worst = {};
    std::size_t active = 0;
    std::int64_t oldest_sent_us = INT64_MAX;  ///< also of messages that have no actor yet
  };

  /// `only`: the number of one aggregate; 0: all.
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
