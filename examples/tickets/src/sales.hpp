// What each show has sold. The id of a row is the id of the show.
#pragma once

#include <crema/declaration.hpp>

#include "order.hpp"

namespace domain {

struct sold {
  std::int64_t orders = 0, tickets = 0;
  static field_list fields() { return {field<&sold::orders>("orders"), field<&sold::tickets>("tickets")}; }
};
struct sales : row<"sales", sold> {};

inline void apply(rows<sales>& all, const order_paid& e, const event_meta&) {
  all.upsert(e.show_id, [&](sales& show) {
    show.orders += 1;
    show.tickets += std::ssize(e.seats);
  });
}

}  // namespace domain
