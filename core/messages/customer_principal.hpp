// A user without a staff role is recorded under the principal name "customer". An erasure can then distinguish that user from staff, who
// remain accountable for their changes.
#pragma once

#include <crema/principal.hpp>

namespace crema {

inline constexpr std::string_view customer_principal_name = "customer";  // FROZEN

inline principal customer_principal(std::string_view id = {}) { return principal(principal_kind::user, id, customer_principal_name); }
inline bool is_customer(const principal& p) { return p.kind() == principal_kind::user && p.name() == customer_principal_name; }

}  // namespace crema
