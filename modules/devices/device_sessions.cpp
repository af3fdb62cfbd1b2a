#include "modules/devices/device_sessions.hpp"

#include <chrono>
#include <limits>
#include <stdexcept>

#include <crema/external/signature.hpp>
#include "http/handlers/handlers.hpp"
#include "http/identity/digest.hpp"
#include "http/openapi/openapi_parts.hpp"
#include "modules/devices/device.hpp"

namespace crema::devices {

namespace {

using http::render, http::request, http::response, http::site, http::stored_session;

constexpr std::string_view token_prefix = "device.";

timestamp wall_time() { return {std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1)}; }

std::optional<stored_session> parse_link(std::string_view text) {
  const auto dot = text.find('.');
  const auto id = dot == std::string_view::npos ? std::nullopt : http::parse_id(text.substr(0, dot));
  auto digest = id ? digest_of_key(text.substr(dot + 1)) : std::nullopt;
  return id && digest ? std::optional(stored_session{*id, std::move(*digest)}) : std::nullopt;
}

http::problem unusable_link() {
  return http::unauthorized("This link is incomplete, used, expired or revoked. Ask a manager for a new one.");
}

response describe_device(const site& s, const identity::principal& requester, std::uint64_t id) {
  auto session = http::session_document(s, &requester);
  session["device"] = id;
  return http::json_document(session);
}

http::ask_plan ask_device(const site& s, const request& r, std::uint64_t id, value command, decltype(http::ask_plan::respond) respond) {
  http::ask_plan plan;
  plan.command.context = s.settings.sessions->rows().index;
  plan.command.id = id;
  plan.command.command = std::move(command);
  plan.command.trace = r.trace;
  plan.command.principal = r.session_principal ? r.session_principal->recorded : principal(principal_kind::device, std::to_string(id));
  plan.command.time_limit = std::chrono::milliseconds(s.settings.request_time_limit_ms);
  plan.respond = std::move(respond);
  return plan;
}

// Records that the device was used, without waiting for the result. If the command fails, the device's next request sends it again.
void note_use(const site& s, std::uint64_t id, const principal& user) {
  command_request command;
  command.context = s.settings.sessions->rows().index;
  command.id = id;
  command.command = value::of(note_device_use{});
  command.principal = user;
  s.facade.ask(std::move(command), [](const command_response&) {});
}

http::action sign_out(const site& s, const request& r, std::uint64_t id) {
  return ask_device(s, r, id, value::of(revoke_device{}), [&s](const request& now, const command_response& done) {
    if (done.rejected && done.rejected->kind != rejection_kind::not_found) return render(*done.rejected, now);
    response answer{204, {}, {}, http::end_session(s.base_path(now))};
    answer.signed_in_or_out = identity::name_of(*now.session_principal);
    return answer;
  });
}

// Renews the cookie, so that a device that is in use stays signed in.
http::action renew(const site& s, const request& r, std::uint64_t id) {
  auto answer = describe_device(s, *r.session_principal, id);
  if (http::bearer_token(r).empty()) answer.headers += http::begin_persistent_session(http::token_of(r), s.base_path(r));
  return answer;
}

}  // namespace

collection_ref devices_of(const system_declaration& system) {
  const auto* const declared = system.receiver_of(type_of<invite_device>());
  if (declared == nullptr)
    throw std::invalid_argument("security.devices is set, but '" + system.name +
                                "' declares no devices: add devices::declare to it, or use tokens (docs/how-to/sign-in.md)");
  return {false, declared->index};
}

bool is_signed_in(const device& d, const query_port& served, const system_settings& settings) {
  return d.timeline == served.timeline() && has_session(d, wall_time(), settings);
}

std::optional<stored_session> device_sessions::parse(std::string_view token) const {
  return token.starts_with(token_prefix) ? parse_link(token.substr(token_prefix.size())) : std::nullopt;
}

http::principal_ptr device_sessions::principal_of(const site& s, const stored_session& session,
                                                  const std::optional<stored_row>& row) const {
  const auto* const d = row ? row->row.as<device>() : nullptr;
  if (d == nullptr || !equal_in_constant_time(d->key_digest, session.digest)) return nullptr;
  if (!is_signed_in(*d, s.facade, s.webhooks.settings())) return nullptr;
  const principal recorded(principal_kind::device, std::to_string(session.id), d->name);
  if (is_last_seen_stale(*d, wall_time(), s.webhooks.settings())) note_use(s, session.id, recorded);
  return std::make_shared<const identity::principal>(
      identity::principal{recorded.text(), {d->role}, {{"name", d->name}}, std::numeric_limits<std::int64_t>::max(), recorded});
}

std::optional<http::action> device_sessions::handle(const site& s, const request& r) const {
  if (r.verb == http::method::post) {
    const auto parsed = http::parse_body(r, s.settings.json_depth_max);
    const auto* const body = std::get_if<nlohmann::json>(&parsed);
    if (body == nullptr || !body->contains("link")) return std::nullopt;
    return sign_in(s, r, identity::text_at(*body, "link"));
  }
  const auto session = r.session_principal ? s.stored_session_in(r) : std::nullopt;
  if (!session) return std::nullopt;
  return r.verb == http::method::remove ? sign_out(s, r, session->id) : renew(s, r, session->id);
}

// The session gets a new random key. A used link that remains in a chat or in a browser's history therefore gives no access.
http::action device_sessions::sign_in(const site& s, const request& r, std::string_view link_text) const {
  const auto link = parse_link(link_text);
  if (!link) return render(unusable_link(), r);
  // A browser that is already signed in cannot use a link. Otherwise a manager who tries out a link would lose the current session.
  if (r.session_principal)
    return render(http::problem{http::problem_code::conflict, "This browser is signed in as a device. Sign out first.", "link"}, r);
  const std::string timeline(s.facade.timeline());
  if (timeline.empty()) return render(rejection::stopped("This node is starting; try again."), r);
  const auto token = std::string(token_prefix) + std::to_string(link->id) + "." + identity::random_secret("for a device");
  const auto session = parse(token).value();
  const auto command = compose<sign_in_device>(link_key{link->digest}, key_digest{session.digest}, data_timeline{timeline});
  return ask_device(s, r, session.id, value::of(command), [this, &s, token, session](const request& now, const command_response& done) {
    if (done.rejected && done.rejected->kind != rejection_kind::not_found) return render(*done.rejected, now);
    const auto requester = done.rejected ? nullptr : principal_of(s, session, done.resource);
    if (!requester) return render(unusable_link(), now);
    auto answer = describe_device(s, *requester, session.id);
    answer.headers += http::begin_persistent_session(token, s.base_path(now));
    answer.signed_in_or_out = identity::name_of(*requester);
    return answer;
  });
}

void device_sessions::describe_session(const site& s, nlohmann::json& session) const {
  session["deviceRoles"] = roles_in(s.webhooks.settings());
}

void device_sessions::describe(nlohmann::json& document) const {
  using http::openapi::described, http::openapi::text;
  auto& members = document["components"]["schemas"]["session"]["properties"];
  members["deviceRoles"] = described(http::openapi::list_of(text), "The roles that a manager can give to a device.");
  members["device"] = described(http::openapi::number, "The id of this browser in /devices.");
  auto& operations = document["paths"]["/session"];
  operations["post"]["summary"] = "Sign in with a token or a link";
  operations["delete"]["summary"] = "Sign out, which revokes a device";
  auto& body = operations["post"]["requestBody"]["content"]["application/json"]["schema"];
  body["properties"]["link"] = described(text, "The part after # in a device's sign-in link, in place of `token`.");
  body.erase("required");
}

void device_sessions::complete_command(const site& s, const http::call&, value& command) const {
  if (command.as<invite_device>() != nullptr) http::fill_hidden(command, data_timeline::field_name, s.facade.timeline());
}

}  // namespace crema::devices
