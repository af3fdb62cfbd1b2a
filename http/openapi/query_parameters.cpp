// Describes the query language in an OpenAPI document: filters, sort keys, totals and `expand`. The filters follow from the table in
// core/queries/operators.hpp. Pure.
#include "core/reads/declared_sums.hpp"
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

// Equality and ranges on the row's own fields are parameters of their operation. All other filters are members of one object parameter,
// because a large row has hundreds of them, and a method of a generated Java client can have only 255 parameters.
bool is_direct_parameter(const record_type& row, const filter_parameter& filter) {
  const bool is_own_field = filter.of.field != id_field && !row.fields[filter.of.field].has_parts();
  return is_own_field && (filter.is == comparison::equal || is_range(filter.is));
}

json operand_schema(const record_type& row, const filter_parameter& filter) {
  switch (operator_of(filter.is).operand) {
    case operand_kind::boolean: return boolean_schema;
    case operand_kind::values:
    case operand_kind::fragment: return text;
    case operand_kind::value: break;
  }
  auto schema = parameter_schema(spec_at(row, filter.of));
  for (const auto* of_the_field : {"description", "examples", "default"}) schema.erase(of_the_field);
  return schema;
}

std::string filters_component(const resource_declaration& r) { return r.collection + "Filters"; }

}  // namespace

json filters_of(const resource_declaration& r, const finder_declaration* finder, const std::vector<std::string_view>& reserved) {
  auto all = json::array();
  for (const auto& filter : filter_parameters(r, finder, reserved)) {
    if (!is_direct_parameter(*r.row, filter)) continue;
    std::string meaning(operator_of(filter.is).meaning);
    if (spec_at(*r.row, filter.of).kind == field_kind::time) meaning += " A date means that whole day in the system's time zone.";
    all.push_back(parameter("query", filter.name, false, operand_schema(*r.row, filter), meaning));
  }
  if (finder == nullptr) all.push_back(parameter_ref(filters_component(r)));
  return all;
}

void add_further_filters(json& document, const resource_declaration& r) {
  auto schema = object({});
  for (const auto& filter : filter_parameters(r, nullptr, list_parameters)) {
    if (is_direct_parameter(*r.row, filter)) continue;
    auto& operand = schema["properties"][filter.name] = operand_schema(*r.row, filter);
    allow_additions(operand);  // a code generator would write a class for each `enum`
    drop_limits(operand);
  }
  std::string meaning =
      "Further filters. Each member is sent as a parameter of its own. An amount of money is in minor units, and needs a filter on its "
      "currency. The filters inside one list must hold for the same item.";
  for (const auto& o : filter_operators) meaning.append(" `[").append(o.name).append("]`: ").append(o.meaning);
  auto& filters = document["components"]["parameters"][parameter_component(filters_component(r))];
  filters = parameter("query", "furtherFilters", false, std::move(schema), meaning);
  filters.update({{"style", "form"}, {"explode", true}});
}

json operator_table() {
  auto all = json::array();
  for (const auto& o : filter_operators) all.push_back({{"name", o.name}, {"sign", o.sign}});
  return all;
}

json sort_key_schema(const record_type& row, const finder_declaration* finder) {
  std::vector<std::string> names{"created"};
  for (const auto& at : query_fields(row)) {
    if (finder != nullptr && finder->sum_of && at.field != id_field && !is_in_sum(row, *finder, at.field)) continue;
    if (const auto& f = spec_at(row, at); !is_repeated(row, at) && (f.is_money || !f.has_parts())) names.push_back(name_at(row, at));
  }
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
  const auto name = as_alternatives(names);
  const auto expand = parameter("query", "expand", false, matching("^(" + name + "(," + name + ")*)?$"),
                                "The references whose resources each row returns in `_embedded`, separated by commas.");
  std::vector<std::string> below{"", "/{id}"};
  for (const auto& f : r.finders)
    if (!f.is_index && !f.sum_of) below.push_back("/search/" + f.name);
  for (const auto& path : below) document["paths"]["/" + r.collection + path]["get"]["parameters"].push_back(expand);
}

}  // namespace crema::http::openapi
