// A wallet keeps one reward until its customer exchanges it for a gift. The exchange and the creation of the gift form one transaction.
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

// Records wallet_created, unless the wallet already exists.
result<outcome> decide(const wallet&, const create_wallet&, const given&);
// Asks for the gift, and then records wallet_exchanged. Rejects the command if the wallet is already exchanged.
result<outcome> decide(const wallet&, const exchange_wallet&, const given&);

}  // namespace crema::rewards
