// Delivery (clause 2.7). The backlogs of the ten districts work at the same time, and in one transaction.
#include "delivery.hpp"

#include <array>

#include "backlog.hpp"

namespace domain {

result<outcome> decide(const delivery&, const deliver& c, const given& g) {
  if (!c.carrier_id) return rejection::invalid("carrier_id", "Name a carrier.");
  if (g.replies.empty()) return ask_each(std::array{1, 2, 3, 4, 5, 6, 7, 8, 9, 10}, [&](int d) { return ask<deliver_oldest>(c, d_id{d}); });

  delivered all;
  for (const auto& r : g.replies_of<backlog_reply>()) all.delivered.push_back(r.o_id);
  return record_event<delivery_made>(c, all);
}

}  // namespace domain
