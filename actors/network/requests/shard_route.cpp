#include "actors/network/requests/shard_route.hpp"

#include <algorithm>
#include <utility>

#include "core/base/process/assertion.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/encoding/wire.hpp"

namespace crema::actors {

namespace {

using reason = call_failure::reason;

std::optional<std::string> stamp_of(const endpoint_state& sender, shard_id to, message_kind kind) {
  return sender.guard.stamp ? sender.guard.stamp(to, kind) : std::string();
}

bool admits(const endpoint_state& receiver, shard_id from, message_kind kind, std::string_view stamp) {
  return !receiver.guard.admit || receiver.guard.admit(from, kind, stamp);
}

bool may_be_executing(const open_request& r) {
  const auto& a = r.latest;
  return a.is_open && a.copies > 0 && (a.is_local || r.repeats != repetition::at_most_once || a.session != 0);
}

// Whether a handler in this process has the request and must respond. No message is lost within a process, so such a request is not sent
// again. An idempotent request is the exception, because its handler may ignore it.
bool is_handled_locally(const open_request& r) { return r.latest.is_open && r.latest.is_local && r.repeats != repetition::idempotent; }

// Whether the request must stay with the process that received it, because only that process knows whether the request was executed.
bool is_bound_to_process(const open_request& r) { return r.repeats == repetition::at_most_once && may_be_executing(r); }

bool may_begin_attempt(const open_request& r) { return !changes_state(r.repeats) || r.progress == completion::not_done || r.needs_key; }

void end_attempt(open_request& r, completion progress) {
  r.progress = either(r.progress, progress);
  r.latest.is_open = false;
}

void abandon_attempt(open_request& r) { end_attempt(r, may_be_executing(r) ? completion::unknown : completion::not_done); }

}  // namespace

// Methods that the shard's host calls

void shard_route::set_leader(shard_leader now) {
  unique_lock lock(mutex_);
  if (now == leader_) return;
  if (!leader_.node.empty()) leader_lost_ms_ = time_.steady_ms();
  if (now.term != leader_.term)
    for (auto& l : kind_states_) l.served.begin_term(now.term);
  leader_ = std::move(now);
  lock.unlock();
  tick();
}

void shard_route::on_connection_lost(const std::string& node) {
  std::vector<action> failures;
  unique_lock lock(mutex_);
  sessions_.erase(node);
  for (const auto& r : open_requests()) {
    if (!r->latest.is_open || r->latest.is_local || r->latest.node != node) continue;
    if (is_bound_to_process(*r) || (r->call && r->to.as == destination::role::node))
      failures.push_back(plan_failure(r, reason::lost));
    else if (r->repeats == repetition::keyed)
      // Send the same attempt again instead of beginning a new attempt, because the other node may already have executed this attempt and
      // stored its reply.
      r->latest.is_lost = true;
    else
      abandon_attempt(*r);
  }
  lock.unlock();
  for (auto& a : failures) execute(std::move(a));
}

void shard_route::receive(const std::string& node, const request_envelope& envelope) try {
  if (envelope.header.to != shard_) throw decode_error("the message is addressed to another shard");
  switch (envelope.is) {
    case request_envelope::type::request: return serve(node, envelope);
    case request_envelope::type::response: return handle_response(node, envelope.header, envelope.stamp, nullptr, envelope.payload);
    case request_envelope::type::decline: return handle_decline(envelope.header, envelope.progress);
  }
} catch (const decode_error& e) {
  unique_lock lock(mutex_);
  // Log only once, because the sender keeps resending the message, which would fill the log.
  if (std::exchange(kind_state_of(envelope.header.kind).has_logged_undecodable, true)) return;
  lock.unlock();
  telemetry::log(telemetry::level::warn, "cannot decode a message from another node",
                 {{"node", node}, {"kind", std::to_string(static_cast<int>(envelope.header.kind))}, {"why", e.what()}});
}

bool shard_route::tick() {
  std::vector<action> actions;
  unique_lock lock(mutex_);
  if (!needs_ticks_) return false;
  const auto now_ms = time_.steady_ms();
  const auto all = open_requests();
  for (const auto& r : all) {
    if (const auto why = reason_to_fail(*r, now_ms))
      actions.push_back(plan_failure(r, *why));
    else if (now_ms >= r->since_ms && (!r->latest.is_open || has_moved(*r) || may_be_lost(*r, now_ms)))
      if (auto copy = plan_copy(r, now_ms); copy.request) actions.push_back(std::move(copy));
  }
  for (auto& l : kind_states_) {
    l.batch.clear();  // the loop above has planned to send the batched requests
    l.batch_end = 0;  // start a new batch, so that a lost request does not delay later requests
  }
  needs_ticks_ = !all.empty();
  lock.unlock();
  for (auto& a : actions) execute(std::move(a));
  return !all.empty();
}

shard_leader shard_route::leader() const {
  const lock_guard lock(mutex_);
  return leader_;
}

std::optional<std::int64_t> shard_route::leader_lost_ms() const {
  const lock_guard lock(mutex_);
  return leader_lost_ms_;
}

bool shard_route::has_unrepeatable_request() const {
  const lock_guard lock(mutex_);
  return std::ranges::any_of(
      open_requests(), [](const request_ptr& r) { return r->repeats == repetition::keyed && is_handled_locally(*r) && !r->needs_key; });
}

// Sending requests

std::uint64_t shard_route::open(const request_ptr& r) {
  const auto now_ms = time_.steady_ms();
  r->since_ms = now_ms + (r->is_poll ? resend_interval.count() : 0);
  if (r->call) r->deadline_ms = now_ms + r->call->time_limit.count();
  r->needs_key = r->call && r->call->has_key;
  unique_lock lock(mutex_);
  auto& l = kind_state_of(r->kind);
  const auto number = r->number = ++last_number_;
  l.open.emplace_hint(l.open.end(), number, r);
  const bool is_batched = r->call && r->call->is_batched && !is_local(target_node(r->to));
  const bool joins_batch = is_batched && l.open.contains(l.batch_end);
  if (joins_batch)
    l.batch.push_back(number);
  else if (is_batched)
    l.batch_end = number;
  auto first = r->is_poll || joins_batch ? action() : plan_copy(r, now_ms);
  const bool was_ticking = std::exchange(needs_ticks_, true);
  lock.unlock();
  if (!was_ticking && link_.start_ticks) link_.start_ticks();
  execute(std::move(first));
  return number;
}

void shard_route::send(const endpoint_state& sender, const destination& to, message_kind kind, const void* message,
                       encode_function encode) {
  unique_lock lock(mutex_);
  const auto node = target_node(to);
  const request_header h{.kind = kind, .to = shard_, .from = sender.shard, .term = term_for(to)};
  const auto local = is_local(node) ? enter_handler(kind) : entered_handler();
  lock.unlock();
  if (node.empty() || (is_local(node) && !local.what)) return;
  auto stamp = stamp_of(sender, shard_, kind);
  if (!stamp) return;
  if (!local.what) return (void)link_.send(node, {.header = h, .stamp = std::move(*stamp), .payload = encode(message)});
  if (admits(*local.what->owner, h.from, kind, *stamp)) local.what->handle(message, {h, std::nullopt});
}

void shard_route::cancel(message_kind kind, std::uint64_t number) {
  unique_lock lock(mutex_);
  const auto cancelled = kind_state_of(kind).open.extract(number);
  lock.unlock();
  if (cancelled) cancelled.mapped()->drop();
}

std::int64_t shard_route::waited_ms(message_kind kind, std::uint64_t number) const {
  const lock_guard lock(mutex_);
  const auto& all = kind_states_[static_cast<std::size_t>(kind)].open;
  const auto found = all.find(number);
  return found == all.end() ? 0 : std::max<std::int64_t>(0, time_.steady_ms() - found->second->since_ms);
}

void shard_route::add_waits(const endpoint_state& sender, std::vector<request_wait>& all) const {
  const auto now_ms = time_.steady_ms();
  const lock_guard lock(mutex_);
  for (const auto& r : open_requests())
    if (r->sender.get() == &sender && now_ms >= r->since_ms) all.push_back({shard_, r->to.node, r->kind, r->purpose, now_ms - r->since_ms});
}

std::vector<shard_route::action> shard_route::remove_requests_of(const endpoint_state& sender) {
  std::vector<action> removed;
  const lock_guard lock(mutex_);
  for (const auto& r : open_requests()) {
    if (r->sender.get() != &sender) continue;
    abandon_attempt(*r);
    kind_state_of(r->kind).open.erase(r->number);
    removed.push_back({{}, r, {}, {}, call_failure{reason::unavailable, r->progress}});
  }
  return removed;
}

// The node to which a request for this destination goes now. The name is empty while no leader is known.
const std::string& shard_route::target_node(const destination& to) const {
  if (to.as == destination::role::node) return to.node;
  return to.as == destination::role::replica && link_.has_replica != nullptr && *link_.has_replica ? node_ : leader_.node;
}

// Whether the destination has changed since the latest attempt, so that a new attempt would go to another node or carry another term.
bool shard_route::has_moved(const open_request& r) const {
  const auto& node = target_node(r.to);
  return !node.empty() && !is_bound_to_process(r) && (node != r.latest.node || term_for(r.to) != r.latest.term);
}

// Whether the request should be sent again. A node that is still replying to earlier requests is merely busy, and a resend would add to its
// load. A request therefore counts as lost only if a later request has got a reply, or if the node has stopped replying, as in TCP's RACK
// (RFC 8985). An idempotent request is resent after a fixed time instead, because its handler may ignore it.
bool shard_route::may_be_lost(const open_request& r, std::int64_t now_ms) {
  const auto& a = r.latest;
  const auto interval_ms = resend_interval.count();
  if (a.is_lost) return true;
  if (!a.is_local) now_ms = link_ms();
  if (r.repeats == repetition::idempotent) return now_ms - a.sent_ms >= (a.copies == 1 && !r.is_poll ? interval_ms / 2 : interval_ms);
  const auto& l = kind_state_of(r.kind);
  return now_ms - a.sent_ms >= interval_ms && (a.sent_ms < l.replied_up_to_ms || now_ms - l.last_reply_ms >= interval_ms);
}

std::optional<reason> shard_route::reason_to_fail(open_request& r, std::int64_t now_ms) const {
  if (!r.call || (is_handled_locally(r) && changes_state(r.repeats))) return std::nullopt;
  if (r.call->follows_availability && is_down()) return reason::unavailable;
  if (r.call->follows_availability && is_restarting())
    r.deadline_ms = std::max(r.deadline_ms, now_ms + answer_after_restart_within.count());
  if (now_ms >= r.deadline_ms) return reason::timed_out;
  if (r.latest.is_open) return std::nullopt;
  if (r.call->leader_wait_max && now_ms - r.since_ms >= r.call->leader_wait_max->count()) return reason::timed_out;
  if (r.progress == completion::not_done && !target_node(r.to).empty() && r.is_abandoned()) return reason::abandoned;
  return std::nullopt;
}

// Plans to send another copy of the latest attempt, or the first copy of a new attempt.
shard_route::action shard_route::plan_copy(const request_ptr& r, std::int64_t now_ms) {
  action planned;
  auto& a = r->latest;
  const bool is_bound = is_bound_to_process(*r);
  const auto& node = is_bound ? a.node : target_node(r->to);
  const auto term = is_bound ? a.term : term_for(r->to);
  if (is_handled_locally(*r) || node.empty() || (r->repeats == repetition::keyed && term < a.term)) return planned;
  const bool is_here = is_local(node);
  if (is_here && !kind_state_of(r->kind).served_by) return planned;  // set_handler() sends the request once there is a handler
  if (planned.inside = r->sender->gate.enter(); !planned.inside) return planned;
  if (is_here) planned.local = enter_handler(r->kind);
  if (!a.is_open || a.node != node || a.term != term) {
    abandon_attempt(*r);
    assert_that(may_begin_attempt(*r), "a change without a key is repeated only if it is proven not to be executed");
    a = {a.number + 1, true, is_here, node, term, r->repeats == repetition::at_most_once ? sessions_[node] : 0};
  }
  // Once a request has been sent to another node, its outcome is unknown, so each further attempt needs an idempotency key. Even if the
  // node declines the request, it may have executed the request and then restarted.
  if (r->repeats == repetition::keyed && !is_here) {
    r->needs_key = true;
    r->progress = completion::unknown;
  }
  ++a.copies;
  a.sent_ms = is_here ? now_ms : link_ms();
  a.is_lost = false;
  planned.request = r;
  static_cast<request_header&>(planned.origin) = {.kind = r->kind,
                                                  .repeats = r->repeats,
                                                  .to = shard_,
                                                  .from = r->sender->shard,
                                                  .session = session_,
                                                  .number = r->number,
                                                  .attempt = a.number,
                                                  .term = a.term,
                                                  .receiver_session = a.session,
                                                  .oldest_open = kind_state_of(r->kind).open.begin()->first,
                                                  .time_left_ms = r->call ? std::max<std::int64_t>(1, r->deadline_ms - now_ms) : 0,
                                                  .needs_key = r->needs_key};
  if (!is_here) planned.origin.node = a.node;
  return planned;
}

// Removes the request, and plans to report its failure. If the sender's endpoint is closing, does nothing, because the endpoint ends the
// request itself.
shard_route::action shard_route::plan_failure(request_ptr r, reason why) {
  auto inside = r->sender->gate.enter();
  if (!inside) return {};
  auto node = r->latest.is_open || why == reason::lost ? r->latest.node : std::string();
  abandon_attempt(*r);
  kind_state_of(r->kind).open.erase(r->number);
  call_failure failure{why, r->progress, std::move(node)};
  return {std::move(inside), std::move(r), {}, {}, std::move(failure)};
}

// Returns all open requests. The requests of each kind are in the order in which they were made.
std::vector<shard_route::request_ptr> shard_route::open_requests() const {
  std::vector<request_ptr> all;
  for (const auto& l : kind_states_)
    for (const auto& [number, r] : l.open) all.push_back(r);
  return all;
}

// Finds the open request to which a reply belongs. Returns null if the request has ended, or was made before this node restarted.
shard_route::request_ptr shard_route::find(const request_header& replied_to) {
  const auto& all = kind_state_of(replied_to.kind).open;
  const auto found = all.find(replied_to.number);
  return found == all.end() || replied_to.session != session_ ? nullptr : found->second;
}

void shard_route::execute(action&& a) {
  const auto inside = std::move(a.inside);  // keeps the sender's endpoint from closing until this function returns
  const auto local = std::move(a.local);
  const auto& r = a.request;
  auto& origin = a.origin;
  if (!r) return;
  if (a.failure) return r->fail(std::move(*a.failure));
  auto stamp = stamp_of(*r->sender, shard_, r->kind);
  if (!stamp) return handle_unsent(origin, false);
  if (local.what) {
    if (grants_lookups(r->kind)) local.what->owner->holders.add(origin.from, node_, false);
    if (admits(*local.what->owner, origin.from, r->kind, *stamp)) local.what->handle(r->message(), std::move(origin));
  } else if (!link_.send(*origin.node, {.header = origin, .stamp = std::move(*stamp), .payload = r->encode()})) {
    handle_unsent(origin, true);
  }
}

// Handles a transmission of a request that could not be sent. The attempt ends only if this was its only transmission, because an earlier
// transmission may have arrived.
void shard_route::handle_unsent(const request_header& copy, bool is_unreachable) {
  unique_lock lock(mutex_);
  const auto r = find(copy);
  if (!r || r->latest.number != copy.attempt || --r->latest.copies > 0) return;
  abandon_attempt(*r);
  if (!is_unreachable || !r->call || r->to.as != destination::role::node) return;
  auto failure = plan_failure(r, reason::lost);
  lock.unlock();
  execute(std::move(failure));
}

// A response from this process is passed in `response`. For a response from another node, `response` is null, and `encoded` has the bytes.
void shard_route::handle_response(const std::string& node, const request_header& h, std::string_view stamp, void* response,
                                  std::string_view encoded) {
  const auto counts = [&h](const request_ptr& r) { return r && (!changes_state(r->repeats) || r->latest.number == h.attempt); };
  std::shared_ptr<void> inside, decoded;
  unique_lock lock(mutex_);
  const auto r = find(h);
  if (!counts(r)) return;
  if (inside = r->sender->gate.enter(); !inside) return;
  if (response == nullptr || r->sender->guard.admit) {
    lock.unlock();
    if (!admits(*r->sender, shard_, h.kind, stamp)) return;
    if (response == nullptr) decoded = r->decode_response(encoded);
    lock.lock();
    if (!counts(find(h))) return;
  }
  auto& l = kind_state_of(h.kind);
  if (decoded) note_reply(*r);
  l.open.erase(h.number);
  const bool ends_batch = h.number == l.batch_end && !l.batch.empty();
  lock.unlock();
  if (grants_lookups(h.kind)) r->sender->holders.add(shard_, node, true);
  r->complete(decoded ? decoded.get() : response);
  if (ends_batch) release_batch(h.kind);
}

// Handles a node's reply that it will not execute an attempt (a decline). Normally the next tick begins a new attempt. The new attempt
// begins at once if it is more likely to succeed, because the reply has revealed the node's session id, or because the leader has changed.
void shard_route::handle_decline(const request_header& h, completion progress) {
  unique_lock lock(mutex_);
  const auto r = find(h);
  if (!r || !r->latest.is_open || r->latest.number != h.attempt) return;
  auto& a = r->latest;
  bool has_learnt_session = false;
  if (!a.is_local) note_reply(*r);
  if (!a.is_local && r->repeats == repetition::at_most_once && a.session != h.receiver_session) {
    sessions_[a.node] = h.receiver_session;
    has_learnt_session = a.session == 0;
    // If no session id was known for the node, the node has declined for that reason, and has not executed the request. If another id was
    // known, the node has restarted, and may have executed the request before the restart.
    progress = has_learnt_session ? completion::not_done : completion::unknown;
  }
  end_attempt(*r, progress);
  auto next = !may_begin_attempt(*r)                ? plan_failure(r, reason::lost)
              : has_learnt_session || has_moved(*r) ? plan_copy(r, time_.steady_ms())
                                                    : action();
  lock.unlock();
  execute(std::move(next));
}

void shard_route::note_reply(const open_request& r) {
  auto& l = kind_state_of(r.kind);
  l.last_reply_ms = link_ms();
  l.replied_up_to_ms = std::max(l.replied_up_to_ms, r.latest.sent_ms);
  l.has_logged_undecodable = false;
}

void shard_route::release_batch(message_kind kind) {
  std::vector<action> copies;
  unique_lock lock(mutex_);
  auto& l = kind_state_of(kind);
  for (const auto number : std::exchange(l.batch, {})) {
    const auto held = l.open.find(number);
    if (held == l.open.end()) continue;
    copies.push_back(plan_copy(held->second, time_.steady_ms()));
    l.batch_end = number;
  }
  lock.unlock();
  for (auto& a : copies) execute(std::move(a));
}

bool shard_route::has_ended(const endpoint_state& asker) const {
  if (is_declared_ended_) return true;
  const auto has_node_ended = [this](const std::string& node) { return node != node_ && link_.has_ended(node); };
  const auto holders = asker.holders.of(shard_);
  if (holders.empty() || !std::ranges::all_of(holders, has_node_ended)) return false;
  if (const auto leading = leader().node; !leading.empty() && !has_node_ended(leading)) return false;
  return asker.holders.of(shard_) == holders;  // another node may have sent a request meanwhile
}

// Serving requests

void shard_route::set_handler(message_kind kind, std::shared_ptr<const handler> h) {
  const bool is_added = h != nullptr;
  unique_lock lock(mutex_);
  auto& l = kind_state_of(kind);
  assert_that(!is_added || !l.served_by, "a kind of message has one handler for each shard");
  std::swap(l.served_by, h);
  const bool is_awaited = is_added && !l.open.empty();
  lock.unlock();
  if (is_awaited) tick();
}

// Returns the handler for this kind of message, and keeps its endpoint from closing. The endpoint is certainly still open, because an
// endpoint removes its handlers before it closes.
shard_route::entered_handler shard_route::enter_handler(message_kind kind) {
  const auto& h = kind_state_of(kind).served_by;
  return h ? entered_handler{h->owner->gate.enter(), h} : entered_handler();
}

void shard_route::serve(const std::string& node, const request_envelope& request) {
  request_origin origin{request.header, node};
  if (origin.repeats == repetition::at_most_once && origin.receiver_session != session_) return decline(origin, completion::not_done);
  unique_lock lock(mutex_);
  const auto here = enter_handler(origin.kind);
  lock.unlock();
  if (here.what && !admits(*here.what->owner, origin.from, origin.kind, request.stamp)) return;
  const auto message = here.what ? here.what->decode(request.payload) : nullptr;
  bool is_addressed = true;
  if (origin.repeats != repetition::idempotent) {
    lock.lock();
    const auto seen = kind_state_of(origin.kind).served.receive(origin);
    is_addressed = !changes_state(origin.repeats) || origin.term == 0 || (leader_.node == node_ && leader_.term == origin.term);
    lock.unlock();
    if (seen.reply) link_.send(node, *seen.reply);
    if (!seen.is_new) return;
  }
  if (!here.what || !is_addressed) return decline(origin, completion::not_done);
  if (grants_lookups(origin.kind)) here.what->owner->holders.add(origin.from, node, false);
  here.what->handle(message.get(), std::move(origin));
}

void shard_route::respond(const endpoint_state& server, const request_origin& to, void* response, encode_function encode) {
  if (to.number == 0) return;
  auto stamp = stamp_of(server, to.from, to.kind);
  if (!stamp) return;
  if (!to.node) return handle_response(node_, to, *stamp, response, {});
  reply(*to.node, {.is = request_envelope::type::response, .header = to, .stamp = std::move(*stamp), .payload = encode(response)});
}

void shard_route::decline(const request_origin& to, completion progress) {
  if (to.number == 0) return;
  if (!to.node) return handle_decline(to, progress);
  reply(*to.node, {.is = request_envelope::type::decline, .header = to, .progress = progress});
}

void shard_route::reply(const std::string& node, request_envelope envelope) {
  auto& h = envelope.header;
  if (h.repeats == repetition::at_most_once) h.receiver_session = session_;
  if (h.repeats != repetition::idempotent) {
    const lock_guard lock(mutex_);
    kind_state_of(h.kind).served.complete(envelope);
  }
  link_.send(node, envelope);
}

// Declines the requests of a handler whose endpoint has closed, and which will therefore never respond. The senders must be told, because a
// new endpoint may be opened in the same term, in which case no leader change would start a new attempt.
void shard_route::decline_unanswered(message_kind kind) {
  unique_lock lock(mutex_);
  auto unanswered = kind_state_of(kind).served.unanswered();
  for (const auto& [number, r] : kind_state_of(kind).open)
    if (r->latest.is_open && r->latest.is_local)
      unanswered.push_back({{.kind = kind, .session = session_, .number = number, .attempt = r->latest.number}, std::nullopt});
  lock.unlock();
  for (const auto& origin : unanswered) decline(origin, completion::unknown);
}

}  // namespace crema::actors
