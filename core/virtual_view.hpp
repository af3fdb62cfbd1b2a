// A view that stores no rows (view_builder::selects_from): translates its queries to its source, and the rows back. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include <crema/declaration.hpp>
#include "core/stored.hpp"

namespace crema {

class virtual_view {
 public:
  /// nullopt: the collection has rows of its own. The system outlives it.
  static std::optional<virtual_view> of(const system_declaration& system, collection_ref from);
  /// Throws std::logic_error where the source of a view lacks one of its fields or finders.
  static void check_all(const system_declaration& system);

  collection_ref source() const noexcept { return {false, source_.index}; }
  page_request in_source(page_request request) const;
  const finder_declaration& in_source(const finder_declaration& finder) const;

  std::optional<stored_row> select(std::optional<stored_row> found) const;
  result<page> select(result<page> found) const;

 private:
  virtual_view(const view_declaration& view, const context_declaration& source);
  value select(const value& state) const;
  [[noreturn]] void refuse(const std::string& lacking) const;

  const view_declaration& view_;
  const context_declaration& source_;
  std::vector<std::size_t> positions_;  // of the view's fields in the source's state
};

}  // namespace crema
