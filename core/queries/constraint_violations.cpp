#include "core/queries/constraint_violations.hpp"

#include <algorithm>
#include <cctype>

#include <crema/text.hpp>

namespace crema {

bool has_constraints(const system_declaration& system) noexcept {
  return std::ranges::any_of(system.contexts, [](const context_declaration& c) { return has_constraints(c); });
}

std::optional<std::string> violated_constraint(const rejection& why) {
  if (why.kind == rejection_kind::conflict && why.detail.ends_with('.')) {
    auto clause = why.detail.substr(0, why.detail.size() - 1);
    clause.front() = static_cast<char>(std::tolower(static_cast<unsigned char>(clause.front())));
    return clause;
  }
  if (why.kind != rejection_kind::invalid) return std::nullopt;
  // The detail of a reference quotes the field's value. The positions in lists are dropped too, so that all rows share one description.
  auto field = why.field;
  for (auto open = field.find('['); open != std::string::npos; open = field.find('[')) field.erase(open, field.find(']', open) - open + 1);
  return (field.empty() ? "a hidden field" : in_quotes(field)) + " refers to an aggregate that does not exist";
}

std::string list_rows_by_id(const context_declaration& context, std::span<const std::uint64_t> ids, std::uint64_t count) {
  std::string names;
  for (const auto id : ids) names.append(names.empty() ? "" : ", ").append(context.name).append("/").append(std::to_string(id));
  return count > ids.size() ? names + " and " + std::to_string(count - ids.size()) + " more" : names;
}

}  // namespace crema
