#include "actors/line_runner.hpp"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "core/base/process/assertion.hpp"
#include "core/base/process/mutex.hpp"
#include "core/import/import_line.hpp"

namespace crema::actors {

namespace {

class line_runner : public std::enable_shared_from_this<line_runner> {
 public:
  line_runner(const system_declaration& system, const clock& time, line_run run, line_sender send, run_handler done)
      : system_(system), time_(time), run_(std::move(run)), send_(std::move(send)), done_(std::move(done)) {}

  // Responses may arrive during send(), so one caller loops, and the others only leave their news.
  void proceed() {
    unique_lock lock(mutex_);
    if (std::exchange(is_sending_, true)) return;
    while ((run_.is_concurrent ? begun_ - answered_ < concurrent_lines_max : passed_ == begun_) && begun_ < end_ &&
           (begun_ == 0 || time_.steady_ms() < deadline_ms_)) {
      const auto index = begun_++;
      lock.unlock();
      send(index);
      lock.lock();
    }
    if (answered_ < begun_) return void(is_sending_ = false);
    const auto durable = std::min(begun_, end_);
    const auto skipped = static_cast<std::uint64_t>(std::ranges::count_if(skipped_, [&](std::size_t index) { return index < durable; }));
    run_outcome outcome{durable - skipped, skipped, std::move(rejected_)};
    lock.unlock();
    done_(std::move(outcome));
  }

 private:
  // Half of the default of runtime.queueAbove, so that other clients need not queue behind an import.
  static constexpr std::size_t concurrent_lines_max = 256;

  void send(std::size_t index) {
    const auto& line = run_.lines[index];
    auto request = request_of_line(system_, {run_.import_id, line.number}, line.text);
    if (!request) return note_response(index, {request.why(), {}, false});
    request->time_limit = run_.line_time_limit;
    send_(
        std::move(*request), [self = shared_from_this(), index](command_response r) { self->note_response(index, std::move(r)); },
        [self = shared_from_this(), index] { self->note_appended(index); });
  }

  void note_appended(std::size_t index) {
    {
      const lock_guard lock(mutex_);
      assert_that(index < begun_, "a line is appended after it has begun");
      passed_ = std::max(passed_, index + 1);
    }
    proceed();
  }

  void note_response(std::size_t index, command_response response) {
    {
      const lock_guard lock(mutex_);
      ++answered_;
      if (!response.rejected) passed_ = std::max(passed_, index + 1);
      if (!response.rejected && response.replayed) skipped_.push_back(index);
      if (response.rejected && index < end_) {
        end_ = index;
        rejected_ = std::move(response.rejected);
      }
    }
    proceed();
  }

  const system_declaration& system_;
  const clock& time_;
  const line_run run_;
  const line_sender send_;
  const run_handler done_;
  const std::int64_t deadline_ms_ = time_.steady_ms() + line_run::time_max.count();
  mutex mutex_;
  // Counts of lines. A line has passed once it is in the journal, or was found to be imported already.
  std::size_t begun_ GUARDED_BY(mutex_) = 0, passed_ GUARDED_BY(mutex_) = 0, answered_ GUARDED_BY(mutex_) = 0;
  std::size_t end_ GUARDED_BY(mutex_) = run_.lines.size();  // the index of the first rejected line, if there is one
  std::optional<rejection> rejected_ GUARDED_BY(mutex_);
  std::vector<std::size_t> skipped_ GUARDED_BY(mutex_);
  bool is_sending_ GUARDED_BY(mutex_) = false;  // stays true after the end of the run
};

}  // namespace

void run_lines(const system_declaration& system, const clock& time, line_run run, line_sender send, run_handler done) {
  std::make_shared<line_runner>(system, time, std::move(run), std::move(send), std::move(done))->proceed();
}

}  // namespace crema::actors
