// Writes the entries of a ledger as the objects of Stripe's API v1.
#pragma once

#include <array>
#include <string>
#include <vector>

#include "modules/payments/testing/providers/account_options.hpp"
#include "modules/payments/testing/providers/provider_api.hpp"
#include "modules/payments/testing/providers/provider_ledger.hpp"

namespace crema::sim {

class stripe_objects {
 public:
  using json = nlohmann::json;
  /// The paths in a request's expand[], such as "payment_intent.latest_charge".
  using expansions = std::vector<std::string>;

  static constexpr char api_version[] = "2026-12-16.endive";
  /// Stripe's names of the dispute statuses, indexed by ledger_dispute_state.
  static constexpr std::array dispute_statuses{"warning_needs_response", "warning_closed", "needs_response", "won", "lost", "under_review"};

  stripe_objects(const provider_ledger& ledger, const account_options& options) : ledger_(ledger), options_(options) {}

  static http_response error(unsigned status, const std::string& code, const std::string& message,
                             const std::string& type = "invalid_request_error");
  /// Returns the expansion paths below `field`, without that prefix. The result is empty if the field is not expanded.
  static expansions below(const expansions& paths, const std::string& field);
  /// The ids of a payment's session, intent, charge and dispute differ only in their prefix.
  static std::string id_as(const std::string& prefix, const std::string& id) { return prefix + id.substr(id.find('_') + 1); }

  json livemode(const ledger_payment& p) const { return options_.live_key.empty() ? json() : json(p.is_live); }
  json session(const ledger_payment& p, const expansions& expand = {}) const;
  json charge(const ledger_payment& p, const expansions& expand = {}) const;
  json refund(const ledger_payment& p, const ledger_refund& r, const expansions& expand = {}) const;
  json dispute(const ledger_payment& p, const expansions& expand = {}) const;
  json payout(const ledger_movement& m) const;
  json transaction(const ledger_movement& m, const expansions& expand) const;

 private:
  using labels = std::pair<const char*, const char*>;

  json intent_field(const ledger_payment& p, const expansions& of_parent) const;
  json transaction_without_source(const ledger_movement& m) const;
  json source(const ledger_movement& m, const expansions& expand) const;
  labels type_and_category(const ledger_movement& m) const;
  /// Picks one of `choices` from the object's id and the seed, so the same object always gets the same choice.
  template <class T, std::size_t N>
  const T& choice_for(const std::string& id, const std::array<T, N>& choices) const {
    return choices.at(options_.choices_seed ? (std::stoull(id_as("", id)) + *options_.choices_seed) % N : 0);
  }

  const provider_ledger& ledger_;
  const account_options& options_;
};

}  // namespace crema::sim
