// An external service for the fake system. Its webhook does what the header Result says, if the header Signature is the secret and the
// body.
#pragma once

#include "http/handlers/webhooks.hpp"
#include "tests/http/fake_facade.hpp"

namespace fake {

inline webhook_result read_webhook(const webhook_context& x) {
  if (x.request.header("signature") != x.secrets.at("signing") + x.request.body) return webhook_result::rejected("The signature is wrong.");
  const auto result = x.request.header("result").value();
  if (result == "accepted") return webhook_result::accepted(1, cancel_cup{x.request.target});
  return result == "hint" ? webhook_result::hint(1, cancel_cup{}) : webhook_result::ignored("unwanted");
}

inline webhook_result read_return(const webhook_context& x) {
  return webhook_result::hint(1, cancel_cup{x.request.query("reason").value()}).redirecting_to("/ui/shop?a=b\r\nc");
}

/// A cup is pending until it is canceled.
inline void add_service(facade& d) {
  d.declared.contexts[0].is_pending = [](const void* s) { return static_cast<const cup*>(s)->status == cup_status::ordered; };
  auto& added = d.declared.contexts.emplace_back();
  added.name = "till";
  added.index = 1;
  added.service.emplace();
  service_builder(d.declared, 1)
      .webhook_secret("signing", "")
      .webhook("/webhooks/till", read_webhook)
      .return_url("/webhooks/till/return", read_return);
}

inline http::webhook_dependencies with_secret(telemetry::metrics& metrics) {
  const auto secrets = std::make_shared<const service_secrets>(service_secrets{{"signing", "key"}});
  return {nullptr, [secrets](const context_declaration&) { return secrets; }, &metrics};
}

/// Simulates a commit.
inline void cancel(facade& d, std::uint64_t id) {
  command_request r;
  r.id = id;
  r.command = value::of(cancel_cup{});
  d.ask(r, [](const command_response&) {});
  d.commit_event_of(id);
}

}  // namespace fake
