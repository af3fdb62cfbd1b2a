#include "cluster/facade/node_requests.hpp"

#include <utility>
#include "core/encoding/codec.hpp"

namespace crema::cluster {

namespace {

// FROZEN. A request for the leader is answered by no other node: that says not_leading.
enum class request_kind : std::uint8_t { request = 1, request_for_leader = 2, answer = 3, not_leading = 4 };

// Stopping a context waits for its work in flight.
constexpr std::int64_t leader_limit_ms = 120'000, each_limit_ms = 2'000;
constexpr std::int64_t without_leader_ms = 5'000;  // the part of that time spent waiting for a leader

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

void node_requests::ask_leader(const node_request& asked, node_responses done) {
  ask({asked, std::move(done), parts_.time.steady_ms() + leader_limit_ms, true, {}});
}

void node_requests::ask_all(const node_request& asked, std::function<void(std::vector<node_response>)> done) {
  struct gathering {
    std::mutex mutex;
    std::size_t ended = 0;
    std::vector<node_response> answers;
  };
  const auto nodes = parts_.reachable();
  if (nodes.empty()) return done({});
  const auto take = [all = std::make_shared<gathering>(), count = nodes.size(), done = std::move(done)](result<node_response> a) {
    std::unique_lock lock(all->mutex);
    if (a) all->answers.push_back(std::move(*a));
    if (++all->ended < count) return;
    lock.unlock();
    done(std::move(all->answers));
  };
  for (const auto& node : nodes) ask({asked, take, parts_.time.steady_ms() + each_limit_ms, false, node});
}

void node_requests::ask(waiting w) {
  std::unique_lock lock(mutex_);
  const auto number = waiting_.add(std::move(w));
  lock.unlock();
  pass_on(number);
}

// To the leader, which may be this node by now, or to the node that it is for.
void node_requests::pass_on(std::uint64_t number) {
  const auto leader = parts_.leader();
  std::unique_lock lock(mutex_);
  auto* const w = waiting_.find(number);
  if (w == nullptr) return;
  if (w->for_leader) w->sent_to = leader;
  const auto to = w->sent_to;
  if (to.empty()) return;
  if (to != parts_.node) {
    auto message = encode(w->for_leader ? request_kind::request_for_leader : request_kind::request, number, w->asked);
    lock.unlock();
    if (!parts_.send(to, std::move(message))) keep_unsent(number);
    return;
  }
  const auto own = waiting_.take(number);
  lock.unlock();
  const std::lock_guard handling(handler_mutex_);
  if (handler_)
    handler_(own.asked, own.done);
  else
    own.done(lost({}));
}

void node_requests::answer_by(handler h) {
  const std::lock_guard lock(handler_mutex_);
  handler_ = std::move(h);
}

void node_requests::answer(const std::string& node, std::uint64_t number, bool for_leader, node_request asked) {
  if (for_leader && !leader_is_local()) {
    (void)parts_.send(node, encode(request_kind::not_leading, number));
    return;
  }
  const auto reply = [weak = weak_from_this(), node, number](const node_response& a) {
    if (const auto self = weak.lock()) (void)self->parts_.send(node, encode(request_kind::answer, number, a));
  };
  const std::lock_guard lock(handler_mutex_);
  if (handler_) handler_(std::move(asked), reply);  // else the node is stopping, and the peer will see the disconnect
}

// The request was not delivered. One for the leader may go to the next leader; an unreachable node gives no response.
void node_requests::keep_unsent(std::uint64_t number) {
  const std::lock_guard lock(mutex_);
  auto* const w = waiting_.find(number);
  if (w == nullptr) return;
  if (!w->for_leader) w->deadline_ms = 0;
  w->sent_to.clear();
}

void node_requests::receive_response(const std::string& node, std::uint64_t number, node_response a) {
  std::unique_lock lock(mutex_);
  if (const auto* const w = waiting_.find(number); w == nullptr || w->sent_to != node) return;  // answered, or another node has it
  const auto answered = waiting_.take(number);
  lock.unlock();
  answered.done(std::move(a));
}

void node_requests::receive(const std::string& node, std::string_view message) {
  wire::reader in(message);
  const auto kind = static_cast<request_kind>(in.byte());
  const auto number = in.varint();
  switch (kind) {
    case request_kind::request:
    case request_kind::request_for_leader: return answer(node, number, kind == request_kind::request_for_leader, decode<node_request>(in));
    case request_kind::answer: return receive_response(node, number, decode<node_response>(in));
    case request_kind::not_leading: return keep_unsent(number);
  }
  throw decode_error("a node sent a message that is neither a request nor a response");
}

void node_requests::lose(const std::string& node) {
  std::unique_lock lock(mutex_);
  const auto over = waiting_.take_if([&](const waiting& w) { return w.sent_to == node && !(w.for_leader && only_reads(w.asked)); });
  for (const auto number : waiting_.numbers_if([&](const waiting& w) { return w.sent_to == node; })) waiting_.find(number)->sent_to.clear();
  lock.unlock();
  for (const auto& w : over) w.done(lost(w.sent_to));
}

void node_requests::tick() {
  if (leader_wait_timed_out_ && has_leader()) leader_wait_timed_out_ = false;
  const auto now_ms = parts_.time.steady_ms();
  std::unique_lock lock(mutex_);
  const auto over = waiting_.take_if([&](const waiting& w) {
    return now_ms >= (w.sent_to.empty() ? w.deadline_ms - leader_limit_ms + without_leader_ms : w.deadline_ms);
  });
  const auto unsent = waiting_.numbers_if([](const waiting& w) { return w.sent_to.empty(); });
  lock.unlock();
  for (const auto& w : over) w.done(lost(w.sent_to));
  for (const auto number : unsent) pass_on(number);
}

}  // namespace crema::cluster
