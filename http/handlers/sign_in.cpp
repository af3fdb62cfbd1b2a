// The handlers with which a browser signs in and out. It either posts a token to /session, or goes to the issuer through /session/sign-in
// and returns through /session/callback.
#include <algorithm>
#include <nlohmann/json.hpp>

#include "http/access/authenticator.hpp"
#include "http/access/issuer.hpp"
#include "http/access/scope.hpp"
#include "http/handlers/handlers.hpp"
#include "http/handlers/revoked_tokens.hpp"
#include "http/identity/principal.hpp"
#include "http/identity/tokens.hpp"

namespace crema::http {

namespace {

using identity::sign_in_attempt;
using nlohmann::json;

// Returns the user's display name from the token. Without one, returns the name that the audit log uses.
std::string shown_name(const identity::principal& requester) {
  for (const auto* const claim : {"name", "preferred_username"})
    if (const auto found = requester.claims.find(claim); found != requester.claims.end() && found->is_string())
      return found->get<std::string>();
  return identity::name_of(requester);
}

// Trims the whitespace that copy and paste adds. Returns "" if the rest is not all visible ASCII, because it then cannot be a token.
std::string pasted(const std::string& text) {
  constexpr std::string_view blank = " \t\r\n";
  const auto begin = std::min(text.find_first_not_of(blank), text.size());
  auto token = text.substr(begin, text.find_last_not_of(blank) + 1 - begin);
  const bool is_visible = std::all_of(token.begin(), token.end(), [](char c) { return c > ' ' && c <= '~'; });
  return is_visible ? token : std::string();
}

json to_json(const scalar& s) {
  if (const auto* const number = std::get_if<std::int64_t>(&s)) return *number;
  const auto* const text = std::get_if<std::string_view>(&s);
  return text != nullptr ? json(*text) : json();
}

// The token's claims that identify the principal's own rows.
json own_values(const identity::principal& requester, const std::vector<resource_entry>& resources) {
  json own = json::object();
  for (const auto& entry : resources)
    for (const auto& grant : entry.declared->grants) {
      if (!grant.own || !requester.has(grant.role)) continue;
      const auto& field = entry.declared->row->fields[*grant.own];
      std::string text;
      if (const auto value = own_value(requester, field, text)) own[std::string(field.name)] = to_json(*value);
    }
  return own;
}

response describe_session(const site& s, const identity::principal* requester) { return json_document(session_document(s, requester)); }

action sign_in(const site& s, const request& r) {
  const auto parsed = parse_body(r, s.settings.json_depth_max);
  if (const auto* const p = std::get_if<problem>(&parsed)) return render(*p, r);
  const auto token = pasted(identity::text_at(std::get<json>(parsed), "token"));
  if (token.empty()) return render(invalid_field("token", "a token is expected, which consists only of visible ASCII characters."), r);
  if (!s.auth.requires_credentials()) return describe_session(s, nullptr);
  const auto admitted = s.auth.admit(token, r.now);
  if (const auto* const rejected = std::get_if<problem>(&admitted)) return render(*rejected, r);
  auto cookie = begin_session(token, s.base_path(r));
  if (!cookie) return render(invalid_field("token", too_long_for_a_cookie), r);
  const auto& requester = *std::get<principal_ptr>(admitted);
  auto answer = describe_session(s, &requester);
  answer.headers += *cookie;
  answer.signed_in_or_out = identity::name_of(requester);
  return answer;
}

// Deletes the cookie and revokes its token durably. An API key is not revoked, because programs still use it.
action sign_out(const site& s, const request& r) {
  response answer{204, {}, {}, end_session(s.base_path(r))};
  const auto token = cookie_value(r, session_cookie);
  if (token.empty() || !s.auth.requires_credentials()) return answer;
  const auto admitted = s.auth.admit(token, r.now);
  if (const auto* const requester = std::get_if<principal_ptr>(&admitted)) answer.signed_in_or_out = identity::name_of(**requester);
  const auto& tokens = s.auth.tokens();
  if (!tokens) return answer;
  const auto now_s = r.now.ms / 1000;
  // admit() rejects every token while the node is behind on sign-outs, but the audit log still needs the name.
  if (const auto v = tokens->verify_credential(std::string(token), now_s); v.requester)
    answer.signed_in_or_out = identity::name_of(*v.requester);
  auto revoked = tokens->revoke(std::string(token), now_s);
  // If an earlier attempt could not store the revocation, the token is invalid already, but the sign-out is not complete.
  if (revoked.empty() && !tokens->has_unstored_revocations()) return answer;
  const auto start = [tokens, now_s, others = s.facade.others(), revoked = std::move(revoked), answer](const auto& done) {
    const auto respond = [done, answer, is_stored = store_revoked_tokens(*tokens, now_s)] {
      done([answer, is_stored](const request& now) {
        return is_stored ? answer : render(rejection::stopped("The node cannot store the sign-out; try again."), now);
      });
    };
    others != nullptr ? send_revoked_tokens(*others, revoked, respond) : respond();
  };
  return operation_plan{start, true};
}

constexpr std::string_view callback = "/session/callback";

problem no_issuer() {
  return {problem_code::not_found, "Sign-in at an issuer is not configured (security.clientId is not set). POST /session takes a token."};
}

// Prevents an open redirect: accepts only a page of this node's UI. Rejects another host, a path that escapes by "..", and characters that
// a cookie or a header cannot carry.
bool leads_to_a_page(std::string_view path) {
  const auto end = std::min(path.find_first_of("?#"), path.size());
  std::string lower(path.substr(0, end));
  std::transform(lower.begin(), lower.end(), lower.begin(), [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c | 0x20) : c; });
  return path.starts_with("/ui/") && lower.find("/.") == std::string::npos && lower.find("%2e") == std::string::npos &&
         std::all_of(path.begin(), path.end(),
                     [](char c) { return c > ' ' && c < '\x7f' && c != '"' && c != ',' && c != ';' && c != '\\'; });
}

// Ends an attempt to sign in through the token issuer, by deleting the cookie that tracked the attempt. If the attempt failed, sends the
// browser to the web UI's sign-in page, which explains the failure in the user's language.
response end_attempt(const site& s, response answer, const request& r) {
  answer.headers += *attempt_cookie_line({}, s.base_path(r), 0);
  if (answer.status >= 400 && s.redirect_to_pages(r)) answer.header("Refresh", "0;url=" + s.base_path(r) + "/ui/?signIn=rejected");
  return answer;
}

response start_session_from_tokens(const site& s, const request& r, const std::variant<issuer_client::tokens, problem>& got,
                                   const sign_in_attempt& attempt) {
  if (const auto* const p = std::get_if<problem>(&got)) return render(*p, r);
  const auto chosen = s.auth.choose_session_token(std::get<issuer_client::tokens>(got), attempt, r.now);
  if (const auto* const p = std::get_if<problem>(&chosen)) return render(*p, r);
  const auto& [token, requester] = std::get<authenticator::issued>(chosen);
  const auto path = s.base_path(r);
  const auto cookie = begin_session(token, path);
  if (!cookie) return render(not_allowed("The issuer's token cannot be used by a browser: " + std::string(too_long_for_a_cookie)), r);
  auto answer = redirect(path + attempt.then(), *cookie);
  answer.signed_in_or_out = identity::name_of(*requester);
  return answer;
}

}  // namespace

json session_document(const site& s, const identity::principal* requester) {
  json document{{"asks", s.auth.requires_credentials()}};
  if (requester != nullptr) {
    document.update({{"signedIn", true},
                     {"name", shown_name(*requester)},
                     {"roles", requester->roles},
                     {"own", own_values(*requester, s.table.resources())}});
    // The member "until" is omitted if the credential never expires.
    if (requester->until_s <= last_timestamp_ms / 1000) document["until"] = to_iso_text({requester->until_s * 1000});
  } else if (s.auth.requires_credentials()) {
    document.update({{"signedIn", false}, {"issuer", s.auth.issuer() != nullptr}});
    if (s.settings.sessions) document["tokens"] = !s.settings.tokens.keys_file.empty() || !s.settings.machines_file.empty();
  }
  if (s.settings.sessions) s.settings.sessions->describe_session(s, document);
  return document;
}

action handle_session(const site& s, const call_ptr& c) {
  const auto& r = c->r;
  if (const auto rejected = check_csrf(r)) return render(*rejected, r);
  if (auto of_store = s.settings.sessions ? s.settings.sessions->handle(s, r) : std::nullopt) return std::move(*of_store);
  if (r.verb == method::post) return sign_in(s, r);
  if (r.verb == method::remove) return sign_out(s, r);
  const auto admitted = s.auth.admit(r);
  if (const auto* const p = std::get_if<problem>(&admitted); p != nullptr && p->code == problem_code::stopped) return render(*p, r);
  const auto* const requester = std::get_if<principal_ptr>(&admitted);
  return describe_session(s, requester != nullptr ? requester->get() : nullptr);
}

action begin_oidc_sign_in(const site& s, const call_ptr& c) {
  const auto& issuer = s.auth.issuer();
  if (!issuer) return render(no_issuer(), c->r);
  const auto* const asked = c->target.parameter("to");
  std::string_view to = asked == nullptr ? "/ui/" : std::string_view(*asked);
  const auto path = s.base_path(c->r);
  if (!path.empty() && to.starts_with(path + "/")) to.remove_prefix(path.size());  // `to` may include the prefix, as the browser's URL does
  if (!leads_to_a_page(to)) return render(bad_parameter("to", "a path below /ui/ is expected."), c->r);
  const auto attempt = sign_in_attempt::begin(to, c->r.now.ms / 1000);
  auto kept = attempt_cookie_line(attempt.text(), path, sign_in_attempt::lifetime_s);
  if (!kept) return render(bad_parameter("to", "this path is too long to be stored in a cookie."), c->r);
  return operation_plan{[issuer, attempt, back = s.base(c->r) + std::string(callback), kept = std::move(*kept)](const auto& done) {
    issuer->find_sign_in_url(attempt, back, [done, kept](const std::variant<std::string, problem>& found) {
      done([found, kept](const request& r) {
        const auto* const page = std::get_if<std::string>(&found);
        return page != nullptr ? redirect(*page, kept) : render(std::get<problem>(found), r);
      });
    });
  }};
}

action complete_oidc_sign_in(const site& s, const call_ptr& c) {
  const auto& r = c->r;
  const auto& issuer = s.auth.issuer();
  if (!issuer) return render(no_issuer(), r);
  const auto reject = [&](std::string why) { return end_attempt(s, render(unauthorized(std::move(why)), r), r); };
  const auto attempt = sign_in_attempt::read(cookie_value(r, attempt_cookie), r.now.ms / 1000);
  const auto *const state = c->target.parameter("state"), *const code = c->target.parameter("code");
  if (!attempt || !leads_to_a_page(attempt->then()) || state == nullptr || *state != attempt->state())
    return reject("This sign-in did not start in this browser, or is more than ten minutes old. Sign in again.");
  if (!s.auth.consume_attempt(*attempt, r.now)) return reject("This sign-in has already ended. Sign in again.");
  if (const auto* const error = c->target.parameter("error")) return reject("The issuer denied the sign-in: " + *error + ".");
  if (code == nullptr) return reject("The token issuer sent no authorization code. Sign in again.");
  return operation_plan{[&s, issuer, attempt = *attempt, code = *code, back = s.base(r) + std::string(callback)](const auto& done) {
    issuer->redeem(code, attempt, back, [&s, done, attempt](const std::variant<issuer_client::tokens, problem>& got) {
      const auto respond = [&s, done, got, attempt] {
        done([&s, got, attempt](const request& now) { return end_attempt(s, start_session_from_tokens(s, now, got, attempt), now); });
      };
      const auto* const issued = std::get_if<issuer_client::tokens>(&got);
      issued != nullptr&& s.auth.lacks_key_of(issued->id) ? s.auth.refresh_keys(respond) : respond();
    });
  }};
}

}  // namespace crema::http
