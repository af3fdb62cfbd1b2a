#include "reservation.hpp"

namespace polyglot {

using namespace crema;

result<outcome> decide(const reservation&, const request_stock& c, const given& g) {
  if (g.exists) return nothing();
  const reference own{g.random_token()};
  return record_event<stock_requested>(c, own, status{reservation_status::requested}).then_call<put_reservation>(c, own);
}

// The calls of one aggregate are made in order, so the inventory gets the release after the request.
result<outcome> decide(const reservation& s, const release_stock& c, const given& g) {
  const status released{reservation_status::released};
  // The two commands have different senders, so the release may arrive first. The request then does nothing.
  if (!g.exists) return record_event<stock_released>(c, reference{}, released);
  if (s.status == reservation_status::refused || s.status == reservation_status::released) return nothing();
  return record_event<stock_released>(s, released).then_call<delete_reservation>(s);
}

result<outcome> decide(const reservation& s, const note_reserved&, const given&) {
  if (s.status != reservation_status::requested) return nothing();
  return record_event<stock_reserved>(s, status{reservation_status::reserved});
}

result<outcome> decide(const reservation& s, const note_refused&, const given&) {
  if (s.status != reservation_status::requested) return nothing();
  return record_event<stock_refused>(s, status{reservation_status::refused});
}

}  // namespace polyglot
