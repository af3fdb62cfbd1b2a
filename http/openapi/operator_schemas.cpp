// What operators' paths answer, in the OpenAPI document. The console's types are made of it, so it names every field.
#include "base/telemetry/history.hpp"
#include "http/openapi/openapi_parts.hpp"
#include "http/openapi/shapes.hpp"

namespace crema::http::openapi {

namespace {

const json up = one_of({"UP", "DOWN"});

json causal_step_schema() {
  return object({{"aggregate", text},
                 {"cause", one_of({"request", "ask", "message", "timer", "undo", "notification", "replay"})},
                 {"state", one_of({"recorded", "waiting", "dead", "dropped", "unknown"})},
                 {"steps", list_of(schema_ref("causalStep"))}},
                {{"message", text},
                 {"events", list_of(text)},
                 {"queuedMs", decimal},
                 {"handledMs", decimal},
                 {"committedMs", decimal},
                 {"dueAt", text},
                 {"sequence", number},
                 {"version", number},
                 {"causation", number},
                 {"traceId", text},
                 {"spanId", text},
                 {"compensating", yes_or_no},
                 {"undone", yes_or_no},
                 {"failedTries", number},
                 {"notes", list_of(text)},
                 {"deadLetter", object({{"id", number}, {"attempts", number}})}});
}

// Which components there are depends on the node: one that follows in a cluster has no actors.
json health_schema() {
  const auto component = [](json more, json optional = json::object()) {
    more["status"] = up;
    return object(std::move(more), std::move(optional));
  };
  const json components = object(
      json::object(),
      {{"journal", component({{"queue", number}})},
       {"storage", component({{"bytesUsed", number},
                              {"bytesLimit", number},
                              {"bytesInMemory", number},
                              {"slowsCommits", yes_or_no},
                              {"damagedValues", number}},
                             {{"shortOf", one_of({"disk", "mapBytesMax"})}})},
       {"recovery", component({{"chainsToSettle", number}})},
       {"undos", component({{"failing", number}})},
       {"outbox", component({{"full", list_of(text)}, {"limit", number}})},
       {"notifications", component({{"failingReceivers", number}, {"waitingForThem", number}})},
       {"clock", component({{"jumps", number}},
                           {{"lastJump", object({{"at", text}, {"byMs", number}})}, {"machineOffMs", number}, {"recordsAheadMs", number}})},
       {"viewCopy", component({{"connected", yes_or_no}}, {{"behind", number}})},
       {"contexts", component({{"details", map_of(one_of({"UP", "STOPPED"}))}})},
       {"security", component({{"insecure", yes_or_no}})},
       {"cluster", schema_ref("cluster")}});
  return object({{"status", up}, {"groups", list_of(text)}, {"components", components}});
}

json supervision_schemas() {
  const json strategy = {{"strategy", one_of({"one_for_one"})}, {"intensity", number}, {"periodMs", number}, {"restartsInPeriod", number}};
  json root = {{"name", text}, {"children", list_of(schema_ref("supervised"))}};
  root.update(strategy);
  json of_some = {{"backoffMs", number},
                  {"lastFailure", text},
                  {"children", list_of(schema_ref("supervised"))},
                  {"undos", list_of(schema_ref("failingUndo"))},
                  {"running", yes_or_no},
                  {"awake", number},
                  {"mailbox", number},
                  {"entityAndChildRestarts", number}};
  of_some.update(strategy);
  const json undo =
      object({{"aggregate", text}, {"undo", text}, {"tries", number}, {"lastError", text}}, {{"nextTryInMs", number}, {"since", text}});
  return {{"supervisionTree", object(root)},
          {"supervised", object({{"name", text},
                                 {"state", one_of({"running", "restarting", "stopped"})},
                                 {"restarts", number},
                                 {"lifetime", one_of({"permanent"})}},
                                of_some)},
          {"failingUndo", undo}};
}

json circuit_breaker_schema() {
  return object({{"state", one_of({"CLOSED", "OPEN", "HALF_OPEN"})},
                 {"inFlight", number},
                 {"queued", number},
                 {"window", object({{"calls", number}, {"failed", number}, {"slow", number}})},
                 {"total", object({{"passed", number}, {"refused", number}, {"timedOut", number}, {"failed", number}})},
                 {"limits", object({{"maxConcurrent", number},
                                    {"maxQueued", number},
                                    {"callTimeoutMs", number},
                                    {"failureRatePercent", number},
                                    {"openMs", number}})}},
                {{"opened", object({{"at", text}, {"calls", number}, {"failed", number}, {"slow", number}}, {{"lastError", text}})}});
}

json span_schema() {
  return object({{"traceId", text},
                 {"spanId", text},
                 {"kind", one_of({"request", "wait", "handle", "ask", "commit", "view", "notify", "mark"})},
                 {"name", text},
                 {"startUs", number},
                 {"durationUs", number},
                 {"failed", yes_or_no}},
                {{"parentSpanId", text}, {"aggregate", text}, {"note", text}, {"node", text}});
}

// Pending steps and durable messages: why each is still there.
json waiting_schemas() {
  const json failing = {{"tries", number}, {"lastError", text}, {"nextTryInMs", number}};
  json of_hold = {{"asker", text}, {"undo", text}}, of_message = {{"dueAt", text}, {"since", text}};
  of_hold.update(failing);
  of_message.update(failing);
  const json hold_state = one_of({"failing", "context stopped", "on its way", "asker under way"}),
             message_state = one_of({"failing", "context stopped", "behind another", "on its way", "not due"});
  return {{"hold", object({{"aggregate", text}, {"state", hold_state}, {"since", text}}, of_hold)},
          {"holds", object({{"holds", list_of(schema_ref("hold"))}, {"more", number}})},
          {"waitingMessage", object({{"from", text}, {"to", text}, {"message", text}, {"state", message_state}}, of_message)},
          {"outbox", object({{"messages", list_of(schema_ref("waitingMessage"))}, {"more", number}})}};
}

json cluster_schemas() {
  const json member = object(
      {{"node", text}, {"address", text}, {"role", one_of({"leader", "follower", "learner", "removed", "none"})}, {"drained", yes_or_no}},
      {{"link", up},
       {"linkSinceMs", number},
       {"roundTripUs", number},
       {"lastError", text},
       {"version", text},
       {"upMs", number},
       {"load", decimal},
       {"diskFreeBytes", number},
       {"behind", number},
       {"leads", list_of(number)},
       {"replicas", list_of(number)}});
  const json of_each = {{"status", up},
                        {"cluster", text},
                        {"node", text},
                        {"leader", text},
                        {"term", number},
                        {"committed", number},
                        {"applied", number},
                        {"problems", list_of(text)},
                        {"nodes", list_of(schema_ref("clusterNode"))}};
  return {{"clusterNode", member},
          {"clusterShard", object(of_each)},
          {"cluster", object(of_each, {{"shards", list_of(schema_ref("clusterShard"))}})}};
}

json context_schema() {
  return object({{"name", text},
                 {"state", one_of({"running", "starting", "stopped"})},
                 {"awake", number},
                 {"outbox", number},
                 {"mailbox", number},
                 {"restarts", number},
                 {"deadLetters", number}});
}

json dead_letter_schema() {
  return object({{"id", number},
                 {"context", text},
                 {"aggregate", number},
                 {"kind", one_of({"message", "request", "ask"})},
                 {"message", text},
                 {"fields", {{"type", "object"}}},
                 {"state", one_of({"replayable", "given up"})},
                 {"error", text},
                 {"attempts", number},
                 {"at", text},
                 {"traceId", text}},
                {{"reason", text}});
}

json fault_schemas() {
  json fields = {{"note", text}, {"rate", decimal}, {"target", text}, {"kind", text}};
  for (const auto* name : {"count", "durationMs", "delayMinMs", "delayMaxMs", "byMs", "seed"}) fields[name] = number;
  auto wanted = object({{"target", text}, {"kind", text}}, fields);
  wanted["examples"] = json::array({{{"target", "nobody"}, {"kind", "slow"}, {"count", 1}}});
  return {
      {"wantedFault", wanted},
      {"fault", object({{"id", number}, {"state", one_of({"on", "over"})}, {"fired", number}, {"target", text}, {"kind", text}}, fields)}};
}

json history_schema() {
  const char* const meanings[] = {"Answered requests of customers a second; event streams do not count.",
                                  "Those of them that were answered with 5xx, a second.",
                                  "Half of these requests were answered within so many milliseconds.",
                                  "99 of 100 were.",
                                  "What a commit took on average.",
                                  "Events a second.",
                                  "Messages and records that wait.",
                                  "Active aggregates.",
                                  "Restarts a second.",
                                  "New dead letters a second.",
                                  "Memory of the process, in 1,000,000 bytes.",
                                  "Processor time of the process; 100 is one core."};
  static_assert(std::size(meanings) == telemetry::history::names.size());
  const json value = {{"type", {"number", "null"}}, {"format", "double"}};
  json series = json::object();
  for (std::size_t i = 0; i < std::size(meanings); ++i)
    series[std::string(telemetry::history::names[i])] = described(list_of(value), meanings[i]);
  return object(
      {{"stepSeconds", number},
       {"to", described({{"type", "string"}, {"format", "date-time"}}, "When the last value of each series was taken.")},
       {"series", described(object(std::move(series)), "All equally long, the oldest value first; null where nothing is known.")}});
}

json setting_schema() {
  const json value = {{"anyOf", json::array({yes_or_no, decimal, text, list_of(text)})}};
  return object({{"name", text},
                 {"type", one_of({"boolean", "integer", "decimal", "text", "list", "choice"})},
                 {"meaning", text},
                 {"default", value},
                 {"bounds", text},
                 {"value", described(value, "Of a secret: asterisks.")},
                 {"origin", text},
                 {"environment", text},
                 {"secret", yes_or_no},
                 {"restart", yes_or_no},
                 {"fixedAtCreation", yes_or_no}},
                {{"min", number}, {"max", number}, {"unit", text}, {"choices", list_of(text)}, {"alsoFrom", list_of(text)}});
}

json books_schemas() {
  const json status = one_of({"balanced", "pending", "broken"});
  const json side = object({{"name", text}, {"sum", number}});
  const json difference = object({{"of", text}, {"left", number}, {"right", number}, {"since", text}, {"status", status}});
  const json book = object({{"name", text},
                            {"says", text},
                            {"status", status},
                            {"left", side},
                            {"right", side},
                            {"open", number},
                            {"broken", number},
                            {"differences", list_of(schema_ref("bookDifference"))}},
                           {{"groups", number}});
  auto books = object({{"status", status},
                       {"upTo", number},
                       {"at", {{"type", {"string", "null"}}}},
                       {"behind", number},
                       {"pendingSeconds", number},
                       {"books", list_of(schema_ref("countedBook"))}});
  const json late = {{"of", "order/17"}, {"left", 1}, {"right", 0}, {"since", "2021-02-25T04:28:24.716Z"}, {"status", "pending"}};
  const json drinks = {{"name", "drinks"},
                       {"says", "Each order that stands has its drink."},
                       {"status", "pending"},
                       {"left", {{"name", "orders"}, {"sum", 12}}},
                       {"right", {{"name", "drinks"}, {"sum", 11}}},
                       {"open", 1},
                       {"broken", 0},
                       {"differences", json::array({late})}};
  books["examples"] = json::array({{{"status", "pending"},
                                    {"upTo", 60},
                                    {"at", "2021-02-25T04:28:24.716Z"},
                                    {"behind", 0},
                                    {"pendingSeconds", 60},
                                    {"books", json::array({drinks})}}});
  return {{"books", books}, {"countedBook", book}, {"bookDifference", difference}};
}

json backup_schema() {
  return {{"type", "object"},
          {"properties",
           {{"directory",
             {{"type", "string"}, {"minLength", 1}, {"description", "A new or empty one; of an incremental backup, an earlier one."}}},
            {"incremental",
             {{"type", "boolean"}, {"default", false}, {"description", "Only what came since is added to the backup that is there."}}}}},
          {"required", {"directory"}}};
}

json group_schemas() {
  return {{"groupMember", object({{"id", text}, {"protocol", one_of({"kafka", "http"})}}, {{"client", text}, {"host", text}})},
          {"groupPartition",
           object({{"topic", text}, {"partition", number}, {"end", number}, {"lag", number}}, {{"committed", number}, {"member", text}})},
          {"consumerGroup", object({{"name", text},
                                    {"state", one_of({"Empty", "PreparingRebalance", "CompletingRebalance", "Stable"})},
                                    {"generation", number},
                                    {"lag", described(number, "Events that it has not committed.")},
                                    {"members", list_of(schema_ref("groupMember"))},
                                    {"partitions", list_of(schema_ref("groupPartition"))}})},
          {"kafkaListener", object({{"address", described(text, "Empty: kafka.listen is not set.")},
                                    {"leads", described(list_of(number), "The shards that this node leads.")},
                                    {"topics", list_of(object({{"name", text}, {"partitions", number}}))}})}};
}

}  // namespace

json operator_schemas() {
  const json permission = object({{"role", text}, {"may", list_of(text)}}, {{"own", text}});
  json all = {
      {"causalStep", causal_step_schema()},
      {"causalTree", object({{"aggregate", text},
                             {"startedAt", text},
                             {"durationMs", decimal},
                             {"complete", yes_or_no},
                             {"steps", list_of(schema_ref("causalStep"))}})},
      {"status", object({{"status", up}})},
      {"health", health_schema()},
      {"info", object({{"name", text}, {"version", text}, {"system", text}, {"contexts", list_of(text)}, {"collections", map_of(text)}})},
      {"circuitBreaker", circuit_breaker_schema()},
      {"circuitBreakers", object({{"circuitBreakers", map_of(schema_ref("circuitBreaker"))}})},
      {"permission", permission},
      {"permissions", object({{"asked", yes_or_no}, {"collections", map_of(list_of(schema_ref("permission")))}})},
      {"span", span_schema()},
      {"spans", object({{"spans", list_of(schema_ref("span"))}})},
      {"history", history_schema()},
      {"setting", setting_schema()},
      {"context", context_schema()},
      {"contextState", object({{"name", text}, {"state", one_of({"running", "stopped"})}})},
      {"deadLetter", dead_letter_schema()},
      {"replayed", object({{"id", number}, {"replayed", yes_or_no}})},
      {"wantedBackup", backup_schema()},
      {"backup", backup_schema()},
      {"removed", object({{"removed", number}})}};
  for (const auto& more : {supervision_schemas(), books_schemas(), waiting_schemas(), cluster_schemas(), fault_schemas(), group_schemas()})
    all.update(more);
  return all;
}

}  // namespace crema::http::openapi
