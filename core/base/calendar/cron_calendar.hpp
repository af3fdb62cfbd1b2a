// Computes the due times of a cron expression in a time zone. The Rust crate croner parses the expression, and cctz supplies the rules of
// the time zone (ADR 101).
//
// A local time that is skipped when clocks go forward is due at the moment of the change. A local time that occurs twice when clocks go
// back is due only the first time. All times are milliseconds since 1970. A calendar is immutable, so any thread may use it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace crema {

class cron_calendar {
 public:
  /// Throws std::invalid_argument for an expression that is_cron_expression() rejects, or a zone that this machine does not know.
  cron_calendar(std::string_view expression, const std::string& time_zone);

  /// The first due time after `ms`.
  std::optional<std::int64_t> next_after(std::int64_t ms) const;
  /// The last due time at or before `ms`.
  std::optional<std::int64_t> last_until(std::int64_t ms) const;

 private:
  std::optional<std::int64_t> find(std::int64_t ms, bool forward) const;

  struct parts;
  std::shared_ptr<const parts> parts_;
};

/// Whether the text is a valid cron expression, such as "30 4 * * *" or "@daily". Seconds are an optional first field. An expression that
/// matches no day, such as "0 0 30 2 *", is not valid.
bool is_cron_expression(std::string_view text);

}  // namespace crema
