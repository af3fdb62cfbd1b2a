// What operators do: contexts, nodes, dead letters, backups, faults.
#include <nlohmann/json.hpp>

#include "behaviors/core/json.hpp"
#include "http/handlers/handlers.hpp"
#include "http/resources/commands.hpp"

namespace crema::http {

namespace {

using nlohmann::json;

std::optional<node_change> change_named(std::string_view name) {
  if (name == "drain") return node_change::drain;
  if (name == "add") return node_change::add;
  return name == "lead" ? std::optional(node_change::lead) : std::nullopt;
}

response nothing_to_say() { return {204, {}, {}, {}, false}; }

// An operation of the front door, which says why it was not done. `answer`: makes the response where it was.
template <typename Start, typename Answer>
operation_plan operate(Start start, Answer answer) {
  return {[start = std::move(start), answer = std::move(answer)](std::function<void(make_response)> done) {
    start([answer, done = std::move(done)](std::optional<rejection> refused) {
      done([answer, refused = std::move(refused)](const request& r) { return refused ? render(*refused, r) : answer(); });
    });
  }};
}

response add_fault(const site& s, const request& r) {
  auto parsed = parse_body(r, s.settings.json_depth_max);
  if (const auto* p = std::get_if<problem>(&parsed)) return render(*p, r);
  const auto added = s.door.add_fault(std::get<json>(parsed));
  if (!added) return render(added.why(), r);
  auto answer = json_response(201, dump_json(*added));
  return std::move(answer.header("Location", s.base(r) + "/actuator/faults/" + dump_json(added->at("id"))));
}

}  // namespace

action switch_context(const site& s, const call_ptr& c) {
  const auto &name = (*c)[2], &what = (*c)[3];
  const bool running = what == "start";
  if (!running && what != "stop") return not_found(c->r);
  if (s.door.system().find_context(name) == nullptr) return not_found(c->r, "There is no such context.");
  return operate([&s, name, running](auto done) { s.door.switch_context(name, running, std::move(done)); },
                 [name, running] {
                   return json_response(200, dump_json(json{{"name", name}, {"state", running ? "running" : "stopped"}}));
                 });
}

action change_node(const site& s, const call_ptr& c) {
  const auto what = c->size() == 3 ? node_change::remove : change_named((*c)[3]);
  if (!what) return not_found(c->r);
  return operate([&s, name = (*c)[2], what = *what](auto done) { s.door.change_node(name, what, std::move(done)); }, nothing_to_say);
}

action resolve_dead_letter(const site& s, const call_ptr& c) {
  const bool replay = c->size() == 4;
  const auto id = parse_id((*c)[2]);
  if (!id) return not_found(c->r, "There is no such dead letter.");
  return operate([&s, id = *id, replay](auto done) { s.door.resolve_dead_letter(id, replay, std::move(done)); },
                 [id = *id, replay] {
                   return replay ? json_response(200, dump_json(json{{"id", id}, {"replayed", true}})) : nothing_to_say();
                 });
}

action start_backup(const site& s, const call_ptr& c) {
  auto parsed = parse_body(c->r, s.settings.json_depth_max);
  if (const auto* p = std::get_if<problem>(&parsed)) return render(*p, c->r);
  const auto& body = std::get<json>(parsed);
  const auto directory = body.find("directory");
  if (directory == body.end() || !directory->is_string() || directory->get_ref<const std::string&>().empty())
    return render(problem{problem_code::invalid_field, "directory: the name of a directory is required.", "directory"}, c->r);
  const auto incremental = body.value("incremental", json(false));
  if (!incremental.is_boolean())
    return render(problem{problem_code::invalid_field, "incremental: true or false is expected.", "incremental"}, c->r);
  const backup_request wanted{directory->get<std::string>(), incremental.get<bool>()};
  return operate([&s, wanted](auto done) { s.door.backup(wanted, std::move(done)); },
                 [wanted] {
                   return json_response(200, dump_json({{"directory", wanted.directory}, {"incremental", wanted.incremental}}));
                 });
}

action answer_faults(const site& s, const call_ptr& c) {
  if (c->r.verb == method::post) return add_fault(s, c->r);
  if (c->r.verb == method::remove) return json_response(200, dump_json(json{{"removed", s.door.remove_faults({})}}));
  return json_response(200, dump_json(s.door.inspect("faults")));
}

action answer_fault(const site& s, const call_ptr& c) {
  const auto id = parse_id((*c)[2]);
  if (id && c->r.verb == method::remove && s.door.remove_faults(id) > 0) return nothing_to_say();
  if (id && c->r.verb != method::remove)
    for (const auto& f : s.door.inspect("faults"))
      if (f.at("id") == *id) return json_response(200, dump_json(f));
  return not_found(c->r, "There is no such fault; GET /actuator/faults lists them.");
}

// The drill of the original breakfast service: a fault like any other, whose request is a GET.
action make_zombie(const site& s, const call_ptr& c) {
  if (const auto why = s.guard.refuse(c->r)) return render(*why, c->r);
  if (s.door.live() && c->r.verb == method::get) (void)s.door.add_fault({{"target", "node"}, {"kind", "zombie"}, {"note", "/makeZombie"}});
  return response{200, content::text, "zombie\n", {}, false};
}

action answer_is_healthy(const site& s, const call_ptr& c) {
  if (!s.door.live()) return render(problem{problem_code::internal, "This node is a zombie and waits to be restarted."}, c->r);
  return response{200, content::text, "healthy\n", {}, false};
}

}  // namespace crema::http
