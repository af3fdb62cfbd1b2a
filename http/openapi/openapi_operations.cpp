// The paths that every system has, in the OpenAPI document: events, what describes the system, and what operators use.
#include "base/telemetry/history.hpp"
#include "http/message/problem.hpp"
#include "http/openapi/openapi_parts.hpp"
#include "http/openapi/shapes.hpp"

namespace crema::http::openapi {

namespace {

// ---- events

json event_schema(const system_declaration& system) {
  json names = json::array();
  for (const auto& c : system.contexts)
    for (const auto& h : c.events) names.push_back(h.type->name);
  json contexts = json::array();
  for (const auto& c : system.contexts) contexts.push_back(c.name);
  return {{"type", "object"},
          {"description", "What happened, with the fields of the aggregate as it then was."},
          {"properties",
           {{"eventType", {{"type", "string"}, {"enum", std::move(names)}}},
            {"timestamp", {{"type", "string"}, {"description", "UTC, as 20210119130159."}}},
            {"id", {{"type", "integer"}, {"format", "int64"}, {"description", "The number of the aggregate."}}},
            {"offset", {{"type", "integer"}, {"format", "int64"}, {"description", "Grows strictly; `from` reads on from here."}}},
            {"traceId", {{"type", "string"}, {"pattern", "^[0-9a-f]{32}$"}}},
            {"context", {{"type", "string"}, {"enum", std::move(contexts)}}}}},
          {"required", {"eventType", "timestamp", "id", "offset", "traceId", "context"}}};
}

json stream_operation(const std::string& tag, const std::string& summary, json parameters, std::vector<unsigned> problems,
                      const server_settings& settings) {
  operation o;
  o.tag = tag;
  o.summary = summary;
  o.description = summary + ", oldest first: as NDJSON, or as server-sent events where `Accept` names them.";
  o.parameters = std::move(parameters);
  const json place = {{"type", "string"}, {"pattern", "^(end|([0-9a-f]{16}-)?[0-9]{1,18})$"}};
  o.parameters.push_back(parameter("query", "from", false, place,
                                   "The first offset that is wanted: alone, or behind its history and a hyphen, as the ids of server-sent "
                                   "events are. `end`: only what comes next."));
  o.parameters.push_back(
      parameter("query", "follow", false, yes_or_no,
                "Whether the stream goes on with what happens next; by default server-sent events do, and NDJSON does not."));
  o.parameters.push_back(parameter("header", "Last-Event-ID", false, {{"type", "string"}, {"pattern", "^(([0-9a-f]{16}-)?[0-9]{1,18})?$"}},
                                   "The last offset that was seen; counts before `from`."));
  const json lines = {{"type", "string"}, {"contentMediaType", "application/json"}, {"contentSchema", schema_ref("event")}};
  o.responses["200"] =
      answer("One event a line.", {{"application/x-ndjson", {{"schema", lines}}}, {"text/event-stream", {{"schema", text}}}},
             {"Crema-History", "Crema-From"});
  problems.push_back(410);
  o.problems = std::move(problems);
  return to_json(std::move(o), settings);
}

const auto as_json = {"application/json"};

json context_parameter(const system_declaration& system, const char* meaning) {
  json names = json::array();
  for (const auto& c : system.contexts) names.push_back(c.name);
  return parameter("query", "context", false, {{"type", "string"}, {"enum", names}}, meaning);
}

void add_groups(json& paths, const server_settings& settings) {
  const json name = {{"type", "string"}, {"minLength", 1}, {"maxLength", 255}};
  auto& get = paths["/events"]["get"];
  const auto add = [&](const char* called, const json& schema, const char* meaning) {
    get["parameters"].push_back(parameter("query", called, false, schema, meaning));
  };
  add("group", name, "The next batch of this consumer group, as NDJSON. Not together with `from`, `follow`, `type` and `id`.");
  add("member", name, "With `group`: the reader's name, which operators see.");
  add("size", {{"type", "integer"}, {"format", "int64"}, {"minimum", 1}, {"maximum", settings.page_size_max}},
      "With `group`: so many events at the most; 100 if left out.");
  add("waitMs", {{"type", "integer"}, {"format", "int64"}, {"minimum", 0}},
      "With `group`: how long to wait for a batch, up to the setting feed.waitMsMax.");
  get["responses"]["200"]["headers"]["Crema-Receipt"] = {{"description", "Of a group's batch that has events: what acknowledges it."},
                                                         {"schema", text}};
  operation o;
  o.tag = "events";
  o.summary = "To acknowledge a batch of a consumer group";
  auto body = object({{"group", name}, {"receipt", described(text, "The batch's header Crema-Receipt.")}});
  body.erase("additionalProperties");
  o.body = {{"required", true}, {"content", content(as_json, body)}};
  o.responses["204"] = answer("The group's place is durable.", nullptr);
  o.problems = {409, 410, 415, 422};
  paths["/events/acknowledgements"]["post"] = to_json(std::move(o), settings);
}

class operator_paths {
 public:
  operator_paths(json& paths, const server_settings& settings) : paths_(paths), settings_(settings) {}

  void read(const std::string& path, const std::string& summary, json media) {
    add(path, "get", summary, {{"200", answer(summary + ".", std::move(media))}}, {});
  }
  void look(const fixed_path& row) {
    constexpr std::string_view list = "[]";
    const bool is_list = row.schema.ends_with(list);
    const auto schema = schema_ref(std::string(row.schema.substr(0, row.schema.size() - (is_list ? list.size() : 0))));
    const std::string summary(row.summary);
    add(std::string(row.path), "get", summary, {{"200", answer(summary + ".", content(as_json, is_list ? list_of(schema) : schema))}}, {},
        nullptr, has(row.traits, path_trait::is_management));
  }
  void probe(const std::string& path, const std::string& summary, const char* schema) {
    const auto media = content(as_json, schema_ref(schema));
    auto down = media;
    down["application/problem+json"] = {{"schema", schema_ref("problem")}};  // refused before it was looked
    add(path, "get", summary, {{"200", answer("UP.", media)}, {"503", answer("DOWN.", down)}}, {});
  }
  void manage(const std::string& path, const char* method, const std::string& summary, json responses, std::vector<unsigned> problems,
              json body = nullptr) {
    add(path, method, summary, std::move(responses), std::move(problems), std::move(body), true);
  }

 private:
  void add(const std::string& path, const char* method, const std::string& summary, json responses, std::vector<unsigned> problems,
           json body = nullptr, bool management = false) {
    operation o;
    o.tag = management ? "management" : "operations";
    o.summary = summary;
    o.responses = std::move(responses);
    o.problems = std::move(problems);
    o.body = std::move(body);
    o.management = management;
    if (management && o.body.is_null() && std::string_view(method) == "post")
      o.body = {{"required", true},
                {"description", "Ignored. Its content type shows that no web page of another origin has sent it."},
                {"content", content(as_json, json::object())}};
    paths_[path][method] = to_json(std::move(o), settings_);
  }

  json& paths_;
  const server_settings& settings_;
};

void add_management(json& paths, const server_settings& settings) {
  operator_paths p(paths, settings);
  const auto done = [](const char* description, json schema) { return answer(description, content(as_json, schema)); };
  const auto nothing = answer("Done.", nullptr);
  const json any_id =
      parameter("path", "id", true, {{"type", "integer"}, {"format", "int64"}, {"minimum", 1}, {"maximum", INT64_MAX}}, "Which one.");

  for (const auto* action : {"stop", "start"}) {
    const auto path = std::string("/actuator/contexts/{name}/") + action;
    p.manage(path, "post", std::string("To ") + action + " a context", {{"200", done("It is so.", schema_ref("contextState"))}},
             {404, 409, 415});
    paths[path]["parameters"] =
        json::array({parameter("path", "name", true, {{"type", "string"}, {"minLength", 1}}, "The name of the context.")});
  }
  p.manage("/actuator/deadletters/{id}", "delete", "To drop a dead letter", {{"204", nothing}}, {404, 409});
  p.manage("/actuator/deadletters/{id}/replay", "post", "To send a dead letter again: no ask, and a request only under its key",
           {{"200", done("It is on its way.", schema_ref("replayed"))}}, {404, 409, 415});
  p.manage("/actuator/cluster/{node}", "delete", "To take a node that is gone for good out of the cluster", {{"204", nothing}}, {404, 409});
  const json its_name = json::array({parameter("path", "node", true, {{"type", "string"}, {"minLength", 1}}, "The name of the node.")});
  paths["/actuator/cluster/{node}"]["parameters"] = its_name;
  const std::pair<const char*, const char*> changes[] = {
      {"drain", "To let a node lead no more, and be sent no requests, before it is stopped"},
      {"add", "To let a drained node do its part again"},
      {"lead", "To hand the lead to a node"}};
  for (const auto& [what, purpose] : changes) {
    const auto path = std::string("/actuator/cluster/{node}/") + what;
    p.manage(path, "post", purpose, {{"204", nothing}}, {404, 409, 415});
    paths[path]["parameters"] = its_name;
  }
  p.manage("/actuator/groups/{name}", "delete", "To forget a consumer group that has no members", {{"204", nothing}}, {404, 409});
  paths["/actuator/groups/{name}"]["parameters"] =
      json::array({parameter("path", "name", true, {{"type", "string"}, {"minLength", 1}}, "The name of the group.")});
  p.manage("/actuator/backup", "post", "To take a backup, or to bring one up to date",
           {{"200", done("The copy is complete.", schema_ref("backup"))}}, {409, 415, 422},
           {{"required", true}, {"content", content(as_json, schema_ref("wantedBackup"))}});
  for (const auto* path : {"/actuator/deadletters/{id}", "/actuator/deadletters/{id}/replay"})
    paths[path]["parameters"] = json::array({any_id});
  if (!settings.faults_enabled) return;  // then these paths are not there
  p.manage("/actuator/faults", "get", "Injected faults", {{"200", done("How often each struck.", list_of(schema_ref("fault")))}}, {404});
  p.manage("/actuator/faults", "post", "To inject a fault",
           {{"201", answer("It is on.", content(as_json, schema_ref("fault")), {"Location"})}}, {404, 415, 422},
           {{"required", true}, {"content", content(as_json, schema_ref("wantedFault"))}});
  p.manage("/actuator/faults", "delete", "To remove all faults", {{"200", done("How many there were.", schema_ref("removed"))}}, {404});
  p.manage("/actuator/faults/{id}", "get", "One injected fault", {{"200", done("How often it struck.", schema_ref("fault"))}}, {404});
  p.manage("/actuator/faults/{id}", "delete", "To remove a fault", {{"204", nothing}}, {404});
  paths["/actuator/faults/{id}"]["parameters"] = json::array({any_id});
}

}  // namespace

void add_events(json& document, const system_declaration& system, const server_settings& settings) {
  document["components"]["schemas"]["event"] = event_schema(system);
  auto& paths = document["paths"];
  json names = json::array();
  for (const auto& c : system.contexts) {
    for (const auto& h : c.events) names.push_back(h.type->name);
  }
  json filters = json::array();
  filters.push_back(parameter("query", "type", false, {{"type", "string"}, {"enum", names}}, "Only events of this type."));
  filters.push_back(context_parameter(system, "Only events of this context."));
  filters.push_back(parameter("query", "id", false, {{"type", "integer"}, {"format", "int64"}, {"minimum", 1}, {"maximum", INT64_MAX}},
                              "Only events of aggregates with this number."));
  paths["/events"]["get"] = stream_operation("events", "The events of the whole system", std::move(filters), {409}, settings);
  add_groups(paths, settings);
  document["tags"].push_back({{"name", "events"}, {"description", "What happened."}});
  for (const auto& c : system.contexts) {
    if (!c.resource) continue;
    const auto item = "/" + c.resource->collection + "/{id}";
    auto& events = paths[item + "/events"];
    events["parameters"] = json::array({parameter_ref("id")});
    events["get"] =
        stream_operation(c.resource->collection, "The events of one of /" + c.resource->collection, json::array(), {404}, settings);
    operation o;
    o.tag = c.resource->collection;
    o.summary = "What led to what, of one of /" + c.resource->collection;
    o.responses["200"] = answer("Every conversation in which it took part.", content(as_json, schema_ref("causalTree")));
    o.problems = {404};
    add_conditions(o);
    auto& trace = paths[item + "/trace"];
    trace["parameters"] = json::array({parameter_ref("id")});
    trace["get"] = to_json(std::move(o), settings);
  }
}

void add_documents(json& document, const system_declaration& system, const server_settings& settings) {
  auto& paths = document["paths"];
  const auto add = [&](const std::string& path, const std::string& summary, json media) {
    operation o;
    o.tag = "documents";
    o.summary = summary;
    o.responses["200"] = answer(summary + ".", std::move(media));
    add_conditions(o);
    paths[path]["get"] = to_json(std::move(o), settings);
  };
  const auto links = content({"application/hal+json", "application/json"}, schema_ref("linksOnly"));
  add("/", "Links to every collection", links);
  paths["/"]["get"]["responses"]["302"] = answer("To the pages, where `Accept` prefers HTML.", nullptr, {"Vary"});
  add("/profile", "Links to the JSON Schema of every collection", links);
  const auto times = parameter("query", "times", false, {{"type", "string"}, {"enum", {"rfc3339"}}},
                               "The document for clients that ask for RFC 3339 times, by `times=rfc3339` behind a media type of `Accept`.");
  const auto add_profile = [&](const resource_declaration& r) {
    const auto path = "/profile/" + r.collection;
    add(path, "The JSON Schema of /" + r.collection, content({"application/schema+json"}, {{"type", "object"}}));
    paths[path]["get"]["parameters"].push_back(times);
  };
  for (const auto& c : system.contexts)
    if (c.resource) add_profile(*c.resource);
  for (const auto& v : system.views) add_profile(v.resource);
  add("/openapi.json", "This document", content(as_json, {{"type", "object"}}));
  paths["/openapi.json"]["get"]["parameters"].push_back(times);
  add("/problems", "The kinds of problems", content({"text/plain"}, text));
  add("/problems/{slug}", "What a kind of problem means, and what to do", content({"text/plain"}, text));
  json slugs = json::array();
  for (const auto& k : problem_kinds()) slugs.push_back(k.slug);
  paths["/problems/{slug}"]["parameters"] =
      json::array({parameter("path", "slug", true, {{"type", "string"}, {"enum", slugs}}, "The end of a problem's `type`.")});
  paths["/problems/{slug}"]["get"]["responses"]["404"] = {{"$ref", "#/components/responses/problem404"}};
  document["tags"].push_back({{"name", "documents"}, {"description", "What describes the system."}});
}

void add_operations(json& document, std::span<const fixed_path> rows, const system_declaration& system, const server_settings& settings) {
  auto& paths = document["paths"];
  document["components"]["schemas"].update(operator_schemas());
  operator_paths p(paths, settings);
  for (const auto& row : rows)
    if (!row.schema.empty()) p.look(row);
  p.probe("/actuator/health", "Health with components", "health");
  p.probe("/actuator/health/liveness", "Whether the node has to be restarted", "status");
  p.probe("/actuator/health/readiness", "Whether the node takes requests", "status");
  p.read("/actuator/prometheus", "Metrics", content({"text/plain"}, text));
  const json points = {
      {"type", "integer"}, {"format", "int64"}, {"minimum", 1}, {"maximum", INT64_MAX}, {"default", telemetry::history::points_max}};
  paths["/actuator/history"]["parameters"] = json::array({parameter("query", "last", false, points, "Only so many of the latest values.")});
  paths["/actuator/cluster"]["get"]["responses"]["404"] = {{"$ref", "#/components/responses/problem404"}};
  for (const auto* path : {"/actuator/holds", "/actuator/outbox"})
    paths[path]["parameters"] = json::array({context_parameter(system, "Only those of this context.")});
  paths["/actuator/traces/{id}"]["parameters"] =
      json::array({parameter("path", "id", true, {{"type", "string"}, {"pattern", "^[0-9a-f]{32}$"}}, "The id of the trace.")});
  paths["/actuator/traces/{id}"]["get"]["responses"]["404"] = {{"$ref", "#/components/responses/problem404"}};
  add_management(paths, settings);
  if (settings.faults_enabled) {
    p.read("/isHealthy", "Whether the node is no zombie", content({"text/plain"}, text));
    p.manage("/makeZombie", "get", "To make the node a zombie", {{"200", answer("It is one.", content({"text/plain"}, text))}}, {});
  }
  document["tags"].push_back({{"name", "operations"}, {"description", "How the node is."}});
  document["tags"].push_back(
      {{"name", "management"}, {"description", "What changes the node; see http.managementToken and security.keysFile."}});
}

}  // namespace crema::http::openapi
