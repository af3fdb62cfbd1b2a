#include "testkit/sim/simulation.hpp"

#include <xxhash.h>

#include <algorithm>

#include "actors/supervision/services.hpp"
#include "config/registry.hpp"
#include "config/text_formats.hpp"
#include "core/declaration/microservices.hpp"
#include "storage/journal/stored_journal.hpp"
#include "testkit/service_requests.hpp"
#include "testkit/sim/answer_checks.hpp"
#include "testkit/sim/checks.hpp"
#include "testkit/sim/data_at_end.hpp"
#include "testkit/sim/external_world.hpp"
#include "testkit/sim/fault_driver.hpp"
#include "testkit/sim/node_steps.hpp"
#include "testkit/sim/serializability.hpp"
#include "testkit/sim/simulated_clients.hpp"
#include "testkit/sim/simulated_import.hpp"
#include "testkit/sim/sites/site.hpp"
#include "testkit/sim/tokens.hpp"

namespace crema::sim {

using std::chrono::milliseconds;
using testing::rng;

namespace {

constexpr std::uint64_t steps = 1500;  // scheduler steps during which clients send requests
// Enough steps for a scheduled command that is due to fire; the test for idleness does not wait for such commands.
constexpr std::uint64_t steps_of_schedules = 50;
// The virtual time within which the system must become idle, not counting the time that is skipped for timers.
constexpr milliseconds rest_limit{20 * 60 * 1000};
// How late a timer may fire. A node adopts a clock jump with a delay, and all jumps of a run add up to less than this.
constexpr std::chrono::hours timer_delay_max{6};
// The largest clock error in a run with external services. Two clocks then differ by less than an hour, which is the safety margin that
// calls leave before an idempotency key expires.
constexpr std::chrono::minutes clock_error_max{25};
// The longest backoff of a call. A call is retried for days if the service has stored an error under its key.
constexpr std::chrono::hours service_retry_max{12};
constexpr std::uint64_t rest_steps_max = 500000;  // also catches a livelock in which time does not advance

// Independent random streams: adding or removing a fault does not change the clients' operations.
enum class stream : std::uint64_t {
  composition = 1,
  faults,
  simulated_clients,
  schedule,
  disk,
  transport,
  skips,
  limits,
  services,
  lies,
  restore,
  importing
};
std::uint64_t seed_of(std::uint64_t seed, stream s) { return seed * 0x9E3779B97F4A7C15ULL + static_cast<std::uint64_t>(s); }

// A run's configuration. Some seeds use tiny limits, one record per commit, or passivation of every aggregate.
struct run_configuration {
  actors::runtime_settings node;
  std::uint64_t ask_one_in = 1, commit_one_in = 1, time_one_in = 1, receive_one_in = 1;
};

// Chooses the settings of an external service. Most seeds get short timeouts and backoffs, so that calls are retried while faults fire.
void configure_service(actors::context_settings& own, rng& random) {
  own.bulkhead = actors::service_bulkhead;
  if (!random.one_in(5)) own.bulkhead.call_timeout = milliseconds(random.between(30, 500));
  if (random.one_in(4)) own.bulkhead.concurrent_max = static_cast<std::uint32_t>(random.between(1, 3));
  own.bulkhead.open_time = milliseconds(random.between(5, 500));
  if (!random.one_in(5)) own.service.retry_min = milliseconds(random.between(2, 20));
  own.service.retry_max = service_retry_max;
  own.service.rate_per_second = random.one_in(5) ? 100 : 0;
}

run_configuration configure_system(const workload& s, std::uint64_t seed, const fault_list& faults) {
  rng random(seed_of(seed, stream::composition));
  run_configuration f;
  auto& n = f.node;
  n.seed = seed;
  n.faults_enabled = std::any_of(faults.begin(), faults.end(), [](const auto& one) { return !registry_name_of(one.kind).empty(); });
  n.poison_attempts = 100;      // many attempts, because the checks report any dead letter as a violation
  n.sort_rows_max = 1'000'000;  // checks read all rows of all shards as one page
  n.partitions = static_cast<std::uint16_t>(1U << random.below(3));
  n.batch_items_max = random.one_in(3) ? 1 : 4096;
  n.idle = milliseconds(random.one_in(2) ? 20 : 30000);
  n.active_max = random.one_in(3) ? 4 : 10000;
  n.cached_bytes_max = seed % 2 == 0 ? 10'000 : n.cached_bytes_max;
  n.mailbox_max = random.one_in(4) ? 2 : 10000;
  n.restart_intensity = random.one_in(5) ? 10 : 1000;
  n.backoff_max = milliseconds(50);
  n.ask_time_limit = milliseconds(random.one_in(3) ? 30 : 2000);
  n.notify_concurrent_max = random.one_in(2) ? 1 : 64;
  n.notify_retry_max = milliseconds(500);
  const auto system = s.declare();
  for (const auto& setting : system.settings) n.system[setting.name] = setting.default_value;
  s.configure_system(n.system, random);
  // The simulation may skip months to reach a timer. Idempotency keys and notifications must not expire meanwhile, because a client or a
  // notification may still be retried.
  if (s.timers_run_for) n.idempotency_ttl = n.notify_age_max = std::chrono::years(100);
  rng limits(seed_of(seed, stream::limits));
  for (const auto& c : system.contexts) {
    auto& own = n.contexts[c.name];
    if (c.service) {
      configure_service(own, limits);
      continue;
    }
    if (!c.is_used(n.system)) continue;
    if (random.one_in(4)) own.slow_max = milliseconds(random.between(1, 20));
    if (!random.one_in(4)) continue;
    own.bulkhead.concurrent_max = static_cast<std::uint32_t>(random.between(1, 3));
    own.bulkhead.queued_max = static_cast<std::uint32_t>(random.between(0, 3));
    own.bulkhead.call_timeout = milliseconds(random.between(5, 200));
    own.bulkhead.open_time = milliseconds(random.between(5, 500));
    // This configured slowness of a context lasts for the whole run, unlike an injected fault. It must be short enough that a transaction
    // can finish its asks even if the context runs only one ask at a time.
    own.slow_max = std::min(own.slow_max, std::min(own.bulkhead.call_timeout, n.ask_time_limit) / 4);
  }
  f.ask_one_in = 4 + random.below(30);
  f.commit_one_in = 2 + random.below(30);
  f.time_one_in = 4 + random.below(60);
  f.receive_one_in = 1 + random.below(10);
  return f;
}

std::vector<std::string> chosen_limits(const actors::runtime_settings& chosen, const system_declaration& system) {
  std::vector<std::string> all;
  const auto add = [&](const std::string& name, std::int64_t is, std::int64_t by_default) {
    if (is != by_default) all.push_back(name + "=" + std::to_string(is));
  };
  const actors::runtime_settings usual;
  add("runtime.askTimeoutMs", chosen.ask_time_limit.count(), usual.ask_time_limit.count());
  add("runtime.mailboxMax", chosen.mailbox_max, usual.mailbox_max);
  add("runtime.activeMax", static_cast<std::int64_t>(chosen.active_max), static_cast<std::int64_t>(usual.active_max));
  add("node.partitions", chosen.partitions, usual.partitions);
  add("runtime.idleMs", chosen.idle.count(), usual.idle.count());
  add("runtime.restartIntensity", chosen.restart_intensity, usual.restart_intensity);
  for (const auto& c : system.contexts) {
    const auto& own = chosen.contexts.at(c.name);
    add(c.name + ".slow.maxMs", own.slow_max.count(), 0);
    const auto is_asked_by = [&](const context_declaration& asker) {
      return std::ranges::any_of(asker.asks, [&](const auto* command) { return c.handler_of(*command) != nullptr; });
    };
    if (!c.service && std::ranges::none_of(system.contexts, is_asked_by)) continue;
    const auto bulkhead = c.service ? actors::service_bulkhead : actors::bulkhead_settings();
    const auto section = (c.service ? c.name : c.bulkhead) + ".bulkhead.";
    add(section + "maxConcurrent", own.bulkhead.concurrent_max, bulkhead.concurrent_max);
    add(section + "maxQueued", own.bulkhead.queued_max, bulkhead.queued_max);
    add(section + "callTimeoutMs", own.bulkhead.call_timeout.count(), bulkhead.call_timeout.count());
    add(c.name + ".ratePerSecond", own.service.rate_per_second, 0);
    add(section + "openMs", own.bulkhead.open_time.count(), bulkhead.open_time.count());
  }
  for (const auto& s : system.settings)
    if (const auto& is = chosen.system.at(s.name); is != s.default_value)
      all.push_back(s.name + "=" + config::value_text(std::visit([](const auto& v) { return config::setting(v); }, is)));
  return all;
}

system_declaration declare(const workload& s, const run_plan& plan) {
  auto system = s.declare();
  if (plan.ignores_placements) remove_placements(system);
  if (plan.splits) split_at_random(system, plan.seed);
  return system;
}

class seeded_run {
 public:
  seeded_run(const workload& s, const run_plan& plan)
      : workload_(s),
        plan_(plan),
        configuration_(configure_system(s, plan.seed, plan.faults)),
        system_(declare(s, plan)),
        schedule_(seed_of(plan.seed, stream::schedule)),
        simulated_clients_(s, system_, seed_of(plan.seed, stream::simulated_clients), !plan.faults.empty(), out_.found),
        external_world_(
            s, system_, configuration_.node.system, seed_of(plan.seed, stream::services), plan.broken,
            [this] { return site_ ? site_->now_ms() - began_ms_ : 0; }, out_.found) {}

  // Stops the simulated nodes first, because their actors use external_world_ until they stop.
  ~seeded_run() { site_.reset(); }

  // Reading corrupt data throws storage_error. No run should ever read corrupt data, so the exception is reported as a violation.
  run_result execute() {
    try {
      site_ = make_site();
      began_ms_ = site_->now_ms();
      fault_driver fault_driver(plan_.faults, *site_, external_world_);
      if (!workload_.imported.empty()) run_import();
      if (out_.found.none()) run_workload(fault_driver);
      out_.fired_faults = fault_driver.fired_faults();
      site_->add_cross_shard_asks(out_.cross_shard_asks);
      out_.conflicts = decisions_.conflicts(system_);
      out_.cases = external_world_.cases();
    } catch (const storage::storage_error& e) { out_.found.add("the stored data cannot be read: ", e.what()); }
    if (!out_.found.none()) out_.limits = chosen_limits(configuration_.node, system_);
    return std::move(out_);
  }

 private:
  // In a run with faults, all nodes crash up to twice, each time a few steps after the import has reached the batch of a random line.
  void run_import() {
    constexpr std::uint64_t batch_lines_max = 300, steps_to_crash_max = 200;
    // site::restart() needs a cluster that has all its members.
    for (auto lacks = site_->why_not_converged(); !lacks.empty() && !lacks.ends_with(timers_wait); lacks = site_->why_not_converged()) {
      if (++out_.steps > rest_steps_max) return out_.found.add("the system does not become ready for the import: ", lacks);
      site_->take_step(some_time());
    }
    rng random(seed_of(plan_.seed, stream::importing));
    const auto batch_lines = 1 + random.below(batch_lines_max);
    auto& sender = import_.emplace(workload_, batch_lines, out_.found);
    const auto lines = static_cast<std::uint64_t>(std::ranges::count(workload_.imported, '\n')) + 1;
    auto crashes_left = plan_.faults.empty() ? 0 : random.below(3);
    auto crash_line = random.below(lines), steps_to_crash = random.below(steps_to_crash_max);
    for (std::uint64_t reached = 0, stalled = 0; !sender.has_ended() || site_->running_shards().size() < shards_; ++out_.steps) {
      if (std::exchange(reached, sender.next_line()) != sender.next_line()) stalled = 0;
      if (++stalled > rest_steps_max) return out_.found.add("the import is stuck at line ", reached, ": ", sender.last_failure());
      const auto facades = site_->facades();
      sender.take_step(facades.empty() || !random.one_in(8) ? nullptr : facades[random.below(facades.size())]);
      if (crashes_left > 0 && sender.next_line() + batch_lines > crash_line && steps_to_crash-- == 0) {
        site_->restart();
        --crashes_left;
        crash_line = random.below(lines);
        steps_to_crash = random.below(steps_to_crash_max);
      }
      external_world_.take_step([this] { return site_->facades(); });
      site_->take_step(some_time());
    }
    for (auto* const shard : site_->running_shards())
      for (const auto& r : read_journal(*shard->disk(), shard->system()))
        if (!r.events.empty() && r.version == r.events.size())
          simulated_clients_.add_known_aggregate(system_.contexts[r.subject.context].resource->collection, r.subject.id);
  }

  void run_workload(fault_driver& fault_driver) {
    const auto stretch = plan_.stretch * (plan_.is_on_cluster() || plan_.splits ? shards_ : 1);  // each shard takes steps
    for (std::uint64_t step = 0; step < steps * stretch; ++step) {
      if (step % stretch == 0 && fault_driver.fire_fault(step / stretch) == fault_kind::restore) {
        simulated_clients_.forget_responses();
        external_world_.on_restore();
      }
      fault_driver.start_contexts();
      if (schedule_.one_in(configuration_.time_one_in)) site_->pass_time(some_time());
      take_step(some_time());
    }
    fault_driver.end();
    simulated_clients_.stop_generating();
    if (workload_.timers_run_for) timers_end_ms_ = site_->now_ms() + workload_.timers_run_for->count();
    run_until_quiescent(fault_driver);
    external_world_.end_faults();
    for (int day = 0; day < external_world_.quiet_days() && out_.found.none(); ++day) pass_quiet_day(fault_driver);
    if (out_.found.none()) {  // the checks must also hold after a recovery
      site_->restart();
      run_until_quiescent(fault_driver);
    }
    run_final_checks();
  }

  void pass_quiet_day(fault_driver& fault_driver) {
    external_world_.begin_quiet_day();
    run_until_quiescent(fault_driver);
    site_->pass_time(std::chrono::days(1));
    if (timers_end_ms_) *timers_end_ms_ += milliseconds(std::chrono::days(1)).count();
    for (std::uint64_t step = 0; step < steps_of_schedules; ++step) take_step(some_time());
    run_until_quiescent(fault_driver);
    if (!out_.found.none()) return;
    auto now = state_of(*site_->running_shards().front(), site_->facade());
    now.shards = site_->running_shards();
    external_world_.end_quiet_day(data_at_end(now));
  }

  std::unique_ptr<site> make_site() {
    site_plan p;
    p.declare = [this] {
      auto system = declare(workload_, plan_);
      if (plan_.broken) break_rules(system, *plan_.broken);
      if (plan_.broken == canary::call_before_commit) external_world_.send_when_recorded(system);
      return system;
    };
    p.actors = configuration_.node;
    p.actors.run_rule = [this](const actors::rule_call& call) {
      return leaks_ ? leaks_->run_rule(call) : stale_reads_ ? stale_reads_->run_rule(call) : decisions_.run_rule(call);
    };
    if (plan_.broken == canary::read_old_state) stale_reads_.emplace(decisions_);
    if (plan_.broken && leaks_intents(*plan_.broken)) leaks_.emplace(*plan_.broken, system_, decisions_);
    p.costly_event = workload_.costly_event;
    p.broken = plan_.broken;
    p.disk_seed = seed_of(plan_.seed, stream::disk);
    p.transport_seed = seed_of(plan_.seed, stream::transport);
    p.commit_one_in = configuration_.commit_one_in;
    p.transport_of = [this](testing::virtual_node& node, shard_id shard) { return external_world_.transport_of(node, shard); };
    p.webhooks = testing::webhook_dependencies_of(configuration_.node.system, external_world_.secrets());
    if (workload_.uses_tokens) p.server.tokens = required_tokens();
    if (external_world_.has_services()) p.clock_error_max = clock_error_max;
    if (plan_.splits) shards_ = total_shards(p.declare(), plan_.shards);
    if (plan_.is_on_cluster()) return make_cluster(p, plan_.nodes, shards_, schedule_, out_.found);
    return make_one_node(p, plan_.on_files, shards_, schedule_, out_.found);
  }

  /// If everything is idle, time advances by `pause`.
  void take_step(milliseconds pause) {
    ++out_.steps;
    simulated_clients_.time_out_requests(site_->now_ms());
    if (schedule_.one_in(configuration_.ask_one_in)) simulated_clients_.ask(site_->facades(), site_->now_ms());
    if (leaks_) leaks_->show_in(simulated_clients_.exchanges());
    if (schedule_.one_in(configuration_.receive_one_in)) simulated_clients_.receive_response(site_->now_ms());
    external_world_.take_step([this] { return site_->facades(); });
    site_->take_step(std::clamp(external_world_.until_next().value_or(pause), milliseconds(1), pause));
  }
  milliseconds some_time() { return milliseconds(1 + schedule_.below(5)); }

  bool has_pending_requests() const {
    const auto is_open = [](const exchange_ptr& x) { return !x->cut && x->answers == 0; };  // even if the client has given up
    return !simulated_clients_.content() || external_world_.waits_for_a_node() ||
           (plan_.splits && std::ranges::any_of(simulated_clients_.exchanges(), is_open));
  }
  std::string why_not_converged() {
    auto lacks = has_pending_requests() ? "a client is still waiting" : site_->why_not_converged();
    return lacks.empty() && external_world_.until_next() ? "an external service still has a scheduled action" : lacks;
  }
  // After the faults end, the system must become quiescent within a bound of virtual time. Time steps grow while only timers remain.
  void run_until_quiescent(fault_driver& fault_driver) {
    constexpr milliseconds shortest{1}, longest{30000};
    const bool has_calls = external_world_.has_services();
    const milliseconds allowed = has_calls ? 3 * external_world_.key_lifetime() + std::chrono::days(3) : rest_limit;
    auto limit_ms = site_->now_ms() + allowed.count();
    const auto has_time = [&] {
      return site_->now_ms() < std::max(limit_ms, began_ms_ + external_world_.planned_until_ms() + allowed.count());
    };
    const auto steps_limit = out_.steps + rest_steps_max;
    auto lacks = why_not_converged();
    for (auto pause = shortest; !lacks.empty() && site_->does_not_start().empty() && has_time() && out_.steps < steps_limit;
         lacks = why_not_converged()) {
      fault_driver.start_contexts();
      if (const auto left = timers_end_ms_ ? only_time_left() : std::nullopt; left && *left > -timer_delay_max) {
        if (*left > shortest && site_->now_ms() + left->count() > *timers_end_ms_) return;
        if (*left > shortest) site_->pass_time(*left);
        limit_ms = site_->now_ms() + allowed.count();
      }
      if (has_calls) skip_back_off();
      pause = has_pending_requests() || site_->works() ? shortest : std::min(pause * (has_calls ? 4 : 2), longest);
      take_step(pause);
    }
    out_.found.expect(lacks.empty(), "the system does not become idle: ", lacks);
  }
  // Skips ahead to the next retry of a call. A node's periodic work keeps the time steps short, so waiting for a backoff of several hours
  // would exceed the run's limit of steps.
  void skip_back_off() {
    if (has_pending_requests() || site_->works()) return;
    const auto shards = site_->running_shards();
    if (const auto next = until_next_try(shards))
      site_->pass_time(std::max(milliseconds(0),
                                std::min({*next, until_next_timer(shards).value_or(*next), external_world_.until_next().value_or(*next)})));
  }
  /// How long until the next timer or the next action of a service, if nothing else is left to do.
  std::optional<milliseconds> only_time_left() {
    if (has_pending_requests()) return std::nullopt;
    const auto lacks = site_->why_not_converged();
    if (lacks.empty()) return external_world_.until_next();
    if (!lacks.ends_with(timers_wait)) return std::nullopt;
    return std::min(*until_next_timer(site_->running_shards()), external_world_.until_next().value_or(milliseconds::max()));
  }

  void run_final_checks() {
    out_.requests = simulated_clients_.requests().size();
    out_.process_starts = site_->process_starts();
    for (const auto& a : simulated_clients_.requests()) out_.granted += a.granted ? 1 : 0;
    const auto shards = site_->running_shards();
    if (shards.empty()) return;
    if (plan_.tamper) plan_.tamper(*shards.front()->disk());
    auto end = state_of(*shards.front(), site_->facade());
    end.shards = shards;
    end.of_services = external_world_.transcript();
    std::vector<final_state> by_shard;
    for (auto* n : shards) {
      auto& own = by_shard.emplace_back(state_of(*n, n->node()));
      own.journal = read_journal(*n->disk(), n->system());
      for (auto& r : own.journal) r.shard = static_cast<shard_id>(by_shard.size() - 1);
      std::ranges::copy_if(external_world_.sent(), std::back_inserter(own.sent), [&](const auto& s) { return shards[s.shard] == n; });
      end.journal.insert(end.journal.end(), own.journal.begin(), own.journal.end());
    }
    std::ranges::stable_sort(end.journal, {}, &storage::journal_record::sequence);
    if (plan_.show) plan_.show(end);
    out_.records = end.journal.size();
    out_.hash = hash_of(end);
    // A response that waited for other shards may come after its node has died. That is correct if its record is durable.
    for (const auto& x : simulated_clients_.exchanges()) {
      if (shards_ == 1 || !x->granted_after_cut) continue;
      x->granted_after_cut = std::ranges::none_of(end.journal, [&](const storage::journal_record& r) {
        return r.subject.context == x->plan->command.context && std::pair(r.subject.id, r.version) == x->row;
      });
    }
    check_exchanges(simulated_clients_.exchanges(), out_.found);
    if (import_ && !end.is_restored) import_->check(end);
    check_serializable(end, decisions_, out_.found);
    if (!end.is_restored)
      for (const auto check : {check_shown_rows, check_shown_feed}) check(end, simulated_clients_.exchanges(), out_.found);
    if (!check_views_complete(by_shard, out_.found)) return;
    if (shards.size() > 1 && out_.found.none()) {
      std::optional<transport> of_leaders;  // bypasses the nodes, which would wait for the other microservices
      auto& api = plan_.splits ? of_leaders.emplace(site_->facade(), shards.front()->clock(), plan_.seed) : *site_->facades().front();
      api.confirms_reads = false;  // all replicas are up to date
      check_same_as_one_shard(by_shard, api, out_.found);
    }
    external_world_.check(data_at_end(end));
    check_system(end, out_.found);
    for (const auto& own : by_shard) check_shard(own, out_.found);
    workload_.check(end, out_.found);
    site_->check(out_.found);
  }
  /// The final state as one node sees it. The member `journal` is left empty.
  final_state state_of(testing::virtual_node& n, const system_facade& facade) const {
    final_state end{n.system(),        configuration_.node.system, facade, *n.disk(), {}, simulated_clients_.requests(),
                    n.sink->delivered, plan_.is_on_cluster()};
    end.rejection_may_be_one_event = workload_.rejection_may_be_one_event;
    if (timers_end_ms_) end.timers_end_ms = n.shared().time.wall().ms;
    end.shards = {&n};
    end.is_restored = external_world_.has_seen_restore();
    return end;
  }
  std::uint64_t hash_of(const final_state& end) const {
    const auto types = end.system.catalog();
    auto hash = XXH3_64bits(simulated_clients_.transcript().data(), simulated_clients_.transcript().size());
    for (const auto& line : end.of_services) hash = XXH3_64bits_withSeed(line.data(), line.size(), hash);
    for (const auto& r : end.journal) {
      const auto body = storage::encode_body(r, types);
      hash = XXH3_64bits_withSeed(body.data(), body.size(), hash ^ r.sequence);
    }
    return hash;
  }

  const workload& workload_;
  const run_plan& plan_;
  shard_id shards_ = plan_.shards;  // the total over all microservices
  run_result out_;
  const run_configuration configuration_;
  const system_declaration system_;
  decision_log decisions_;
  std::optional<leaking_intents> leaks_;    // set only for the canaries that leak intents
  std::optional<stale_reads> stale_reads_;  // set only for the canary read_old_state
  rng schedule_;
  simulated_clients simulated_clients_;
  std::optional<simulated_import> import_;
  std::int64_t began_ms_ = 0;                  // by the site's clock
  std::optional<std::int64_t> timers_end_ms_;  // by the site's clock
  std::unique_ptr<site> site_;                 // declared after the clients, whose requests it may still hold
  external_world external_world_;              // declared after the site, whose clock a fake's constructor may read
};

}  // namespace

fault_list faults_of(std::uint64_t seed, place where) {
  rng random(seed_of(seed, stream::faults));
  return draw_faults(random, steps, where);
}

fault_list with_skips_to_timers(fault_list faults, std::uint64_t seed) {
  rng random(seed_of(seed, stream::skips));
  for (auto n = random.below(4); n > 0; --n) faults.push_back({fault_kind::skip_to_timer, random.below(steps), random.below(100)});
  std::ranges::stable_sort(faults, {}, &fault::step);
  return faults;
}

fault_list with_service_faults(fault_list faults, std::uint64_t seed) {
  constexpr std::uint64_t pick_max = 10000;
  rng random(seed_of(seed, stream::lies));
  for (const auto kind : all_fault_kinds())
    if (is_service_message_fault(kind) && random.one_in(2)) faults.push_back({kind, random.below(steps / 3), random.below(pick_max)});
  for (auto n = random.below(3); n > 0; --n) faults.push_back({fault_kind::service_outage, random.below(steps), random.below(pick_max)});
  std::ranges::stable_sort(faults, {}, &fault::step);
  return faults;
}

fault_list with_restore(fault_list faults, std::uint64_t seed) {
  rng random(seed_of(seed, stream::restore));
  if (random.one_in(2)) faults.push_back({fault_kind::restore, steps - 1 - random.below(steps / 3), random.below(10000)});
  std::ranges::stable_sort(faults, {}, &fault::step);
  return faults;
}

// A run on a faulty disk takes longer, so only one seed in seven uses it. Seven has no factor in common
// with the number of Crema's own systems, so every system gets such runs.
place place_of_seed(std::uint64_t seed, std::size_t nodes) {
  constexpr std::uint64_t on_files_one_in = 7;
  return nodes > 1 ? place::on_cluster : seed % on_files_one_in == 0 ? place::on_files : place::in_memory;
}

void remove_placements(system_declaration& system) {
  for (auto& c : system.contexts)
    if (!c.parent) std::tie(c.placement_hash, c.placement_field) = std::pair(nullptr, std::nullopt);
  for (auto& v : system.views)
    if (v.placement && (v.placement->kind == placement_kind::placed_by || v.placement->kind == placement_kind::colocated_with))
      v.placement.reset();
}

// Half of the seeds give each context a microservice of its own.
void split_at_random(system_declaration& system, std::uint64_t seed) {
  rng random(seed);
  std::vector<std::string> groups;
  const bool may_share = random.one_in(2);
  for (const auto& c : system.contexts) {
    if (c.service) continue;
    if (may_share && groups.size() >= 2 && !random.one_in(3))
      groups[random.below(groups.size())] += "+" + c.name;
    else
      groups.push_back(c.name);
  }
  if (groups.size() > 1) split_into_microservices(system, {groups});
}

run_result run(const workload& s, const run_plan& plan) { return seeded_run(s, plan).execute(); }

}  // namespace crema::sim
