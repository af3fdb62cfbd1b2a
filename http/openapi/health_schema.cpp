// The schema of /actuator/health, as health_report::components() assembles it from the details of each component.
#include <map>
#include <tuple>

#include "core/reports/condition.hpp"
#include "core/reports/health_components.hpp"
#include "http/openapi/report_schema.hpp"

namespace crema::http::openapi {

// Every component and every detail is optional. For example, a follower runs no actors, and only operators see the details.
json health_schema(json& components) {
  const auto status = one_of({std::begin(reports::health_states), std::end(reports::health_states)});
  std::map<std::string, json> details;
  const auto add = [&]<class... Components>(const Components&... /*each*/) {
    (details.emplace(Components::component, schema_of_fields<Components>(components)), ...);
  };
  std::apply(add, reports::health_components());
  for (const auto& kind : condition_kinds()) details.try_emplace(std::string(kind.component), object({}));
  std::vector<members> all;
  for (auto& [name, schema] : details) {
    schema.erase("required");
    if (const auto of_shard = schema; !schema["properties"].empty()) schema["properties"].emplace("shards", map_of(of_shard));
    schema["properties"].update({{"status", status}, {"problems", list_of(text)}});
    schema["required"] = {"status"};
    all.emplace_back(name, schema);
  }
  return object({{"status", status}, {"groups", list_of(text)}, {"components", object({}, all)}});
}

}  // namespace crema::http::openapi
