#include "http/handlers/webhooks.hpp"

#include <nlohmann/json.hpp>
#include <stdexcept>
#include <string>
#include <utility>

#include "core/base/process/step.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/text/text.hpp"
#include "core/messages/addressing.hpp"
#include "http/handlers/handlers.hpp"

namespace crema::http {

namespace {

result<webhook_result> read_webhook(const system_declaration& system, const webhook_entry& entry, const webhook_context& given) try {
  const std::hash<std::string> hash;
  return process::run_step(
      {entry.declared->path, entry.service->name, 0, process::mix(hash(given.request.target), hash(given.request.body))}, [&] {
        auto result = entry.declared->read(given);
        if (const auto* const receiver = result.command ? system.receiver_of(result.command.type()) : nullptr)
          address_key(*receiver, result.command);
        return result;
      });
} catch (const process::quarantined&) {
  return rejection::failed("This webhook was not processed, because the function that reads it has crashed or hung before.");
} catch (const std::exception&) {  // the exception's message is not shown, because it may quote the request
  return webhook_result::rejected("The request cannot be read.");
}

// Returns a text field of the command that is too long or not UTF-8, or null if there is none. It is used for webhook requests that are not
// verified (hints): any client may have chosen their texts, and an aggregate may store them.
const field_spec* field_with_bad_text(const value& command) {
  for (const auto& f : command.type().fields) {
    const auto content = f.get(command.data());
    const auto* const text = std::get_if<std::string_view>(&content);
    if (text != nullptr && f.kind == field_kind::text && (!is_utf8(*text) || character_count(*text) > f.max_length)) return &f;
  }
  return nullptr;
}

bool is_rejection_by_rules(rejection_kind k) noexcept {
  return k == rejection_kind::malformed || k == rejection_kind::invalid || k == rejection_kind::not_found || k == rejection_kind::conflict;
}

// Converts the rejection of a webhook's command into a 503 response, whatever its cause, so that the external service delivers the webhook
// again.
problem try_again_later(const rejection& why) {
  auto p = to_problem(why);
  return kind_of(p.code).status == 503 ? p : problem{problem_code::outcome_unknown, why.detail, {}, 1000};
}

}  // namespace

webhook_handler::webhook_handler(const system_declaration& system, webhook_dependencies parts) : parts_(std::move(parts)) {
  if (parts_.settings != nullptr) settings_ = *parts_.settings;
  for (const auto& s : system.settings) settings_.emplace(s.name, s.default_value);
  if (parts_.metrics == nullptr) return;
  counters_.resize(system.contexts.size());
  for (const auto& c : system.contexts)
    for (std::size_t i = 0; c.service && !c.service->webhooks.empty() && i < result_names.size(); ++i)
      counters_[c.index][i] = parts_.metrics->make_counter("crema_webhooks_total", "Webhook requests from external services, by result",
                                                           {{"service", c.name}, {"result", result_names[i]}});
}

std::optional<action> webhook_handler::answer(const site& s, const request& r) const {
  const auto path = r.path().substr(s.prefix.size());
  std::string allow;
  route_id route = unmatched;
  for (const auto& entry : s.table.webhooks()) {
    if (entry.declared->path != path) continue;
    if (entry.declared->method == name_of(r.verb)) return on_route(entry.route, handle(s, r, entry));
    allow += entry.declared->method + ", ";
    route = entry.route;
  }
  if (allow.empty()) return std::nullopt;
  return on_route(route, *reject_method(r, allow + "OPTIONS"));
}

action webhook_handler::handle(const site& s, const request& r, const webhook_entry& entry) const {
  static const service_secrets none;
  const auto present = parts_.secrets ? parts_.secrets(*entry.service) : nullptr;
  const auto& secrets = present ? *present : none;
  for (const auto& needed : entry.service->service->secrets) {
    if (r.verb != method::post || needed.is_for_calls || secrets.contains(needed.name)) continue;
    const auto why =
        "The webhook cannot be verified, because the secret in " + entry.service->name + "." + needed.name + "File is missing.";
    return conclude(r, entry, counted_result::unavailable, {}, problem{problem_code::stopped, why, {}, 60000});
  }
  http_request raw{entry.declared->method, r.target.substr(s.prefix.size()), r.all_headers, r.body};
  return reader_plan{[this, &system = s.facade.system(), &entry, raw = std::move(raw), now = r.now, secrets] {
                       return read_webhook(system, entry, {raw, now, secrets, settings_});
                     },
                     [this, &s, &entry](const request& now, result<webhook_result> read) {
                       if (!read)
                         return on_route(entry.route, conclude(now, entry, counted_result::unavailable, {}, to_problem(read.why())));
                       return on_route(entry.route, follow(s, now, entry, std::move(*read)));
                     }};
}

action webhook_handler::follow(const site& s, const request& r, const webhook_entry& entry, webhook_result result) const {
  if (result.is == webhook_result::kind::ignored) return conclude(r, entry, counted_result::ignored, result.redirect);
  if (result.is == webhook_result::kind::rejected)
    return conclude(r, entry, counted_result::rejected, result.redirect, problem{problem_code::webhook_rejected, result.reason});
  if (result.is == webhook_result::kind::unreadable)
    telemetry::log(telemetry::level::warn, "cannot read a webhook", {{"service", entry.service->name}, {"reason", result.reason}});
  return plan_command(s, r, entry, std::move(result));
}

action webhook_handler::plan_command(const site& s, const request& r, const webhook_entry& entry, webhook_result result) const {
  const auto* const receiver = s.facade.system().receiver_of(result.command.type());
  if (receiver == nullptr)
    throw std::logic_error("the webhook " + entry.declared->path + " produced the command '" + std::string(result.command.type().name) +
                           "', which no context handles; add the command to a context's handles<…>()");
  const bool is_fact = result.is != webhook_result::kind::hint;
  const auto as_fact = result.is == webhook_result::kind::accepted ? counted_result::accepted : counted_result::unreadable;
  if (const auto* const f = is_fact ? nullptr : field_with_bad_text(result.command)) {
    const auto why = "The text for '" + std::string(f->name) + "' is too long, or is not UTF-8.";
    return conclude(r, entry, counted_result::rejected, result.redirect, problem{problem_code::webhook_rejected, why});
  }
  ask_plan plan;
  plan.command.context = receiver->index;
  if (!receiver->key_of) plan.command.id = result.to;
  plan.command.command = std::move(result.command);
  plan.command.trace = r.trace;
  // Record the external service as the principal only if the request was verified. Any client can send an unverified request (a hint).
  plan.command.principal = principal(principal_kind::webhook, is_fact ? std::string_view(entry.service->name) : std::string_view());
  plan.command.time_limit = std::chrono::milliseconds(s.settings.request_time_limit_ms);
  plan.command.is_external_fact = is_fact;
  plan.respond = [this, &entry, is_fact, as_fact, redirect = std::move(result.redirect)](const request& now, const command_response& a) {
    if (!a.rejected) return conclude(now, entry, is_fact ? as_fact : counted_result::hint, redirect);
    if (!is_fact && is_rejection_by_rules(a.rejected->kind)) return conclude(now, entry, counted_result::declined, redirect);
    return conclude(now, entry, counted_result::unavailable, redirect, try_again_later(*a.rejected));
  };
  return plan;
}

// A successful webhook request gets a response without a body, so that the sender cannot learn whether an aggregate exists.
response webhook_handler::conclude(const request& r, const webhook_entry& entry, counted_result result, const std::string& redirect,
                                   const std::optional<problem>& why) const {
  if (!counters_.empty()) counters_[entry.service->index][static_cast<std::size_t>(result)].add();
  if (redirect.empty()) return why ? render(*why, r) : response{200};
  const auto is_visible_ascii = [](int c) { return c > ' ' && c < 0x7F; };
  return std::move(response{303}.header("Location", percent_encoded(redirect, is_visible_ascii)));
}

}  // namespace crema::http
