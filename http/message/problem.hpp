// The one place that turns rejections and protocol errors into HTTP responses. The format is RFC 9457 (problem details), with some
// additional fields. Each kind of error has a page under /problems/<slug>. A test checks that reference/errors.md lists the same kinds.
// All functions are pure.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <crema/result.hpp>
#include "core/messages/completion.hpp"
#include "http/message/message.hpp"

namespace crema::http {

/// The kinds of errors. Each has a row in the table in problem.cpp, in the same order.
enum class problem_code : std::uint8_t {
  bad_request,
  malformed_body,
  bad_parameter,
  idempotency_key_missing,
  webhook_rejected,
  unauthorized,
  forbidden,
  not_found,
  method_not_allowed,
  request_timeout,
  conflict,
  effects_pending,
  fenced,
  position_lost,
  stale,
  body_too_large,
  uri_too_long,
  unsupported_media_type,
  expectation_failed,
  invalid_field,
  idempotency_key_reused,
  too_many_requests,
  headers_too_large,
  internal,
  participant_failed,
  not_implemented,
  overloaded,
  stopped,
  being_built,
  outcome_unknown,
  partly_done,
  issuer_unavailable,
  timed_out
};

struct problem_kind {
  problem_code code;
  std::string_view slug;
  unsigned status;
  std::string_view title;
  std::string_view meaning;                   ///< what happened
  std::string_view what_to_do;                ///< advice for the client, followed by advice for the operator
  completion outcome = completion::not_done;  ///< whether a write that gets this error may have taken effect
};
std::span<const problem_kind> problem_kinds() noexcept;
const problem_kind& kind_of(problem_code code) noexcept;

struct problem {
  problem_code code = problem_code::internal;
  /// What happened in this case. It must never contain a file path or another customer's data.
  std::string detail;
  std::string field = {};
  std::int64_t retry_after_ms = 0;  ///< if 0, the response has no Retry-After
  std::string headers = {};         ///< further header lines
  bool close = false;
  /// Whether the request's Idempotency-Key was looked up. If it was not, the request may be a retry of a request that was executed, so its
  /// outcome is reported as unknown.
  bool has_checked_key = false;
  std::string members = {};  ///< further members of the body, as JSON without the braces
};

problem to_problem(const rejection& why);
/// The client is not authenticated. `more` is appended to the WWW-Authenticate header, after the scheme.
problem unauthorized(std::string detail, std::string_view more = {});
/// The principal lacks permission. Reveals nothing about the data.
inline problem not_allowed(std::string detail) { return {problem_code::forbidden, std::move(detail)}; }
inline problem invalid_target() { return {problem_code::bad_request, "The request target is not valid."}; }
/// Builds the problem for an invalid parameter or header. Its detail begins with `name`, as in "size: a number is expected."
problem bad_parameter(std::string_view name, std::string_view detail);
problem invalid_field(std::string_view name, std::string_view detail);
/// Builds the problem for a conditional header, such as If-Match, that is not a list of entity tags.
inline problem unreadable_tags(std::string_view name) { return bad_parameter(name, "a list of ETags in quotes or * is expected."); }
/// Returns a suggestion such as " Did you mean 'qty'?", or "" if no known name is similar to `name`.
std::string did_you_mean(std::string_view name, const std::vector<std::string_view>& known);

response render(const problem& p, const request& r);
inline response render(const rejection& why, const request& r) { return render(to_problem(why), r); }

/// Returns the text of the page /problems/<slug>.
std::string explanation(const problem_kind& kind);
/// Returns the text of docs/reference/errors.md.
std::string problem_reference();

}  // namespace crema::http
