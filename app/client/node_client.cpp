#include "app/client/node_client.hpp"

#include <algorithm>
#include <bit>
#include <future>
#include <limits>
#include <stdexcept>
#include <utility>

#include <crema/text.hpp>
#include "app/client/client_query.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/text/text.hpp"
#include "core/encoding/json.hpp"
#include "core/ports/abandonable_read.hpp"
#include "core/ports/idempotency.hpp"
#include "core/reads/row_lookup.hpp"
#include "core/reads/unknown_outcome.hpp"

namespace crema {

namespace {

// The client waits this long after a command's deadline before it reports a timeout, as the HTTP server does. The engine sends its own
// response at the deadline, and that response is more informative.
constexpr std::int64_t answer_grace_ms = 1000;
constexpr std::chrono::milliseconds deadline_check_interval{50}, request_timeout_max = std::chrono::hours(1);

detail::client_port::rows versioned(std::vector<stored_row> found) {
  detail::client_port::rows all;
  for (auto& r : found) all.push_back({std::move(r.row), r.id, r.version});
  return all;
}

std::optional<rejection> error_in_command(const context_declaration& c, const detail::client_request& r) {
  const auto& type = r.command.type();
  if (std::ranges::count(c.commands, &type, &command_handler::type) == 0)
    return rejection::invalid({}, in_quotes(c.name) + " does not handle " + in_quotes(type.name) + ".");
  const auto creates = [&](const verb_declaration& v) { return v.on == verb::create && v.command == &type; };
  if (!r.to && std::ranges::none_of(c.resource->verbs, creates) && std::ranges::count(c.keyed_commands, &type) == 0)
    return rejection::invalid(
        {}, in_quotes(type.name) +
                " needs the id or key of the aggregate that receives it, because it is declared in neither on_create nor keyed_by.");
  if (!r.options.idempotency_key.empty() && !is_usable_idempotency_key(r.options.idempotency_key))
    return rejection{rejection_kind::malformed, "idempotency_key: " + std::string(usable_idempotency_key) + " are expected.",
                     "idempotency_key"};
  return std::nullopt;
}

// Runs the checks that need no stored data, and returns the request's collection.
result<collection_ref> check_request(const system_declaration& system, const detail::client_request& r) {
  if (r.options.timeout.count() < 1 || r.options.timeout > request_timeout_max)
    return rejection::invalid("timeout", "timeout: a duration from 1 ms to 1 hour is expected.");
  auto found = collection_with(system, *r.row, r.options.collection);
  if (!found) return found;
  const auto& name = resource_of(system, *found).collection;
  if (r.to && r.to->key && !has_keys(system, *found)) return rejection::invalid({}, in_quotes(name) + " has no keys; give an id.");
  if (!r.command) return found;
  if (found->view) return rejection::invalid({}, in_quotes(name) + " is a view, which takes no commands.");
  if (auto why = error_in_command(system.contexts[found->index], r)) return std::move(*why);
  return found;
}

}  // namespace

node_client::node_client(std::shared_ptr<node_link> link, const http::server_settings& settings, std::uint64_t seed)
    : link_(std::move(link)),
      sampler_(settings.trace_sample_percent, settings.trace_samples_per_s),
      seed_(seed),
      callbacks_(link_->make_queue("callbacks")),
      reads_(link_->make_queue("client reads")),
      deadlines_(link_->make_queue("deadlines")) {}

void node_client::connect(node_link::ports to) {
  link_->connect(std::move(to));
  for (const auto& s : subscriptions()) s->start();
}

void node_client::drain() {
  for (const auto& s : subscriptions()) s->stop();  // stopped first, because their handlers may still send commands
  unique_lock lock(mutex_);
  is_draining_ = true;
  became_idle_.wait(lock, [this]() REQUIRES(mutex_) { return pending_.empty(); });
}

void node_client::disconnect() {
  link_->disconnect();
  expire(std::numeric_limits<std::int64_t>::max(), "The node has stopped");
  if (link_->is_virtual()) return;
  for (const auto& s : subscriptions()) s->stop();
  std::promise<void> called;
  callbacks_.post([&called] { called.set_value(); });
  called.get_future().wait();
}

bool node_client::run_due() {
  bool has_run = callbacks_.run_due() || reads_.run_due() || deadlines_.run_due();
  for (const auto& s : subscriptions()) has_run = s->run_due() || has_run;
  return has_run;
}

std::vector<std::shared_ptr<group_subscription>> node_client::subscriptions() const {
  std::vector<std::shared_ptr<group_subscription>> all;
  const lock_guard lock(mutex_);
  for (const auto& weak : subscriptions_)
    if (auto s = weak.lock()) all.push_back(std::move(s));
  return all;
}

std::vector<telemetry::background_job> node_client::jobs() const {
  std::vector<telemetry::background_job> all;
  for (const auto& s : subscriptions())
    if (auto d = s->job()) all.push_back(std::move(*d));
  return all;
}

subscription_handle node_client::subscribe(std::string name, std::vector<const record_type*> events, event_receiver handler) {
  if (!feed::is_group_name(name) || !is_utf8(name))
    throw std::invalid_argument("the name of a subscription must have 1 to 255 bytes of UTF-8 without control characters");
  const bool has_node = link_->use([&](const node_link::ports& node) {
    for (const auto* const e : events)
      if (node.facade.system().recorder_of(*e) == nullptr)
        throw std::invalid_argument("no context records " + in_quotes(e->name) + ", so the subscription " + in_quotes(name) +
                                    " could never receive that event");
  });
  const auto made = std::make_shared<group_subscription>(link_, std::move(name), std::move(events), std::move(handler));
  for (const auto& other : subscriptions())
    if (other->conflicts_with(*made))
      throw std::invalid_argument(
          "this node has a subscription of that name for other events; choose another name, or list all events in one subscription");
  {
    const lock_guard lock(mutex_);
    if (!has_node || is_draining_) throw std::runtime_error(node_has_stopped().detail);
    std::erase_if(subscriptions_, [](const auto& s) { return s.expired(); });
    subscriptions_.push_back(made);
  }
  subscription_handle handle(made.get(), [made](void*) { made->stop(); });
  made->start();
  link_->run_until();
  return handle;
}

subscription_handle node_client::watch(detail::client_request read, result_handler handler) {
  const auto made = std::make_shared<row_watch>(std::move(read), std::move(handler));
  subscription_handle handle(made.get(), [made, self = shared_from_this()](void*) { made->stop(!self->callbacks_.is_called_from_task()); });
  read_watched(made);
  return handle;
}

void node_client::read_watched(const std::shared_ptr<row_watch>& watched) {
  submit(watched->read, [weak = weak_from_this(), watched](const result<rows>& found) {
    const auto self = weak.lock();
    const bool has_node_stopped = !found && found.why().detail == node_has_stopped().detail;
    if (!self || !watched->on_read(found, has_node_stopped)) return;
    self->deadlines_.post(
        [weak, watched] {
          if (const auto later = weak.lock()) later->read_watched(watched);
        },
        row_watch::interval);
  });
}

void node_client::submit(detail::client_request request, result_handler done) {
  const bool is_command = static_cast<bool>(request.command);
  const auto deadline_ms = link_->now_ms() + std::clamp(request.options.timeout, {}, request_timeout_max).count();
  unique_lock lock(mutex_);
  const auto number = ++requests_;
  pending_.emplace_hint(
      pending_.end(), number,
      pending_request{std::move(done), deadline_ms + (is_command ? answer_grace_ms : 0), request.has_callback, is_command});
  const bool is_rejected = is_draining_, begins_to_watch = !std::exchange(watches_deadlines_, true);
  lock.unlock();
  if (begins_to_watch) watch_deadlines();
  if (is_rejected) return finish(number, node_has_stopped());
  attempt(&node_client::begin, std::make_shared<job>(job{number, std::move(request), deadline_ms}));
  if (!link_->is_virtual()) return;
  link_->run_until([this, number] {
    const lock_guard again(mutex_);
    return !pending_.contains(number);
  });
  while (callbacks_.run_due()) {}  // run the remaining callbacks even if the node has stopped
}

void node_client::attempt(step next, const job_ptr& j) try {
  if (!link_->use([&](const node_link::ports& node) { (this->*next)(node, j); })) finish(j->number, node_has_stopped());
} catch (const query_rejected& e) { finish(j->number, e.why()); } catch (const std::exception& e) {
  telemetry::log(telemetry::level::error, "a request failed", {{"what", e.what()}});
  finish(j->number, rejection::internal(std::string("The request has failed: ") + e.what()));
}

void node_client::begin(const node_link::ports& node, const job_ptr& j) {
  auto& r = j->request;
  const auto collection = check_request(node.facade.system(), r);
  if (!collection) return finish(j->number, collection.why());
  j->collection = *collection;
  if (r.command) {
    auto valid = validated(std::move(r.command));
    if (!valid) return finish(j->number, valid.why());
    r.command = std::move(*valid);
  }
  if (r.to && !r.to->key && (r.to->id == 0 || r.to->id > std::numeric_limits<std::int64_t>::max()))
    return finish(j->number, rejection::no_such("resource"));
  // Decide whether the aggregate's row must be read before the command is sent.
  //
  // If the request addresses the aggregate by its key, the read finds the aggregate's id.
  //
  // If the request uses the id, the read is needed only if there are several shards and the context's aggregates have keys. The step that
  // creates the aggregate may then be committed but not yet applied, and the read waits for that step.
  const bool needs_row =
      r.to &&
      (r.to->key || (node.facade.shards().size() > 1 && !j->collection.view && node.facade.system().contexts[j->collection.index].key_of));
  if (r.command && !needs_row) return ask(node, j, r.to ? std::optional(r.to->id) : std::nullopt);
  await_current_rows(node, j);
}

// Runs the next step on the `reads_` queue instead of the caller's thread, because a read may wait for the disk or for another node. The
// returned function may be called on any thread.
std::function<void(const std::optional<rejection>&)> node_client::continuation(step next, const job_ptr& j) {
  return [weak = weak_from_this(), next, j](const std::optional<rejection>& why) {
    if (const auto self = weak.lock()) why ? self->finish(j->number, *why) : self->reads_.post([self, next, j] { self->attempt(next, j); });
  };
}

// Waits until a read would see all acknowledged changes.
void node_client::await_current_rows(const node_link::ports& node, const job_ptr& j) {
  const auto go = continuation(&node_client::look_up, j);
  const auto& to = j->request.to;
  // No wait is needed for a read of an aggregate by id, because fetch() waits for acknowledged changes itself.
  if (to && !to->key && !j->request.command && !j->collection.view) return go({});
  const auto reads = !to       ? query_scope{j->collection}
                     : to->key ? scope_of_key(node.facade.system(), j->collection, *to->key)
                               : query_scope{j->collection, to->id};
  await_acknowledged(node.facade, reads, {.accepts_older_data = j->request.options.accepts_stale_view},
                     [j, go](const result<read_gaps>& gaps) {
                       if (!gaps) return go(gaps.why());
                       j->gaps = *gaps;
                       go({});
                     });
}

void node_client::look_up(const node_link::ports& node, const job_ptr& j) {
  const auto& r = j->request;
  if (link_->now_ms() >= j->deadline_ms)
    return finish(j->number,
                  rejection::overloaded("The deadline passed before the node could read. Try again, or raise the request's timeout."));
  const auto reject_unknown_outcome = [&] { finish(j->number, unknown_transaction_outcome(node.facade, j->gaps.pending)); };
  // A command goes on if its aggregate is known, and meets the intent there.
  if (j->gaps.pending.any() && !r.command) return reject_unknown_outcome();
  // A result has no place for the names of the sources that a view lacks, so the rejection names them.
  if (j->gaps.stale.any() && !r.options.accepts_stale_view)
    return finish(j->number,
                  rejection::overloaded(
                      describe_unavailable(node.facade.system(), j->gaps.stale, static_cast<shard_id>(node.facade.shards().size())) +
                      " The view may lack its latest changes. Try again later, or set request_options::accepts_stale_view."));
  if (!r.to || j->collection.view) return open_state(node, j);
  const auto id = r.to->key ? id_of_key(node.facade, j->collection, *r.to->key) : r.to->id;
  if (!id) return j->gaps.pending.any() ? reject_unknown_outcome() : finish(j->number, rejection::no_such("resource"));
  r.command ? ask(node, j, id) : fetch(node, j, *id);
}

void node_client::open_state(const node_link::ports& node, const job_ptr& j) {
  node.facade.open_state({.collections = {j->collection}, .is_stale = j->gaps.stale.any()},
                         [j, go = continuation(&node_client::read_state, j)](result<state_ptr> state) {
                           if (!state) return go(state.why());
                           j->state = std::move(*state);
                           go({});
                         });
}

void node_client::read_state(const node_link::ports& node, const job_ptr& j) {
  const auto& r = j->request;
  const auto state = std::exchange(j->state, nullptr);
  const abandonable_read until([this, &j] {
    const lock_guard lock(mutex_);
    return !pending_.contains(j->number);  // the request has timed out
  });
  if (r.query && r.totals) {
    auto groups = totals_for_client({*state, j->collection, *r.query, node.time_zone});
    if (!groups) return finish(j->number, groups.why());
    *r.totals = std::move(*groups);
    return finish(j->number, rows());
  }
  if (!r.to) {
    auto found = r.query ? list_for_client({*state, j->collection, *r.query, node.time_zone})
                         : find_all(*state, j->collection, r.finder, r.arguments);
    return found ? finish(j->number, versioned(std::move(*found))) : finish(j->number, found.why());
  }
  const auto id = r.to->key ? id_of_key(*state, j->collection, *r.to->key) : r.to->id;
  auto row = id ? state->get(j->collection, *id) : std::nullopt;
  row ? finish(j->number, versioned({std::move(*row)})) : finish(j->number, rejection::no_such("resource"));
}

void node_client::fetch(const node_link::ports& node, const job_ptr& j, std::uint64_t id) {
  node.facade.fetch(j->collection, id, [weak = weak_from_this(), number = j->number](result<std::optional<stored_row>> found, shard_mask) {
    const auto self = weak.lock();
    if (!self) return;
    if (!found) return self->finish(number, found.why());
    if (!*found) return self->finish(number, rejection::no_such("resource"));
    self->finish(number, versioned({std::move(**found)}));
  });
}

telemetry::span node_client::begin_span(const detail::client_request& r) {
  telemetry::span s{.context = {},
                    .kind = "request",
                    .what = r.command.type().name,
                    .where = {},
                    .start_us = link_->now_us(),
                    .shard = {},
                    .note = {},
                    .http = {}};
  auto random = seed_.fetch_add(0xd1342543de82ef95, std::memory_order_relaxed);
  if (auto caller = parse_traceparent(r.options.traceparent)) {
    s.parent = caller->span_id;
    s.context = std::move(*caller);
    http::fill_id(s.context.span_id, random);
  } else {
    s.context = http::new_trace(random);
    s.context.sampled =
        sampler_.should_sample(std::bit_cast<std::uint64_t>(s.context.span_id), static_cast<std::uint32_t>(s.start_us / 1'000'000));
  }
  return s;
}

void node_client::ask(const node_link::ports& node, const job_ptr& j, std::optional<std::uint64_t> id) {
  const auto& r = j->request;
  auto span = begin_span(r);
  command_request asked;
  asked.context = j->collection.index;
  asked.id = id;
  asked.command = r.command;
  asked.expected_version = r.options.expected_version;
  asked.trace = span.context;
  asked.time_limit = std::chrono::milliseconds(std::max<std::int64_t>(1, j->deadline_ms - span.start_us / 1000));
  if (!r.options.idempotency_key.empty()) asked.idempotency = idempotency_key_of(r.options.idempotency_key, asked);
  auto canonical = node.facade.system().formats.canonical(std::move(asked.command));
  if (!canonical) return finish(j->number, canonical.why());
  asked.command = std::move(*canonical);
  // The raw pointer `traces` is safe: the trace ring outlives the node's actors, which call this callback.
  node.facade.ask(std::move(asked), [weak = weak_from_this(), number = j->number, span, traces = node.traces](command_response a) mutable {
    const auto self = weak.lock();
    if (!self) return;
    span.duration_us = self->link_->now_us() - span.start_us;
    span.failed = a.rejected && a.rejected->kind >= rejection_kind::overloaded && a.rejected->kind != rejection_kind::forbidden;
    if (traces != nullptr && traces->wants(span.context.sampled, span.failed, span.duration_us)) {
      if (a.rejected) span.note = name_of(a.rejected->kind);
      traces->record(std::move(span));
    }
    if (a.rejected) return self->finish(number, std::move(*a.rejected));
    auto rows = versioned({std::move(a.resource)});
    rows.front().is_replayed = a.replayed;
    rows.front().children = std::move(a.children);
    rows.front().answer = std::move(a.answer);
    self->finish(number, std::move(rows));
  });
}

void node_client::finish(std::uint64_t number, result<rows> outcome) {
  unique_lock lock(mutex_);
  auto found = pending_.extract(number);
  if (!found) return;
  auto& p = found.mapped();
  // The callback is posted under the lock, so that disconnect() cannot miss it when it waits for all callbacks.
  if (p.has_callback)
    callbacks_.post([done = std::move(p.done), outcome = std::move(outcome)]() mutable { done(std::move(outcome)); });
  else
    p.done(std::move(outcome));
  if (is_draining_ && pending_.empty()) became_idle_.notify_all();
}

void node_client::expire(std::int64_t until_ms, const char* cause) {
  std::vector<std::pair<std::uint64_t, bool>> over;
  unique_lock lock(mutex_);
  for (const auto& [number, p] : pending_)
    if (p.deadline_ms <= until_ms) over.emplace_back(number, p.is_command);
  lock.unlock();
  for (const auto& [number, is_command] : over)
    finish(number, is_command ? rejection::outcome_unknown(cause) : rejection::overloaded(std::string(cause) + "."));
}

void node_client::watch_deadlines() {
  deadlines_.post(
      [weak = weak_from_this()] {
        const auto self = weak.lock();
        if (!self) return;
        self->expire(self->link_->now_ms(), "The node did not answer in time");
        unique_lock lock(self->mutex_);
        const bool continues = self->watches_deadlines_ = !self->pending_.empty();
        lock.unlock();
        if (continues) self->watch_deadlines();
      },
      deadline_check_interval);
}

}  // namespace crema
