// The rewards system of a game. A mission earns a reward, the reward is kept in a wallet, and the customer exchanges the wallet for a gift.
#pragma once

#include <crema/declaration.hpp>

namespace crema::rewards {

system_declaration rewards();

}  // namespace crema::rewards
