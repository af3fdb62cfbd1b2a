// The handlers of /actuator/imports, which are the server side of `crema import` (docs/adr/0166). Each line of a batch becomes one command,
// and is executed like any other request. The node that receives the batch keeps no state after the request, because the shards record
// which lines are done.
#include <algorithm>
#include <atomic>
#include <bit>
#include <deque>
#include <memory>
#include <nlohmann/json.hpp>

#include "core/base/process/step.hpp"
#include "core/import/import_line.hpp"
#include "core/import/line_footprint.hpp"
#include "core/import/line_id.hpp"
#include "core/queries/constraint_violations.hpp"
#include "http/handlers/handlers.hpp"

namespace crema::http {

namespace {

// Imports one batch. The lines are sent in rounds. The lines of a round are sent concurrently, so that they can share commits, and the next
// round begins when all their responses have arrived.
//
// All lines of a round have the same command type, and go to different aggregates. This preserves the order where it matters: a line runs
// only after every earlier line that has a different command type, and after every earlier line for the same aggregate.
//
// Constraints add two rules. A line waits for the earlier lines that seem to take the same unique value, or to be its reference's target
// (core/import/line_footprint.hpp). And a rejection that an unfinished earlier line may have caused is not final, so the line runs again.
//
// Between rounds, one thread at a time uses this object, and that thread may block. During a round, each response writes only to its own
// line, so no lock is needed.
class import_batch : public std::enable_shared_from_this<import_batch> {
 public:
  import_batch(const site& s, std::function<void(make_response)> done) : site_(s), run_blocking_(s.run_blocking), done_(std::move(done)) {}

  void start(line_id first, std::string_view body) {
    for (auto id = first; !body.empty() && !stop_; ++id.number)
      if (const auto text = take_import_line(body); !text.empty()) add(id, text);
    send_rounds();
  }

 private:
  // The maximum number of lines that are sent at once. It is half of the default of runtime.queueAbove (the load at which commands must
  // queue), so that other clients need not queue behind an import.
  static constexpr std::size_t round_lines_max = 256;
  // Each round of an import sends at most one line to each aggregate, so it may have to skip lines. This limits how many lines a round
  // examines, in case many lines go to one aggregate.
  static constexpr std::size_t window_lines_max = 4 * round_lines_max;

  struct line {
    std::uint64_t number = 0;
    command_request request;
    line_footprint footprint;
    bool is_sent = false, was_done_before = false;
    std::optional<rejection> rejected = {};
  };
  struct stop {
    std::uint64_t line = 0;
    rejection why;
  };

  static bool is_busy(const rejection& why) { return why.kind == rejection_kind::overloaded || why.kind == rejection_kind::timed_out; }
  static bool is_unavailable(const rejection& why) {
    return why.kind == rejection_kind::stopped || why.kind == rejection_kind::outcome_unknown;
  }

  // The line's own context need not have constraints, because its rule may ask one that has.
  bool may_depend_on_earlier_line(const line& l) const {
    return has_constraints_ && &l != &pending_.front() &&
           (l.rejected->kind == rejection_kind::conflict || l.rejected->kind == rejection_kind::invalid);
  }

  void add(line_id id, std::string_view text) {
    auto request = read_import_line(site_.facade.system(), text);
    if (!request) {
      stop_ = stop{id.number, request.why()};
      return;
    }
    const auto& key = request->idempotency.emplace(id.to_key(text));
    // Each imported line starts its own trace. Its trace id is a copy of its idempotency key, which saves space: the journal compresses a
    // repeated value, but not a random id.
    request->trace.trace_id = key.key;
    request->trace.span_id = std::bit_cast<decltype(trace_context::span_id)>(id.number);
    request->trace.sampled = false;  // an import's spans would push all other spans out of the ring buffer
    request->principal = principal(principal_kind::node_operator);
    request->time_limit = std::chrono::milliseconds(site_.settings.request_time_limit_ms);
    auto footprint = footprint_of(site_.facade.system().contexts[request->context], request->command, receiver_of(*request, id));
    pending_.push_back({id.number, std::move(*request), std::move(footprint)});
  }

  std::string receiver_of(const command_request& r, line_id id) const {
    const auto& context = site_.facade.system().contexts[r.context];
    if (r.id) return std::to_string(*r.id);
    if (!context.key_of) return {};
    try {
      const process::step_label step{r.command.type().name, context.name, 0, process::mix(id.import_id, id.number), r.sender};
      return process::run_step(step, [&] { return context.key_of(r.command); });
    } catch (const std::exception&) { return {}; }  // the shard computes the key again, and reports the failure
  }

  // Sends the remaining lines, one round (a group of concurrent commands) at a time. It loops instead of recursing, because many rounds may
  // complete synchronously and would overflow the stack.
  void send_rounds() {
    while (!pending_.empty()) {
      if (site_.is_draining) {
        interrupt(rejection::stopped("The node is stopping."));
        break;
      }
      if (!send_round()) return;
      conclude_round();
    }
    respond();
  }

  // Returns true if all responses have already arrived. Otherwise the callback of the last response continues the import.
  bool send_round() {
    // Lines that name an aggregate id are never sent together with lines that name none. Otherwise two concurrent lines could reach one
    // aggregate: one line by its id, and the other by a key or a newly assigned id.
    const auto kind_of = [](const line& l) { return std::pair(&l.request.command.type(), l.request.id.has_value()); };
    earlier_lines earlier;
    std::size_t sent = 0;
    unanswered_ = 1;  // the extra count keeps the round open until all its lines are sent
    for (window_ = 0; window_ < std::min(pending_.size(), window_lines_max) && sent < round_lines_; ++window_) {
      auto& next = pending_[window_];
      if (kind_of(next) != kind_of(pending_.front())) break;
      next.is_sent = earlier.add(next.footprint);
      if (!next.is_sent) continue;
      ++sent;
      ++unanswered_;
      send(next);
    }
    return --unanswered_ == 0;
  }

  void send(line& l) {
    const auto on_answer = [self = shared_from_this(), &l](command_response answer) {
      l.rejected = std::move(answer.rejected);
      l.was_done_before = answer.replayed;
      if (--self->unanswered_ > 0) return;
      self->run_blocking_([self] {
        self->conclude_round();
        self->send_rounds();
      });
    };
    try {
      site_.facade.ask(l.request, on_answer);
    } catch (const std::exception& e) { on_answer({rejection::internal(e.what()), {}, false}); }
  }

  // Evaluates the responses to one round (a group of lines that were sent concurrently). A line that was rejected because the node was busy
  // is retried in the next round, as long as each round completes at least one line.
  void conclude_round() {
    const auto window_end = pending_.begin() + static_cast<std::ptrdiff_t>(window_);
    std::optional<rejection> busy, unavailable;
    std::size_t completed = 0;
    bool has_premature_line = false;
    for (auto l = pending_.begin(); l != window_end; ++l) {
      if (!l->is_sent) continue;
      if (l->rejected && is_busy(*l->rejected)) {
        if (!busy) busy = l->rejected;
      } else if (l->rejected && is_unavailable(*l->rejected)) {
        if (!unavailable) unavailable = l->rejected;
      } else if (l->rejected && may_depend_on_earlier_line(*l)) {
        has_premature_line = true;
      } else {
        ++completed;
        if (!l->rejected) ++(l->was_done_before ? skipped_ : imported_);
        if (l->rejected && (!stop_ || l->number < stop_->line)) stop_ = stop{l->number, *l->rejected};
      }
    }
    pending_.erase(std::remove_if(pending_.begin(), window_end, [](const line& l) { return l.is_sent && !l.rejected; }), window_end);
    while (stop_ && !pending_.empty() && pending_.back().number >= stop_->line) pending_.pop_back();
    if (!pending_.empty() && (unavailable || completed == 0)) interrupt(unavailable ? *unavailable : *busy);
    // If each line depends on the one before it, full rounds would run each line hundreds of times.
    round_lines_ = std::clamp<std::size_t>(has_premature_line ? completed : 2 * round_lines_, 1, round_lines_max);
  }

  void interrupt(rejection why) {
    stop_ = stop{pending_.front().number, std::move(why)};
    pending_.clear();
  }

  // Sends the batch's result. If it reports that the import has stopped at some line, all earlier lines are done.
  void respond() const {
    nlohmann::json outcome{{"imported", imported_}, {"skipped", skipped_}};
    if (stop_)
      outcome["stopped"] = {
          {"line", stop_->line}, {"detail", reason_of(stop_->why)}, {"retryable", is_busy(stop_->why) || is_unavailable(stop_->why)}};
    done_([outcome = std::move(outcome)](const request&) { return json_document(outcome); });
  }

  const site& site_;
  // A copy of site::run_blocking, which runs work on a thread that may block. It is not a reference, because a command's response may
  // arrive after the server has stopped.
  const decltype(site::run_blocking) run_blocking_;
  const std::function<void(make_response)> done_;
  std::deque<line> pending_;  // in the order of the file
  std::size_t window_ = 0;    // the current round includes only lines before this index of pending_
  std::size_t round_lines_ = round_lines_max;
  const bool has_constraints_ = has_constraints(site_.facade.system());
  std::atomic<std::size_t> unanswered_ = 0;
  std::uint64_t imported_ = 0, skipped_ = 0;
  std::optional<stop> stop_;
};

}  // namespace

action show_import(const site& s, const call_ptr& c) {
  return background_plan{[&s, report = "imports/" + (*c)[2]] { return json_document(s.shard().inspect(report)); }};
}

action import_lines(const site& s, const call_ptr& c) {
  const auto* const given = c->target.parameter("firstLine");
  const line_id first{id_of_import((*c)[2]), given == nullptr ? 1 : parse_number(*given).value_or(0)};
  if (first.number == 0 || first.number > import_number_max)
    return render(bad_parameter("firstLine", "a number from 1 to " + std::to_string(import_number_max) + " is expected."), c->r);
  const auto start = [&s, first, body = std::make_shared<const std::string>(c->r.body)](std::function<void(make_response)> done) {
    std::make_shared<import_batch>(s, std::move(done))->start(first, *body);
  };
  return operation_plan{start, true};
}

}  // namespace crema::http
