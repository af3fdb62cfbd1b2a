// OpenAPI response schemas of the operator endpoints. The console's types are generated from them, so they list every field.
#include "core/base/telemetry/time_series.hpp"
#include "core/reports/condition.hpp"
#include "http/openapi/openapi_parts.hpp"

#include <map>

namespace crema::http::openapi {

namespace {

const json up = one_of({"UP", "DOWN"});

json several(const char* name) { return list_of(schema_ref(name)); }

void add_trace_schemas(json& all) {
  const std::vector<std::string> kinds(principal_kind_names.begin() + 1, principal_kind_names.end());
  all["recordedPrincipal"] = described(object({{"kind", one_of(kinds)}}, {{{"id", "name"}, text}}),
                                       "Who made the change. Only managers and operators see it. Omitted if it is unknown.");
  all["causalStep"] = object(
      {{"aggregate", text},
       {"cause", one_of({"request", "ask", "message", "timer", "notification", "replay", "call", "result", "webhook"})},
       {"state", one_of({"recorded", "waiting", "dead", "dropped", "unknown", "cancelled", "fired", "ended", "rejected"})},
       {"steps", several("causalStep")}},
      {{{"message", "dueAt", "traceId", "previousTraceId", "nextTraceId", "spanId", "key", "node"}, text},
       {"principal", schema_ref("recordedPrincipal")},
       {"tries", several("callTry")},
       {"marks", several("mark")},
       {{"events", "notes"}, list_of(text)},
       {{"queuedMs", "handledMs", "committedMs"}, decimal},
       {{"sequence", "version", "causation", "failedTries", "shard"}, number},
       {"marksComplete",
        described(boolean_schema,
                  "Whether `marks` is complete. False if a node that ran one of the steps does not answer, or no longer has its spans.")},
       {"deadLetter", object({{"id", number}, {"attempts", number}})}});
  all["callTry"] = object({{"kind", one_of({"call", "lookup"})}, {{"startMs", "durationMs"}, decimal}, {"failed", boolean_schema}},
                          {{"status", number}, {"note", text}});
  all["mark"] = object({{"kind", one_of({"queue", "fault", "crash", "restart", "redelivery", "rejection", "conflict", "repeat"})},
                        {"count", number},
                        {"startMs", decimal}},
                       {{"durationMs", decimal}, {"note", text}});
  all["causalTree"] = object(
      {{{"aggregate", "startedAt"}, text}, {"durationMs", decimal}, {"complete", boolean_schema}, {"steps", several("causalStep")}},
      {{"hiddenContexts",
        described(list_of(text), "The contexts whose steps are omitted, because the reader may not read all rows of these contexts.")}});
  const auto kind = one_of({"request", "timer", "wait", "handle", "ask", "serve", "commit", "view", "notify", "call", "lookup", "queue",
                            "fault", "crash", "restart", "redelivery", "rejection", "conflict", "repeat"});
  all["span"] =
      object({{{"traceId", "spanId", "name"}, text}, {"kind", kind}, {{"startUs", "durationUs"}, number}, {"failed", boolean_schema}},
             {{{"parentSpanId", "previousTraceId", "aggregate", "note", "node"}, text}, {"shard", number}});
  all["spans"] = object({{"spans", several("span")}});
}

// All components are optional, because they depend on the node. For example, a follower in a cluster runs no actors.
json health_schema() {
  const auto status = one_of({"UP", "DEGRADED", "DOWN"});
  std::map<std::string, std::vector<members>> details = {
      {"journal", {{"queue", number}}},
      {"storage",
       {{{"bytesUsed", "bytesLimit", "bytesInMemory", "damagedValues"}, number},
        {"slowsCommits", boolean_schema},
        {"shortage", one_of({"disk", "mapBytesMax"})}}},
      {"recovery", {{"waitsFor", list_of(text)}}},
      {"threads", {{{"lost", "lostMax"}, number}, {"stuck", several("stuckStep")}}},
      {"outbox", {{"full", list_of(text)}, {"limit", number}}},
      {"notifications", {{{"failingReceivers", "waitingForRetry"}, number}}},
      {"services", {{"details", several("externalService")}}},
      {"clock", {{{"jumps", "machineOffsetMs", "recordsAheadMs"}, number}, {"lastJump", object({{"at", text}, {"byMs", number}})}}},
      {"builds", {{"unfinished", several("build")}}},
      {"asks", {{"openCircuits", list_of(number)}}},
      {"backgroundJobs", {{"details", map_of(object({{"status", status}}, {{{"succeededUntil", "dueAt", "lastError"}, text}}))}}},
      {"viewCopy", {{"connected", boolean_schema}, {"behind", number}}},
      {"quotas", {{"details", map_of(text)}}},
      {"backup", {{"ageMs", number}, {"shards", list_of(number)}, {"appendOnly", boolean_schema}}},
      {"contexts", {{"details", map_of(one_of({"UP", "STOPPED"}))}}},
      {"security", {{"insecure", boolean_schema}}}};
  for (const auto& kind : condition_kinds()) details.try_emplace(std::string(kind.component));
  std::vector<members> components;
  for (auto& [name, optional] : details) {
    if (!optional.empty()) optional.emplace_back("shards", map_of(object({}, optional)));
    optional.emplace_back("problems", list_of(text));
    components.emplace_back(name, object({{"status", status}}, optional));
  }
  return object({{"status", status}, {"groups", list_of(text)}, {"components", object({}, components)}});
}

json condition_schema() {
  std::vector<std::string> types;
  for (const auto& kind : condition_kinds()) types.emplace_back(kind.name);
  return object({{"type", one_of(types)},
                 {{"subject", "summary", "detail", "remedy"}, text},
                 {"severity", one_of({"critical", "warning", "info"})},
                 {"since", formatted("date-time")}},
                {{"command", described(text, "A shell command that starts the node that is down; see cluster.startCommand.")},
                 {"waiting", object({}, {{"messages", number}, {{"views", "invariants"}, list_of(text)}})},
                 {"nodes", described(list_of(text), "The nodes that report this condition.")}});
}

json circuit_schema() { return one_of({"CLOSED", "OPEN", "HALF_OPEN"}); }

void add_supervision_schemas(json& all) {
  const members strategy{"strategy", one_of({"one_for_one"})};
  const members intensity{{"intensity", "periodMs", "restartsInPeriod"}, number};
  const members children{"children", several("supervised")};
  const members state{"state", one_of({"running", "restarting", "stopped", "unavailable"})};
  all["supervisionTree"] = object({{"name", text}, strategy, intensity, children});
  all["supervised"] = object({{"name", text}, state, {"restarts", number}, {"lifetime", one_of({"permanent"})}},
                             {strategy,
                              intensity,
                              children,
                              {{"backoffMs", "active", "mailbox", "entityAndChildRestarts"}, number},
                              {"lastFailure", text},
                              {"circuit", circuit_schema()},
                              {"slots", object({{{"inFlight", "maxConcurrent", "queued"}, number}})},
                              {"running", boolean_schema}});
}

void add_actor_schemas(json& all) {
  const members age{"ageMs", number}, oldest{"oldestAgeMs", number};
  const auto message = object({{"message", text}, {"kind", one_of({"request", "ask", "message"})}, age});
  all["activeActor"] =
      object({{"aggregate", text},
              {"state", one_of({"stuck", "running", "waiting", "queued", "restarting", "idle"})},
              {"mailbox", described(number, "Unfinished messages, including the running one.")},
              {{"partition", "restarts"}, number},
              oldest},
             {{"node", text},
              {"lockedBy", described(text, "The coordinator of the transaction that has locked this aggregate.")},
              {"shard", number},
              {"step", object({{"message", text}, age})},
              {"messages",
               described(list_of(message), "The oldest 100 messages in the mailbox. Present only if the request names an aggregate.")}});
  all["stuckStep"] =
      object({{{"step", "context", "message"}, text},
              age,
              {"abandoned",
               described(boolean_schema, "Whether the step has exceeded runtime.stepTimeoutMs, so that the node has given up its thread.")},
              {"stack", list_of(text)}},
             {{{"aggregate", "node"}, text}, {"shard", number}});
  all["actors"] = object(
      {{"actors", described(several("activeActor"), "At most 100 actors of each shard. The actor with the oldest message comes first.")},
       {"more", number},
       {"contexts", list_of(object({{"name", text}, {"waiting", number}, oldest}))},
       {"stuck", several("stuckStep")}});
}

void add_context_schemas(json& all) {
  all["context"] = object({{"name", text},
                           {"state", one_of({"running", "starting", "stopped", "unavailable"})},
                           {{"active", "outbox", "mailbox", "restarts"}, number},
                           {"deadLetters", described(number, "How many dead letters are stored now.")},
                           {"timers", described(number, "How many of the messages in `outbox` are timers that are not due yet.")},
                           {"links", several("contextLink")}},
                          {{"builds", several("build")}, {"kind", one_of({"service"})}});
  const auto rate = [](const std::string& what) { return described(decimal, what + " per second, during the last 5 seconds."); };
  all["contextLink"] = object(
      {{"name", described(text, "The receiving context.")}},
      {{"asks", described(boolean_schema,
                          "Whether the receiving context gets asks over this link. Their number is in the report of its circuit breaker.")},
       {"messages", rate("Messages of policies")},
       {"notifications", rate("Notifications")},
       {"calls", rate("Calls")},
       {"events", rate("Events for its views")}});
  all["build"] = object({{"name", text}, {"state", one_of({"clearing", "building", "removing", "failed"})}, {{"done", "total"}, number}});
  all["contextState"] = object({{"name", text}, {"state", one_of({"running", "stopped"})}});
  const members window{{"calls", "failed", "slow"}, number};
  all["circuitBreaker"] =
      object({{"state", circuit_schema()},
              {{"inFlight", "queued"}, number},
              {"window", object({window})},
              {"total", object({{{"passed", "rejected", "timedOut", "failed"}, number}})},
              {"limits", object({{{"maxConcurrent", "maxQueued", "callTimeoutMs", "failureRatePercent", "openMs"}, number}})}},
             {{"opened", object({{"at", text}, window}, {{"lastError", text}})}, {"unreachable", text}});
  all["circuitBreakers"] = object({{"circuitBreakers", map_of(schema_ref("circuitBreaker"))}});
}

// The schemas of locks, durable messages and dead letters. Each entry says why it is still waiting.
void add_waiting_schemas(json& all) {
  const members tries{{"tries", "nextTryInMs"}, number};
  all["lock"] =
      object({{{"aggregate", "since"}, text},
              {"state", one_of({"waiting for another shard", "transaction in progress"})},
              {"coordinator", described(text, "The aggregate at which the transaction began.")},
              {"waiting", described(number, "The messages that wait for the aggregate.")}},
             {{"coordinatorShard", number}, {"oldestWaiter", described(text, "The coordinator of the oldest transaction that waits.")}});
  all["locks"] = object({{"locks", several("lock")}, {"more", number}});
  const auto state = one_of({"failing", "receiver down", "context stopped", "paused", "circuit open", "queued", "in transit", "not due"});
  all["waitingMessage"] = object(
      {{{"id", "from", "to", "message"}, text}, {"kind", one_of({"message", "call", "result", "webhook", "timer"})}, {"state", state}},
      {{{"dueAt", "since", "lastError"}, text}, tries});
  all["outbox"] = object({{"messages", several("waitingMessage")}, {"more", number}});
  all["barrier"] = object({{"status", one_of({"complete"})}});
  all["pendingEffect"] = object({{"kind", one_of({"message", "call", "notification", "timer", "commit decision", "view", "build",
                                                  "view copy", "invariants", "reference data", "shard"})},
                                 {"state", text},
                                 {"blocked", described(boolean_schema, "Whether the work cannot finish until an operator acts.")}},
                                {{{"name", "lastError"}, text}});
  all["deadLetter"] = object({{{"id", "aggregate", "attempts"}, number},
                              {{"context", "message", "error", "at", "traceId"}, text},
                              {"kind", one_of({"message", "request", "ask", "call", "result", "webhook"})},
                              {"fields", any_object},
                              {"state", one_of({"replayable", "given up"})}},
                             {{{"reason", "from", "key"}, text}, {"shard", number}});
  all["emptyRequest"] = with(any_object, "additionalProperties", false);
  all["backlogEntry"] =
      object({{"id", text}, {"outcome", one_of({"done", "skipped", "unknown"})}}, {{{"message", "from", "to", "reason"}, text}});
  all["failedShard"] = object({{"shard", number}, {"outcome", one_of({"skipped", "unknown"})}, {"reason", text}});
  all["backlogOutcome"] = object({{"dryRun", boolean_schema},
                                  {{"done", "skipped", "unknown"}, number},
                                  {"more", described(number,
                                                     "The number of matching entries that were left unchanged, because one request "
                                                     "changes at most 10,000 in each shard. Repeat the request to change them.")},
                                  {"entries", several("backlogEntry")},
                                  {"failedShards", several("failedShard")}});
}

void add_call_schemas(json& all) {
  all["externalService"] = object({{"name", text},
                                   {"state", one_of({"running", "paused", "stopped"})},
                                   {"circuit", one_of({"CLOSED", "OPEN", "HALF_OPEN"})},
                                   {"waiting", described(number, "Calls that have no result yet.")}},
                                  {{"oldestAgeMs", number}, {{"missingSetting", "unauthorized", "rejection"}, text}});
  const auto state = one_of({"failing", "context stopped", "paused", "circuit open", "queued", "in transit"});
  all["waitingCall"] = object({{{"id", "service", "call", "aggregate", "since"}, text},
                               {"key", described(text, "The idempotency key that every attempt sends.")},
                               {"ageMs", number},
                               {"state", state}},
                              {{"lastError", text}, {{"tries", "nextTryInMs"}, number}});
  all["calls"] = object({{"services", several("externalService")}, {"calls", several("waitingCall")}, {"more", number}});
  const auto response = object({{"status", between(200, 599)}}, {{"body", text}, {"headers", map_of(text)}});
  auto resolution = described(object({}, {{"result", one_of({"unknown"})}, {"response", response}}), "Either `result` or `response`.");
  resolution["minProperties"] = resolution["maxProperties"] = 1;
  all["callResolution"] = with_example(resolution, {{"result", "unknown"}});
  all["schedule"] = object({{{"name", "cron", "timeZone"}, text}}, {{{"lastDue", "nextDue"}, text}});
}

void add_cluster_schemas(json& all) {
  const auto role = one_of({"leader", "follower", "learner", "removed", "none"});
  const auto stop = object({{"state", one_of({"safe", "pending", "unsafe"})}, {"reasons", list_of(text)}});
  all["clusterNode"] = object({{{"node", "address"}, text}, {"role", role}, {"drained", boolean_schema}},
                              {{"connection", up},
                               {{"connectionSinceMs", "roundTripUs", "upMs", "diskFreeBytes", "behind"}, number},
                               {"timeZoneRules", text},
                               {{"lastError", "version", "microservice"}, text},
                               {"unconfirmed", boolean_schema},
                               {"load", decimal},
                               {"stop", described(stop, "Whether a drained node can be stopped.")},
                               {{"leads", "replicas"}, list_of(number)}});
  const std::vector<members> of_each = {{"status", up},
                                        {{"cluster", "node", "leader", "chosenLeader"}, text},
                                        {{"term", "committed", "applied"}, number},
                                        {"problems", list_of(text)},
                                        {"nodes", several("clusterNode")}};
  all["clusterShard"] = object(of_each);
  all["microservice"] = object(
      {{"name", text}, {"status", one_of({"UP", "WAITING", "DOWN"})}, {{"contexts", "nodes"}, list_of(text)}, {"shards", list_of(number)}});
  all["cluster"] = object(of_each, {{"shards", several("clusterShard")}, {"microservices", several("microservice")}});
}

void add_fault_schemas(json& all) {
  const members what{{"target", "kind"}, text};
  std::vector<members> how = {
      {"note", text}, {"rate", decimal}, {{"count", "durationMs", "delayMinMs", "delayMaxMs", "byMs", "seed"}, number}};
  all["faultRequest"] = with_example(object({what}, how), {{"target", "nobody"}, {"kind", "slow"}, {"count", 1}});
  how.push_back({"shard", number});
  all["fault"] = object({what, {{"id", "fired"}, number}, {"state", one_of({"on", "over"})}}, how);
  all["removed"] = object({{"removed", number}});
}

json time_series_schema() {
  const char* const meanings[] = {"Completed customer requests per second, excluding event streams.",
                                  "Customer requests per second with a 5xx response.",
                                  "Median latency of customer requests, in milliseconds.",
                                  "99th percentile latency, in milliseconds.",
                                  "Mean commit duration.",
                                  "Events per second.",
                                  "Messages in mailboxes and outboxes, and records that wait for a commit.",
                                  "Active aggregates.",
                                  "Restarts per second.",
                                  "New dead letters per second.",
                                  "Memory, in 1,000,000 bytes.",
                                  "CPU usage; 100 is one core."};
  static_assert(std::size(meanings) == telemetry::time_series::names.size());
  const json values = list_of({{"type", {"number", "null"}}, {"format", "double"}});
  std::vector<members> series;
  for (std::size_t i = 0; i < std::size(meanings); ++i)
    series.emplace_back(telemetry::time_series::names[i], described(values, meanings[i]));
  return object(
      {{"stepSeconds", number},
       {"to", described(formatted("date-time"), "When the last value of each series was taken.")},
       {"series", described(object(series), "All series have the same length, oldest value first. Missing values are null.")}},
      {{"nodes",
        described(
            list_of(text),
            "The nodes that have answered. For a duration, the series shows the maximum of these nodes. All other values are added up.")}});
}

json setting_schema() {
  const json value = {{"oneOf", json::array({boolean_schema, decimal, text, list_of(text)})}};
  return object({{{"name", "meaning", "bounds", "origin", "environment"}, text},
                 {"type", one_of({"boolean", "integer", "decimal", "text", "list", "choice"})},
                 {"default", value},
                 {"value", described(value, "Secrets are shown as asterisks.")},
                 {{"secret", "restart"}, boolean_schema}},
                {{{"min", "max"}, number}, {"unit", text}, {{"choices", "alsoFrom"}, list_of(text)}});
}

void add_invariant_schemas(json& all) {
  const members status{"status", one_of({"satisfied", "pending", "violated"})};
  const members sides{{"left", "right"}, object({{"name", text}, {"sum", number}})};
  all["invariantDifference"] = object({status, {{"of", "since"}, text}, {{"left", "right"}, number}});
  all["countedInvariant"] =
      object({status, {{"name", "says"}, text}, sides, {{"open", "violated"}, number}, {"differences", several("invariantDifference")}},
             {{"groups", number},
              {"writtenOff",
               described(object({{{"ids", "difference"}, number}}),
                         "What operators have written off. `difference` is the amount by which the left side exceeds the right side.")},
              {"comparedUntil", described(text, "The time up to which the records of the external service have been compared.")},
              {"overdue", described(text, "Why the invariant is not known to hold.")}});
  const auto invariants = object({status,
                                  {{"upTo", "behind", "pendingSeconds"}, number},
                                  {"at", {{"type", {"string", "null"}}}},
                                  {"invariants", several("countedInvariant")}});
  all["invariants"] = with_example(invariants, json_or_throw(R"({
    "status": "pending", "upTo": 60, "at": "2021-02-25T04:28:24.716Z", "behind": 0, "pendingSeconds": 60,
    "invariants": [{"name": "drinks", "says": "Each valid order has a drink.", "status": "pending",
               "left": {"name": "orders", "sum": 12}, "right": {"name": "drinks", "sum": 11}, "open": 1, "violated": 0,
               "differences": [{"of": "order/17", "left": 1, "right": 0, "since": "2021-02-25T04:28:24.716Z", "status": "pending"}]}]})"));
}

void add_loss_schemas(json& all) {
  const members id{"id", described(not_empty, "The aggregate with which the conversation began, such as order/10.")};
  const members reason{"reason", with(not_empty, "maxLength", 1000)};
  const auto event = object({{{"aggregate", "type"}, text}, {"offset", number}, {"fields", json{{"type", "object"}}}});
  all["lossItem"] =
      object({id,
              {{"at", "lostBy"}, text},
              {"aggregates", described(list_of(text), "The aggregates that took part, whether their steps survived or were lost.")},
              {"fenced", described(list_of(text), "The aggregates that reject all commands while the item is open.")},
              {"events", described(list_of(event), "The surviving events and messages, without their personal fields.")},
              {"aggregateIds", described(map_of(list_of(number)), "For each invariant, the ids of the aggregates that may violate it.")}},
             {{"settlement", object({{"how", one_of({"resolved", "writtenOff"})}, {{"at", "by", "reason"}, text}})}});
  const members complete{"complete", described(boolean_schema, "False if a shard has more than 1,000 open items.")};
  all["losses"] = object({{{"open", "settled"}, several("lossItem")}, complete});
  all["resolveRequest"] = with_example(object({id}, {reason}), {{"id", "order/10"}});
  all["writeOffRequest"] = with_example(
      object({reason}, {id, {"all", described(boolean_schema, "Set this to true, and omit `id`, to write off all open items.")}}),
      {{"all", true}, {"reason", "The payments were lost with a disk."}});
  all["settlementOutcome"] = object({{"settled", list_of(text)}, complete});
}

void add_group_schemas(json& all) {
  all["groupMember"] = object({{"id", text}, {"protocol", one_of({"kafka", "http"})}}, {{"client", text}, {"host", text}});
  all["groupPartition"] = object({{"topic", text}, {{"partition", "end", "lag"}, number}}, {{"committed", number}, {"member", text}});
  all["consumerGroup"] = object({{"name", text},
                                 {"state", one_of({"Empty", "PreparingRebalance", "CompletingRebalance", "Stable"})},
                                 {"generation", number},
                                 {"lag", described(number, "Events that the group has not committed.")},
                                 {"members", several("groupMember")},
                                 {"partitions", several("groupPartition")}});
}

}  // namespace

json operator_schemas() {
  json all = {{"health", health_schema()}, {"history", time_series_schema()}, {"setting", setting_schema()}};
  all["condition"] = condition_schema();
  all["conditions"] = object({{"status", one_of({"UP", "DEGRADED"})}, {"conditions", several("condition")}});
  all["status"] = object({{"status", up}});
  all["rejectedSender"] = object(
      {{"id", text}, {"remainingMs", number}},
      {{"name", described(text, "The sender's name. It is known once a command of the sender has been rejected.")},
       {"reason", described(text, "The last failure that the sender caused. Omitted if the node on which it happened does not answer.")}});
  all["info"] = object(
      {{{"name", "version", "system", "timeZoneRules"}, text}, {{"contexts", "unused"}, list_of(text)}, {"collections", map_of(text)}},
      {{"timeZone", described(text, "The time zone of the settings. Absent if the system's data set the zone.")}});
  all["permission"] = object({{"role", text}, {"may", list_of(text)}}, {{"own", text}});
  all["permissions"] = object({{"asked", boolean_schema}, {"collections", map_of(several("permission"))}});
  all["erasureRequest"] = object({{"subjects", list_of(text)}});
  all["erasure"] = object(
      {{{"id", "requestedAt"}, text},
       {"state", one_of({"searching", "redacting", "rechecking", "purging", "complete", "previewed"})},
       {"aggregates", number},
       {"waitsFor", list_of(text)}},
      {{"wouldErase", described(list_of(text), "The paths of the resources that an erasure would change. Present only for a dry run.")}});
  all["erasures"] = object({{"fields", list_of(text)}, {"erasures", several("erasure")}});
  all["importedBlock"] =
      object({{"firstLine", number}, {"imported", described(text, "One bit for each line, in hexadecimal; the lowest bit comes first.")}},
             {{"checksum", described(text, "The sum of the checksums of these lines. An erasure may have removed it.")}});
  all["import"] = object({{"blocks", several("importedBlock")}});
  all["importStop"] = object({{"line", number}, {"detail", text}, {"retryable", boolean_schema}});
  all["importOutcome"] = object({{{"imported", "skipped"}, number}}, {{"stopped", schema_ref("importStop")}});
  all["backupRequest"] = all["backup"] = object({{"directory", described(not_empty, "A new or empty directory.")}});
  add_trace_schemas(all);
  add_supervision_schemas(all);
  add_actor_schemas(all);
  add_context_schemas(all);
  add_waiting_schemas(all);
  add_call_schemas(all);
  add_cluster_schemas(all);
  add_fault_schemas(all);
  add_invariant_schemas(all);
  add_loss_schemas(all);
  add_group_schemas(all);
  return all;
}

}  // namespace crema::http::openapi
