#include "actors/shard.hpp"

#include <algorithm>
#include <array>
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/logger.hpp>
#include <caf/scheduler/abstract_coordinator.hpp>
#include <caf/send.hpp>
#include <map>
#include <nlohmann/json.hpp>
#include <stdexcept>
#include <utility>
#include <vector>

#include <crema/text.hpp>
#include "actors/background/faulty_transport.hpp"
#include "actors/background/invariant_checker.hpp"
#include "actors/background/scheduler.hpp"
#include "actors/backlog_operation.hpp"
#include "actors/calls/call_dispatcher.hpp"
#include "actors/calls/pause.hpp"
#include "actors/execution/actor_scheduler.hpp"
#include "actors/execution/guarded_clock.hpp"
#include "actors/messaging/arrivals.hpp"
#include "actors/messaging/outbox_inquiry.hpp"
#include "actors/pending_operation.hpp"
#include "actors/reference/reference_message.hpp"
#include "actors/reports/reports.hpp"
#include "actors/supervision/pass_to.hpp"
#include "actors/supervision/recovery_port.hpp"
#include "actors/supervision/root_supervisor.hpp"
#include "actors/supervision/services.hpp"
#include "actors/transactions/remote/ask_message.hpp"
#include "actors/view_copier.hpp"
#include "core/base/process/step.hpp"
#include "core/base/process/watchdog.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/text/program_name.hpp"
#include "core/base/text/text.hpp"
#include "core/declaration/microservices.hpp"
#include "core/encoding/json.hpp"
#include "core/encoding/reply_codec.hpp"
#include "core/import/line_id.hpp"
#include "core/reports/health_report.hpp"
#include "core/values/nested.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/layout/imported_lines.hpp"
#include "storage/layout/layout.hpp"
#include "storage/tables/format.hpp"
#include "storage/tables/open_items.hpp"
#include "storage/tables/projection.hpp"
#include "storage/tables/view_progress.hpp"

namespace crema::actors {

using nlohmann::json;

namespace {

rejection key_reused() {
  return rejection::invalid("Idempotency-Key", "This Idempotency-Key was used with another request; use a new key for a new request.");
}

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

// The checksum is written as a string, because some JSON parsers cannot represent 64-bit integers.
json import_report(const storage::snapshot& now, std::string_view name) {
  auto blocks = json::array();
  for (const auto& lines : storage::imported_lines::of_import(now, id_of_import(name))) {
    auto& block = blocks.emplace_back(json{{"firstLine", lines.first}, {"imported", to_hex(lines.bits)}});
    if (lines.checksum) block["checksum"] = std::to_string(*lines.checksum);
  }
  return {{"blocks", std::move(blocks)}};
}

rejection not_replayable(const std::string& why) { return rejection::conflict("This dead letter cannot be replayed: " + why); }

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

// The requests in flight, by idempotency key. A duplicate request waits for the response to the first request. A different request with the
// same key also waits, because its rejection depends on the outcome of the first request.
class shard::keys_in_flight {
 public:
  /// Registers the key, and returns true. If the key is already in flight, queues `on_answer` and returns false.
  bool enter(const idempotency_key& key, response_handler& on_answer) {
    const lock_guard lock(mutex_);
    const auto [at, first] = in_flight_.try_emplace(key.key, waiting{key.fingerprint, {}});
    if (first) return true;
    if (at->second.fingerprint == key.fingerprint)
      at->second.also.push_back(std::move(on_answer));
    else
      at->second.also.push_back([respond_with = std::move(on_answer)](const command_response&) {
        respond_with({key_reused(), {}, false});
      });
    return false;
  }

  /// Registers the key, and returns true. If the key is already in flight, returns false and queues nothing.
  bool enter_alone(const idempotency_key& key) {
    const lock_guard lock(mutex_);
    return in_flight_.try_emplace(key.key, waiting{key.fingerprint, {}}).second;
  }

  /// Removes the key, and returns the handlers that were queued for it.
  std::vector<response_handler> leave(const idempotency_key& key) {
    const lock_guard lock(mutex_);
    const auto left = in_flight_.extract(key.key);
    return left ? std::move(left.mapped().also) : std::vector<response_handler>();
  }

  /// Combines the first caller and the callers of its duplicates into one caller, which counts as gone only when none of them is waiting.
  /// So a request is not abandoned if its client has retried on a new connection.
  std::shared_ptr<const caller> callers_of(const idempotency_key& key, std::shared_ptr<const caller> first) {
    return std::make_shared<all_callers>(*this, key, std::move(first));
  }

 private:
  struct all_callers final : caller {
    all_callers(keys_in_flight& k, const idempotency_key& of, std::shared_ptr<const caller> c) : keys(k), key(of), first(std::move(c)) {}
    bool has_disconnected() const override {
      if (!first->has_disconnected()) return false;
      const lock_guard lock(keys.mutex_);
      const auto at = keys.in_flight_.find(key.key);
      return at == keys.in_flight_.end() || at->second.also.empty();
    }
    keys_in_flight& keys;
    const idempotency_key key;
    const std::shared_ptr<const caller> first;
  };
  struct waiting {
    std::uint64_t fingerprint = 0;
    std::vector<response_handler> also;
  };
  mutex mutex_;
  std::map<std::array<std::uint8_t, 16>, waiting> in_flight_ GUARDED_BY(mutex_);
};

namespace {}  // namespace

shard::shard(shard_environment given, runtime_settings settings)
    : given_(std::move(given)),
      owned_settings_(std::make_unique<runtime_settings>(std::move(settings))),
      queries_(*given_.system, *given_.store, settings_),
      config_(std::make_unique<caf::actor_system_config>()),
      root_(std::make_unique<caf::actor>()),
      keys_(std::make_unique<keys_in_flight>()),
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
  imports_ = make_imports();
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

bool shard::is_confirmed() const noexcept { return runs() && (!shared_->partners || shared_->partners->is_confirmed()); }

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

namespace {

bool has_personal_text(const value& command, const std::set<std::string, std::less<>>& among) {
  bool has = false;
  for_each_value(command, [&](const field_place& at, const scalar& s) {
    const auto* const text = std::get_if<std::string_view>(&s);
    has = has || (at.field.personal && text != nullptr && among.contains(*text));
  });
  return has;
}

}  // namespace

void shard::execute(command_request r, response_handler on_answer) {
  if (r.is_external_fact) return store_fact(std::move(r), std::move(on_answer));
  on_answer = after_copying(r.context, std::move(on_answer), r.time_limit);
  if (r.idempotency) {
    const auto key = *r.idempotency;
    assert_that(!key.is_of_import, "the lines of an import go through import_lines(), which skips those that are done");
    if (!keys_->enter(key, on_answer)) return;
    on_answer = [this, key, first = std::move(on_answer)](command_response a) {
      const auto others = keys_->leave(key);
      first(a);
      a.replayed = !a.rejected;
      for (const auto& also : others) also(a);
    };
    // The stored response is looked up only now, when no other request with this key can be in progress.
    if (auto before = stored_response(key)) return on_answer(std::move(*before));
  }
  const auto time_limit = r.time_limit;
  auto client = r.client && r.idempotency ? keys_->callers_of(*r.idempotency, std::move(r.client)) : std::move(r.client);
  auto d = prepare(std::move(r));
  if (!d) return on_answer({d.why(), {}, false});
  (*d)->client = std::move(client);
  submit(std::move(*d), time_limit, std::move(on_answer));
}

// The delivery is marked as acknowledged until it is submitted, so that destroying it has no effect.
result<delivery_ptr> shard::prepare(command_request&& r) {
  if (auto why = rejection_of_request()) return std::move(*why);
  if (const auto names = shared_->directory.names_being_erased.get(); names && has_personal_text(r.command, *names))
    return rejection::overloaded("This request names a person whose data is being erased. Nothing was changed; try again later.");
  const bool creates = !r.id;
  auto d = std::make_shared<delivery>(shared_->dispatcher, delivery::request{creates, r.expected_version, std::move(r.read_only),
                                                                             r.idempotency, std::move(r.owners), std::move(r.kept)});
  d->acknowledged = true;
  d->to = {r.context, r.id.value_or(0), {}};
  const auto& context = given_.system->contexts[r.context];
  d->payload = std::move(r.command);
  d->trace = r.trace;
  d->principal = std::move(r.principal);
  d->sender = r.sender;
  if (creates && !context.key_of) d->to.id = shared_->contexts[r.context].allocate_id(context, settings_);
  if (r.id && d->is_import() && context.lets_import_choose_id(d->payload.type())) shared_->contexts[r.context].note_allocated(*r.id);
  if (context.key_of) try {
      const process::step_label step{command_name(d->payload), context.name, 0, d->identity(), d->sender};
      if (creates) d->to.key = process::run_step(step, [&] { return context.key_of(d->payload); });
      if (!creates) d->to = storage::read_address(*given_.store->read(), context, *r.id, shared_->types);
    } catch (const std::exception& e) {
      telemetry::log(telemetry::level::error, "a command was rejected, because the function that computes its aggregate's key failed",
                     {{"context", context.name}, {"error", e.what()}});
      return rejection::failed("The context '" + context.name + "' failed to handle the request.");
    }
  d->correlation = d->to;
  return d;
}

// Wraps `on_answer` for a command that changes reference data, so that a successful response waits until the other shards have copied the
// change. The wait lasts at most reference_data::sync_time_limit. It also ends after three quarters of `time_limit`, which leaves time to
// send the response.
//
// A stored response that is returned for a retry with the same idempotency key waits too. The first attempt may have been interrupted after
// its commit, but before the other shards had copied the change.
response_handler shard::after_copying(std::uint16_t context, response_handler on_answer, milliseconds time_limit) {
  if (settings_.place.shards == 1 || !system().contexts[context].is_reference_data) return on_answer;  // a single shard has no copier
  return
      [this, respond_with = std::move(on_answer), deadline_ms = given_.time->steady_ms() + time_limit.count() * 3 / 4](command_response a) {
        if (a.rejected) return respond_with(std::move(a));
        const auto answer = std::make_shared<command_response>(std::move(a));
        const auto pending = std::make_shared<pending_operation>([respond_with, answer](std::optional<rejection> why) {
          respond_with(why ? command_response{std::move(why), {}, false} : std::move(*answer));
        });
        const auto copied = [answer, pending](const sync_result& found) {
          for (const auto shard : found.missing)
            telemetry::log(telemetry::level::warn,
                           "a shard has not confirmed a change of reference data; the change is sent again until the shard confirms it",
                           {{"shard", std::to_string(shard)}});
          answer->pending_shards = found.missing;
          pending->answer({});
        };
        if (const auto running = answers_.enter())
          shared_->references->sync(answers_.guard(copied), milliseconds(deadline_ms - given_.time->steady_ms()));
      };
}

// Whether a webhook can be delivered to this address. An address with a key is always valid, because the key finds or creates its
// aggregate. An address with only an id must name an existing aggregate, because the webhook's sender supplies the id and could send any
// number. If a record were written for an id that was never allocated, the context's id counter would jump ahead to that id.
bool shard::has_aggregate(const storage::address& a) const {
  if (!a.key.empty()) return true;
  const auto& context = system().contexts[a.context];
  const auto now = given_.store->read();
  const auto is_in = [&](collection_id rows) { return now->get(storage::table::state, storage::row_key(rows, a.id)).has_value(); };
  return context.resource && (is_in(context.resource->id) || (context.archived && is_in(storage::archive_of(context.id))));
}

// Handles a webhook's message whose receiving aggregate does not exist. The declaration of the external service that sent the webhook may
// replace the message's command with a command for another aggregate. Returns false if it does not.
bool shard::redirect(storage::stored_message& m) const {
  const auto* const sender = system().find_context(m.principal.id());
  auto command = sender != nullptr && sender->service && sender->service->redirect ? sender->service->redirect(m.payload) : value();
  const auto* const receiver = command ? system().receiver_of(command.type()) : nullptr;
  if (receiver == nullptr || !receiver->key_of) return false;
  m.to = {receiver->index, 0, receiver->key_of(command)};
  m.ref.where = shared_->locations.queue_to(m.to, shared_->locations.shard_of(m.to, command));
  m.payload = std::move(command);
  return true;
}

// Stores a webhook's command as a durable message, or as a dead letter if it has no receiver. The record belongs to no aggregate.
void shard::store_fact(command_request request, response_handler on_answer) {
  const auto pending = std::make_shared<pending_operation>([respond_with = std::move(on_answer)](std::optional<rejection> why) {
    respond_with({std::move(why), {}, false});
  });
  if (auto why = rejection_of_request()) return pending->answer(std::move(why));
  const auto& context = system().contexts[request.context];
  const auto r = shared_->records.new_record({context.index, 0, {}});
  storage::stored_message m;
  m.to = {context.index, request.id.value_or(0), request.id ? std::string() : context.key_of(request.command)};
  m.ref.where = shared_->locations.queue_of(m.to);
  m.from = r->subject;
  m.trace = r->trace = request.trace;
  m.principal = r->principal = request.principal;
  m.is_external_fact = true;
  m.seed = shared_->dispatcher.new_seed(r->at);
  m.payload = std::move(request.command);
  if (shared_->dispatcher.without_capacity(m) != nullptr)
    return pending->answer(rejection::overloaded(
        "Too many messages are waiting for the context that receives this webhook (runtime.outboxMax). Send the webhook again later."));
  bool has_receiver = false;
  try {
    has_receiver = has_aggregate(m.to);
  } catch (const storage::storage_error& e) {
    telemetry::log(telemetry::level::error, "the aggregate that receives a webhook cannot be read from the store", {{"error", e.what()}});
    return pending->answer(
        rejection::failed("The aggregate that receives this webhook cannot be read from the store. The node's log has the cause."));
  }
  m.correlation = r->correlation = has_receiver ? m.to : r->subject;
  has_receiver = has_receiver || redirect(m);
  if (has_receiver)
    r->messages.push_back(std::move(m));
  else
    r->dead_lettered = storage::dead_letter{m, "There is no " + context.name + " " + std::to_string(m.to.id) + ".", 1, r->at};
  const auto written = journal_->append({.record = r, .on_durable = {[pending] { pending->answer({}); }}});
  if (!written) return pending->answer(rejection::stopped("The node is stopping."));
  if (has_receiver) return shared_->dispatcher.dispatch(written->messages.front());
  ++shared_->contexts[context.index].dead_letters;
  telemetry::log(telemetry::level::error,
                 with_program_name("a webhook belongs to no aggregate and went to the dead letters; see: crema deadletters list"),
                 {{"reason", written->dead_lettered->error}, {"id", entry_id_of(settings_.place, written->sequence).text()}});
}

// Returns the response that is stored for this idempotency key, if any. A stored response that cannot be read is an error and is not
// treated as absent, because the request may already have been executed.
std::optional<command_response> shard::stored_response(const idempotency_key& key) const try {
  const auto now = given_.store->read();
  const auto bytes = now->get(storage::table::idempotency, stored_key(key));
  if (!bytes) return std::nullopt;
  const auto entry = storage::decode_idempotency(*bytes);
  const auto sequence = storage::decode_row_header(entry.row_bytes).sequence;
  if (shared_->ages.has_expired(entry.at, sequence)) return std::nullopt;
  // `state` is null if the context has been removed from the system.
  const auto* const state = system().contexts[index_of_context(shared_->types, to_number(entry.context))].state;
  if (entry.fingerprint != key.fingerprint || state == nullptr) return command_response{key_reused(), {}, false};
  command_response response{std::nullopt, storage::decode_row(*state, entry.id, entry.row_bytes), true};
  const auto r = storage::read_record(*now, sequence, shared_->types);
  if (!r) throw decode_error("record " + std::to_string(sequence) + " is missing");
  response.children = children_created_by(*r, system());
  response.answer = decode_answer(r->answer);
  return response;
} catch (const std::exception& e) {
  telemetry::log(telemetry::level::error, "cannot read the stored response of an idempotency key", {{"error", e.what()}});
  return command_response{
      rejection::internal(
          "The stored response for this Idempotency-Key cannot be read, so the request was not repeated. The node's log has the cause."),
      {},
      false};
}

std::optional<rejection> shard::rejection_of_request() const {
  if (!runs()) return rejection::stopped("The node is stopping.");
  return shared_->admission.rejection_for(change_source::client);
}

void shard::submit(delivery_ptr d, milliseconds time_limit, response_handler on_answer) {
  d->acknowledged = false;
  auto& requests = shared_->requests;
  const bool must_wait = ++requests.in_flight > requests.running_max() || requests.queued > 0;
  const auto now_us = given_.time->steady_us();
  d->deadline_ms = now_us / 1000 + time_limit.count();
  d->as<delivery::request>().on_answer = [&requests, respond_with = std::move(on_answer)](command_response a) {
    requests.note_response();
    respond_with(std::move(a));
  };
  if (const auto queue = must_wait ? shared_->directory.admission.get() : caf::actor())
    return send_to(queue, queued_request(std::move(d), now_us, requests));
  shared_->dispatcher.deliver(std::move(d));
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
  report.details["viewCopy"] = copier_->health();
  return report;
}

std::vector<telemetry::background_job> shard::jobs() const {
  std::vector<telemetry::background_job> all;
  for (auto& of_shard : background_jobs_report(*shared_)) all.push_back(std::move(of_shard.job));
  if (copier_) all.push_back(copier_->job());
  return all;
}

json shard::cluster_status() const { return nullptr; }

json shard::inspect(std::string_view report) const {
  if (report == "circuitbreakers") return circuit_breakers_report(*shared_);
  if (report == "supervisors") return supervisors_report(*shared_);
  if (report == "invariants") return invariants_report(*shared_);
  if (report == "contexts") return contexts_report(*shared_, dead_letter_counts_);
  if (report == "erasures") return queries_.query([&](const auto& now) { return erasures_report(*shared_, now); });
  if (constexpr std::string_view imports = "imports/"; report.starts_with(imports))
    return queries_.query([&](const auto& now) { return import_report(now, report.substr(imports.size())); });
  if (report == "losses") return queries_.query([&](const auto& now) { return losses_report(system(), now); });
  if (report == "schedules") return schedules_report(system(), settings_, *given_.store->read(), given_.time->wall());
  if (report == "faults") {
    auto all = json::array();
    for (const auto& f : faults_.all(given_.time->steady_ms())) all.push_back(to_json(f));
    return all;
  }
  throw std::out_of_range("a node has no report '" + std::string(report) + "'");
}

void shard::survey_actors(const actor_filter& filter, std::function<void(json)> done) {
  const auto running = answers_.enter();
  if (!running) throw query_rejected(rejection::stopped("The node is stopping."));
  actors::survey_actors(*shared_, actors_.get(), filter, std::move(done));
}

json shard::traces(std::string_view trace_id) const { return recent_spans(*given_.traces, trace_id); }

std::unique_ptr<causal_tree_draft> shard::causal_tree(std::uint16_t context, std::uint64_t id) const {
  auto forest = queries_.query([&](const auto& now) { return read_causes(*shared_, now, context, id); });
  return draft_causal_tree(*shared_, std::move(forest).value_or(storage::causal_forest{}), context, id);
}

json shard::locks(std::optional<std::uint16_t> context) const {
  return queries_.query([&](const auto&) { return locks_report(*shared_, context); });
}

json shard::outbox(const backlog_filter& filter) const {
  return queries_.query([&](const auto& now) { return outbox_report(*shared_, now, filter); });
}

json shard::calls(const backlog_filter& filter) const {
  return queries_.query([&](const auto& now) { return calls_report(*shared_, now, filter); });
}

json shard::dead_letters(const backlog_filter& filter) const {
  return queries_.query([&](const auto& now) { return dead_letters_report(*shared_, now, filter); });
}

void shard::change_backlog(const backlog_change& change, std::function<void(backlog_outcome)> done) {
  const auto operation = std::make_shared<backlog_operation>(*shared_, change);
  queries_.query([&](const auto& now) { operation->select(now, std::bind_front(&shard::reject_replay, this)); });
  const auto running = answers_.enter();
  if (!running) throw query_rejected(rejection::stopped("The node is stopping."));
  operation->start(*root_, std::bind_front(&shard::resolve_dead_letter, this), std::move(done));
}

void shard::resolve_call(entry_id id, std::optional<http_response> response, done_handler done) {
  const auto shard = settings_.place.shard, shards = settings_.place.shards;
  const storage::message_id stored{id.offset / shards, id.index};
  const auto has_it = [&](const context_declaration& c) {
    const auto key = storage::outbox_key({{c.index, storage::call_partition}, stored}, shared_->types);
    return c.service && id.offset % shards == shard && given_.store->read()->get(storage::table::outbox, key).has_value();
  };
  const auto service = std::ranges::find_if(system().contexts, has_it);
  if (service == system().contexts.end()) return done(rejection::not_found("There is no call " + id.text() + "; it may have ended."));
  const auto dispatcher = shared_->directory.calls(service->index).get();
  if (!dispatcher || !shared_->contexts[service->index].running)
    return done(
        rejection::conflict("'" + service->name + with_program_name("' is not running; start it: crema context start ") + service->name));
  auto answer = [p = std::make_shared<pending_operation>(std::move(done))](std::optional<rejection> why) { p->answer(std::move(why)); };
  send_to(dispatcher, actors::resolve_call{stored, std::move(response), std::move(answer)});
}

void shard::switch_context(std::string_view name, bool running, done_handler done) {
  if (const auto* c = system().find_context(name))
    return send_to(*root_,
                   context_switch{c->index, running, [p = std::make_shared<pending_operation>(std::move(done))] { p->answer({}); }});
  std::vector<std::string_view> known;
  for (const auto& c : system().contexts) known.push_back(c.name);
  const auto near = nearest(name, known);
  done(rejection::not_found("There is no context '" + std::string(name) + "'" +
                            (near.empty() ? "." : "; did you mean '" + std::string(near) + "'?")));
}

void shard::resume_calls(std::optional<std::uint16_t> service, done_handler done) {
  append_request request;
  for (const auto& c : system().contexts)
    if (auto& status = shared_->contexts[c.index]; status.service.paused && service.value_or(c.index) == c.index)
      resume_with(request, c, status, shared_->directory, "an operator");
  request.on_durable.push_back([pending = std::make_shared<pending_operation>(std::move(done))] { pending->answer({}); });
  journal_->append(std::move(request));
}

void shard::run_settlement_step(const json& step, settlement_handler done) {
  json answer = json::object();
  settle_ids for_invariants;
  std::vector<storage::meta_entry> closed;
  const auto& name = step.at("step");
  const storage::loss_settlement settlement{step.value("writesOff", false), given_.time->wall(), step.value("by", ""),
                                            step.value("reason", "")};
  const bool may_repeat = step.value("mayRepeat", false);
  queries_.query([&](const storage::snapshot& now) {
    if (name == "find") answer = open_items_report(system(), now, step.at("id").get<std::string>(), may_repeat);
    for (const auto& id : step.value("ids", std::vector<std::string>()))
      std::ranges::move(storage::close_open_item(now, id, settlement, may_repeat), std::back_inserter(closed));
  });
  for (std::size_t invariant = 0; name == "invariants" && invariant < system().invariants.size(); ++invariant)
    for (const auto id : step.at("aggregateIds").value(system().invariants[invariant].name, std::vector<std::uint64_t>()))
      for_invariants.ids.push_back({invariant, id});
  const auto running = answers_.enter();
  const auto invariant_checker = running ? shared_->directory.invariant_checker.get() : caf::actor();
  const bool needs_invariants = name != "close" && !system().invariants.empty();
  if (!running || (needs_invariants && !invariant_checker))
    return done(rejection::stopped("The shard is starting or stopping; try again."));
  const auto pending = std::make_shared<pending_operation>(
      [done, answer](const std::optional<rejection>& why) { done(why ? result<json>(*why) : result<json>(answer)); });
  if (!needs_invariants) {
    append_request closing{.on_durable = {[pending] { pending->answer({}); }}};
    shared_->open_items.change(std::move(closed), closing);
    journal_->append(std::move(closing));
    return;
  }
  for_invariants.writes_off = settlement.is_written_off;
  for_invariants.done = [pending](std::optional<rejection> why) { pending->answer(std::move(why)); };
  send_to(invariant_checker, std::move(for_invariants));
}

void shard::probe_barrier(const barrier_probe& probe, std::function<void(result<barrier_report>)> done) {
  const auto running = answers_.enter();
  if (!running || !is_confirmed()) return done(rejection::stopped("The shard is starting, recovering or stopping."));
  // Register an empty callback, only to make the journal commit soon. A queued low-priority record could otherwise delay the probe.
  journal_->when_durable(journal_->next_sequence() - 1, [] {});
  if (probe.goal.empty()) return done(queries_.query([&](const auto& now) { return probe_messages(*shared_, now, probe); }));
  if (probe.goal.size() != settings_.place.shards)
    return done(rejection::invalid("goal", "The barrier's probe was made for a different number of shards than this system has."));
  const auto report =
      std::make_shared<barrier_report>(queries_.query([&](const auto& now) { return probe_followers(*shared_, now, probe.goal); }));
  if (auto lag = copier_ ? copier_->lag_behind(probe.goal) : std::nullopt) report->pending.insert(std::move(*lag));
  if (settings_.place.shards == 1 || !shared_->references->is_owner(settings_.place.shard)) return done(*report);

  const auto pending = std::make_shared<pending_operation>(
      [done, report](const std::optional<rejection>& why) { done(why ? result<barrier_report>(*why) : result<barrier_report>(*report)); });
  const auto copied = [report, pending](const sync_result& found) {
    if (!found.missing.empty()) report->pending.insert({"reference data", {}, "behind"});
    pending->answer({});
  };
  shared_->references->sync(answers_.guard(copied), milliseconds(500));
}

void shard::forget(const std::vector<std::string>& subjects, bool is_dry_run, erasure_handler done) {
  auto asked = storage::parse_subjects(system(), subjects);
  if (!asked) return done(asked.why());
  const auto running = answers_.enter();
  if (!running) return done(rejection::stopped("The node is stopping."));
  if (const auto why = rejection_of_request()) return done(*why);
  asked->id = settings_.random_token().substr(0, 16);
  asked->is_dry_run = is_dry_run;
  asked->secret = settings_.random_token();
  asked->requested_at = given_.time->wall();
  asked->shards.resize(settings_.place.shards);
  const auto pending =
      std::make_shared<pending_operation>([done, report = erasure_report(system(), *asked)](const std::optional<rejection>& why) {
        done(why ? result<json>(*why) : result<json>(report));
      });
  send_to(shared_->directory.housekeeper.get(), erasure_update{std::move(*asked), [pending] { pending->answer({}); }});
}

std::string shard::unpurged_copy(std::uint64_t purge) const {
  if (const auto name = given_.unpurged_node ? given_.unpurged_node(purge) : ""; !name.empty()) return "node " + name;
  return copier_ && copier_->purged() < purge ? "the SQL copy" : "";
}

bool shard::lacks_receiver(const storage::dead_letter& letter) const {
  const bool came_without_receiver = letter.message.correlation == storage::address{letter.message.to.context, 0, {}};
  return letter.message.is_external_fact && came_without_receiver && !has_aggregate(letter.message.to);
}

std::optional<rejection> shard::reject_replay(std::uint64_t id, const storage::dead_letter& letter) const {
  if (const auto why = why_not_replayable(*shared_, id, letter)) return not_replayable(*why);
  return lacks_receiver(letter) ? std::optional(not_replayable("its receiver does not exist.")) : std::nullopt;
}

// Reads the dead letter again, because an erasure may have changed it since it was selected.
void shard::resolve_dead_letter(std::uint64_t id, bool replay, done_handler done) {
  std::optional<storage::dead_letter> letter;
  try {
    const auto now = given_.store->read();  // owns the bytes read below
    if (const auto bytes = now->get(storage::table::deadletters, storage::number_key(id)))
      letter = storage::decode_dead_letter(*bytes, shared_->types);
  } catch (const std::exception& e) { return done(rejection::failed(std::string("The dead letter cannot be read: ") + e.what())); }
  const auto taken = [] { return rejection::not_found("Another request has already replayed or dropped this dead letter."); };
  if (!letter) return done(taken());
  if (auto why = replay ? reject_replay(id, *letter) : std::nullopt) return done(std::move(why));
  {
    const lock_guard lock(letters_mutex_);
    if (!letters_resolved_.insert(id).second) return done(taken());
  }
  auto resolved = [this, id, respond_with = std::move(done)](std::optional<rejection> why) {
    if (why) {
      const lock_guard lock(letters_mutex_);
      letters_resolved_.erase(id);
    }
    respond_with(std::move(why));
  };
  if (replay && letter->was == storage::dead_letter_kind::request)
    replay_request(id, *letter, std::move(resolved));
  else
    remove_dead_letter(id, *letter, replay, std::move(resolved));
}

// Removes the dead letter. If `replay` is true, the same record also sends the dead letter's message again.
void shard::remove_dead_letter(std::uint64_t id, const storage::dead_letter& letter, bool replay, done_handler done) {
  const auto r = std::make_shared<storage::journal_record>();
  r->at = given_.time->wall();
  r->subject = letter.message.to;
  // Calls to external services and fan-outs belong to no partition, so their record gets the partition 0. A replayed call keeps its
  // original id.
  const bool is_call = letter.message.ref.is_call();
  r->partition = is_call || letter.message.fan_out_cursor ? 0 : letter.message.ref.where.partition;
  copy_origin(*r, letter.message);
  r->principal = principal(principal_kind::node_operator);  // the replayed message keeps its original principal
  r->dead_letters_removed.push_back(id);
  if (lacks_receiver(letter)) r->subject.id = r->partition = 0;
  if (replay) {
    r->messages.push_back(letter.message);
    if (is_call) r->messages.back().first_id = letter.message.external_id();
  }
  const auto pending = std::make_shared<pending_operation>(std::move(done));
  const auto written = journal_->append({.record = r, .on_durable = {[pending] { pending->answer({}); }}});
  if (!written) return pending->answer(rejection::stopped("The node is stopping."));
  for (const auto& m : written->messages) shared_->dispatcher.dispatch(m);
}

// Replays the request under its original idempotency key, so a concurrent retry waits for this response. The request's record removes the
// dead letter.
void shard::replay_request(std::uint64_t id, const storage::dead_letter& letter, done_handler done) {
  const auto key = *letter.idempotency;
  if (!keys_->enter_alone(key)) return done(not_replayable("a request with its Idempotency-Key is being handled."));
  // The stored response is looked up again, now that no other request with this key can be in progress.
  if (const auto before = stored_response(key)) {
    for (const auto& also : keys_->leave(key)) also(*before);
    return done(not_replayable(key_answered));
  }
  auto answer_all = [this, key, done](command_response a) {
    a.replayed = !a.rejected;
    for (const auto& also : keys_->leave(key)) also(a);
    done(std::move(a.rejected));
  };
  if (auto why = rejection_of_request()) return answer_all({std::move(*why), {}, false});
  auto d = std::make_shared<delivery>(shared_->dispatcher,
                                      delivery::request{letter.creates, letter.expected_version, {}, key, letter.owners, letter.kept, id});
  d->to = letter.message.to;
  d->payload = letter.message.payload;
  copy_origin(*d, letter.message);
  submit(std::move(d), command_request().time_limit, std::move(answer_all));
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

result<json> shard::add_fault(const json& fields) {
  if (!settings_.faults_enabled)
    return rejection::not_found("Faults are not enabled on this node; start it with faults.enabled and http.managementToken set.");
  auto f = fault_from_json(fields, *given_.system, settings_.partitions, shared_->random.next());
  if (!f) return f.why();
  if (f->target.is == fault_target::target_kind::journal && !given_.install_commit_hook)
    return rejection::invalid("target", "Field 'target' names the journal, but this node's store does not support fault injection.");
  if (f->id != 0 && f->asked.count > 0 && given_.node_fault_counts) f->fired_on_node = given_.node_fault_counts->of(f->id);
  f->id = faults_.add(*f, given_.time->steady_ms());
  send_to(*root_, faults_changed{});
  return to_json(*f);
}

std::size_t shard::remove_faults(std::optional<std::uint64_t> id) {
  const auto removed = id ? std::size_t{faults_.remove(*id)} : faults_.clear();
  if (removed > 0) send_to(*root_, faults_changed{});
  return removed;
}

}  // namespace crema::actors
