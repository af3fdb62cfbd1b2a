#include "http/openapi/openapi.hpp"

#include <map>
#include <set>

#include "http/access/authenticator.hpp"
#include "http/extension/api_extension.hpp"
#include "http/message/problem.hpp"
#include "http/openapi/openapi_parts.hpp"

namespace crema::http::openapi {

namespace {

json problem_responses() {
  std::map<unsigned, std::string> kinds;
  for (const auto& k : problem_kinds()) {
    auto& all = kinds[k.status];
    all.append(all.empty() ? "" : "\n\n").append("**").append(k.title).append("** (`/problems/").append(k.slug).append("`): ");
    all.append(k.meaning);
  }
  json responses;
  for (const auto& [status, all] : kinds) {
    auto& response = responses["problem" + std::to_string(status)] =
        answer(all, content("application/problem+json", schema_ref("problem")));
    auto& headers = response["headers"];
    if (status == 401) headers["WWW-Authenticate"] = header_ref("WWW-Authenticate");
    if (status == 405) headers["Allow"] = header_ref("Allow");
    if (status == 429 || status == 503) headers["Retry-After"] = header_ref("Retry-After");
  }
  return responses;
}

json shared_headers() {
  json all;
  const auto add = [&](const char* name, const json& schema, const char* meaning) { all[name] = described({{"schema", schema}}, meaning); };
  const json count = {{"type", "integer"}, {"minimum", 0}};
  add("traceparent", matching("^00-[0-9a-f]{32}-[0-9a-f]{16}-0[01]$"), "The W3C trace context of this request's handling.");
  add("ETag", text, "The version of this representation, for If-Match and If-None-Match.");
  add("Cache-Control", text, "The cache policy of this response.");
  add("Vary", text, "The request headers on which this response depends.");
  add("Location", formatted("uri"), "The URL of the new resource.");
  add("Idempotency-Replayed", one_of({"true"}), "This is the stored response to an earlier request with the same Idempotency-Key.");
  add("Crema-Pending-Shards", matching("^[0-9]+(, [0-9]+)*$"),
      "After a change of reference data: the shards that have not yet confirmed that they store it. After a read with "
      "`Prefer: partial` or `Crema-Read: local`: the shards that have not answered, whose transactions may be missing from the response.");
  add("Preference-Applied", text, "`wait=` and the maximum wait that was applied, in seconds.");
  add("Link", text,
      "Links by RFC 8288. For a list: the pages `first`, `prev`, `next` and `last`. For a change: the child resources that it creates, as "
      "`related`.");
  add("Crema-Stale-Shards", text,
      "The shards whose last changes the response may lack, such as `0, 3`. The rows come from a copy or from a view.");
  add("Crema-Stale-Sources", text, "The microservices whose last events the view may lack, such as `payment, drink`.");
  add("Crema-Missing-Shards", text, "The unavailable shards whose data the response lacks, such as `0, 3`.");
  add("Crema-Timeline", text, "The timeline id of the offsets. Every restore or recovery starts a new timeline.");
  add("Crema-From", text, "The start of a stream requested with `from=end`. Use it as `from` to reconnect before the first event.");
  add("Allow", text, "The methods that this resource supports.");
  add("Retry-After", count, "Seconds to wait before retrying.");
  add("WWW-Authenticate", text, "The required authentication scheme: `Bearer`.");
  return all;
}

json shared_parameters(const server_settings& settings) {
  const auto most = std::to_string(settings.page_size_max);
  const auto how_many = "The page size. Values above " + most + " are reduced to " + most + ".";
  const auto tag_list = with_example(matching(R"(^(\*|[, ]*((W/)?"[!#-~]*" *,[, ]*)*(W/)?"[!#-~]*"[, ]*)?$)"), "*");
  const json key = {{"type", "string"}, {"minLength", 1}, {"maxLength", 255}, {"pattern", "^[!-~]([ -~]*[!-~])?$"}};
  const std::pair<const char*, json> all[] = {
      {"id", parameter("path", "id", true, positive, "The id of the resource.")},
      {"page", parameter("query", "page", false, with(between(0, std::int64_t{1} << 40), "default", 0), "The page number, from 0.")},
      {"size", parameter("query", "size", false, with(positive, "default", settings.page_size_default), how_many)},
      {"cursor",
       parameter("query", "cursor", false, text, "The position of a page, taken from a paging link of the same list. It replaces `page`.")},
      {"finderSize", parameter("query", "size", false, with(positive, "default", settings.page_size_max), how_many)},
      {"If-Match", parameter("header", "If-Match", false, tag_list,
                             "Execute the request only if the resource has one of these ETags. Otherwise the response is 412.")},
      {"If-None-Match", parameter("header", "If-None-Match", false, tag_list,
                                  "Execute the request only if the resource has none of these ETags. Otherwise the response is 412.")},
      {"ifChanged", parameter("header", "If-None-Match", false, with_example(text, "\"1-0\""),
                              "Send the body only if its ETag is not in this list. Otherwise the response is 304.")},
      {"PreferPartial",
       parameter("header", "Prefer", false, with_example(text, "partial"),
                 "`partial`: leave out the rows, events and transactions of unavailable shards, instead of answering 503.")},
      {"Prefer", parameter("header", "Prefer", false, with_example(text, "wait=5"),
                           "`wait=5`: while the resource is pending, the response waits for up to 5 seconds (RFC 7240). "
                           "`partial`: a read leaves out a transaction whose outcome is unknown, instead of answering 503.")},
      {"Idempotency-Key", parameter("header", "Idempotency-Key", settings.require_idempotency_key, key,
                                    "A retry with the same key and content returns the first response, and is not executed again.")}};
  json named;
  for (const auto& [name, one] : all) named[parameter_component(name)] = one;
  return named;
}

json shared_schemas(time_format times) {
  auto problem = object(
      {}, {{"type", described(formatted("uri-reference"), "A page that explains this kind of problem.")},
           {"status", {{"type", "integer"}, {"minimum", 400}, {"maximum", 599}}},
           {{"title", "detail", "path"}, text},
           {"instance", formatted("uri-reference")},
           {"timestamp", time_schema(times)},
           {"error", described(text, "The reason phrase of the status.")},
           {"message", described(text, "The same text as `detail`.")},
           {"traceId", trace_id},
           {"outcome",
            described(text, "For a write: `not-done` if the request certainly has no effect, or `unknown` if it may have been executed.")},
           {"field", described(text, "The invalid field, parameter or header.")},
           {"pending",
            described(list_of(schema_ref("pendingEffect")), "For a request to /actuator/barrier: the work that is still unfinished.")}});
  problem["required"] = {"type", "status", "title", "detail", "instance", "timestamp", "error", "message", "path", "traceId"};
  const auto total = described(at_least(0), "The total for the whole list. Omitted if counting the matches would be slow.");
  const auto group = described(map_of(json::object()), "One group. Each key and each total has the name that it has in the request.");
  return {{"problem", described(problem, "RFC 9457, plus the error fields of the original services.")},
          {"page", object({{"size", at_least(0)}, {"number", at_least(0)}}, {{"totalElements", total}, {"totalPages", total}})},
          {"link", link_schema()},
          {"links", map_of(schema_ref("link"))},
          {"pageOfTotals",
           object({{"_embedded", object({{"totals", list_of(group)}})}, {"_links", schema_ref("links")}, {"page", schema_ref("page")}})},
          {"linksOnly", object({{"_links", schema_ref("links")}})}};
}

json components(const server_settings& settings, time_format times) {
  const auto bearer = described({{"type", "http"}, {"scheme", "bearer"}},
                                "A user's token (security.keysFile) or, for management, the value of http.managementToken.");
  const auto cookie = described({{"type", "apiKey"}, {"in", "cookie"}, {"name", session_cookie}},
                                "The cookie of a browser that has signed in at /session. A change needs the header `Crema-Page: 1`, too.");
  return {{"schemas", shared_schemas(times)},
          {"headers", shared_headers()},
          {"parameters", shared_parameters(settings)},
          {"responses", problem_responses()},
          {"securitySchemes", {{"bearer", bearer}, {"cookie", cookie}}}};
}

void collect_references(const json& part, std::set<std::string>& found) {
  if (part.is_object() && part.contains("$ref") && part["$ref"].is_string()) found.insert(part["$ref"].get<std::string>());
  if (part.is_structured())
    for (const auto& inner : part) collect_references(inner, found);
}

// Drops components that this system does not use, such as those for plain arrays or faults.
void drop_unused(json& document) {
  for (bool dropped = true; dropped;) {
    std::set<std::string> used;
    collect_references(document, used);
    dropped = false;
    for (auto& [kind, parts] : document["components"].items()) {
      if (kind == "securitySchemes") continue;
      const auto before = parts.size();
      std::erase_if(parts.get_ref<json::object_t&>(),
                    [&, k = kind](const auto& part) { return !used.contains("#/components/" + k + "/" + part.first); });
      dropped = dropped || parts.size() < before;
    }
  }
}

void replace_references(json& part, const std::map<json, json>& renamed) {
  if (part.is_object() && part.contains("$ref") && renamed.contains(part["$ref"])) part["$ref"] = renamed.at(part["$ref"]);
  if (part.is_structured())
    for (auto& inner : part) replace_references(inner, renamed);
}

// Gives the schemas of rows their final names. Each schema is named after its row. If another schema already has that name, the suffix
// "Row" is added.
void name_row_schemas(json& document) {
  auto& schemas = document["components"]["schemas"].get_ref<json::object_t&>();
  std::map<json, json> renamed;
  for (auto at = schemas.lower_bound(row_component("")); at != schemas.end() && at->first.starts_with(row_prefix); at = schemas.erase(at)) {
    auto name = at->first.substr(row_prefix.size());
    while (schemas.contains(name)) at->second["title"] = name += "Row";
    renamed[schema_ref(at->first)["$ref"]] = schema_ref(name)["$ref"];
    schemas[name] = std::move(at->second);
  }
  replace_references(document, renamed);
}

// Request schemas stay strict. All other schemas describe responses, and become extensible. Returns the names of the request schemas.
std::set<std::string> make_responses_extensible(json& document) {
  std::set<std::string> sent;
  for (const auto& item : document["paths"])
    for (const auto& operation : item)
      if (operation.is_object() && operation.contains("requestBody")) collect_references(operation["requestBody"], sent);
  for (std::size_t before = 0; before != sent.size();) {
    before = sent.size();
    for (const auto& name : std::set<std::string>(sent)) collect_references(document.at(json::json_pointer(name.substr(1))), sent);
  }
  std::set<std::string> requests;
  for (auto& [name, schema] : document["components"]["schemas"].items()) {
    if (sent.contains("#/components/schemas/" + name)) {
      requests.insert(name);
      continue;
    }
    allow_additions(schema);
    drop_limits(schema);
  }
  return requests;
}

}  // namespace

void drop_limits(json& part) {
  for (const auto* rule : {"minimum", "maximum", "minLength", "maxLength", "pattern"})
    if (part.is_object() && part.contains(rule) && part[rule].is_primitive()) part.erase(rule);
  if (part.is_structured())
    for (auto& inner : part) drop_limits(inner);
}

}  // namespace crema::http::openapi

namespace crema::http {

nlohmann::json openapi_document(std::span<const fixed_path> paths, const system_declaration& system, const server_settings& settings,
                                const std::string& prefix, const system_settings* own) {
  using nlohmann::json;
  const std::string about = "The " + system.name +
                            ": collections with their commands, finders and views, the stream of events, and management endpoints. Every "
                            "error is a problem (RFC 9457), and each kind of problem has a page below /problems.";
  json document = {{"openapi", "3.1.0"},
                   {"info", {{"title", "Crema: " + system.name}, {"version", CREMA_VERSION}, {"description", about}}},
                   {"servers", json::array({{{"url", prefix.empty() ? "/" : prefix}, {"description", "This node."}}})},
                   {"security", json::array()},
                   {"tags", json::array()},
                   {"paths", json::object()},
                   {"x-crema-operators", openapi::operator_table()},
                   {"components", openapi::components(settings, time_format_of(system))}};
  if (!settings.tokens.keys_file.empty() || settings.sessions)
    document["security"] = json::array({{{"bearer", json::array()}}, {{"cookie", json::array()}}});
  if (own != nullptr) openapi::add_webhooks(document, system, *own);
  openapi::add_paths(document, paths, system, settings);
  for (const auto& extension : settings.extensions) extension->describe(document);
  openapi::drop_unused(document);
  openapi::name_row_schemas(document);
  openapi::share_records(document, openapi::make_responses_extensible(document));
  return document;
}

std::string profile_of(const system_declaration& system, const resource_declaration& resource) {
  auto schema = openapi::row_schema(system, resource);
  openapi::allow_additions(schema);
  openapi::drop_record_marks(schema);
  return dump_json(schema);
}

}  // namespace crema::http
