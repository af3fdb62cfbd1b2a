// Each operation has one function: answer() if it responds at once, and otherwise start().
#include "actors/operations/shard_operator.hpp"

#include <algorithm>
#include <utility>

#include <crema/text.hpp>
#include "actors/background/invariant_checker.hpp"
#include "actors/background/scheduler.hpp"
#include "actors/calls/call_dispatcher.hpp"
#include "actors/calls/pause.hpp"
#include "actors/operations/backlog_operation.hpp"
#include "actors/reports/reports.hpp"
#include "actors/supervision/root_supervisor.hpp"
#include "core/base/text/program_name.hpp"
#include "core/base/text/text.hpp"
#include "core/import/line_id.hpp"
#include "storage/layout/imported_lines.hpp"
#include "storage/layout/layout.hpp"
#include "storage/tables/open_items.hpp"

namespace crema::actors {

namespace {

namespace op = operations;
using nlohmann::json;

/// Responds with `response`, unless the pending operation is rejected.
template <class Response>
std::shared_ptr<pending_operation> responding_with(Response response, std::function<void(result<Response>)> done) {
  return std::make_shared<pending_operation>([response = std::move(response), done = std::move(done)](const std::optional<rejection>& why) {
    done(why ? result<Response>(*why) : result<Response>(response));
  });
}

auto answer(const operated_shard& s, const op::show_circuit_breakers& /*asked*/) { return circuit_breakers_report(s.shared); }

auto answer(const operated_shard& s, const op::show_supervisors& /*asked*/) { return supervisors_report(s.shared); }

auto answer(const operated_shard& s, const op::show_invariants& /*asked*/) { return invariants_report(s.shared); }

auto answer(const operated_shard& s, const op::list_contexts& /*asked*/) { return contexts_report(s.shared, s.letter_counts); }

auto answer(const operated_shard& s, const op::list_locks& asked) { return locks_report(s.shared, asked.context); }

auto answer(const operated_shard& s, const op::list_outbox& asked) {
  return s.queries.query([&](const auto& now) { return outbox_report(s.shared, now, asked.filter); });
}

auto answer(const operated_shard& s, const op::list_calls& asked) {
  return s.queries.query([&](const auto& now) { return calls_report(s.shared, now, asked.filter); });
}

auto answer(const operated_shard& s, const op::list_dead_letters& asked) {
  return s.queries.query([&](const auto& now) { return dead_letters_report(s.shared, now, asked.filter); });
}

auto answer(const operated_shard& s, const op::list_schedules& /*asked*/) {
  return s.queries.query([&](const auto& now) { return schedules_report(s.shared.system, s.shared.settings, now, s.shared.time.wall()); });
}

auto answer(const operated_shard& s, const op::list_losses& /*asked*/) {
  return s.queries.query([&](const auto& now) { return losses_report(s.shared.system, now); });
}

auto answer(const operated_shard& s, const op::list_erasures& /*asked*/) {
  return s.queries.query([&](const auto& now) { return erasures_report(s.shared, now); });
}

auto answer(const operated_shard& s, const op::show_import& asked) {
  reports::imported_lines report;
  s.queries.query([&](const auto& now) {
    for (const auto& lines : storage::imported_lines::of_import(now, id_of_import(asked.name)))
      report.blocks.push_back(
          {lines.first, to_hex(lines.bits), lines.checksum ? std::optional(std::to_string(*lines.checksum)) : std::nullopt});
  });
  return report;
}

auto answer(const operated_shard& s, const op::trace_causes& asked) {
  auto forest = s.queries.query([&](const auto& now) { return read_causes(s.shared, now, asked.context, asked.id); });
  return draft_causal_tree(s.shared, std::move(forest).value_or(storage::causal_forest{}), asked.context, asked.id);
}

auto answer(const operated_shard& s, const op::list_faults& /*asked*/) {
  std::vector<reports::fault> all;
  for (const auto& f : s.shared.faults.all(s.shared.time.steady_ms())) all.push_back(report_of(f));
  return all;
}

result<reports::fault> answer(const operated_shard& s, const op::add_fault& asked) {
  if (!s.shared.settings.faults_enabled)
    return rejection::not_found("Faults are not enabled on this node; start it with faults.enabled and http.managementToken set.");
  auto f = fault_from_json(asked.fields, s.shared.system, s.shared.settings.partitions, s.shared.random.next());
  if (!f) return f.why();
  if (f->target.is == fault_target::target_kind::journal && !s.can_fail_commits)
    return rejection::invalid("target", "Field 'target' names the journal, but this node's store does not support fault injection.");
  if (f->id != 0 && f->asked.count > 0 && s.node_fault_counts != nullptr) f->fired_on_node = s.node_fault_counts->of(f->id);
  f->id = s.shared.faults.add(*f, s.shared.time.steady_ms());
  send_to(s.root, faults_changed{});
  return report_of(*f);
}

auto answer(const operated_shard& s, const op::remove_faults& asked) {
  const auto removed = asked.id ? std::size_t{s.shared.faults.remove(*asked.id)} : s.shared.faults.clear();
  if (removed > 0) send_to(s.root, faults_changed{});
  return reports::removed_faults{removed};
}

rejection answer(const operated_shard& /*s*/, const op::change_node& /*asked*/) {
  return rejection::not_found("This node is standalone; set cluster.node to run it in a cluster.");
}

void start(const operated_shard& s, const op::list_actors& asked, const op::handler<op::list_actors>& done) {
  const auto running = s.answers.enter();
  running ? survey_actors(s.shared, s.steps_owner, asked, done) : done(rejection::stopped("The node is stopping."));
}

void start(const operated_shard& s, const op::change_backlog& asked, const op::handler<op::change_backlog>& done) {
  const auto operation = std::make_shared<backlog_operation>(s.shared, asked.change);
  s.queries.query([&](const auto& now) { operation->select(now, std::bind_front(&dead_letter_resolver::reject_replay, &s.letters)); });
  const auto running = s.answers.enter();
  if (!running) return done(rejection::stopped("The node is stopping."));
  operation->start(s.root, std::bind_front(&dead_letter_resolver::resolve, &s.letters), done);
}

void start(const operated_shard& s, const op::resolve_call& asked, const op::handler<op::resolve_call>& done) {
  const auto shard = s.shared.settings.place.shard, shards = s.shared.settings.place.shards;
  const storage::message_id stored{asked.id.offset / shards, asked.id.index};
  const auto has_it = [&](const context_declaration& c) {
    const auto key = storage::outbox_key({{c.index, storage::call_partition}, stored}, s.shared.types);
    return c.service && asked.id.offset % shards == shard && s.shared.store.read()->get(storage::table::outbox, key).has_value();
  };
  const auto service = std::ranges::find_if(s.shared.system.contexts, has_it);
  if (service == s.shared.system.contexts.end())
    return done(rejection::not_found("There is no call " + asked.id.text() + "; it may have ended."));
  const auto dispatcher = s.shared.directory.calls(service->index).get();
  if (!dispatcher || !s.shared.contexts[service->index].running)
    return done(
        rejection::conflict("'" + service->name + with_program_name("' is not running; start it: crema context start ") + service->name));
  auto respond = [p = std::make_shared<pending_operation>(done)](std::optional<rejection> why) { p->answer(std::move(why)); };
  send_to(dispatcher, actors::resolve_call{stored, asked.given, std::move(respond)});
}

void start(const operated_shard& s, const op::switch_context& asked, const op::handler<op::switch_context>& done) {
  if (const auto* c = s.shared.system.find_context(asked.name)) {
    const auto pending = responding_with(reports::context_state{asked.name, asked.running ? "running" : "stopped"}, done);
    return send_to(s.root, context_switch{c->index, asked.running, [pending] { pending->answer({}); }});
  }
  std::vector<std::string_view> known;
  for (const auto& c : s.shared.system.contexts) known.push_back(c.name);
  const auto near = nearest(asked.name, known);
  done(rejection::not_found("There is no context '" + asked.name + "'" +
                            (near.empty() ? "." : "; did you mean '" + std::string(near) + "'?")));
}

void start(const operated_shard& s, const op::resume_calls& asked, const op::handler<op::resume_calls>& done) {
  append_request request;
  for (const auto& c : s.shared.system.contexts)
    if (auto& status = s.shared.contexts[c.index]; status.service.paused && asked.service.value_or(c.index) == c.index)
      resume_with(request, c, status, s.shared.directory, "an operator");
  request.on_durable.push_back([pending = std::make_shared<pending_operation>(done)] { pending->answer({}); });
  s.shared.journal.append(std::move(request));
}

void start(const operated_shard& s, const op::run_settlement_step& asked, const op::handler<op::run_settlement_step>& done) {
  const auto& step = asked.step;
  json found = json::object();
  settle_ids for_invariants;
  std::vector<storage::meta_entry> closed;
  const auto& name = step.at("step");
  const storage::loss_settlement settlement{step.value("writesOff", false), s.shared.time.wall(), step.value("by", ""),
                                            step.value("reason", "")};
  const bool may_repeat = step.value("mayRepeat", false);
  s.queries.query([&](const storage::snapshot& now) {
    if (name == "find") found = reports::write(open_items_report(s.shared.system, now, step.at("id").get<std::string>(), may_repeat));
    for (const auto& id : step.value("ids", std::vector<std::string>()))
      std::ranges::move(storage::close_open_item(now, id, settlement, may_repeat), std::back_inserter(closed));
  });
  for (std::size_t invariant = 0; name == "invariants" && invariant < s.shared.system.invariants.size(); ++invariant)
    for (const auto id : step.at("aggregateIds").value(s.shared.system.invariants[invariant].name, std::vector<std::uint64_t>()))
      for_invariants.ids.push_back({invariant, id});
  const auto running = s.answers.enter();
  const auto invariant_checker = running ? s.shared.directory.invariant_checker.get() : caf::actor();
  const bool needs_invariants = name != "close" && !s.shared.system.invariants.empty();
  if (!running || (needs_invariants && !invariant_checker))
    return done(rejection::stopped("The shard is starting or stopping; try again."));
  const auto pending = responding_with(std::move(found), done);
  if (!needs_invariants) {
    append_request closing{.on_durable = {[pending] { pending->answer({}); }}};
    s.shared.open_items.change(std::move(closed), closing);
    s.shared.journal.append(std::move(closing));
    return;
  }
  for_invariants.writes_off = settlement.is_written_off;
  for_invariants.done = [pending](std::optional<rejection> why) { pending->answer(std::move(why)); };
  send_to(invariant_checker, std::move(for_invariants));
}

void start(const operated_shard& s, const op::probe_barrier& asked, const op::handler<op::probe_barrier>& done) {
  const auto& probe = asked.probe;
  const auto running = s.answers.enter();
  if (!running || !s.requests.is_confirmed()) return done(rejection::stopped("The shard is starting, recovering or stopping."));
  // Register an empty callback, only to make the journal commit soon. A queued low-priority record could otherwise delay the probe.
  s.shared.journal.when_durable(s.shared.journal.next_sequence() - 1, [] {});
  if (probe.goal.empty()) return done(s.queries.query([&](const auto& now) { return probe_messages(s.shared, now, probe); }));
  if (probe.goal.size() != s.shared.settings.place.shards)
    return done(rejection::invalid("goal", "The barrier's probe was made for a different number of shards than this system has."));
  const auto report =
      std::make_shared<barrier_report>(s.queries.query([&](const auto& now) { return probe_followers(s.shared, now, probe.goal); }));
  if (auto lag = s.copier ? s.copier->lag_behind(probe.goal) : std::nullopt) report->pending.insert(std::move(*lag));
  if (s.shared.settings.place.shards == 1 || !s.shared.references->is_owner(s.shared.settings.place.shard)) return done(*report);

  const auto pending = std::make_shared<pending_operation>(
      [done, report](const std::optional<rejection>& why) { done(why ? result<barrier_report>(*why) : result<barrier_report>(*report)); });
  const auto copied = [report, pending](const sync_result& found) {
    if (!found.missing.empty()) report->pending.insert({"reference data", {}, "behind"});
    pending->answer({});
  };
  s.shared.references->sync(s.answers.guard(copied), milliseconds(500));
}

void start(const operated_shard& s, const op::forget& asked, const op::handler<op::forget>& done) {
  auto erasure = storage::parse_subjects(s.shared.system, asked.subjects);
  if (!erasure) return done(erasure.why());
  const auto running = s.answers.enter();
  if (!running) return done(rejection::stopped("The node is stopping."));
  if (const auto why = s.requests.rejection_of_request()) return done(*why);
  erasure->id = s.shared.settings.random_token().substr(0, 16);
  erasure->is_dry_run = asked.is_dry_run;
  erasure->secret = s.shared.settings.random_token();
  erasure->requested_at = s.shared.time.wall();
  erasure->shards.resize(s.shared.settings.place.shards);
  const auto pending = responding_with(erasure_report(s.shared.system, *erasure), done);
  send_to(s.shared.directory.housekeeper.get(), erasure_update{std::move(*erasure), [pending] { pending->answer({}); }});
}

}  // namespace

void perform(const operated_shard& in, const operations::any_call& call) {
  const auto dispatch = [&in](const auto& one) {
    if constexpr (requires { answer(in, one.operation); })
      one.done(answer(in, one.operation));
    else
      start(in, one.operation, one.done);
  };
  std::visit(dispatch, call.of);
}

}  // namespace crema::actors
