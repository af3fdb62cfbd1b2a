// The HAL links from a resource to the aggregates that its fields refer to (http.md). The responses and the OpenAPI document both take
// the names of these links from here. All functions are pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <crema/declaration.hpp>

namespace crema::http {

/// The link of one reference. It points into the system's declaration.
struct reference_link {
  std::string name;  ///< such as "customer" or "lines.product"; no other link of the resource has this name
  const reference_declaration* declared = nullptr;
  const resource_declaration* target = nullptr;
  bool is_array = false;   ///< the field is a list, or is inside a list
  bool is_parent = false;  ///< the link that every child has to its parent is also the link of this reference
};

/// Returns a link for each reference of the context, except for those in hidden fields.
std::vector<reference_link> reference_links(const system_declaration& system, const context_declaration& context);

/// Appends these links as further members of `_links`, each after a comma. `base` is a result of base_url().
void append_reference_links(std::string& out, const std::vector<reference_link>& links, std::string_view base, const value& state);

}  // namespace crema::http
