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

void add_request_schemas(json& all) {
  all["emptyRequest"] = with(any_object, "additionalProperties", false);
  const auto response = object({{"status", between(200, 599)}}, {{"body", text}, {"headers", map_of(text)}});
  auto resolution = described(object({}, {{"result", one_of({"unknown"})}, {"response", response}}), "Either `result` or `response`.");
  resolution["minProperties"] = resolution["maxProperties"] = 1;
  all["callResolution"] = with_example(resolution, {{"result", "unknown"}});
  const std::vector<members> how = {
      {"note", text}, {"rate", decimal}, {{"count", "durationMs", "delayMinMs", "delayMaxMs", "byMs", "seed"}, number}};
  all["faultRequest"] = with_example(object({{{"target", "kind"}, text}}, how), {{"target", "nobody"}, {"kind", "slow"}, {"count", 1}});
  const members id{"id", described(not_empty, "The aggregate with which the conversation began, such as order/10.")};
  const members reason{"reason", with(not_empty, "maxLength", 1000)};
  all["resolveRequest"] = with_example(object({id}, {reason}), {{"id", "order/10"}});
  all["writeOffRequest"] = with_example(
      object({reason}, {id, {"all", described(boolean_schema, "Set this to true, and omit `id`, to write off all open items.")}}),
      {{"all", true}, {"reason", "The payments were lost with a disk."}});
  all["erasureRequest"] = object({{"subjects", list_of(text)}});
}

void add_barrier_schemas(json& all) {
  all["barrier"] = object({{"status", one_of({"complete"})}});
  all["pendingEffect"] = object({{"kind", one_of({"message", "call", "notification", "timer", "commit decision", "view", "build",
                                                  "view copy", "invariants", "reference data", "shard"})},
                                 {"state", text},
                                 {"blocked", described(boolean_schema, "Whether the work cannot finish until an operator acts.")}},
                                {{{"name", "lastError"}, text}});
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
  all["importStop"] = object({{"line", number}, {"detail", text}, {"retryable", boolean_schema}});
  all["importOutcome"] = object({{{"imported", "skipped"}, number}}, {{"stopped", schema_ref("importStop")}});
  all["backupRequest"] = all["backup"] = object({{"directory", described(not_empty, "A new or empty directory.")}});
  add_trace_schemas(all);
  add_request_schemas(all);
  add_barrier_schemas(all);
  add_cluster_schemas(all);
  add_group_schemas(all);
  return all;
}

}  // namespace crema::http::openapi
