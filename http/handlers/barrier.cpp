// GET /actuator/barrier waits until all acknowledged changes have had their effects. The node that receives the request works in rounds
// (see core/queries/barrier.hpp). In each round, it sends a probe to the leader of every shard, to ask what is still pending. The probes
// use the path /actuator/barrier too.
#include "core/queries/barrier.hpp"

#include <algorithm>
#include <memory>
#include <nlohmann/json.hpp>

#include <crema/text.hpp>
#include "core/base/process/mutex.hpp"
#include "core/declaration/microservices.hpp"
#include "core/operations/operations.hpp"
#include "http/handlers/handlers.hpp"
#include "http/handlers/partial_change.hpp"
#include "http/resources/node_reports.hpp"

namespace crema::http {

namespace {

using nlohmann::json;

response barrier_response(const pending_effects& pending, bool has_timed_out, const request& r) {
  if (pending.empty()) return json_document(reports::write(reports::passed_barrier{"complete"}));
  auto listed = json::array();
  std::string detail = has_timed_out ? "These effects were not complete within timeoutMs:" : "These effects cannot complete:";
  for (const auto& e : pending) {
    const auto subject = e.kind == "shard" ? e.name : e.name.empty() ? e.kind : e.kind + " " + in_quotes(e.name);
    detail += (listed.empty() ? " " : ", ") + subject + " (" + e.state + ")";
    listed.push_back(reports::write(
        reports::pending_effect{e.kind, e.state, e.is_blocked, reports::unless_empty(e.name), reports::unless_empty(e.error)}));
  }
  return render(problem{.code = problem_code::effects_pending, .detail = detail + ".", .members = "\"pending\":" + dump_json(listed)}, r);
}

// The state of one request to /actuator/barrier. tick() is called repeatedly, never concurrently, on a thread that may block.
class barrier_request : public std::enable_shared_from_this<barrier_request> {
 public:
  barrier_request(const site& s, std::int64_t timeout_ms, std::function<void(make_response)> done)
      : site_(s), timeout_ms_(timeout_ms), done_(std::move(done)) {}

  void tick_after(std::int64_t pause_ms) {
    site_.run_later(pause_ms, [self = shared_from_this()](std::int64_t now_ms) { self->tick(now_ms); });
  }

 private:
  // The pause between ticks grows with the time waited. So a short barrier returns promptly, and a long barrier puts little load on the
  // shards.
  static constexpr std::int64_t pause_ms_min = 1, pause_ms_max = 50;
  // After the barrier's timeout, a shard that has not answered its probe within this time is reported as unavailable.
  static constexpr std::int64_t answer_ms_max = 1000;

  struct round {
    round(std::size_t shards, std::int64_t now_ms) : began_ms(now_ms), answers(shards) {}
    const std::int64_t began_ms;
    crema::mutex mutex;
    std::vector<std::optional<result<node_response>>> answers GUARDED_BY(mutex);
  };

  void tick(std::int64_t now_ms) {
    if (site_.is_draining) return done_([](const request& r) { return render(rejection::stopped("The node is stopping."), r); });
    if (!round_) began_ms_ = now_ms;
    const bool has_timed_out = now_ms - began_ms_ >= timeout_ms_;
    if (!round_ || complete_round(has_timed_out && now_ms - round_->began_ms >= answer_ms_max)) {
      // The timeout applies only while some effect is pending. Otherwise the barrier is allowed to finish its remaining rounds of probes.
      if (auto pending = barrier_.pending(); barrier_.has_ended() || (has_timed_out && !pending.empty()))
        return done_(std::bind_front(barrier_response, std::move(pending), !barrier_.has_ended()));
      begin_round(now_ms);
    }
    tick_after(std::clamp((now_ms - began_ms_) / 4, pause_ms_min, pause_ms_max));
  }

  void begin_round(std::int64_t now_ms) {
    round_ = std::make_shared<round>(shards_, now_ms);
    for (std::size_t shard = 0; shard < shards_; ++shard) {
      const node_request probe{"GET", site_.prefix + "/actuator/barrier", dump_json(barrier_.probe_for(shard)), {}};
      ask_leader_of_shard(site_, shard, probe, [into = round_, shard](result<node_response> answer) {
        const lock_guard lock(into->mutex);
        into->answers[shard] = std::move(answer);
      });
    }
  }

  // Returns false if the round still waits for an answer.
  bool complete_round(bool gives_up) {
    unique_lock lock(round_->mutex);
    if (!gives_up && !std::ranges::all_of(round_->answers, [](const auto& answer) { return answer.has_value(); })) return false;
    const auto answers = round_->answers;
    lock.unlock();
    std::vector<barrier_report> reports;
    for (shard_id shard = 0; shard < shards_; ++shard) reports.push_back(report_in(answers[shard], shard));
    barrier_.complete_round(reports);
    return true;
  }

  barrier_report report_in(const std::optional<result<node_response>>& answer, shard_id shard) const {
    auto name = describe_shard(site_.facade.system(), {shard, static_cast<shard_id>(shards_)});
    if (!answer) return report_of_unavailable_shard(std::move(name), "The shard's leader does not answer.");
    if (const auto [outcome, detail] = result_of_shard(*answer); outcome != completion::done)
      return report_of_unavailable_shard(std::move(name), detail);
    try {
      return json_or_throw((**answer).body).get<barrier_report>();
    } catch (const std::exception& e) { return report_of_unavailable_shard(std::move(name), e.what()); }
  }

  const site& site_;
  const std::int64_t timeout_ms_;
  const std::function<void(make_response)> done_;
  const std::size_t shards_ = std::max<std::size_t>(site_.shards.size(), 1);
  barrier barrier_{shards_};
  std::shared_ptr<round> round_;  // null before the first tick
  std::int64_t began_ms_ = 0;
};

// Answers another node's barrier probe: reports what is still pending in one shard. The read is linearizable, because a deposed leader may
// not know of the last acknowledged changes.
action answer_probe(const site& s, const call& c) {
  const auto* const named = c.target.parameter("shard");
  const auto number = parse_number(named == nullptr ? std::string_view() : *named);
  if (!number || *number >= std::max<std::size_t>(s.shards.size(), 1))
    return render(bad_parameter("shard", "there is no such shard."), c.r);
  auto& shard = s.facade.shard(*number);
  return operation_plan{[&s, &shard, probe = json_or_throw(c.r.body).get<barrier_probe>()](const std::function<void(make_response)>& done) {
    const auto respond = [done](result<barrier_report> report) {
      done([report = std::move(report)](const request& r) { return report ? json_document(*report) : render(report.why(), r); });
    };
    shard.await_linearizable([run_blocking = s.run_blocking, &shard, probe, respond](const std::optional<rejection>& why) {
      if (why) return respond(*why);
      run_blocking([&shard, probe, respond] {
        try {
          shard.run(operations::probe_barrier{probe}, respond);
        } catch (const query_rejected& e) { respond(e.why()); } catch (const std::exception& e) {
          respond(rejection::failed(e.what()));
        }
      });
    });
  }};
}

}  // namespace

action handle_barrier(const site& s, const call_ptr& c) {
  if (c->r.from_node) return answer_probe(s, *c);
  std::uint64_t timeout_ms = barrier_timeout_ms_default;
  for (const auto& [name, text] : c->target.parameters) {
    if (name != "timeoutMs") return render(bad_parameter(name, "the barrier takes only timeoutMs."), c->r);
    timeout_ms = parse_number(text).value_or(0);
    if (timeout_ms == 0 || timeout_ms > barrier_timeout_ms_max)
      return render(bad_parameter(name, "a number from 1 to " + std::to_string(barrier_timeout_ms_max) + " is expected."), c->r);
  }
  return operation_plan{[&s, timeout_ms](std::function<void(make_response)> done) {
    std::make_shared<barrier_request>(s, static_cast<std::int64_t>(timeout_ms), std::move(done))->tick_after(0);
  }};
}

}  // namespace crema::http
