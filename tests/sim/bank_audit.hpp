// Judges the data of examples/bank after losses, by what its HTTP API shows and what its clients know. Pure.
//
// - Each transfer is whole or absent. Otherwise an open item of that transfer names each account whose postings differ from it.
// - No Idempotency-Key has moved money under two transfers, unless the operator had settled the first one.
// - An account that has lost a posting has taken no other since.
// - An acknowledged transfer is there, unless it was lost with a disk. A request that was always rejected has moved nothing.
// - Each balance is the sum of its account's events, and is not negative.
#pragma once

#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "testkit/sim/violations.hpp"

namespace crema::sim {

/// The bank while no transfer is under way.
struct bank_data {
  std::vector<nlohmann::json> events;            ///< GET /events
  std::map<std::string, std::int64_t> balances;  ///< GET /accounts, by owner
  nlohmann::json open_items;                     ///< GET /actuator/losses

  /// The owners of the accounts that an open item names.
  std::set<std::string> fenced_owners() const;
};

/// What a client knows of all attempts under one Idempotency-Key.
struct key_outcome {
  std::optional<std::uint64_t> transfer = {};  ///< acknowledged, and no lost disk can have taken it
  int attempts_not_rejected = 0;               ///< also those without an answer
  bool follows_loss_of_accounts = false;       ///< it was first sent after the last loss, which was one of `account`
};

/// A transfer has no field for its key. So each key, from 1 on, has an amount of its own, which still names it with the fee of 1 added.
inline std::int64_t amount_of_key(std::size_t key) { return 2 * static_cast<std::int64_t>(key); }

class bank_audit {
 public:
  void check(const bank_data& data, const std::map<std::size_t, key_outcome>& keys, violations& found) const;
  /// For losses after which `account` has no half transfer at all, not even a fenced one.
  void check_total(const bank_data& data, violations& found) const;
  /// The operator writes off all open items of `data`. Later checks accept its differences.
  void write_off(const bank_data& data);

 private:
  std::map<std::pair<std::uint64_t, std::string>, std::int64_t> accepted_;  // by transfer and owner
  std::set<std::string> settled_;                                           // the ids of items
};

}  // namespace crema::sim
