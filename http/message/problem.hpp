// The one place that turns rejections and protocol errors into HTTP: RFC 9457 plus the fields of the original services. Each kind has a
// page under /problems/<slug>, and docs/errors/README.md is the same table (a test checks that). Pure.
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

/// Each has its row in problem.cpp.
enum class problem_code : std::uint8_t {
  bad_request,
  malformed_body,
  bad_parameter,
  idempotency_key_missing,
  webhook_refused,
  unauthorized,
  forbidden,
  not_found,
  method_not_allowed,
  request_timeout,
  conflict,
  effects_pending,
  fenced,
  place_lost,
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
  partner_failed,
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
  std::string_view what_to_do;                ///< for the caller, then for the operator
  completion outcome = completion::not_done;  ///< of a request that changes something
};
std::span<const problem_kind> problem_kinds() noexcept;
const problem_kind& kind_of(problem_code code) noexcept;

struct problem {
  problem_code code = problem_code::internal;
  std::string detail;  ///< one sentence; never a path of ours, never another customer's data
  std::string field = {};
  std::int64_t retry_after_ms = 0;  ///< 0: no Retry-After
  std::string headers = {};         ///< further header lines
  bool close = false;
  /// The request's Idempotency-Key was looked up. Otherwise it may repeat one that was carried out, and its outcome is unknown.
  bool has_checked_key = false;
  std::string members = {};  ///< further members of the body, as JSON without the braces
};

problem to_problem(const rejection& why);
/// The client is not authenticated. `more`: the WWW-Authenticate parameters after the scheme.
problem unauthorized(std::string detail, std::string_view more = {});
/// The principal lacks permission. Reveals nothing about the data.
inline problem not_allowed(std::string detail) { return {problem_code::forbidden, std::move(detail)}; }
inline problem invalid_target() { return {problem_code::bad_request, "The request target is not valid."}; }
/// The detail begins with the name: "size: a number is expected."
problem bad_parameter(std::string_view name, std::string_view detail);
problem invalid_field(std::string_view name, std::string_view detail);
/// A conditional header, named `name`, is not a list of entity tags.
inline problem unreadable_tags(std::string_view name) { return bad_parameter(name, "a list of ETags in quotes or * is expected."); }
/// " Did you mean 'qty'?", or "" where none of the known names is near.
std::string did_you_mean(std::string_view name, const std::vector<std::string_view>& known);

response render(const problem& p, const request& r);
inline response render(const rejection& why, const request& r) { return render(to_problem(why), r); }

/// GET /problems/<slug>.
std::string explanation(const problem_kind& kind);
/// docs/errors/README.md.
std::string problem_reference();

}  // namespace crema::http
