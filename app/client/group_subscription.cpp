#include "app/client/group_subscription.hpp"

#include <algorithm>
#include <exception>
#include <nlohmann/json.hpp>
#include <utility>

#include "core/base/process/assertion.hpp"
#include "core/base/process/backoff.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/encoding/json.hpp"

namespace crema {

namespace {

using std::chrono::milliseconds;

constexpr std::int64_t claim_wait_ms = 5000;
// After this time, the offset is committed even if the batch is only partly handled. A subscription with a slow handler then keeps its
// claim (its exclusive right to handle the batch), and few events are delivered again after a crash.
constexpr std::int64_t commit_after_ms = 1000;
constexpr milliseconds redelivery_min{100}, redelivery_max{5000}, last_commit_wait_max{5000}, subscription_age_max{60'000};
constexpr const char* member_name = "subscription";

// Returns the route to the group coordinator, which is the leader of shard 0. Returns null if this node is the coordinator.
other_nodes* remote_coordinator(system_facade& facade) {
  auto* const others = facade.shard(0).others();
  return others != nullptr && !others->leader_is_local() ? others : nullptr;
}

std::optional<rejection> rejection_in(const result<node_response>& answer) {
  if (!answer) return answer.why();
  if (answer->status < 300) return std::nullopt;
  const auto problem = json_or_discarded(answer->body);
  return rejection::failed(problem.is_object() ? problem.value("detail", answer->body) : answer->body);
}

// Returns the receipt of the claimed batch, or an empty string if there are no new events.
std::string receipt_in(const node_response& answer) {
  constexpr std::string_view before = "Crema-Receipt: ";
  const auto line = answer.headers.find(before);
  if (line == std::string::npos) return {};
  const auto first = line + before.size();
  return answer.headers.substr(first, answer.headers.find('\r', first) - first);
}

bool is_ready(const std::future<void>& f) { return f.wait_for(milliseconds(0)) == std::future_status::ready; }

}  // namespace

// Shared by all copies of one received_event. If the last copy is destroyed without an acknowledgement, the delivery has failed.
class group_subscription::delivery_token {
 public:
  delivery_token(std::weak_ptr<group_subscription> of, std::uint64_t number) : of_(std::move(of)), number_(number) {}
  ~delivery_token() { end(false); }

  void end(bool is_acknowledged) {
    const auto to = has_ended_.exchange(true) ? nullptr : of_.lock();
    if (!to) return;
    to->queue_.post([to, number = number_, is_acknowledged] { to->on_delivery_ended(number, is_acknowledged); });
    if (is_acknowledged) to->link_->run_until();
  }

 private:
  const std::weak_ptr<group_subscription> of_;
  const std::uint64_t number_;
  std::atomic<bool> has_ended_ = false;
};

group_subscription::group_subscription(std::shared_ptr<const node_link> link, std::string name, std::vector<const record_type*> events,
                                       detail::client_port::event_receiver handler)
    : link_(std::move(link)),
      name_(std::move(name)),
      events_(std::move(events)),
      handler_(std::move(handler)),
      progressed_ms_(link_->now_ms()),
      queue_(link_->make_queue("subscription")) {}

// Returns a callback that runs `next` on the queue exactly once. If the feed destroys the callback without calling it, `next` gets a
// rejection.
template <class T>
std::function<void(result<T>)> group_subscription::continuation(void (group_subscription::*next)(result<T>)) {
  struct once {
    std::shared_ptr<group_subscription> self;
    void (group_subscription::*step)(result<T>);

    void call(result<T> r) {
      if (const auto to = std::exchange(self, nullptr)) to->queue_.post([to, step = step, r] { (*to.*step)(r); });
    }
    ~once() { call(rejection::stopped("The events cannot be read now. The subscription tries again.")); }
  };
  return [shared = std::shared_ptr<once>(new once{shared_from_this(), next})](result<T> r) { shared->call(std::move(r)); };
}

// Parses the receipt (the token that identifies a claimed batch), and calls work(const node_link::ports&, feed::receipt). Receipts are
// stored as text, because a parsed receipt points to the feed's topics, which do not survive a restart of the node.
template <class Work>
void group_subscription::on_feed(const std::string& receipt, Work work) const {
  link_->use([&](const node_link::ports& node) {
    if (auto parsed = feed::parse_receipt(receipt, node.feed().topics())) work(node, std::move(*parsed));
  });
}

void group_subscription::start() {
  queue_.post([self = shared_from_this()] {
    // On a restart, do nothing if a claim, read or commit is in flight: its callback continues the subscription.
    if (std::exchange(self->has_started_, true) && !std::exchange(self->is_delivering_, false)) return;
    self->batch_.reset();
    self->claim();
  });
}

void group_subscription::stop() {
  if (is_stopped_.exchange(true)) return;
  const auto released = std::make_shared<std::promise<void>>(), committed = std::make_shared<std::promise<void>>();
  const auto is_released = released->get_future(), is_committed = committed->get_future();
  const bool waits = !queue_.is_called_from_task();
  const auto release = [self = shared_from_this(), released, committed] {
    self->handler_ = nullptr;
    released->set_value();
    if (self->is_delivering_) self->commit();
    self->is_committing_ ? void(self->last_commit_ = std::move(*committed)) : committed->set_value();
  };
  queue_.post([this, release] { queue_.post(release); });  // posted twice, so that it runs after the acknowledgement of a running handler
  if (!waits) return;
  if (link_->is_virtual()) {
    link_->run_until([&] { return is_ready(is_committed); });
    while (queue_.run_due()) {}  // run the remaining tasks even if the node has stopped
    return;
  }
  is_released.wait();
  is_committed.wait_for(last_commit_wait_max);
}

void group_subscription::claim() {
  if (is_stopped_) return;
  const auto done = continuation(&group_subscription::on_claimed);
  link_->use([&](const node_link::ports& node) {
    if (auto* const coordinator = remote_coordinator(node.facade)) {
      const auto query = form_encoded({{"group", name_},
                                       {"member", member_name},
                                       {"size", std::to_string(node.batch_size)},
                                       {"waitMs", std::to_string(std::min(claim_wait_ms, node.feed().settings().wait_ms_max))}});
      return coordinator->ask_leader({"GET", "/events?" + query, {}, {}}, [done](const result<node_response>& answer) {
        const auto why = rejection_in(answer);
        why ? done(*why) : done(receipt_in(*answer));
      });
    }
    auto& from = node.feed();
    const feed::batch_request wanted{name_,           member_name,   from.topics().find(node.facade.system().name),
                                     node.batch_size, claim_wait_ms, [](std::string&, const stored_event&) {}};
    from.post([&from, wanted, done] {
      feed::take_batch(from, wanted, [done](const result<feed::batch>& b) { b ? done(b->receipt_text) : done(b.why()); });
    });
  });
}

void group_subscription::on_claimed(result<std::string> receipt) {
  if (!receipt) return claim_after(record_failure({}, receipt.why().detail));
  if (receipt->empty()) {  // there are no new events for this member
    unique_lock lock(mutex_);
    failures_.clear();
    progressed_ms_ = link_->now_ms();
    lock.unlock();
    return claim();
  }
  batch_ = batch{.receipt = *receipt, .claimed_ms = link_->now_ms()};
  const auto done = continuation(&group_subscription::on_read);
  on_feed(*receipt, [&](const node_link::ports& node, const feed::receipt& r) {
    batch_->partition = r.partition;
    node.feed().post([&from = node.feed(), r, done] { feed::read_batch(from, r, done); });
  });
}

void group_subscription::on_read(result<std::vector<feed::partition_event>> events) {
  if (!events) {
    pause_ = record_failure({}, events.why().detail);
    return commit();
  }
  record_progress({});
  batch_->events = std::move(*events);
  deliver_next();
}

void group_subscription::deliver_next() {
  assert_that(batch_ && !is_delivering_, "a subscription delivers one event at a time, from its claimed batch");
  auto& b = *batch_;
  const auto is_wanted = [&](const auto& e) { return std::ranges::count(events_, &e.stored.event.type()) > 0; };
  while (b.handled < b.events.size() && !is_wanted(b.events[b.handled])) ++b.handled;
  if (is_stopped_ || b.handled == b.events.size() || (b.handled > 0 && link_->now_ms() - b.claimed_ms >= commit_after_ms)) return commit();
  const auto& e = b.events[b.handled].stored;
  const auto token = std::make_shared<delivery_token>(weak_from_this(), ++deliveries_);
  is_delivering_ = true;
  handler_error_ = "The handler has not acknowledged " + std::string(e.event.type().name) + " at offset " + std::to_string(e.offset);
  const auto timeline = b.receipt.substr(0, b.receipt.find(':'));
  const auto key = timeline + "-" + std::to_string(e.offset) + "-" + std::to_string(placement_hash(name_));
  try {
    handler_({e.event, e.id, e.at, e.principal, key, to_traceparent(e.trace), [token] { token->end(true); }});
    handler_error_ += '.';
  } catch (...) {
    handler_error_.append(": ").append(task_queue::current_exception_text());
    token->end(false);  // end the delivery even if the handler has kept a copy of the event
  }
}

void group_subscription::on_delivery_ended(std::uint64_t delivery, bool is_acknowledged) {
  if (delivery != deliveries_ || !std::exchange(is_delivering_, false)) return;
  if (!is_acknowledged) {
    if (!is_stopped_) pause_ = std::max(redelivery_min, record_failure(batch_->partition, handler_error_));
    return commit();
  }
  record_progress(batch_->partition);
  ++batch_->handled;
  deliver_next();
}

void group_subscription::commit() {
  assert_that(batch_ && !is_committing_, "a claimed batch is committed once");
  is_delivering_ = false;
  is_committing_ = true;
  const auto done = [next = continuation(&group_subscription::on_committed)](const std::optional<rejection>& why) {
    why ? next(*why) : next(true);
  };
  on_feed(batch_->receipt, [&](const node_link::ports& node, feed::receipt r) {
    r.next = batch_->handled == 0 ? r.first : batch_->events[batch_->handled - 1].offset + 1;
    if (auto* const coordinator = remote_coordinator(node.facade))
      return coordinator->ask_leader({"POST", "/events/acknowledgements", dump_json({{"group", name_}, {"receipt", to_text(r)}}), {}},
                                     [done](const result<node_response>& answer) { done(rejection_in(answer)); });
    node.feed().post([&at = node.feed(), name = name_, r, done] { feed::acknowledge(at, name, r, done); });
  });
}

void group_subscription::on_committed(result<bool> outcome) {
  is_committing_ = false;
  batch_.reset();
  if (last_commit_) std::exchange(last_commit_, std::nullopt)->set_value();
  if (!outcome) pause_ = std::max(pause_, record_failure({}, outcome.why().detail));
  claim_after(std::exchange(pause_, {}));
}

void group_subscription::claim_after(milliseconds pause) {
  queue_.post(
      [weak = weak_from_this()] {
        if (const auto self = weak.lock()) self->claim();
      },
      pause);
}

// Records a failure, and returns the backoff before the next attempt. The first retry has no backoff.
milliseconds group_subscription::record_failure(std::optional<std::uint32_t> partition, std::string error) {
  const lock_guard lock(mutex_);
  auto& s = failures_.try_emplace(partition, failure_streak{link_->now_ms()}).first->second;
  if (partition && s.count == 0)
    telemetry::log(telemetry::level::warn, "an event was not acknowledged, and is delivered again", {{"name", name_}, {"reason", error}});
  s.error = std::move(error);
  return s.count++ == 0 ? milliseconds(0) : process::backoff(s.count, redelivery_min, redelivery_max, 0);
}

void group_subscription::record_progress(std::optional<std::uint32_t> partition) {
  const lock_guard lock(mutex_);
  progressed_ms_ = link_->now_ms();
  failures_.erase(partition);
}

std::optional<telemetry::background_job> group_subscription::job() const {
  if (is_stopped_) return std::nullopt;
  const lock_guard lock(mutex_);
  failure_streak oldest{progressed_ms_};
  for (const auto& [partition, s] : failures_)
    if (oldest.error.empty() || s.since_ms < oldest.since_ms) oldest = {std::min(oldest.since_ms, s.since_ms), s.count, s.error};
  return telemetry::job_with_age("subscriptions/" + name_, milliseconds(link_->now_ms() - oldest.since_ms), subscription_age_max,
                                 oldest.error);
}

}  // namespace crema
