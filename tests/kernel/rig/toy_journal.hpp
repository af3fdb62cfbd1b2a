// The journal of one shard. It is all that survives a failover, and only as far as it is durable.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "storage/layout/record.hpp"

namespace crema::kernel::rig {

struct toy_record {
  enum class kind : std::uint8_t { barrier, step, intent, commit_decision, response } is = kind::barrier;
  std::uint64_t aggregate = 0;
  std::string label = {};
  storage::transaction_id transaction = {};  ///< of an intent or a commit decision
  std::uint64_t shards = 0;                  ///< of a commit decision
  std::uint64_t consumes = 0;                ///< the sequence of the intent or commit decision that this record ends
  std::size_t client = 0;                    ///< a response is stored, like that of an idempotency key
  std::string response = {};
};

struct toy_journal {
  std::vector<toy_record> records{1};  ///< by sequence
  std::uint64_t durable = 1;           ///< the first sequence that is not durable

  std::uint64_t append(toy_record r) {
    records.push_back(std::move(r));
    return records.size() - 1;
  }
};

}  // namespace crema::kernel::rig
