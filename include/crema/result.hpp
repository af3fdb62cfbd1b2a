// result<T> is either a value or a rejection. A business rule reports a violation by returning a rejection, never by throwing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace crema {

/// The reasons why a request can fail. The comment on each kind begins with the kind's HTTP status; http/message/problem implements that
/// mapping. completion.hpp says for each kind whether the command may have been executed.
enum class rejection_kind : std::uint8_t {
  malformed,        ///< 400: the request cannot be parsed
  invalid,          ///< 422: the value of a field is not acceptable
  not_found,        ///< 404: the aggregate or row does not exist
  conflict,         ///< 409: the command is not allowed in the aggregate's current state
  stale,            ///< 412: the aggregate's version differs from the version that the client expected
  overloaded,       ///< 503: a limit was reached or a circuit breaker is open; see retry_after_ms
  stopped,          ///< 503: the bounded context that handles the request is stopped
  timed_out,        ///< 504: a participant did not reply in time
  failed,           ///< 500: a participant or a handler failed
  outcome_unknown,  ///< 503: the command may have been executed; a retry may find out whether it was
  internal,         ///< 500: the command may have been executed, and only an operator can resolve the problem
  forbidden,        ///< 403: the sender does not own the aggregate, or would not own it after the command
  building,         ///< 503: the view or index that the request reads is still being built
  /// 409: a data loss may have affected the aggregate, so it accepts no commands until an operator resolves the reported inconsistency (the
  /// "open item").
  fenced,
};

constexpr std::string_view name_of(rejection_kind k) noexcept {
  constexpr std::string_view names[] = {"malformed", "invalid", "not found",       "conflict", "stale",     "overloaded", "stopped",
                                        "timed out", "failed",  "outcome unknown", "internal", "forbidden", "building",   "fenced"};
  return names[static_cast<std::size_t>(k)];
}

/// Describes why a request failed. A rule creates a rejection with one of the static functions, usually conflict(), invalid() or no_such().
struct rejection {
  rejection_kind kind = rejection_kind::conflict;
  std::string detail;               ///< a message for the client, which says how to fix the problem if that is possible
  std::string field;                ///< the name of the field that caused the rejection, if any
  std::int64_t retry_after_ms = 0;  ///< for overloaded and stopped: how long the client should wait before it retries

  /// The command is not allowed in the aggregate's current state (409).
  static rejection conflict(std::string detail) { return {rejection_kind::conflict, std::move(detail), {}, 0}; }
  static rejection not_found(std::string detail) { return {rejection_kind::not_found, std::move(detail), {}, 0}; }
  /// no_such("order") returns a not_found rejection with the message "There is no such order."
  static rejection no_such(std::string_view what) { return not_found("There is no such " + std::string(what) + "."); }
  /// already("order", "placed") returns a conflict with the message "This order has been placed already."
  static rejection already(std::string_view what, std::string_view done) {
    return conflict("This " + std::string(what) + " has been " + std::string(done) + " already.");
  }
  /// The value of `field`, given by its JSON name, is not acceptable (422).
  static rejection invalid(std::string field, std::string detail) {
    return {rejection_kind::invalid, std::move(detail), std::move(field), 0};
  }
  static rejection overloaded(std::string detail, std::int64_t retry_after_ms = 1000) {
    return {rejection_kind::overloaded, std::move(detail), {}, retry_after_ms};
  }
  static rejection stopped(std::string detail) { return {rejection_kind::stopped, std::move(detail), {}, 1000}; }
  static rejection timed_out(std::string detail) { return {rejection_kind::timed_out, std::move(detail), {}, 0}; }
  static rejection failed(std::string detail) { return {rejection_kind::failed, std::move(detail), {}, 0}; }
  static rejection internal(std::string detail) { return {rejection_kind::internal, std::move(detail), {}, 0}; }
  /// `cause` is a sentence without its final period. For example, "The node lost its leadership" gives the message "The node lost its
  /// leadership. It is not known whether the request was executed."
  static rejection outcome_unknown(std::string_view cause) {
    return {rejection_kind::outcome_unknown, std::string(cause).append(". It is not known whether the request was executed."), {}, 1000};
  }
};

/// Either a T or a rejection. Test it with ok() or as a bool, and then use `*` or `->` for the value, or why() for the rejection. Accessing
/// the alternative that is not present throws std::bad_optional_access.
template <class T>
class [[nodiscard]] result {
 public:
  result(T&& v) : value_(std::in_place, std::move(v)) {}  // NOLINT(google-explicit-constructor): reads as a return value
  result(const T& v) : value_(std::in_place, v) {}        // NOLINT(google-explicit-constructor)
  result(rejection r) : why_(std::move(r)) {}             // NOLINT(google-explicit-constructor)

  bool ok() const noexcept { return value_.has_value(); }
  explicit operator bool() const noexcept { return ok(); }
  T& operator*() { return value_.value(); }
  const T& operator*() const { return value_.value(); }
  T* operator->() { return &value_.value(); }
  const T* operator->() const { return &value_.value(); }
  rejection& why() { return why_.value(); }
  const rejection& why() const { return why_.value(); }

 private:
  // Exactly one of the two members is set. A std::variant would take several times as long to compile.
  std::optional<T> value_;
  std::optional<rejection> why_;
};

}  // namespace crema
