// The API of the payment gateway, which charges a customer's stored card. It does not charge again for a token that is paid.
#pragma once

#include <crema/external/json_body.hpp>
#include <crema/external/service_declaration.hpp>
#include <crema/external/signature.hpp>

#include "invoice.hpp"

namespace domain::gateway {

struct charge_result {
  bool paid = false;
  static field_list fields() { return {field<&charge_result::paid>("paid").mandatory()}; }
};

inline http_request make_charge(const charge& c, const call_context& x) {
  return {"POST", "/charges", {{"Idempotency-Key", std::string(x.key)}, {"Content-Type", "application/json"}}, write_json(c)};
}

inline http_request make_inquiry(const inquiry& c, const call_context&) { return {"GET", "/invoices/" + c.token}; }

inline call_result read_result(const reference&, const http_response& r, const call_context&) {
  if (r.status != 200) return call_result::retry("status " + std::to_string(r.status));
  if (read_json<charge_result>(r.body).paid) return call_result::succeeded(note_charge{});
  return call_result::failed(note_decline{}, "the card was not charged");
}

inline webhook_result read_dispute(const webhook_context& x) {
  if (!equal_in_constant_time(x.request.header("Signature").value_or(""), hmac_sha256_hex(x.secrets.at("webhookSecret"), x.request.body)))
    return webhook_result::rejected("The signature is wrong.");
  const auto dispute = read_json<note_dispute>(x.request.body);
  return webhook_result::accepted(static_cast<std::uint64_t>(dispute.invoice_id), dispute);
}

}  // namespace domain::gateway
