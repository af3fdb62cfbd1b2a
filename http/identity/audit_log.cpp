#include "http/identity/audit_log.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <fstream>
#include <nlohmann/json.hpp>
#include <stdexcept>
#include <system_error>

#include "core/encoding/json.hpp"
#include "http/identity/digest.hpp"

namespace crema::identity {

namespace {

using nlohmann::json;

const std::string initial_digest(64, '0');

std::runtime_error failure_reason(const std::filesystem::path& file, int error) {
  return std::runtime_error("The audit log " + file.string() + " cannot be written: " + std::system_category().message(error));
}

bool is_rejection(unsigned status) { return status >= 400 && status < 500; }

}  // namespace

audit_log::audit_log(const std::filesystem::path& file, std::function<bool(const audit_entry&)> has_room)
    : has_room_(std::move(has_room)), previous_(initial_digest) {
  std::ifstream in(file, std::ios::binary);
  for (std::string line; std::getline(in, line) && !in.eof();) {  // complete lines only: ignore one that a crash cut short
    previous_ = digest_of(line);
    end_ += static_cast<std::int64_t>(line.size()) + 1;
  }
  file_ = ::open(file.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, S_IRUSR | S_IWUSR);
  if (file_ < 0 || ::ftruncate(file_, end_) != 0) throw failure_reason(file, errno);
}

audit_log::~audit_log() { ::close(file_); }

bool audit_log::note(const audit_entry& e) {
  const lock_guard lock(mutex_);
  if (is_rejection(e.status) && !has_room_(e)) {
    ++omitted_;
    return true;
  }
  json line{{"atMs", e.at_ms},    {"who", e.requester}, {"from", e.from},        {"method", e.method},
            {"target", e.target}, {"status", e.status}, {"traceId", e.trace_id}, {"previous", previous_}};
  if (omitted_ > 0) line["rejectionsOmitted"] = omitted_;
  auto text = dump_ascii_json(line);
  auto digest = digest_of(text);
  text += '\n';
  if (::write(file_, text.data(), text.size()) != static_cast<ssize_t>(text.size())) {
    (void)!::ftruncate(file_, end_);  // drop the partial line; if this fails too, the next start repairs it
    return false;
  }
  end_ += static_cast<std::int64_t>(text.size());
  previous_ = std::move(digest);
  omitted_ = 0;
  return true;
}

audit_report verify_audit_log(const std::filesystem::path& file, const std::string& noted) {
  std::ifstream in(file, std::ios::binary);
  if (!in) throw std::runtime_error("There is no audit log " + file.string() + ".");
  audit_report report;
  report.last = initial_digest;
  for (std::string line; std::getline(in, line) && !in.eof();) {
    ++report.lines;
    const auto document = json_or_discarded(line);
    if (report.first_invalid_line == 0 && !(document.is_object() && document.value("previous", json()) == report.last))
      report.first_invalid_line = report.lines;
    report.last = digest_of(line);
    report.found = report.found || report.last == noted;
  }
  return report;
}

}  // namespace crema::identity
