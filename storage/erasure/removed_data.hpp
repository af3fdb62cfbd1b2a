// Deletes the stored data of removed fields, types and contexts, as a part of each erasure (ADR 128).
//
// The declaration no longer says which of these data are personal, or whose they are. But nothing can read them again, because a removed
// name can never be reused. So an erasure deletes them for everybody.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <crema/declaration.hpp>
#include "storage/layout/layout.hpp"

namespace crema::storage {

/// Whether the system declares that a field, a type or a context was removed.
bool has_removals(const system_declaration& system);

/// One pass over a shard's journal and tables, in pieces. The shard is consistent after each piece, and aggregates may run meanwhile. No
/// state or index may be in the middle of a build.
class removed_data_sweep {
 public:
  explicit removed_data_sweep(const system_declaration& system) : system_(system) {}

  bool is_finished() const noexcept { return stage_ == stage::finished; }
  /// Returns the commit for the next piece, which must be durable before the next call. Returns nullopt if that piece would change the
  /// journal's last record; append another record, and call again. Throws storage_error or decode_error.
  std::optional<commit_item> next(const snapshot& now);

 private:
  enum class stage : std::uint8_t { journal, states, responses, keys, finished };

  std::optional<commit_item> sweep_journal(const snapshot& now);
  commit_item sweep_table(const snapshot& now, table which);
  std::optional<std::string> swept_entry(table which, std::string_view key, std::string_view entry) const;
  void end_stage();

  const system_declaration& system_;
  const type_catalog types_ = system_.catalog();
  stage stage_ = stage::journal;
  std::uint64_t next_sequence_ = 0;
  std::string next_key_;
};

}  // namespace crema::storage
