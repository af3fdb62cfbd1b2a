#include "gift.hpp"

namespace crema::rewards {

result<outcome> decide(const gift& s, const exchange_gift& c, const given& g) {
  if (g.exists) return nothing().answering<gift_exchanged>(s);
  return record_event<gift_exchanged>(c, status{gift_status::exchanged});
}

result<outcome> decide(const gift& s, const return_gift&, const given& g) {
  if (!g.exists) return nothing();
  return record_event<gift_returned>(s);
}

}  // namespace crema::rewards
