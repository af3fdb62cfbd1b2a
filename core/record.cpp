#include <crema/record.hpp>

#include <algorithm>

namespace crema {

record_type::record_type(const record_traits& traits) : record_traits(traits), fields(list_fields()), defaults(make()) {}

std::shared_ptr<void> record_type::own(void* object) const { return {object, destroy}; }

const field_spec* record_type::find(std::string_view field_name) const noexcept {
  for (const auto& f : fields)
    if (f.name == field_name || std::ranges::find(f.aliases, field_name) != f.aliases.end()) return &f;
  return nullptr;
}

const field_spec* changed_since(const as_read& sent, const void* present) {
  for (const auto at : sent.fields)
    if (const auto& f = sent.row.type().fields[at]; f.get(sent.row.data()) != f.get(present)) return &f;
  return nullptr;
}

field_list detail::fields_of(std::initializer_list<placed_part> parts) {
  field_list all;
  for (const auto& part : parts)
    for (auto& f : part.fields()) all.emplace_back(std::move(f)).offset += part.offset;
  return all;
}

}  // namespace crema
