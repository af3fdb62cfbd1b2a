// A node's faults, and the questions that decide when one strikes. Start here.
//
// The few places where a fault can strike ask the board; while no fault is on it, a question costs one atomic load. Time comes in with
// each question and chance from the fault's own seed, so that a run in virtual time repeats exactly. Thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string_view>
#include <vector>

#include "actors/runtime/clock.hpp"
#include "actors/runtime/fault.hpp"

namespace crema::actors {

/// A fault has struck: what is to happen now.
struct strike {
  std::uint64_t fault = 0;
  fault_kind kind = fault_kind::slow;
  std::int64_t delay_ms = 0;
};

class fault_board {
 public:
  /// Told of each strike, on the thread that asked; `worth_a_line` at most once a second and fault.
  using observer = std::function<void(const fault& f, bool worth_a_line)>;
  void on_strike(observer tell);

  /// The fault's id. Kinds that are a state of the node (jump, zombie, kill) strike at once.
  std::uint64_t add(fault f, std::int64_t now_ms);
  bool remove(std::uint64_t id);
  std::size_t clear();
  /// Oldest first, with those that are over until they are removed (the newest hundred).
  std::vector<fault> all(std::int64_t now_ms);

  /// When the next fault's time passes; nothing where none has an end.
  std::optional<std::int64_t> next_end_ms() const;
  /// Lets go of what has ended by its time. Without it the answers are the same, but questions go on being asked.
  void expire(std::int64_t now_ms);

  /// Whether any question is worth asking.
  bool watching() const noexcept { return watched_.load(std::memory_order_relaxed) != 0; }
  /// Whether deliveries between contexts take the detour: a link has a fault, or something on the detour must not be overtaken.
  bool watching_links() const noexcept { return links_.load(std::memory_order_acquire) != 0; }
  /// While it lives, deliveries take the detour.
  std::shared_ptr<void> keep_watching_links();

  // ---- the questions: where several faults strike the same occasion, the one of the lowest rate does
  std::optional<strike> at_handler(std::uint16_t context, std::uint64_t id, std::int64_t now_ms);
  std::optional<strike> at_mailbox(std::uint16_t context, std::uint64_t id, std::int64_t now_ms);
  std::optional<strike> at_link(std::uint16_t from, std::uint16_t to, std::int64_t now_ms);
  std::optional<strike> at_child(std::string_view path, std::int64_t now_ms);
  std::optional<strike> at_projector(std::uint16_t context, std::int64_t now_ms);
  std::optional<strike> at_commit(std::int64_t now_ms);
  /// Whether what this fault began (a hanging handler, a stalled projector) goes on.
  bool lasts(std::uint64_t id, std::int64_t now_ms);
  std::int64_t clock_is_off_by_ms(std::int64_t now_ms);
  bool zombie(std::int64_t now_ms);

 private:
  struct entry {
    fault of;
    random_source chance;
    std::optional<std::int64_t> logged_ms = {};
  };
  using entries = std::vector<std::unique_ptr<entry>>;  // random_source does not move

  template <class Match>
  std::optional<strike> ask(std::int64_t now_ms, Match strikes_here);
  static bool hits(entry& e);
  void fire(entry& e, std::int64_t now_ms, std::unique_lock<std::mutex>& lock);
  void recount(std::int64_t now_ms);
  void watch(std::int32_t all, std::int32_t links) noexcept;

  mutable std::mutex mutex_;
  entries entries_;
  std::uint64_t last_id_ = 0;
  std::int32_t living_ = 0, living_links_ = 0;  // of entries_, as counted last
  observer tell_;
  std::atomic<std::int32_t> watched_{0}, links_{0};  // living faults, and what is on the detour
};

}  // namespace crema::actors
