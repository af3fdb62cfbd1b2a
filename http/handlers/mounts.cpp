#include "http/handlers/mounts.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <stdexcept>

#include "behaviors/core/json.hpp"
#include "http/handlers/handlers.hpp"
#include "http/handlers/other_nodes.hpp"
#include "http/handlers/paths.hpp"
#include "http/message/forwarded.hpp"
#include "http/message/negotiate.hpp"
#include "http/resources/commands.hpp"

namespace crema::http {

namespace {

using nlohmann::json;

bool is_plain_prefix(std::string_view prefix) {
  return prefix.size() > 1 && prefix.front() == '/' && prefix.find_first_of("/?%#", 1) == std::string_view::npos;
}

}  // namespace

mounts::mounts(const server_settings& settings, const std::vector<mounted>& all, issuer_link link)
    : doorkeeper_(settings, std::move(link)) {
  if (all.empty()) throw std::invalid_argument("a server needs a system to serve");
  const bool several = all.size() > 1 || !all.front().prefix.empty();
  const auto add = [this](const route_table& table, const std::string& prefix, std::size_t count) {
    for (std::size_t route = 0; route < count; ++route) {
      const auto& path = table.templates()[route];
      templates_.push_back(route == unmatched ? path : prefix + path);
      traits_.push_back(table.traits_of(static_cast<route_id>(route)));
    }
  };
  for (const auto& m : all) {
    if (several && !is_plain_prefix(m.prefix))
      throw std::invalid_argument("'" + m.prefix + "' is not the prefix of a system: a slash and a name");
    const auto above = several ? fixed_paths().size() : 0;
    const auto& added = all_.emplace_back(settings, m, doorkeeper_, static_cast<route_id>(std::max(above, templates_.size())));
    const auto& table = added.routes.table();
    if (templates_.empty()) add(table, {}, above);
    add(table, m.prefix, table.templates().size());
  }
  span_names_.resize(templates_.size());
  for (std::size_t route = 0; route < templates_.size(); ++route)
    for (std::size_t m = 0; m < method_count && !has(traits_[route], path_trait::is_operation | path_trait::is_page); ++m)
      span_names_[route][m] = std::string(name_of(static_cast<method>(m))) + " " + templates_[route];
}

keepers mounts::kept_by(route_id route) const noexcept {
  if (has(traits_[route], path_trait::is_unkept | path_trait::is_operation)) return keepers::nobody;
  return has(traits_[route], path_trait::is_document) ? keepers::everybody : keepers::reader;
}

const mounts::mount* mounts::find(std::string_view target) const noexcept {
  if (all_.front().routes.prefix().empty()) return &all_.front();
  const auto path = target.substr(0, target.find('?'));
  const auto at = std::find_if(all_.begin(), all_.end(), [&](const mount& m) {
    const auto& prefix = m.routes.prefix();
    return path.starts_with(prefix) && (path.size() == prefix.size() || path[prefix.size()] == '/');
  });
  return at == all_.end() ? nullptr : &*at;
}

void mounts::set_management_token(const std::string& token) {
  for (auto& m : all_) m.routes.set_management_token(token);
}

void mounts::answer_other_nodes(const std::function<void(std::function<void()> work)>& run) {
  const auto answer = [&run](const router& routes, other_nodes& others) {
    if (!run) return others.answer_by({});
    others.answer_by([&routes, run](node_request asked, std::function<void(node_answer)> done) {
      run([&routes, asked = std::move(asked), done = std::move(done)] { answer_node(routes, asked, done); });
    });
  };
  for (auto& m : all_) {
    if (auto* const others = m.door.others()) answer(m.routes, *others);
    for (auto* const shard : m.door.shards()) answer(m.routes, *shard->others());
  }
}

void mounts::set_draining() noexcept {
  for (auto& m : all_) m.routes.set_draining();
}

action mounts::route_above(const request& r) const {
  if (r.target == "*") return options_of_server();
  const auto target = parse_target(r.target);
  if (!target) return render(problem{problem_code::bad_request, "The request target is not a valid one."}, r);
  const auto& table = all_.front().routes.table();
  const auto* const path = table.find_fixed(target->segments);
  if (path == nullptr || !has(path->traits, path_trait::above_systems))
    return not_found(r, "There is no such path above the systems; GET / lists them.");
  auto refused = refuse_method(r, path->allow);
  action todo = refused ? std::move(*refused) : answer_above(r, target->segments);
  todo.route = table.id_of(*path);
  return todo;
}

response mounts::answer_above(const request& r, std::span<const std::string> path) const {
  const auto& first = all_.front();
  if (path.empty()) {
    if (auto there = first.routes.lead_to_pages(r)) return std::move(*there);
    json links = json::object();
    for (const auto& m : all_) links[m.routes.prefix().substr(1)]["href"] = base_url(r, {}) + m.routes.prefix();
    return {200, rows_media(r.accept), dump_json(json{{"_links", links}}), {}, false};
  }
  if (path[0] == "problems") return describe_problems(r, path.size() > 1 ? &path[1] : nullptr);
  if (path[1] == "health") return answer_health(path.size() > 2 ? path[2] : std::string_view());
  if (const auto refused = first.routes.refuse_operator(r)) return render(*refused, r);
  return {200, content::metrics, first.door.metrics(), {}, false};
}

response mounts::answer_health(std::string_view which) const {
  json document;
  bool all_up = true;
  for (const auto& m : all_) {
    const bool up = (which == "readiness" || m.routes.live()) && (which == "liveness" || m.routes.ready());
    all_up = all_up && up;
    if (which.empty()) document["components"][m.routes.prefix().substr(1)]["status"] = up ? "UP" : "DOWN";
  }
  if (which.empty()) document["groups"] = {"liveness", "readiness"};
  document["status"] = all_up ? "UP" : "DOWN";
  return json_response(all_up ? 200 : 503, dump_json(document));
}

}  // namespace crema::http
