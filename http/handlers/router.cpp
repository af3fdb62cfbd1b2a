#include "http/handlers/router.hpp"

#include <algorithm>

#include "http/handlers/handlers.hpp"
#include "http/handlers/other_nodes.hpp"
#include "http/handlers/paths.hpp"
#include "http/handlers/permissions.hpp"
#include "http/identity/claims.hpp"
#include "http/message/forwarded.hpp"
#include "http/resources/commands.hpp"

namespace crema::http {

response options_of_server() { return {200, {}, {}, allow_lines("GET, HEAD, OPTIONS, POST, PUT, PATCH, DELETE"), false}; }

site::site(const server_settings& its_settings, front_door& its_door, doorkeeper& its_people, std::string its_prefix,
           const telemetry::history* kept)
    : settings(its_settings),
      door(its_door),
      people(its_people),
      figures(kept),
      prefix(std::move(its_prefix)),
      depth(static_cast<std::size_t>(std::count(prefix.begin(), prefix.end(), '/'))),
      table(door.system(), fixed_paths()),
      files(settings, door.system().name),
      guard(settings.management_token),
      role_limits(settings.role_limits, settings.rate_burst) {}

std::string site::base(const request& r) const { return base_url(r, prefix); }
std::string site::path_ahead(const request& r) const { return std::string(forwarded_prefix(r)) + prefix; }

bool router::reads_data(const request& r) const {
  if (const auto known = table().reads_data(r.path().substr(prefix().size()))) return *known;
  const auto target = parse_target(r.target);  // perhaps it is one that is written in another way: /%6frders
  return target && target->segments.size() > site_.depth && table().reads_data("/" + target->segments[site_.depth]).value_or(false);
}

std::optional<router::item> router::item_in(const request& r) const {
  const auto path = r.path().substr(prefix().size());
  const auto slash = path.find('/', 1);
  const auto* const entry = slash == std::string_view::npos ? nullptr : table().find(path.substr(1, slash - 1));
  if (entry == nullptr) return std::nullopt;
  const auto end = path.find('/', slash + 1);
  const auto id = parse_number(path.substr(slash + 1, end - slash - 1));
  return id ? std::optional(item{entry->ref, *id, end == std::string_view::npos}) : std::nullopt;
}

std::optional<problem> router::refuse_operator(const request& r) const { return let_operate(site_, r); }

bool router::still_knows(const request& r) const { return std::holds_alternative<person_ptr>(site_.people.admit(r)); }

std::string router::name_of_caller(const request& r) const {
  if (site_.guard.knows(r)) return "http.managementToken";
  const auto admitted = site_.people.admit(r);
  const auto* const who = std::get_if<person_ptr>(&admitted);
  return who == nullptr || *who == nullptr ? std::string() : identity::name_of(**who);
}

response router::answered(const request& r, const ask_plan& plan, const command_answer& answer) const {
  return http::answered(site_, r, plan, answer);
}

action router::route(const request& r) const {
  if (r.target == "*" && r.verb == method::options) return options_of_server();
  auto target = parse_target(r.target);
  if (!target) return render(problem{problem_code::bad_request, "The request target is not a valid one."}, r);
  const auto c = std::make_shared<call>(call{r, std::move(*target), site_.depth});
  const auto* const entry = c->size() > 0 ? table().find((*c)[0]) : nullptr;
  const auto* const path = entry == nullptr ? table().find_fixed(c->segments()) : nullptr;
  action todo;
  if (const auto refused = let_in(site_, *c, path != nullptr ? path->traits : path_trait::none))
    todo = render(*refused, r);
  else
    todo = entry != nullptr ? answer_resource(site_, c, *entry) : path != nullptr ? answer(c, *path) : not_found(r);
  todo.limits = std::move(c->limits);
  todo.client = c->client;
  return todo;
}

action router::ask_leaders(const call_ptr& c, const fixed_path& path) const {
  const auto& r = c->r;
  const auto* const asked = c->target.parameter("shard");
  if (!shards_.empty() && asked == nullptr) {
    const bool has_own_number = path.path.find("{id}") != std::string_view::npos || has(path.traits, path_trait::is_fault);
    const bool changes_one = !is_reading(r.verb) && has_own_number;
    if (!changes_one) return ask_each_shard(site_.door, r, base_url(r, {}));
  }
  const auto shard = asked == nullptr ? std::nullopt : parse_number(*asked);
  if (!shards_.empty() && (!shard || *shard >= shards_.size()))
    return render(
        problem{problem_code::bad_parameter,
                "shard: 0 to " + std::to_string(shards_.size() - 1) + " is expected, as each shard has numbers of its own here.", "shard"},
        r);
  const auto& at = shards_.empty() ? site_ : shards_[*shard];
  return is_answered_elsewhere(at.door, r) ? ask_leader(at.door, r, base_url(r, {})) : path.answer(at, c);
}

action router::answer(const call_ptr& c, const fixed_path& path) const {
  const auto& r = c->r;
  const auto checked = [&]() -> action {
    if (has(path.traits, path_trait::is_fault) && !site_.settings.faults_enabled)
      return not_found(r, "Faults are not enabled on this node; start it with faults.enabled=true and an http.managementToken.");
    // Where people have to say who they are, let_in() has found that this is an operator.
    if (has(path.traits, path_trait::is_management) && !site_.people.asks())
      if (const auto refused = site_.guard.refuse(r)) return render(*refused, r);
    if (auto refused = refuse_method(r, path.allow)) return std::move(*refused);
    if (const auto why = has(path.traits, path_trait::is_operation) ? refuse_form(r) : std::nullopt) return render(*why, r);
    return has(path.traits, path_trait::by_leader) ? ask_leaders(c, path) : path.answer(site_, c);
  };
  auto todo = checked();
  todo.route = table().id_of(path);
  return todo;
}

}  // namespace crema::http
