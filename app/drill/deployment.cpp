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
#include "core/base/process/process.hpp"

namespace crema::drill {

namespace {

constexpr std::chrono::milliseconds probe_period{100}, wait_max{60'000};
constexpr std::size_t response_bytes_max = 16U << 20U, log_tail_bytes = 2000;

}  // namespace

deployment::deployment(const std::string& system, std::size_t count, const json& settings)
    : system_(system), token_(process::random_token()) {
  std::cout << "Starting " << count << (count == 1 ? " node" : " nodes") << " of " << system << " in " << workspace_.directory().string()
            << std::endl;
  std::filesystem::create_directory(workspace_.directory() / backup_directory);
  json all = settings;
  if (count > 1) all["cluster"]["shards"] = count;
  write_settings(std::move(all));
  for (std::size_t i = 1; i <= count; ++i) upstreams_.push_back(&define_node("n" + std::to_string(i)));
  start_all();
  if (count > 1 && !eventually([this] { return has_balanced_leaders(); })) fail("n1", "does not report one leader on each node");
}

deployment::deployment(const definition& system, const json& settings) : system_(system.system), token_(process::random_token()) {
  std::cout << "Starting " << system.contexts.size() << " microservices of " << system_ << " and a gateway in "
            << workspace_.directory().string() << std::endl;
  std::filesystem::create_directory(workspace_.directory() / backup_directory);
  write_settings(settings);
  auto& gateway = define_node("gateway");
  gateway.arguments.emplace_back("--contexts=none");
  upstreams_.push_back(&gateway);
  for (const auto& context : system.contexts) define_node(context).arguments.push_back("--contexts=" + context);
  start_all();
  if (!eventually([this] { return request("GET", "/actuator/cluster").at("status") == "UP"; }))
    fail(gateway.name, "does not report that all microservices are up");
}

void deployment::write_settings(json settings) {
  settings["http"]["managementToken"] = token_;  // kept in the file, because other users can read a process's arguments
  std::ofstream(workspace_.directory() / "settings.json") << settings.dump();
}

deployment::node& deployment::define_node(const std::string& name) {
  auto& n = nodes_.emplace_back();
  n.name = name;
  n.address = workspace_.reserve_address();
  n.peer_address = workspace_.reserve_address();
  n.arguments = {"serve",
                 system_,
                 "--config=settings.json",
                 "--data=" + n.name,
                 "--listen=" + n.address,
                 "--set=faults.enabled=true",
                 "--set=data.preallocateBytes=0"};
  return n;
}

// Adds the node's cluster arguments, and creates its certificate. Creating the first certificate also creates the certificate authority.
void deployment::configure_peer(node& n) {
  n.arguments.insert(n.arguments.end(),
                     {"--node=" + n.name, "--cluster-listen=" + n.peer_address, "--set=cluster.authorityFile=certs/authority.pem",
                      "--set=cluster.certificateFile=certs/" + n.name + ".pem", "--set=cluster.keyFile=certs/" + n.name + "-key.pem"});
  for (const auto& peer : nodes_)
    if (!peer.is_added) n.arguments.push_back("--join=" + peer.peer_address);
  if (await_exit(workspace_.spawn({"certs", "certs", n.name}, "certs.log"), "certs") != 0) fail("certs", "failed");
}

void deployment::start_all() {
  if (nodes_.size() > 1)
    for (auto& n : nodes_) configure_peer(n);
  launch_all();
}

void deployment::launch_all() {
  for (auto& n : nodes_) n.pid = workspace_.spawn(n.arguments, n.name + ".log");
  for (const auto& n : nodes_) await_ready(n);
}

void deployment::add_node(const std::string& name, const std::string& context) {
  auto& n = define_node(name);
  n.is_added = true;
  n.arguments.push_back("--contexts=" + context);
  configure_peer(n);
  start_again(n);
}

void deployment::remove_node(const std::string& name) {
  auto& n = node_named(name);
  ::kill(n.pid, SIGTERM);
  if (await_exit(std::exchange(n.pid, 0), n.name) != 0) fail(n.name, "did not shut down cleanly");
}

deployment::node& deployment::node_named(const std::string& name) {
  const auto found = std::ranges::find(nodes_, name, &node::name);
  if (found == nodes_.end()) throw std::logic_error("the drill has no node " + name);
  return *found;
}

bool deployment::has_balanced_leaders() const {
  std::set<std::string> leaders;
  for (auto& shard : send_to(nodes_.front(), "GET", "/actuator/cluster", nullptr).body.value("shards", json::array()))
    if (shard["leader"].is_string()) leaders.insert(shard["leader"].get<std::string>());
  return std::ranges::all_of(nodes_, [&](const node& n) { return leaders.contains(n.name); });
}

response deployment::send_to(const node& n, const std::string& method, const std::string& path, const json& body,
                             const std::string& key) const {
  outbound::request r{.method = method, .url = "http://" + n.address + path};
  if (path.starts_with("/actuator/") || path == "/makeZombie")
    r.headers.push_back("Authorization: Bearer " + token_);
  else if (method != "GET")
    r.headers.push_back("Idempotency-Key: " + (key.empty() ? process::random_token() : key));
  if (!body.is_null()) r.body = body.dump();
  r.time_limit = wait_max;
  r.body_bytes_max = response_bytes_max;
  r.bypasses_proxies = true;
  r.is_repeatable = false;
  const auto received = outbound::send_and_wait(std::move(r));
  auto parsed = json::parse(received.body, nullptr, false);
  return {received.error.empty() ? received.status : 0, received.sent, parsed.is_structured() ? std::move(parsed) : json::object()};
}

response deployment::send(const std::string& method, const std::string& path, const json& body, const std::string& key) const {
  auto at = turn_++;
  for (const auto end = at + upstreams_.size(); at < end && !upstreams_[at % upstreams_.size()]->is_ready;) ++at;
  return send_to(*upstreams_[at % upstreams_.size()], method, path, body, key);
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
    n.is_ready = n.pid != 0 && send_to(n, "GET", "/actuator/health/readiness", nullptr).status == 200;
  }
}

bool deployment::eventually(const std::function<bool()>& condition) {
  for (const auto end = steady_clock::now() + wait_max; !condition(); probe())
    if (steady_clock::now() > end) return false;
  return true;
}

// A barrier request waits until all acknowledged changes have had their effects. Each request has a short timeout and is repeated, so that
// eventually() can notice between two requests that a node has exited.
bool deployment::pass_barrier() {
  return eventually([this] { return send("GET", "/actuator/barrier?timeoutMs=10000").status == 200; });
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

void deployment::restart(const std::string& name, int signal) {
  auto& n = node_named(name);
  ::kill(n.pid, signal);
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

void deployment::kill(const std::string& name) {
  auto& n = node_named(name);
  ::kill(n.pid, SIGKILL);
  await_exit(std::exchange(n.pid, 0), n.name);
  n.is_ready = false;
}

void deployment::start(const std::string& name) { start_again(node_named(name)); }

void deployment::replace(std::size_t index) {
  auto& n = nodes_.at(index);
  ::kill(n.pid, SIGTERM);
  await_exit(std::exchange(n.pid, 0), n.name);
  std::filesystem::remove_all(workspace_.directory() / n.name);
  start_again(n);
}

void deployment::lose_disks() {
  std::deque<pid_t> killed;
  for (auto& n : nodes_) ::kill(killed.emplace_back(std::exchange(n.pid, 0)), SIGKILL);
  for (auto& n : nodes_) {
    await_exit(killed.front(), n.name);
    killed.pop_front();
    n.is_ready = false;
    std::filesystem::remove_all(workspace_.directory() / n.name);
  }
}

void deployment::recover_from_backup(const std::string& name) {
  std::filesystem::remove_all(workspace_.directory() / name);
  const auto child = workspace_.spawn(
      {"recover", "--system=" + system_, "--data=" + name, std::string("--from=") + backup_directory, "--shard=" + name, "--yes"},
      "recover.log");
  if (await_exit(child, "recover") != 0) fail("recover", "failed");
}

// A node reports only the shards that it leads. A shard whose leadership moves between two requests may therefore be in no report.
std::optional<steady_clock::time_point> deployment::restorable_until() const {
  const auto asked_at = steady_clock::now();
  std::set<std::size_t> replicated, reported;
  std::int64_t age_ms = 0;
  for (const auto& n : nodes_) {
    const auto backup = send_to(n, "GET", "/actuator/health", nullptr).body.value("components", json::object()).value("backup", json());
    if (!backup.contains("ageMs") || backup.value("status", "") != "UP") return std::nullopt;
    age_ms = std::max(age_ms, backup.at("ageMs").get<std::int64_t>());
    reported.merge(backup.at("shards").get<std::set<std::size_t>>());
    for (const auto& member : send_to(n, "GET", "/actuator/cluster", nullptr).body.value("nodes", json::array()))
      replicated.merge(member.value("replicas", std::set<std::size_t>{0}));
  }
  if (replicated.empty() || !std::ranges::includes(reported, replicated)) return std::nullopt;
  return asked_at - std::chrono::milliseconds(age_ms + 1);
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

// Throws an error about the named node. The message includes the end of the node's log, because the log is about to be deleted with the
// temporary directory.
void deployment::fail(const std::string& name, const std::string& problem) const {
  std::ifstream file(workspace_.directory() / (name + ".log"));
  std::string log(std::istreambuf_iterator<char>(file), {});
  if (log.size() > log_tail_bytes) log.erase(0, log.rfind('\n', log.size() - log_tail_bytes) + 1);
  throw std::runtime_error(name + " " + problem + ". The end of its log:\n" + log);
}

}  // namespace crema::drill
