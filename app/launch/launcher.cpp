#include "app/launch/launcher.hpp"

#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <deque>
#include <iostream>
#include <memory>
#include <optional>
#include <stdexcept>
#include <utility>

#include "app/cli/node_announcer.hpp"
#include "app/launch/child_process.hpp"
#include "app/launch/launch_plan.hpp"
#include "app/launch/restart_policy.hpp"
#include "app/outbound/client.hpp"
#include "cluster/transport/development_certificates.hpp"
#include "core/base/process/process.hpp"

namespace crema::launch {

namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr milliseconds tick{50};  // signals, restarts and readiness are checked this often
constexpr milliseconds exit_tick{1};
constexpr milliseconds probe_limit{500};
constexpr std::chrono::seconds stop_margin{30};  // after a node's own limits, for its handover and its last flush
constexpr std::string_view own_name = "launcher";

bool is_in_use(const std::string& address) {
  const auto colon = address.rfind(':');
  auto host = address.substr(0, colon);
  std::erase_if(host, [](char c) { return c == '[' || c == ']'; });
  addrinfo wanted{}, *found = nullptr;
  wanted.ai_socktype = SOCK_STREAM;
  if (::getaddrinfo(host.c_str(), address.c_str() + colon + 1, &wanted, &found) != 0) return false;  // the node reports that
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owned(found, ::freeaddrinfo);
  const storage::file_descriptor socket(::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const int on = 1;
  ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  return ::bind(socket.get(), found->ai_addr, found->ai_addrlen) != 0 && errno == EADDRINUSE;
}

std::optional<std::string> address_in_use(const planned_node& node) {
  const auto at = std::ranges::find_if(node.addresses, is_in_use);
  return at == node.addresses.end() ? std::nullopt : std::optional(*at);
}

// A node with TLS answers with a redirect, so it counts as ready when it listens: the launcher may not trust its certificate.
bool is_ready(const planned_node& node) {
  const auto url = "http" + node.url.substr(node.url.find(':')) + "/actuator/health/readiness";
  const auto status = outbound::send_and_wait(
                          {.method = "GET", .url = url, .time_limit = probe_limit, .bypasses_proxies = true, .follows_redirects = false})
                          .status;
  return status != 0 && status < 500;
}

std::string describe(process_end end) {
  if (end.signal == 0) return end.exit_code == 0 ? "has stopped" : "has failed with exit code " + std::to_string(end.exit_code);
  const char* const name = ::sigabbrev_np(end.signal);
  return "was killed by " + (name != nullptr ? "SIG" + std::string(name) : "signal " + std::to_string(end.signal));
}

// Of a log line in the text format: "2027-01-02 12:05:18.369 info  …".
bool has_level(std::string_view line, std::string_view level) {
  constexpr std::size_t time_bytes = 24;
  return line.size() > time_bytes && line[4] == '-' && line[13] == ':' && line.substr(time_bytes).starts_with(level);
}

std::string padded(std::string_view text, std::size_t width) { return std::string(text).append(width - std::min(width, text.size()), ' '); }

struct supervised_node {
  explicit supervised_node(planned_node planned) : plan(std::move(planned)) {}

  const planned_node plan;
  std::optional<child_process> process;
  steady_clock::time_point started_at;
  std::optional<steady_clock::time_point> due_at = steady_clock::now();  ///< of its next start
  restart_policy policy;
  bool was_ready = false, runs_elsewhere = false;
};

class launcher {
 public:
  launcher(const launch_plan& plan, const std::vector<planned_node>& chosen, const cli::launch_options& options)
      : options_(options), announcer_(urls_of(options.only.empty() ? plan.nodes : std::vector<planned_node>())) {
    for (const auto& node : chosen) {
      nodes_.emplace_back(node);
      name_width_ = std::max(name_width_, node.name.size());
    }
  }

  int run() {
    while (!exit_code_) {
      for (auto& node : nodes_)
        if (node.due_at && *node.due_at <= steady_clock::now()) start(node);
      if (!has_started_) check_readiness();
      await_output();
      const auto request = signals_.wait_for(milliseconds(0));
      if (request == process::request::end) break;
      if (request == process::request::reload) signal_all(SIGHUP);
      update_processes();
    }
    return stop();
  }

 private:
  static std::vector<std::string> urls_of(const std::vector<planned_node>& nodes) {
    std::vector<std::string> urls;
    urls.reserve(nodes.size());
    for (const auto& node : nodes) urls.push_back(node.url);
    return urls;
  }

  void show(std::string_view name, std::string_view line) const { std::cout << padded(name, name_width_) << " | " << line << std::endl; }
  void say(const std::string& line) const { show(own_name, line); }

  // Each node logs each of its connections, which would bury the rest. Its log file has all lines. The line of a notification is its
  // delivery, so it is shown.
  void show_output(const std::string& name, std::string_view line) const {
    const bool is_routine = (has_level(line, "info ") && line.find(" notificationId=") == std::string_view::npos) ||
                            (exit_code_ && has_level(line, "warning "));
    if (!is_routine || options_.settings.get_text("log.level") == "debug") show(name, line);
  }

  void signal_all(int number) const {
    for (const auto& node : nodes_)
      if (node.process) node.process->signal(number);
  }

  bool is_any_running() const {
    return std::ranges::any_of(nodes_, [](const auto& node) { return node.process.has_value(); });
  }

  std::string start_command_of(const planned_node& node) const {
    constexpr std::string_view placeholder = "{node}";
    const auto own = node.settings.find("cluster.startCommand");
    auto command = own != node.settings.end() ? own->second : options_.settings.get_text("cluster.startCommand");
    for (auto at = command.find(placeholder); at != std::string::npos; at = command.find(placeholder, at))
      command.replace(at, placeholder.size(), node.name);
    return command;
  }

  // Somebody may have used cluster.startCommand during the backoff.
  void start(supervised_node& node) {
    if (const auto address = address_in_use(node.plan)) {
      if (!std::exchange(node.runs_elsewhere, true))
        say("Another process listens on " + *address + ". " + node.plan.name + " starts here when that has ended.");
      node.due_at = steady_clock::now() + restart_policy::delay_min;
      return;
    }
    auto command = options_.serve_command;
    for (const auto& [name, text] : node.plan.settings) command.insert(command.end(), {"--set", name + "=" + text});
    node.process.emplace(std::move(command), [this, &node](std::string_view line) { show_output(node.plan.name, line); });
    node.started_at = steady_clock::now();
    node.due_at.reset();
    node.runs_elsewhere = false;
    if (has_started_) say(node.plan.name + " runs again, as process " + std::to_string(node.process->pid()) + ".");
  }

  void check_readiness() {
    for (auto& node : nodes_) {
      node.was_ready = node.process && (node.was_ready || is_ready(node.plan));
      if (!node.was_ready) return;
    }
    has_started_ = true;
    if (options_.only.empty())
      print_summary();
    else
      say(nodes_.front().plan.name + " is ready at " + nodes_.front().plan.url + ". Ctrl-C stops it.");
    process::notify_service_manager(process::phase::ready, "all nodes are ready");
  }

  void print_summary() const {
    std::string text = options_.nodes == 0   ? "\n" + std::to_string(nodes_.size() - 1) + " microservices and a gateway serve"
                       : options_.nodes == 1 ? "\n1 node serves"
                                             : "\n" + std::to_string(nodes_.size()) + " nodes serve";
    text += " one system:\n\n";
    for (const auto& node : nodes_)
      text += "  " + padded(node.plan.name, name_width_) + "  " + node.plan.url + "  process " +
              padded(std::to_string(node.process->pid()), 7) + "  " + node.plan.directory.string() + "\n";
    const auto& last = nodes_.back().plan;
    const auto pid = "$(cat " + shell_command({(last.directory / "lock").string()}) + ")";
    text += "\nEach serves the whole API, and has its full log in logs/crema.log. Ctrl-C stops all. To see one fail:\n\n  kill -9 " + pid;
    text += options_.restarts ? "    # it is restarted, unless you add --no-restart\n" : "    # it stays down\n";
    text += "  " + shell_command({options_.typed.front(), "cluster", "status", "--url", nodes_.front().plan.url}) + "\n";
    std::cout << text << std::endl;
  }

  void await_output() {
    std::vector<pollfd> awaited;
    auto limit = tick;
    for (const int socket : announcer_.sockets()) awaited.push_back({socket, POLLIN, 0});
    for (const auto& node : nodes_) {
      if (node.process) awaited.push_back({node.process->output(), POLLIN, 0});
      if (node.process && node.process->output() < 0) limit = exit_tick;
    }
    ::poll(awaited.data(), awaited.size(), static_cast<int>(limit.count()));
    announcer_.answer();
  }

  void update_processes() {
    for (auto& node : nodes_) {
      const auto end = node.process ? node.process->update() : std::nullopt;
      if (!end) continue;
      const auto what = node.plan.name + " (process " + std::to_string(node.process->pid()) + ") " + describe(*end) + ".";
      node.process.reset();
      on_end(node, *end, what);
    }
  }

  void on_end(supervised_node& node, process_end end, const std::string& what) {
    if (exit_code_) {
      if (!end.is_clean() && end.signal != SIGINT) say(what);
    } else if (!has_started_ && (end.exit_code != 0 || !options_.restarts)) {  // the other nodes might wait for it for ever
      say(what + " The launch is given up; the node's last lines have the cause.");
      exit_code_ = end.exit_code == cli::usage ? cli::usage : cli::failed;
    } else if (options_.restarts) {
      const auto now = steady_clock::now();
      const auto delay = node.policy.delay_after(end, std::chrono::floor<milliseconds>(now - node.started_at));
      const auto seconds = std::chrono::ceil<std::chrono::seconds>(delay).count();
      say(what + (seconds == 0 ? " It restarts now." : " It restarts in " + std::to_string(seconds) + " s."));
      node.due_at = now + delay;
    } else {
      const auto command = start_command_of(node.plan);
      say(what + (command.empty() ? "" : " Start it with: " + command));
      if (!is_any_running()) exit_code_ = end.is_clean() ? cli::ok : cli::failed;
    }
  }

  int stop() {
    exit_code_ = exit_code_.value_or(cli::ok);
    process::notify_service_manager(process::phase::stopping, "the nodes stop");
    signal_all(SIGTERM);
    const auto& v = options_.settings;
    const auto kill_at =
        steady_clock::now() + milliseconds(v.get_int("http.drainDelayMs") + v.get_int("http.drainTimeoutMs")) + stop_margin;
    while (is_any_running()) {
      await_output();
      if (steady_clock::now() >= kill_at) {
        signal_all(SIGKILL);
        exit_code_ = cli::failed;
      }
      update_processes();
    }
    return *exit_code_;
  }

  const cli::launch_options& options_;
  const process::signals signals_;
  cli::node_announcer announcer_;
  std::deque<supervised_node> nodes_;
  std::size_t name_width_ = own_name.size();
  bool has_started_ = false;      ///< all nodes have been ready
  std::optional<int> exit_code_;  ///< set: it is stopping
};

void require_free_addresses(const std::vector<planned_node>& nodes, bool is_whole_layout) {
  for (const auto& node : nodes)
    if (const auto address = address_in_use(node))
      throw std::runtime_error(
          "Another process is listening on " + *address + ", the address of " + node.name +
          (is_whole_layout ? ". Stop it, or move the ports with --listen and --cluster-listen." : ". The node may be running already."));
}

void make_missing_certificates(const std::filesystem::path& directory, const std::vector<planned_node>& nodes) {
  for (const auto& node : nodes)
    if (!std::filesystem::exists(node.settings.at("cluster.certificateFile")))
      cluster::make_development_certificates(directory, {node.name});
}

}  // namespace

int run(system_declaration system, const cli::launch_options& options) {
  const auto plan = make_plan(std::move(system), options);
  const auto chosen = select_nodes(plan, options.only);
  if (options.dry_run) {
    for (const auto& node : plan.nodes) std::cout << node.name << ' ' << node.url << ' ' << node.directory.string() << '\n';
    return cli::ok;
  }
  require_free_addresses(chosen, options.only.empty());
  std::cout << "The data are in " << plan.directory.string() << (std::filesystem::exists(plan.directory) ? "" : ", which is new")
            << ". Each system and layout has its own." << std::endl;
  if (!plan.certificates.empty()) make_missing_certificates(plan.certificates, plan.nodes);
  std::signal(SIGCHLD, SIG_DFL);  // an inherited SIG_IGN would discard the exit statuses
  return launcher(plan, chosen, options).run();
}

}  // namespace crema::launch
