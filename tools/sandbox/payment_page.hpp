// The page on which a customer pays. page.html has its head and its style.
#pragma once

#include "tools/sandbox/hosted_account.hpp"

namespace crema::sim {

/// Shows a payment, and applies the customer's choice in a POST. A payment that is no longer open answers a choice with 409.
/// `p` is null if there is no such payment.
http_response serve_payment_page(const http_request& r, hosted_account& provider, ledger_payment* p, std::int64_t late_ms);

}  // namespace crema::sim
