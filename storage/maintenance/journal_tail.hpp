// The records that a shard's copy lacks up to the common end of a backup: a file beside the data file.
// Format: docs/formats/README.md. Reasons: docs/adr/0110.
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "storage/journal/stored_journal.hpp"
#include "storage/store.hpp"

namespace crema::storage {

inline constexpr const char* tail_file_name = "tail";

class journal_tail {
 public:
  using block_map = std::map<std::string, std::string, std::less<>>;  ///< as in table::journal

  /// The records of `live` that follow `after` and begin before the sequence `end`. Throws storage_error: outdated (`live` has not
  /// reached `end`), corrupt (they do not follow).
  journal_tail(const snapshot& live, chain_end after, std::uint64_t end);
  /// Nothing: the shard's directory has none. Throws storage_error (format) if it is damaged, or does not continue `copy`.
  static std::optional<journal_tail> read(const std::filesystem::path& shard, const snapshot& copy);
  void write(const std::filesystem::path& shard) const;

  /// Of the file that was read.
  std::uint64_t file_checksum() const noexcept { return file_checksum_; }
  /// To read only: the copy with a journal that goes on through this tail. Its rows stay as they are.
  std::unique_ptr<store> appended_to(std::unique_ptr<store> copy) &&;

 private:
  journal_tail(chain_end after, std::uint64_t end) : end_(end), last_(after) {}
  template <class Reader>
  bool append_from(Reader records);

  std::uint64_t end_;
  chain_end last_;
  block_map blocks_;
  std::uint64_t file_checksum_ = 0;
};

/// Throws storage_error (format). `what`: "is missing".
[[noreturn]] void throw_bad_tail(const std::filesystem::path& shard, const std::string& what);

}  // namespace crema::storage
