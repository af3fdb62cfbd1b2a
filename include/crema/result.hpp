// A value or a rejection. Rejections are values: business rules never throw.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace crema {

/// Why a command did not succeed. completion.hpp says what each kind proves, and http/message/problem turns it into a status.
enum class rejection_kind : std::uint8_t {
  malformed,        ///< 400 the message itself cannot be read
  invalid,          ///< 422 a field's value is not acceptable
  not_found,        ///< 404
  conflict,         ///< 409 not allowed in the present state
  stale,            ///< 412 the caller's version is not the present one
  overloaded,       ///< 503 shed by a limit or an open circuit; retry_after_ms says when
  stopped,          ///< 503 the context is stopped
  timed_out,        ///< 504 a partner did not answer in time
  failed,           ///< 500 a partner or a handler failed
  outcome_unknown,  ///< 503 the command may have been executed; a retry may resolve this
  internal,         ///< 500 likewise, but only an operator can resolve it
  forbidden,        ///< 403 the sender does not own the aggregate, or would not own it afterwards
  building,         ///< 503 the view or finder that is read is still being built
  fenced,           ///< 409 a loss of data has left the aggregate in doubt, until an operator settles the open item
};

constexpr std::string_view name_of(rejection_kind k) noexcept {
  constexpr std::string_view names[] = {"malformed", "invalid", "not found",       "conflict", "stale",     "overloaded", "stopped",
                                        "timed out", "failed",  "outcome unknown", "internal", "forbidden", "building",   "fenced"};
  return names[static_cast<std::size_t>(k)];
}

struct rejection {
  rejection_kind kind = rejection_kind::conflict;
  std::string detail;               ///< one sentence for the caller, with the fix where there is one
  std::string field;                ///< the field at fault, if any
  std::int64_t retry_after_ms = 0;  ///< overloaded, stopped: when to try again

  static rejection conflict(std::string detail) { return {rejection_kind::conflict, std::move(detail), {}, 0}; }
  static rejection not_found(std::string detail) { return {rejection_kind::not_found, std::move(detail), {}, 0}; }
  /// "There is no such order."
  static rejection no_such(std::string_view what) { return not_found("There is no such " + std::string(what) + "."); }
  /// "This order has been placed already."
  static rejection already(std::string_view what, std::string_view done) {
    return conflict("This " + std::string(what) + " has been " + std::string(done) + " already.");
  }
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
  /// "The node lost its leadership; whether this was carried out is not known."
  static rejection outcome_unknown(std::string_view cause) {
    return {rejection_kind::outcome_unknown, std::string(cause).append("; whether this was carried out is not known."), {}, 1000};
  }
};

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
  // Exactly one is set. std::variant takes several times as long to compile.
  std::optional<T> value_;
  std::optional<rejection> why_;
};

}  // namespace crema
