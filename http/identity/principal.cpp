#include "http/identity/principal.hpp"

#include <utility>

#include "core/encoding/json.hpp"

namespace crema::identity {

namespace {

using nlohmann::json;

// A name may contain dots itself, as the URLs do that Auth0 recommends. So each dot is tried, the last one first.
const json* find_path(const json& claims, std::string_view path) {
  if (!claims.is_object()) return nullptr;
  for (auto end = path.size(); end != std::string_view::npos && end > 0; end = path.rfind('.', end - 1))
    if (const auto found = claims.find(std::string(path.substr(0, end))); found != claims.end())
      return end == path.size() ? &*found : find_path(*found, path.substr(end + 1));
  return nullptr;
}

std::vector<std::string> roles_in(const json& claims, std::string_view path) {
  std::vector<std::string> roles;
  const auto* const found = find_path(claims, path);
  if (found == nullptr) return roles;
  if (found->is_string()) roles.push_back(found->get<std::string>());
  if (found->is_array())
    for (const auto& role : *found)
      if (role.is_string()) roles.push_back(role.get<std::string>());
  return roles;
}

}  // namespace

std::string text_at(const json& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_string() ? found->get<std::string>() : std::string();
}

std::string name_of(const principal& requester) {
  if (!requester.subject.empty()) return requester.subject;
  std::string roles;
  for (const auto& role : requester.roles) roles += (roles.empty() ? "" : ", ") + role;
  return roles;
}

std::string stable_name_of(const principal& requester) {
  if (!requester.subject.empty()) return requester.subject;
  auto document = requester.claims;
  for (const auto* const of_the_token : {"exp", "iat", "nbf", "jti"}) document.erase(of_the_token);
  return dump_ascii_json(document);
}

std::optional<std::int64_t> time_at(const json& claims, const char* name) {
  const auto found = claims.find(name);
  if (found == claims.end() || !found->is_number()) return std::nullopt;
  constexpr double latest = 1e12;
  return static_cast<std::int64_t>(std::clamp(found->get<double>(), 0.0, latest));
}

std::shared_ptr<principal> make_principal(principal_kind kind, json claims, std::string_view roles_claim, std::int64_t until_s) {
  auto p = std::make_shared<principal>();
  p->subject = text_at(claims, "sub");
  p->recorded = crema::principal(kind, p->subject);
  p->roles = roles_in(claims, roles_claim);
  p->claims = std::move(claims);
  p->until_s = until_s;
  return p;
}

}  // namespace crema::identity
