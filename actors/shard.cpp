#include "actors/shard.hpp"

#include <algorithm>
#include <array>
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/logger.hpp>
#include <caf/scheduler/abstract_coordinator.hpp>
#include <caf/send.hpp>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "actors/background/faulty_transport.hpp"
#include "actors/background/invariant_checker.hpp"
#include "actors/execution/actor_scheduler.hpp"
#include "actors/execution/guarded_clock.hpp"
#include "actors/intake/line_intake.hpp"
#include "actors/messaging/arrivals.hpp"
#include "actors/messaging/outbox_inquiry.hpp"
#include "actors/operations/shard_operator.hpp"
#include "actors/reference/reference_message.hpp"
#include "actors/reports/reports.hpp"
#include "actors/supervision/pass_to.hpp"
#include "actors/supervision/recovery_port.hpp"
#include "actors/supervision/root_supervisor.hpp"
#include "actors/supervision/services.hpp"
#include "actors/transactions/remote/ask_message.hpp"
#include "actors/view_copier.hpp"
#include "core/base/process/watchdog.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/text/text.hpp"
#include "core/reports/health_report.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/layout/layout.hpp"
#include "storage/tables/format.hpp"
#include "storage/tables/projection.hpp"
#include "storage/tables/restore_marks.hpp"
#include "storage/tables/view_progress.hpp"

namespace crema::actors {

using nlohmann::json;

namespace {

class journal_subscription final : public subscription {
 public:
  journal_subscription(journal& log, std::shared_ptr<std::atomic<bool>> alive, std::function<void()> wake)
      : log_(log),
        alive_(std::move(alive)),
        id_(log.add_listener([respond_with = std::move(wake)](const committed_batch_ptr&) { respond_with(); })) {}
  ~journal_subscription() override {
    if (*alive_) log_.remove_listener(id_);
  }

 private:
  journal& log_;
  std::shared_ptr<std::atomic<bool>> alive_;
  int id_;
};

// Returns a token generator for tests. Tests restart a node with the same seed, so the journal's position and the time are mixed in to get
// new tokens.
std::function<std::string()> seeded_tokens(const runtime_settings& s, std::uint64_t sequence, timestamp now) {
  auto seed = s.seed;
  for (const auto part : {sequence, static_cast<std::uint64_t>(now.ms), std::uint64_t{s.place.shard}})
    seed = random_source(seed).next() ^ part;
  return [from = std::make_shared<random_source>(random_source(seed).next())] {
    const auto first = storage::number_key(from->next());
    return to_hex(first) + to_hex(storage::number_key(from->next()));
  };
}

storage::commit_fault commit_fault_of(const fired_fault& s) {
  storage::commit_fault a;
  switch (s.kind) {
    case fault_kind::slow: a.delay = milliseconds(s.delay_ms); break;
    case fault_kind::full: a.failure = storage::storage_errc::full; break;
    case fault_kind::torn: a.torn = true; break;
    default: a.failure = storage::storage_errc::io;
  }
  return a;
}

}  // namespace

shard::shard(shard_environment given, runtime_settings settings)
    : given_(std::move(given)),
      owned_settings_(std::make_unique<runtime_settings>(std::move(settings))),
      queries_(*given_.system, *given_.store, settings_),
      config_(std::make_unique<caf::actor_system_config>()),
      root_(std::make_unique<caf::actor>()),
      backups_(*given_.store) {
  if (given_.manual_scheduler) {
    config_->set("scheduler.policy", caf::atom("testing"));
    return;
  }
  if (!given_.threads) given_.threads = std::make_shared<actor_threads>(*given_.system, settings_.threads);
  actor_scheduler::configure(*config_, *given_.threads);
}

shard::~shard() {
  stop();
  if (!given_.manual_scheduler && process::watchdog::lost_threads() > 0)
    // Leak the settings on purpose: a hung handler that the watchdog has abandoned may still be running, and may read them.
    std::ignore = owned_settings_.release();
}

void shard::start() {
  if (settings_.faults_enabled) prepare_faults();
  guarded_ = std::make_unique<guarded_clock>(*given_.time, settings_.clock_jump_min, settings_.clock_settle);
  given_.time = guarded_.get();
  storage::prepare(*given_.store, *given_.system, settings_.partitions, random_source(settings_.seed).next(), settings_.place);
  storage::check_fixed_settings(*given_.store->read(), *given_.system);
  storage::store_fixed_settings(*given_.store, given_.system->formats.settings);
  storage::begin_serving(*given_.store, *given_.system, settings_.system, given_.time->wall());
  journal_ = std::make_unique<journal>(*given_.store, *given_.system, settings_, *given_.time, *given_.metrics);
  const auto give_up = [this](const std::string& why) {
    if (given_.on_failure) given_.on_failure(why);
  };
  if (!settings_.random_token) settings_.random_token = seeded_tokens(settings_, journal_->durable(), given_.time->wall());
  journal_->on_failure(give_up);
  journal_->set_leadership_check(given_.confirm_leadership);
  actors_ = std::make_unique<caf::actor_system>(*config_);
  shared_ = std::make_unique<services>(*given_.system, settings_, *given_.time, *given_.store, *journal_, *given_.metrics, *given_.traces,
                                       faults_, given_.shard_map);
  requests_ = std::make_unique<request_intake>(*shared_, answers_, [this] { return runs(); });
  lines_ = std::make_unique<line_intake>(*shared_, *requests_);
  letters_ = std::make_unique<dead_letter_resolver>(*shared_, *requests_);
  shared_->sink = given_.sink;
  shared_->busy_slots = given_.busy_slots;
  shared_->transport = given_.transport;
  if (given_.transport && settings_.faults_enabled)
    shared_->transport = with_faults(given_.transport, {*given_.time, faults_, shared_->spans, shared_->directory, answers_});
  if (settings_.place.shards > 1) connect_partners(give_up);
  shared_->references =
      std::make_shared<reference_data>(*given_.system, settings_, *given_.time, *given_.store, shared_->directory.reference_copier);
  shared_->dispatcher.count_stored();
  shared_->transactions.recover();
  journal_->add_listener([&s = *shared_](const committed_batch_ptr& b) {
    s.dispatcher.count_consumed(*b);
    if (s.requests.queued > 0) send_to(s.directory.admission.get(), requests_answered{});
  });
  if (!given_.name.empty()) {
    append_request note{.deferrable = true};
    note.derived.meta.emplace_back(storage::leader_key(journal_->durable()), given_.name);
    journal_->append(std::move(note));
  }
  if (!given_.manual_scheduler) journal_->start(*given_.threads);
  if (given_.copy)
    copier_ = std::make_unique<view_copier>(*given_.system, *given_.store, shared_->timeline, *given_.copy, *given_.metrics, shared_->time,
                                            given_.shard_map, shared_->global_views);
  shared_->unpurged_copy = std::bind_front(&shard::unpurged_copy, this);
  leader_period_ =
      given_.traces->begin_period(static_cast<std::uint16_t>(settings_.place.shard), shared_->first_sequence, given_.time->steady_us());
  *root_ = spawn_root_supervisor(*actors_, *shared_, give_up);
  // Clear CAF's thread-local pointer, because another thread may stop the node and destroy the actor system.
  caf::logger::set_current_actor_system(nullptr);
  if (shared_->partners) serve_partners();
  metrics_refresh_ = given_.metrics->add_refresh(metrics_sampler(*shared_, *guarded_, [this] { return jobs(); }));
  started_ = true;
  telemetry::log(telemetry::level::info, "the node recovered",
                 {{"system", given_.system->name}, {"next_offset", std::to_string(journal_->durable())}});
}

void shard::connect_partners(std::function<void(const std::string&)> give_up) {
  assert_that(given_.recovery != nullptr, "a system with several shards has a protocol of recovery");
  shared_->recovery = given_.recovery;
  const auto greet = [this](shard_id partner, std::chrono::milliseconds delay) {
    send_to(shared_->directory.recovery.get(), greet_partner{partner, delay});
  };
  auto& partners = shared_->partners.emplace(*shared_, shared_->contexts,
                                             partner_shards::ports{*given_.requests, std::move(give_up), greet, given_.on_confirmed});
  journal_->set_commit_hook(std::bind_front(&partner_shards::add_to, &partners));
  if (const auto end = journal_->durable(); end > 1) journal_->advance_to(end + journal_gap::uncommitted_max);
}

void shard::serve_partners() {
  auto& network = shared_->partners->network();
  auto& actors = shared_->directory;
  pass_to<to_ask_server>(actors.ask_server, network);
  pass_to<to_ask_client>(actors.ask_client, network);
  pass_to<ask_server_probe>(actors.ask_server, network);
  pass_to<journal_request>(actors.journal_server, network);
  pass_to<amounts_notice>(actors.invariant_checker, network);
  pass_to<outbox_inquiry>(actors.arrivals, network);
  pass_to<reference_message>(actors.reference_copier, network);
  pass_to<erasure_copy>(actors.housekeeper, network);
  shared_->recovery->route_messages(network, actors.recovery);
  network.handle<event_notice>([this, &actors](shard_id from, const event_notice& notice) {
    for (const auto& view : system().views)
      if (reader_of_view(view.resource.id.id) == notice.reader)
        send_to(actors.global_projector(view.index).get(), incoming<event_notice>{from, notice});
  });
  network.handle<message_batch>([this, &actors](shard_id from, const message_batch& batch, responder<batch_receipt> respond) {
    // Ignore messages for a context that only a newer version of the program declares. The sending shard keeps them, and sends them again.
    if (std::ranges::count(shared_->types.contexts, batch.context) == 0) return;
    send_to(actors.arrivals.get(), incoming_batch{from, batch, std::move(respond)});
  });
}

bool shard::end_transactions(bool aborts) {
  if (!runs() || !shared_->partners) return true;
  if (has_sent_aborts_) return *has_sent_aborts_;
  const auto waiting = shared_->transactions.with([aborts](kernel::protocol& shard) {
    if (aborts) shard.coordinator.abort_distributed();
    return shard.coordinator.wind_down();
  });
  const auto& network = shared_->partners->network();
  for (shard_id other = 0; other < settings_.place.shards; ++other)
    if ((waiting >> other & 1U) != 0 && !network.is_down(other) && !network.is_restarting(other)) return false;
  has_sent_aborts_ = std::make_shared<std::atomic<bool>>(false);
  send_to(shared_->directory.ask_client.get(), flush_notices{has_sent_aborts_});
  return false;
}

void shard::stop() {
  *alive_ = false;
  if (!started_ || stopped_.exchange(true)) return;
  given_.metrics->remove_refresh(metrics_refresh_);
  if (copier_) copier_->stop();
  backups_.end();
  answers_.close();
  if (shared_->partners) shared_->partners->network().stop_handling();
  // The journal first commits its queue and runs the callbacks. Then appends are rejected, and the actors terminate.
  shared_->closing = true;
  if (!given_.manual_scheduler) {
    for (auto* const pool : {&given_.threads->workers, &given_.threads->housekeeper}) pool->prepare_to_stop(actors_.get());
    faults_.clear();  // injected faults may be blocking threads
  }
  if (!given_.manual_scheduler) journal_->stop();  // in virtual time, unwritten steps are discarded
  // Close the network only now, after the last commit has sent its acknowledgments and transaction votes to the other shards.
  if (shared_->partners) shared_->partners->network().close();
  if (*root_) caf::anon_send_exit(*root_, caf::exit_reason::kill);
  *root_ = nullptr;
  shared_->directory.clear();
  if (given_.manual_scheduler) given_.manual_scheduler(*actors_);
  await_all_actors(*actors_);
  // Clear again: actors may have registered while terminating, and no handle may outlive the actor system.
  shared_->directory.clear();
  shared_->references->take_requests();  // the queued sync requests also contain actor handles
  shared_->transactions.clear();
  actors_.reset();
  journal_->drop_queue();
  given_.traces->end_period(leader_period_, journal_->durable(), given_.time->steady_us());
  if (given_.install_commit_hook) given_.install_commit_hook({});
}

void shard::hurry_view(view_goal goal, milliseconds time_limit, const freshness_handler& done) {
  const auto inside = answers_.enter();
  if (!inside || !runs()) return;  // the next leader gets the request again
  const auto& view = system().views[goal.view];
  const bool spans_shards = storage::spans_shards(view, settings_.place);
  const auto now = given_.store->read();
  if (auto why = queries_.derived().rejection_for(*now, view.resource.id)) return done(std::move(*why));
  if (goal.ends.empty()) goal.ends = {storage::next_sequence(*now)};
  if (const auto fresh = storage::view_progress::read(*now, view, settings_.place, shared_->types).freshness_for(goal)) return done(*fresh);
  if (const auto& status = shared_->contexts[view.context]; status.stopped) {
    // The projector may have passed records that changed no row, without storing its position.
    const auto reached =
        spans_shards ? shared_->global_views[view.index].get() : global_view_status{{status.committed_view_positions[view.index]}};
    if (reached.behind == 0 && storage::journal_follower::has_reached(reached.positions, goal.ends)) return done(view_freshness::current);
    return done(storage::view_is_behind(view, "its context '" + system().contexts[view.context].name + "' is stopped"));
  }
  shared_->view_readers.add(std::move(goal), given_.time->steady_ms() + time_limit.count(), done);
  shared_->view_readers.review();  // the projector may have written since the snapshot was taken
  auto& projector = spans_shards ? shared_->directory.global_projector(view.index) : shared_->directory.projector(view.context);
  send_to(projector.get(), reader_waits{});
}

bool shard::runs() const noexcept { return started_ && !stopped_ && !journal_->failed(); }

bool shard::is_confirmed() const noexcept { return runs() && requests_->is_confirmed(); }

bool shard::is_recovering() const noexcept { return runs() && shared_->partners && shared_->partners->is_recovering(); }

bool shard::ready() const noexcept {
  if (!is_confirmed() || !given_.store->has_capacity()) return false;
  if (recovered_) return true;
  for (const auto& c : system().contexts) {
    const auto& status = shared_->contexts[c.index];
    if (!status.stopped && (!status.running || status.partitions_closed > 0)) return false;
  }
  recovered_ = true;
  return true;
}

bool shard::live() const noexcept { return started_ && !journal_->failed() && !faults_.zombie(given_.time->steady_ms()); }

void shard::ask(command_request request, response_handler on_answer) {
  if (!started_) return on_answer({rejection::stopped("The node is starting."), {}, false});
  requests_->execute(std::move(request), std::move(on_answer));
}

void shard::import_lines(line_run run, run_handler done) { lines_->add(std::move(run), std::move(done)); }

void shard::find_imported(line_range lines, checksums_handler done) { lines_->find_imported(lines, std::move(done)); }

void shard::perform(operations::any_call call) {
  actors::perform({*shared_, *requests_, answers_, queries_, *letters_, dead_letter_counts_, *root_, actors_.get(), copier_.get(),
                   given_.node_fault_counts.get(), given_.install_commit_hook != nullptr},
                  call);
}

// Makes the journal skip the sequences below `sequence`, and promises to `done` that these sequences stay unused. A small gap normally
// needs no commit, because each new leader skips journal_gap::uncommitted_max sequences anyway. An empty journal is the exception: a new
// leader must be able to give the first record the sequence 1. So if the journal is empty, the promise is made only with a commit.
void shard::advance_to(std::uint64_t sequence, std::function<void(journal_gap)> done) {
  const auto running = answers_.enter();
  if (!running || !runs()) return;
  journal_->advance_to(sequence);
  if (!shared_->partners->serves()) return;
  if (const auto end = journal_->next_sequence(); sequence > end + (done && end == 1 ? 0 : journal_gap::uncommitted_max))
    if (!journal_->append({.record = shared_->records.new_record({}), .deferrable = true})) return;
  const journal_gap gap{journal_->next_sequence(), sequence};
  if (done) journal_->when_durable(gap.first - 1, std::bind_front(std::move(done), gap));
}

std::unique_ptr<subscription> shard::subscribe(std::function<void()> wake) {
  return std::make_unique<journal_subscription>(*journal_, alive_, std::move(wake));
}

std::string_view shard::timeline() const noexcept { return shared_ ? std::string_view(shared_->timeline) : std::string_view(); }

health_report shard::health() const {
  auto report = shard_health(*shared_, *guarded_, ready() || recovered_, dead_letter_counts_);
  if (!copier_) return report;
  report.add_job(copier_->job(), shared_->time.wall());
  report.set(copier_->health());
  return report;
}

std::vector<telemetry::background_job> shard::jobs() const {
  std::vector<telemetry::background_job> all;
  for (auto& of_shard : background_jobs_report(*shared_)) all.push_back(std::move(of_shard.job));
  if (copier_) all.push_back(copier_->job());
  return all;
}

json shard::cluster_status() const { return nullptr; }

json shard::traces(std::string_view trace_id) const { return recent_spans(*given_.traces, trace_id); }

std::string shard::unpurged_copy(std::uint64_t purge) const {
  if (const auto name = given_.unpurged_node ? given_.unpurged_node(purge) : ""; !name.empty()) return "node " + name;
  return copier_ && copier_->purged() < purge ? "the SQL copy" : "";
}

// Sets up the injected faults whose targets are not actors: the disk, the clock and the process.
void shard::prepare_faults() {
  std::array<telemetry::counter, fault_kind_count> counters;
  for (std::size_t k = 0; k < fault_kind_count; ++k)
    counters[k] = given_.metrics->make_counter("crema_faults_fired_total", "Times that injected faults fired",
                                               {{"kind", std::string(name_of(static_cast<fault_kind>(k)))}});
  faults_.on_fired([this, counters](const fault& f, bool should_log) {
    counters[static_cast<std::size_t>(f.asked.kind)].add();
    if (should_log)
      telemetry::log(telemetry::level::warn, "an injected fault fired",
                     {{"fault", std::to_string(f.id)},
                      {"kind", std::string(name_of(f.asked.kind))},
                      {"target", f.asked.target},
                      {"fired", std::to_string(f.fired)}});
    if (f.asked.kind == fault_kind::kill && given_.kill_process) given_.kill_process();
  });
  const auto* real = given_.time;
  if (given_.install_commit_hook)
    given_.install_commit_hook([this, real] {
      const auto hit = faults_.at_commit(real->steady_ms());
      return hit ? commit_fault_of(*hit) : storage::commit_fault{};
    });
  jumping_ = std::make_unique<jumping_clock>(*real, faults_);
  given_.time = jumping_.get();
}

}  // namespace crema::actors
