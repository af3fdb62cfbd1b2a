#include "core/base/calendar/cron_calendar.hpp"

#include <cctz/time_zone.h>

#include <chrono>
#include <cstddef>
#include <stdexcept>

// These functions are defined in core/base/rust/src/cron.rs.
extern "C" {
struct crema_cron;
crema_cron* crema_cron_parse(const char* text, std::size_t size);
void crema_cron_free(crema_cron* cron);
bool crema_cron_find(const crema_cron* cron, std::int64_t from, bool forward, std::int64_t* found);
}

namespace crema {

namespace {

std::shared_ptr<const crema_cron> parse_cron(std::string_view text) {
  if (text.empty()) return nullptr;
  std::shared_ptr<const crema_cron> cron(crema_cron_parse(text.data(), text.size()), crema_cron_free);
  std::int64_t first = 0;
  return cron && crema_cron_find(cron.get(), 0, true, &first) ? cron : nullptr;
}

}  // namespace

struct cron_calendar::parts {
  std::shared_ptr<const crema_cron> cron;
  cctz::time_zone zone;
};

cron_calendar::cron_calendar(std::string_view expression, const std::string& time_zone) {
  parts p{parse_cron(expression), {}};
  if (!p.cron) throw std::invalid_argument("'" + std::string(expression) + "' is not a cron expression");
  if (!cctz::load_time_zone(time_zone, &p.zone)) throw std::invalid_argument("unknown time zone '" + time_zone + "'");
  parts_ = std::make_shared<const parts>(std::move(p));
}

std::optional<std::int64_t> cron_calendar::next_after(std::int64_t ms) const { return find(ms, true); }
std::optional<std::int64_t> cron_calendar::last_until(std::int64_t ms) const { return find(ms, false); }

std::optional<std::int64_t> cron_calendar::find(std::int64_t ms, bool forward) const {
  using namespace std::chrono;
  const auto& zone = parts_->zone;
  const auto from = floor<seconds>(sys_time<milliseconds>(milliseconds(ms)));
  auto local = cctz::convert(from, zone);
  // When clocks go back, an hour of local time occurs twice, but its due times count only in the first occurrence. So during the second
  // occurrence, the search starts from the end of that hour.
  if (const auto twice = zone.lookup(local); twice.kind == cctz::time_zone::civil_lookup::REPEATED && from >= twice.trans)
    local = cctz::convert(twice.trans - seconds(1), zone);
  const cctz::civil_second epoch(1970);
  std::int64_t found = 0;
  if (!crema_cron_find(parts_->cron.get(), local - epoch, forward, &found)) return std::nullopt;
  return duration_cast<milliseconds>(cctz::convert(epoch + found, zone).time_since_epoch()).count();
}

bool is_cron_expression(std::string_view text) { return parse_cron(text) != nullptr; }

}  // namespace crema
