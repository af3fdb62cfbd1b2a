// The till allocates receipt and pickup numbers, and holds the open business day. It is a singleton. Orders send it durable messages and
// never asks, so no order waits for it.
//
// A receipt counts on the business day that the clock shows. A closing ends a report but not the day, so one day may have several reports.
//
// Pure; called by the till's entity, one message at a time.
#pragma once

#include "day_report.hpp"
#include "receipt.hpp"
#include "shop.hpp"

namespace cafe {

inline constexpr std::uint64_t till_number = 1;

struct receipt_counter {
  std::int64_t receipts_issued = 0, test_receipts_issued = 0;
  static field_list fields() {
    return {field<&receipt_counter::receipts_issued>("receiptsIssued"),
            field<&receipt_counter::test_receipts_issued>("testReceiptsIssued")};
  }
};

/// What the till needs to return to a day that it left in error.
struct day_left {
  calendar_date day{};
  std::int64_t pickups = 0;
  money cash_taken{};  ///< the cash taken since that day's last closing
  static field_list fields() {
    return {field<&day_left::day>("day"), field<&day_left::pickups>("pickups"), field<&day_left::cash_taken>("cashTaken")};
  }
};

inline constexpr std::size_t days_left_max = 8;

struct day_progress {
  std::int64_t pickups_today = 0;
  bool was_closed = false;            ///< a manager has already closed the current day once
  calendar_date confirmed_day{};      ///< only a manager's correction can return the till to a day before this day
  std::vector<day_left> days_left{};  ///< the days that the till has left, oldest first
  static field_list fields() {
    return {field<&day_progress::pickups_today>("pickupsToday"), field<&day_progress::was_closed>("wasClosed"),
            field<&day_progress::confirmed_day>("confirmedDay"), field<&day_progress::days_left>("daysLeft").items(0, days_left_max)};
  }
};

struct cash_count {
  money cash_counted{};
  std::string note{};
  static field_list fields() {
    return {money_field<&cash_count::cash_counted>("cashCounted").mandatory(), field<&cash_count::note>("note").length(0, 200)};
  }
};

struct day_to_close {
  calendar_date day{};
  static field_list fields() {
    return {field<&day_to_close::day>("day").mandatory().described_as("The business day to close.").with_example("\"2021-02-25\"")};
  }
};

struct day_correction {
  calendar_date day{};
  std::string reason{};
  static field_list fields() {
    return {field<&day_correction::day>("day")
                .mandatory()
                .described_as("Today's business day. The node's clock must agree.")
                .with_example("\"2021-02-25\""),
            field<&day_correction::reason>("reason").mandatory().length(1, 200).with_example("\"The clock was wrong\"")};
  }
};

// The next two structs nest their content, because its field `day` would otherwise overwrite the till's `day`.
struct listed_order {
  open_order listed{};
  static field_list fields() { return {field<&listed_order::listed>("order")}; }
};

struct recorded_count {
  interim_count count{};
  static field_list fields() { return {field<&recorded_count::count>("count")}; }
};

// day_opened and day_closed hide the totals, because the first order of a day causes both events, and its customer may read the order's
// trace.
struct day_opened : event<"DayOpened", hidden<day_totals>, hidden<day_progress>> {};
/// The owner has changed the starting cash while the day had receipts.
struct float_changed : event<"CashFloatChanged", hidden<starting_cash>> {};
struct receipt_issued : event<"ReceiptIssued", issued_receipt, order_count, or_default<is_void>> {};
struct unpaid_order_listed : event<"UnpaidOrderListed", order_id, product_name, amt> {};
struct unmade_order_listed : event<"UnmadeOrderListed", listed_order> {};
struct open_order_unlisted : event<"OpenOrderUnlisted", order_id> {};
struct drawer_counted : event<"DrawerCounted", recorded_count> {};
/// This event is always followed by day_opened.
struct day_closed : event<"DayClosed", hidden<day_report>, closing> {};

struct till : state<"till", day_report, hidden<receipt_counter>, hidden<day_progress>> {};

void evolve(till&, const float_changed&);
void evolve(till&, const receipt_issued&);
void evolve(till&, const unpaid_order_listed&);
void evolve(till&, const unmade_order_listed&);
void evolve(till&, const open_order_unlisted&);
inline void evolve(till&, const drawer_counted&) {}

/// Carries the shop's configuration, since the till's shard may not have the change yet.
struct prepare_till : command<"prepare_till", shop_setup, or_default<has_new_float>> {};
/// The lines of a refund are negative.
struct issue_receipt : command<"issue_receipt", order_id, lines, tender, or_default<paid_in_mode>, pickup, reason, order_count,
                               or_default<is_void>, or_default<is_adjustment>> {};
struct list_unpaid_order : command<"list_unpaid_order", order_id, product_name, amt> {};
struct list_unmade_order : command<"list_unmade_order", order_id, lines, pickup> {};
struct unlist_open_order : command<"unlist_open_order", order_id> {};
struct count_drawer : command<"count_drawer", cash_count> {};
struct close_day : command<"close_day", day_to_close, cash_count, language> {};
struct correct_day : command<"correct_day", day_correction, language> {};

/// The business day on which money counts now.
calendar_date current_day(const till&, const shop_setup&, const given&);

result<outcome> decide(const till&, const prepare_till&,
                       const given&);  // → day_opened; with receipts since the last closing → float_changed
result<outcome> decide(const till&, const issue_receipt&, const given&);      // → receipt_issued, after closing a day that is over
result<outcome> decide(const till&, const list_unpaid_order&, const given&);  // → unpaid_order_listed
result<outcome> decide(const till&, const list_unmade_order&, const given&);  // → unmade_order_listed
result<outcome> decide(const till&, const unlist_open_order&, const given&);  // → open_order_unlisted
result<outcome> decide(const till&, const count_drawer&, const given&);       // → drawer_counted
result<outcome> decide(const till&, const close_day&, const given&);          // → day_closed, day_opened
result<outcome> decide(const till&, const correct_day&, const given&);        // ahead of the clock → day_closed, day_opened

}  // namespace cafe
