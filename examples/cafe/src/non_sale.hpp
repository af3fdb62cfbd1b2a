// Real money that has moved at the payment provider, and is neither a sale nor the reversal of one. It has no receipt and no tax, and is in
// none of the till's totals.
#pragma once

#include "fields.hpp"

namespace cafe {

/// Loss means that more money has left the account than the sale brought in, as when a refunded order is also charged back. OtherCurrency
/// means that a payment was not made in the shop's currency.
enum class non_sale_kind : std::uint8_t { loss, other_currency };
constexpr auto texts(non_sale_kind) { return one_of("Loss", "OtherCurrency"); }

struct non_sale {
  non_sale_kind kind{};
  calendar_date day{};
  std::string local_time{};
  std::int64_t order_id = 0;
  payment_method method{};
  money amt{};
  std::string reason{};

  static field_list fields() {
    return {field<&non_sale::kind>("kind"),
            field<&non_sale::day>("day").described_as("The business day."),
            local_time_field<&non_sale::local_time>(),
            field<&non_sale::order_id>("orderId").described_as("The id of the order, or 0 if the money belongs to no order."),
            field<&non_sale::method>("paymentMethod"),
            field<&non_sale::amt>("amt").described_as("The amount. It is negative if money has left the shop's account."),
            field<&non_sale::reason>("reason")};
  }
};

/// Wraps a non_sale, so that an event stores it as one nested field.
struct entered_non_sale {
  non_sale entered{};
  static field_list fields() { return {field<&entered_non_sale::entered>("nonSale")}; }
};

struct non_sale_entered : event<"NonSaleEntered", entered_non_sale> {};

}  // namespace cafe
