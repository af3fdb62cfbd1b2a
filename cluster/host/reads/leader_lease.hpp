#pragma once

#include <cstdint>

namespace crema::cluster {

/// The read lease: the period in which no other node can be leader, so that the leader can serve reads locally.
///
/// A leader may have been replaced without knowing, but asking a majority for each read is expensive. A node that has just heard from a
/// leader votes for no other within Raft's timeout of ten ticks, even across a restart. That is at least 400 ms, since a delayed thread may
/// run two ticks at once. The lease is shorter, so it tolerates clock rates that differ by more than half.
///
/// A leadership transfer lets another node lead immediately. So does an aborted one, whose message may still be in flight. Either disables
/// the lease for the rest of the term.
///
/// Pure. `now_ms` must advance while the machine is suspended.
class leader_lease {
 public:
  static constexpr std::int64_t length_ms = 250;

  /// Records a request to a majority to confirm the leader of `term`. A retry may use the same number.
  void asked(std::uint64_t question, std::uint64_t term, std::int64_t now_ms) {
    if (question != asked_.number) asked_ = {question, term, now_ms};
  }
  void answered(std::uint64_t question) {
    if (question == asked_.number) proven_ = asked_;
  }
  void handed_over(std::uint64_t term) { handed_over_in_ = term; }
  /// The end of the lease in `term`; 0 if there is none.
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
