// The rows of a view in a map, for a projection that runs without a node.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <crema/declaration.hpp>

namespace crema::testing {

class map_rows : public row_store {
 public:
  explicit map_rows(const resource_declaration& resource) : resource_(resource) {}

  value get(std::uint64_t id) override { return rows_.contains(id) ? rows_.at(id) : value{}; }
  void put(std::uint64_t id, value row) override { rows_[id] = std::move(row); }
  void erase(std::uint64_t id) override { rows_.erase(id); }
  std::uint64_t next_id() override { return ++last_; }
  reference_row last(std::string_view finder, const std::vector<scalar>& arguments) override {
    const auto& finders = resource_.finders;
    const auto chosen = std::find_if(finders.begin(), finders.end(), [&](const auto& f) { return f.name == finder; });
    // Throws instead of using a test assertion, because any thread may call this function.
    if (chosen == finders.end()) throw std::logic_error("no finder '" + std::string(finder) + "'");
    for (auto at = rows_.rbegin(); at != rows_.rend(); ++at) {
      bool found = true;
      for (std::size_t i = 0; i < arguments.size(); ++i)
        found = found && resource_.row->fields[chosen->fields[i]].get(at->second.data()) == arguments[i];
      if (found) return {at->first, at->second};
    }
    return {};
  }
  const std::map<std::uint64_t, value>& all() const { return rows_; }

 private:
  const resource_declaration& resource_;
  std::map<std::uint64_t, value> rows_;
  std::uint64_t last_ = 0;
};

}  // namespace crema::testing
