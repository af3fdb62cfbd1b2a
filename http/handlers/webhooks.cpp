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

result<webhook_verdict> read_webhook(const system_declaration& system, const webhook_entry& entry, const webhook_context& given) try {
  const std::hash<std::string> hash;
  return process::run_step(
      {entry.declared->path, entry.service->name, 0, process::mix(hash(given.request.target), hash(given.request.body))}, [&] {
        auto verdict = entry.declared->read(given);
        if (const auto* const receiver = verdict.command ? system.receiver_of(verdict.command.type()) : nullptr)
          address_key(*receiver, verdict.command);
        return verdict;
      });
} catch (const process::quarantined&) {
  return rejection::failed("The reader of this request has crashed or hung before.");
} catch (const std::exception&) {  // its text may quote the request
  return webhook_verdict::refused("The request cannot be read.");
}

// Anybody may have chosen the texts of a hint, and a decider may store them.
const field_spec* field_with_bad_text(const value& command) {
  for (const auto& f : command.type().fields) {
    const auto content = f.get(command.data());
    const auto* const text = std::get_if<std::string_view>(&content);
    if (text != nullptr && f.kind == field_kind::text && (!is_utf8(*text) || character_count(*text) > f.max_length)) return &f;
  }
  return nullptr;
}

bool is_refusal_by_rules(rejection_kind k) noexcept {
  return k == rejection_kind::malformed || k == rejection_kind::invalid || k == rejection_kind::not_found || k == rejection_kind::conflict;
}

// 503, so that the service sends it again.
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
    const auto why = "The request cannot be checked: the secret in " + entry.service->name + "." + needed.name + "File is missing.";
    return conclude(r, entry, webhook_result::unavailable, {}, problem{problem_code::stopped, why, {}, 60000});
  }
  http_request raw{entry.declared->method, r.target.substr(s.prefix.size()), r.all_headers, r.body};
  return reader_plan{[this, &system = s.facade.system(), &entry, raw = std::move(raw), now = r.now, secrets] {
                       return read_webhook(system, entry, {raw, now, secrets, settings_});
                     },
                     [this, &s, &entry](const request& now, result<webhook_verdict> read) {
                       if (!read)
                         return on_route(entry.route, conclude(now, entry, webhook_result::unavailable, {}, to_problem(read.why())));
                       return on_route(entry.route, follow(s, now, entry, std::move(*read)));
                     }};
}

action webhook_handler::follow(const site& s, const request& r, const webhook_entry& entry, webhook_verdict verdict) const {
  if (verdict.is == webhook_verdict::kind::ignored) return conclude(r, entry, webhook_result::ignored, verdict.redirect);
  if (verdict.is == webhook_verdict::kind::refused)
    return conclude(r, entry, webhook_result::refused, verdict.redirect, problem{problem_code::webhook_refused, verdict.reason});
  if (verdict.is == webhook_verdict::kind::unreadable)
    telemetry::log(telemetry::level::warn, "cannot read a webhook", {{"service", entry.service->name}, {"reason", verdict.reason}});
  return plan_command(s, r, entry, std::move(verdict));
}

action webhook_handler::plan_command(const site& s, const request& r, const webhook_entry& entry, webhook_verdict verdict) const {
  const auto* const receiver = s.facade.system().receiver_of(verdict.command.type());
  if (receiver == nullptr)
    throw std::logic_error("no context handles '" + std::string(verdict.command.type().name) + "', the command of " + entry.declared->path);
  const bool is_fact = verdict.is != webhook_verdict::kind::hint;
  const auto as_fact = verdict.is == webhook_verdict::kind::accepted ? webhook_result::accepted : webhook_result::unreadable;
  if (const auto* const f = is_fact ? nullptr : field_with_bad_text(verdict.command)) {
    const auto why = "The text for '" + std::string(f->name) + "' is too long, or is not UTF-8.";
    return conclude(r, entry, webhook_result::refused, verdict.redirect, problem{problem_code::webhook_refused, why});
  }
  ask_plan plan;
  plan.command.context = receiver->index;
  if (!receiver->key_of) plan.command.id = verdict.to;
  plan.command.command = std::move(verdict.command);
  plan.command.trace = r.trace;
  // Anybody can send a hint, so it is not recorded as the service's.
  plan.command.principal = principal(principal_kind::webhook, is_fact ? std::string_view(entry.service->name) : std::string_view());
  plan.command.time_limit = std::chrono::milliseconds(s.settings.request_time_limit_ms);
  plan.command.is_external_fact = is_fact;
  plan.respond = [this, &entry, is_fact, as_fact, redirect = std::move(verdict.redirect)](const request& now, const command_response& a) {
    if (!a.refused) return conclude(now, entry, is_fact ? as_fact : webhook_result::hint, redirect);
    if (!is_fact && is_refusal_by_rules(a.refused->kind)) return conclude(now, entry, webhook_result::declined, redirect);
    return conclude(now, entry, webhook_result::unavailable, redirect, try_again_later(*a.refused));
  };
  return plan;
}

// A 200 has no body: it tells nobody whether an aggregate exists.
response webhook_handler::conclude(const request& r, const webhook_entry& entry, webhook_result result, const std::string& redirect,
                                   const std::optional<problem>& why) const {
  if (!counters_.empty()) counters_[entry.service->index][static_cast<std::size_t>(result)].add();
  if (redirect.empty()) return why ? render(*why, r) : response{200};
  const auto is_visible_ascii = [](int c) { return c > ' ' && c < 0x7F; };
  return std::move(response{303}.header("Location", percent_encoded(redirect, is_visible_ascii)));
}

}  // namespace crema::http
