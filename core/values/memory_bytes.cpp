#include "core/values/memory_bytes.hpp"

#include <string>

namespace crema {

namespace {

std::size_t memory_bytes_of_member(const scalar& member) {
  if (const auto* const text = std::get_if<std::string_view>(&member)) return sizeof(std::string) + text->size();
  const auto* const parts = std::get_if<nested>(&member);
  if (parts == nullptr) return sizeof(std::int64_t);
  std::size_t bytes = sizeof(std::vector<std::byte>);
  for (std::size_t i = 0; i < parts->size(); ++i) bytes += memory_bytes_of_member(parts->field_at(i).get(parts->holder_at(i)));
  return bytes;
}

}  // namespace

std::size_t memory_bytes_of(const value& record) {
  std::size_t bytes = 0;
  if (record)
    for (const auto& field : record.type().fields) bytes += memory_bytes_of_member(field.get(record.data()));
  return bytes;
}

}  // namespace crema
