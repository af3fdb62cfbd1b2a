#include "cluster/facade/node_requests.hpp"

#include <algorithm>
#include <utility>
#include "core/encoding/codec.hpp"

namespace crema::cluster {

namespace {

// FROZEN: docs/formats/peer-protocol.md.
enum class request_kind : std::uint8_t {
  request = 1,
  request_for_leader = 2,
  answer = 3,
  not_leading = 4,
  other_session = 5,
  ask_again = 6
};

// Stopping a context waits for its work in flight.
constexpr std::int64_t leader_limit_ms = 120'000, each_limit_ms = 2'000;
constexpr std::int64_t without_leader_ms = 5'000;  // the part of that time spent waiting for a leader
constexpr std::int64_t resend_request_after_ms = 500;
constexpr std::uint64_t any_term = 0;  // a former leader still knows what it has answered

rejection lost(const std::string& node) {
  if (node.empty()) return rejection::stopped("Only the leader has this information, and no leader can be reached; try again.");
  return rejection::outcome_unknown("The node '" + node + "' did not answer");
}

bool only_reads(const node_request& r) { return r.method == "GET" || r.method == "HEAD" || r.method == "OPTIONS"; }

}  // namespace

void layout(auto& io, is<node_request> auto& r) { io(r.method, r.target, r.body, r.base); }
void layout(auto& io, is<node_response> auto& a) {
  io(a.status);
  io.require(a.status >= 200 && a.status <= 599, "a node responded with an unknown status");
  io(a.content_type, a.headers, a.body);
}

struct node_requests::forwarded {
  bool for_leader = false;
  std::uint64_t session = 0, oldest_open = 0;  // of the sender, as client_sessions has them
  std::uint64_t receiver_session = 0;
  node_request asked;
};

bool node_requests::waiting::may_have_changed() const { return !only_reads(asked) && latest.session != 0 && latest.copies > 0; }

node_requests::node_requests(parts p)
    : parts_(std::move(p)), session_(actors::random_source(parts_.seed).next() | 1U), waiting_(parts_.seed) {}

void node_requests::ask_leader(const node_request& asked, node_responses done) {
  ask({asked, std::move(done), {}, parts_.time.steady_ms()});
}

void node_requests::ask_all(const node_request& asked, std::function<void(std::vector<node_response>)> done) {
  struct gathering {
    crema::mutex mutex;
    std::size_t ended GUARDED_BY(mutex) = 0;
    std::vector<node_response> answers GUARDED_BY(mutex);
  };
  const auto nodes = parts_.reachable();
  if (nodes.empty()) return done({});
  const auto take = [all = std::make_shared<gathering>(), count = nodes.size(), done = std::move(done)](result<node_response> a) {
    unique_lock lock(all->mutex);
    if (a) all->answers.push_back(std::move(*a));
    if (++all->ended < count) return;
    auto answers = std::move(all->answers);
    lock.unlock();
    done(std::move(answers));
  };
  for (const auto& node : nodes) ask({asked, take, node, parts_.time.steady_ms()});
}

void node_requests::ask(waiting w) {
  unique_lock lock(mutex_);
  const auto number = waiting_.add(std::move(w));
  lock.unlock();
  pass_on(number);
}

// Sends another copy of the request's attempt, or begins one: with its addressee or the leader, which may be this node by now.
void node_requests::pass_on(std::uint64_t number) {
  const auto leader = parts_.leader();
  unique_lock lock(mutex_);
  auto* w = waiting_.find(number);
  if (w == nullptr) return;
  const bool for_leader = w->addressee.empty();
  if (w->latest.node.empty() || (for_leader && !leader.empty() && leader != w->latest.node && !w->may_have_changed())) {
    const auto next = for_leader ? leader : w->addressee;
    if (next.empty()) return;
    w = waiting_.find(number = end_attempt(number));
    w->latest = {next, sessions_[next]};
  }
  if (const auto to = w->latest.node; to != parts_.node) {
    ++w->latest.copies;
    w->latest.sent_ms = parts_.time.steady_ms();
    const auto kind = for_leader ? request_kind::request_for_leader : request_kind::request;
    auto message = encode(kind, number, session_, waiting_.oldest(), w->latest.session, w->asked);
    lock.unlock();
    if (parts_.send(to, std::move(message))) return;
    lock.lock();
    if (w = waiting_.find(number); w == nullptr || --w->latest.copies > 0) return;
    if (!for_leader) w->asked_ms -= each_limit_ms;  // nobody waits for an unreachable node
    end_attempt(number);
    return;
  }
  const auto own = waiting_.take(number);
  lock.unlock();
  const lock_guard handling(handler_mutex_);
  if (handler_)
    handler_(own.asked, own.done);
  else
    own.done(lost({}));
}

// Returns the request's new number, so late answers to the attempt match nothing.
std::uint64_t node_requests::end_attempt(std::uint64_t number) {
  if (waiting_.find(number)->latest.node.empty()) return number;
  auto w = waiting_.take(number);
  w.latest = {};
  return waiting_.add(std::move(w));
}

void node_requests::answer_by(handler h) {
  const lock_guard lock(handler_mutex_);
  handler_ = std::move(h);
}

void node_requests::serve(const std::string& node, std::uint64_t number, forwarded request) {
  const bool is_read = only_reads(request.asked);
  if (!is_read && request.receiver_session != session_)
    return (void)parts_.send(node, encode(request_kind::other_session, number, session_));
  const lock_guard handling(handler_mutex_);
  if (!handler_) return;  // the node is starting, and takes a later copy; or it is stopping, and the peer will see the disconnect
  const command_id id{request.session, number};
  unique_lock lock(mutex_);
  auto seen = served_.receive(any_term, id, request.oldest_open);
  lock.unlock();
  if (seen.answer) return (void)parts_.send(node, std::move(*seen.answer));
  if (!seen.is_new) return;
  const auto reply = [weak = weak_from_this(), node, id](std::string message, std::string to_copies) {
    const auto self = weak.lock();
    if (!self) return;
    (void)self->parts_.send(node, std::move(message));  // first, so that no answer to a copy overtakes it
    const lock_guard completing(self->mutex_);
    self->served_.complete(any_term, id, std::move(to_copies));
  };
  if (const auto refusal = encode(request_kind::not_leading, number); request.for_leader && !leader_is_local())
    return reply(refusal, refusal);
  handler_(std::move(request.asked), [reply, number, is_read](const node_response& a) {
    const auto message = encode(request_kind::answer, number, a);
    reply(message, is_read ? encode(request_kind::ask_again, number) : message);  // pages of events are too large to keep
  });
}

void node_requests::receive_response(const std::string& node, std::uint64_t number, node_response a) {
  unique_lock lock(mutex_);
  if (const auto* const w = waiting_.find(number); w == nullptr || w->latest.node != node) return;
  const auto answered = waiting_.take(number);
  lock.unlock();
  answered.done(std::move(a));
}

void node_requests::receive_session(const std::string& node, std::uint64_t number, std::uint64_t session) {
  unique_lock lock(mutex_);
  const auto* const w = waiting_.find(number);
  if (w == nullptr || w->latest.node != node) return;
  sessions_[node] = session;
  if (w->may_have_changed()) {  // in the process before
    const auto over = waiting_.take(number);
    lock.unlock();
    return over.done(lost(node));
  }
  number = end_attempt(number);
  lock.unlock();
  pass_on(number);
}

// Returns the request's new number, or 0 if the attempt has ended before.
std::uint64_t node_requests::receive_refusal(const std::string& node, std::uint64_t number) {
  const lock_guard lock(mutex_);
  const auto* const w = waiting_.find(number);
  return w != nullptr && w->latest.node == node ? end_attempt(number) : 0;
}

void node_requests::receive(const std::string& node, std::string_view message) {
  wire::reader in(message);
  const auto kind = static_cast<request_kind>(in.byte());
  const auto number = in.varint();
  switch (kind) {
    case request_kind::request:
    case request_kind::request_for_leader:
      return serve(node, number,
                   {kind == request_kind::request_for_leader, in.varint(), in.varint(), in.varint(), decode<node_request>(in)});
    case request_kind::answer: return receive_response(node, number, decode<node_response>(in));
    case request_kind::not_leading: return (void)receive_refusal(node, number);  // tick() passes it on
    case request_kind::other_session: return receive_session(node, number, in.varint());
    case request_kind::ask_again: return pass_on(receive_refusal(node, number));
  }
  throw decode_error("a node sent a message that is neither a request nor a response");
}

void node_requests::lose(const std::string& node) {
  unique_lock lock(mutex_);
  sessions_.erase(node);
  const auto over =
      waiting_.take_if([&](const waiting& w) { return w.latest.node == node && (w.addressee == node || w.may_have_changed()); });
  for (const auto number : waiting_.numbers_if([&](const waiting& w) { return w.latest.node == node; })) end_attempt(number);
  lock.unlock();
  for (const auto& w : over) w.done(lost(node));
}

void node_requests::tick() {
  if (leader_wait_timed_out_ && has_leader()) leader_wait_timed_out_ = false;
  const auto now_ms = parts_.time.steady_ms();
  unique_lock lock(mutex_);
  const auto over = waiting_.take_if([&](const waiting& w) {
    return now_ms - w.asked_ms >= (!w.addressee.empty() ? each_limit_ms : w.latest.node.empty() ? without_leader_ms : leader_limit_ms);
  });
  auto due =
      waiting_.numbers_if([&](const waiting& w) { return w.latest.node.empty() || now_ms - w.latest.sent_ms >= resend_request_after_ms; });
  lock.unlock();
  for (const auto& w : over) w.done(lost(w.latest.node));
  std::ranges::sort(due);
  for (const auto number : due) pass_on(number);
}

}  // namespace crema::cluster
