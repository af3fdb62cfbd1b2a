// Who a client is, by SASL or by its certificate, and what it may read. The people and the rules are those of GET /events.
#include <algorithm>

#include "app/kafka/requests.hpp"
#include "http/access/scope.hpp"
#include "http/identity/claims.hpp"

namespace crema::kafka {

namespace {

constexpr const char *plain = "PLAIN", *oauth_bearer = "OAUTHBEARER";

// RFC 4616: two names and the password, with zero bytes between. RFC 7628: pairs that each end with the byte 1. Empty: there is none.
std::string token_in(std::string_view message, std::string_view mechanism) {
  if (mechanism == plain)
    return std::count(message.begin(), message.end(), '\0') == 2 ? std::string(message.substr(message.rfind('\0') + 1)) : "";
  constexpr std::string_view before = "\1auth=Bearer ";
  const auto at = message.find(before);
  if (at == std::string_view::npos) return {};
  message.remove_prefix(at + before.size());
  return std::string(message.substr(0, message.find('\1')));
}

// Empty: it is let in.
std::string judge(request& r) {
  http::request shown;
  shown.certificate_name = r.from->certificate_name;
  shown.now = r.at.wall_clock();
  const bool by_token = r.at.people.asks() && !r.from->token.empty();
  const auto verdict = by_token ? r.at.people.admit(r.from->token, shown.now) : r.at.people.admit(shown);
  const auto* const refused = std::get_if<http::problem>(&verdict);
  r.who = refused != nullptr ? nullptr : std::get<http::person_ptr>(verdict);
  return refused != nullptr ? "The token or API key does not count. " + refused->detail : "";
}

}  // namespace

bool identify(request& r) { return judge(r).empty(); }

bool may_read(const request& r, const feed::topic& t) {
  return r.who ? http::unreadable_context(*r.who, *t.declared, t.context) == nullptr : !r.at.people.asks();
}

void note_refusal(const request& r, unsigned status, const std::string& what) {
  if (r.at.audit == nullptr) return;
  const auto who = r.who ? identity::name_of(*r.who) : std::string();
  if (!r.at.audit->note({r.at.wall_clock().ms, who, r.from->host, r.name, "kafka:" + what, status, {}}))
    r.warn("The audit log cannot be written; look at the disk.");
}

named_topic find_topic(const request& r, const std::string& name) {
  const auto* const t = r.at.events.topics().find(name);
  if (t == nullptr) return {nullptr, error::unknown_topic_or_partition};
  if (may_read(r, *t)) return {t};
  note_refusal(r, 403, name);
  return {nullptr, error::topic_authorization_failed};
}

// Version 0 goes on outside of the protocol, as before Kafka 1.0. It is listed because librdkafka looks for it.
void sasl_handshake(const request_ptr& r) {
  const auto wanted = text_at(r->body, "mechanism");
  const auto why = r->version == 0                             ? error::unsupported_version
                   : wanted != plain && wanted != oauth_bearer ? error::unsupported_sasl_mechanism
                                                               : error::none;
  r->from->mechanism = wanted;
  r->answer({{"error_code", why}, {"mechanisms", tree::array({plain, oauth_bearer})}}, why != error::none);
}

void sasl_authenticate(const request_ptr& r) {
  const auto mechanism = std::exchange(r->from->mechanism, {});
  if (mechanism.empty())
    return r->answer({{"error_code", error::illegal_sasl_state}, {"error_message", "Send SaslHandshake first."}}, true);
  r->from->token = token_in(text_at(r->body, "auth_bytes"), mechanism);
  const auto why =
      r->from->token.empty() ? "Send a token or an API key: as the password of PLAIN, or as the token of OAUTHBEARER." : judge(*r);
  if (!why.empty()) {
    note_refusal(*r, 401, {});
    return r->answer({{"error_code", error::sasl_authentication_failed}, {"error_message", why}}, true);
  }
  // Clients come again with a new token before this time. Some count it in 32 bits.
  constexpr std::int64_t lifetime_s_max = 86'400;
  const auto left_s = r->who ? std::clamp<std::int64_t>(r->who->until_s - r->at.wall_clock().ms / 1000 - 1, 1, lifetime_s_max) : 0;
  r->answer({{"error_message", nullptr}, {"session_lifetime_ms", left_s * 1000}});
}

}  // namespace crema::kafka
