// Where several nodes serve a system, only the one that leads knows its actors. So what operators ask about them goes there, from whichever
// node they asked, and is answered there as if it had come over HTTP.
#pragma once

#include <functional>
#include <nlohmann/json_fwd.hpp>
#include <string>

#include "behaviors/core/front_door.hpp"
#include "http/handlers/action.hpp"

namespace crema::http {

class router;

/// Whether another node has to answer; a request that came from one is answered here, or refused.
inline bool is_answered_elsewhere(const front_door& door, const request& r) {
  const auto* const others = door.others();
  return others != nullptr && !r.from_node && others->lead();
}
/// The leader's answer. `base`: what links in it begin with.
operation_plan ask_leader(front_door& door, const request& r, std::string base);

/// Where the data are in several shards: what all their leaders say, added up. The first refusal, where there is one.
operation_plan ask_each_shard(front_door& door, const request& r, const std::string& base);

/// The spans of all nodes: a request's own is where it was sent, those of the actors are where they run.
operation_plan ask_all_for_spans(front_door& door, const request& r, std::string trace_id);
/// `found`: as front_door::traces has it.
response show_spans(const nlohmann::json& found, const request& r);

/// What another node asks. On a thread that may wait.
void answer_node(const router& routes, const node_request& asked, const std::function<void(node_answer)>& done);

}  // namespace crema::http
