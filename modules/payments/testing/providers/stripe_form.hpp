// The parameters of a request to Stripe. Each function throws provider_api::invalid_request if a parameter is missing or invalid.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "modules/payments/testing/providers/provider_api.hpp"
#include "modules/payments/testing/providers/stripe_objects.hpp"

namespace crema::sim {

class stripe_form {
 public:
  /// `known` has the names without their indexes and metadata keys: "line_items[][quantity]", "metadata[]".
  stripe_form(const http_request& r, const std::set<std::string_view>& known);

  bool has(const std::string& name) const { return values_.contains(name); }
  const std::string& text(const std::string& name) const;
  std::string text_or(const std::string& name, const std::string& absent) const { return has(name) ? text(name) : absent; }
  const std::string& url(const std::string& name) const;
  std::int64_t integer(const std::string& name, std::optional<std::int64_t> absent = {}) const;
  ledger_metadata metadata(const std::string& name) const;

  [[noreturn]] static void reject(const std::string& code, const std::string& message);

  stripe_objects::expansions expand;

 private:
  std::map<std::string, std::string> values_;
};

}  // namespace crema::sim
