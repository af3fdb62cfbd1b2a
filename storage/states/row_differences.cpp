#include "storage/states/row_differences.hpp"

#include <utility>

#include "core/encoding/json.hpp"
#include "core/values/nested.hpp"

namespace crema::storage {

namespace {

std::string describe_change(const field_spec& f, const value& stored, const value& computed) {
  bool is_private = f.personal || f.hidden;
  for_each_field(f.parts, [&](const field_spec& part) { is_private = is_private || part.personal || part.hidden; });
  const auto text = [&](const value& row) { return to_json_text(f, f.get(row.data())); };
  return std::string(f.name) + ": " + (is_private ? "not shown" : text(stored) + " -> " + text(computed));
}

}  // namespace

void row_differences::add(std::uint64_t id, const value& stored, const value& computed) {
  if (!stored || !computed) return add(id, stored ? "the row disappears" : "the row is new");
  std::string change;
  for (const auto& f : stored.type().fields) {
    if (f.get(stored.data()) == f.get(computed.data())) continue;
    ++by_field[std::string(f.name)];
    change.append(change.empty() ? "" : ", ").append(describe_change(f, stored, computed));
  }
  if (!change.empty()) add(id, std::move(change));
}

void row_differences::add(std::uint64_t id, std::string change) {
  ++differing;
  if (examples.size() < examples_max) examples.push_back({id, std::move(change)});
}

void row_differences::add_error(std::string error) {
  if (errors++ == 0) first_error = std::move(error);
}

}  // namespace crema::storage
