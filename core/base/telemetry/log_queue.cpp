#include "core/base/telemetry/log_queue.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <pthread.h>
#include <algorithm>
#include <cstdio>
#include <exception>
#include <mutex>

namespace crema::telemetry {

namespace {

// Syncs the directory entry of a file. Without that, a new file may be missing after a power failure.
bool sync_directory_of(const std::filesystem::path& file) noexcept {
  const int directory = ::open(file.parent_path().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (directory < 0) return false;
  const bool done = ::fsync(directory) == 0;
  ::close(directory);
  return done;
}

// A sink that cannot write, for example to a full disk, must not stop the node. The failure is reported once on stderr, and the lines are
// lost.
template <class Write>
bool succeeds(Write write) {
  try {
    write();
    return true;
  } catch (const std::exception& e) {
    static std::once_flag reported;
    std::call_once(reported, [&] { std::fprintf(stderr, "log lines could not be written: %s\n", e.what()); });
    return false;
  }
}

// The result of writing one batch of queued lines to one sink.
struct outcome {
  spdlog::sinks::sink* sink = nullptr;
  log_file* file = nullptr;  // set if a line must be made durable
  bool written = true;
};

outcome& outcome_of(std::vector<outcome>& all, spdlog::sinks::sink* sink) {
  const auto at = std::find_if(all.begin(), all.end(), [&](const outcome& o) { return o.sink == sink; });
  return at != all.end() ? *at : all.emplace_back(outcome{sink});
}

}  // namespace

log_file::log_file(const std::filesystem::path& path, std::uint64_t bytes_max, std::uint32_t files_max)
    : path_(path.string()), open_(std::make_shared<state>()) {
  spdlog::file_event_handlers on;
  on.after_open = [s = open_](const std::string& name, std::FILE* stream) {
    s->stream = stream;
    if (!sync_directory_of(name)) s->failed = true;
  };
  on.before_close = [s = open_](const std::string&, std::FILE*) {
    if (s->require_sync) s->write_out();
    s->stream = nullptr;
  };
  sink_ = std::make_shared<spdlog::sinks::rotating_file_sink_mt>(path_, bytes_max, files_max, false, on);
  open_->failed = false;
}

bool log_file::reopen() noexcept {
  if (open_->stream == nullptr) return false;
  if (open_->require_sync) open_->write_out();
  // freopen() keeps the same FILE object, which spdlog continues to use.
  if (std::freopen(path_.c_str(), "ab", open_->stream) != nullptr) return sync_directory_of(path_);
  open_->stream = nullptr;
  return false;
}

void log_file::state::write_out() noexcept {
  if (stream == nullptr || std::fflush(stream) != 0 || ::fdatasync(::fileno(stream)) != 0) failed = true;
}

bool log_file::sync() noexcept {
  open_->write_out();
  const bool done = !open_->failed;
  if (!done && open_->stream != nullptr) {  // end a partial line, so that the next line is readable
    std::clearerr(open_->stream);
    (void)std::fputc('\n', open_->stream);
  }
  open_->require_sync = open_->failed = false;
  return done;
}

log_queue::log_queue(std::size_t lines_max, std::chrono::milliseconds gather, std::function<void()> write_back)
    : lines_max_(lines_max), gather_(gather), write_back_(std::move(write_back)), thread_([this] { run(); }) {}

void log_queue::stop() {
  {
    const lock_guard lock(mutex_);
    ending_ = true;
  }
  wake_.notify_one();
  if (thread_.joinable()) thread_.join();
}

void log_queue::add(const spdlog::sink_ptr& to, const spdlog::details::log_msg& line) {
  if (!put(to.get(), line, nullptr)) dropped_.fetch_add(1, std::memory_order_relaxed);
}

void log_queue::add_durable(const spdlog::sink_ptr& to, log_file* file, const spdlog::details::log_msg& line,
                            std::function<void(bool)> done) {
  if (durable_line awaited{to.get(), file, std::move(done)}; !put(to.get(), line, &awaited)) awaited.done(false);
}

// Returns false if the queue is full or has stopped.
bool log_queue::put(spdlog::sinks::sink* to, const spdlog::details::log_msg& line, durable_line* awaited) {
  bool wake = false;
  {
    const lock_guard lock(mutex_);
    if (ending_ || waiting_.lines.size() >= lines_max_) return false;
    const bool is_urgent = line.level >= spdlog::level::warn || waiting_.lines.size() == lines_max_ / 2;
    wake = waiting_.lines.empty() || (is_urgent && !urgent_);
    urgent_ = urgent_ || is_urgent;
    waiting_.text.append(line.payload.data(), line.payload.size());
    waiting_.lines.push_back({to, line.time, line.level, static_cast<std::uint32_t>(line.payload.size())});
    if (awaited != nullptr) waiting_.awaited.push_back(std::move(*awaited));
  }
  if (wake) wake_.notify_one();
  return true;
}

void log_queue::run() {
  ::pthread_setname_np(::pthread_self(), "logging");
  constexpr std::size_t dirty_bytes_max = 512U << 10U;
  std::size_t dirty_bytes = 0;
  round taken;
  unique_lock lock(mutex_);
  while (!ending_ || !waiting_.lines.empty()) {
    wake_.wait(lock, [this]() REQUIRES(mutex_) { return ending_ || !waiting_.lines.empty(); });
    wake_.wait_for(lock, gather_, [this]() REQUIRES(mutex_) { return ending_ || urgent_; });
    urgent_ = false;
    std::swap(taken, waiting_);
    lock.unlock();
    write(taken);
    if ((dirty_bytes += taken.text.size()) >= dirty_bytes_max) {
      dirty_bytes = 0;
      write_back_();
    }
    taken.lines.clear();
    taken.text.clear();
    if (taken.text.capacity() > 4 * dirty_bytes_max) taken.text.shrink_to_fit();
    taken.awaited.clear();
    lock.lock();
  }
}

void log_queue::write(const round& taken) {
  std::vector<outcome> outcomes;
  for (const auto& a : taken.awaited)
    if (a.file != nullptr) (outcome_of(outcomes, a.to).file = a.file)->begin();
  const char* text = taken.text.data();
  for (const auto& e : taken.lines) {
    auto& o = outcome_of(outcomes, e.to);
    if (!succeeds([&] { e.to->log({e.at, {}, {}, e.level, {text, e.bytes}}); })) o.written = false;
    text += e.bytes;
  }
  for (auto& o : outcomes) {
    if (!succeeds([&] { o.sink->flush(); })) o.written = false;
    if (o.file != nullptr && !o.file->sync()) o.written = false;
  }
  for (const auto& a : taken.awaited) a.done(outcome_of(outcomes, a.to).written);
}

}  // namespace crema::telemetry
