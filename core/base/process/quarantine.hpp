// The quarantine lists the steps (step.hpp) that this process must not run again, because they crashed a process or did not return. Without
// it, one bad message would crash every node that retries the message. Each step checks the quarantine when it starts. Thread-safe.
//
// The entry for a crash is stored in a file, and is sent to the other nodes. The entry applies only to the build that crashed, so a
// corrected program runs the step again. The entry for a timeout is kept in memory only. Crashes, timeouts and exceptions also count
// against the client that sent the request (sender_quarantine.hpp).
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

/// Thrown instead of running a quarantined step. what() is the report of the step's crash or timeout: one sentence, then a stack trace.
struct quarantined : std::runtime_error {
  using std::runtime_error::runtime_error;
};

class quarantine {
 public:
  struct entry {
    std::uint64_t build = 0;  ///< build_id() of the program that failed
    std::uint64_t names = 0;  ///< a hash of the names of the step's context and message; see names_of()
    std::uint64_t identity = 0;
    std::string report;
    /// The client whose request caused the failure. `sender` and `age_ms` are set only if the step failed on this node.
    sender_id sender = {};
    std::int64_t age_ms = 0;
  };

  /// A lock-free test of whether the step might be quarantined. It returns false for almost every step. If it returns true, call check()
  /// for the exact result.
  static bool may_contain(const step_label& label) noexcept {
    return marks_[label.identity % marks_.size()].load(std::memory_order_relaxed) || sender_quarantine::may_block(label.sender);
  }
  /// Throws quarantined if the step must not run.
  static void check(const step_label& label);
  /// Quarantines a step. Does nothing if the entry is from another build of the program.
  static void add(entry e);
  /// Records that a step threw an exception. The step is not quarantined, but the exception counts against the client that sent the request
  /// (sender_quarantine.hpp).
  static void record_exception(const step_label& label);
  /// Records that a step has returned after its timeout. The step stays quarantined until `returned_max` other timed-out steps have
  /// returned after it.
  static void record_return(std::uint64_t names, std::uint64_t identity);
  static constexpr std::size_t returned_max = 64;

  /// Loads the crashes of earlier processes from this file, and makes the crash handler append to the file. Call this function once, before
  /// any step runs.
  static void open(const std::filesystem::path& file);
  /// The newest crashes that open() has loaded. The node sends them to the other nodes.
  static std::vector<entry> recent_crashes();

  // The following functions may be called in a signal handler.
  /// Appends the first line of an entry to the file. Returns the descriptor to which the caller writes the report, or -1 on failure.
  static int begin_entry(const step_label& label) noexcept;
  /// A hash of the step's context and message.
  static std::uint64_t names_of(const step_label& label) noexcept;
  /// A hash of the program's GNU build id, or 0 if the program has no build id.
  static std::uint64_t build_id() noexcept;

 private:
  static constinit inline std::array<std::atomic<bool>, 1024> marks_{};
};

}  // namespace crema::process
