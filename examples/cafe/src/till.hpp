// The till allocates receipt and pickup numbers, and holds the open business day. It is a singleton. Orders send it durable messages and
// never asks, so its steps are never undone and its numbers have no gaps (ADR 106).
//
// Pure; called by the till's entity, one message at a time.
#pragma once

#include "day_report.hpp"
#include "receipt.hpp"
#include "shop.hpp"

namespace cafe {

inline constexpr std::uint64_t till_number = 1;

struct till_counters {
  std::int64_t receipts_issued = 0, pickups_today = 0;
  calendar_date last_closed{};
  static field_list fields() {
    return {field<&till_counters::receipts_issued>("receiptsIssued").hide(), field<&till_counters::pickups_today>("pickupsToday").hide(),
            field<&till_counters::last_closed>("lastClosedDay").hide()};
  }
};

struct cash_count {
  calendar_date day{};
  money cash_counted{};
  std::string note{};
  static field_list fields() {
    return {field<&cash_count::day>("day").mandatory().described_as("The business day to close.").with_example("\"2021-02-25\""),
            money_field<&cash_count::cash_counted>("cashCounted").mandatory(), field<&cash_count::note>("note").length(0, 200)};
  }
};

// The first order of a day causes day_closed and day_opened, and its customer may read its trace. So they hide the totals.
struct day_opened : event<"DayOpened", hidden<day_totals>> {};
struct receipt_issued : event<"ReceiptIssued", issued_receipt, order_count> {};
struct unpaid_order_listed : event<"UnpaidOrderListed", order_id, product_name, amt> {};
struct open_order_unlisted : event<"OpenOrderUnlisted", order_id> {};
struct day_closed : event<"DayClosed", hidden<day_report>, closing> {};

struct till : state<"till", day_report, till_counters> {};

void evolve(till&, const receipt_issued&);
void evolve(till&, const unpaid_order_listed&);
void evolve(till&, const open_order_unlisted&);
void evolve(till&, const day_closed&);

/// Carries the shop's configuration, since the till's shard may not have the change yet.
struct prepare_till : command<"prepare_till", shop_facts> {};
/// The lines of a refund are negative.
struct issue_receipt : command<"issue_receipt", order_id, lines, tender, pickup, reason, order_count> {};
struct list_unpaid_order : command<"list_unpaid_order", order_id, product_name, amt> {};
struct unlist_open_order : command<"unlist_open_order", order_id> {};
struct close_day : command<"close_day", cash_count, language> {};

result<outcome> decide(const till&, const prepare_till&, const given&);       // no receipt yet today → day_opened
result<outcome> decide(const till&, const issue_receipt&, const given&);      // → receipt_issued, after closing a day that is over
result<outcome> decide(const till&, const list_unpaid_order&, const given&);  // → unpaid_order_listed
result<outcome> decide(const till&, const unlist_open_order&, const given&);  // → open_order_unlisted
result<outcome> decide(const till&, const close_day&, const given&);          // → day_closed, day_opened

}  // namespace cafe
