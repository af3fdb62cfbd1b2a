// Describes the query language in an OpenAPI document: filters, sort keys, totals and `expand`. The filters follow from the table in
// core/queries/operators.hpp. Pure.
#include "http/openapi/openapi_parts.hpp"
#include "http/resources/expansion.hpp"
#include "http/resources/totals_request.hpp"

namespace crema::http::openapi {

namespace {

std::string as_alternatives(const std::vector<std::string>& names) {
  std::string all;
  for (const auto& name : names) {
    all += all.empty() ? "(" : "|";
    for (const char c : name) all.append(std::string_view(".()").find(c) != std::string_view::npos ? "\\" : "") += c;
  }
  return all + ")";
}

// A parameter whose values are separated by commas.
json list_parameter(std::string_view name, json item, std::size_t most, const std::string& description) {
  auto schema = list_of(std::move(item));
  schema.update({{"minItems", 1}, {"maxItems", most}});
  auto listed = parameter("query", name, false, std::move(schema), description);
  listed.update({{"style", "form"}, {"explode", false}});
  return listed;
}

json filter_description(const record_type& row, const filter_parameter& filter) {
  const auto& field = spec_at(row, filter.of);
  const auto& used = operator_of(filter.is);
  std::string meaning(used.meaning);
  if (is_repeated(row, filter.of)) meaning += " The filters inside one list must hold for the same item.";
  if (used.operand == operand_kind::boolean) return parameter("query", filter.name, false, boolean_schema, meaning);
  auto schema = parameter_schema(field);
  for (const auto* of_the_field : {"description", "examples", "default"}) schema.erase(of_the_field);
  // A code generator writes a class for each `enum`, so only the equality filter has one.
  if (filter.is != comparison::equal && schema.contains("enum")) schema = matching("^" + as_alternatives(schema["enum"]) + "$");
  if (field.kind == field_kind::time && (filter.is == comparison::equal || is_range(filter.is)))
    meaning += " A date means that whole day in the system's time zone.";
  if (is_money_member(row, filter.of, money_amount))
    meaning += " In minor units. Any value but 0 needs the filter `" + name_at(row, ordering_fields(row, filter.of).front()) + "`.";
  if (used.operand != operand_kind::values) return parameter("query", filter.name, false, std::move(schema), meaning);
  if (field.kind == field_kind::text) meaning += " Put a value that contains a comma or a quote in double quotes.";
  return list_parameter(filter.name, std::move(schema), filter_choices_max, meaning);
}

}  // namespace

json filters_of(const resource_declaration& r, const finder_declaration* finder, const std::vector<std::string_view>& reserved) {
  auto all = json::array();
  for (const auto& filter : filter_parameters(r, finder, reserved)) all.push_back(filter_description(*r.row, filter));
  return all;
}

json operator_table() {
  auto all = json::array();
  for (const auto& o : filter_operators) all.push_back({{"name", o.name}, {"sign", o.sign}});
  return all;
}

json sort_key_schema(const record_type& row) {
  std::vector<std::string> names{"created"};
  for (const auto& at : query_fields(row))
    if (const auto& f = spec_at(row, at); !is_repeated(row, at) && (f.is_money || !f.has_parts())) names.push_back(name_at(row, at));
  const auto name = as_alternatives(names);
  return matching("^(" + name + "(," + name + ")*(,(asc|desc|ASC|DESC))?)?$");
}

json indexed_fields(const resource_declaration& r) {
  auto names = json::array();
  for (const auto& f : r.finders) {
    if (!f.up_to || f.is_for_constraint) continue;
    const auto last = field_of(f, f.fields.size() - 1);
    if (const auto columns = ordering_fields(*r.row, last); columns.size() == f.fields.size())
      names.push_back(name_at(*r.row, columns.size() > 1 ? money_around(*r.row, last).value_or(last) : last));
  }
  return names;
}

json totals_parameters_of(const resource_declaration& r) {
  auto sort = parameter("query", "sort", false, with_example(list_of(text), json::array({"count(),desc"})),
                        "Columns and a direction. Several values apply in order. The default is ascending by `groupBy`.");
  sort.update({{"style", "form"}, {"explode", true}});
  auto all = json::array(
      {list_parameter("groupBy", text, group_keys_max,
                      "The fields to group by, or `day(FIELD)`, `month(FIELD)` or `year(FIELD)` of a time."),
       list_parameter("totals", text, totals_max,
                      "`count()`, which is the default, or `count`, `sum`, `min`, `max` or `avg` of a field, as in `sum(FIELD)`."),
       std::move(sort), parameter_ref("page"), parameter_ref("finderSize"), parameter_ref("PreferPartial")});
  for (auto& filter : filters_of(r, nullptr, totals_parameters)) all.push_back(std::move(filter));
  return all;
}

void describe_expansion(json& document, const system_declaration& system, const context_declaration& context) {
  const auto offered = expandables_of(system, context);
  if (offered.empty()) return;
  const auto& r = context.resource.value();
  std::vector<std::string> names;
  auto embedded = described(object({}), "The resources that `expand` names, if the client may read them.");
  for (const auto& link : offered) {
    names.push_back(link.name);
    const auto target = schema_ref(row_component(system.contexts[link.context].resource.value().singular));
    embedded["properties"][link.name] = link.is_array ? list_of(target) : target;
  }
  document["components"]["schemas"][row_component(r.singular)]["properties"]["_embedded"] = with(std::move(embedded), "readOnly", true);
  const auto expand = list_parameter("expand", matching("^" + as_alternatives(names) + "$"), names.size(),
                                     "The references whose resources are returned in the member `_embedded` of each row.");
  std::vector<std::string> below{"", "/{id}"};
  for (const auto& f : r.finders)
    if (!f.is_index && !f.sum_of) below.push_back("/search/" + f.name);
  for (const auto& path : below) document["paths"]["/" + r.collection + path]["get"]["parameters"].push_back(expand);
}

}  // namespace crema::http::openapi
