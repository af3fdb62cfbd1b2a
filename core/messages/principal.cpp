#include <crema/principal.hpp>

namespace crema {

principal::principal(principal_kind kind, std::string_view id, std::string_view name) : kind_(kind) {
  if (!id.empty() || !name.empty()) texts_ = std::make_shared<const id_and_name>(id_and_name{std::string(id), std::string(name)});
}

std::string principal::text() const {
  std::string all(name_of(kind_));
  if (!id().empty()) all.append(" ").append(id());
  if (!name().empty()) all.append(" (").append(name()).append(")");
  return all;
}

}  // namespace crema
