// The wallet: a reward that its customer has not exchanged for a gift yet. The exchange is atomic with the gift.
//
// Pure; called by the wallet's entity, one message at a time.
#pragma once

#include <crema/decider.hpp>
#include "fields.hpp"

namespace crema::rewards {

enum class wallet_status : std::uint8_t { created, exchanged };
constexpr auto texts(wallet_status) { return one_of("Created", "Exchanged"); }

using wallet_facts = facts<reward_id, customer_id, status<wallet_status>>;

struct wallet_created : event<"WalletCreated", wallet_facts> {};
struct wallet_exchanged : event<"WalletExchanged", wallet_facts> {};

struct wallet : state<"wallet", wallet_facts> {};

struct create_wallet : command<"create_wallet", reward_id, customer_id> {};
struct exchange_wallet : command<"exchange_wallet"> {};

result<outcome> decide(const wallet&, const create_wallet&, const given&);    // nothing → wallet_created
result<outcome> decide(const wallet&, const exchange_wallet&, const given&);  // Created → asks the gift → wallet_exchanged

}  // namespace crema::rewards
