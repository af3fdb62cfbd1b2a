// The gift for which a wallet is exchanged. It is issued in the wallet's transaction.
//
// Pure; called by the gift's entity, one message at a time.
#pragma once

#include <crema/decider.hpp>
#include "fields.hpp"

namespace crema::rewards {

enum class gift_status : std::uint8_t { exchanged };
constexpr auto texts(gift_status) { return one_of("Exchanged."); }

using gift_facts = facts<wallet_id, status<gift_status>>;

struct gift_exchanged : event<"GiftExchanged", gift_facts> {};

struct gift : state<"gift", gift_facts> {};

struct exchange_gift : command<"exchange_gift", wallet_id> {};

// Records gift_exchanged for a new gift.
result<outcome> decide(const gift&, const exchange_gift&, const given&);

}  // namespace crema::rewards
