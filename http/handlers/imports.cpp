// The handlers of /actuator/imports, which are the server side of `crema import` (ADR 166). The node that receives a batch of lines
// passes them on to their shards. It keeps no state after the request, because the shards record which lines are done.
#include <algorithm>
#include <atomic>
#include <deque>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <set>

#include "core/base/process/step.hpp"
#include "core/import/import_line.hpp"
#include "core/import/line_order.hpp"
#include "http/handlers/handlers.hpp"
#include "http/handlers/operation_paths.hpp"
#include "http/resources/node_reports.hpp"

namespace crema::http {

namespace {

// Imports one batch in rounds. In a round, each shard gets at most one run of lines, and the next round begins when all runs are durable.
// A round has the next lines that go to one shard, or the next lines that are independent of each other, whichever are more.
//
// Between rounds, one thread at a time uses this object, and that thread may block. During a round, each response writes only to its own
// place, so no lock is needed.
class import_batch : public std::enable_shared_from_this<import_batch> {
 public:
  import_batch(const site& s, std::uint64_t import_id, std::function<void(make_response)> done)
      : site_(s), run_blocking_(s.run_blocking), import_id_(import_id), done_(std::move(done)) {}

  void start(std::uint64_t first, std::string_view body) {
    for (auto number = first; !body.empty(); ++number)
      if (const auto text = take_import_line(body); !text.empty()) pending_.push_back({number, std::string(text)});
    if (pending_.empty() || site_.facade.shards().empty()) return send_rounds();
    compare_in_all_shards();
  }

 private:
  // Limits the time for which a stopping node waits for a run, and the size of a message that may have to be sent again.
  static constexpr std::size_t round_lines_max = 1024;

  struct line {
    std::uint64_t number = 0;
    std::string text;
    // Only a system with several shards needs these two.
    command_request request = {};
    shard_id shard = 0;
  };
  struct sent_run {
    std::vector<std::uint64_t> numbers;
    run_outcome outcome;
  };
  struct stop {
    std::uint64_t line = 0;
    rejection why;
  };

  static bool is_temporary(const rejection& why) {
    using enum rejection_kind;
    return why.kind == overloaded || why.kind == timed_out || why.kind == stopped || why.kind == outcome_unknown;
  }

  // Returns a handler that stores a response in `place`. The last of the awaited responses continues with `next`.
  template <class Response>
  auto storing_in(Response& place, void (import_batch::*next)()) {
    return [self = shared_from_this(), &place, next](Response response) {
      place = std::move(response);
      if (--self->unanswered_ == 0) self->run_blocking_([self, next] { ((*self).*next)(); });
    };
  }

  // A line that was edited may belong to another shard than the line that was imported under its number. So every shard is asked.
  void compare_in_all_shards() {
    std::set<shard_id> shards;
    for (const auto& c : site_.facade.system().contexts) {
      const auto own = c.microservice.shards(static_cast<shard_id>(site_.facade.shards().size()));
      for (auto shard = own.first; c.state != nullptr && shard < own.end(); ++shard) shards.insert(shard);
    }
    found_.assign(shards.size(), std::vector<line_checksum>());
    unanswered_ = shards.size();
    const line_range lines{import_id_, pending_.front().number, pending_.back().number};
    auto place = found_.begin();
    for (const auto shard : shards)
      site_.facade.shard(shard).find_imported(lines, storing_in(*place++, &import_batch::drop_imported_lines));
  }

  void drop_imported_lines() {
    std::map<std::uint64_t, std::uint64_t> checksums;
    for (const auto& of_shard : found_) {
      if (!of_shard) {
        stop_at(pending_.front().number, of_shard.why());
        return respond();
      }
      for (const auto& imported : *of_shard) checksums.emplace(imported.number, imported.checksum);
    }
    for (auto& l : std::exchange(pending_, {})) {
      const auto imported = checksums.find(l.number);
      const bool is_new = imported == checksums.end();
      if (auto why = is_new ? route(l) : difference_from_imported(imported->second, checksum_of_line(l.number, l.text))) {
        stop_at(l.number, std::move(*why));
        break;
      }
      is_new ? pending_.push_back(std::move(l)) : void(++skipped_);
    }
    send_rounds();
  }

  std::optional<rejection> route(line& l) const {
    auto request = request_of_line(site_.facade.system(), {import_id_, l.number}, l.text);
    if (!request) return request.why();
    l.request = std::move(*request);
    const auto shard = site_.facade.shard_for(l.request);
    if (!shard) return shard.why();
    l.shard = *shard;
    return std::nullopt;
  }

  struct round_plan {
    std::size_t lines = 0;
    bool is_concurrent = false;  // see line_run
  };
  round_plan plan_round() const {
    const auto first = pending_.begin(), end = first + static_cast<std::ptrdiff_t>(std::min(pending_.size(), round_lines_max));
    const auto in_one_shard = std::find_if(first, end, [&](const line& l) { return l.shard != first->shard; });
    if (site_.facade.shards().empty()) return {static_cast<std::size_t>(end - first)};
    independent_lines earlier(site_.facade.system());
    const auto independent = std::find_if_not(first, end, [&](const line& l) {
      const auto& context = site_.facade.system().contexts[l.request.context];
      const process::step_label step{l.request.command.type().name, context.name, 0, process::mix(import_id_, l.number), {}};
      try {
        return process::run_step(step, [&] { return earlier.add(l.request); });
      } catch (const std::exception&) { return false; }  // the step is quarantined, which its shard reports
    });
    if (independent < in_one_shard) return {static_cast<std::size_t>(in_one_shard - first)};
    return {static_cast<std::size_t>(independent - first), earlier.create_aggregates()};
  }

  void send_rounds() {
    // A loop instead of recursion, because many rounds may complete synchronously.
    while (!pending_.empty()) {
      if (site_.is_draining) {
        stop_at(pending_.front().number, rejection::stopped("The node is stopping."));
        break;
      }
      if (!send_round()) return;
      conclude_round();
    }
    respond();
  }

  // Returns true if all responses have already arrived. Otherwise the last response continues the import.
  bool send_round() {
    std::map<shard_id, line_run> runs;
    const auto plan = plan_round();
    round_lines_ = plan.lines;
    for (std::size_t i = 0; i < round_lines_; ++i) {
      const auto& l = pending_[i];
      runs[l.shard].lines.push_back({l.number, l.text});
      sent_[l.shard].numbers.push_back(l.number);
    }
    unanswered_ = runs.size() + 1;  // the extra count keeps the round open until all its runs are sent
    for (auto& [shard, run] : runs) {
      run.import_id = import_id_;
      run.is_concurrent = plan.is_concurrent;
      run.line_time_limit = std::chrono::milliseconds(site_.settings.request_time_limit_ms);
      site_.facade.shard(shard).import_lines(std::move(run), storing_in(sent_.at(shard).outcome, &import_batch::continue_after_round));
    }
    return --unanswered_ == 0;
  }

  void continue_after_round() {
    conclude_round();
    send_rounds();
  }

  void conclude_round() {
    const auto is_done = [&](const line& l) {
      const auto& [numbers, outcome] = sent_.at(l.shard);
      const auto done = outcome.imported + outcome.skipped;
      return done >= numbers.size() || l.number < numbers[done];
    };
    const auto end = pending_.begin() + static_cast<std::ptrdiff_t>(round_lines_);
    pending_.erase(std::remove_if(pending_.begin(), end, is_done), end);
    for (auto& [shard, run] : std::exchange(sent_, {})) {
      imported_ += run.outcome.imported;
      skipped_ += run.outcome.skipped;
      if (run.outcome.rejected) stop_at(run.numbers.at(run.outcome.imported + run.outcome.skipped), std::move(*run.outcome.rejected));
    }
  }

  // The lines before `number` are still imported, so that the response can promise that they are done.
  void stop_at(std::uint64_t number, rejection why) {
    if (!stop_ || number < stop_->line) stop_ = stop{number, std::move(why)};
    while (!pending_.empty() && pending_.back().number >= number) pending_.pop_back();
  }

  void respond() const {
    reports::import_outcome outcome{imported_, skipped_};
    if (stop_) outcome.stopped = reports::import_outcome::stop{stop_->line, reason_of(stop_->why), is_temporary(stop_->why)};
    done_([outcome = std::move(outcome)](const request&) { return json_document(reports::write(outcome)); });
  }

  const site& site_;
  // A copy of site::run_blocking, which runs work on a thread that may block. It is not a reference, because a response may arrive after
  // the server has stopped.
  const decltype(site::run_blocking) run_blocking_;
  const std::uint64_t import_id_;
  const std::function<void(make_response)> done_;
  std::deque<line> pending_;  // in the order of the file
  std::vector<result<std::vector<line_checksum>>> found_;
  std::size_t round_lines_ = 0;  // the current round has so many lines from the front of pending_
  std::map<shard_id, sent_run> sent_;
  std::atomic<std::size_t> unanswered_ = 0;
  std::uint64_t imported_ = 0, skipped_ = 0;
  std::optional<stop> stop_;
};

}  // namespace

action show_import(const site& s, const call_ptr& c) { return read_report(s.shard(), operations::show_import{(*c)[2]}); }

action import_lines(const site& s, const call_ptr& c) {
  const auto* const given = c->target.parameter("firstLine");
  const line_id first{id_of_import((*c)[2]), given == nullptr ? 1 : parse_number(*given).value_or(0)};
  if (first.number == 0 || first.number > import_number_max)
    return render(bad_parameter("firstLine", "a number from 1 to " + std::to_string(import_number_max) + " is expected."), c->r);
  const auto start = [&s, first, body = std::make_shared<const std::string>(c->r.body)](std::function<void(make_response)> done) {
    std::make_shared<import_batch>(s, first.import_id, std::move(done))->start(first.number, *body);
  };
  return operation_plan{start, true};
}

}  // namespace crema::http
