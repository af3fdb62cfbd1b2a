#pragma once

#include <cstdint>

namespace crema::cluster {

/// Until when a leader answers reads without asking anybody: so long no other node can lead.
///
/// Problem: a leader may have been replaced without knowing, and asking a majority for each read costs all nodes work. Solution: nodes that
/// have just heard of a leader vote for nobody else within Raft's time-out of ten ticks, also if they are started again meanwhile. That is
/// 400 ms and more, as a thread that was late may make two ticks at once. A lease is shorter, so the clocks of two nodes may differ in
/// speed by more than half.
///
/// A hand-over lets another node lead at once, also one that was given up: its message may still be on its way. So its term has no lease
/// any more.
///
/// Pure. `now_ms` goes on while the machine sleeps.
class leader_lease {
 public:
  static constexpr std::int64_t length_ms = 250;

  /// A majority is asked which node leads in `term`, maybe again under the same number.
  void asked(std::uint64_t question, std::uint64_t term, std::int64_t now_ms) {
    if (question != asked_.number) asked_ = {question, term, now_ms};
  }
  void answered(std::uint64_t question) {
    if (question == asked_.number) proven_ = asked_;
  }
  void handed_over(std::uint64_t term) { handed_over_in_ = term; }
  /// Of the leader of `term`. 0: it has none.
  std::int64_t until_ms(std::uint64_t term) const {
    return proven_.term == term && handed_over_in_ != term ? proven_.at_ms + length_ms : 0;
  }

 private:
  struct question {
    std::uint64_t number = 0, term = 0;
    std::int64_t at_ms = 0;
  };
  question asked_, proven_;
  std::uint64_t handed_over_in_ = 0;
};

}  // namespace crema::cluster
