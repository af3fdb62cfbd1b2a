// What the drills (failure and load experiments) know about one example system. The source is definitions.json.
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
  std::vector<std::string> contexts;  ///< all contexts except external services
  std::string orders;                 ///< the collection to which customers post
  /// The field of an order that selects the order's shard. Empty if the shard is selected by a row to which the order refers (see `needs`).
  std::string shard_key;
  /// The rows that must exist before an order is placed, as [{collection, as, body}]. `as` is the name of the order's field that refers to
  /// the row.
  json needs;
  /// `follow_up` and `follow_up_status` are set only if an order calls no other context synchronously. The drill then needs a second
  /// request to cause a synchronous call: it waits for the row that the order creates in the collection `follow_up`, and changes the row's
  /// status to `follow_up_status`.
  std::string follow_up, follow_up_status;
  std::string participant;  ///< the context that is called synchronously
  /// The context whose process the drill `down` kills. This is normally `participant`.
  ///
  /// The drill repeats an experiment of the project that the example system reimplements. If that experiment stopped a service that
  /// `participant` calls, this member names the context of the called service instead.
  std::string stopped_participant;
  std::string async_receiver;  ///< a context that receives a durable message for each order

  std::string coordinator;  ///< the context of the orders

  /// A request that changes an aggregate. The drill `disk-loss` sends it to check that an aggregate affected by the data loss rejects
  /// commands (is fenced).
  struct command {
    std::string context, collection, method;
    json body;
  } change;

  struct overload {
    std::string config;          ///< a file in config/
    json settings;               ///< the settings of the only context in that file
    std::vector<int> customers;  ///< the numbers of customers; each gets its own measurement
    std::chrono::milliseconds pause_max{};
    std::string original_load;  ///< the load command used by the authors of the reimplemented project; empty if it is unknown
    bool times_out = false;     ///< true if so many calls exceed the timeout that the circuit opens
  } breaker;

  /// The results that were published for the project that this example reimplements, as {drill: [{label, percent, perSecond, meanMs}]}.
  /// Only `label` is required.
  json original;
};

std::vector<std::string> defined_systems();

}  // namespace crema::drill
