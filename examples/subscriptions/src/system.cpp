// The declaration: which contexts there are, what they accept over HTTP, and how they react to each other.
#include "system.hpp"

#include <crema/system_builder.hpp>

#include "gateway.hpp"
#include "revenue.hpp"

namespace domain {

system_declaration declare() {
  system_builder s("subscriptions");

  s.context<plan>("plan", "plan", "plans")
      .handles<add_plan>()
      .records<plan_added>()
      .is_reference_data()
      .on_create<add_plan>()
      .permits("customer", {"read"});

  s.context<subscription>("subscription", "subscription", "subscriptions")
      .version(2)
      .handles<subscribe, renew, note_payment, pause_subscription, resume_subscription, cancel_subscription>()
      .records<subscribed, period_began, payment_received, paused, resumed, canceled>()
      .on_create<subscribe>()
      .on_action<pause_subscription>("pause", &subscription::is_active)
      .on_action<resume_subscription>("resume", &subscription::is_paused)
      .on_action<cancel_subscription>("cancel")
      .finder("findByEmail", &subscription::email)
      .permits_own("customer", &subscription::email, {"read", "create", "pause", "resume", "cancel"});

  s.context<invoice>("invoice", "invoice", "invoices")
      .child_of<issue_invoice>("subscription", &invoice::subscription_id)
      .handles<issue_invoice, retry_charge, stop_retries, note_charge, note_decline, note_no_answer, inquire, note_dispute>()
      .records<invoice_issued, charge_declined, charge_retried, retries_stopped, invoice_written_off, invoice_paid, invoice_disputed>()
      .on_action<retry_charge>("retry", &invoice::is_unpaid)
      .finder("findBySubscriptionId", &invoice::subscription_id)
      .finder("findByEmail", &invoice::email)
      .permits_own("customer", &invoice::email, {"read", "retry"});

  s.whenever<period_began>().tell<issue_invoice>(id_as<subscription_id>);
  s.whenever<invoice_paid>().tell<note_payment>().at(&invoice_paid::subscription_id);
  s.whenever<invoice_written_off>().tell<pause_subscription>().at(&invoice_written_off::subscription_id);
  s.whenever<canceled>().tell_all<stop_retries>(
      [](const canceled&, const event_meta& m) { return compose<stop_retries>(subscription_id{m.id}); }, "findBySubscriptionId",
      &stop_retries::subscription_id);

  auto api = s.external("gateway", "http://127.0.0.1:8090");
  api.call<charge>(gateway::make_charge, gateway::read_result).repeatable_for(std::chrono::hours(23)).if_unknown<note_no_answer>();
  api.call<inquiry>(gateway::make_inquiry, gateway::read_result).only_reads().if_unknown<note_no_answer>();
  api.webhook_secret("webhookSecret", "Signs the gateway's webhooks.").webhook("/webhooks/disputes", gateway::read_dispute);

  s.invariant("invoices", "Each period has one invoice.")
      .left("periods", adds<period_began>)
      .right("invoices", matched_by(&invoice_issued::subscription_id), adds<invoice_issued>);

  s.view<revenue>("invoice", "revenue", "revenues").adds_up(&revenue::invoices, &revenue::net).projects<invoice_paid, invoice_disputed>();

  return std::move(s).build();
}

}  // namespace domain
