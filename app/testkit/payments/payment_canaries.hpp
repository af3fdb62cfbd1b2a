#pragma once

#include <crema/declaration.hpp>
#include "app/testkit/sim/canary.hpp"

namespace crema::sim {

/// Replaces a rule of modules/payments with a faulty one, if the canary is about payments.
void break_payment_rules(system_declaration& system, canary c);

}  // namespace crema::sim
