// A tamper-evident log of management actions and denied requests.
//
// Each line includes the digest of the previous line. So changing, removing or inserting a line changes all later ones, and the last
// digest, stored elsewhere, authenticates the whole file. FROZEN: docs/formats/audit.md.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <string>
#include <string_view>

#include "core/base/process/mutex.hpp"

namespace crema::identity {

struct audit_entry {
  std::int64_t at_ms = 0;
  std::string_view requester;  ///< as far as it is known
  std::string_view from, method, target;
  unsigned status = 0;  ///< what was answered
  std::string_view trace_id;
};

class audit_log {
 public:
  /// Opens the file for appending. Anyone can cause refusals, so `has_room` is asked for each. Throws std::runtime_error.
  audit_log(const std::filesystem::path& file, std::function<bool(const audit_entry&)> has_room);
  ~audit_log();
  audit_log(const audit_log&) = delete;
  audit_log& operator=(const audit_log&) = delete;

  /// Returns false if the write failed. The next line counts the omitted refusals. Thread-safe; does not wait for the disk.
  bool note(const audit_entry& entry);

 private:
  const std::function<bool(const audit_entry&)> has_room_;
  mutex mutex_;
  int file_ GUARDED_BY(mutex_) = -1;
  std::string previous_ GUARDED_BY(mutex_);  // digest of the last line
  std::int64_t end_ GUARDED_BY(mutex_) = 0;
  std::uint64_t omitted_ GUARDED_BY(mutex_) = 0;
};

struct audit_report {
  std::uint64_t lines = 0;
  std::string last;              ///< digest of the last line
  std::uint64_t wrong_line = 0;  ///< the first one that does not follow from the one before it; 0: there is none
  bool found = false;            ///< `noted` is the digest of one of them
};
/// Throws std::runtime_error where it cannot be read.
audit_report verify_audit_log(const std::filesystem::path& file, const std::string& noted);

}  // namespace crema::identity
