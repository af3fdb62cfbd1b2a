// Answers a rule's lookups from the reference data that a test has supplied, and provides predictable tokens in place of random tokens.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include <crema/decider.hpp>
#include <crema/testing/given_when_then.hpp>
#include "core/queries/search_range.hpp"

namespace crema::testing {

struct given_lookups final : lookups {
  std::map<const record_type*, std::vector<reference_row>> rows;  ///< the rows of each state type, with ids starting at 1
  std::map<std::pair<const record_type*, std::string>, std::uint64_t> ids_by_key;
  std::uint64_t tokens = 0;          ///< how many tokens have been returned so far
  std::vector<reference_row> found;  ///< the result of the last search

  reference_rows rows_of(const record_type& state) override { return reference_rows(rows[&state]); }
  const reference_row* row_with_id(const record_type& state, std::uint64_t id) override {
    const auto& all = rows[&state];
    return id > 0 && id <= all.size() ? &all[id - 1] : nullptr;
  }
  const reference_row* row_with_key(const record_type& state, std::string_view key) override {
    return row_with_id(state, ids_by_key[{&state, std::string(key)}]);
  }
  std::string random_token() override { return testing::random_token(++tokens); }
  std::span<const reference_row> search(search_request request) override {
    found = rows[request.state];
    std::erase_if(found, [&](const reference_row& row) { return !meets_conditions(request, row.state); });
    sort_and_limit(request, found);
    return found;
  }
};

}  // namespace crema::testing
