// Where several nodes serve a system, only the one that leads knows its actors. So what operators ask about them goes there, from whichever
// node they asked, and is answered there as if it had come over HTTP.
#include <algorithm>
#include <array>
#include <memory>
#include <mutex>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/telemetry/log.hpp"
#include "core/call_id.hpp"
#include "core/json.hpp"
#include "http/handlers/handlers.hpp"
#include "http/handlers/merged_reports.hpp"
#include "http/handlers/partial_change.hpp"
#include "http/message/forwarded.hpp"

namespace crema::http {

namespace {

using nlohmann::json;

constexpr std::size_t spans_max = 1000;

response as_it_came(const node_answer& a) {
  constexpr std::array known{content::json, content::problem, content::ndjson, content::ndjson_rfc3339};
  const auto at = std::find(known.begin(), known.end(), a.content_type);  // a response's is a constant
  return {a.status, at == known.end() ? std::string_view() : *at, a.body, a.headers};
}

node_request asked_by(const request& r, std::string base) { return {std::string(name_of(r.verb)), r.target, r.body, std::move(base)}; }

method method_named(std::string_view name) {
  for (std::size_t m = 0; m < method_count; ++m)
    if (name_of(static_cast<method>(m)) == name) return static_cast<method>(m);
  return method::other;
}

// A fault or a dead letter: its number alone does not tell which one it is.
void name_shard(json& document, std::size_t shard) {
  if (!document.is_array()) return;
  for (auto& item : document)
    if (item.contains("id")) item["shard"] = shard;
}

// `answers`: by shard.
response add_up(std::vector<result<node_answer>> answers, const request& now) {
  // What some shards have removed at an earlier try, others may still have.
  const auto is_gone = [&](const auto& a) { return now.verb == method::remove && a && a->status == 404; };
  if (!std::ranges::all_of(answers, is_gone)) std::ranges::replace_if(answers, is_gone, result(node_answer{204, {}, {}, {}}));
  if (const auto partial = is_reading(now.verb) ? std::nullopt : partial_change(answers)) return render(*partial, now);
  for (const auto& a : answers) {
    if (!a) return render(a.why(), now);
    if (a->status >= 300) return as_it_came(*a);
  }
  json all;
  for (std::size_t shard = 0; shard < answers.size(); ++shard) {
    const auto& a = *answers[shard];
    if (a.status == 204) return as_it_came(a);
    auto document = json_or_discarded(a.body);
    name_shard(document, shard);
    all.is_null() ? void(all = document) : merge_reports(all, document);
  }
  return json_document(all);
}

// Where the data are in several shards: what all their leaders say, added up.
operation_plan ask_each_shard(front_door& door, const request& r, const std::string& base) {
  return {[&door, asked = asked_by(r, base)](const std::function<void(make_response)>& done) {
    struct gathering {
      std::mutex mutex;
      std::vector<result<node_answer>> answers;
      std::size_t open;
    };
    const auto shards = door.shards();
    const auto all = std::make_shared<gathering>();
    all->answers.assign(all->open = shards.size(), node_answer());
    for (std::size_t shard = 0; shard < shards.size(); ++shard) {
      auto of_shard = asked;
      of_shard.target.append(asked.target.find('?') == std::string::npos ? "?" : "&").append("shard=").append(std::to_string(shard));
      shards[shard]->others()->ask_leader(of_shard, [all, shard, done](result<node_answer> a) {
        std::unique_lock lock(all->mutex);
        all->answers[shard] = std::move(a);
        if (--all->open > 0) return;
        lock.unlock();
        done([all](const request& now) { return add_up(all->answers, now); });
      });
    }
  }};
}

json spans_in(const json& document) {
  const auto spans = document.is_object() ? document.find("spans") : document.end();
  return spans != document.end() && spans->is_array() ? *spans : json::array();
}

}  // namespace

bool is_answered_elsewhere(const front_door& door, const request& r) {
  const auto* const others = door.others();
  return others != nullptr && !r.from_node && others->lead();
}

response show_spans(const json& found, const request& r) {
  if (!found.empty()) return json_document(found);
  return not_found(r,
                   "No span of this trace was found. Each running node keeps its last trace.ringSpans spans of requests that failed, were "
                   "slow, or were sampled (trace.samplePercent).");
}

operation_plan ask_leader(front_door& door, const request& r, std::string base) {
  return {[&door, asked = asked_by(r, std::move(base))](std::function<void(make_response)> done) {
    door.others()->ask_leader(asked, [done = std::move(done)](const result<node_answer>& a) {
      done([a](const request& now) { return a ? as_it_came(*a) : render(a.why(), now); });
    });
  }};
}

action answer_by_leaders(const site& s, const call_ptr& c, const fixed_path& path) {
  const auto& r = c->r;
  const auto* const asked = c->target.parameter("shard");
  auto shard = parse_number(asked == nullptr ? std::string_view() : *asked);
  if (!s.shards.empty() && path.path.find("{call}") != std::string_view::npos) {
    shard = call_id::parse((*c)[2]).value_or(call_id()).offset % s.shards.size();
  } else if (!s.shards.empty() && asked == nullptr) {
    const bool adds_fault = r.verb == method::post && has(path.traits, path_trait::is_fault);
    const bool is_of_one = path.path.find("{id}") != std::string_view::npos || adds_fault;
    if (!is_of_one) return ask_each_shard(s.door, r, base_url(r, {}));
  }
  if (!s.shards.empty() && (!shard || *shard >= s.shards.size()))
    return render(
        bad_parameter("shard", "0 to " + std::to_string(s.shards.size() - 1) +
                                   " is expected, as each shard has faults and dead letters of its own. Their lists tell the shard."),
        r);
  if (asked != nullptr && !shard) return render(bad_parameter("shard", "a number is expected; with one shard, leave it out."), r);
  const auto& at = s.shards.empty() ? s : *s.shards[*shard];
  return is_answered_elsewhere(at.door, r) ? ask_leader(at.door, r, base_url(r, {})) : path.answer(at, c);
}

operation_plan ask_all_for_spans(front_door& door, const request& r, std::string trace_id) {
  return {[&door, asked = asked_by(r, {}), trace_id = std::move(trace_id)](std::function<void(make_response)> done) {
    auto own = spans_in(door.traces(trace_id));
    door.others()->ask_all(asked, [done = std::move(done), own = std::move(own), trace_id](const std::vector<node_answer>& answers) {
      auto all = own;
      for (const auto& a : answers)
        for (const auto& s : spans_in(json_or_discarded(a.body))) all.push_back(s);
      const bool newest_first = trace_id.empty();
      std::stable_sort(all.begin(), all.end(), [newest_first](const json& a, const json& b) {
        const auto &x = a.at("startUs"), &y = b.at("startUs");
        return newest_first ? y < x : x < y;
      });
      if (all.size() > spans_max) all.erase(all.begin() + spans_max, all.end());
      const json found = all.empty() && !newest_first ? json() : json{{"spans", std::move(all)}};
      done([found](const request& now) { return show_spans(found, now); });
    });
  }};
}

void answer_node(const site& s, const node_request& asked, const std::function<void(node_answer)>& done) {
  const auto r = std::make_shared<request>();
  r->verb = method_named(asked.method);
  r->target = asked.target;
  r->body = asked.body;
  r->base = asked.base;
  r->content_type = "application/json";  // or it would have been refused where it was asked
  r->from_node = true;
  const auto tell = [r, done](const response& a) { done({a.status, std::string(a.content_type), a.headers, a.body}); };
  try {
    const auto todo = route(s, *r);
    if (const auto* operation = std::get_if<operation_plan>(&todo.what))
      operation->start([r, tell](const make_response& make) { tell(make(*r)); });
    else if (const auto* plan = std::get_if<background_plan>(&todo.what))
      tell(plan->run());
    else if (const auto* ready = std::get_if<response>(&todo.what))
      tell(*ready);
    else
      tell(not_found(*r, "Nodes do not ask each other for this."));
  } catch (const query_refused& e) { tell(render(e.why(), *r)); } catch (const std::exception& e) {
    telemetry::log(telemetry::level::error, "what another node asked failed", {{"what", e.what()}, {"target", asked.target}});
    tell(render(problem{problem_code::internal, {}}, *r));
  }
}

}  // namespace crema::http
