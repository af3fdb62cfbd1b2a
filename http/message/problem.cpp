#include "http/message/problem.hpp"

#include <algorithm>
#include <array>

#include <crema/text.hpp>
#include "core/base/text/text.hpp"
#include "core/encoding/json.hpp"
#include "http/message/forwarded.hpp"

namespace crema::http {

namespace table {

using enum problem_code;

constexpr auto kinds = std::to_array<problem_kind>({
    {bad_request, "bad-request", 400, "Bad request", "The bytes on the connection are not a valid HTTP/1.0 or HTTP/1.1 request.",
     "Use an HTTP client. Look for a stray character in the target or a header, and for a second Host header. The connection closes after "
     "this response."},
    {malformed_body, "malformed-body", 400, "Malformed body",
     "The body is not a JSON object in UTF-8, is nested too deeply, or has a field of the wrong type.",
     "Correct the body. If one field is wrong, `field` names it. /profile/{collection} has the schema."},
    {bad_parameter, "bad-parameter", 400, "Bad query parameter", "A query parameter or a conditional header is missing or cannot be read.",
     "Correct the parameter that the detail names. /{collection}/search lists finders with their parameters."},
    {idempotency_key_missing, "idempotency-key-missing", 400, "Idempotency key missing",
     "This server requires an Idempotency-Key for changes, and the request has none. The request has no effect.",
     "Send an `Idempotency-Key` of 1 to 255 printable ASCII characters: a new one for each new request, and the same one if you repeat a "
     "request. Operators: http.requireIdempotencyKey turns this check on."},
    {webhook_rejected, "webhook-rejected", 400, "Webhook rejected",
     "A request from an external service has a wrong or missing signature, or cannot be read. Nothing was recorded.",
     "Operators: compare the secret in the service's settings with the one that the service shows, and check the node's clock. A proxy "
     "must not change the body. See docs/how-to/call-a-service.md."},
    {unauthorized, "unauthorized", 401, "Unauthorized",
     "The request needs a token or an API key, and the credential is missing or invalid.",
     "Send `Authorization: Bearer <token>`. For management, use the value of http.managementToken, or a token with the role operator. "
     "Operators: check security.keysFile, and see docs/how-to/sign-in.md."},
    {forbidden, "forbidden", 403, "Forbidden",
     "The request is not allowed, for one of three reasons. (1) The token's roles do not allow it, or the resource belongs or would belong "
     "to another user. (2) A web page sent a change with the cookie of /session, but from another origin or without `Crema-Page: 1`. (3) "
     "The node has no sign-in, or for management no http.managementToken, and the request was not local: it came from another machine or "
     "user, a proxy, a foreign Host, or a web page of another origin.",
     "Request your own resources, or use a role with the permission: /actuator/permissions lists the roles. Send management requests from "
     "this machine, to http://localhost or http://127.0.0.1, or use an http.managementToken."},
    {not_found, "not-found", 404, "Not found",
     "There is no such path or no such resource, or the resource was removed from its collection.",
     "Check path and id; `/` lists the collections."},
    {method_not_allowed, "method-not-allowed", 405, "Method not allowed", "The resource exists, but does not support this method.",
     "Use one of the methods in the `Allow` header."},
    {request_timeout, "request-timeout", 408, "Request timeout", "The request did not arrive completely within the time limit.",
     "Send the request again, without pauses. Operators: the limit is http.requestReadTimeoutMs. Many of these errors at once indicate "
     "slow clients or an attack."},
    {conflict, "conflict", 409, "Conflict", "The current state of the resource does not allow this request.",
     "Read the resource to see its current state. The request was not executed."},
    {effects_pending, "effects-pending", 409, "Effects pending",
     "A request to /actuator/barrier ended before all acknowledged changes had their effects. `pending` lists the unfinished work.",
     "If an entry is `blocked`, remove its cause, for example by starting the context. Otherwise, send the request again with a higher "
     "`timeoutMs`. `/actuator/outbox` lists the individual messages."},
    {fenced, "fenced", 409, "Fenced",
     "The request needs an aggregate that is fenced: it rejects all commands, because a disk failure has lost a part of one of its "
     "transactions. The request has no effect. The detail names the open item that an operator must settle.",
     "The aggregate can still be read. Repeat the request once an operator has settled the item. Operators: run the command `losses list`, "
     "and see docs/how-to/recover-a-shard.md."},
    {position_lost, "position-lost", 410, "Position lost",
     "The requested event offset belongs to another timeline (the data was restored or recovered), or lies beyond the end of the current "
     "timeline.",
     "Read again without `from` and `Last-Event-ID`. The events that you read before belong to the other timeline. `Crema-Timeline` names "
     "the current timeline."},
    {stale, "stale", 412, "Precondition failed",
     "If-Match does not name the current version, because the resource has changed. Or its ETag is weak (`W/\"3-…\"`), and a weak ETag "
     "never matches. Or If-None-Match excludes the current version.",
     "Read the resource, decide again, and send the new ETag. If the ETag is weak, a proxy changed it when it compressed the response. In "
     "that case, send the version alone, such as `\"3\"`."},
    {body_too_large, "body-too-large", 413, "Body too large", "The body is larger than the limit (64 KiB by default).",
     "Send a smaller body. Operators: the limit is http.bodyBytesMax."},
    {uri_too_long, "uri-too-long", 414, "URI too long", "The request target is longer than the limit (8,000 bytes).", "Shorten the query."},
    {unsupported_media_type, "unsupported-media-type", 415, "Unsupported media type",
     "The Content-Type is not JSON in UTF-8, or is a JSON Patch, or the body is compressed.",
     "Send `Content-Type: application/json` (or `application/merge-patch+json`) and no Content-Encoding."},
    {expectation_failed, "expectation-failed", 417, "Expectation failed", "The Expect header asks for something other than 100-continue.",
     "Leave the Expect header out."},
    {invalid_field, "invalid-field", 422, "Invalid value",
     "A field of the body is unknown, missing or out of range, or names a status that does not exist.",
     "Correct the field that `field` names. The detail suggests the nearest known name. Nothing was changed."},
    {idempotency_key_reused, "idempotency-key-reused", 422, "Idempotency key reused",
     "This Idempotency-Key was already used for another request.",
     "Use a new key of 1 to 255 bytes for each new request, and the old key only to repeat the same request.", completion::unknown},
    {too_many_requests, "too-many-requests", 429, "Too many requests",
     "The node is short of a resource, and this address or user is using more than its share. Or its recent requests have caused errors in "
     "the application's code.",
     "Wait as long as Retry-After says. Operators: see docs/reference/quotas.md."},
    {headers_too_large, "headers-too-large", 431, "Headers too large",
     "Request line and headers together are larger than the limit (8 KiB, and another 16 KiB for `Authorization` and `Cookie`).",
     "Send fewer or shorter headers."},
    {internal, "internal", 500, "Internal error",
     "The server has a bug, or damaged data. The request may have been executed, or may be executed later. The log has the details under "
     "the trace id.",
     "Repeat with the same Idempotency-Key. Operators: look for the traceId in the log and in /actuator/deadletters, and report it.",
     completion::unknown},
    {participant_failed, "participant-failed", 500, "A participant failed",
     "Another context that this request needs has failed. The request has no effect.",
     "Repeat the request. Operators: /actuator/supervisors shows what failed; /actuator/deadletters has the "
     "messages."},
    {not_implemented, "not-implemented", 501, "Not implemented", "The body has a transfer coding that this server does not support.",
     "Send it with a Content-Length, or with `Transfer-Encoding: chunked` and nothing else. The connection closes after this response."},
    {overloaded, "overloaded", 503, "Overloaded",
     "The request was rejected, because a limit is reached, a circuit breaker is open, or a read took too long. The request has no effect.",
     "Wait as long as Retry-After says, and repeat the request. Operators: /actuator/circuitbreakers shows the load of each context."},
    {stopped, "stopped", 503, "Stopped", "A context that this request needs is stopped. The request has no effect.",
     "Repeat the request later. Operators: start the context with POST /actuator/contexts/{name}/start."},
    {being_built, "being-built", 503, "Being built",
     "The view or finder is being built, and cannot be read until it is complete. A build starts if the view or finder is new or has "
     "changed, if it could not apply an event, or if its context has a new version. The detail shows the progress.",
     "Wait as long as Retry-After says, and repeat the request. Operators: the command `health` lists the builds; see reference/views.md."},
    {outcome_unknown, "outcome-unknown", 503, "Outcome unknown",
     "No response arrived within the time limit. The request may or may not have been executed.",
     "Repeat the request with the same Idempotency-Key, so that it is executed only once. If you sent no key, read the resource first to "
     "see whether it has changed.",
     completion::unknown},
    {partly_done, "partly-done", 503, "Partly done",
     "An operator's request was sent to every shard, but only some shards executed it. The detail names the shards.",
     "Remove the cause that the detail names, and repeat the request. Repeating it is safe for the shards that have already executed it.",
     completion::unknown},
    {issuer_unavailable, "issuer-unavailable", 503, "Issuer unavailable",
     "The token issuer (security.issuer) gave no usable response to the sign-in.",
     "Try again, or sign in with a token. Operators: the log says what the issuer answered."},
    {timed_out, "timed-out", 504, "A participant timed out",
     "Another context that this request needs did not answer in time. The request has no effect.",
     "Repeat the request. Operators: the limit is the context's bulkhead.callTimeoutMs, and /actuator/traces shows which step was slow."},
});

constexpr bool are_in_order() {
  for (std::size_t i = 0; i < kinds.size(); ++i)
    if (static_cast<std::size_t>(kinds[i].code) != i) return false;
  return kinds.size() == static_cast<std::size_t>(timed_out) + 1;
}
static_assert(are_in_order());

}  // namespace table
using table::kinds;

namespace {

problem_code code_of(const rejection& why) {
  switch (why.kind) {
    case rejection_kind::malformed: return problem_code::malformed_body;
    case rejection_kind::invalid:
      return why.field == "Idempotency-Key" ? problem_code::idempotency_key_reused : problem_code::invalid_field;
    case rejection_kind::not_found: return problem_code::not_found;
    case rejection_kind::forbidden: return problem_code::forbidden;
    case rejection_kind::conflict: return problem_code::conflict;
    case rejection_kind::fenced: return problem_code::fenced;
    case rejection_kind::stale: return problem_code::stale;
    case rejection_kind::overloaded: return problem_code::overloaded;
    case rejection_kind::stopped: return problem_code::stopped;
    case rejection_kind::timed_out: return problem_code::timed_out;
    case rejection_kind::failed: return problem_code::participant_failed;
    case rejection_kind::outcome_unknown: return problem_code::outcome_unknown;
    case rejection_kind::building: return problem_code::being_built;
    case rejection_kind::internal: break;
  }
  return problem_code::internal;
}

// Percent-encodes the path. A target may contain bytes that are not valid UTF-8, which JSON does not allow.
std::string printable(std::string_view path) {
  return percent_encoded(path, [](unsigned char c) { return c > 0x20 && c < 0x7f; });
}

void append_member(std::string& out, std::string_view name, std::string_view text) {
  out.append(",\"").append(name).append("\":");
  append_json_text(out, text);
}

}  // namespace

std::span<const problem_kind> problem_kinds() noexcept { return kinds; }
const problem_kind& kind_of(problem_code code) noexcept { return kinds[static_cast<std::size_t>(code)]; }

problem to_problem(const rejection& why) {
  problem p{code_of(why), why.detail, why.field, why.retry_after_ms};
  if (why.kind == rejection_kind::overloaded) p.retry_after_ms = std::max<std::int64_t>(1, p.retry_after_ms);
  return p;
}

problem bad_parameter(std::string_view name, std::string_view detail) {
  return {problem_code::bad_parameter, std::string(name).append(": ").append(detail), std::string(name)};
}

problem invalid_field(std::string_view name, std::string_view detail) {
  return {problem_code::invalid_field, std::string(name).append(": ").append(detail), std::string(name)};
}

std::string did_you_mean(std::string_view name, const std::vector<std::string_view>& known) {
  const auto suggestion = nearest(name, known);
  return suggestion.empty() ? "" : " Did you mean '" + std::string(suggestion) + "'?";
}

problem unauthorized(std::string detail, std::string_view more) {
  problem p{problem_code::unauthorized, std::move(detail)};
  p.headers = "WWW-Authenticate: Bearer" + std::string(more) + "\r\n";
  return p;
}

response render(const problem& p, const request& r) {
  const auto& kind = kind_of(p.code);
  // Escape control characters, because the detail may quote the request, and may be shown in a terminal.
  const auto detail = visible(p.detail.empty() ? kind.meaning : std::string_view(p.detail));
  const auto prefix = forwarded_prefix(r);  // `type` and `instance` are links, so they need the proxy's prefix
  const auto path = std::string(prefix) + printable(r.path());
  response answer{kind.status, content::problem, {}, p.headers, p.close};
  auto& out = answer.body;
  out.reserve(512);
  out.append("{\"type\":\"").append(prefix).append("/problems/").append(kind.slug);
  out.append("\",\"status\":").append(std::to_string(kind.status));
  append_member(out, "title", kind.title);
  append_member(out, "detail", detail);
  append_member(out, "instance", path);
  append_member(out, "timestamp", to_iso_text(r.now, r.times));
  append_member(out, "error", reason_phrase(kind.status));
  append_member(out, "message", detail);
  append_member(out, "path", path);
  append_member(out, "traceId", trace_id_text(r.trace));
  const auto outcome = r.has_idempotency_key && !p.has_checked_key ? completion::unknown : kind.outcome;
  if (!is_reading(r.verb)) append_member(out, "outcome", name_of(outcome));
  if (!p.field.empty()) append_member(out, "field", visible(p.field));
  if (!p.members.empty()) out.append(",").append(p.members);
  out += '}';
  if (p.retry_after_ms > 0) answer.header("Retry-After", std::to_string((p.retry_after_ms + 999) / 1000));
  return answer;
}

std::string explanation(const problem_kind& kind) {
  std::string out;
  out.append(kind.title).append(" (").append(std::to_string(kind.status)).append(")\n\n");
  return out.append(kind.meaning).append("\n\nWhat to do: ").append(kind.what_to_do).append("\n");
}

std::string problem_reference() {
  std::string out =
      "# Errors\n\nEvery error response is `application/problem+json`, and its `type` names one of the slugs below. `GET /problems/<slug>` "
      "returns the same text as this table.\nThis page is generated from the table in `http/message/problem.cpp`. To change it, edit that "
      "table and run `CREMA_WRITE_DOCS=1 http_tests '[handbook]'`.\n\n| slug | status | [outcome](http.md#request-outcomes) | what "
      "happened | what to do |\n| --- | --- | --- | --- | --- |\n";
  for (const auto& k : kinds) {
    out.append("| `").append(k.slug).append("` | ").append(std::to_string(k.status)).append(" | ").append(name_of(k.outcome));
    out.append(" | ").append(k.meaning).append(" | ").append(k.what_to_do).append(" |\n");
  }
  return out;
}

}  // namespace crema::http
