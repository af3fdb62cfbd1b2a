#include "system.hpp"

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include <crema/external/json_body.hpp>
#include <crema/system_builder.hpp>
#include "behaviors/cafeteria/cafeteria.hpp"
#include "behaviors/cafeteria/drink.hpp"
#include "behaviors/cafeteria/order.hpp"
#include "reservation.hpp"

namespace polyglot {

using namespace crema;

namespace {

call_result unsettled(const http_response& r) {
  if (r.status == 401) return call_result::unauthorized("the inventory rejects inventory.apiKey");
  return call_result::retry("the inventory answered " + std::to_string(r.status));
}

// The inventory keeps each reference for good, so a request may be repeated at any time.
void declare_inventory(system_builder& s) {
  constexpr std::chrono::days forever{3650};
  auto inventory = s.external("inventory", "http://127.0.0.1:8092");
  inventory.secret("apiKey", "The key that the inventory expects.").authorized_by([](const service_secrets& secrets) {
    return std::vector<http_header>{{"Authorization", "Bearer " + secrets.at("apiKey")}};
  });
  inventory
      .call<put_reservation>(
          [](const put_reservation& c, const call_context&) {
            return http_request{
                "PUT", "/reservations/" + percent_encoded(c.reference), {{"Content-Type", "application/json"}}, write_json(c)};
          },
          [](const put_reservation&, const http_response& r, const call_context&) {
            if (r.status == 409) return call_result::failed(note_refused{}, "the inventory has too little");
            return r.status == 204 ? call_result::succeeded(note_reserved{}) : unsettled(r);
          })
      .repeatable_for(forever);
  inventory
      .call<delete_reservation>(
          [](const delete_reservation& c, const call_context&) {
            return http_request{"DELETE", "/reservations/" + percent_encoded(c.reference)};
          },
          [](const delete_reservation&, const http_response& r, const call_context&) {
            return r.status == 204 ? call_result::succeeded() : unsettled(r);
          })
      .repeatable_for(forever);
}

}  // namespace

system_declaration declare() {
  system_builder s("cafeteria");
  crema::cafeteria::declare(s);
  declare_inventory(s);

  s.context<reservation>("reservation", "reservation", "reservations")
      .handles<request_stock, release_stock, note_reserved, note_refused>()
      .records<stock_requested, stock_reserved, stock_refused, stock_released>();

  // The saga. A refusal cancels the order, which returns the payment. A cancellation that succeeds returns the stock.
  s.whenever<crema::cafeteria::ordered>().tell<request_stock>();
  s.whenever<stock_refused>().tell<crema::cafeteria::cancel_order>();
  s.whenever<crema::cafeteria::drink_canceled>().tell<release_stock>();

  return std::move(s).build();
}

}  // namespace polyglot
