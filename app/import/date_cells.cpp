#include "app/import/date_cells.hpp"

#include <algorithm>
#include <chrono>
#include <set>
#include <vector>

#include <crema/calendar.hpp>
#include "core/base/text/text.hpp"
#include "core/encoding/json.hpp"

namespace crema::csv {

namespace {

using std::chrono::milliseconds;

constexpr std::size_t date_bytes_max = 64;

bool is_date_digit(char c) { return c >= '0' && c <= '9'; }
bool is_among_words(std::string_view words, std::string_view word) {
  return (" " + std::string(words) + " ").find(" " + std::string(word) + " ") != std::string::npos;
}

std::optional<int> month_named(std::string_view word) {
  constexpr std::string_view months[] = {"jan january januar jän jänner",
                                         "feb february februar",
                                         "mar march mär märz mrz",
                                         "apr april",
                                         "may mai",
                                         "jun june juni",
                                         "jul july juli",
                                         "aug august",
                                         "sep sept september",
                                         "oct october okt oktober",
                                         "nov november",
                                         "dec december dez dezember"};
  const auto* const found = std::ranges::find_if(months, [&](std::string_view names) { return is_among_words(names, word); });
  return found == std::end(months) ? std::nullopt : std::optional(static_cast<int>(found - months) + 1);
}

// Words that add nothing to a date: days of the week, ordinal endings, and what stands around a time.
constexpr std::string_view filler_words =
    "t st nd rd th at um uhr 월 일 mon tue wed thu fri sat sun monday tuesday wednesday thursday friday saturday sunday mo di mi do fr sa "
    "so montag dienstag mittwoch donnerstag freitag samstag sonntag 월요일 화요일 수요일 목요일 금요일 토요일 일요일";

struct written_moment {
  std::vector<std::string> numbers{};  // those of the date
  std::optional<int> month{};          // if it is written as a name
  bool has_dots = false, begins_with_year = false;
  std::optional<bool> is_afternoon{};
  int hour = 0, minute = 0, second = 0;
  std::string fraction{}, offset{};  // the offset is "Z" or like "+09:00"
};

bool add_word(written_moment& m, std::string_view word) {
  if (is_among_words("am pm 오전 오후", word)) return !std::exchange(m.is_afternoon, word == "pm" || word == "오후");
  if (word == "년") return m.begins_with_year = m.numbers.size() == 1;
  if (const auto month = month_named(word)) return !std::exchange(m.month, month);
  return is_among_words(filler_words, word);
}

bool add_date_part(written_moment& m, std::string_view text) {
  constexpr std::string_view separators = " ./-,";
  while (!text.empty()) {
    const bool is_number = is_date_digit(text.front());
    const auto end =
        std::ranges::find_if(text, [&](char c) { return is_date_digit(c) != is_number || separators.find(c) != separators.npos; });
    const auto token = text.substr(0, static_cast<std::size_t>(end - text.begin()));
    m.has_dots = m.has_dots || text.front() == '.';
    text.remove_prefix(std::max<std::size_t>(token.size(), 1));
    if (is_number) m.numbers.emplace_back(token);
    if (!is_number && !token.empty() && !add_word(m, token)) return false;
  }
  return true;
}

std::string_view take_digits(std::string_view& text) {
  const auto digits = text.substr(0, text.find_first_not_of("0123456789"));
  text.remove_prefix(digits.size());
  return digits;
}

bool add_offset(written_moment& m, std::string_view text) {
  for (const std::string_view utc : {"z", "utc", "gmt"}) {
    if (!text.starts_with(utc)) continue;
    text = trimmed(text.substr(utc.size()));
    m.offset = "Z";
  }
  if (text.empty()) return true;
  const char sign = text.front();
  std::string digits(text.substr(1));
  if (digits.size() == 5 && digits[2] == ':') digits.erase(2, 1);
  if (digits.size() == 2) digits += "00";
  if ((sign != '+' && sign != '-') || digits.size() != 4) return false;
  m.offset = sign + digits.insert(2, ":");
  return true;
}

bool add_time_part(written_moment& m, std::string_view text) {
  const auto take_number = [&](int& into, int most) {
    const auto digits = take_digits(text);
    into = number_from<int>(digits).value_or(most + 1);
    return digits.size() <= 2 && into <= most;
  };
  if (!take_number(m.hour, 23) || !take(text, ':') || !take_number(m.minute, 59)) return false;
  if (take(text, ':')) {
    if (!take_number(m.second, 60)) return false;
    if (take(text, '.') || take(text, ',')) m.fraction = take_digits(text);
  }
  text = trimmed(text);
  for (const std::string_view word : {"am", "pm", "uhr", "오전", "오후"})
    if (text.starts_with(word) && add_word(m, word)) text = trimmed(text.substr(word.size()));
  if (m.is_afternoon && m.hour > 12) return false;
  if (m.is_afternoon) m.hour = m.hour % 12 + (*m.is_afternoon ? 12 : 0);
  return add_offset(m, text);
}

std::optional<written_moment> split_moment(std::string_view cell) {
  if (cell.size() > date_bytes_max) return std::nullopt;
  std::string text;
  for (std::size_t at = 0; at < cell.size();) {
    const auto from = at;
    const auto c = take_character(cell, at);
    text += c == U'\u00A0' || c == U'\u202F' ? " " : cell.substr(from, at - from);
  }
  std::ranges::transform(text, text.begin(), ascii_lower);
  const auto colon = text.find(':');
  auto time = std::min(colon, text.size());
  while (colon != std::string::npos && time > 0 && is_date_digit(text[time - 1])) --time;
  written_moment m;
  if (!add_date_part(m, std::string_view(text).substr(0, time))) return std::nullopt;
  if (colon != std::string::npos ? !add_time_part(m, std::string_view(text).substr(time)) : m.is_afternoon.has_value()) return std::nullopt;
  if (const auto& n = m.numbers; n.size() == 1 && n[0].size() == 8) m.numbers = {n[0].substr(0, 4), n[0].substr(4, 2), n[0].substr(6)};
  if (m.numbers.size() != (m.month ? 2 : 3)) return std::nullopt;
  m.begins_with_year = m.begins_with_year || m.numbers.front().size() == 4;
  // A named month takes the middle place, so that the date reads day first or year first.
  if (m.month) m.numbers.insert(m.numbers.begin() + 1, std::to_string(*m.month));
  return m;
}

const std::string& year_of(const written_moment& m, date_order order) { return m.numbers[order == date_order::ymd ? 0 : 2]; }

// The date as yyyymmdd, if it exists in this order.
std::optional<int> date_in_order(const written_moment& m, date_order order, std::optional<int> first_year) {
  const auto &year_text = year_of(m, order), &month_text = m.numbers[order == date_order::mdy ? 0 : 1];
  const auto& day_text = m.numbers[order == date_order::dmy ? 0 : order == date_order::mdy ? 1 : 2];
  if ((year_text.size() != 2 && year_text.size() != 4) || month_text.size() > 2 || day_text.size() > 2) return std::nullopt;
  if (m.begins_with_year ? order != date_order::ymd : m.month && order != date_order::dmy) return std::nullopt;
  const int from = first_year.value_or(2000), month = std::stoi(month_text), day = std::stoi(day_text);
  const int year = year_text.size() == 4 ? std::stoi(year_text) : from + (std::stoi(year_text) - from % 100 + 100) % 100;
  const bool exists = year > 0 && (std::chrono::year(year) / month / day).ok();
  return exists ? std::optional(year * 10000 + month * 100 + day) : std::nullopt;
}

std::bitset<3> valid_orders(const written_moment& m, std::optional<int> first_year) {
  std::bitset<3> valid;
  for (std::size_t order = 0; order < valid.size(); ++order) valid[order] = date_in_order(m, date_order(order), first_year).has_value();
  return valid;
}

bool names_its_order(const written_moment& m) { return m.begins_with_year || m.month; }

result<int> date_of(const written_moment& m, const date_conventions& file) {
  auto orders = valid_orders(m, file.first_year);
  if (orders.none()) return rejection::invalid({}, "is not a date that exists.");
  if (file.given_order && !names_its_order(m)) orders &= std::bitset<3>().set(static_cast<std::size_t>(*file.given_order));
  if (orders.none()) return rejection::invalid({}, "is not a date in the given --date-order.");
  if (!file.given_order && !names_its_order(m)) orders &= file.possible_orders[m.has_dots ? 1 : 0];
  if (orders.none())
    return rejection::invalid(
        {}, m.has_dots ? "does not have the order of the other dates, or has its month first. Correct it, or add --date-order."
                       : "has another order of day and month than the other dates. Correct it.");
  std::set<int> dates;
  bool has_short_year = false;
  for (std::size_t order = 0; order < orders.size(); ++order) {
    if (!orders[order]) continue;
    dates.insert(date_in_order(m, date_order(order), file.first_year).value_or(0));
    has_short_year = year_of(m, date_order(order)).size() == 2;
  }
  if (dates.size() > 1)
    return rejection::conflict("is ambiguous, because the file does not show the order of day, month and year. Add --date-order " +
                               std::string(has_short_year ? "dmy, mdy or ymd." : "dmy or --date-order mdy."));
  if (has_short_year && !file.first_year)
    return rejection::conflict(
        "is ambiguous, because its year has two digits. Add the earliest year that they can mean, such as --first-year 1950.");
  return *dates.begin();
}

std::string two_digits(int n) { return std::to_string(100 + n).substr(1); }
std::string iso_date(int yyyymmdd) { return std::to_string(100'000'000 + yyyymmdd).substr(1).insert(6, "-").insert(4, "-"); }

// Clocks skip some local times, and show others twice.
result<instant> in_time_zone(const std::string& local_text, int date, const std::string& zone) {
  timestamp local;
  if (!parse_iso_text(local_text + "Z", local)) return rejection::invalid({}, "is not a time that exists.");
  constexpr std::int64_t day_ms = 86'400'000, half_hour_ms = 1'800'000;
  const milliseconds time_of_day((local.ms % day_ms + day_ms) % day_ms);
  const auto at = to_instant(calendar_date{date}, time_of_day, zone);
  const auto shows_it = [&](std::int64_t later_ms) { return to_local({at.ms + later_ms}, zone).ms == local.ms; };
  if (time_of_day.count() != 0 && !shows_it(0))
    return rejection::invalid({}, "does not exist in " + zone + ", because the clocks were put forward. Check --time-zone.");
  if (time_of_day.count() != 0 && (shows_it(half_hour_ms) || shows_it(2 * half_hour_ms)))
    return rejection::invalid({}, "occurs twice in " + zone + ", because the clocks were put back. Append its offset, such as +01:00.");
  return instant{to_iso_text(at), true};
}

}  // namespace

void date_conventions::learn_from(std::string_view cell) {
  const auto m = split_moment(cell);
  if (!m || names_its_order(*m)) return;
  auto& possible = possible_orders[m->has_dots ? 1 : 0];
  if (const auto agreed = possible & valid_orders(*m, first_year); agreed.any()) possible = agreed;
}

result<std::string> read_date(std::string_view cell, const date_conventions& file) {
  const auto m = split_moment(cell);
  if (!m) return rejection::invalid({}, "is not a date, such as 2021-05-25. In a spreadsheet, format the column as dates.");
  if (m->hour != 0 || m->minute != 0 || m->second != 0 || m->fraction.find_first_not_of('0') != std::string::npos)
    return rejection::invalid({}, "has a time of day, which would be lost. Remove it, or declare the field as a timestamp.");
  const auto date = date_of(*m, file);
  if (!date) return date.why();
  return iso_date(*date);
}

result<instant> read_instant(std::string_view cell, const date_conventions& file) {
  constexpr std::size_t digits_of_milliseconds = 13;
  if (cell.size() == digits_of_milliseconds && std::ranges::all_of(cell, is_date_digit)) return instant{std::string(cell)};
  const auto m = split_moment(cell);
  if (!m) return rejection::invalid({}, "is not a time, such as 2021-05-25 14:30.");
  const auto date = date_of(*m, file);
  if (!date) return date.why();
  const auto text = iso_date(*date) + "T" + two_digits(m->hour) + ":" + two_digits(m->minute) + ":" + two_digits(m->second) + "." +
                    (m->fraction + "000").substr(0, 3);
  if (!m->offset.empty()) return instant{text + m->offset};
  if (file.time_zone.empty()) return rejection::conflict("is ambiguous, because it has no offset. Add --time-zone, such as Europe/Berlin.");
  return in_time_zone(text, *date, file.time_zone);
}

}  // namespace crema::csv
