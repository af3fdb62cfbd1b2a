// A tamper-evident log of management actions and denied requests.
//
// Each line includes the digest of the previous line. So changing, removing or inserting a line changes all later digests, and a copy of
// the last digest, stored elsewhere, authenticates the whole file. The format is FROZEN: docs/internals/formats/audit.md.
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
  std::string_view requester;  ///< the client's name; empty if it is unknown
  std::string_view from, method, target;
  unsigned status = 0;  ///< the HTTP status of the response
  std::string_view trace_id;
};

class audit_log {
 public:
  /// Opens the file for appending. Any client can cause rejected requests, so these could fill the disk. A rejected request is therefore
  /// logged only if `has_room` returns true for it. Throws std::runtime_error.
  audit_log(const std::filesystem::path& file, std::function<bool(const audit_entry&)> has_room);
  ~audit_log();
  audit_log(const audit_log&) = delete;
  audit_log& operator=(const audit_log&) = delete;

  /// Appends a line. Returns false if the write failed. If rejected requests were omitted before, the line includes their number.
  /// Thread-safe; does not sync the file.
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
  std::string last;  ///< digest of the last line
  /// The number of the first line that lacks the digest of its previous line; 0 if all lines are intact.
  std::uint64_t first_invalid_line = 0;
  bool found = false;  ///< whether some line has the digest that was passed to verify_audit_log()
};
/// Checks the digests of all lines, and searches for the digest `noted`, which an earlier check has reported. Throws std::runtime_error if
/// the file cannot be read.
audit_report verify_audit_log(const std::filesystem::path& file, const std::string& noted);

}  // namespace crema::identity
