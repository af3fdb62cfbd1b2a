#include "tools/sandbox/fault_set.hpp"

#include <stdexcept>

namespace crema::sim {

using nlohmann::json;

json with_defaults(const json& given, json defaults) {
  for (const auto& [name, member] : given.items()) {
    if (!defaults.contains(name)) throw std::invalid_argument("unknown field: " + name);
    const std::string type = defaults[name].type_name();
    if (member.type_name() != type) throw std::invalid_argument(name + " must have the type " + type);
    defaults[name] = member;
  }
  return defaults;
}

void fault_set::replace(const json& given) {
  constexpr std::int64_t duration_ms_max = std::int64_t{30} * 86'400'000;
  const json none{
      {"fail", 0},
      {"rateLimit", 0},
      {"conflict", 0},
      {"store500", 0},
      {"loseAnswers", 0},
      {"failRefunds", 0},
      {"dropWebhooks", 0},
      {"duplicateWebhooks", 0},
      {"delayMs", 0},
      {"shuffleWebhooksMs", 0},
      {"lateMs", 120'000},
      {"rejectKeys", false},
      {"autoPay", false},
      {"keyLifetimeMs", 0},        // of idempotency keys; 0: as the provider documents it
      {"confirmTimeMs", 600'000},  // how long Toss waits for the confirmation
      {"exchangeRate", 0},         // set: Stripe's balance is in USD
      {"rejectSessions", ""},      // an error code
      {"oldAccount", false},       // without Stripe's Managed Payments
      {"thinEvents", false},       // Stripe's webhooks have no object
      {"hideUnapproved", false},   // Toss shows only approved payments
  };
  auto values = with_defaults(given, none);
  for (const auto& [name, number] : values.items()) {
    if (!number.is_number() || name == "exchangeRate") continue;
    const auto most = name.ends_with("Ms") ? duration_ms_max : 1;
    if (number < 0 || number > most) throw std::invalid_argument(name + " must be from 0 to " + std::to_string(most));
  }
  values_ = std::move(values);
}

bool fault_set::fires(const char* name) {
  constexpr int steps = 1'000'000;
  const double share = values_.at(name);
  if (share == 0 || static_cast<double>(random.below(steps)) >= share * steps) return false;
  ++injected_[name];
  return true;
}

}  // namespace crema::sim
