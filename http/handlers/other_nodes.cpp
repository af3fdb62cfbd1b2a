// Forwards operators' requests between nodes. In a cluster, only a shard's leader runs its actors, so a request about actors goes to that
// leader, which routes it like an HTTP request. With several shards, the responses of their leaders are merged.
#include <algorithm>
#include <array>
#include <memory>
#include <nlohmann/json.hpp>
#include <utility>

#include "core/base/process/assertion.hpp"
#include "core/base/process/mutex.hpp"
#include "core/base/process/process.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/declaration/microservices.hpp"
#include "core/encoding/json.hpp"
#include "core/operations/operations.hpp"
#include "core/queries/entry_id.hpp"
#include "http/handlers/gathered_spans.hpp"
#include "http/handlers/handlers.hpp"
#include "http/handlers/partial_change.hpp"
#include "http/handlers/revoked_tokens.hpp"
#include "http/handlers/shard_faults.hpp"
#include "http/message/forwarded.hpp"

namespace crema::http {

namespace {

using nlohmann::json;
using operations::shard_reports;

constexpr std::size_t spans_max = 1000;

response relayed_response(const node_response& a) {
  constexpr std::array known{content::json, content::problem, content::ndjson};
  // A response stores its content type as a string_view, which must not point into `a`. So look up the constant that has the same text.
  const auto at = std::find(known.begin(), known.end(), a.content_type);
  return {a.status, at == known.end() ? std::string_view() : *at, a.body, a.headers};
}

node_request to_node_request(const request& r, std::string base) {
  return {std::string(name_of(r.verb)), r.target, r.body, std::move(base)};
}

method method_named(std::string_view name) {
  for (std::size_t m = 0; m < method_count; ++m)
    if (name_of(static_cast<method>(m)) == name) return static_cast<method>(m);
  return method::other;
}

shard_mask missing_in(const shard_answers& answers) {
  shard_mask missing;
  for (std::size_t shard = 0; shard < answers.size(); ++shard) missing[shard] = !answers[shard] || answers[shard]->status == 503;
  return missing;
}

response with_missing_shards(response answer, shard_mask missing) {
  if (missing.any()) answer.header("Crema-Missing-Shards", list_shards(missing));
  return answer;
}

shard_id count_shards(const system_facade& facade) { return static_cast<shard_id>(std::max<std::size_t>(facade.shards().size(), 1)); }

const shard_mask every_shard = shard_mask().set();

// Sends the request to the leader of each shard in `wanted`. Each other shard gets a placeholder response with the status 0.
void ask_leaders(const site& s, shard_mask wanted, const node_request& asked, const std::function<void(const shard_answers&)>& done) {
  struct gathering {
    explicit gathering(std::size_t shards) : answers(shards, node_response()), open(shards) {}
    crema::mutex mutex;
    shard_answers answers GUARDED_BY(mutex);
    std::size_t open GUARDED_BY(mutex);
  };
  const auto all = std::make_shared<gathering>(count_shards(s.facade));
  for (std::size_t shard = 0; shard < count_shards(s.facade); ++shard) {
    const auto take = [all, shard, done](result<node_response> a) {
      unique_lock lock(all->mutex);
      all->answers[shard] = std::move(a);
      if (--all->open > 0) return;
      const auto answers = std::move(all->answers);
      lock.unlock();
      done(answers);
    };
    wanted[shard] ? ask_leader_of_shard(s, shard, asked, take) : take(node_response());
  }
}

shard_reports reports_in(const site& s, const shard_answers& answers) {
  const auto& system = s.facade.system();
  shard_reports all{system, std::vector<json>(answers.size()), missing_in(answers)};
  for (std::size_t shard = 0; shard < answers.size(); ++shard) {
    const auto& a = answers[shard];
    if (auto part = a && a->status / 100 == 2 ? json_or_discarded(a->body) : json(); part.is_structured())
      all.parts[shard] = std::move(part);
  }
  if (system.microservices.empty() || !has_several_shards(system, count_shards(s.facade))) return all;
  all.leaders.resize(answers.size());
  if (const auto cluster = s.facade.cluster_status(); !cluster.is_null())
    for (std::size_t shard = 0; shard < answers.size(); ++shard) all.leaders[shard] = cluster.at("shards").at(shard).value("leader", "");
  return all;
}

// Returns nullopt if the shards' answers can be merged. Otherwise returns the response to send instead, for example a shard's rejection. A
// read can be merged even if some shards have not answered, provided that there is still something to report. If `has_own_part` is set,
// this node adds entries of its own, so there is always something to report.
std::optional<response> unmerged_response(const site& s, const shard_answers& answers, const request& now, bool has_own_part = false) {
  // For two kinds of request, a 404 from only some shards is not an error. For a DELETE, an earlier attempt may have succeeded in those
  // shards. For a transfer of leadership (/lead), the node may have no replica of those shards.
  const bool may_be_absent = now.verb == method::remove || now.path().ends_with("/lead");
  shard_mask unaffected, absent;
  for (std::size_t shard = 0; shard < answers.size(); ++shard) {
    unaffected[shard] = answers[shard] && answers[shard]->status == 0;
    absent[shard] = may_be_absent && answers[shard] && answers[shard]->status == 404;
  }
  if ((unaffected | absent).count() < answers.size()) unaffected |= absent;
  if (const auto partial = is_reading(now.verb) ? std::nullopt : partial_change(s.facade.system(), answers, unaffected))
    return render(*partial, now);
  const auto missing = missing_in(answers);
  const bool can_leave_out = is_reading(now.verb) && (missing.count() < answers.size() || has_own_part);
  for (std::size_t shard = 0; shard < answers.size(); ++shard) {
    if (unaffected[shard] || (missing[shard] && can_leave_out)) continue;
    if (!answers[shard]) return render(answers[shard].why(), now);
    if (const auto& a = *answers[shard]; a.status == 204 || a.status >= 300) return relayed_response(a);
  }
  return std::nullopt;
}

using answers_combiner = std::function<response(const shard_answers&, const request&)>;

std::function<void(const shard_answers&)> combining_for(std::function<void(make_response)> done, answers_combiner combine) {
  return [done = std::move(done), combine = std::move(combine)](const shard_answers& answers) {
    done([answers, combine](const request& now) { return combine(answers, now); });
  };
}

// Sends the request to the leader of each shard in `wanted`. `combine` builds one response from their answers.
operation_plan ask_shards(const site& s, shard_mask wanted, node_request asked, answers_combiner combine) {
  return {[&s, wanted, asked = std::move(asked), combine = std::move(combine)](const std::function<void(make_response)>& done) {
    ask_leaders(s, wanted, asked, combining_for(done, combine));
  }};
}

// Sends the request to the leaders of all shards. For a read, merges their reports. For a change, such as stopping a bounded context,
// returns the first shard's answer, because every shard gives the same answer.
action ask_and_merge(const site& s, const request& r, const fixed_path& path) {
  const auto merge = is_reading(r.verb) ? path.response.merge : nullptr;
  assert_that(merge != nullptr || !is_reading(r.verb), "the row of each report of the leaders names its operation");
  return ask_shards(s, every_shard, to_node_request(r, base_url(r, {})), [&s, merge](const shard_answers& answers, const request& now) {
    if (auto unmerged = unmerged_response(s, answers, now)) return std::move(*unmerged);
    if (merge == nullptr) return relayed_response(*answers.front());
    return with_missing_shards(json_document(merge(reports_in(s, answers))), missing_in(answers));
  });
}

// Retries, replays or drops messages in all shards. If only some shards fail, the response still lists what the other shards have changed.
action change_backlog_in_shards(const site& s, const call& c) {
  backlog_change wanted;
  if (const auto p = read_backlog_request(s, c, wanted)) return render(*p, c.r);
  shard_mask concerned;
  for (const auto& id : wanted.filter.ids) concerned.set(id.offset % s.shards.size());
  if (concerned.none()) concerned.set();
  return ask_shards(s, every_shard, to_node_request(c.r, {}), [&s, concerned](const shard_answers& answers, const request& now) {
    std::vector<reports::backlog_change::failed_shard> failed;
    bool is_any_done = false;
    for (shard_id shard = 0; shard < answers.size(); ++shard) {
      const auto [outcome, detail] = result_of_shard(answers[shard]);
      is_any_done = is_any_done || outcome == completion::done;
      if (outcome == completion::done || !concerned[shard]) continue;
      failed.push_back({shard, outcome == completion::not_done ? "skipped" : "unknown",
                        about_shard(s.facade.system(), {shard, count_shards(s.facade)}, detail)});
    }
    if (auto unmerged = is_any_done ? std::nullopt : unmerged_response(s, answers, now)) return std::move(*unmerged);
    auto merged = operations::merged<operations::change_backlog>(reports_in(s, answers));
    merged.failed_shards = std::move(failed);
    return json_document(reports::write(merged));
  });
}

response show_fault(const site& s, const request& r, const result<json>& fault) {
  if (!fault) return render(fault.why(), r);
  if (r.verb != method::post) return json_document(*fault);
  return json_response(201, dump_json(*fault)).header("Location", s.base(r) + "/actuator/faults/" + dump_json(fault->at("id")));
}

shard_mask shards_of_fault(const site& s, std::string_view target) {
  return shards_of_fault_target(s.facade.system(), target, count_shards(s.facade));
}

// Sends a request about one fault to the shards in `wanted`, and merges their answers into one description of the fault.
operation_plan ask_for_fault(const site& s, shard_mask wanted, node_request asked) {
  return ask_shards(s, wanted, std::move(asked), [&s](const shard_answers& answers, const request& now) {
    const auto found = merge_faults(reports_in(s, answers));
    if (found.empty()) return unmerged_response(s, answers, now).value();
    return with_missing_shards(show_fault(s, now, result<json>(reports::write(found.front()))),
                               missing_in(answers) & shards_of_fault(s, found.front().target));
  });
}

operation_plan list_faults(const site& s, const request& r, json of_nodes) {
  return ask_shards(s, every_shard, to_node_request(r, {}),
                    [&s, own = std::move(of_nodes)](const shard_answers& answers, const request& now) {
                      if (auto unmerged = unmerged_response(s, answers, now, !own.empty())) return std::move(*unmerged);
                      auto all = own;
                      for (const auto& fault : merge_faults(reports_in(s, answers))) all.push_back(reports::write(fault));
                      return with_missing_shards(json_document(all), missing_in(answers));
                    });
}

// Removes one injected fault, or all of them, from the shards. It lists the faults first, for two reasons: to find the shards that have a
// given fault, and to count a fault of several shards only once.
operation_plan remove_faults(const site& s, const request& r, std::optional<std::uint64_t> id, std::size_t removed_of_nodes) {
  return {[&s, asked = to_node_request(r, {}), id, removed_of_nodes](const std::function<void(make_response)>& done) {
    ask_leaders(s, every_shard, {"GET", "/actuator/faults", {}, {}}, [&s, asked, id, removed_of_nodes, done](const shard_answers& listed) {
      const auto faults = merge_faults(reports_in(s, listed));
      auto wanted = every_shard;
      for (const auto& fault : faults)
        if (id >= first_shared_fault_id && fault.id == *id) wanted = shards_of_fault(s, fault.target);
      const auto respond = [&s, removed = faults.size() + removed_of_nodes](const shard_answers& answers, const request& now) {
        return unmerged_response(s, answers, now).value_or(json_document(reports::write(reports::removed_faults{removed})));
      };
      ask_leaders(s, wanted, asked, combining_for(done, respond));
    });
  }};
}

// Adds a fault with the target "node", such as a clock jump. It acts on the actors that run on this node, so it is added to each shard that
// this node leads.
result<json> add_where_this_node_leads(system_facade& facade, const json& fields) {
  result<json> added(rejection::conflict("This node leads no shard, so this fault would never fire; send it to a node that leads one."));
  for (std::size_t shard = 0; shard < count_shards(facade); ++shard)
    if (const auto* const others = facade.shard(shard).others(); others == nullptr || others->leader_is_local())
      added = result<json>(facade.shard(shard).show(operations::add_fault{fields}));
  return added;
}

action add_cluster_fault(const site& s, const call_ptr& c, const fixed_path& path) {
  const auto parsed = parse_body(c->r, s.settings.json_depth_max);
  if (const auto* p = std::get_if<problem>(&parsed)) return render(*p, c->r);
  auto fields = std::get<json>(parsed);
  const auto target = fields.value("target", json());
  auto* const of_nodes = s.facade.faults_of_nodes();
  if (of_nodes != nullptr && target != "shard" && of_nodes->is_node_fault(fields)) return show_fault(s, c->r, of_nodes->add(fields));
  // Give the injected fault one id for all shards. The id has six digits, so it cannot collide with the id of a fault in a single shard
  // (counted from 1) or in a node (seven digits).
  if (!s.shards.empty() && target != "shard") {
    fields["id"] = first_shared_fault_id + process::random_number() % (9 * first_shared_fault_id);
    if (fields.value("seed", json(0)) == 0)
      // Give all shards one random seed, so that the seed that the fault's listing shows can reproduce the fault.
      fields["seed"] = process::random_number() >> 40U | 1U;
  }
  if (target == "node") return show_fault(s, c->r, add_where_this_node_leads(s.facade, fields));
  if (s.shards.empty() || c->target.parameter("shard") != nullptr) return forward_to_leaders(s, c, path);
  auto asked = to_node_request(c->r, base_url(c->r, {}));
  asked.body = dump_json(fields);
  return ask_for_fault(s, shards_of_fault(s, target.is_string() ? target.get<std::string>() : ""), std::move(asked));
}

json spans_in(const json& document) {
  const auto spans = document.is_object() ? document.find("spans") : document.end();
  return spans != document.end() && spans->is_array() ? *spans : json::array();
}

}  // namespace

bool is_handled_remotely(const system_facade& facade, const request& r) {
  const auto* const others = facade.others();
  return others != nullptr && !r.from_node && !others->leader_is_local();
}

response show_spans(const json& found, const request& r) {
  if (!found.empty()) return json_document(found);
  return not_found(r,
                   "No span of this trace was found. Each running node keeps only recent spans, of requests that failed, were "
                   "slow, or were sampled (trace.samplePercent).");
}

operation_plan ask_leader(system_facade& facade, const request& r, std::string base) {
  return {[&facade, asked = to_node_request(r, std::move(base))](std::function<void(make_response)> done) {
    facade.others()->ask_leader(asked, [done = std::move(done)](const result<node_response>& a) {
      done([a](const request& now) { return a ? relayed_response(*a) : render(a.why(), now); });
    });
  }};
}

void ask_leader_of_shard(const site& s, std::size_t shard, node_request asked, const node_responses& done) {
  asked.target.append(asked.target.find('?') == std::string::npos ? "?" : "&").append("shard=").append(std::to_string(shard));
  auto* const others = s.facade.shard(shard).others();
  if (others == nullptr) return s.run_blocking([&s, asked = std::move(asked), done] { handle_node(s, asked, done); });
  const auto take = [&s, shard, others, done](result<node_response> a) {
    if (!a) others->mark_unavailable();
    if (!a && a.why().kind == rejection_kind::stopped)
      a = rejection::stopped(describe_unavailable(s.facade.system(), shard_mask().set(shard), count_shards(s.facade)) + " Try again.");
    done(std::move(a));
  };
  others->is_unavailable() ? take(rejection::stopped({})) : others->ask_leader(asked, take);
}

void ask_all_leaders(const site& s, const node_request& asked, const std::function<void(const shard_answers&)>& done) {
  ask_leaders(s, every_shard, asked, done);
}

action forward_to_leaders(const site& s, const call_ptr& c, const fixed_path& path) {
  const auto& r = c->r;
  if (path.answer == settle_losses && !r.from_node) return settle_losses(s, c);
  const auto* const asked = c->target.parameter("shard");
  auto shard = parse_number(asked == nullptr ? std::string_view() : *asked);
  if (!s.shards.empty() && path.path.find("{call}") != std::string_view::npos) {
    shard = entry_id::parse((*c)[2]).value_or(entry_id()).offset % s.shards.size();
  } else if (!s.shards.empty() && asked == nullptr && path.path.find("{id}") == std::string_view::npos) {
    if (path.answer == change_backlog) return change_backlog_in_shards(s, *c);
    return ask_and_merge(s, r, path);
  }
  if (!s.shards.empty() && (!shard || *shard >= s.shards.size()))
    return render(
        bad_parameter("shard",
                      "0 to " + std::to_string(s.shards.size() - 1) +
                          " is expected, because each shard has its own faults. GET /actuator/faults shows the shard of each fault."),
        r);
  if (asked != nullptr && !shard) return render(bad_parameter("shard", "a number is expected; with one shard, leave it out."), r);
  const auto& at = s.shards.empty() ? s : *s.shards[*shard];
  return is_handled_remotely(at.facade, r) ? ask_leader(at.facade, r, base_url(r, {})) : path.answer(at, c);
}

action handle_cluster_faults(const site& s, const call_ptr& c, const fixed_path& path) {
  const auto& r = c->r;
  if (r.verb == method::post) return add_cluster_fault(s, c, path);
  auto* const of_nodes = s.facade.faults_of_nodes();
  const bool removes = r.verb == method::remove, is_of_one = c->size() == 3;
  if (const auto id = is_of_one && of_nodes != nullptr ? parse_id((*c)[2]) : std::nullopt) {
    if (removes && of_nodes->remove(id) > 0) return response{204};
    for (const auto& fault : of_nodes->all())
      if (fault.at("id") == *id) return json_document(fault);
  }
  if (c->target.parameter("shard") != nullptr) return forward_to_leaders(s, c, path);
  if (is_of_one)
    return removes ? remove_faults(s, r, parse_id((*c)[2]), 0) : ask_for_fault(s, every_shard, to_node_request(r, base_url(r, {})));
  if (removes) return remove_faults(s, r, std::nullopt, of_nodes == nullptr ? 0 : of_nodes->remove({}));
  return list_faults(s, r, of_nodes == nullptr ? json::array() : of_nodes->all());
}

operation_plan ask_all_for_spans(system_facade& facade, const request& r, std::string trace_id) {
  return {[&facade, asked = to_node_request(r, {}), trace_id = std::move(trace_id)](std::function<void(make_response)> done) {
    auto own = spans_in(facade.traces(trace_id));
    facade.others()->ask_all(asked, [done = std::move(done), own = std::move(own), trace_id](const std::vector<node_response>& answers) {
      auto all = own;
      for (const auto& a : answers)
        for (const auto& s : spans_in(json_or_discarded(a.body))) all.push_back(s);
      const bool newest_first = trace_id.empty();
      std::stable_sort(all.begin(), all.end(), [newest_first](const json& a, const json& b) {
        const auto &x = a.at("startUs"), &y = b.at("startUs");
        return newest_first ? y < x : x < y;
      });
      if (all.size() > spans_max)
        newest_first ? all.erase(all.begin() + spans_max, all.end()) : all.erase(all.begin(), all.end() - spans_max);
      const json found = all.empty() && !newest_first ? json() : json{{"spans", std::move(all)}};
      done([found](const request& now) { return show_spans(found, now); });
    });
  }};
}

void handle_node(const site& s, const node_request& asked, const std::function<void(node_response)>& done) {
  const auto now_s = std::chrono::system_clock::now().time_since_epoch() / std::chrono::seconds(1);
  if (auto answer = answer_revoked_tokens(asked, s.auth.tokens().get(), now_s)) return done(std::move(*answer));
  if (auto answer = answer_span_query(asked, s.traces)) return done(std::move(*answer));
  const auto r = std::make_shared<request>();
  r->verb = method_named(asked.method);
  r->target = asked.target;
  r->body = asked.body;
  r->base = asked.base;
  r->content_type = "application/json";  // the forwarding node has already checked the content type
  r->from_node = true;
  r->times = time_format_of(s.facade.system());
  const auto reply = [r, done](const response& a) { done({a.status, std::string(a.content_type), a.headers, a.body}); };
  try {
    const auto todo = route(s, *r);
    if (const auto* operation = std::get_if<operation_plan>(&todo.what))
      operation->start([r, reply](const make_response& make) { reply(make(*r)); });
    else if (const auto* plan = std::get_if<background_plan>(&todo.what))
      reply(plan->run());
    else if (const auto* ready = std::get_if<response>(&todo.what))
      reply(*ready);
    else
      reply(not_found(*r, "This request cannot be forwarded between nodes."));
  } catch (const query_rejected& e) { reply(render(e.why(), *r)); } catch (const std::exception& e) {
    telemetry::log(telemetry::level::error, "a request from another node failed", {{"what", e.what()}, {"target", asked.target}});
    reply(render(problem{problem_code::internal, {}}, *r));
  }
}

}  // namespace crema::http
