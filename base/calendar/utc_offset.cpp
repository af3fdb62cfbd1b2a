#include "base/calendar/utc_offset.hpp"

#include <cctz/time_zone.h>

#include <chrono>
#include <stdexcept>

namespace crema {

std::int64_t utc_offset_ms(const std::string& time_zone, std::int64_t ms) {
  using namespace std::chrono;
  cctz::time_zone zone;
  if (!cctz::load_time_zone(time_zone, &zone)) throw std::invalid_argument("unknown time zone '" + time_zone + "'");
  return zone.lookup(floor<seconds>(sys_time<milliseconds>(milliseconds(ms)))).offset * 1000LL;
}

}  // namespace crema
