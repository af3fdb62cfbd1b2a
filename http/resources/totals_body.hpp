// Formats totals as JSON. Pure.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <crema/money.hpp>
#include "core/encoding/json.hpp"
#include "core/reads/totals.hpp"
#include "http/resources/paging.hpp"

namespace crema::http {

/// The value of a cell in a column of money. The cell must not be null.
money money_in_cell(const total_cell& cell);
/// A cell that is neither null nor money, as text without quotes. A month looks like "1997-03".
std::string cell_text(const totals_column& column, const total_cell& cell);

/// Returns the HAL body for one page of `lines`. `url` has no query. Rejects a page that exceeds page_bytes_max, because totals have no
/// cursor with which a short page could be continued.
result<std::string> totals_body(std::span<const totals_column> columns, std::span<const totals_line> lines, const paging& p,
                                std::string_view url, std::string_view query, time_format times);
/// The lines on the requested page.
std::span<const totals_line> page_of_lines(std::span<const totals_line> lines, const paging& p);

}  // namespace crema::http
