#include "actors/import/line_runner.hpp"

#include <algorithm>
#include <utility>

#include "core/base/process/assertion.hpp"
#include "core/import/import_line.hpp"

namespace crema::actors {

class line_runner::run : public std::enable_shared_from_this<run> {
 public:
  run(line_runner& of, line_run lines, run_handler done) : of_(of), run_(std::move(lines)), done_(std::move(done)) {}

  void begin() {
    deadline_ms_ = of_.time_.steady_ms() + line_run::time_max.count();
    auto imported = of_.shard_.imported_within({run_.import_id, run_.lines.front().number, run_.lines.back().number});
    if (!imported) return fail(imported.why());
    imported_ = std::move(*imported);
    if (run_.lines.size() < batch_lines_min) return proceed();
    held_.line = next_in_batch();
    if (!held_.line) return end_batch({});
    const auto context = held_.line->to.context;
    const auto batch = std::make_shared<line_batch>();
    batch->next_line = [self = shared_from_this(), context]() -> delivery_ptr {
      auto& next = self->held_.line;
      if (!next) next = self->next_in_batch();
      return next && next->to.context == context ? std::move(next) : nullptr;
    };
    batch->on_end = [self = shared_from_this()](line_batch::undecided left) { self->end_batch(std::move(left)); };
    of_.shard_.send(context, batch);
  }

 private:
  // A batch needs a message to each partition, which fewer lines would not repay.
  static constexpr std::size_t batch_lines_min = 8;
  // Half of the default of runtime.queueAbove, so that other clients need not queue behind an import.
  static constexpr std::size_t concurrent_lines_max = 256;

  bool has_time_for(std::size_t index) const { return index == 0 || of_.time_.steady_ms() < deadline_ms_; }

  // Returns null if the line has been imported already.
  result<delivery_ptr> prepare(std::size_t index) const {
    const auto& line = run_.lines[index];
    auto request = request_of_line(of_.system_, {run_.import_id, line.number}, line.text);
    if (!request) return request.why();
    const auto known = std::ranges::lower_bound(imported_, line.number, {}, &line_checksum::number);
    if (known == imported_.end() || known->number != line.number) return of_.shard_.prepare(std::move(*request));
    if (auto why = difference_from_imported(known->checksum, request->idempotency.value().fingerprint)) return std::move(*why);
    return delivery_ptr();
  }

  // A rejection ends the batch. The line is then prepared once more, so that it is reported like that of any other line.
  delivery_ptr next_in_batch() {
    for (; batched_ < run_.lines.size() && has_time_for(batched_); ++batched_) {
      auto line = prepare(batched_);
      if (!line) break;
      if (*line) {
        (*line)->as<delivery::request>().on_appended = [this] { ++batched_; };
        return std::move(*line);
      }
      const lock_guard lock(mutex_);
      skipped_.push_back(batched_);
    }
    return nullptr;
  }

  void end_batch(line_batch::undecided left) {
    if (left.line) held_ = std::move(left);
    if (batched_ == 0) return proceed();
    of_.shard_.after_durable([self = shared_from_this()](std::optional<rejection> why) {
      if (why) return self->fail(std::move(*why));
      {
        const lock_guard lock(self->mutex_);
        self->begun_ = self->passed_ = self->answered_ = self->batched_;
      }
      self->proceed();
    });
  }

  // Responses may arrive during send(), so one caller loops, and the others only leave their news. A line that the batch has prepared is
  // sent even after the deadline, because its id would otherwise be lost.
  void proceed() {
    unique_lock lock(mutex_);
    if (std::exchange(is_sending_, true)) return;
    while ((run_.is_concurrent ? begun_ - answered_ < concurrent_lines_max : passed_ == begun_) && begun_ < end_ &&
           (held_.line || has_time_for(begun_))) {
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
    finish(std::move(outcome));
  }

  void send(std::size_t index) {
    auto [held, new_aggregate] = std::exchange(held_, {});
    assert_that(!held || index == batched_, "a batch leaves only the line at which it has ended");
    auto line = held ? result<delivery_ptr>(std::move(held)) : prepare(index);
    if (!line) return note_response(index, {line.why(), {}, false});
    if (!*line) return note_response(index, {{}, {}, true});
    (*line)->as<delivery::request>().on_appended = [self = shared_from_this(), index] { self->note_appended(index); };
    of_.shard_.send(std::move(*line), run_.line_time_limit,
                    [self = shared_from_this(), index, keeps_id = std::move(new_aggregate)](command_response r) mutable {
                      keeps_id = nullptr;
                      self->note_response(index, std::move(r));
                    });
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

  void fail(rejection why) { finish({0, 0, std::move(why)}); }

  void finish(run_outcome outcome) {
    held_ = {};
    of_.begin_next_of(run_.import_id);
    done_(std::move(outcome));
  }

  line_runner& of_;
  const line_run run_;
  const run_handler done_;
  // These members need no mutex, because one thread at a time prepares lines: first that of the batch, and then the one in send().
  std::int64_t deadline_ms_ = 0;
  std::vector<line_checksum> imported_;
  std::size_t batched_ = 0;     // the lines before this one were appended or skipped by the batch
  line_batch::undecided held_;  // the line `batched_`, if it is prepared and has not been passed on
  mutex mutex_;
  // Counts of lines. A line has passed once it is in the journal, or was found to be imported already.
  std::size_t begun_ GUARDED_BY(mutex_) = 0, passed_ GUARDED_BY(mutex_) = 0, answered_ GUARDED_BY(mutex_) = 0;
  std::size_t end_ GUARDED_BY(mutex_) = run_.lines.size();  // the index of the first rejected line, if there is one
  std::optional<rejection> rejected_ GUARDED_BY(mutex_);
  std::vector<std::size_t> skipped_ GUARDED_BY(mutex_);
  bool is_sending_ GUARDED_BY(mutex_) = false;  // stays true after the end of the run
};

void line_runner::add(line_run lines, run_handler done) {
  const auto import_id = lines.import_id;
  const auto added = std::make_shared<run>(*this, std::move(lines), std::move(done));
  {
    const lock_guard lock(mutex_);
    if (const auto [others, is_first] = waiting_.try_emplace(import_id); !is_first) return others->second.push_back(added);
  }
  added->begin();
}

void line_runner::begin_next_of(std::uint64_t import_id) {
  unique_lock lock(mutex_);
  auto& others = waiting_.at(import_id);
  if (others.empty()) return void(waiting_.erase(import_id));
  const auto next = std::move(others.front());
  others.pop_front();
  lock.unlock();
  next->begin();
}

}  // namespace crema::actors
