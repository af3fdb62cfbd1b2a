#include "cluster/facade/node_requests.hpp"

#include <memory>
#include <utility>

#include "cluster/byte_layout.hpp"

namespace crema::cluster {

namespace {

using namespace std::chrono_literals;

// A request to the leader gets a long time limit, because some management requests are slow. For example, stopping a bounded context waits
// until its running commands have finished.
constexpr actors::call_options leader_call_options{.time_limit = 120s, .leader_wait_max = 5s}, broadcast_call_options{.time_limit = 2s};

struct operator_response {
  node_response is;

  std::string encode() const { return cluster::encode(is.status, is.content_type, is.headers, is.body); }
  static operator_response decode(std::string_view bytes) {
    wire::reader in(bytes);
    node_response a;
    decoder{in}(a.status, a.content_type, a.headers, a.body);
    if (a.status < 200 || a.status > 599) throw decode_error("a node responded with an unknown status");
    return {std::move(a)};
  }
};

template <actors::message_kind Kind, actors::repetition Repeats>
struct operator_request {
  static constexpr auto kind = Kind;
  static constexpr auto repeats = Repeats;
  using response = operator_response;

  node_request is;

  std::string encode() const { return cluster::encode(is.method, is.target, is.body, is.base); }
  static operator_request decode(std::string_view bytes) {
    wire::reader in(bytes);
    node_request r;
    decoder{in}(r.method, r.target, r.body, r.base);
    return {std::move(r)};
  }
};
using operator_read = operator_request<actors::message_kind::operator_read, actors::repetition::single_flight>;
using operator_change = operator_request<actors::message_kind::operator_change, actors::repetition::at_most_once>;

rejection lost(const std::string& node) {
  if (node.empty()) return rejection::stopped("Only the shard's leader can handle this request, and no leader can be reached. Try again.");
  return rejection::outcome_unknown("The node '" + node + "' did not answer");
}

bool only_reads(const node_request& r) { return r.method == "GET" || r.method == "HEAD" || r.method == "OPTIONS"; }

}  // namespace

node_requests::node_requests(parts p)
    : parts_(std::move(p)), route_(parts_.layer.route(parts_.shard)), endpoint_(parts_.layer, parts_.shard) {
  const auto serve = [this](shard_id, const auto& request, const actors::responder<operator_response>& respond) {
    const bool is_for_other_node = respond.origin().term != 0 && !leader_is_local();
    unique_lock lock(handler_mutex_);
    if (handler_ && !is_for_other_node) return handler_(request.is, [respond](node_response a) { respond({std::move(a)}); });
    lock.unlock();
    respond.decline();  // without a handler, the node is starting or stopping
  };
  endpoint_.handle<operator_read>(serve);
  endpoint_.handle<operator_change>(serve);
}

void node_requests::ask_leader(const node_request& asked, node_responses done) {
  ask(parts_.shard, asked, leader_call_options, std::move(done));
}

void node_requests::ask_all(const node_request& asked, std::function<void(std::vector<node_response>)> done) {
  struct collected_responses {
    crema::mutex mutex;
    std::size_t ended GUARDED_BY(mutex) = 0;
    std::vector<node_response> answers GUARDED_BY(mutex);
  };
  const auto nodes = parts_.reachable();
  if (nodes.empty()) return done({});
  const auto collect = [all = std::make_shared<collected_responses>(), count = nodes.size(),
                        done = std::move(done)](result<node_response> a) {
    unique_lock lock(all->mutex);
    if (a) all->answers.push_back(std::move(*a));
    if (++all->ended < count) return;
    auto answers = std::move(all->answers);
    lock.unlock();
    done(std::move(answers));
  };
  for (const auto& node : nodes) ask(actors::destination::on_node(parts_.shard, node), asked, broadcast_call_options, collect);
}

void node_requests::ask(actors::destination to, const node_request& asked, const actors::call_options& options, node_responses done) const {
  auto callback = [done = std::move(done)](const actors::request_result<operator_response>& r) {
    r.response != nullptr ? done(std::move(r.response->is)) : done(lost(r.failure.node));
  };
  if (only_reads(asked)) return endpoint_.call(std::move(to), operator_read{asked}, options, std::move(callback));
  endpoint_.call(std::move(to), operator_change{asked}, options, std::move(callback));
}

void node_requests::set_request_handler(handler h) {
  const lock_guard lock(handler_mutex_);
  handler_ = std::move(h);
}

void node_requests::tick() {
  if (leader_wait_timed_out_ && has_leader()) leader_wait_timed_out_ = false;
}

}  // namespace crema::cluster
