#include "actors/node.hpp"

#include <algorithm>
#include <caf/scheduler/abstract_coordinator.hpp>
#include <caf/send.hpp>
#include <filesystem>

#include "actors/messaging/relay.hpp"
#include "actors/node_parts.hpp"
#include "actors/runtime/taking_turns.hpp"
#include "actors/supervision/supervisor.hpp"
#include "base/telemetry/log.hpp"
#include "storage/journal/journal.hpp"
#include "storage/tables/format.hpp"
#include "storage/tables/layout.hpp"
#include "storage/tables/queries.hpp"

namespace crema::actors {

// ---- idempotency keys under way

namespace {

rejection key_used_otherwise() {
  return rejection::invalid("Idempotency-Key", "This Idempotency-Key was used with another request; use a new key for a new request.");
}

}  // namespace

idempotency_desk::entry idempotency_desk::enter(const idempotency_key& key, answer_handler& on_answer) {
  const std::lock_guard lock(mutex_);
  const auto [at, fresh] = under_way_.try_emplace(key.key, waiting{key.fingerprint, {}});
  if (fresh) return entry::first;
  if (at->second.fingerprint != key.fingerprint) {
    at->second.also.push_back([tell = std::move(on_answer)](const command_answer&) { tell({key_used_otherwise(), {}, false}); });
    return entry::other_request;
  }
  at->second.also.push_back(std::move(on_answer));
  return entry::joined;
}

bool idempotency_desk::enter_alone(const idempotency_key& key) {
  const std::lock_guard lock(mutex_);
  return under_way_.try_emplace(key.key, waiting{key.fingerprint, {}}).second;
}

std::vector<answer_handler> idempotency_desk::leave(const idempotency_key& key) {
  const std::lock_guard lock(mutex_);
  const auto at = under_way_.find(key.key);
  if (at == under_way_.end()) return {};
  auto also = std::move(at->second.also);
  under_way_.erase(at);
  return also;
}

// ---- start and stop

node::parts::parts(node_dependencies p, runtime_settings s)
    : given(std::move(p)), settings(std::move(s)), queries(*given.system, *given.store, settings.sort_rows_max) {
  if (given.by_hand)
    config.set("scheduler.policy", caf::atom("testing"));
  else
    share_in_turns(config, settings.threads > 0 ? settings.threads : std::max(1U, std::thread::hardware_concurrency()));
}

node::node(node_dependencies given, runtime_settings settings) : parts_(std::make_unique<parts>(std::move(given), std::move(settings))) {}

node::~node() { stop(); }

void node::start() {
  auto& p = *parts_;
  if (p.settings.faults_enabled) p.prepare_faults();
  p.guarded = std::make_unique<guarded_clock>(*p.given.time, p.settings.clock_jump_min, p.settings.clock_settle);
  p.given.time = p.guarded.get();
  storage::prepare(*p.given.store, *p.given.system, p.settings.partitions, random_source(p.settings.seed).next(), p.settings.place);
  if (const auto rows = storage::index_new_finders(*p.given.store, *p.given.system); rows > 0)
    telemetry::log(telemetry::level::info, "rows were put into the index of finders that are new", {{"rows", std::to_string(rows)}});
  if (const auto old = storage::note_spellings(*p.given.store, *p.given.system); old > 0)
    telemetry::log(telemetry::level::info, "phone numbers in other spellings were found; 'crema restore' rewrites them",
                   {{"spellings", std::to_string(old)}});
  p.journal =
      std::make_unique<actors::journal>(*p.given.store, p.given.system->contexts.size(), p.settings, *p.given.time, *p.given.metrics);
  p.journal->on_failure([&p](const std::string& why) { p.give_up(why); });
  p.journal->confirm_by(p.given.confirm_lead);
  p.actors = std::make_unique<caf::actor_system>(p.config);
  p.shared = std::make_unique<services>(*p.given.system, p.settings, *p.given.time, *p.given.store, *p.journal, *p.given.metrics,
                                        *p.given.traces, p.faults);
  p.shared->read = p.given.read;
  p.shared->send_to_shard = p.given.send_to_shard;
  p.shared->homes = p.given.homes;
  p.shared->references =
      std::make_shared<reference_data>(*p.given.system, p.settings, *p.given.time, *p.given.store, p.given.read_references);
  p.shared->dispatcher.count_stored();
  p.journal->add_listener([&s = *p.shared](const committed_batch_ptr& b) { s.dispatcher.count_consumed(*b); });
  if (!p.given.by_hand) p.journal->start();
  p.root = spawn_root_supervisor(*p.actors, *p.shared, p.given.sink, [&p](const std::string& why) { p.give_up(why); });
  p.show_metrics();
  if (p.given.copy)
    p.copier = std::make_unique<view_copier>(*p.given.system, *p.given.store, p.shared->history, *p.given.copy, *p.given.metrics);
  p.started = true;
  telemetry::log(telemetry::level::info, "the node recovered",
                 {{"system", p.given.system->name},
                  {"next_offset", std::to_string(p.journal->durable())},
                  {"chains_to_settle", std::to_string(p.shared->dispatcher.compensations())}});
}

void node::stop() {
  auto& p = *parts_;
  *p.alive = false;
  if (!p.started || p.stopped.exchange(true)) return;
  p.given.metrics->remove_refresh(p.metrics_refresh);
  if (p.copier) p.copier->stop();
  p.copies.end();
  // The journal first writes what it has and releases it; then nobody can append, and the actors end.
  p.shared->closing = true;
  if (!p.given.by_hand) p.journal->stop();  // by hand, what was not stepped did not happen
  if (p.root) caf::anon_send_exit(p.root, caf::exit_reason::kill);
  p.root = nullptr;
  p.shared->directory.clear();
  if (p.given.by_hand) p.given.by_hand(*p.actors);
  await_all_actors(*p.actors);
  p.shared->directory.clear();  // of actors that entered it in their last moment: no handle outlives the actor system
  p.actors.reset();
  p.journal->drop_queue();
  if (p.given.advise_store) p.given.advise_store({});
}

void node::parts::give_up(const std::string& why) {
  if (given.on_failure) given.on_failure(why);
}

bool node::ready() const noexcept {
  auto& p = *parts_;
  if (!p.started || p.stopped || p.journal->failed() || !p.given.store->has_room()) return false;
  if (p.shared->undos.stuck() > 0) return false;  // something stands that its caller was told does not
  if (p.recovered) return true;
  if (p.shared->dispatcher.compensations() > 0) return false;
  for (const auto& c : p.shared->contexts)
    if (!c.running || c.lanes_closed > 0) return false;
  p.recovered = true;  // from now on, what is stopped is stopped on purpose
  return true;
}

bool node::live() const noexcept {
  return parts_->started && !parts_->journal->failed() && !parts_->faults.zombie(parts_->given.time->steady_ms());
}

// ---- ask

const system_declaration& node::system() const noexcept { return *parts_->given.system; }

void node::ask(command_request request, answer_handler on_answer) {
  auto& p = *parts_;
  if (!request.idempotency) {
    p.send(std::move(request), std::move(on_answer));
    return;
  }
  const auto key = *request.idempotency;
  switch (p.desk.enter(key, on_answer)) {
    case idempotency_desk::entry::joined:
    case idempotency_desk::entry::other_request: return;
    case idempotency_desk::entry::first: break;
  }
  auto answer_all = [&p, key, first = std::move(on_answer)](command_answer a) {
    const auto others = p.desk.leave(key);
    first(a);
    a.replayed = !a.refused;
    for (const auto& also : others) also(a);
  };
  // Looked up only now that no other request with this key is under way.
  if (auto before = p.answered_before(request))
    answer_all(std::move(*before));
  else
    p.send(std::move(request), std::move(answer_all));
}

// An answer that cannot be read is not taken for none: the request may have been carried out.
std::optional<command_answer> node::parts::answered_before(const command_request& r) const try {
  const auto now = given.store->read();
  const auto bytes =
      now->get(storage::table::idempotency, {reinterpret_cast<const char*>(r.idempotency->key.data()), r.idempotency->key.size()});
  if (!bytes) return std::nullopt;
  const auto entry = storage::decode_idempotency(*bytes);
  if (shared->forgets_key(entry.at, storage::decode_row_header(entry.row_bytes).sequence)) return std::nullopt;
  if (entry.fingerprint != r.idempotency->fingerprint) return command_answer{key_used_otherwise(), {}, false};
  command_answer a;
  a.resource = storage::decode_row(*given.system->contexts[entry.context].state, entry.id, entry.row_bytes);
  a.replayed = true;
  return a;
} catch (const std::exception& e) {
  telemetry::log(telemetry::level::error, "an answer kept under an idempotency key cannot be read", {{"error", e.what()}});
  return command_answer{
      rejection::failed("What was answered under this Idempotency-Key before cannot be read, so nothing was done."), {}, false};
}

std::optional<rejection> node::parts::overload() const {
  const auto refused = [](std::string why) { return rejection::overloaded(std::move(why)); };
  if (stopped || !started || journal->failed()) return rejection::stopped("The node is stopping.");
  if (shared->in_flight.load() >= static_cast<std::int64_t>(settings.in_flight_max))
    return refused("Too many requests are being handled (runtime.inFlightMax).");
  if (journal->depth() >= settings.journal_queue_max) return refused("The disk is behind (journal.queueMax).");
  switch (given.store->short_of()) {
    case storage::shortage::none: break;
    case storage::shortage::disk: return refused("The disk has no room for more (data.reserveBytes).");
    case storage::shortage::limit: return refused("The data file may hardly grow any more (data.mapBytesMax).");
  }
  return std::nullopt;
}

void node::parts::send(command_request r, answer_handler on_answer) {
  if (auto why = overload()) {
    on_answer({std::move(*why), {}, false});
    return;
  }
  auto d = std::make_shared<delivery>(*shared, delivery_kind::request);
  d->creates = !r.id;
  d->to = {r.context, r.id ? *r.id : 0, {}};
  const auto& context = given.system->contexts[r.context];
  if (context.key_of && d->creates)
    d->to.key = context.key_of(r.command);
  else if (d->creates)
    d->to.id = shared->allocate_id(r.context);
  d->payload = std::move(r.command);
  d->expected_version = r.expected_version;
  d->read_only = std::move(r.read_only);
  d->idempotency = r.idempotency;
  d->trace = r.trace;
  d->correlation = d->to;
  submit(std::move(d), r.time_limit, std::move(on_answer));
}

void node::parts::submit(delivery_ptr d, milliseconds time_limit, answer_handler on_answer) {
  ++shared->in_flight;
  d->deadline_ms = given.time->steady_ms() + time_limit.count();
  d->on_answer = [count = &shared->in_flight, tell = std::move(on_answer)](command_answer a) {
    --*count;
    tell(std::move(a));
  };
  shared->dispatcher.deliver(std::move(d));
}

void node::skip_to(std::uint64_t next_offset) {
  auto& p = *parts_;
  if (!p.started || p.stopped || p.journal->durable() >= next_offset) return;
  append_request request;
  request.record = std::make_shared<storage::journal_record>();
  request.record->at = p.shared->record_time();
  request.not_before = next_offset - 1;
  p.journal->append(std::move(request));
}

void node::take_in(message_batch messages, std::function<void(const batch_receipt&)> done) {
  if (messages.context >= system().contexts.size()) return;
  send_to(parts_->shared->directory.arrivals.get(), arriving{std::move(messages), std::move(done)});
}

void node::take_receipt(const batch_receipt& r) {
  const auto lane = storage::lane_to_shard(r.context, r.to);
  if (r.context >= system().contexts.size() || r.to >= parts_->settings.place.shards) return;
  send_to(parts_->shared->directory.relay(lane).get(), r);
}

// ---- query

std::optional<stored_row> node::get(collection_ref from, std::uint64_t id) const { return parts_->queries.get(from, id); }

result<page> node::list(collection_ref from, const page_request& request) const { return parts_->queries.list(from, request); }

result<page> node::find(collection_ref from, const finder_declaration& finder, const std::vector<scalar>& arguments,
                        const page_request& request) const {
  return parts_->queries.find(from, finder, arguments, request);
}

event_page node::events(const event_query& query) const { return parts_->queries.events(query); }

std::uint64_t node::next_offset() const { return parts_->queries.next_offset(); }

namespace {

class journal_subscription final : public subscription {
 public:
  journal_subscription(journal& log, std::shared_ptr<std::atomic<bool>> alive, std::function<void()> wake)
      : log_(log), alive_(std::move(alive)), id_(log.add_listener([tell = std::move(wake)](const committed_batch_ptr&) { tell(); })) {}
  ~journal_subscription() override {
    if (*alive_) log_.remove_listener(id_);
  }

 private:
  journal& log_;
  std::shared_ptr<std::atomic<bool>> alive_;
  int id_;
};

}  // namespace

std::unique_ptr<subscription> node::subscribe(std::function<void()> wake) {
  return std::make_unique<journal_subscription>(*parts_->journal, parts_->alive, std::move(wake));
}

std::string_view node::history() const noexcept { return parts_->shared ? std::string_view(parts_->shared->history) : std::string_view(); }

std::string node::metrics() const { return parts_->given.metrics->text(); }

}  // namespace crema::actors
