#include "testkit/sim/simulation.hpp"

#include <xxhash.h>

#include <algorithm>

#include "config/text_formats.hpp"
#include "storage/journal/stored_journal.hpp"
#include "testkit/sim/checks.hpp"
#include "testkit/sim/people.hpp"
#include "testkit/sim/sites/node_steps.hpp"
#include "testkit/sim/sites/site.hpp"
#include "testkit/sim/trouble.hpp"

namespace crema::sim {

using std::chrono::milliseconds;
using testing::chance;

namespace {

constexpr std::uint64_t steps = 1500;               // of the schedule, while people have wishes
constexpr milliseconds rest_limit{20 * 60 * 1000};  // of virtual time, without what is skipped for a timer
constexpr std::chrono::hours timer_delay_max{6};    // a timer moves with the wall clock, and all jumps of a run are less than this
constexpr std::uint64_t rest_steps_max = 500000;    // who does not come to rest may also stand still in time

// Streams of chance that do not disturb one another: a fault more or less leaves the people's wishes as they were.
enum class stream : std::uint64_t { composition = 1, faults, people, schedule, disk, transport, skips };
std::uint64_t seed_of(std::uint64_t seed, stream s) { return seed * 0x9E3779B97F4A7C15ULL + static_cast<std::uint64_t>(s); }

// How a run is furnished: some seeds have tiny limits, some write one record a commit, some put everybody to sleep.
struct furniture {
  actors::runtime_settings node;
  std::uint64_t ask_one_in = 1, commit_one_in = 1, time_one_in = 1, hear_one_in = 1;
};

furniture furnish(const story& s, std::uint64_t seed, const fault_list& faults) {
  chance random(seed_of(seed, stream::composition));
  furniture f;
  auto& n = f.node;
  n.seed = seed;
  n.faults_enabled = std::any_of(faults.begin(), faults.end(), [](const auto& one) { return !board_name_of(one.kind).empty(); });
  n.poison_attempts = 100;  // a message that is given up is a finding
  n.partitions = static_cast<std::uint16_t>(1U << random.below(3));
  n.batch_items_max = random.one_in(3) ? 1 : 4096;
  n.idle = milliseconds(random.one_in(2) ? 20 : 30000);
  n.awake_max = random.one_in(3) ? 4 : 10000;
  n.cached_max = seed % 2 == 0 ? 8 : n.cached_max;
  n.mailbox_max = random.one_in(4) ? 2 : 10000;
  n.restart_intensity = random.one_in(5) ? 10 : 1000;
  n.backoff_max = milliseconds(50);
  n.ask_time_limit = milliseconds(random.one_in(3) ? 30 : 2000);
  n.notify_concurrent_max = random.one_in(2) ? 1 : 64;
  n.notify_retry_max = milliseconds(500);
  const auto system = s.declare();
  for (const auto& setting : system.settings) n.system[setting.name] = setting.default_value;
  s.furnish(n.system, random);
  n.currency = s.currency;
  // Time that is skipped for a timer also passes for a client that will ask again, and for a notification that will be tried again.
  if (s.timers_run_for) n.idempotency_ttl = n.notify_age_max = std::chrono::years(100);
  n.local_time_in = [](timestamp t, const std::string& zone) { return config::local_time_in(zone)(t); };
  for (const auto& c : system.contexts) {
    auto& own = n.contexts[c.name];
    if (random.one_in(4)) own.slow_max = milliseconds(random.between(1, 20));
    if (!random.one_in(4)) continue;
    own.bulkhead.concurrent_max = static_cast<std::uint32_t>(random.between(1, 3));
    own.bulkhead.queued_max = static_cast<std::uint32_t>(random.between(0, 3));
    own.bulkhead.call_timeout = milliseconds(random.between(5, 200));
    own.bulkhead.open_time = milliseconds(random.between(5, 500));
  }
  f.ask_one_in = 4 + random.below(30);
  f.commit_one_in = 2 + random.below(30);
  f.time_one_in = 4 + random.below(60);
  f.hear_one_in = 1 + random.below(10);
  return f;
}

class seeded_run {
 public:
  seeded_run(const story& s, const run_plan& plan)
      : story_(s),
        plan_(plan),
        furniture_(furnish(s, plan.seed, plan.faults)),
        system_(s.declare()),
        schedule_(seed_of(plan.seed, stream::schedule)),
        people_(s, system_, seed_of(plan.seed, stream::people), !plan.faults.empty(), out_.found) {}

  // Who reads is told what is damaged, but in no run is anything that somebody reads.
  run_result go() {
    try {
      site_ = make_site();
      trouble trouble(plan_.faults, *site_);
      live(trouble);
      out_.struck = trouble.struck();
    } catch (const storage::storage_error& e) { out_.found.add("what is there cannot be read: ", e.what()); }
    return std::move(out_);
  }

 private:
  void live(trouble& trouble) {
    for (std::uint64_t step = 0; step < steps; ++step) {
      trouble.strike(step);
      trouble.start_contexts();
      if (schedule_.one_in(furniture_.time_one_in)) site_->pass_time(some_time());
      take_step(some_time());
    }
    trouble.end();
    people_.wish_nothing_more();
    if (story_.timers_run_for) timers_end_ms_ = site_->now_ms() + story_.timers_run_for->count();
    come_to_rest(trouble);
    if (out_.found.none()) {  // still all true after a recovery
      site_->restart();
      come_to_rest(trouble);
    }
    look();
  }

  std::unique_ptr<site> make_site() {
    site_plan p;
    p.declare = [this] {
      auto system = story_.declare();
      if (plan_.broken) break_rules(system, *plan_.broken);
      return system;
    };
    p.actors = furniture_.node;
    p.broken = plan_.broken;
    p.disk_seed = seed_of(plan_.seed, stream::disk);
    p.transport_seed = seed_of(plan_.seed, stream::transport);
    p.commit_one_in = furniture_.commit_one_in;
    if (plan_.nodes > 1) return make_cluster(p, plan_.nodes, schedule_, out_.found);
    return make_one_node(p, plan_.on_files, schedule_, out_.found);
  }

  /// `pause` is what passes where nobody has anything to do.
  void take_step(milliseconds pause) {
    ++out_.steps;
    people_.lose_patience(site_->now_ms());
    if (schedule_.one_in(furniture_.ask_one_in)) people_.ask(site_->doors(), site_->now_ms());
    if (schedule_.one_in(furniture_.hear_one_in)) people_.hear(site_->now_ms());
    site_->take_step(pause);
  }
  milliseconds some_time() { return milliseconds(1 + schedule_.below(5)); }

  std::string rest_lacks() { return people_.content() ? site_->rest_lacks() : "somebody still waits"; }
  // Faults have ceased: within a bound of virtual time nothing is left to do. Pauses grow while there are only timers to wait for.
  void come_to_rest(trouble& trouble) {
    constexpr milliseconds shortest{1}, longest{30000};
    auto limit_ms = site_->now_ms() + rest_limit.count();
    const auto steps_limit = out_.steps + rest_steps_max;
    auto lacks = rest_lacks();
    for (auto pause = shortest; !lacks.empty() && site_->does_not_start().empty() && site_->now_ms() < limit_ms && out_.steps < steps_limit;
         lacks = rest_lacks()) {
      trouble.start_contexts();
      if (const auto left = timers_end_ms_ ? only_timer_left() : std::nullopt; left && *left > -timer_delay_max) {
        if (*left > shortest && site_->now_ms() + left->count() > *timers_end_ms_) return;
        if (*left > shortest) site_->pass_time(*left);
        limit_ms = site_->now_ms() + rest_limit.count();
      }
      pause = !people_.content() || site_->works() ? shortest : std::min(pause * 2, longest);
      take_step(pause);
    }
    out_.found.expect(lacks.empty(), "it does not come to rest: ", lacks);
  }
  /// How long until the next timer, if nothing else is left to do.
  std::optional<milliseconds> only_timer_left() {
    return rest_lacks().ends_with(timers_wait) ? until_next_timer(*site_->acting()) : std::nullopt;
  }

  void look() {
    out_.requests = people_.requests().size();
    out_.lives = site_->lives();
    for (const auto& a : people_.requests()) out_.granted += a.granted ? 1 : 0;
    auto* const node = site_->acting();
    if (node == nullptr) return;
    if (plan_.tamper) plan_.tamper(*node->disk());
    final_state end{node->system(),     furniture_.node.system, node->node(),   *node->disk(), read_journal(*node->disk(), node->system()),
                    people_.requests(), node->sink->delivered,  plan_.nodes > 1};
    end.refusal_may_be_one_event = story_.refusal_may_be_one_event;
    if (timers_end_ms_) end.timers_end_ms = node->clock().wall().ms;
    end.node = node;
    if (plan_.show) plan_.show(end);
    out_.records = end.journal.size();
    out_.hash = hash_of(end);
    check_exchanges(people_.exchanges(), out_.found);
    check_everything(end, out_.found);
    story_.check(end, out_.found);
    site_->check(out_.found);
  }
  std::uint64_t hash_of(const final_state& end) const {
    const auto types = end.system.catalog();
    auto hash = XXH3_64bits(people_.transcript().data(), people_.transcript().size());
    for (const auto& r : end.journal) {
      const auto body = storage::encode_body(r, types);
      hash = XXH3_64bits_withSeed(body.data(), body.size(), hash ^ r.sequence);
    }
    return hash;
  }

  const story& story_;
  const run_plan& plan_;
  run_result out_;
  const furniture furniture_;
  const system_declaration system_;
  chance schedule_;
  people people_;
  std::optional<std::int64_t> timers_end_ms_;  // by the site's clock
  std::unique_ptr<site> site_;                 // last: requests that it still has are the people's
};

}  // namespace

fault_list faults_of(std::uint64_t seed, place where) {
  chance random(seed_of(seed, stream::faults));
  return draw_faults(random, steps, where);
}

fault_list with_skips_to_timers(fault_list faults, std::uint64_t seed) {
  chance random(seed_of(seed, stream::skips));
  for (auto n = random.below(4); n > 0; --n) faults.push_back({fault_kind::skip_to_timer, random.below(steps), random.below(100)});
  std::ranges::stable_sort(faults, {}, &fault::step);
  return faults;
}

// Files take twice as long. Seven has no factor in common with the number of Crema's own systems, so each gets its share.
place place_of_seed(std::uint64_t seed, std::size_t nodes) {
  constexpr std::uint64_t on_files_one_in = 7;
  return nodes > 1 ? place::on_cluster : seed % on_files_one_in == 0 ? place::on_files : place::in_memory;
}

run_result run(const story& s, const run_plan& plan) { return seeded_run(s, plan).go(); }

}  // namespace crema::sim
