// Deliberate bugs in the rules of modules/payments. They prove that the comparison with the provider's ledger can fail.
#pragma once

#include "testkit/sim/workload.hpp"

namespace crema::sim {

rule_canaries payment_canaries();

}  // namespace crema::sim
