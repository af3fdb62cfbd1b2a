#include "actors.hpp"

#include <sstream>

namespace warehouse {

caf::behavior scan_listener(caf::event_based_actor* self, const caf::actor& stocks, const line_writer& display) {
  return {[=](const std::string& line) {
    std::string scan;
    receive_goods goods;
    std::istringstream(line) >> scan >> goods.sku >> goods.qty;
    self->request(stocks, caf::infinite, goods, request_options{.idempotency_key = scan})
        .then([=](const versioned_row<stock>& s) { display(scan + ": " + std::to_string(s.row.on_hand) + " on hand"); },
              [=](const caf::error& e) { display(scan + " failed: " + rejection_of(e).detail); });
  }};
}

caf::behavior label_printer(const line_writer& print) {
  return {[=](const received_event<goods_received>& e) {
    print("label: " + std::to_string(e.event.qty) + " of " + e.event.sku);
    e.acknowledge();  // only now: a crash before this line repeats the event
  }};
}

}  // namespace warehouse
