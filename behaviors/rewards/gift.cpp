#include "gift.hpp"

namespace crema::rewards {

result<outcome> decide(const gift& s, const exchange_gift& c, const given& g) {
  if (g.exists) return nothing().answering<gift_exchanged>(s);
  return record_event<gift_exchanged>(c, status{gift_status::exchanged});
}

}  // namespace crema::rewards
