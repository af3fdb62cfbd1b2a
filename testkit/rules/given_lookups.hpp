// Reference data and tokens as a test gives them.
#pragma once

#include <map>
#include <span>
#include <string>
#include <vector>

#include <crema/decider.hpp>
#include <crema/testing/given_when_then.hpp>

namespace crema::testing {

struct given_lookups final : lookups {
  std::map<const record_type*, std::vector<reference_row>> rows;
  std::uint64_t tokens = 0;  ///< given so far

  std::span<const reference_row> rows_of(const record_type& state) override { return rows[&state]; }
  std::string random_token() override { return testing::random_token(++tokens); }
  bool has_any(const record_type& state) override { return !rows[&state].empty(); }
};

}  // namespace crema::testing
