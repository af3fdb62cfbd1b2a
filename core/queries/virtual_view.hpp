// A view that stores no rows (view_builder::selects_from): translates its queries to its source, and the rows back. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include <crema/declaration.hpp>
#include "core/queries/stored.hpp"

namespace crema {

class virtual_view {
 public:
  /// nullopt: the collection has rows of its own. The system outlives it.
  static std::optional<virtual_view> of(const system_declaration& system, collection_ref from);
  /// One sentence for each field or finder of the view that its source lacks. The other functions require that there is none.
  static std::vector<std::string> mistakes_in(const view_declaration& view, const context_declaration& source);

  collection_ref source() const noexcept { return {false, source_.index}; }
  page_request in_source(page_request request) const;
  const finder_declaration& in_source(const finder_declaration& finder) const;

  std::optional<stored_row> select(std::optional<stored_row> found) const;
  result<page> select(result<page> found) const;

 private:
  virtual_view(const view_declaration& view, const context_declaration& source);
  value select(const value& state) const;
  const finder_declaration* find_in_source(const finder_declaration& finder) const;

  const view_declaration& view_;
  const context_declaration& source_;
  std::vector<std::size_t> positions_;  // of the view's fields in the source's state
};

}  // namespace crema
