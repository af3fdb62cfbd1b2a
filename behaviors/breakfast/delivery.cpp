#include "delivery.hpp"

namespace crema::breakfast {

namespace {

rejection not_allowed(const delivery& s, const std::string& to, const std::string& fix) {
  return rejection::conflict("A delivery that is '" + std::string(literal_of(s.status)) + "' cannot become '" + to + "'. " + fix);
}

}  // namespace

result<outcome> decide(const delivery&, const prepare_delivery&, const given& g) {
  const order_id id{g.id};
  const bool ships_automatically = g.setting<bool>("autoShip");
  if (g.exists) return nothing();
  auto prepared = record_event<delivery_ordered>(id, status{delivery_status::ordered});
  return ships_automatically ? std::move(prepared).also<shipped>(id, status{delivery_status::started}) : prepared;
}

result<outcome> decide(const delivery& s, const start_delivery&, const given& g) {
  if (!g.exists) return rejection::no_such("delivery");
  switch (s.status) {
    case delivery_status::ordered: return record_event<shipped>(s, status{delivery_status::started});
    case delivery_status::started: return nothing();
    case delivery_status::completed: return not_allowed(s, "Delivery Start", "It has arrived.");
    case delivery_status::canceled: break;
  }
  return not_allowed(s, "Delivery Start", "Do not send it.");
}

result<outcome> decide(const delivery& s, const complete_delivery&, const given& g) {
  if (!g.exists) return rejection::no_such("delivery");
  switch (s.status) {
    case delivery_status::started: return record_event<delivered>(s, status{delivery_status::completed});
    case delivery_status::completed: return nothing();
    case delivery_status::ordered: return not_allowed(s, "Delivery Completed", "Set it to 'Delivery Start' first.");
    case delivery_status::canceled: break;
  }
  return not_allowed(s, "Delivery Completed", "Do not deliver it.");
}

result<outcome> decide(const delivery& s, const put_back_delivery&, const given& g) {
  if (!g.exists) return rejection::no_such("delivery");
  switch (s.status) {
    case delivery_status::started: return record_event<delivery_put_back>(s, status{delivery_status::ordered});
    case delivery_status::ordered: return nothing();
    case delivery_status::completed: return not_allowed(s, "Ordered", "It has arrived.");
    case delivery_status::canceled: break;
  }
  return not_allowed(s, "Ordered", "Do not send it.");
}

result<outcome> decide(const delivery& s, const cancel_delivery&, const given& g) {
  const auto canceled = compose<delivery_canceled>(order_id{g.id}, status{delivery_status::canceled});
  // The cancellation has overtaken prepare_delivery. Create the delivery as canceled, so that the late command does nothing.
  if (!g.exists) return record_event<delivery_ordered>(canceled, status{delivery_status::ordered}).also(canceled).answering(canceled);
  if (s.status == delivery_status::completed) return rejection::conflict("The breakfast has been delivered; its order cannot be canceled.");
  if (s.status == delivery_status::canceled) return nothing().answering(canceled);
  return record_event(canceled);
}

}  // namespace crema::breakfast
