// Generates the paths of an OpenAPI document: a system's collections, its events, the API descriptions, the session, and the operator
// endpoints.
#include <algorithm>
#include <cctype>

#include <crema/sender.hpp>
#include "core/base/telemetry/time_series.hpp"
#include "core/import/import_line.hpp"
#include "core/messages/forgotten.hpp"
#include "core/queries/backlog.hpp"
#include "core/queries/barrier.hpp"
#include "core/reads/declared_sums.hpp"
#include "core/reports/context.hpp"
#include "core/reports/erasures.hpp"
#include "core/reports/fault.hpp"
#include "core/reports/losses.hpp"
#include "core/reports/traces.hpp"
#include "http/extension/anonymous_access.hpp"
#include "http/message/problem.hpp"
#include "http/openapi/openapi_parts.hpp"
#include "http/openapi/report_schema.hpp"
#include "http/resources/node_reports.hpp"
#include "http/resources/paging.hpp"

namespace crema::http::openapi {

json parameter(const char* in, std::string_view name, bool required, json schema, const std::string& description) {
  return {{"in", in}, {"name", name}, {"required", required}, {"schema", std::move(schema)}, {"description", description}};
}

json answer(const std::string& description, json media, std::initializer_list<const char*> headers) {
  json response = {{"description", description}};
  for (const auto* name : {"traceparent", "Cache-Control"}) response["headers"][name] = header_ref(name);
  for (const auto* name : headers) response["headers"][name] = header_ref(name);
  if (!media.is_null()) response["content"] = std::move(media);
  return response;
}

namespace {

// The error statuses that any request can get, whatever its path.
constexpr unsigned of_any_request[] = {400, 405, 408, 413, 414, 417, 429, 431, 500, 501, 503};

struct operation {
  std::string tag, summary;
  json responses = json::object();
  std::vector<unsigned> problems{};  // error statuses in addition to of_any_request
  json parameters = json::array();
  json body = nullptr;
  std::string description{};  // if empty, the summary is used
  json security = nullptr;    // if null, the document's default applies
};

json problem_ref(unsigned status) { return {{"$ref", "#/components/responses/problem" + std::to_string(status)}}; }

// nlohmann::json calls this function whenever an operation is assigned to a part of the document.
void to_json(json& out, const operation& o) {
  out = {{"tags", json::array({o.tag})}, {"summary", o.summary}, {"description", o.description.empty() ? o.summary + "." : o.description}};
  if (!o.parameters.empty()) out["parameters"] = o.parameters;
  if (!o.body.is_null()) out["requestBody"] = o.body;
  if (!o.security.is_null()) out["security"] = o.security;
  auto& responses = out["responses"] = o.responses;
  for (const auto status : o.problems) responses.emplace(std::to_string(status), problem_ref(status));
  for (const auto status : of_any_request) responses.emplace(std::to_string(status), problem_ref(status));
}

// Returns the name that code generators give the operation: "get /orders/{id}/events" → "getOrdersByIdEvents". It depends only on the
// method and the path, so it is stable.
std::string operation_id(std::string method, const std::string& path) {
  bool upper = true;
  for (const char c : path) {
    if (c == '{') method += "By";
    const bool separates = c == '/' || c == '{' || c == '}' || c == '-' || c == '.';
    if (!separates) method += upper ? static_cast<char>(std::toupper(static_cast<unsigned char>(c))) : c;
    upper = separates;
  }
  return method;
}

json as_json(const json& schema) { return content("application/json", schema); }
// The server can respond with HAL or plain JSON, but this lists only HAL, the default. If both media types were listed, a client that
// oapi-codegen generates would compare the whole Content-Type with each of them. Neither would match, because the server adds a charset.
json as_hal(const std::string& name) { return content("application/hal+json", schema_ref(name)); }
json or_csv(json media) {
  constexpr auto options =
      "`text/csv;items=LIST` has a line for each item of a list. `text/csv;decimal=comma` has decimal commas. "
      "`text/csv;bom=false` has no byte order mark.";
  return with(std::move(media), "text/csv", {{"schema", described(text, options)}});
}
json as_text() { return content("text/plain", text); }
json body_of(json media) { return {{"required", true}, {"content", std::move(media)}}; }
json ok(const std::string& description, json media) { return {{"200", answer(description, std::move(media))}}; }
json query(const char* name, json schema, const char* meaning) { return parameter("query", name, false, std::move(schema), meaning); }

void add_tag(json& document, const std::string& name, const char* description) {
  document["tags"].push_back({{"name", name}, {"description", description}});
}

// Adds the conditional headers, the ETag, and the responses 304 and 412 to a GET operation.
operation conditional(operation o) {
  o.parameters.push_back(parameter_ref("If-Match"));
  o.parameters.push_back(parameter_ref("ifChanged"));
  for (const auto* name : {"ETag", "Vary"}) o.responses["200"]["headers"][name] = header_ref(name);
  o.responses["304"] = answer("Not modified: the ETag matches.", nullptr, {"ETag", "Vary"});
  o.problems.push_back(412);
  return o;
}

void add_head_and_options(json& path_item) {
  const auto& get = path_item.at("get");
  const auto summary = get.at("summary").get<std::string>();
  auto& head = path_item["head"] = described(with(get, "summary", summary + ": the headers only"), "Like GET, without the body.");
  auto& options = path_item["options"] = {
      {"tags", get.at("tags")}, {"summary", summary + ": the methods"}, {"description", "The methods that this resource supports."}};
  options["responses"]["200"] = answer("Headers only.", nullptr, {"Allow"});
  for (auto& [status, response] : head["responses"].items()) {
    response.erase("content");
    if (!response.contains("$ref")) continue;
    if (status != "422") options["responses"][status] = response;
    response = {{"description", "The response to GET, without the body."}};
  }
}

constexpr std::pair<verb, const char*> verb_methods[] = {
    {verb::create, "post"}, {verb::patch, "patch"}, {verb::replace, "put"}, {verb::remove, "delete"}};

bool offers(const resource_declaration& r, verb on) { return std::ranges::count(r.verbs, on, &verb_declaration::on) > 0; }

// `size` names the component that describes the page size parameter.
operation page_operation(const resource_declaration& r, const std::string& summary, const char* size,
                         const finder_declaration* f = nullptr) {
  auto sort = query("sort", with_example(list_of(sort_key_schema(*r.row, f)), json::array({"created,desc"})),
                    "Fields and a direction. Several values apply in order. `created,desc` sorts newest first. The default is oldest "
                    "first, or ascending by an indexed field that has a range filter.");
  sort["style"] = "form";
  sort["explode"] = true;
  auto found =
      ok("One page, with links to the others. A filtered page may be short or empty: the list ends where `next` is absent. As CSV: all "
         "rows, if neither page, size nor cursor is given.",
         or_csv(as_hal(r.collection + "Page")));
  found["200"]["headers"]["Crema-Missing-Shards"] = header_ref("Crema-Missing-Shards");
  return {
      r.collection, summary, found, {422}, json::array({parameter_ref("page"), parameter_ref(size), sort, parameter_ref("PreferPartial")})};
}

// Adds the cursor and the filters. They come after the other parameters, because generated clients take parameters by position.
operation with_filters(operation o, const resource_declaration& r, const finder_declaration* f = nullptr) {
  if (f == nullptr || !f->sum_of) o.parameters.push_back(parameter_ref("cursor"));
  if (f != nullptr && !f->fields.empty()) {
    o.description.append(o.description.empty() ? "" : " ").append("It also takes the filters of /" + r.collection + ".");
    return o;
  }
  for (auto& filter : filters_of(r, f, list_parameters)) o.parameters.push_back(std::move(filter));
  return o;
}

operation totals_operation(const resource_declaration& r) {
  operation o{r.collection,
              "Totals of /" + r.collection,
              ok("One page of groups. As CSV: all groups, if neither page nor size is given.", or_csv(as_hal("pageOfTotals"))),
              {422},
              totals_parameters_of(r)};
  o.responses["200"]["headers"]["Crema-Missing-Shards"] = header_ref("Crema-Missing-Shards");
  o.description =
      o.summary +
      ", by group. Filters select the rows. A parameter such as `sum(FIELD)[gt]` or `count()[gte]` selects groups. If a key or a "
      "total is inside a list, the items of that list are grouped. Money has a separate group for each currency.";
  return conditional(std::move(o));
}

// Returns the schema name of a row in a plain array or a stream. Such a row has an `id`, even in a Spring-compatible system.
std::string plain_row_name(const system_declaration& system, const resource_declaration& r) {
  return system.is_spring_compatible ? r.singular + "WithId" : row_component(r.singular);
}

// In the result of a query that sums rows, a field that is neither summed nor grouped by is always null. Its schema has no type, because
// code generators handle the type `null` badly.
json sum_schema(const system_declaration& system, const resource_declaration& r, const finder_declaration& sum) {
  auto schema = row_schema(system, r);
  if (system.is_spring_compatible) schema = with_id(std::move(schema));
  for (const auto* const member : {"$schema", "title"}) schema.erase(member);
  for (std::size_t at = 0; at < r.row->fields.size(); ++at)
    if (const auto& f = r.row->fields[at]; !f.hidden && !is_in_sum(*r.row, sum, at))
      schema["properties"][std::string(f.name)] = {
          {"description", "Always null, because this finder neither adds up this field nor groups by it."}};
  allow_additions(schema);
  return schema;
}

operation finder_operation(const system_declaration& system, const resource_declaration& r, const finder_declaration& f) {
  auto o = page_operation(r, f.name + " among /" + r.collection, "finderSize", &f);
  std::vector<std::string_view> among;
  among.reserve(f.among.size());
  for (const auto literal : f.among) among.push_back(f.parameter(*r.row, 0).literals[static_cast<std::size_t>(literal)]);
  if (first_parameter(f) > 0) o.description = "Only rows whose `" + f.path(*r.row, 0) + "` is `" + std::string(among.front()) + "`.";
  for (auto i = first_parameter(f); i < f.fields.size(); ++i) {
    const auto at = f.fields[i];
    auto field = f.parameter(*r.row, i);
    if (i == 0 && !among.empty()) field.literals.assign(among.begin(), among.end());
    const bool most = f.up_to && at == f.fields.back();
    const auto compared = r.row->fields[at].has_parts() ? "Any `" + f.path(*r.row, i) + "` equals this value." : "Equal to this value.";
    o.parameters.push_back(
        parameter("query", field.name, true, parameter_schema(field), most ? "Less than or equal to this value." : compared));
  }
  if (!f.plain_array) return o;
  const auto item = f.sum_of ? sum_schema(system, r, f) : schema_ref(plain_row_name(system, r));
  o.responses["200"] = answer("One page. The Link header has the URLs of the other pages.", or_csv(as_json(list_of(item))),
                              {"Link", "Crema-Missing-Shards"});
  o.description = "An array, oldest first. Without `sort`, pages count from the newest row.";
  if (!f.sum_of) return o;
  o.description = "An array: the integers and the money of the rows that " +
                  (f.fields.empty() ? "the filters select" : r.finders[*f.sum_of].name + " finds") + ", added up";
  for (const auto at : f.group_by) o.description.append(at == f.group_by.front() ? " for each " : " and ").append(r.row->fields[at].name);
  o.description +=
      ". Filters select the rows, and cannot name a summed field. A parameter such as `sum(FIELD)[gt]` selects sums. The `id` of a sum is "
      "only its position in this response.";
  return o;
}

// Returns the name of the schema of a command's request body. All PATCH commands of a resource share one schema. The schema of an action
// gets the suffix "Action", because a PATCH may offer the same command with a different body, which also has `status`.
std::string schema_name(const resource_declaration& r, const verb_declaration& v) {
  if (v.on == verb::patch && std::ranges::count(r.verbs, verb::patch, &verb_declaration::on) > 1) return r.singular + "Patch";
  return std::string(v.command->name) + (v.on == verb::action ? "Action" : "");
}

void add_body_schemas(json& schemas, const resource_declaration& r) {
  std::vector<json> patches;
  for (const auto& v : r.verbs) {
    if (v.on == verb::remove) continue;
    const auto body = body_schema(schemas[row_component(r.singular)], v);
    if (v.on == verb::patch) patches.push_back(body);
    schemas[schema_name(r, v)] = v.on == verb::patch && patches.size() > 1 ? merged_body_schema(patches) : body;
  }
}

json command_body(const resource_declaration& r, verb on) {
  auto media = as_json(schema_ref(schema_name(r, *std::ranges::find(r.verbs, on, &verb_declaration::on))));
  auto examples = json::object();
  for (const auto& v : r.verbs) {
    if (v.on != on) continue;
    if (auto body = example_body(v); !body.is_null()) examples[std::string(v.command->name)] = {{"value", std::move(body)}};
  }
  if (!examples.empty()) media["application/json"]["examples"] = std::move(examples);
  return body_of(std::move(media));
}

// A command may respond with an application-defined answer instead of the resource. Which commands do so is not known here, and code
// generators handle alternative schemas badly. So the response lists only the resource's schema, and this text describes the other case.
constexpr auto if_rule_answers =
    " If the command's rule gives an answer, the response is 200 instead: an `application/json` object with the fields of that answer, and "
    "without an ETag.";

operation command_operation(const resource_declaration& r, verb on) {
  operation o{r.collection, {}, json::object(), {404, 409, 422, 504}};
  if (on != verb::remove) {
    o.body = command_body(r, on);
    o.problems.push_back(415);
  }
  if (on != verb::create) {
    o.parameters = json::array({parameter_ref("If-Match"), parameter_ref("If-None-Match")});
    o.problems.push_back(412);
  }
  o.parameters.push_back(parameter_ref("Idempotency-Key"));
  if (on == verb::create) {
    o.summary = "Create a resource in /" + r.collection;
    o.description = o.summary + ". If the command leaves no resource, the response is 204, without a Location.";
    o.responses["201"] = answer("Created and durable.", as_hal(row_component(r.singular)), {"ETag", "Location", "Idempotency-Replayed"});
  } else if (on == verb::remove) {
    o.summary = "Remove or cancel a resource in /" + r.collection;
    o.description = o.summary + ".";
    o.responses["204"] = answer("The command has succeeded, and the change is durable.", nullptr, {"Idempotency-Replayed"});
  } else {
    o.summary = (on == verb::patch ? "Update a resource in /" : "Replace a resource in /") + r.collection;
    o.description = o.summary + ". You may send the full representation: read-only fields are ignored if they have their current values.";
    o.responses["200"] =
        answer("The updated resource. The change is durable.", as_hal(row_component(r.singular)), {"ETag", "Idempotency-Replayed"});
  }
  o.description += if_rule_answers;
  return o;
}

operation action_operation(const resource_declaration& r, const verb_declaration& v) {
  operation o{
      r.collection, "Run the action " + v.action + " on a resource in /" + r.collection, json::object(), {404, 409, 412, 415, 422, 504}};
  o.description = o.summary + ". A resource has the link `" + v.action + "` while its state allows the action." + if_rule_answers;
  o.parameters = json::array({parameter_ref("If-Match"), parameter_ref("If-None-Match"), parameter_ref("Idempotency-Key")});
  o.body = body_of(as_json(schema_ref(schema_name(r, v))));  // required, so that generated clients send its media type
  o.responses["200"] =
      answer("The updated resource. The change is durable.", as_hal(row_component(r.singular)), {"ETag", "Idempotency-Replayed"});
  return o;
}

// Adds OpenAPI links from a created resource to the operations on it. OpenAPI has no way to extract the id from the Location header, so a
// Spring-compatible system uses a regex extension that some tools understand.
void add_links(json& document, const system_declaration& system, json& created, const std::string& item) {
  const auto* const id_at = system.is_spring_compatible ? "$response.header.Location#regex:/([0-9]+)$" : "$response.body#/id";
  for (const auto* method : {"get", "patch", "put", "delete"}) {
    if (!document["paths"][item].contains(method)) continue;
    const auto id = operation_id(method, item);
    created["links"][id] = {{"$ref", "#/components/links/" + id}};
    document["components"]["links"][id] = {{"operationId", id}, {"description", "The created resource."}, {"parameters", {{"id", id_at}}}};
  }
}

// Copies the operations of /{collection}/{id}, and of its actions, to /{collection}/key/{key}.
void add_paths_by_key(json& paths, const resource_declaration& r) {
  const auto key = parameter("path", "key", true, {{"type", "string"}, {"minLength", 1}}, "The key of the resource.");
  std::vector<std::string> below{""};
  for (const auto& v : r.verbs)
    if (v.on == verb::action) below.push_back("/" + v.action);
  for (const auto& end : below)
    paths["/" + r.collection + "/key/{key}" + end] = with(paths["/" + r.collection + "/{id}" + end], "parameters", json::array({key}));
}

void add_collection(json& document, const system_declaration& system, const resource_declaration& r, const char* description) {
  add_tag(document, r.collection, description);
  auto& schemas = document["components"]["schemas"];
  schemas[row_component(r.singular)] = row_schema(system, r);
  schemas[row_component(r.singular)].erase("$schema");
  if (const auto plain = plain_row_name(system, r); plain != row_component(r.singular))
    schemas[plain] = with(with_id(schemas[row_component(r.singular)]), "title", plain);
  const auto embedded = object({{r.collection, list_of(schema_ref(row_component(r.singular)))}});
  schemas[r.collection + "Page"] = object({{"_embedded", embedded}, {"_links", schema_ref("links")}, {"page", schema_ref("page")}});
  add_body_schemas(schemas, r);
  add_further_filters(document, r);

  auto& paths = document["paths"];
  const auto all = "/" + r.collection, item = all + "/{id}";
  const auto list = conditional(page_operation(r, "List " + all, "size"));
  paths[all]["get"] = list;
  paths[item]["parameters"] = json::array({parameter_ref("id")});
  paths[item]["get"] =
      conditional({r.collection, "Get a resource from " + all, ok("The resource.", as_hal(row_component(r.singular))), {404}});
  add_head_and_options(paths[all]);
  add_head_and_options(paths[item]);
  // The filters are added to GET only after HEAD has been derived from it, because they are too many to repeat for HEAD.
  paths[all]["get"] = with(with_filters(list, r), "x-crema-indexed", indexed_fields(r));
  for (const auto& [on, method] : verb_methods)
    if (offers(r, on)) paths[on == verb::create ? all : item][method] = command_operation(r, on);
  for (const auto& v : r.verbs)
    if (v.on == verb::action)
      paths[item + "/" + v.action] = {{"parameters", json::array({parameter_ref("id")})}, {"post", action_operation(r, v)}};
  if (offers(r, verb::create)) add_links(document, system, paths[all]["post"]["responses"]["201"], item);
  paths[all + "/totals"]["get"] = totals_operation(r);
  paths[all + "/search"]["get"] =
      conditional({r.collection, "The finders of " + all, ok("A link for each finder, as a URI template.", as_hal("linksOnly"))});
  for (const auto& f : r.finders)
    if (!f.is_index) paths[all + "/search/" + f.name]["get"] = with_filters(conditional(finder_operation(system, r, f)), r, &f);
}

// Adds the response header `name` to each operation that changes the collection.
void add_response_header(json& paths, const resource_declaration& r, const char* name) {
  const auto add = [name](json& o) {
    for (const auto* status : {"200", "201", "204"})
      if (o["responses"].contains(status)) o["responses"][status]["headers"][name] = header_ref(name);
  };
  const auto all = "/" + r.collection, item = all + "/{id}";
  for (const auto& [on, method] : verb_methods)
    if (offers(r, on)) add(paths[on == verb::create ? all : item][method]);
  for (const auto& v : r.verbs)
    if (v.on == verb::action) add(paths[item + "/" + v.action]["post"]);
}

void add_violations(json& paths, const system_declaration& system, const context_declaration& c) {
  const auto all = "/" + c.resource->collection, item = all + "/{id}";
  for (const auto& [on, method] : verb_methods)
    if (offers(*c.resource, on)) describe_violations(paths[on == verb::create ? all : item][method], system, c, on);
  for (const auto& v : c.resource->verbs)
    if (v.on == verb::action) describe_violations(paths[item + "/" + v.action]["post"], system, c, v.on);
}

// The response headers of each operation that reads rows of the collection.
std::vector<json*> headers_of_reads(json& paths, const resource_declaration& r) {
  std::vector<std::string> below{"", "/{id}", "/totals"};
  for (const auto& f : r.finders)
    if (!f.is_index) below.push_back("/search/" + f.name);
  std::vector<json*> all;
  all.reserve(below.size());
  for (const auto& path : below) all.push_back(&paths["/" + r.collection + path]["get"]["responses"]["200"]["headers"]);
  return all;
}

// Reference data is copied to every shard, so its reads have Crema-Stale-Shards in place of Crema-Missing-Shards.
void add_headers_of_reads(json& paths, const context_declaration& c) {
  for (auto* const headers : headers_of_reads(paths, *c.resource)) {
    (*headers)["Crema-Pending-Shards"] = header_ref("Crema-Pending-Shards");
    if (!c.is_reference_data) continue;
    (*headers)["Crema-Stale-Shards"] = header_ref("Crema-Stale-Shards");
    headers->erase("Crema-Missing-Shards");
  }
}

void add_headers_of_reads(json& paths, const view_declaration& v) {
  for (auto* const headers : headers_of_reads(paths, v.resource))
    for (const auto* const name : {"Crema-Stale-Shards", "Crema-Stale-Sources"}) (*headers)[name] = header_ref(name);
}

// Adds Prefer: wait to each operation that responds with one resource of the collection.
void add_waiting(json& paths, const resource_declaration& r) {
  const auto add = [](json& o, const char* status) {
    o["parameters"].push_back(parameter_ref("Prefer"));
    o["responses"][status]["headers"]["Preference-Applied"] = header_ref("Preference-Applied");
  };
  const auto all = "/" + r.collection, item = all + "/{id}";
  if (offers(r, verb::create)) add(paths[all]["post"], "201");
  for (const auto* method : {"get", "head", "patch", "put"})
    if (paths[item].contains(method)) add(paths[item][method], "200");
  for (const auto& v : r.verbs)
    if (v.on == verb::action) add(paths[item + "/" + v.action]["post"], "200");
}

// If authentication is on, adds the anonymous security scheme to each operation that a grant of the role `anonymous` covers.
void add_anonymous_access(json& document, const resource_declaration& r, const server_settings& settings) {
  if (!settings.anonymous || document["security"].empty()) return;
  auto security = document["security"];
  security.push_back({{anonymous_role, json::array()}});
  const auto add = [&](const std::string& path, const char* method) { document["paths"][path][method]["security"] = security; };
  const auto all = "/" + r.collection, item = all + "/{id}";
  for (const auto& g : r.grants) {
    if (g.role != anonymous_role) continue;
    document["components"]["securitySchemes"][anonymous_role] = {
        {"type", "apiKey"}, {"in", "header"}, {"name", settings.anonymous->header()}};
    const auto may = [&](std::string_view what) { return std::ranges::count(g.allowed_operations, what) > 0; };
    if (may("read"))
      for (const auto& path : {item, item + "/events"}) add(path, "get");
    if (may("read") && !g.own) {
      for (const auto& path : {all, all + "/totals"}) add(path, "get");
      for (const auto& f : r.finders)
        if (!f.is_index) add(all + "/search/" + f.name, "get");
    }
    for (const auto& v : r.verbs) {
      if (!may(name_of(v))) continue;
      if (v.on == verb::action) add(item + "/" + v.action, "post");
      for (const auto& [on, method] : verb_methods)
        if (v.on == on) add(on == verb::create ? all : item, method);
    }
  }
}

operation webhook_operation(const std::string& service, bool is_post) {
  operation o{"webhooks", is_post ? "A webhook of " + service : "The URL to which " + service + " redirects the browser"};
  o.description = o.summary + ". The service defines the format of the request. Other clients should not use this endpoint.";
  o.responses["200"] = answer("The webhook's effect is durable, or the webhook needed no change.");
  o.responses["303"] = answer("Redirects the browser.");
  o.responses["303"]["headers"]["Location"] = described({{"schema", formatted("uri-reference")}}, "The redirect target.");
  if (is_post) o.body = body_of(content("application/octet-stream", formatted("binary")));
  o.security = json::array();
  return o;
}

json context_names(const system_declaration& system) {
  std::vector<std::string> names;
  for (const auto& c : system.contexts) names.push_back(c.name);
  return one_of(names);
}

json event_names(const system_declaration& system) {
  std::vector<std::string> names;
  for (const auto& c : system.contexts)
    for (const auto& h : c.events) names.emplace_back(h.type->name);
  names.emplace_back(person_forgotten::type_name);
  return one_of(names);
}

json event_schema(const system_declaration& system) {
  auto schema =
      open_object({{"eventType", event_names(system)},
                   {"timestamp", system.is_spring_compatible ? described(text, "UTC, as 20210119130159.") : formatted("date-time")},
                   {"id", described(number, "The id of the aggregate.")},
                   {"offset", described(number,
                                        "The event's position in the stream. Offsets increase strictly; with `Prefer: partial`, they "
                                        "increase only within each shard.")},
                   {"traceId", trace_id},
                   {"context", context_names(system)}});
  schema["properties"]["principal"] = schema_ref("recordedPrincipal");
  schema["properties"]["_next"] = described(text, "In NDJSON with `Prefer: partial`: the `from` that resumes after this event.");
  schema["properties"]["_traceparent"] = described(text, "In a consumer group's batch: the W3C trace context of the event.");
  schema["required"] = {"eventType", "timestamp", "id", "offset", "traceId", "context"};
  return described(schema, "An event, with the aggregate's fields at that time.");
}

operation stream_operation(const std::string& tag, const std::string& summary, unsigned problem, json filters = json::array()) {
  operation o{tag, summary, json::object(), {problem, 410}, std::move(filters)};
  o.description = summary + ", oldest first: as NDJSON, or as server-sent events if `Accept` names them.";
  const std::string place = "([0-9a-f]{16}-)?[0-9]{1,18}(,[0-9]{1,2}:[0-9]{1,18})*";
  o.parameters.push_back(
      query("from", matching("^(end|" + place + ")$"),
            "The first offset to read, optionally prefixed with its timeline id and a hyphen, like the ids of "
            "server-sent events. `end`: only new events. The position of a partial stream also lists the shards that lag."));
  o.parameters.push_back(query("follow", boolean_schema,
                               "Whether the stream continues with new events; by default server-sent events do, and NDJSON does not."));
  o.parameters.push_back(parameter("header", "Last-Event-ID", false, matching("^(" + place + ")?$"),
                                   "The last offset received. Takes precedence over `from`."));
  o.parameters.push_back(parameter_ref("PreferPartial"));
  const json lines = {{"type", "string"}, {"contentMediaType", "application/json"}, {"contentSchema", schema_ref("event")}};
  const auto media = with(content("application/x-ndjson", lines), "text/event-stream", {{"schema", text}});
  o.responses["200"] = answer(
      "One event per line. With `Prefer: partial`, a line with `missingShards` is sent whenever the set of unavailable shards changes.",
      media, {"Crema-Timeline", "Crema-From", "Crema-Missing-Shards"});
  return o;
}

void add_groups(json& paths, const server_settings& settings) {
  const auto name = with(not_empty, "maxLength", 255);
  auto& get = paths["/events"]["get"];
  for (const auto& more :
       {query("group", name,
              "Fetch the next batch of this consumer group, as NDJSON. Cannot be combined with `from`, `follow`, `type` and `id`."),
        query("member", name, "With `group`: the reader's name, which operators see."),
        query("size", between(1, settings.page_size_max), "With `group`: the maximum number of events. Default: 100."),
        query("waitMs", at_least(0), "With `group`: how long to wait for a batch, up to 30 seconds.")})
    get["parameters"].push_back(more);
  get["responses"]["200"]["headers"]["Crema-Receipt"] =
      described({{"schema", text}}, "The receipt for acknowledging a consumer group's batch, if the batch has events.");
  operation o{
      "events", "Acknowledge a batch of a consumer group", {{"204", answer("The group's offsets are durable.")}}, {409, 410, 415, 422}};
  o.body = body_of(as_json(open_object({{"group", name}, {"receipt", described(text, "The batch's header Crema-Receipt.")}})));
  paths["/events/acknowledgements"]["post"] = o;
}

void add_events(json& document, const system_declaration& system, const server_settings& settings) {
  add_tag(document, "events", "The event stream.");
  document["components"]["schemas"]["event"] = event_schema(system);
  auto& paths = document["paths"];
  const auto filters = json::array({query("type", event_names(system), "Only events of this type."),
                                    query("context", context_names(system), "Only events of this context."),
                                    query("id", positive, "Only events of aggregates with this id.")});
  paths["/events"]["get"] = stream_operation("events", "The events of the whole system", 409, filters);
  paths["/events"]["get"]["responses"]["200"]["headers"]["Crema-Pending-Shards"] = header_ref("Crema-Pending-Shards");
  add_groups(paths, settings);
  const auto tree =
      ok("The commands, events and messages of every conversation in which the resource took part, as a tree of causes and effects.",
         as_json(schema_ref("causalTree")));
  for (const auto& c : system.contexts) {
    if (!c.resource) continue;
    const auto& name = c.resource->collection;
    auto& events = paths["/" + name + "/{id}/events"];
    auto& trace = paths["/" + name + "/{id}/trace"];
    events["parameters"] = trace["parameters"] = json::array({parameter_ref("id")});
    events["get"] = stream_operation(name, "The events of a resource in /" + name, 404);
    trace["get"] = conditional({name, "The causal tree of a resource in /" + name, tree, {404}});
    for (auto* const path : {&events, &trace})
      (*path)["get"]["responses"]["200"]["headers"]["Crema-Pending-Shards"] = header_ref("Crema-Pending-Shards");
  }
  for (const auto& v : system.views) {
    const auto& name = v.resource.collection;
    const json lines = {
        {"type", "string"}, {"contentMediaType", "application/json"}, {"contentSchema", schema_ref(plain_row_name(system, v.resource))}};
    const auto media = with(content("application/x-ndjson", lines), "text/event-stream", {{"schema", text}});
    const auto follow = query("follow", boolean_schema,
                              "Whether the stream stays open and sends the row again after changes. The default is true for server-sent "
                              "events, and false for NDJSON.");
    auto& events = paths["/" + name + "/{id}/events"];
    events["parameters"] = json::array({parameter_ref("id")});
    events["get"] =
        operation{name, "Watch a row of /" + name + " for changes", ok("The row, on one line.", media), {404}, json::array({follow})};
  }
}

void add_export(json& document) {
  add_tag(document, "export", "All data at once.");
  const json lines = {{"type", "string"},
                      {"contentMediaType", "application/json"},
                      {"contentSchema", object({{"collection", text}, {"rows", list_of(any_object)}})}};
  document["paths"]["/export.ndjson"]["get"] =
      operation{"export", "The rows of all collections and views, from one state",
                ok("One line for each page of each collection.", with(as_text(), "application/x-ndjson", {{"schema", lines}}))};
}

void add_documents(json& document, const system_declaration& system) {
  add_tag(document, "documents", "Descriptions of the API.");
  const auto add = [&](const std::string& path, const std::string& summary, json media) -> json& {
    return document["paths"][path]["get"] = conditional({"documents", summary, ok(summary + ".", std::move(media))});
  };
  add("/", "Links to every collection", as_hal("linksOnly"))["responses"]["302"] =
      answer("Redirects to the web UI if `Accept` prefers HTML.", nullptr, {"Vary"});
  add("/profile", "Links to the JSON Schema of every collection", as_hal("linksOnly"));
  const auto add_profile = [&](const std::string& name) {
    add("/profile/" + name, "The JSON Schema of /" + name, content("application/schema+json", any_object));
  };
  for (const auto& c : system.contexts)
    if (c.resource) add_profile(c.resource->collection);
  for (const auto& v : system.views) add_profile(v.resource.collection);
  add("/openapi.json", "This document", as_json(any_object));
  add("/problems", "The kinds of problems", as_text());
  add("/problems/{slug}", "The cause and remedy of a problem type", as_text())["responses"]["404"] = problem_ref(404);
}

json session_schema() {
  const auto own = map_of({{"oneOf", json::array({text, number})}});
  return object(
      {{"asks", described(boolean_schema, "Whether this node requires authentication. If false, the other fields are absent.")}},
      {{"signedIn", boolean_schema},
       {"issuer", described(boolean_schema, "Whether /session/sign-in leads to the issuer of tokens.")},
       {"tokens", described(boolean_schema, "Whether tokens or API keys are accepted. Present if a module offers another way to sign in.")},
       {"name", text},
       {"roles", list_of(text)},
       {"own", described(own, "The fields and values that identify the principal's own rows.")},
       {"until", described(formatted("date-time"), "When the token expires. Omitted if it never expires.")}});
}

void add_session(json& document) {
  add_tag(document, "session", "Browser sign-in.");
  document["components"]["schemas"]["session"] = described(session_schema(), "The browser's session.");
  const auto add = [&](const char* path, const char* method, const char* summary, const json& responses, std::vector<unsigned> problems,
                       const json& parameters, const json& body = nullptr) {
    const auto open_to_everybody = json::array();
    document["paths"][path][method] =
        operation{"session", summary, responses, std::move(problems), parameters, body, {}, open_to_everybody};
  };
  const auto session = ok("The browser's session.", as_json(schema_ref("session")));
  const auto from_page = json::array({parameter(
      "header", "Crema-Page", true, one_of({"1"}),
      "CSRF protection: a page of another origin cannot send this header. Required for every change that uses the session cookie.")});
  const auto token = open_object({{"token", matching("^[ \\t\\r\\n]*[!-~]+[ \\t\\r\\n]*$")}});
  add("/session", "get", "Get the browser's session", session, {}, json::array());
  add("/session", "post", "Sign in with a token", session, {401, 403, 409, 415, 422, 504}, from_page, body_of(as_json(token)));
  add("/session", "delete", "Sign out", {{"204", answer("The token is no longer accepted.")}}, {403, 504}, from_page);

  json redirect = {{"302", answer("Redirects the browser.")}};
  redirect["302"]["headers"]["Location"] = described({{"schema", formatted("uri-reference")}}, "The redirect target.");
  add("/session/sign-in", "get", "Sign in at the token issuer", redirect, {404},
      json::array({query("to", matching("^/ui/[a-z]*$"), "The page to go to afterwards.")}));
  add("/session/callback", "get", "The callback from the token issuer", redirect, {401, 403, 404},
      json::array({query("state", text, "Identifies the sign-in attempt."), query("code", text, "The single-use authorization code."),
                   query("error", text, "The issuer's error code.")}));
}

// Marks the operation as a management operation, and adds the credentials that it needs.
operation managing(operation o, const server_settings& settings) {
  o.tag = "management";
  o.problems.insert(o.problems.end(), {401, 403});
  o.security = json::array({{{"bearer", json::array()}}});
  if (!settings.tokens.keys_file.empty() || settings.sessions) o.security.push_back({{"cookie", json::array()}});
  if (settings.management_token.empty()) o.security.push_back(json::object());
  return o;
}

// Returns the schema of an aggregate's name, such as "order/11".
json aggregate_names(const system_declaration& system) {
  std::string contexts;
  for (const auto& c : system.contexts) contexts += (contexts.empty() ? "" : "|") + c.name;
  return matching("^(" + contexts + ")/[1-9][0-9]{0,17}$");
}

void add_backlog_parameters(json& paths, const system_declaration& system) {
  const std::string id = "[0-9]{1,18}(-[1-9][0-9]{0,8})?";
  auto all = json::array(
      {query("id", matching("^" + id + "(," + id + ")*$"), "Only the entries with these ids, separated by commas."),
       query("context", context_names(system), "Only entries for this context or external service."),
       query("aggregate", aggregate_names(system), "Only entries from or to this aggregate."),
       query("kind", one_of(std::vector<std::string>(backlog_kinds.begin(), backlog_kinds.end())), "Only entries of this kind."),
       query("message", not_empty, "Only commands or calls of this name."),
       query("error", not_empty, "Only entries whose last error contains this text."),
       query("olderThanMs", between(0, INT64_MAX), "Only entries of at least this age."),
       query("newerThanMs", between(0, INT64_MAX), "Only entries of less than this age.")});
  for (const auto* const path : {"/actuator/deadletters", "/actuator/outbox", "/actuator/calls"}) paths[path]["parameters"] = all;
  all.push_back(query("dryRun", boolean_schema, "Report what would be done, and change nothing."));
  for (const std::string change : {"deadletters/replay", "deadletters/drop", "outbox/retry", "outbox/drop", "calls/retry", "calls/drop"})
    paths["/actuator/" + change]["parameters"] = all;
}

void add_management(json& document, std::span<const fixed_path> rows, const server_settings& settings) {
  auto& paths = document["paths"];
  auto& components = document["components"]["schemas"];
  const auto empty = described({{"content", as_json(schema_ref("emptyRequest"))}}, "An empty object, or no body.");
  const auto add = [&](const char* method, const std::string& path, const std::string& summary, const json& responses,
                       std::vector<unsigned> problems, const char* body = nullptr) {
    operation o{{}, summary, responses, std::move(problems)};
    if (std::string_view(method) == "post") o.body = body == nullptr ? empty : body_of(as_json(schema_ref(body)));
    if (std::string_view(method) != "get")  // a management action rejects input that it does not understand
      for (const unsigned status : {400U, 415U, 422U})
        if (std::ranges::count(o.problems, status) == 0) o.problems.push_back(status);
    paths[path][method] = managing(std::move(o), settings);
  };
  const auto report = [&]<class Report>(const Report& /*of_type*/) { return as_json(schema_of_report<Report>(components)); };
  const json nothing = {{"204", answer("Done.")}};

  for (const std::string action : {"stop", "start"})
    add("post", "/actuator/contexts/{name}/" + action, "Request to " + action + " a context", ok("Done.", report(reports::context_state())),
        {404, 409, 415});
  for (const auto& row : rows)
    if (const auto& made = row.response; !row.summary.empty() && row.allow.starts_with("POST"))
      add("post", std::string(row.path), std::string(row.summary),
          made.schema != nullptr ? ok("The outcome.", as_json(made.schema(components))) : nothing,
          {made.statuses.begin(), made.statuses.end()});
  add("post", "/actuator/calls/{call}/resolve", "Resolve a call with its service's response, or as unknown", nothing, {404, 409, 415, 422},
      "callResolution");
  const auto settled = ok("The items are settled.", report(reports::settlement_outcome()));
  add("post", "/actuator/losses/resolve", "Resolve an open item whose invariants hold", settled, {404, 409, 504}, "resolveRequest");
  add("post", "/actuator/losses/write-off", "Write off one open item, or all", settled, {404, 504}, "writeOffRequest");
  const std::string node = "/actuator/cluster/{node}";
  add("delete", node, "Remove a permanently lost node from the cluster", nothing, {404, 409});
  add("post", node + "/drain", "Drain a node of leadership and requests before stopping it", nothing, {404, 409, 415});
  add("post", node + "/add", "Return a drained node to service", nothing, {404, 409, 415});
  add("post", node + "/lead", "Transfer leadership to a node", nothing, {404, 409, 415});
  add("delete", "/actuator/groups/{name}", "Delete a consumer group that has no members", nothing, {404, 409});
  add("delete", "/actuator/senders/{sender}", "Lift the rejection of a sender, on all nodes", nothing, {404});
  add("get", "/actuator/barrier", "Wait until all acknowledged changes have had their effects",
      ok("All effects are complete.", report(reports::passed_barrier())), {400, 409});
  paths["/actuator/barrier"]["parameters"].push_back(
      query("timeoutMs", with(between(1, barrier_timeout_ms_max), "default", barrier_timeout_ms_default), "The longest time to wait."));
  add("get", "/actuator/erasures", "Erasures of personal data", ok("The erasures, newest first.", report(reports::erasures())), {});
  add("post", "/actuator/erasures", "Erase a person's data", {{"202", answer("The erasure has begun.", report(reports::erasure()))}},
      {415, 422}, "erasureRequest");
  paths["/actuator/erasures"]["post"]["parameters"].push_back(query("dryRun", boolean_schema, "Only find what would be erased."));
  const std::string lines = "/actuator/imports/{name}/lines";
  add("post", lines, "Import a batch of lines",
      ok("The numbers of imported and skipped lines. If `stopped` is present, the import has stopped at that line.",
         report(reports::import_outcome())),
      {413});
  paths[lines]["post"]["requestBody"] = body_of(content("application/octet-stream", formatted("binary")));
  paths[lines]["post"]["parameters"].push_back(
      query("firstLine", with(between(1, import_number_max), "default", 1), "The number of the body's first line in its file."));
  add("post", "/actuator/backup", "Take a backup", ok("The copy is complete.", report(reports::backup())), {409, 415, 422},
      "backupRequest");
  const auto fault = schema_of_report<reports::fault>(components), removed = report(reports::removed_faults());
  if (!settings.faults_enabled) return;  // the remaining paths exist only with faults.enabled
  add("get", "/actuator/faults", "Injected faults", ok("The faults, and how often each fired.", as_json(list_of(fault))), {404});
  add("post", "/actuator/faults", "Inject a fault", {{"201", answer("The fault is active.", as_json(fault), {"Location"})}},
      {404, 415, 422}, "faultRequest");
  add("delete", "/actuator/faults", "Remove all faults", ok("The number of removed faults.", removed), {404});
  add("get", "/actuator/faults/{id}", "One injected fault", ok("The fault, and how often it fired.", as_json(fault)), {404});
  add("delete", "/actuator/faults/{id}", "Remove a fault", nothing, {404});
  add("get", "/makeZombie", "Make the node a zombie, which fails its liveness check", ok("The node is a zombie.", as_text()), {});
}

operation operator_report(const std::string& summary, json media) { return {"operations", summary, ok(summary + ".", std::move(media))}; }

operation health_probe(const char* summary, const char* schema) {
  const auto media = as_json(schema_ref(schema));
  // The body of a 503 is either the probe's result, or a problem document if the request was rejected before the probe ran. So this
  // response has two JSON media types, and each must be spelled exactly as the server sends it. as_hal() explains why.
  const json down = {{std::string(http::content::json), media.front()}, {"application/problem+json", {{"schema", schema_ref("problem")}}}};
  return {"operations", summary, with(ok("UP.", media), "503", answer("DOWN.", down))};
}

void add_operations(json& document, std::span<const fixed_path> rows, const server_settings& settings) {
  add_tag(document, "operations", "The state of the node.");
  add_tag(document, "management", "Operations that change the node; see http.managementToken and security.keysFile.");
  auto& components = document["components"]["schemas"];
  add_request_schemas(components);
  components["health"] = health_schema(components);
  // Other parts of the document refer to these by name.
  add_schemas_of<reports::probe, reports::causal_tree, reports::pending_effect>(components);
  auto& paths = document["paths"];
  for (const auto& row : rows) {
    if (row.summary.empty() || !row.allow.starts_with("GET")) continue;
    const auto o = operator_report(std::string(row.summary), as_json(row.response.schema(components)));
    paths[std::string(row.path)]["get"] = has(row.traits, path_trait::is_management) ? managing(o, settings) : o;
    if (has(row.traits, path_trait::by_leader))
      paths[std::string(row.path)]["get"]["responses"]["200"]["headers"]["Crema-Missing-Shards"] = header_ref("Crema-Missing-Shards");
  }
  for (const auto* path : {"/actuator/cluster", "/actuator/history", "/actuator/settings", "/actuator/traces/{id}"})
    paths[path]["get"]["responses"]["404"] = problem_ref(404);
  paths["/actuator/health"]["get"] = health_probe("The health of this process, with components", "health");
  paths["/actuator/health/liveness"]["get"] = health_probe("Whether the node has to be restarted", "status");
  paths["/actuator/health/readiness"]["get"] = health_probe("Whether the node accepts requests", "status");
  paths["/actuator/prometheus"]["get"] = operator_report("Metrics", as_text());
  if (settings.faults_enabled) paths["/isHealthy"]["get"] = operator_report("Whether the node is alive, and not a zombie", as_text());
  add_management(document, rows, settings);
}

// Adds each parameter in the table below to all paths that begin with its prefix.
void add_parameters(json& paths, const system_declaration& system) {
  std::vector<std::string> slugs;
  for (const auto& k : problem_kinds()) slugs.emplace_back(k.slug);
  const auto context = query("context", context_names(system), "Only entries of this context.");
  const auto shard = query("shard", between(0, INT64_MAX), "The shard, if there are several. Default: all.");
  const std::pair<const char*, json> parameters[] = {
      {"/problems/{slug}", parameter("path", "slug", true, one_of(slugs), "The last segment of a problem's `type`.")},
      {"/actuator/history",
       query("last", with(positive, "default", telemetry::time_series::points_max), "The number of most recent values to return.")},
      {"/actuator/history", query("node", not_empty, "Only this node of a cluster.")},
      {"/actuator/settings", query("node", not_empty, "The node of a cluster. Default: the node that answers.")},
      {"/actuator/locks", context},
      {"/actuator/actors", context},
      {"/actuator/actors", query("aggregate", aggregate_names(system), "Only this aggregate, with the messages in its mailbox.")},
      {"/actuator/traces/{id}", parameter("path", "id", true, trace_id, "The id of the trace.")},
      {"/actuator/contexts/{name}", parameter("path", "name", true, not_empty, "The name of the context.")},
      {"/actuator/cluster/{node}", parameter("path", "node", true, not_empty, "The name of the node.")},
      {"/actuator/groups/{name}", parameter("path", "name", true, not_empty, "The name of the group.")},
      {"/actuator/senders/{sender}", parameter("path", "sender", true, not_empty, "The sender's `id` in /actuator/senders.")},
      {"/actuator/imports/{name}", parameter("path", "name", true, not_empty, "The name of the import.")},
      {"/actuator/faults/{id}", parameter("path", "id", true, positive, "The fault's `id` in /actuator/faults.")},
      {"/actuator/calls/{call}", parameter("path", "call", true, not_empty, "The call's `id` in /actuator/calls, such as 4711-1.")},
      {"/actuator/deadletters", shard},
      {"/actuator/faults", shard}};
  for (auto& [path, item] : paths.items())
    for (const auto& [beginning, one] : parameters)
      if (path.starts_with(beginning)) item["parameters"].push_back(one);
  std::vector<std::string> services;
  for (const auto& c : system.contexts)
    if (c.service) services.push_back(c.name);
  if (services.empty()) return;
  paths["/actuator/calls/resume"]["parameters"].push_back(query("service", one_of(services), "Only the calls to this external service."));
}

}  // namespace

void add_webhooks(json& document, const system_declaration& system, const system_settings& settings) {
  for (const auto& c : system.contexts) {
    if (!c.service || !c.is_used(settings)) continue;
    for (const auto& w : c.service->webhooks)
      document["paths"][w.path][w.method == "POST" ? "post" : "get"] = webhook_operation(c.name, w.method == "POST");
  }
  if (!document["paths"].empty()) add_tag(document, "webhooks", "Requests from external services.");
}

void add_paths(json& document, std::span<const fixed_path> rows, const system_declaration& system, const server_settings& settings) {
  for (const auto& c : system.contexts)
    if (c.resource) add_collection(document, system, *c.resource, "Resources and their commands.");
  for (const auto& c : system.contexts)
    if (c.resource) add_violations(document["paths"], system, c);
  for (const auto& c : system.contexts)
    if (c.resource && c.is_pending) add_waiting(document["paths"], *c.resource);
  for (const auto& c : system.contexts)
    if (c.resource && c.is_reference_data) add_response_header(document["paths"], *c.resource, "Crema-Pending-Shards");
  for (const auto& c : system.contexts)
    if (c.parent) add_response_header(document["paths"], *system.contexts[c.parent->context].resource, "Link");
  for (const auto& c : system.contexts)
    if (c.resource) add_headers_of_reads(document["paths"], c);
  for (const auto& c : system.contexts)
    if (c.resource) describe_expansion(document, system, c);
  for (const auto& v : system.views) add_collection(document, system, v.resource, "A view: read only.");
  for (const auto& v : system.views) add_headers_of_reads(document["paths"], v);
  add_events(document, system, settings);
  add_export(document);
  for (const auto& c : system.contexts)
    if (c.resource) add_anonymous_access(document, *c.resource, settings);
  for (const auto& v : system.views) add_anonymous_access(document, v.resource, settings);
  for (const auto& c : system.contexts)
    if (c.key_of) add_paths_by_key(document["paths"], *c.resource);
  for (const auto& v : system.views)
    if (v.key_finder) add_paths_by_key(document["paths"], v.resource);
  add_documents(document, system);
  add_session(document);
  add_operations(document, rows, settings);
  add_backlog_parameters(document["paths"], system);
  add_parameters(document["paths"], system);
  for (auto& [path, item] : document["paths"].items())
    for (auto& [method, one] : item.items())
      if (one.is_object()) one["operationId"] = operation_id(method, path);
}

}  // namespace crema::http::openapi
