#include "tools/sandbox/state_file.hpp"

#include <filesystem>

namespace crema {
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(http_header, name, value)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(http_request, method, target, headers, body)
}  // namespace crema

namespace crema::sim {

using nlohmann::json;

namespace {

// Raise the number if the same inputs now give other ids, webhooks or random draws.
constexpr char format_line[] = R"({"sandboxFormat":1})";

}  // namespace

state_file::state_file(const std::string& path, sandbox& target) : sandbox_(target) {
  namespace fs = std::filesystem;
  if (path.empty()) return;
  const bool is_new = !fs::exists(path) || fs::is_empty(path);
  try {
    if (!is_new) replay(path);
  } catch (const std::exception& e) {
    throw std::runtime_error("cannot use " + path + ": " + e.what() + ". To start over, delete it and the node's data.");
  }
  file_.open(path, std::ios::app);
  if (is_new) file_ << format_line << std::endl;
  if (!file_) throw std::runtime_error("cannot write " + path);
  fs::permissions(path, fs::perms::owner_read | fs::perms::owner_write);
}

void state_file::replay(const std::string& path) {
  std::ifstream lines(path);
  std::string line;
  if (!std::getline(lines, line) || line != format_line) throw std::runtime_error("another version has written it");
  auto complete_bytes = line.size() + 1;
  while (std::getline(lines, line) && !lines.eof()) {
    const auto entry = json::parse(line);
    const auto& kind = entry.at(1);
    const auto& data = entry.at(2);
    sandbox_.advance_to({entry.at(0).get<std::int64_t>()});
    if (kind == "start") sandbox_.start(data);
    if (kind == "request") sandbox_.handle(data.get<http_request>(), [](const reply&) {});
    if (kind == "delivery") sandbox_.deliveries().complete(data.at("id"), data.at("status"));
    complete_bytes += line.size() + 1;
  }
  std::filesystem::resize_file(path, complete_bytes);  // a crash may have cut the last line
}

void state_file::advance_to_now() {
  sandbox_.advance_to({std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1)});
}

void state_file::append(const char* kind, const json& data) {
  if (!file_.is_open()) return;
  file_ << json{sandbox_.real_time().ms, kind, data}.dump(-1, ' ', false, json::error_handler_t::replace) << std::endl;
  if (!file_) throw std::runtime_error("cannot write the state file");
}

void state_file::start(const json& run) {
  advance_to_now();
  append("start", run);
  sandbox_.start(run);
}

// A GET request to a provider's API is logged, too, because it consumes random numbers of the faults.
void state_file::handle(const http_request& r, const reply::callback& done) {
  advance_to_now();
  if (file_.is_open() && !match_route(r, "GET /sandbox/*")) append("request", r);
  sandbox_.handle(r, done);
}

void state_file::complete_delivery(std::uint64_t id, unsigned status) {
  advance_to_now();
  append("delivery", {{"id", id}, {"status", status}});
  sandbox_.deliveries().complete(id, status);
}

}  // namespace crema::sim
