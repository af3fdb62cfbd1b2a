// Delivery (clause 2.7): delivers the oldest waiting order of each of the ten districts, in one transaction.
#include "delivery.hpp"

#include "new_order.hpp"
#include "order.hpp"

namespace domain {

namespace {

constexpr std::int64_t districts = 10;

std::vector<new_order> oldest_orders(const w_id& warehouse, const given& g) {
  std::vector<new_order> all;
  for (std::int64_t d = 1; d <= districts; ++d) {
    auto waiting = g.search<new_order>().where(&new_order::w_id, warehouse.w_id).where(&new_order::d_id, d);
    for (const auto& oldest : std::move(waiting).order_by(&new_order::o_id).limit(1).for_update().rows()) all.push_back(oldest.state);
  }
  return all;
}

}  // namespace

result<outcome> decide(const delivery&, const deliver& c, const given& g) {
  if (!c.carrier_id) return rejection::invalid("carrier_id", "Name a carrier.");
  if (g.replies.empty())
    if (const auto oldest = oldest_orders(c, g); !oldest.empty())
      return ask_each(oldest, [&](const new_order& o) { return ask_all(ask<dequeue_order>(o), ask<deliver_order>(c).at(o.order_no)); });

  const auto bills = g.replies_of<order_bill>();
  if (!bills.empty() && g.reply<customer_billed>() == nullptr)
    return ask_each(bills, [](const order_bill& bill) { return ask<bill_customer>(bill); });

  delivered all{std::vector<std::int64_t>(districts)};
  for (const auto& bill : bills) all.delivered.at(static_cast<std::size_t>(bill.d_id - 1)) = bill.o_id;
  return record_event<delivery_made>(c, all);
}

}  // namespace domain
