#pragma once

#include <cstdint>

namespace crema::cluster {

/// The read lease: the period in which no other node can be leader, so that the leader can serve reads locally.
///
/// A leader may have been replaced without knowing it, but asking a majority before each read is expensive. The lease avoids that. A node
/// that has just received a message from a leader votes for no other node within Raft's election timeout of ten ticks, even if it restarts.
/// Ten ticks last at least 400 ms, allowing for a delayed thread that runs two ticks at once. The lease lasts only 250 ms, so it stays safe
/// even if the clock rates of two nodes differ by half.
///
/// A leadership transfer lets another node lead immediately, without that timeout. Even an aborted transfer can do so, because its message
/// may still be in flight. So any transfer disables the lease for the rest of the term.
///
/// This class does no I/O and reads no clock. The caller's `now_ms` must keep advancing while the machine is suspended.
class leader_lease {
 public:
  static constexpr std::int64_t length_ms = 250;

  /// Records that the leader of `term` has asked a majority to confirm its leadership. A retry may use the same `request_id`.
  void asked(std::uint64_t request_id, std::uint64_t term, std::int64_t now_ms) {
    if (request_id != asked_.number) asked_ = {request_id, term, now_ms};
  }
  /// Records that a majority has confirmed the request. The lease counts from the time at which the request was first sent.
  void answered(std::uint64_t request_id) {
    if (request_id == asked_.number) proven_ = asked_;
  }
  /// Records that a leadership transfer has begun in `term`.
  void handed_over(std::uint64_t term) { handed_over_in_ = term; }
  /// The end of the lease in `term`; 0 if there is none.
  std::int64_t until_ms(std::uint64_t term) const {
    return proven_.term == term && handed_over_in_ != term ? proven_.at_ms + length_ms : 0;
  }

 private:
  struct confirmation {
    std::uint64_t number = 0, term = 0;
    std::int64_t at_ms = 0;
  };
  confirmation asked_, proven_;
  std::uint64_t handed_over_in_ = 0;
};

}  // namespace crema::cluster
