// The shop's configuration, a singleton.
//
// Pure; called by the shop's entity, one message at a time.
#pragma once

#include <crema/declaration.hpp>
#include "fields.hpp"

namespace cafe {

/// Returns nullopt unless it is from "00:00" to "23:59".
std::optional<std::string> as_time_of_day(std::string_view sent);

template <auto Member>
field_spec time_of_day_field(std::string_view name) {
  return field<Member>(name)
      .sanitized_by(as_time_of_day, "be a time such as \"08:30\"", "^([01][0-9]|2[0-3]):[0-5][0-9]$")
      .with_example("\"08:30\"");
}

enum class day_of_week : std::uint8_t { monday, tuesday, wednesday, thursday, friday, saturday, sunday };
constexpr auto texts(day_of_week) { return one_of("Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday", "Sunday"); }

struct opening_period {
  day_of_week weekday{};
  std::string opens{}, closes{};
  static field_list fields() {
    return {field<&opening_period::weekday>("weekday").mandatory(), time_of_day_field<&opening_period::opens>("opens").mandatory(),
            time_of_day_field<&opening_period::closes>("closes").mandatory().described_as(
                "The closing time. If it is not later than 'opens', the shop closes on the next day.")};
  }
};

struct shop_facts {
  std::string name{}, currency{};
  bool asks_for_email = false;
  std::optional<std::string> time_zone{}, address{}, tax_id{}, day_ends_at{};
  std::optional<decimal> tax_rate{}, take_away_tax_rate{};
  std::optional<std::vector<opening_period>> opening_hours{};
  static field_list fields() {
    return {
        not_blank(field<&shop_facts::name>("name")).mandatory().length(1, name_length_max).with_example("\"Dal\""),
        field<&shop_facts::time_zone>("timeZone")
            .length(1, 64)
            .with_format(text_format::time_zone)
            .described_as("The IANA time zone that defines days and opening hours. Default: the node's.")
            .with_example("\"Europe/Berlin\""),
        field<&shop_facts::currency>("currency")
            .mandatory()
            .length(3, 3)
            .with_format(text_format::currency)
            .described_as("The currency of all prices and amounts (ISO 4217). It cannot be changed after the first order.")
            .with_example("\"EUR\""),
        field<&shop_facts::asks_for_email>("asksForEmail").described_as("Whether the shop's page has a field for an e-mail address."),
        not_blank(field<&shop_facts::address>("address")).length(0, 200).omitted_if_null(),
        field<&shop_facts::tax_id>("taxId").length(0, 40).omitted_if_null().described_as("The business registration number, for receipts."),
        time_of_day_field<&shop_facts::day_ends_at>("dayEndsAt")
            .omitted_if_null()
            .described_as("Sales before this time count toward the previous day."),
        tax_rate_field<&shop_facts::tax_rate>("taxRate").described_as("In percent, included in prices. The default is 0."),
        tax_rate_field<&shop_facts::take_away_tax_rate>("takeAwayTaxRate").described_as("It replaces taxRate in orders to take away."),
        field<&shop_facts::opening_hours>("openingHours").items(0, 28).omitted_if_null().described_as("Default: always open.")};
  }
};

struct starting_cash {
  std::optional<money> cash_float{};
  static field_list fields() {
    return {money_field<&starting_cash::cash_float>("cashFloat")
                .omitted_if_null()
                .described_as("The cash in the drawer at the start of a day, including the open day. Default: unchanged.")};
  }
};

/// The cash float is hidden, because guests may read the shop. Managers read the float in the view `cash_float_row`.
using shop_setup = facts<shop_facts, hidden<or_default<starting_cash>>>;

struct has_new_float {
  bool has_new_float = false;
  static field_list fields() { return {field<&has_new_float::has_new_float>("hasNewFloat").hide()}; }
};

struct shop_set_up : event<"ShopSetUp", shop_setup, or_default<has_new_float>> {};
struct shop : state<"shop", shop_setup> {};
/// Also replaces an earlier configuration.
struct set_up_shop : command<"set_up_shop", shop_facts, or_default<starting_cash>> {};

struct cash_float_row : row<"cashFloat", starting_cash> {};

inline void apply(rows<cash_float_row>& all, const shop_set_up& e, const event_meta& m) { all.put(m.id, compose<cash_float_row>(e)); }

result<outcome> decide(const shop&, const set_up_shop&, const given&);  // → shop_set_up

inline bool is_set_up(const given& g) { return !g.all<shop>().empty(); }

/// Returns the defaults if the shop is not set up.
const shop_setup& shop_of(const given&);

/// Whether the shop is open now, according to its opening hours.
bool is_open(const given&);

/// The current business day according to the clock. Times before the shop's dayEndsAt belong to the previous day.
calendar_date business_day(const shop_facts&, const given&);

/// The shop's local time.
timestamp time_in_shop(const given&);
/// The shop's local time as text, such as "2021-02-25 13:00:05".
std::string time_text_in_shop(const given&);

}  // namespace cafe
