// How somebody signs in with a browser, and out again: /session.
#include <algorithm>
#include <nlohmann/json.hpp>

#include "behaviors/core/json.hpp"
#include "http/access/page_origin.hpp"
#include "http/access/session_cookie.hpp"
#include "http/handlers/handlers.hpp"
#include "http/identity/claims.hpp"
#include "http/resources/commands.hpp"

namespace crema::http {

namespace {

using nlohmann::json;

// "2026-12-21T11:00:00.000Z"; nothing: for ever.
json end_of(const identity::person& who) {
  if (who.until_s > last_timestamp_ms / 1000) return nullptr;
  auto text = to_iso_text({who.until_s * 1000});
  return text.replace(text.find('+'), std::string::npos, "Z");
}

// As people call him, if his token says so.
std::string shown_name(const identity::person& who) {
  for (const auto* const claim : {"name", "preferred_username"})
    if (const auto found = who.claims.find(claim); found != who.claims.end() && found->is_string()) return found->get<std::string>();
  return identity::name_of(who);
}

// Without what a selection takes along. Empty: it is no token, which is of visible characters of ASCII.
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

// By which fields his own rows are found, as his token says.
json own_values(const identity::person& who, const std::vector<resource_entry>& resources) {
  json own = json::object();
  for (const auto& entry : resources)
    for (const auto& grant : entry.declared->grants) {
      if (!grant.own || !who.has(grant.role)) continue;
      const auto& field = entry.declared->row->fields[*grant.own];
      std::string text;
      if (const auto value = own_value(who, field, text)) own[std::string(field.name)] = to_json(*value);
    }
  return own;
}

response describe_session(const site& s, const identity::person* who) {
  json said{{"asks", s.people.asks()}};
  if (who != nullptr) {
    said.update({{"signedIn", true}, {"name", shown_name(*who)}, {"roles", who->roles}, {"own", own_values(*who, s.table.resources())}});
    if (auto end = end_of(*who); !end.is_null()) said["until"] = std::move(end);
  } else if (s.people.asks()) {
    said.update({{"signedIn", false}, {"issuer", s.people.issuer() != nullptr}});
  }
  return json_response(200, dump_json(said));
}

response sign_in(const site& s, const request& r) {
  const auto parsed = parse_body(r, s.settings.json_depth_max);
  if (const auto* const p = std::get_if<problem>(&parsed)) return render(*p, r);
  const auto& body = std::get<json>(parsed);
  const auto given = body.find("token");
  const auto token = given != body.end() && given->is_string() ? pasted(given->get_ref<const std::string&>()) : std::string();
  if (token.empty())
    return render(problem{problem_code::invalid_field, "token: the text of a token is expected: visible characters of ASCII.", "token"}, r);
  if (!s.people.asks()) return describe_session(s, nullptr);
  const auto admitted = s.people.admit(token, r.now);
  if (const auto* const refused = std::get_if<problem>(&admitted)) return render(*refused, r);
  auto cookie = begin_session(token, s.path_ahead(r));
  if (!cookie) return render(problem{problem_code::invalid_field, "token: " + std::string(too_long_for_a_cookie), "token"}, r);
  const auto& who = *std::get<person_ptr>(admitted);
  auto answer = describe_session(s, &who);
  answer.headers += *cookie;
  answer.signed_in_or_out = identity::name_of(who);
  return answer;
}

response sign_out(const site& s, const request& r) {
  response answer{204, {}, {}, end_session(s.path_ahead(r)), false};
  const auto token = cookie_value(r, session_cookie);
  if (token.empty() || !s.people.asks()) return answer;
  const auto admitted = s.people.admit(token, r.now);
  if (const auto* const who = std::get_if<person_ptr>(&admitted)) answer.signed_in_or_out = identity::name_of(**who);
  s.people.sign_out(token, r.now);
  return answer;
}

}  // namespace

action answer_session(const site& s, const call_ptr& c) {
  const auto& r = c->r;
  if (const auto refused = check_csrf(r)) return render(*refused, r);
  if (r.verb == method::post) return sign_in(s, r);
  if (r.verb == method::remove) return sign_out(s, r);
  const auto admitted = s.people.admit(r);
  const auto* const who = std::get_if<person_ptr>(&admitted);
  return describe_session(s, who != nullptr ? who->get() : nullptr);
}

}  // namespace crema::http
