// What a shard knows that was restored alone, while the others went on. In the table `meta`: docs/formats/tables.md.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include <crema/placement.hpp>
#include <crema/stored_id.hpp>
#include "storage/store.hpp"

namespace crema::storage {

/// The records from the sequence `first` on are lost, and the journal goes on at `resumes_at`. The caller commits.
void put_lost_records(transaction& tx, std::uint64_t first, std::uint64_t resumes_at);
/// Where the journal has last resumed; 0: it has lost nothing.
std::uint64_t end_of_lost_records(const snapshot& s);
/// Whether a reader of the journal that has come to this position has read any of them.
bool has_read_lost_records(const snapshot& s, std::uint64_t position);

/// Messages that another shard has delivered, and whose arrival is lost. They arrive again before any others.
struct lost_arrivals {
  shard_id from = 0;
  stored_id context{};
  std::string messages;  ///< encode_message() of each
};
/// They are read in the order of `number`. The caller commits.
void put_lost_arrivals(transaction& tx, std::uint64_t number, const lost_arrivals& arrivals);
/// Each with its key, to be erased when they are recorded. Throws decode_error.
std::vector<std::pair<std::string, lost_arrivals>> read_lost_arrivals(const snapshot& s);

}  // namespace crema::storage
