// Each entry in the quarantine file is a line "step BUILD NAMES IDENTITY SENDER TIME", with hexadecimal numbers, followed by the lines of
// the crash report.
#include "core/base/process/quarantine.hpp"

#include <fcntl.h>
#include <link.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstring>
#include <deque>
#include <fstream>
#include <map>
#include <span>
#include <sstream>
#include <utility>

#include "core/base/process/mutex.hpp"

namespace crema::process {

namespace {

constexpr std::string_view entry_head = "step";
constexpr std::size_t recent_crashes_max = 8;

struct quarantine_state {
  crema::mutex mutex;
  // The failure report of each quarantined step, by entry::names and entry::identity.
  std::map<std::pair<std::uint64_t, std::uint64_t>, std::string> reports GUARDED_BY(mutex);
  // The keys in `reports` of the steps that returned after their timeout, oldest first.
  std::deque<std::pair<std::uint64_t, std::uint64_t>> returned GUARDED_BY(mutex);
  std::vector<quarantine::entry> recent GUARDED_BY(mutex);
  std::string file GUARDED_BY(mutex);
};

// The state is never destroyed, because a thread that the watchdog has abandoned after a timeout may still use it while the process exits.
quarantine_state& the_quarantine() {
  static auto* const state = new quarantine_state;
  return *state;
}

std::atomic<const char*> crash_file{nullptr};

std::uint64_t hash_of_bytes(std::string_view bytes) noexcept {
  std::uint64_t hash = 0;
  for (const char c : bytes) hash = mix(hash, static_cast<unsigned char>(c));
  return hash;
}

// May be called in a signal handler.
std::int64_t crash_clock_ms() noexcept {
  return std::chrono::floor<std::chrono::milliseconds>(std::chrono::system_clock::now().time_since_epoch()).count();
}

// A callback for dl_iterate_phdr. It stops after the first object, which is the program itself.
int find_build_id(dl_phdr_info* program, std::size_t, void* found) {
  for (const auto& segment : std::span(program->dlpi_phdr, program->dlpi_phnum)) {
    const auto padded = [&](std::size_t bytes) { return (bytes + segment.p_align - 1) / segment.p_align * segment.p_align; };
    const auto* const notes = reinterpret_cast<const char*>(program->dlpi_addr + segment.p_vaddr);  // NOLINT(performance-no-int-to-ptr)
    for (std::size_t at = 0; segment.p_type == PT_NOTE && at + sizeof(ElfW(Nhdr)) <= segment.p_memsz;) {
      ElfW(Nhdr) note{};
      std::memcpy(&note, notes + at, sizeof note);
      const auto content = padded(at + sizeof note + note.n_namesz);
      if (note.n_type == NT_GNU_BUILD_ID) *static_cast<std::uint64_t*>(found) = hash_of_bytes({notes + content, note.n_descsz});
      at = padded(content + note.n_descsz);
    }
  }
  return 1;
}

const std::uint64_t own_build_id = [] {
  std::uint64_t id = 0;
  ::dl_iterate_phdr(find_build_id, &id);
  return id;
}();

}  // namespace

std::uint64_t quarantine::build_id() noexcept { return own_build_id; }

std::uint64_t quarantine::names_of(const step_label& label) noexcept {
  return mix(hash_of_bytes(label.context), hash_of_bytes(label.message));
}

void quarantine::check(const step_label& label) {
  auto& all = the_quarantine();
  const lock_guard lock(all.mutex);
  if (const auto at = all.reports.find({names_of(label), label.identity}); at != all.reports.end()) throw quarantined(at->second);
  if (label.sender.has_quota() &&
      sender_quarantine::of_process().blocks_step(label.sender, names_of(label), sender_quarantine::steady_ms()))
    throw quarantined(std::string(label.message) + " of " + std::string(label.context) +
                      " was not run, because it has crashed or not returned for other requests of the same sender.");
}

void quarantine::add(entry e) {
  if (e.build != build_id()) return;
  auto& all = the_quarantine();
  const lock_guard lock(all.mutex);
  if (!all.reports.try_emplace({e.names, e.identity}, e.report).second) return;
  marks_[e.identity % marks_.size()] = true;
  if (e.age_ms < 0) return;  // the clock was set back, so the age of the crash is unknown; do not penalize the client
  const auto reason = e.report.substr(0, std::min(e.report.find(" Stack trace:"), e.report.find('\n')));
  sender_quarantine::of_process().add(e.sender, {e.names, e.identity, true}, reason, sender_quarantine::steady_ms() - e.age_ms);
}

void quarantine::record_exception(const step_label& label) {
  if (!label.sender.has_quota()) return;
  sender_quarantine::of_process().add(label.sender, {names_of(label), label.identity, false},
                                      std::string(label.message) + " of " + std::string(label.context) + " threw an exception.",
                                      sender_quarantine::steady_ms());
}

void quarantine::record_return(std::uint64_t names, std::uint64_t identity) {
  auto& all = the_quarantine();
  const lock_guard lock(all.mutex);
  all.returned.emplace_back(names, identity);
  if (all.returned.size() <= returned_max) return;
  const auto mark = all.returned.front().second % marks_.size();
  all.reports.erase(all.returned.front());
  all.returned.pop_front();
  marks_[mark] = std::ranges::any_of(all.reports, [mark](const auto& r) { return r.first.second % marks_.size() == mark; });
}

void quarantine::open(const std::filesystem::path& file) {
  std::vector<entry> stored;
  std::ifstream in(file);
  for (std::string line; std::getline(in, line);) {
    std::string head;
    std::int64_t at_ms = 0;
    if (entry e;
        std::istringstream(line) >> head >> std::hex >> e.build >> e.names >> e.identity >> e.sender.bits >> at_ms && head == entry_head) {
      e.age_ms = crash_clock_ms() - at_ms;
      stored.push_back(std::move(e));
    } else if (!stored.empty() && !line.empty()) {
      stored.back().report.append(stored.back().report.empty() ? "" : "\n").append(line);
    }
  }
  std::erase_if(stored, [](const entry& e) { return e.build != build_id(); });
  for (const auto& e : stored) add(e);
  auto& all = the_quarantine();
  const lock_guard lock(all.mutex);
  all.recent.assign(stored.end() - static_cast<std::ptrdiff_t>(std::min(stored.size(), recent_crashes_max)), stored.end());
  all.file = std::filesystem::absolute(file);
  crash_file = all.file.c_str();
}

std::vector<quarantine::entry> quarantine::recent_crashes() {
  auto& all = the_quarantine();
  const lock_guard lock(all.mutex);
  return all.recent;
}

// The file is not synced, because it only has to survive a crash of the process, not of the machine.
int quarantine::begin_entry(const step_label& label) noexcept {
  const auto* const path = crash_file.load();
  const int file = path == nullptr ? -1 : ::open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
  if (file < 0) return file;
  std::array<char, 96> line{'\n'};  // start with a line break, because the file's previous entry may be incomplete
  auto* end = std::ranges::copy(entry_head, line.data() + 1).out;
  const auto now_ms = static_cast<std::uint64_t>(crash_clock_ms());
  for (const auto number : {build_id(), names_of(label), label.identity, label.sender.bits, now_ms}) {
    *end++ = ' ';
    end = std::to_chars(end, &line.back(), number, 16).ptr;
  }
  *end++ = '\n';
  [[maybe_unused]] const auto written = ::write(file, line.data(), static_cast<std::size_t>(end - line.data()));
  return file;
}

}  // namespace crema::process
