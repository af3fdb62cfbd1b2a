#include <algorithm>

#include "app/module/node_module.hpp"
#include "config/settings.hpp"
#include "modules/notifications/log_sink.hpp"
#include "modules/notifications/smtp_sink.hpp"
#include "modules/notifications/webhook_sink.hpp"

namespace crema::notifications {

namespace {

void bind_webhook(const config::binder& bind, webhook_settings& s) {
  bind(s.url, "notify.webhookUrl", config::http_url(), "URL to which the webhook adapter posts notifications.");
  bind(s.ca_file, "notify.webhookCaFile", config::text(),
       "PEM file of CA certificates to trust for notify.webhookUrl, in addition to the system trust store.");
  bind(s.keys, "notify.webhookSecret", config::secret(),
       "Signing key in the Standard Webhooks format: whsec_ followed by Base64. To rotate keys, give two, separated by a comma; each "
       "request then has both signatures. If unset, requests are not signed.");
  bind.require(config::ca_file_needs_https("notify.webhookCaFile", "notify.webhookUrl"));
}

void bind_smtp(const config::binder& bind, smtp_settings& s) {
  const auto is_smtp_url = [](std::string_view url) { return url.empty() || url.starts_with("smtp://") || url.starts_with("smtps://"); };
  const auto is_sender = [](std::string_view address) { return address.empty() || is_email_address(address); };
  bind(s.url, "notify.smtp.url", config::text("an smtp:// or smtps:// URL", is_smtp_url),
       "URL of the mail server: smtps://mail.example.com, or smtp://mail.example.com:587 for STARTTLS. TLS is required unless the server "
       "is on this machine.");
  bind(s.from, "notify.smtp.from", config::text("an address such as cafe@example.com", is_sender), "Sender address of e-mails.");
  bind(s.user, "notify.smtp.user", config::text(), "User name for the mail server. If empty, the node does not authenticate.");
  bind(s.password, "notify.smtp.password", config::secret(), "Password for notify.smtp.user.");
  bind(s.ca_file, "notify.smtp.caFile", config::text(),
       "PEM file of CA certificates to trust for the mail server, in addition to the system trust store.");
}

void bind_retries(const config::binder& bind, actors::runtime_settings& s) {
  bind.constant(s.notify_retry_min, "notify.retryMinMs");
  bind(s.notify_retry_max, "notify.retryMaxMs", config::integer(1, 24 * config::hour_ms, "ms"),
       "Maximum delay between delivery attempts, unless the receiver requests a longer one (Retry-After).");
  bind.constant(s.notify_tries_max, "notify.attemptsMax");
  bind(s.notify_age_max, "notify.ageMaxMs", config::integer(config::second_ms, 30 * (24 * config::hour_ms), "ms"),
       "Age after which a notification becomes a dead letter at its next failed attempt.");
}

std::optional<std::string> missing_setting(const config::values& v) {
  const auto has = [&](std::string_view name) { return !v.get_text(name).empty(); };
  if (v.get_text("notify.adapter") == "webhook" && !has("notify.webhookUrl"))
    return "notify.adapter is webhook, but notify.webhookUrl is not set";
  for (const std::string needed : {"notify.smtp.url", "notify.smtp.from"})
    if (v.get_text("notify.adapter") == "smtp" && !has(needed)) return "notify.adapter is smtp, but " + needed + " is not set";
  if (has("notify.smtp.url") && !has("notify.smtp.from")) return "notify.smtp.url is set, but notify.smtp.from is not";
  return std::nullopt;
}

bool takes_notifications(const context_declaration& c) { return c.service && c.service->call_of(type_of<notification>()) != nullptr; }

std::vector<std::string> adapters_of(std::span<const system_declaration> systems) {
  std::vector<std::string> names{"log", "webhook", "smtp"};
  for (const auto& system : systems)
    for (const auto& c : system.contexts)
      if (takes_notifications(c) && std::ranges::count(names, c.name) == 0) names.push_back(c.name);
  return names;
}

class notifications_module final : public node_module {
 public:
  void bind_settings(const config::binder& bind, config::node_settings& node, std::span<const system_declaration> systems) override {
    bind(adapter_, "notify.adapter", config::compared(config::choice_of(adapters_of(systems))),
         "Delivery channel for notifications: the log, a JSON POST to notify.webhookUrl, e-mail through notify.smtp.url, or the named "
         "external service. Systems without that service use the log.");
    bind.require(missing_setting);
    bind_webhook(bind, webhook_);
    bind_smtp(bind, smtp_);
    bind_retries(bind, node.runtime);
  }

  void add_adapters(const system_declaration& system, actors::runtime_settings& runtime, system_adapters& adapters,
                    const client_source& client) const override {
    if (const auto* const service = system.find_context(adapter_); service != nullptr && takes_notifications(*service)) {
      runtime.notification_service = adapter_;
      // An external service reads this value in used_when(), to know whether it is the chosen adapter.
      runtime.system["notify.adapter"] = adapter_;
    }
    if (adapter_ == "webhook") {
      adapters.sink = std::make_shared<webhook_sink>(client(), webhook_);
      // The adapter is "smtp" or an external service. If it is an external service, this e-mail sink gets only the notifications whose `to`
      // is empty, because the service delivers the others.
    } else if (adapter_ != "log" && !smtp_.url.empty()) {
      adapters.sink = std::make_shared<smtp_sink>(client(), smtp_, std::make_shared<log_sink>());
    } else {
      adapters.sink = std::make_shared<log_sink>();
      runtime.notify_concurrent_max = log_sink::lines_max;
    }
  }

 private:
  std::string adapter_ = "log";
  webhook_settings webhook_;
  smtp_settings smtp_;
};

}  // namespace

std::unique_ptr<node_module> make_module() { return std::make_unique<notifications_module>(); }

}  // namespace crema::notifications
