#include "app/drill/deployment.hpp"

#include <algorithm>
#include <csignal>
#include <ctime>
#include <fstream>
#include <iostream>
#include <iterator>
#include <set>
#include <stdexcept>
#include <thread>
#include <utility>

#include "app/outbound/client.hpp"
#include "base/process/process.hpp"

namespace crema::drill {

namespace {

constexpr std::chrono::milliseconds probe_period{100}, wait_max{60'000};
constexpr std::size_t response_bytes_max = 16U << 20U, log_tail_bytes = 2000;

}  // namespace

deployment::deployment(const std::string& system, std::size_t count, const json& settings)
    : token_(process::random_token()), nodes_(count) {
  std::cout << "Starting " << count << (count == 1 ? " node" : " nodes") << " of " << system << " in " << workspace_.directory().string()
            << std::endl;
  std::filesystem::create_directory(workspace_.directory() / backup_directory);
  json all = settings;
  all["http"]["managementToken"] = token_;  // not an argument, which other users could read
  std::ofstream(workspace_.directory() / "settings.json") << all.dump();
  for (std::size_t i = 0; i < count; ++i) {
    auto& n = nodes_[i];
    n.name = "n" + std::to_string(i + 1);
    n.address = workspace_.reserve_address();
    n.arguments = {"serve",
                   system,
                   "--config=settings.json",
                   "--data=" + n.name,
                   "--listen=" + n.address,
                   "--set=faults.enabled=true",
                   "--set=data.preallocateBytes=0"};
  }
  if (count > 1) configure_cluster();
  for (auto& n : nodes_) n.pid = workspace_.spawn(n.arguments, n.name + ".log");
  for (const auto& n : nodes_) await_ready(n);
  if (count > 1 && !eventually([this] { return has_balanced_leaders(); })) fail("n1", "does not report one leader on each node");
}

void deployment::configure_cluster() {
  std::vector<std::string> certs{"certs", "certs"};
  for (auto& n : nodes_) {
    certs.push_back(n.name);
    const auto address = workspace_.reserve_address();
    n.arguments.insert(n.arguments.end(),
                       {"--node=" + n.name, "--cluster-listen=" + address, "--set=cluster.shards=" + std::to_string(nodes_.size()),
                        "--set=cluster.authorityFile=certs/authority.pem", "--set=cluster.certificateFile=certs/" + n.name + ".pem",
                        "--set=cluster.keyFile=certs/" + n.name + "-key.pem"});
    for (auto& member : nodes_) member.arguments.push_back("--join=" + address);
  }
  if (await_exit(workspace_.spawn(certs, "certs.log"), "certs") != 0) fail("certs", "failed");
}

bool deployment::has_balanced_leaders() const {
  std::set<std::string> leaders;
  for (auto& shard : send_to(nodes_.front(), "GET", "/actuator/cluster", nullptr).body.value("shards", json::array()))
    if (shard["leader"].is_string()) leaders.insert(shard["leader"].get<std::string>());
  return std::ranges::all_of(nodes_, [&](const node& n) { return leaders.contains(n.name); });
}

response deployment::send_to(const node& n, const std::string& method, const std::string& path, const json& body) const {
  outbound::request r{.method = method, .url = "http://" + n.address + path};
  if (path.starts_with("/actuator/") || path == "/makeZombie")
    r.headers.push_back("Authorization: Bearer " + token_);
  else if (method != "GET")
    r.headers.push_back("Idempotency-Key: " + process::random_token());
  if (!body.is_null()) r.body = body.dump();
  r.time_limit = wait_max;
  r.body_bytes_max = response_bytes_max;
  r.bypasses_proxies = true;
  r.is_repeatable = false;
  const auto received = outbound::send_and_wait(std::move(r));
  auto parsed = json::parse(received.body, nullptr, false);
  return {received.error.empty() ? received.status : 0, received.sent, parsed.is_structured() ? std::move(parsed) : json::object()};
}

response deployment::send(const std::string& method, const std::string& path, const json& body) const {
  auto at = turn_++;
  for (const auto end = at + nodes_.size(); at < end && !nodes_[at % nodes_.size()].is_ready;) ++at;
  return send_to(nodes_[at % nodes_.size()], method, path, body);
}

json deployment::request(const std::string& method, const std::string& path, const json& body) const {
  for (const auto end = steady_clock::now() + wait_max;; std::this_thread::sleep_for(probe_period)) {
    auto r = send(method, path, body);
    if (r.is_success()) return std::move(r.body);
    if (r.status == 0) throw std::runtime_error(method + " " + path + " got no response");
    if (r.status != 503 || steady_clock::now() > end)
      throw std::runtime_error(method + " " + path + " returned " + std::to_string(r.status) + ": " + r.body.dump());
  }
}

void deployment::probe() {
  std::this_thread::sleep_for(probe_period);
  for (auto& n : nodes_) {
    if (n.pid != 0 && workspace_.reap(n.pid)) fail(n.name, "exited unexpectedly");
    n.is_ready = send_to(n, "GET", "/actuator/health/readiness", nullptr).status == 200;
  }
}

bool deployment::eventually(const std::function<bool()>& condition) {
  for (const auto end = steady_clock::now() + wait_max; !condition(); probe())
    if (steady_clock::now() > end) return false;
  return true;
}

void deployment::wait_until(steady_clock::time_point end) {
  while (steady_clock::now() < end) probe();
}

void deployment::await_ready(const node& n) {
  if (!eventually([&] { return n.is_ready.load(); })) fail(n.name, "did not become ready");
}

int deployment::await_exit(pid_t child, const std::string& name) {
  std::optional<int> status;
  if (!eventually([&] { return (status = workspace_.reap(child)).has_value(); })) fail(name, "did not exit");
  return status.value();
}

void deployment::restart(std::size_t index, int signal) {
  auto& n = nodes_.at(index);
  kill(n.pid, signal);
  if (await_exit(std::exchange(n.pid, 0), n.name) != 0 && signal != SIGKILL) fail(n.name, "did not shut down cleanly");
  start_again(n);
}

void deployment::restart_after_crash(std::size_t index) {
  auto& n = nodes_.at(index);
  await_exit(std::exchange(n.pid, 0), n.name);
  start_again(n);
}

void deployment::start_again(node& n) {
  n.is_ready = false;
  n.pid = workspace_.spawn(n.arguments, n.name + ".log");
  await_ready(n);
}

void deployment::lose_disk() {
  auto& n = nodes_.front();
  kill(n.pid, SIGKILL);
  await_exit(std::exchange(n.pid, 0), n.name);
  n.is_ready = false;
  std::filesystem::remove_all(workspace_.directory() / n.name);
}

void deployment::restore() {
  auto& n = nodes_.front();
  if (await_exit(workspace_.spawn({"restore", backup_directory, "--data=" + n.name}, "restore.log"), "restore") != 0)
    fail("restore", "failed");
  start_again(n);
}

std::vector<json> deployment::log_of(std::size_t index) const {
  std::ifstream file(workspace_.directory() / (nodes_.at(index).name + ".log"));
  std::vector<json> lines;
  for (std::string text; std::getline(file, text);)
    if (auto line = json::parse(text, nullptr, false); line.is_object()) lines.push_back(std::move(line));
  return lines;
}

elapsed deployment::cpu_time() const {
  elapsed sum{};
  for (const auto& n : nodes_) {
    clockid_t id{};
    timespec used{};
    if (clock_getcpuclockid(n.pid, &id) != 0 || clock_gettime(id, &used) != 0) fail(n.name, "has no readable CPU clock");
    sum += std::chrono::seconds(used.tv_sec) + std::chrono::nanoseconds(used.tv_nsec);
  }
  return sum;
}

// The log is about to be removed with the workspace, so the error includes its end.
void deployment::fail(const std::string& name, const std::string& problem) const {
  std::ifstream file(workspace_.directory() / (name + ".log"));
  std::string log(std::istreambuf_iterator<char>(file), {});
  if (log.size() > log_tail_bytes) log.erase(0, log.rfind('\n', log.size() - log_tail_bytes) + 1);
  throw std::runtime_error(name + " " + problem + ". The end of its log:\n" + log);
}

}  // namespace crema::drill
