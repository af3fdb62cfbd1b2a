// Proves that the order of some lines of an import cannot matter, so that different shards may execute them at the same time
// (ADR 166).
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <crema/declaration.hpp>
#include "core/ports/command_port.hpp"

namespace crema {

/// Consecutive lines of which none can observe or affect a line for another aggregate. Not thread-safe.
class independent_lines {
 public:
  explicit independent_lines(const system_declaration& system) : system_(system) {}

  /// Adds the next line. Returns false if its independence cannot be proven, and must then not be called again. It may call the line's
  /// rule, and catches the rule's exceptions.
  bool add(const command_request& line);
  /// Whether the accepted lines go to different aggregates, so that not even a shard needs to keep their order.
  bool create_aggregates() const noexcept { return create_aggregates_; }

 private:
  bool is_read_in_order(const record_type& event) const;
  bool is_self_contained(const context_declaration& context) const;
  std::optional<value> created_by(const command_request& line) const;
  bool claim_receiver_of(const command_request& line);
  bool claim_values_of(const context_declaration& context, std::uint64_t id, const value& state);

  const system_declaration& system_;
  std::optional<std::uint16_t> context_;
  std::optional<bool> has_ids_;
  bool create_aggregates_ = false;
  std::set<std::string> receivers_;  // ids and keys
  std::set<std::vector<std::pair<field_path, detail::operand>>> unique_values_;
};

}  // namespace crema
