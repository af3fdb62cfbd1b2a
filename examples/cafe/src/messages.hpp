// Notifications to the customer: each receipt, and "ready". An order with neither phone number nor e-mail address causes none. Pure.
#pragma once

#include <crema/declaration.hpp>
#include "drink.hpp"
#include "order.hpp"

namespace cafe {

std::optional<notification> receipt_message(const receipt_attached&, const event_meta&);
std::optional<notification> ready_message(const made&, const event_meta&);

}  // namespace cafe
