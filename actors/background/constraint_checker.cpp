#include "actors/background/constraint_checker.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "actors/background/job_names.hpp"
#include "actors/dispatch/constraint_checks_requested.hpp"
#include "core/base/process/backoff.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/messages/transaction_commands.hpp"
#include "core/queries/constraint_violations.hpp"
#include "storage/layout/open_records.hpp"
#include "storage/tables/build_state.hpp"
#include "storage/tables/constraint_progress.hpp"

namespace crema::actors {

namespace {

// The checks bypass the admission queue, so they are few in comparison with the requests that clients may run at once.
constexpr std::size_t concurrent_checks_max = 32;
constexpr milliseconds check_time_limit{5000}, check_retry_min{50}, check_retry_max{5000};
constexpr milliseconds check_listed_rows_every{10'000}, check_failed_rows_every{3'600'000};

struct load_progress {};
struct check_is_due {
  std::uint64_t timer = 0;  // numbers the timers; all but the latest are ignored
};
struct row_checked {
  std::uint64_t id = 0;
  std::optional<rejection> rejected;
};
struct progress_stored {};

class constraint_checker : public base_actor {
 public:
  constraint_checker(caf::actor_config& cfg, const constraint_checker_dependencies& shared) : base_actor(cfg), shared_(shared) {
    for (const auto* const context : storage::constrained_contexts(shared.system, shared.settings.place)) jobs_.push_back({context});
  }

  caf::behavior make_behavior() override {
    // The last progress of the previous checker may still be in the journal's queue.
    shared_.journal.after_durable(this, load_progress{});
    return handle([this](row_checked& m) { receive(std::move(m)); },
                  [this](progress_stored) {
                    running_ = nullptr;
                    proceed();
                  },
                  [this](check_is_due m) {
                    if (m.timer == timers_) proceed();
                  },
                  [this](constraint_checks_requested) { shared_.journal.after_durable(this, load_progress{}); },
                  [this](load_progress) {
                    must_load_ = true;
                    proceed();
                  });
  }

  const char* name() const override { return "crema.constraint_checker"; }

 private:
  struct job {
    const context_declaration* context = nullptr;
    std::optional<storage::constraint_progress> progress{}, stored{};
    std::optional<std::int64_t> due_ms{};  // nullopt if nothing is left to do
    std::uint32_t failures = 0;            // consecutive rounds that could not check all their rows
    std::uint64_t unstored_rows = 0;
    std::uint64_t rechecked_id = 0;  // how far the current pass over the listed rows has come
    // An entity that fails leaves a dead letter each time, so these rows are left out of most passes.
    std::set<std::uint64_t> failed{};
    std::uint64_t passes = 0;
    // The intents that were stored before the check began. An earlier declaration may have admitted them.
    std::optional<std::uint64_t> awaits_intents_before{};
  };

  // One round runs at a time, for the context that has been due for the longest time.
  void proceed() {
    if (running_ != nullptr) return;
    if (std::exchange(must_load_, false))
      for (auto& j : jobs_) j = {.context = j.context, .due_ms = shared_.time.steady_ms()};
    for (++timers_; running_ == nullptr;) {
      auto& next = *std::ranges::min_element(jobs_, {}, [](const job& j) { return j.due_ms.value_or(INT64_MAX); });
      if (!next.due_ms) return;
      if (const milliseconds left(*next.due_ms - shared_.time.steady_ms()); left.count() > 0)
        return send_after(this, left, check_is_due{timers_});
      try {
        begin_round(next);
      } catch (const std::exception& e) { retry_later(next, e.what()); }
    }
  }

  void begin_round(job& j) {
    const auto now = shared_.store.read();
    if (!j.progress) j.progress = j.stored = storage::read_constraint_progress(*now, shared_.system, *j.context);
    if (j.progress && !j.progress->is_walking() && j.progress->listed.empty()) return end_pass(j);
    if (const auto obstacle = obstacle_to(j, *now); !obstacle.empty()) return retry_later(j, obstacle);
    if (!j.progress) j.progress = storage::begin_constraint_check(*now, shared_.system, *j.context);

    // After a failure, and while clients are queued, a round checks only one row.
    const auto count = j.failures > 0 || shared_.requests.queued > 0 ? 1 : concurrent_checks_max;
    std::vector<storage::address> receivers;
    for (const auto id : j.progress->is_walking() ? next_rows(j, *now, count) : next_listed_rows(j, count))
      receivers.push_back(j.context->key_of ? storage::read_address(*now, *j.context, id, shared_.types)
                                            : storage::address{j.context->index, id, {}});
    if (receivers.empty()) return end_pass(j);
    running_ = &j;
    unanswered_ = receivers.size();
    for (auto& to : receivers) send_check(std::move(to));
  }

  std::string obstacle_to(job& j, const storage::snapshot& now) const {
    if (!shared_.store.has_capacity()) return "The disk or the data file is full.";
    for (const auto& b : storage::unfinished_builds(now))
      if (b.of.collection == j.context->resource->id && b.phase != storage::build_phase::removing) return "/" + b.name + " is being built.";
    if (j.progress) return {};
    if (!j.awaits_intents_before) j.awaits_intents_before = shared_.journal.next_sequence();
    const auto is_older = [&](const storage::open_entry& intent) { return intent.sequence < *j.awaits_intents_before; };
    return std::ranges::any_of(storage::read_open_entries(now, {.context = j.context->id}), is_older) ? "A transaction is in progress."
                                                                                                      : "";
  }

  static std::vector<std::uint64_t> next_rows(const job& j, const storage::snapshot& now, std::size_t count) {
    std::vector<std::uint64_t> ids;
    const auto rows = j.context->resource->id;
    const auto last = storage::row_key(rows, j.progress->last_id);
    const auto at = now.open(storage::table::state);
    for (bool there = at->seek(storage::row_key(rows, j.progress->reached_id + 1)); there && at->key() <= last && ids.size() < count;
         there = at->next())
      ids.push_back(storage::tail_number(at->key()));
    return ids;
  }

  static std::vector<std::uint64_t> next_listed_rows(const job& j, std::size_t count) {
    std::vector<std::uint64_t> ids;
    for (auto at = j.progress->listed.upper_bound(j.rechecked_id); at != j.progress->listed.end() && ids.size() < count; ++at)
      if (!j.failed.contains(at->first)) ids.push_back(at->first);
    return ids;
  }

  void send_check(storage::address to) {
    const auto on_answer = [self = address(), id = to.id](command_response a) {
      send_to(caf::actor_cast<caf::actor>(self), row_checked{id, std::move(a.rejected)});
    };
    auto d = std::make_shared<delivery>(shared_.dispatcher, delivery::request{.on_answer = on_answer});
    d->correlation = d->to = std::move(to);
    d->payload = value::of(check_constraints{});
    d->principal = principal(principal_kind::node_operator);
    d->trace.trace_id = std::bit_cast<decltype(trace_context::trace_id)>(std::array{shared_.random.next(), shared_.random.next()});
    d->trace.span_id = new_span_id(shared_.random);
    d->trace.sampled = false;  // the checks' spans would push all other spans out of the ring buffer
    d->deadline_ms = shared_.time.steady_ms() + check_time_limit.count();
    shared_.dispatcher.deliver(std::move(d));
  }

  void receive(row_checked m) {
    answers_.emplace(m.id, std::move(m.rejected));
    if (--unanswered_ > 0) return;
    auto& j = *std::exchange(running_, nullptr);
    if (const auto obstacle = note_answers(j); obstacle)
      retry_later(j, *obstacle);
    else if (j.unstored_rows > 0 && !j.progress->is_walking())
      end_pass(j);
    else
      end_round(j, milliseconds(0));
    proceed();
  }

  // Notes the answers in the order of their ids, up to the first row that must be tried again. Returns the reason for that.
  std::optional<std::string> note_answers(job& j) {
    const bool is_walking = j.progress->is_walking();
    for (const auto& [id, rejected] : std::exchange(answers_, {})) {
      std::optional<std::string> finding;
      if (rejected && rejected->kind != rejection_kind::not_found) {
        if (passes_by_itself(rejected->kind)) return rejected->detail;
        finding = violated_constraint(*rejected).value_or("");
        if (finding->empty() && rejected->kind != rejection_kind::fenced && j.progress->listed.size() < j.progress->listed_max)
          j.failed.insert(id);
      }
      j.progress->note(id, finding);
      is_walking ? ++j.unstored_rows : j.rechecked_id = id;
    }
    return std::nullopt;
  }

  static bool passes_by_itself(rejection_kind k) {
    using enum rejection_kind;
    return k == overloaded || k == stopped || k == timed_out || k == building || k == outcome_unknown;
  }

  // Ends the walk, or a pass over the listed rows.
  void end_pass(job& j) {
    auto& progress = *j.progress;
    if (j.unstored_rows > 0 || progress.is_walking()) log_findings(j);
    progress.reached_id = progress.last_id;
    progress.resume_if_list_has_room();
    j.rechecked_id = j.unstored_rows = 0;
    if (++j.passes % (check_failed_rows_every / check_listed_rows_every) == 0) j.failed.clear();
    if (progress.is_walking()) return end_round(j, milliseconds(0));
    progress.listed.empty() ? end_round(j) : end_round(j, check_listed_rows_every);
  }

  void end_round(job& j, std::optional<milliseconds> pause = std::nullopt) {
    const auto now_ms = shared_.time.steady_ms();
    j.failures = 0;
    j.due_ms = pause ? std::optional(now_ms + pause->count()) : std::nullopt;
    shared_.jobs.succeed(job_names::constraints(j.context->name), now_ms);
    // A walk commits seldom, but shows at once what it has found.
    const bool has_only_advanced = j.stored && j.progress->is_walking() && j.stored->listed == j.progress->listed;
    if (j.progress == j.stored || (has_only_advanced && j.unstored_rows < shared_.settings.build_step_size)) return;
    j.stored = j.progress;
    j.unstored_rows = 0;
    append_request request{.deferrable = true};
    request.derived.meta.emplace_back(storage::constraint_progress_key(*j.context), j.progress->encode());
    running_ = &j;
    shared_.journal.append_and_notify(std::move(request), this, progress_stored{});
  }

  void retry_later(job& j, std::string obstacle) const {
    shared_.jobs.fail(job_names::constraints(j.context->name), std::move(obstacle));
    j.due_ms = shared_.time.steady_ms() + process::backoff(++j.failures, check_retry_min, check_retry_max, shared_.random.next()).count();
  }

  static void log_findings(const job& j) {
    const auto& listed = j.progress->listed;
    const auto is_violation = [](const auto& row) { return !row.second.empty(); };
    const auto example = std::ranges::find_if(listed, is_violation);
    if (example == listed.end())
      return telemetry::log(telemetry::level::info, "the constraints of a context were checked", {{"context", j.context->name}});
    const auto rows = static_cast<std::uint64_t>(std::ranges::count_if(listed, is_violation)) + j.progress->unlisted;
    telemetry::log(telemetry::level::warn, "rows violate a constraint; the health report lists them",
                   {{"context", j.context->name},
                    {"rows", std::to_string(rows)},
                    {"example", j.context->name + "/" + std::to_string(example->first)}});
  }

  const constraint_checker_dependencies shared_;
  std::vector<job> jobs_;
  job* running_ = nullptr;  // the job that waits for its answers, or for the commit of its progress
  std::size_t unanswered_ = 0;
  std::map<std::uint64_t, std::optional<rejection>> answers_;
  bool must_load_ = false;
  std::uint64_t timers_ = 0;
};

}  // namespace

caf::actor spawn_constraint_checker(base_actor& parent, const constraint_checker_dependencies& shared) {
  return parent.spawn<constraint_checker, caf::monitored>(shared);
}

}  // namespace crema::actors
