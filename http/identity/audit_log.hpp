// Who managed the node, and who was refused: a file that tells when somebody has changed it.
//
// Each line has the digest of the one before it. So nobody changes, removes or adds a line without changing all that follow, and the last
// digest, noted elsewhere, vouches for the whole. FROZEN: docs/formats/audit.md.
#pragma once

#include <cstdint>
#include <filesystem>
#include <mutex>
#include <string>
#include <string_view>

namespace crema::identity {

struct audit_entry {
  std::int64_t at_ms = 0;
  std::string_view who;  ///< as far as it is known
  std::string_view from, method, target;
  unsigned status = 0;  ///< what was answered
  std::string_view trace_id;
};

class audit_log {
 public:
  /// Goes on behind what is there. Throws std::runtime_error where it cannot.
  explicit audit_log(const std::filesystem::path& file);
  ~audit_log();
  audit_log(const audit_log&) = delete;
  audit_log& operator=(const audit_log&) = delete;

  /// False: it could not be written. Of refusals, which anybody can cause, only the first 60 of each minute are noted; the next line says
  /// how many are missing. Any thread; waits for no disk.
  bool note(const audit_entry& entry);

 private:
  std::mutex mutex_;
  int file_ = -1;
  std::string previous_;  // digest of the last line
  std::int64_t end_ = 0;
  std::int64_t minute_ = 0;
  std::uint32_t refusals_ = 0;  // in this minute
  std::uint64_t omitted_ = 0;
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
