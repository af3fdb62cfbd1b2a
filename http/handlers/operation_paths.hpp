// Derives the HTTP side of an operation from its type (core/operations/operations.hpp).
#pragma once

#include <functional>
#include <utility>

#include "core/operations/operations.hpp"
#include "http/handlers/handlers.hpp"
#include "http/openapi/report_schema.hpp"

namespace crema::http {

/// For the operation's row in the table of paths.
template <class Operation>
constexpr response_type response_of() {
  response_type made;
  if constexpr (!std::is_void_v<typename Operation::response>) {
    made.schema = openapi::schema_of_report<typename Operation::response>;
    made.merge = [](const operations::shard_reports& all) { return reports::write(operations::merged<Operation>(all)); };
  }
  if constexpr (requires { Operation::statuses; }) made.statuses = Operation::statuses;
  return made;
}

/// For the row of a report that is no operation of a shard, and so is not merged by its type.
template <class Report>
inline constexpr response_type report_of_node{openapi::schema_of_report<Report>};

/// The handler of a report that has no parameters, and takes no time.
template <class Operation>
action show_report(const site& s, const call_ptr& /*c*/) {
  return json_document(s.shard().show(Operation{}));
}

/// Plans a report that reads the store.
template <class Operation>
background_plan read_report(shard_operations& shard, Operation asked, bool is_slow = false) {
  return {[&shard, asked = std::move(asked)] { return json_document(shard.show(asked)); }, is_slow};
}

/// Plans any operation. The client gets its response with `status`, or 204 if it has none, or else its rejection.
template <class Operation>
operation_plan run_operation(shard_operations& shard, Operation asked, unsigned status = 200) {
  const auto respond = [=](const operations::outcome<Operation>& outcome, const request& now) {
    if constexpr (std::is_void_v<typename Operation::response>)
      return outcome ? render(*outcome, now) : response{204};
    else
      return outcome ? json_response(status, dump_json(reports::write(*outcome))) : render(outcome.why(), now);
  };
  return {[&shard, asked = std::move(asked), respond](std::function<void(make_response)> done) {
    shard.run(asked, [respond, done = std::move(done)](operations::outcome<Operation> outcome) {
      done(std::bind_front(respond, std::move(outcome)));
    });
  }};
}

}  // namespace crema::http
