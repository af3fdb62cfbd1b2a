// One district's part of Delivery (clause 2.7.4.2).
#include "backlog.hpp"

#include "new_order.hpp"
#include "order.hpp"

namespace domain {

result<outcome> decide(const backlog&, const open_backlog& c, const given&) { return record_event<backlog_moved>(c); }

result<outcome> decide(const backlog& s, const deliver_oldest& c, const given& g) {
  const o_id oldest{s.oldest_o_id};
  const auto* const found = g.reply<order_address>();
  if (g.exists && found == nullptr) return ask<dequeue_order>(c, oldest);
  if (found == nullptr || found->order_no == 0) return nothing().answering<backlog_reply>(o_id{0});

  const auto* const bill = g.reply<order_bill>();
  if (bill == nullptr) return ask<deliver_order>(c).at(found->order_no);
  if (g.reply<customer_billed>() == nullptr) return ask<bill_customer>(c, *bill);
  return record_event<backlog_moved>(c, oldest_o_id{oldest.o_id + 1}).answering<backlog_reply>(oldest);
}

}  // namespace domain
