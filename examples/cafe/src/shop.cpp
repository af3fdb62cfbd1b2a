#include "shop.hpp"

#include <algorithm>

#include <crema/calendar.hpp>
#include "order.hpp"

namespace cafe {

namespace {

constexpr std::int64_t minute_ms = 60'000, day_minutes = 24L * 60, week_minutes = 7 * day_minutes;

std::int64_t minutes_of(const std::string& time_of_day) { return std::stol(time_of_day) * 60 + std::stol(time_of_day.substr(3)); }

timestamp wall_clock(const shop_facts& s, const given& g) { return s.time_zone ? to_local(g.now, *s.time_zone) : g.local; }

}  // namespace

std::optional<std::string> as_time_of_day(std::string_view sent) {
  const auto fits = [](char c, char highest) { return highest == ':' ? c == ':' : c >= '0' && c <= highest; };
  return std::ranges::equal(sent, std::string_view("29:59"), fits) && sent < "24" ? std::optional<std::string>(sent) : std::nullopt;
}

result<outcome> decide(const shop& s, const set_up_shop& c, const given& g) {
  // Any order may be refunded later, from a drawer that holds one currency.
  if (g.exists && c.currency != s.currency && g.any<order>())
    return rejection{rejection_kind::conflict,
                     "The shop has sold in " + s.currency + ", so its currency cannot be changed; send \"" + s.currency + "\".",
                     "currency"};
  if (c.cash_float && c.cash_float->currency != c.currency) return wrong_currency("cashFloat", c.currency);
  if (c.day_ends_at > "12:00") return rejection::invalid("dayEndsAt", "Field 'dayEndsAt' must be from 00:00 to 12:00.");
  // The float is hidden from reads, so a client that writes back what it has read omits it. An omitted float therefore stays unchanged.
  const starting_cash cash{c.cash_float || c.currency != s.currency ? c.cash_float : s.cash_float};
  const money none{0, c.currency};
  return record_event<shop_set_up>(c, cash, has_new_float{cash.cash_float.value_or(none) != s.cash_float.value_or(none)});
}

const shop_setup& shop_of(const given& g) {
  static const shop not_set_up{};
  const auto all = g.all<shop>();
  return all.empty() ? not_set_up : *all.front().state.as<shop>();
}

timestamp time_in_shop(const given& g) { return wall_clock(shop_of(g), g); }

std::string time_text_in_shop(const given& g) {
  const auto local = time_in_shop(g);
  const auto seconds = local.ms / 1000;
  auto digits = std::to_string(day_of(local).yyyymmdd * std::int64_t{1'000'000} + seconds / 3600 % 24 * 10'000 + seconds / 60 % 60 * 100 +
                               seconds % 60);
  return digits.insert(12, ":").insert(10, ":").insert(8, " ").insert(6, "-").insert(4, "-");
}

bool is_open(const given& g) {
  const auto& hours = shop_of(g).opening_hours;
  if (!hours) return true;
  const auto since_a_monday = time_in_shop(g).ms / minute_ms + 3 * day_minutes;  // 1970 began on a Thursday
  return std::ranges::any_of(*hours, [&](const opening_period& p) {
    const auto opens = minutes_of(p.opens), closes = minutes_of(p.closes);
    const auto since_opening = (since_a_monday - static_cast<std::int64_t>(p.weekday) * day_minutes - opens) % week_minutes;
    return since_opening < closes - opens + (closes > opens ? 0 : day_minutes);
  });
}

calendar_date business_day(const shop_facts& s, const given& g) {
  return day_of({wall_clock(s, g).ms - minutes_of(s.day_ends_at.value_or("00:00")) * minute_ms});
}

}  // namespace cafe
