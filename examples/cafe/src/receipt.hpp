// A receipt: one sale or one refund, as the till has numbered it. It never changes.
#pragma once

#include "line.hpp"

namespace cafe {

enum class receipt_kind : std::uint8_t { sale, refund };
constexpr auto texts(receipt_kind) { return one_of("Sale", "Refund"); }

struct seller {
  std::string name{}, address{}, tax_id{};
  static field_list fields() { return {field<&seller::name>("name"), field<&seller::address>("address"), field<&seller::tax_id>("taxId")}; }
};

struct receipt {
  std::int64_t number = 0;
  receipt_kind kind{};
  std::int64_t order_id = 0;
  calendar_date day{};
  std::string yyyymm{};
  std::int64_t pickup_number = 0;
  timestamp issued_at{};
  std::string local_time{};
  seller sold_by{};
  payment_method method{};
  std::optional<payments::payment_mode> payment_mode{};
  money amt{}, tax{};
  std::optional<money> cash_received{};
  std::string reason{};
  line_list lines{};
  std::vector<tax_total> taxes{};
  bool is_adjustment = false;

  bool is_test() const { return payment_mode == payments::payment_mode::test; }

  static field_list fields() {
    return {
        field<&receipt::number>("receiptNumber").described_as("1, 2, 3 and so on, without gaps. Test receipts have numbers of their own."),
        field<&receipt::kind>("kind"),
        field<&receipt::order_id>("orderId"),
        field<&receipt::day>("day").described_as("The business day on which it counts."),
        field<&receipt::yyyymm>("yyyymm").length(6, 6).with_example("\"202102\""),
        field<&receipt::pickup_number>("pickupNumber"),
        field<&receipt::issued_at>("issuedAt"),
        local_time_field<&receipt::local_time>(),
        field<&receipt::sold_by>("seller"),
        field<&receipt::method>("paymentMethod"),
        payment_mode_field<&receipt::payment_mode>(),
        field<&receipt::amt>("amt").described_as("Negative in a refund."),
        field<&receipt::tax>("tax").described_as("Included in amt."),
        field<&receipt::cash_received>("cashReceived").omitted_if_null(),
        field<&receipt::reason>("reason").described_as("The reason for a refund."),
        field<&receipt::lines>("lines").items(0, lines_max),
        field<&receipt::taxes>("taxes").items(0, lines_max),
        field<&receipt::is_adjustment>("isAdjustment")
            .described_as("True if money has moved at the provider without a sale or return of items. An adjustment of the kind Refund "
                          "with a positive amount reverses an earlier adjustment.")};
  }
};

/// Wraps a receipt, so that an event or a command stores it as one nested field.
struct issued_receipt {
  receipt issued{};
  static field_list fields() { return {field<&issued_receipt::issued>("receipt")}; }
};

/// How a receipt changes the count of orders: 1 for a sale, -1 for a refund that leaves nothing of the order, and 0 for any other refund.
struct order_count {
  std::int64_t order_count = 0;
  static field_list fields() { return {field<&order_count::order_count>("orderCount").hide()}; }
};

struct is_adjustment {
  bool is_adjustment = false;
  static field_list fields() { return {field<&is_adjustment::is_adjustment>("isAdjustment")}; }
};

struct is_void {
  bool is_void = false;
  static field_list fields() { return {field<&is_void::is_void>("isVoid").described_as("The order was taken back before it was made.")}; }
};

inline constexpr std::size_t receipts_max = 40;  ///< the most receipts that one order may have

struct receipts {
  std::vector<receipt> receipts{};
  static field_list fields() { return {field<&receipts::receipts>("receipts").items(0, receipts_max)}; }
};

}  // namespace cafe
