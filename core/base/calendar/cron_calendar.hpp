// The due times of a cron expression in a time zone. The crate croner reads the expression, and cctz knows the zone (docs/adr/0101).
//
// A local time that is skipped when clocks go forward is due at the moment of the change. One that comes twice is due the first time.
// Times are milliseconds since 1970. Immutable, so any thread may use it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace crema {

class cron_calendar {
 public:
  /// Throws std::invalid_argument for an expression that is_cron_expression() refuses, or a zone that this machine does not know.
  cron_calendar(std::string_view expression, const std::string& time_zone);

  /// The first due time after `ms`.
  std::optional<std::int64_t> next_after(std::int64_t ms) const;
  /// The last due time that is not after `ms`.
  std::optional<std::int64_t> last_until(std::int64_t ms) const;

 private:
  std::optional<std::int64_t> find(std::int64_t ms, bool forward) const;

  struct parts;
  std::shared_ptr<const parts> parts_;
};

/// "30 4 * * *", with seconds as an optional first field, or "@daily". One that matches no day, such as "0 0 30 2 *", is none.
bool is_cron_expression(std::string_view text);

}  // namespace crema
