#include "actors/entity/partition_supervisor.hpp"

#include <algorithm>

#include "actors/runtime/restart_policy.hpp"
#include "base/telemetry/log.hpp"

namespace crema::actors {

namespace {

constexpr std::size_t read_chunk = 256;   // entries handed out between two looks at the mailbox
constexpr std::size_t stash_max = 10000;  // messages kept in memory while the lane is read from disk
constexpr milliseconds sweep_every{500};

struct barrier_passed {};
struct read_more {};
struct sweep_now {};
struct restart_now {
  std::uint64_t id = 0;
};
struct undo_again {
  storage::outbox_ref ref;
};

storage::dead_letter dead_letter_of(const delivery& d, const std::string& error, storage::lane where, timestamp at) {
  storage::dead_letter letter{{}, error, d.attempts, at};
  auto& m = letter.message;
  m.ref.where = where;
  m.to = d.to;
  m.from = d.from;
  copy_origin(m, d);
  m.compensating = d.compensating;
  m.payload = d.payload;
  if (d.kind == delivery_kind::ask) letter.was = storage::letter_kind::ask;
  if (d.kind == delivery_kind::request) {
    letter.was = storage::letter_kind::request;
    letter.creates = d.creates;
    letter.expected_version = d.expected_version;
    letter.idempotency = d.idempotency;
  }
  return letter;
}

}  // namespace

partition_supervisor::partition_supervisor(caf::actor_config& cfg, services& shared, const context_declaration& context, fence guard)
    : base_actor(cfg),
      shared_(shared),
      context_(context),
      guard_(guard),
      inbox_(guard.where, shared.first_sequence),
      entities_(*this, shared, context, guard) {
  ++shared_.contexts[context_.index].lanes_closed;
}

caf::behavior partition_supervisor::make_behavior() {
  // In the directory before the barrier is queued: a message behind the barrier that found nobody would be lost until the next start.
  shared_.directory.partition(guard_.where).set(caf::actor_cast<caf::actor>(this));
  open_lane();
  send_after(this, sweep_every, sweep_now{});
  return handle([this](delivery_ptr& d) { receive(std::move(d)); }, [this](handler_failed& m) { on_handler_failed(m); },
                [this](const entity_ended& m) {
                  if (const auto id = entities_.ended(m)) restart_later(*id);
                },
                [this](barrier_passed) {
                  inbox_.barrier_passed(shared_.journal.durable() - 1);
                  if (admit_requests()) read_lane();
                },
                [this](read_more) { read_lane(); }, [this](restart_now m) { entities_.restart(m.id); },
                [this](const undo_again& m) {
                  const auto at = failing_undos_.find(m.ref);
                  if (at != failing_undos_.end()) forward(std::move(failing_undos_.extract(at).mapped()));
                },
                [this](sweep_now) {
                  if (inbox_.state() == inbox::phase::live) receive_parked();
                  entities_.sweep();
                  send_after(this, sweep_every, sweep_now{});
                });
}

void partition_supervisor::on_exit() {
  if (!admits_requests_) --shared_.contexts[context_.index].lanes_closed;
  entities_.kill_all();
  stash_.clear();
  failing_undos_.clear();
}

// ---- the lane

void partition_supervisor::open_lane() {
  inbox_.open();
  shared_.journal.after_durable(this, barrier_passed{}, guard_);
}

void partition_supervisor::read_lane() {
  if (inbox_.state() != inbox::phase::reading) return;
  std::vector<storage::stored_message> messages;
  try {
    messages = inbox_.read(*shared_.store.read(), shared_.types, read_chunk);
  } catch (const std::exception& e) { return cannot_read(e.what()); }
  for (const auto& m : messages) forward_from_disk(shared_.dispatcher.delivery_of(m));
  if (!messages.empty()) {
    // One round of the journal between two chunks: the aggregates keep up, memory stays bounded.
    shared_.journal.after_durable(this, read_more{});
  } else if (inbox_.state() == inbox::phase::needs_barrier) {
    open_lane();
  } else {
    go_live();
  }
}

void partition_supervisor::cannot_read(const std::string& why) {
  telemetry::log(telemetry::level::error, "a lane could not be read", {{"context", context_.name}, {"error", why}});
  quit(caf::sec::runtime_error);
}

void partition_supervisor::forward_from_disk(delivery_ptr d) {
  d->sent_us = shared_.time.steady_us();
  ++shared_.contexts[context_.index].mailbox;
  forward(std::move(d));
}

void partition_supervisor::go_live() {
  for (auto& d : std::exchange(stash_, {})) {
    if (d->kind == delivery_kind::message && inbox_.was_read(d->ref))
      shared_.dispatcher.acknowledge(*d);
    else
      forward(std::move(d));
  }
  receive_parked();
}

// What a predecessor appended last is on disk now: only from here on do aggregates wake with the state that it left. Steps that nobody
// confirmed are undone first: a caller would take such a step for one that stands. False: the lane cannot be read.
bool partition_supervisor::admit_requests() {
  if (admits_requests_) return true;
  std::vector<inbox::left_step> left;
  try {
    left = inbox_.left_steps(*shared_.store.read(), shared_.types);
  } catch (const std::exception& e) {
    cannot_read(e.what());
    return false;
  }
  for (const auto& step : left) forward_from_disk(shared_.dispatcher.delivery_of(step.ref, step.held));
  admits_requests_ = true;
  receive_parked();
  unstash({delivery_kind::undo});
  unstash({delivery_kind::request, delivery_kind::ask});
  --shared_.contexts[context_.index].lanes_closed;
  return true;
}

// Of what was stashed, in its order.
void partition_supervisor::unstash(std::initializer_list<delivery_kind> kinds) {
  for (auto& d : std::exchange(stash_, {})) {
    if (std::find(kinds.begin(), kinds.end(), d->kind) != kinds.end())
      forward(std::move(d));
    else
      stash_.push_back(std::move(d));
  }
}

void partition_supervisor::receive_parked() {
  for (auto& d : shared_.dispatcher.unpark(guard_.where)) receive(std::move(d));
}

// Asks are told apart by who waits for the answer and its number; messages by their name for ever.
bool partition_supervisor::came_before(const delivery& d) {
  if (d.kind == delivery_kind::ask) return !heard_asks_.first_time({d.reply_to.id(), d.ask});
  return !heard_messages_.first_time({d.ref.id.sequence, d.ref.id.index});
}

void partition_supervisor::receive(delivery_ptr d) {
  if (d->may_come_twice && d->epoch == 0 && came_before(*d)) return shared_.dispatcher.acknowledge(*d);
  const bool returned_from_here = d->epoch == guard_.epoch;
  // A predecessor read it from disk and so does this one: an earlier run's step is in nobody's memory.
  if (d->kind == delivery_kind::undo && !returned_from_here && d->ref.id.sequence < shared_.first_sequence)
    return shared_.dispatcher.acknowledge(*d);
  if (d->kind != delivery_kind::message && !admits_requests_) {
    stash_.push_back(std::move(d));
  } else if (d->kind != delivery_kind::message || returned_from_here) {
    forward(std::move(d));
  } else {
    switch (inbox_.judge(d->ref)) {
      case inbox::verdict::now: forward(std::move(d)); break;
      case inbox::verdict::never: shared_.dispatcher.acknowledge(*d); break;
      case inbox::verdict::later:
        stash_.push_back(std::move(d));
        if (stash_.size() <= stash_max) break;
        inbox_.overflow();
        std::erase_if(stash_, [&](const delivery_ptr& k) {
          if (k->kind != delivery_kind::message) return false;
          shared_.dispatcher.acknowledge(*k);
          return true;
        });
    }
  }
}

// ---- the aggregates

void partition_supervisor::forward(delivery_ptr d) {
  std::uint64_t id = 0;
  try {
    id = entities_.id_of(d->to);
  } catch (const std::exception& e) {
    // Not "there is none": a second aggregate under the key would be made. Asking again would find the same.
    ++d->attempts;
    return give_up(std::move(d), std::string("who has the key cannot be read: ") + e.what());
  }
  const auto limit = static_cast<std::int64_t>(shared_.settings.awake_max);
  if (d->kind == delivery_kind::request && shared_.awake.load() > limit + limit / 2 && !entities_.contains(id))
    return shared_.dispatcher.refuse(*d, rejection::overloaded("Too many aggregates are awake (runtime.awakeMax)."));
  d->to.id = id;
  d->epoch = guard_.epoch;
  // It has reached its lane: were it parked for its receiver's deaths, later messages would overtake it.
  if (must_arrive(*d)) d->returns = std::min<std::uint8_t>(d->returns, 1);
  entities_.deliver(std::move(d));
}

// ---- failing

void partition_supervisor::on_handler_failed(handler_failed& m) {
  if (!entities_.is_current(m.id, m.incarnation)) return;
  auto& d = *m.with;
  telemetry::log(telemetry::level::warn, "a handler failed",
                 {{"aggregate", context_.name + "/" + std::to_string(m.id)},
                  {"message", std::string(command_name(d.payload))},
                  {"error", m.error},
                  {"attempt", std::to_string(d.attempts + 1)}});
  if (m.counts) ++d.attempts;
  if (d.attempts < shared_.settings.poison_attempts) {
    if (d.compensating)
      shared_.undos.failed(d.ref, m.error);
    else if (must_arrive(d))
      shared_.failed.add(d.ref, m.error);
    entities_.deliver_first_after_restart(m.id, std::move(m.with));
  } else {
    give_up(std::move(m.with), m.error);
  }
  restart_later(m.id);
}

void partition_supervisor::give_up(delivery_ptr d, const std::string& error) {
  if (d->compensating && must_arrive(*d))
    undo_later(std::move(d), error);
  else
    dead_letter(*d, error);
}

// Until it is done, something of a refused request stands: it is tried for ever. Its aggregate goes on meanwhile.
void partition_supervisor::undo_later(delivery_ptr d, const std::string& error) {
  const auto& s = shared_.settings;
  shared_.undos.failed(d->ref, error);
  const auto tries_later = 1 + (d->attempts > s.poison_attempts ? d->attempts - s.poison_attempts : 0);
  const auto wait = restart_policy::backoff(tries_later, s.undo_retry_min, s.undo_retry_max, shared_.random.next());
  shared_.undos.waits_until(d->ref, shared_.time.steady_ms() + wait.count());
  telemetry::log(telemetry::level::error, "an undo fails and is tried again later; see: crema supervisors",
                 {{"aggregate", context_.name + "/" + std::to_string(d->to.id)},
                  {"undo", std::string(command_name(d->payload))},
                  {"attempts", std::to_string(d->attempts)},
                  {"wait_ms", std::to_string(wait.count())}});
  send_after(this, wait, undo_again{d->ref});
  failing_undos_.emplace(d->ref, std::move(d));
}

// It is activated again from what is durable, and its last record may not be yet: behind a round of the journal.
void partition_supervisor::restart_later(std::uint64_t id) {
  ++shared_.contexts[context_.index].restarts;
  const auto& s = shared_.settings;
  const auto wait = restart_policy::backoff(entities_.mark_failed(id), s.backoff_min, s.backoff_max, shared_.random.next());
  const auto self = caf::actor_cast<caf::actor>(this);
  shared_.journal.append({.on_durable = {[self, wait, id] { send_after(self, wait, restart_now{id}); }}});
}

// The message is kept for people to see; its asker gets an answer.
void partition_supervisor::dead_letter(delivery& d, const std::string& error) {
  ++shared_.contexts[context_.index].dead_letters;
  const auto r = shared_.new_record(d.to);
  r->partition = guard_.where.partition;
  copy_origin(*r, d);
  r->dead_lettered = dead_letter_of(d, error, guard_.where, r->at);
  if (d.replays != 0) r->dead_letters_removed.push_back(d.replays);
  if (d.kind == delivery_kind::message) r->consumed.push_back(d.ref);
  const auto written = shared_.journal.append({.guard = guard_, .record = r});
  telemetry::log(telemetry::level::error, "a message failed too often and went to the dead letters; see: crema deadletters list",
                 {{"aggregate", context_.name + "/" + std::to_string(d.to.id)},
                  {"error", error},
                  {"id", std::to_string(written ? written->sequence : 0)}});
  if (!written) return;
  if (d.kind == delivery_kind::message) return shared_.dispatcher.acknowledge(d);
  d.depends_on = std::max(d.depends_on, written->sequence);
  shared_.dispatcher.refuse(d, rejection::failed("The '" + context_.name + "' failed to handle the request."));
}

}  // namespace crema::actors
