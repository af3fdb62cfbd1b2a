// The steps that this process must not run again, because they crashed a process or did not return. Thread-safe.
//
// A crash is stored in a file, and is passed on to the other nodes. It applies only to the build that crashed, so a corrected program runs
// the step again. A timeout is kept in memory only. Both count against the sender, as exceptions do (sender_quarantine.hpp).
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <filesystem>
#include <stdexcept>
#include <string>
#include <vector>

#include "core/base/process/sender_quarantine.hpp"
#include "core/base/process/step_label.hpp"

namespace crema::process {

/// Thrown in place of running a step. what() is the report of its crash or timeout: one sentence, then a stack trace.
struct quarantined : std::runtime_error {
  using std::runtime_error::runtime_error;
};

class quarantine {
 public:
  struct entry {
    std::uint64_t build = 0;  ///< build_id() of the program that failed
    std::uint64_t names = 0;  ///< names_of() the step
    std::uint64_t identity = 0;
    std::string report;
    sender_id sender = {};  ///< only of a step that has failed on this node, like its age
    std::int64_t age_ms = 0;
  };

  /// False for almost every step, without a lock.
  static bool may_contain(const step_label& label) noexcept {
    return marks_[label.identity % marks_.size()].load(std::memory_order_relaxed) || sender_quarantine::may_bar(label.sender);
  }
  /// Throws quarantined if the step must not run.
  static void check(const step_label& label);
  /// Ignores an entry of another build.
  static void add(entry e);
  /// Counts against the step's sender. The step itself may run again.
  static void note_exception(const step_label& label);
  /// A step that had timed out has returned. It is forgotten once `returned_max` others have returned, too.
  static void note_return(std::uint64_t names, std::uint64_t identity);
  static constexpr std::size_t returned_max = 64;

  /// Adds the crashes of earlier runs from this file, and has the crash handler append to it. Call it once, before any step runs.
  static void open(const std::filesystem::path& file);
  /// The newest crashes of earlier runs, for the other nodes.
  static std::vector<entry> recent_crashes();

  // These may be called in a signal handler.
  /// Appends the head of an entry to the file, and returns the descriptor for its report, or -1.
  static int begin_entry(const step_label& label) noexcept;
  static std::uint64_t names_of(const step_label& label) noexcept;
  /// From the program's GNU build id; 0 if it has none.
  static std::uint64_t build_id() noexcept;

 private:
  static constinit inline std::array<std::atomic<bool>, 1024> marks_{};
};

}  // namespace crema::process
