#include "behaviors/core/facts.hpp"

namespace crema {

record_type::record_type(const record_traits& traits) : record_traits(traits), fields(list_fields()), defaults(make()) {}

std::shared_ptr<void> record_type::own(void* object) const { return {object, destroy}; }

field_list detail::fields_of(std::initializer_list<placed_part> parts) {
  field_list all;
  for (const auto& part : parts)
    for (auto& f : part.fields()) all.emplace_back(std::move(f)).offset += part.offset;
  return all;
}

}  // namespace crema
