// Runs system_client::list() and system_client::totals(). The parser of the HTTP API reads their parameters, so both interfaces have the
// same operators and the same rejections. These functions may block, and throw query_rejected.
#pragma once

#include <string>
#include <vector>

#include <crema/query.hpp>
#include "core/ports/query_port.hpp"

namespace crema {

struct client_query {
  const query_port& port;
  collection_ref from;
  const std::vector<query_parameter>& parameters;
  const std::string& time_zone;  ///< applies unless an aggregate stores the system's zone
};

/// These return all results, or one page if the query has `size`.
result<std::vector<stored_row>> list_for_client(const client_query& query);
result<std::vector<totals_row>> totals_for_client(const client_query& query);

}  // namespace crema
