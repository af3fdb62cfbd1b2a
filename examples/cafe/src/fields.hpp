// The café's fields and their limits. Each is defined once, and composed into records.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <crema/money.hpp>
#include <crema/not_blank.hpp>
#include <crema/payments/fields.hpp>
#include <crema/phone_numbers.hpp>
#include <crema/record.hpp>
#include <crema/text.hpp>

namespace cafe {

using namespace crema;

inline constexpr std::int64_t amt_max = 1'000'000'000'000;  ///< in minor units
inline constexpr std::size_t name_length_max = 100;

/// A field for money that a client sends. A rule must check the currency of such a field before it calculates with the amount.
template <auto Member>
field_spec money_field(std::string_view name) {
  return field<Member>(name).at_least(0).at_most(amt_max);
}

inline money zero_like(const money& m) { return {0, m.currency}; }

inline rejection wrong_currency(const std::string& field, const std::string& expected) {
  return rejection::invalid(field, "Field '" + field + "' must be in " + expected + ".");
}

template <auto Member>
field_spec tax_rate_field(std::string_view name) {
  return field<Member>(name).at_least(0).at_most(100).omitted_if_null().with_example("10");
}

template <auto Member>
field_spec phone_field() {
  return field<Member>("phoneNumber")
      .length(1, 32)
      .with_format(phone_numbers::format)
      .is_personal()
      .identifies_person()
      .described_as("The customer's phone number, also used for notifications. Any common format is accepted.")
      .with_example("\"01012345678\"");
}

struct order_id {
  std::int64_t order_id = 0;
  static field_list fields() {
    return {field<&order_id::order_id>("orderId").mandatory().at_least(1).described_as("The id of the order.").with_example("1")};
  }
};

/// The phone number is empty in the order of a guest, or of a customer at the counter.
struct phone_number {
  std::string phone_number{};
  static field_list fields() { return {phone_field<&phone_number::phone_number>().mandatory()}; }
};

struct product_name {
  std::string product_name{};
  static field_list fields() {
    return {not_blank(field<&product_name::product_name>("productName"))
                .mandatory()
                .length(1, name_length_max)
                .described_as("The name of the product.")
                .with_example("\"coffee\"")};
  }
};

struct qty {
  std::int64_t qty = 0;
  static field_list fields() { return {field<&qty::qty>("qty").described_as("The total number of units in all lines.")}; }
};

struct amt {
  money amt{};
  static field_list fields() { return {money_field<&amt::amt>("amt").mandatory().described_as("The order total.")}; }
};

enum class spoken : std::uint8_t { en, ko };
constexpr auto texts(spoken) { return one_of("en", "ko"); }

struct language {
  spoken language{};
  static field_list fields() {
    return {field<&language::language>("language").described_as("The language of rejection messages. Default: English.")};
  }
};

/// How the customer wants to be notified about this order.
struct contact {
  spoken language{};
  std::string email{};
  static field_list fields() {
    const auto address = [](std::string_view sent) { return is_email_address(sent) ? std::optional<std::string>(sent) : std::nullopt; };
    return {field<&contact::language>("language").described_as("The language of notifications. Default: English."),
            field<&contact::email>("email")
                .length(0, 254)
                .is_personal()
                .sanitized_by(address, "be an address such as \"kim@example.com\"",
                              R"(^[A-Za-z0-9_+'=-]+(\.[A-Za-z0-9_+'=-]+)*@[A-Za-z0-9-]+(\.[A-Za-z0-9-]+)*$)")
                .described_as("The address for notifications, if the shop sends e-mails. Never included in responses.")};
  }
};

struct create_time {
  timestamp create_time{};
  static field_list fields() { return {field<&create_time::create_time>("createTime").described_as("The creation time.")}; }
};

enum class dining_option : std::uint8_t { eat_in, take_away };
constexpr auto texts(dining_option) { return one_of("EatIn", "TakeAway"); }

struct dining {
  dining_option dining{};
  static field_list fields() {
    return {field<&dining::dining>("dining").described_as(
        "Whether the customer eats in or takes away, which selects the tax rates. Default: EatIn.")};
  }
};

struct note {
  std::optional<std::string> note{};
  static field_list fields() {
    return {field<&note::note>("note").length(0, 200).is_personal().omitted_if_null().described_as("A note for the barista.")};
  }
};

struct reason {
  std::string reason{};
  static field_list fields() {
    return {field<&reason::reason>("reason").length(0, 200).described_as("The reason, which is printed on the receipt.")};
  }
};

/// Counter: to be paid at the counter. Terminal: by card, on the shop's own terminal.
enum class payment_method : std::uint8_t { cash, terminal, provider, counter };
constexpr auto texts(payment_method) { return one_of("Cash", "Terminal", "Provider", "Counter"); }

/// How an order is paid. Only a request may lack the method.
struct tender {
  std::optional<payment_method> method{};
  std::optional<money> cash_received{};
  static field_list fields() {
    return {field<&tender::method>("paymentMethod").omitted_if_null(),
            money_field<&tender::cash_received>("cashReceived")
                .omitted_if_null()
                .described_as("The cash that the customer handed over, before change was given.")};
  }

  bool is_taken_by_staff() const { return method == payment_method::cash || method == payment_method::terminal; }
};

template <auto Member>
field_spec payment_mode_field() {
  return field<Member>("paymentMode")
      .omitted_if_null()
      .described_as("Whether an online payment was made in live or test mode. Test money does not count as a sale.");
}

template <auto Member>
field_spec local_time_field() {
  return field<Member>("localTime").length(0, 19).described_as("The time in the shop's time zone.").with_example("\"2021-02-25 13:00:05\"");
}

struct paid_in_mode {
  std::optional<payments::payment_mode> payment_mode{};
  static field_list fields() { return {payment_mode_field<&paid_in_mode::payment_mode>()}; }
};

/// Assigned to a paid order by the till.
struct pickup {
  std::optional<std::int64_t> pickup_number{};
  std::optional<calendar_date> day{};
  static field_list fields() {
    return {field<&pickup::pickup_number>("pickupNumber")
                .omitted_if_null()
                .described_as("The number by which the customer collects the order. It starts at 1 on each business day."),
            field<&pickup::day>("day").omitted_if_null().described_as("The business day of the sale.")};
  }
};

/// The shop's name at the time of the order, for notifications to the customer.
struct shop_name {
  std::string shop_name{};
  static field_list fields() { return {field<&shop_name::shop_name>("shopName").hide()}; }
};

}  // namespace cafe
