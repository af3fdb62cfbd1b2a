// A PATCH is a JSON merge patch (RFC 7396): a member that the request leaves out keeps its value. The HTTP layer notes which fields were
// left out, and the aggregate's entity fills them in from the state on which the rule decides. All functions are pure.
#pragma once

#include <string>
#include <vector>

#include <crema/record.hpp>

namespace crema {

/// Fields of a command, each as a path of stored names, such as "address.city".
using kept_fields = std::vector<std::string>;

/// Returns the field of the state whose value the command's field `changed` replaces, or null. Such a field has the same name and type.
const field_spec* replaced_field(const field_spec& changed, const field_list& state);
/// Returns the command with the values that `state` has in the kept fields.
value with_kept_fields(const value& command, const kept_fields& kept, const value& state);

}  // namespace crema
