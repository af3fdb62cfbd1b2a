#include "wallet.hpp"

#include "gift.hpp"

namespace crema::rewards {

result<outcome> decide(const wallet&, const create_wallet& c, const given& g) {
  if (g.exists) return nothing();
  return record_event<wallet_created>(c, status{wallet_status::created});
}

result<outcome> decide(const wallet& s, const exchange_wallet&, const given& g) {
  if (!g.exists) return rejection::no_such("wallet");
  if (s.status == wallet_status::exchanged) return rejection::already("wallet", "exchanged for a gift");
  if (!g.reply<gift_exchanged>()) return ask<exchange_gift>(wallet_id{g.id});
  return record_event<wallet_exchanged>(s, status{wallet_status::exchanged});
}

}  // namespace crema::rewards
