// What the drills know about one example system. The source is definitions.json.
#pragma once

#include <chrono>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

namespace crema::drill {

using nlohmann::json;

struct definition {
  /// `name` is one of defined_systems().
  explicit definition(const std::string& name);

  std::string system;
  std::vector<std::string> contexts;  ///< all but external services
  std::string orders;                 ///< the collection to which customers post
  std::string shard_key;              ///< the field of an order that selects its shard; empty if a row of `needs` selects it
  json needs;                         ///< [{collection, as, body}]: rows that an order refers to, each by the field `as`
  /// If an order calls no other context synchronously: the collection of the row that results from it, and a status change that does.
  std::string follow_up, follow_up_status;
  std::string partner;          ///< the context that is called synchronously
  std::string stopped_partner;  ///< the same, or a context that it calls, if the original stopped that one
  std::string later;            ///< a context that receives a durable message for each order

  std::string root;  ///< the context of the orders

  /// A request that changes an aggregate which an open item may fence.
  struct command {
    std::string context, collection, method;
    json body;
  } change;

  struct overload {
    std::string config;          ///< a file in config/
    json settings;               ///< of the one context in that file
    std::vector<int> customers;  ///< one measurement for each
    std::chrono::milliseconds pause_max{};
    std::string original_load;  ///< the command of the original's authors; empty: unknown
    bool times_out = false;     ///< so many calls take longer than the timeout that the partner is not healthy
  } breaker;

  json original;  ///< {drill: [{label, percent, perSecond, meanMs}]}: the reported results; only `label` is required
};

std::vector<std::string> defined_systems();

}  // namespace crema::drill
