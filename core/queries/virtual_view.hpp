// A virtual view stores no rows, like a view in SQL (view_builder::selects_from). This class translates the view's queries into queries on
// its source context, and converts the resulting states into the view's rows.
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
  /// Returns nullopt if the collection stores its own rows. `system` must outlive the result.
  static std::optional<virtual_view> of(const system_declaration& system, collection_ref from);
  /// Returns an error message for each field or finder of the view that the source does not have. The other functions require that there
  /// are no such mistakes.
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
  std::vector<std::size_t> positions_;  // the position of each of the view's fields in the source's state
};

}  // namespace crema
