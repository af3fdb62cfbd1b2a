// Chooses the order of a run's events, from a seed.
//
// The events of one *lane*, such as a mailbox or a disk, keep their order. A lane draws a speed whenever it gets work. The speeds are far
// apart, because most faults need one event to be very late, which a uniform choice would almost never produce.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <random>
#include <vector>

#include <crema/placement.hpp>

namespace crema::kernel::rig {

struct lane {
  enum class kind : std::uint8_t { mailbox, disk, link, own } is = kind::own;  ///< an event of the kind `own` shares no lane
  shard_id shard = 0;
  std::uint64_t number = 0;
  friend bool operator==(const lane&, const lane&) = default;
};

class schedule {
 public:
  using event = std::function<void()>;

  explicit schedule(std::uint64_t seed) : random_(seed) {}

  std::uint64_t below(std::uint64_t limit) { return random_() % limit; }
  bool one_in(std::uint64_t n) { return below(n) == 0; }

  void post(lane in, event e);
  /// Returns false if there is no event.
  bool run_one();
  /// Drops the events of the shard's mailboxes and disk. Messages in the network stay.
  void drop_work_of(shard_id shard);

 private:
  struct busy_lane {
    lane name;
    std::uint64_t speed = 0;
    std::list<event> events = {};
  };

  std::mt19937_64 random_;
  std::vector<busy_lane> lanes_;
};

}  // namespace crema::kernel::rig
