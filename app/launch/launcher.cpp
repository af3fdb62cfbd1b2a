#include "app/launch/launcher.hpp"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <iostream>
#include <list>
#include <optional>
#include <sstream>
#include <stdexcept>
#include <utility>

#include "app/cli/launcher_socket.hpp"
#include "app/launch/output_queue.hpp"
#include "app/launch/recent_failures.hpp"
#include "app/launch/release_directory.hpp"
#include "app/launch/supervised_node.hpp"
#include "cluster/transport/development_certificates.hpp"
#include "core/base/process/process.hpp"

namespace crema::launch {

namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr milliseconds tick{50};  // signals, restarts and readiness are checked this often
constexpr milliseconds exit_tick{1};
constexpr std::string_view own_name = "launcher";
constexpr auto added_nodes_file = "added-nodes";  // FROZEN: docs/reference/launcher.md

// Returns whether a log line in the text format has this level. Such a line looks like "2027-01-02 12:05:18.369 info  …".
bool has_level(std::string_view line, std::string_view level) {
  constexpr std::size_t time_bytes = 24;
  return line.size() > time_bytes && line[4] == '-' && line[13] == ':' && line.substr(time_bytes).starts_with(level);
}

std::string padded(std::string_view text, std::size_t width) { return std::string(text).append(width - std::min(width, text.size()), ' '); }

void make_missing_certificates(const launch_plan& plan, const std::vector<planned_node>& nodes) {
  for (const auto& node : nodes)
    if (!plan.certificates.empty() && !std::filesystem::exists(node.settings.at("cluster.certificateFile")))
      cluster::make_development_certificates(plan.certificates, {node.name});
}

// Returns the URLs of the nodes that `crema scale` cannot remove.
std::vector<std::string> permanent_urls(const launch_plan& plan) {
  std::vector<std::string> urls;
  for (const auto& node : plan.nodes)
    if (node.number == 1) urls.push_back(node.url);
  return urls;
}

class launcher {
 public:
  launcher(launch_plan plan, const cli::launch_options& options, memory_file& failures_file)
      : options_(options),
        plan_(std::move(plan)),
        failures_file_(failures_file),
        socket_(options.only.empty() ? permanent_urls(plan_) : std::vector<std::string>()) {}

  int run(const std::vector<planned_node>& chosen) {
    output_.write_line("The data is in " + plan_.directory.string() + (std::filesystem::exists(plan_.directory) ? "" : ", which is new") +
                       ". Each system and layout has its own directory.");
    make_missing_certificates(plan_, plan_.nodes);
    for (const auto& node : chosen) supervise(node);
    for (update_nodes(); !exit_code_; update_nodes()) {
      if (!has_started_) check_readiness();
      await_input();
      const auto request = signals_.wait_for(milliseconds(0));
      if (request == process::request::end) break;
      if (request != process::request::reload) continue;
      for (const auto& node : nodes_)
        if (node.process()) node.process()->signal(SIGHUP);
    }
    return stop();
  }

 private:
  void show(std::string_view name, std::string_view line) const {
    output_.write_line(padded(name, name_width_) + " | " + std::string(line));
  }
  void announce(const std::string& text) const {
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) show(own_name, line);
  }

  // Shows a line of a node's output, unless it is routine. Each node logs each of its connections at the level info, and these lines would
  // hide the important ones. The node's log file still has all lines. A notification to a person is always shown, because printing it is
  // how it is delivered.
  void show_output(const std::string& name, std::string_view line) const {
    const bool is_routine = (has_level(line, "info ") && line.find(" notificationId=") == std::string_view::npos) ||
                            (exit_code_ && has_level(line, "warning "));
    if (!is_routine || options_.settings.get_text("log.level") == "debug") show(name, line);
  }

  void supervise(const planned_node& node) {
    const auto note_failure = [this, name = node.name](const std::string& how) {
      failures_.add(name, how, steady_clock::now());
      failures_file_.replace(failures_.encode());
    };
    nodes_.emplace_back(node,
                        supervised_node::ports{options_, release_directory_, probes_, [this](const std::string& text) { announce(text); },
                                               [this, name = node.name](std::string_view line) { show_output(name, line); }, note_failure});
    name_width_ = std::max(name_width_, node.name.size());
  }

  // Whether the launch waits for this node to become ready. It does not wait for nodes that `crema scale` has added, because one of them
  // may be drained, and a drained node never becomes ready.
  bool is_needed_for_start(const supervised_node& node) const { return node.plan().number == 1 || !options_.only.empty(); }

  void check_readiness() {
    if (std::ranges::any_of(nodes_, [this](const auto& node) { return is_needed_for_start(node) && !node.is_ready(); })) return;
    has_started_ = true;
    if (options_.only.empty())
      print_summary();
    else
      announce(nodes_.front().plan().name + " is ready at " + nodes_.front().plan().url + ". Ctrl-C stops it.");
    process::notify_service_manager(process::phase::ready, "all nodes are ready");
  }

  void print_summary() const {
    const auto permanent = permanent_urls(plan_).size();
    std::string text = options_.nodes == 0   ? "\n" + std::to_string(permanent - 1) + " microservices and a gateway serve"
                       : options_.nodes == 1 ? "\n1 node serves"
                                             : "\n" + std::to_string(permanent) + " nodes serve";
    text += " one system:\n\n";
    for (const auto& node : nodes_)
      text += "  " + padded(node.plan().name, name_width_) + "  " + node.plan().url + "  process " +
              padded(node.process() ? std::to_string(node.process()->pid()) : "none", 7) + "  " + node.plan().directory.string() + "\n";
    const auto pid = "$(cat " + shell_command({(plan_.nodes[permanent - 1].directory / "lock").string()}) + ")";
    text +=
        "\nEach node serves the whole API, and has its full log in logs/crema.log. Ctrl-C stops all. To see a node fail:\n\n  kill -9 " +
        pid;
    text += options_.restarts ? "    # it is restarted, unless you add --no-restart\n" : "    # it stays down\n";
    text += "  " + shell_command({options_.invocation.front(), "ps", "--url", plan_.nodes.front().url}) + "\n";
    text += "  " + shell_command({options_.invocation.front(), "cluster", "status", "--url", plan_.nodes.front().url}) + "\n";
    output_.write_line(text);
  }

  void await_input() {
    std::vector<pollfd> awaited;
    auto limit = tick;
    for (const int socket : socket_.descriptors()) awaited.push_back({socket, POLLIN, 0});
    for (const auto& node : nodes_)
      for (const int output : node.outputs()) {
        awaited.push_back({output, POLLIN, 0});
        if (output < 0) limit = exit_tick;
      }
    ::poll(awaited.data(), awaited.size(), static_cast<int>(limit.count()));
    socket_.answer([this](const cli::launcher_request& request) {
      if (request.is != cli::launcher_request::kind::list) execute(request);
      std::vector<cli::launched_node> all;
      for (const auto now = steady_clock::now(); const auto& node : nodes_)
        all.push_back(node.describe(now, failures_.is_looping(node.plan().name, now)));
      return all;
    });
  }

  void execute(const cli::launcher_request& request) {
    using kind = cli::launcher_request::kind;
    if (exit_code_) throw std::runtime_error("The launcher is stopping.");
    const auto node = std::ranges::find_if(nodes_, [&](const supervised_node& n) {
      return request.is == kind::add ? n.plan().microservice == request.name && n.plan().number == request.number
                                     : n.plan().name == request.name;
    });
    const auto now = steady_clock::now();
    if (request.is == kind::add) return node == nodes_.end() ? add({request.name, request.number}) : node->start(now);
    if (node == nodes_.end()) throw std::runtime_error("There is no node '" + request.name + "' among the nodes that this launcher runs.");
    if (request.is == kind::restart) return node->restart(now);
    if (node->plan().number == 1)
      throw std::runtime_error(request.name + " cannot be removed, because only nodes that 'scale' has added can be removed.");
    if (request.is == kind::stop) return node->stop(now);
    if (request.is == kind::forget) forget(node);
  }

  void store_plan(launch_plan next) {
    storage::make_private_directories(next.directory);
    storage::replace_file(next.directory / added_nodes_file, encode_added_nodes(next));
    plan_ = std::move(next);
  }

  // Adds a node to the launch, and starts it. The plan is saved first, because the node may become a voter as soon as it runs, and later
  // launches must then start it too.
  void add(const added_node& added) {
    const auto node = plan_added_node(plan_, added, [](const planned_node& n) { return !address_in_use(n); });
    make_missing_certificates(plan_, {node});
    auto next = plan_;
    next.nodes.push_back(node);
    store_plan(std::move(next));
    supervise(node);
    nodes_.back().start(steady_clock::now());
    announce(node.name + " is added, at " + node.url + ".");
  }

  // Removes a node from the launch. Its directory is deleted before the plan is saved. If the launcher is killed between these two steps,
  // the plan still lists the node, so the node joins again with an empty directory.
  void forget(std::list<supervised_node>::iterator node) {
    const auto name = node->plan().name;
    if (!node->is_down() || address_in_use(node->plan()))
      throw std::runtime_error(
          name +
          " was not removed, because it is running, or another process uses its address. Stop that process, and repeat the command.");
    std::filesystem::remove_all(node->plan().directory);
    auto next = plan_;
    std::erase_if(next.nodes, [&](const planned_node& n) { return n.name == name; });
    store_plan(std::move(next));
    nodes_.erase(node);
    failures_.forget(name);
    failures_file_.replace(failures_.encode());
    announce(name + " is removed.");
  }

  void update_nodes() {
    for (auto& node : nodes_)
      if (const auto ended = node.update(steady_clock::now())) on_end(node, *ended);
  }

  void on_end(supervised_node& node, const supervised_node::ended_process& ended) {
    const auto end = ended.end;
    if (exit_code_) {
      if (!end.is_clean() && end.signal != SIGINT) announce(ended.message);
      if (ended.was_killed_for_delay) exit_code_ = cli::failed;
    } else if (!has_started_ && is_needed_for_start(node) && (end.exit_code != 0 || !options_.restarts)) {
      // Abort, because the other nodes might wait for this node forever.
      announce(ended.message + " The launch is aborted; the node's last lines of output show the cause.");
      exit_code_ = end.exit_code == cli::usage ? cli::usage : cli::failed;
    } else {
      node.handle_exit(ended, steady_clock::now());
      if (is_everything_down()) exit_code_ = end.is_clean() ? cli::ok : cli::failed;
    }
  }

  bool is_everything_down() const { return std::ranges::all_of(nodes_, &supervised_node::is_down); }

  int stop() {
    exit_code_ = exit_code_.value_or(cli::ok);
    process::notify_service_manager(process::phase::stopping, "the nodes stop");
    for (auto& node : nodes_) node.stop(steady_clock::now());
    for (; !is_everything_down(); update_nodes()) await_input();
    return *exit_code_;
  }

  const cli::launch_options& options_;
  const std::filesystem::path release_directory_ = release_directory(options_.serve_command.front());
  const process::signals signals_;  // blocks the signals, so it must be created before any thread starts
  output_queue output_{STDOUT_FILENO};
  outbound::client probes_;
  launch_plan plan_;
  recent_failures failures_;
  memory_file& failures_file_;
  cli::launcher_socket socket_;
  std::list<supervised_node> nodes_;
  std::size_t name_width_ = own_name.size();
  bool has_started_ = false;      ///< all nodes have been ready
  std::optional<int> exit_code_;  ///< set once the launcher is stopping
};

void require_free_addresses(const std::vector<planned_node>& nodes, bool is_whole_layout) {
  for (const auto& node : nodes)
    if (const auto address = address_in_use(node))
      throw std::runtime_error(
          "Another process is listening on " + *address + ", the address of " + node.name +
          (is_whole_layout ? ". Stop it, or move the ports with --listen and --cluster-listen." : ". The node may be running already."));
}

launch_plan with_added_nodes(launch_plan plan) {
  const auto file = plan.directory / added_nodes_file;
  if (!std::filesystem::exists(file)) return plan;
  std::ifstream in(file);
  if (!in) throw config::config_error(file.string() + " cannot be read; check the file's permissions");
  std::ostringstream text;
  text << in.rdbuf();
  plan_added_nodes(plan, text.str(), file);
  return plan;
}

}  // namespace

int run(system_declaration system, const cli::launch_options& options) {
  const auto plan = with_added_nodes(make_plan(std::move(system), options));
  const auto chosen = select_nodes(plan, options.only);
  if (options.dry_run) {
    for (const auto& node : plan.nodes) std::cout << node.name << ' ' << node.url << ' ' << node.directory.string() << '\n';
    return cli::ok;
  }
  require_free_addresses(chosen, options.only.empty());
  std::signal(SIGCHLD, SIG_DFL);  // an inherited SIG_IGN would discard the exit statuses
  memory_file failures("");
  ::setenv(recent_failures::variable, failures.path().c_str(), 1);
  return launcher(plan, options, failures).run(chosen);
}

}  // namespace crema::launch
