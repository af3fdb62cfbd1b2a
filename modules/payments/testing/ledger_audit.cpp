#include "modules/payments/testing/ledger_audit.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <string>

#include "modules/payments/account_movement.hpp"
#include "modules/payments/checkout.hpp"

namespace crema::sim {

namespace {

using payments::item_kind;
using std::to_string;
using testing::expect;
using movement_type = ledger_movement::type;

// One payment, as the provider has it and as the system has it.
struct payment_pair {
  const ledger_payment& real;
  std::uint64_t id;
  const payments::checkout& known;

  bool has_order() const { return known.status != payments::checkout_status::unmatched; }
  void require(bool holds, const std::string& problem) const {
    if (!holds)
      throw testing::failure("the payment " + real.payment_id + ", whose net is " + to_string(real.net()) + ", " + problem + ": " +
                             testing::to_string(known));
  }
};

class ledger_audit {
 public:
  ledger_audit(const provider_ledger& ledger, const fake_manager& manager, const merchant_records& merchant,
               const testing::system_data& system)
      : ledger_(ledger), manager_(manager), merchant_(merchant), system_(system), standing_(merchant.standing(system)) {
    for (const auto& [id, item] : system.rows<payments::open_item_row>()) items_[item.provider_id][item.kind] += item.amount.amount;
    for (const auto& e : system.events()) note_event(e.id, e.event);
  }

  void check_payments() {
    auto checkouts = system_.rows<payments::checkout>();
    for (const auto& p : ledger_.payments) {
      if (p.state != payment_state::paid) continue;
      const auto found = std::ranges::find_if(checkouts, [&](const auto& c) { return c.second.payment_id == p.payment_id; });
      expect(found != checkouts.end(), "the payment " + p.payment_id + " is in no checkout");
      check_payment({p, found->first, found->second});
      checkouts.erase(found);
    }
    if (!standing_.empty()) throw testing::failure("order " + to_string(standing_.begin()->first) + " is valid, but was not paid");
    for (const auto& [id, c] : checkouts)
      expect(!payments::is_waiting(c) && c.payment_id.empty(),
             "the provider's ledger has no payment that matches " + testing::to_string(c));
    if (merchant_.till) check_till();
  }

  void check_account() {
    auto known = system_.rows<payments::account_movement>();
    for (const auto& m : ledger_.movements) {
      if (m.payment != nullptr || m.failed_payout != nullptr) continue;
      const bool is_payout = m.is == movement_type::payout;
      const auto& id = is_payout ? m.payout_id : m.id;
      const auto found = std::ranges::find_if(known, [&](const auto& row) { return row.second.provider_id == id; });
      expect(found != known.end() && found->second.amount.amount == (is_payout ? -m.amount : m.amount),
             "the movement " + id + " is not recorded with its amount");
      const bool is_routine = m.is == movement_type::fee || m.is == movement_type::reserve;
      const auto unexplained = is_payout ? check_payout(m, found->second) : is_routine ? 0 : m.amount;
      expect(open_amount(id) == unexplained || (open_amount(id) == 0 && manager_.has_chosen(id, "Accept")),
             "the movement " + id + " needs an open item of " + to_string(unexplained));
      known.erase(found);
    }
    if (!known.empty())
      throw testing::failure("the provider's ledger has no payment that matches " + testing::to_string(known.begin()->second));
  }

 private:
  void note_event(std::uint64_t id, const value& event) {
    const auto enter = [&](std::int64_t takings, std::int64_t net) {
      sides_[id].takings += takings;
      sides_[id].provider_net += net;
    };
    if (const auto* const e = event.as<payments::checkout_paid>()) enter(e->price.amount, e->price.amount);
    if (const auto* const e = event.as<payments::balance_changed>()) enter(e->takings, e->provider_net);
    if (const auto* const e = event.as<payments::checkout_opened>()) shown_sessions_.insert(e->session_id);
    if (const auto* const e = event.as<payments::refund_requested>()) refund_keys_.insert(e->refund.key);
    if (const auto* const e = event.as<payments::refund_held>()) refund_keys_.erase(e->refund.key);
    if (const auto* const e = event.as<payments::item_resolved>(); e != nullptr && e->resolution == payments::item_resolution::waive)
      cash_[id] += e->amount.amount;
  }

  std::int64_t open_amount(const std::string& provider_id) {
    std::int64_t sum = 0;
    for (const auto& [kind, amount] : items_[provider_id]) sum += amount;
    return sum;
  }
  bool has_chosen(const payment_pair& p, const std::string& resolution) const { return manager_.has_chosen(p.real.payment_id, resolution); }
  // Whether the system has a record of requesting this refund. False for a refund made in the provider's dashboard, and for a refund whose
  // request was lost in a restore.
  bool is_requested(const ledger_refund& r) const {
    return std::ranges::any_of(refund_keys_, [&](const auto& key) { return r.note.ends_with(key); });
  }

  void check_payment(const payment_pair& p) {
    if (p.known.is_excluded) return p.require(has_chosen(p, "Exclude"), "was excluded without the manager");
    check_refunds(p);
    check_dispute(p);
    if (p.has_order()) check_order(p);
    if (!has_chosen(p, "Accept") && !has_chosen(p, "Offset")) check_nothing_is_absorbed(p);
    const auto& booked = sides_[p.id];
    const auto open = open_amount(p.real.payment_id);
    p.require(booked.provider_net == p.real.net(), "is in the invariant with " + to_string(booked.provider_net));
    p.require(booked.takings + open == p.real.net(),
              "has takings of " + to_string(booked.takings) + " and open items of " + to_string(open));
    expected_till_[p.has_order() ? p.id : 0] += p.real.net() - open;
  }

  void check_order(const payment_pair& p) {
    p.require(p.known.reference == p.real.reference, "counts for another order");
    const auto order = standing_.extract(p.id);
    if (!order) return p.require(p.known.refund_due == p.real.amount, "belongs to no valid order");
    p.require(order.mapped() == p.real.amount, "is not the price of its order");
    p.require(std::ranges::count(p.known.refunds, payments::refund_cause::cancel, &payments::refund_entry::cause) == 0,
              "was refunded although its order is valid");
  }

  void check_refunds(const payment_pair& p) {
    std::set<std::string> notes;
    for (const auto& r : p.real.refunds) {
      p.require(r.note.empty() || notes.insert(r.note).second, "was refunded twice for one request");
      if (!is_requested(r) || manager_.has_allowed_refund(p.real.payment_id)) continue;
      p.require(shown_sessions_.contains(p.real.id), "lost its order in a restore, and was refunded without the manager");
    }
    p.require(!p.real.was_refunded_blindly, "was refunded in the dashboard, and again without the manager");
    p.require(p.known.waived == cash_[p.id], "was refunded with " + to_string(cash_[p.id]) + " in cash");
  }

  static void check_dispute(const payment_pair& p) {
    if (!p.real.dispute) return p.require(p.known.disputes.empty(), "has no dispute");
    using status = payments::dispute_status;
    constexpr std::array by_state{status::needs_response, status::won, status::needs_response, status::won, status::lost};
    p.require(p.known.disputes.size() == 1 && p.known.disputes.front().respond_by == p.real.dispute->respond_by &&
                  p.known.dispute_state == by_state.at(static_cast<std::size_t>(p.real.dispute->state)),
              "has a dispute that is not shown with its status and deadline");
  }

  // Checks that each change that Crema did not request, such as a dashboard refund or a chargeback, is an open item of the right kind until
  // the manager resolves it.
  void check_nothing_is_absorbed(const payment_pair& p) {
    if (!p.has_order()) return p.require(sides_[p.id].takings == cash_[p.id], "became a sale without the manager");
    auto& items = items_[p.real.payment_id];
    std::int64_t unrequested = 0;
    for (const auto& r : p.real.refunds) unrequested += is_requested(r) ? 0 : r.returned();
    if (cash_[p.id] > 0)
      p.require(items[item_kind::excess_refund] == -unrequested,
                "was refunded in cash, and no item names the excess of " + to_string(unrequested));
    else
      p.require(items[item_kind::provider_refund] == -unrequested, "has no item for refunds at the provider of " + to_string(unrequested));
    p.require(items[item_kind::dispute] == -p.real.charged_back(), "has no item for its chargeback");
    p.require(p.real.charged_back() < p.real.amount || items[item_kind::refund_due] == 0, "was charged back, and is still owed");
  }

  void check_till() const {
    auto surplus = merchant_.till(system_);
    for (const auto& [id, amount] : expected_till_) surplus[id] -= amount;
    for (const auto& [id, amount] : surplus)
      expect(amount == 0, "the till and the open items of order " + to_string(id) + " exceed the provider's net by " + to_string(amount));
  }

  // Returns by how much the payout exceeds its parts.
  std::int64_t check_payout(const ledger_movement& payout, const payments::account_movement& known) {
    expect(known.has_failed == ledger_.has_failed(payout),
           "the payout " + payout.payout_id + " has another result than " + testing::to_string(known));
    if (known.has_failed) {
      const auto open = items_[payout.payout_id][item_kind::failed_payout];
      expect(open == -payout.amount || manager_.has_chosen(payout.payout_id, "Accept"), "no item names the failed " + payout.payout_id);
    }
    // The payout's parts are not checked if the payout has failed, or if the manager has accepted that the parts could not be read.
    if (known.has_failed || !known.is_itemized) return open_amount(payout.payout_id);
    std::map<movement_type, std::int64_t> sums;
    std::int64_t left = 0;
    for (const auto& m : ledger_.movements) {
      if (m.payout_id != payout.payout_id) continue;
      const bool is_other = m.is > movement_type::payout;
      sums[is_other ? movement_type::adjustment : m.is] += m.amount;
      sums[movement_type::fee] -= m.fee;
      left += m.amount - m.fee;
    }
    const auto& parts = known.breakdown;
    expect(parts && parts->payments == sums[movement_type::payment] && parts->refunds == -sums[movement_type::refund] &&
               parts->disputes == -sums[movement_type::dispute] && parts->fees == -sums[movement_type::fee] &&
               parts->other == sums[movement_type::adjustment],
           "the payout " + payout.payout_id + " has other parts than " + testing::to_string(known));
    return -left;
  }

  const provider_ledger& ledger_;
  const fake_manager& manager_;
  const merchant_records& merchant_;
  const testing::system_data& system_;
  std::map<std::uint64_t, std::int64_t> standing_;  // the orders whose payment has not been checked yet
  std::map<std::uint64_t, std::int64_t> cash_, expected_till_;
  std::map<std::uint64_t, payments::payment_balance> sides_;        // the two sides of the invariant provider-net
  std::map<std::string, std::map<item_kind, std::int64_t>> items_;  // by the provider's id
  std::set<std::string> shown_sessions_, refund_keys_;
};

}  // namespace

void audit_ledger(const provider_ledger& ledger, const fake_manager& manager, const merchant_records& merchant,
                  const testing::system_data& system) {
  ledger_audit audit(ledger, manager, merchant, system);
  audit.check_payments();
  audit.check_account();
}

void expect_no_open_items(const testing::system_data& system) {
  const auto items = system.rows<payments::open_item_row>();
  if (!items.empty())
    throw testing::failure("every open item of the payments should have been resolved by now, but this item is still open: " +
                           testing::to_string(items.begin()->second));
}

}  // namespace crema::sim
