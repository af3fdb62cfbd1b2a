// Batches of records that pass through the pipeline of an offline job. Each record is decoded once, using several cores, and is then read
// by every stage. See ADR 130.
#pragma once

#include <cstddef>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "storage/maintenance/maintenance.hpp"

namespace crema::storage {

struct batched_record {
  std::shared_ptr<journal_record> record;  ///< null if the record cannot be decoded; see `error`
  std::string body{};                      ///< the stored bytes; cleared when the record is changed
  shard_id shard = 0;
  std::uint16_t partition = 0;
  std::uint64_t sequence = 0;
  std::exception_ptr error{};

  /// Returns the decoded record, or rethrows `error` if decoding has failed.
  const std::shared_ptr<journal_record>& decoded() const {
    if (error) std::rethrow_exception(error);
    return record;
  }
};

using record_batch = std::vector<batched_record>;
inline constexpr std::size_t record_batch_size = 256;

/// Decodes records from `next` until it returns nullopt, and passes them to `handle` in order. Both run on the caller's thread, with `next`
/// a few batches ahead.
void decode_records(const type_catalog& types, const job_options& job, const std::function<std::optional<merged_log::entry>()>& next,
                    const std::function<void(const std::shared_ptr<record_batch>&)>& handle);

}  // namespace crema::storage
