#include "app/launch/supervised_node.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include <crema/external/url.hpp>
#include "app/cli/terminal.hpp"
#include "core/base/process/socket_addresses.hpp"

namespace crema::launch {

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr seconds stop_margin{30};  // added to a node's drain time, for its leadership transfer and its last flush
constexpr seconds check_time_max{30};
constexpr milliseconds readiness_period{100};
constexpr seconds wait_reported_after{5}, wait_reported_every{30};
constexpr std::size_t quoted_characters_max = 400;  // the limit for quoting a process's output in a message

bool is_in_use(const std::string& address) {
  const auto found = process::resolve(address);
  if (!found) return false;  // the node itself reports an address that cannot be resolved
  const storage::file_descriptor socket(::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const int on = 1;
  ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  return ::bind(socket.get(), found->ai_addr, found->ai_addrlen) != 0 && errno == EADDRINUSE;
}

std::string to_words(process_end end) {
  if (end.signal == 0) return end.exit_code == 0 ? "has stopped" : "has failed with exit code " + std::to_string(end.exit_code);
  const char* const name = ::sigabbrev_np(end.signal);
  return "was killed by " + (name != nullptr ? "SIG" + std::string(name) : "signal " + std::to_string(end.signal));
}

std::string to_words(std::chrono::steady_clock::duration time) { return std::to_string(std::chrono::floor<seconds>(time).count()) + " s"; }

std::optional<outbound::response> poll_response(std::future<outbound::response>& probe) {
  if (!probe.valid() || probe.wait_for(seconds(0)) != std::future_status::ready) return std::nullopt;
  return probe.get();
}

// Classifies the response to a liveness probe. Only a 503 with the status DOWN is a failure. Any other response shows that the process
// works.
liveness_policy::probe result_of(const outbound::response& a) {
  using enum liveness_policy::probe;
  if (a.status == 503 && a.body.find(R"("status":"DOWN")") != std::string::npos) return not_live;
  if (a.error == "timeout") return timed_out;
  return a.connected ? live : not_listening;
}

}  // namespace

std::optional<std::string> address_in_use(const planned_node& node) {
  const auto at = std::ranges::find_if(node.addresses, is_in_use);
  return at == node.addresses.end() ? std::nullopt : std::optional(*at);
}

supervised_node::supervised_node(planned_node plan, ports p)
    : plan_(std::move(plan)),
      ports_(std::move(p)),
      stop_time_max_(
          milliseconds(ports_.options.settings.get_int("http.drainDelayMs") + ports_.options.settings.get_int("http.drainTimeoutMs")) +
          stop_margin),
      liveness_(stop_time_max_) {}

// Reports

std::vector<int> supervised_node::outputs() const {
  std::vector<int> all;
  if (process_) all.push_back(process_->output());
  if (check_) all.push_back(check_->output());
  return all;
}

std::string supervised_node::awaited() const {
  if (check_) return "the check of the program and the settings of " + plan_.name;
  if (!process_) return runs_elsewhere_ && due_at_ ? "the other process at the address of " + plan_.name + " to end" : "";
  if (stop_reason_ != stop_reason::none || liveness_.is_stopping()) return plan_.name + " to stop";
  if (liveness_.is_failing()) return plan_.name + " to pass its liveness probe";
  if (!is_ready_) return plan_.name + (liveness_.has_listened() ? " to become ready" : " to open its data and listen");
  return {};
}

cli::launched_node supervised_node::describe(time now, bool is_looping) const {
  const auto status = [&] {
    if (!process_) return address_in_use(plan_) ? "elsewhere" : !due_at_ ? "stopped" : is_looping ? "crash loop" : "restarting";
    if (stop_reason_ != stop_reason::none || liveness_.is_stopping()) return "stopping";
    return liveness_.is_failing() ? "unhealthy" : is_ready_ ? "running" : "starting";
  };
  return {.name = plan_.name,
          .url = plan_.url,
          .microservice = plan_.microservice,
          .number = plan_.number,
          .status = status(),
          .note = process_ && is_rolled_back_ ? "runs the previous program and settings"
                  : last_failure_.empty()     ? ""
                                              : "last failure: " + last_failure_,
          .process = process_ ? process_->pid() : 0,
          .up_seconds = process_ ? std::chrono::floor<seconds>(now - started_at_).count() : 0,
          .restarts = restarts_,
          .awaited = awaited(),
          .is_changing = is_changing_,
          .failure = change_failure_,
          .is_release_unchanged = is_release_unchanged_};
}

void supervised_node::report_wait(time now) {
  if (auto what = awaited(); what != awaited_) {
    awaited_ = std::move(what);
    awaited_since_ = now;
    wait_report_due_at_ = now + wait_reported_after;
  }
  if (awaited_.empty() || now < wait_report_due_at_) return;
  wait_report_due_at_ = now + wait_reported_every;
  const auto log = process_ && !check_ ? " Its log is " + (plan_.directory / "logs" / "crema.log").string() + "." : "";
  ports_.announce("Waiting for " + awaited_ + " (" + to_words(now - awaited_since_) + ")." + log);
}

// Requested changes

void supervised_node::begin_change() {
  is_changing_ = true;
  change_failure_.clear();
}

void supervised_node::fail_change(const std::string& why) {
  if (std::exchange(is_changing_, false) && change_failure_.empty()) change_failure_ = why;
}

// Before the process is replaced, `config explain` checks the new program. That command checks the declaration and all settings, but opens
// no data, so it can run next to the old process.
void supervised_node::restart(time now) {
  if (check_ || (process_ && stop_reason_ == stop_reason::restart)) return;
  checked_release_ = current_release();
  auto command = with_own_settings(checked_release_->current());
  command.words[1] = "explain";
  command.words.insert(command.words.begin() + 1, "config");
  check_output_.clear();
  check_.emplace(std::move(command), [this](std::string_view line) {
    if (check_output_.size() < quoted_characters_max) check_output_ += "\n" + cli::first_characters(line, quoted_characters_max);
  });
  check_ends_at_ = now + check_time_max;
  begin_change();
}

void supervised_node::update_check(time now) {
  const auto end = check_->update();
  if (!end && now < check_ends_at_) return;
  check_.reset();
  if (!end || end->exit_code != 0 || end->signal != 0) {
    const auto why =
        plan_.name + (process_ ? " keeps its process" : " is not started") + ", because the check of the program and the settings " +
        (end ? to_words(*end) : "has not ended in " + to_words(check_time_max)) + (check_output_.empty() ? "." : ":") + check_output_;
    checked_release_.reset();
    ports_.announce(why);
    return fail_change(why);
  }
  if (process_) return end_process(stop_reason::restart, now);
  is_rolled_back_ = false;
  due_at_ = now;
}

void supervised_node::start(time now) {
  change_failure_.clear();
  if (is_ready() && stop_reason_ == stop_reason::none) return;
  begin_change();
  if (!process_)
    due_at_ = now;
  else if (stop_reason_ == stop_reason::permanent)
    stop_reason_ = stop_reason::restart;
}

void supervised_node::stop(time now) {
  check_.reset();
  checked_release_.reset();
  due_at_.reset();
  change_failure_.clear();
  is_changing_ = process_.has_value();
  if (process_) end_process(stop_reason::permanent, now);
}

// The process

std::shared_ptr<const release> supervised_node::current_release() const {
  return std::make_shared<const release>(ports_.options.serve_command, ports_.release_directory);
}

// The data, their certificates and their backup stay where they are, even if a new release has another working directory.
process_command supervised_node::with_own_settings(process_command command) const {
  constexpr std::string_view of_data[] = {"data.directory", "cluster.authorityFile", "cluster.certificateFile", "cluster.keyFile",
                                          "backup.url"};
  auto settings = plan_.settings;
  const bool has_moved = std::filesystem::path(command.directory) != std::filesystem::current_path() / "";
  if (const auto backup = ports_.options.settings.get_text("backup.url"); has_moved && !backup.empty() && !parse_url(backup))
    settings.emplace("backup.url", backup);
  for (const auto& [name, text] : settings) {
    const bool stays = has_moved && std::ranges::count(of_data, name) > 0;
    command.words.insert(command.words.end(), {"--set", name + "=" + (stays ? std::filesystem::absolute(text).string() : text)});
  }
  return command;
}

std::string supervised_node::start_command() const {
  constexpr std::string_view placeholder = "{node}";
  const auto own = plan_.settings.find("cluster.startCommand");
  auto command = own != plan_.settings.end() ? own->second : ports_.options.settings.get_text("cluster.startCommand");
  for (auto at = command.find(placeholder); at != std::string::npos; at = command.find(placeholder, at))
    command.replace(at, placeholder.size(), plan_.name);
  return command;
}

// Starts the node's process, unless another process listens on its addresses. That can happen if an operator has started the node by hand
// while the launcher was waiting to restart it.
void supervised_node::start_process(time now) {
  if (const auto address = address_in_use(plan_)) {
    const auto why = "Another process listens on " + *address + ". " + plan_.name + " starts when that process has exited.";
    if (!std::exchange(runs_elsewhere_, true)) ports_.announce(why);
    due_at_ = now + restart_policy::delay_min;
    return fail_change(why);
  }
  const auto checked = check_ ? nullptr : std::exchange(checked_release_, nullptr);
  const auto next = is_rolled_back_ ? last_ready_release_ : checked ? checked : current_release();
  is_release_unchanged_ = release_ && release_->is_same(*next);
  release_ = next;
  const auto handle_line = [this](std::string_view line) {
    if (!line.empty()) last_line_ = cli::first_characters(line, quoted_characters_max);
    ports_.show(line);
  };
  process_.emplace(with_own_settings(is_rolled_back_ ? release_->kept() : release_->current()), handle_line);
  started_at_ = readiness_due_at_ = now;
  liveness_due_at_ = now + liveness_policy::period;
  liveness_ = liveness_policy(stop_time_max_);
  readiness_probe_ = {};
  liveness_probe_ = {};
  due_at_.reset();
  stop_reason_ = stop_reason::none;
  is_ready_ = runs_elsewhere_ = false;
  last_line_.clear();
  if (std::exchange(has_run_, true)) ports_.announce(plan_.name + " runs again, as process " + std::to_string(process_->pid()) + ".");
}

void supervised_node::end_process(stop_reason why, time now) {
  // Send no signal if the process is already stopping. A second SIGTERM would make the node skip the wait of http.drainDelayMs.
  if (std::exchange(stop_reason_, why) != stop_reason::none) return;
  kill_at_ = now + stop_time_max_;
  process_->signal(SIGTERM);
  process_->signal(SIGCONT);
}

std::optional<supervised_node::ended_process> supervised_node::update(time now) {
  if (check_) update_check(now);
  if (due_at_ && *due_at_ <= now) start_process(now);
  report_wait(now);
  if (!process_) return std::nullopt;
  if (const auto end = process_->update()) {
    const auto message = plan_.name + " (process " + std::to_string(process_->pid()) + ") " + to_words(*end) + ".";
    const bool was_killed_for_delay = stop_reason_ != stop_reason::none && !kill_at_;
    kill_at_.reset();
    process_.reset();
    return ended_process{*end, message, was_killed_for_delay};
  }
  if (kill_at_ && *kill_at_ <= now) {
    ports_.announce(plan_.name + " has not stopped in " + to_words(stop_time_max_) + ", and is killed.");
    process_->signal(SIGKILL);
    kill_at_.reset();
  }
  if (stop_reason_ == stop_reason::none && !is_ready_) probe_readiness(now);
  if (stop_reason_ == stop_reason::none) probe_liveness(now);
  return std::nullopt;
}

void supervised_node::handle_exit(const ended_process& ended, time now) {
  const auto reason = std::exchange(stop_reason_, stop_reason::none);
  const bool was_rolled_back = std::exchange(is_rolled_back_, false);
  if (reason == stop_reason::permanent) {
    is_changing_ = false;
    return ports_.announce(ended.message);
  }
  if (reason == stop_reason::restart) {
    due_at_ = now;
    return ports_.announce(ended.message + " It restarts now.");
  }
  const bool has_failed = reason == stop_reason::not_live || !ended.end.is_clean();
  if (has_failed) last_failure_ = reason == stop_reason::not_live ? "has failed its liveness probe" : to_words(ended.end);
  is_rolled_back_ = has_failed && !is_ready_ && !was_rolled_back && last_ready_release_ && !last_ready_release_->is_same(*release_);
  if (has_failed && (is_rolled_back_ || ports_.options.restarts)) {
    ++restarts_;
    ports_.on_failure(last_failure_);
  }
  const auto cause = last_line_.empty() ? "" : " Its last line:\n" + last_line_;
  if (is_rolled_back_) {
    const auto what = ended.message + " It was not ready, so it rolls back to the previous program and settings.";
    if (is_changing_) change_failure_ = what + cause;
    due_at_ = now;
    return ports_.announce(what);
  }
  if (!check_) fail_change(ended.message + cause);
  if (!ports_.options.restarts) {
    const auto command = start_command();
    return ports_.announce(ended.message + (command.empty() ? "" : " Start it with: " + command));
  }
  const auto delay = restart_policy_.delay_after(has_failed ? process_end{.exit_code = 1} : ended.end,
                                                 std::chrono::floor<milliseconds>(now - started_at_));
  due_at_ = now + delay;
  ports_.announce(ended.message +
                  (delay.count() == 0 ? " It restarts now." : " It restarts in " + to_words(std::chrono::ceil<seconds>(delay)) + "."));
}

// Probes

// The probe does not verify the node's certificate: the certificate need not name this address, and a probe contains no secret.
//
// If the node requires a client certificate, the probe is sent without TLS, because the launcher has no such certificate. The node then
// responds with a redirect, which shows at least that the node listens and is not frozen.
std::future<outbound::response> supervised_node::send_probe(const std::string& name) const {
  const bool needs_certificate = !ports_.options.settings.get_text("http.clientAuthorityFile").empty();
  const auto url = needs_certificate ? "http" + plan_.url.substr(plan_.url.find(':')) : plan_.url;
  const auto answered = std::make_shared<std::promise<outbound::response>>();
  auto answer = answered->get_future();
  ports_.probes.send({.method = "GET",
                      .url = url + "/actuator/health/" + name,
                      .time_limit = liveness_policy::period,
                      .bypasses_proxies = true,
                      .follows_redirects = false,
                      .verifies_server = false},
                     [answered](outbound::response a) { answered->set_value(std::move(a)); });
  return answer;
}

void supervised_node::probe_readiness(time now) {
  if (const auto a = poll_response(readiness_probe_); a && a->status != 0) {
    liveness_.note_listening();
    is_ready_ = a->status < 500;
  }
  if (is_ready_) {
    last_ready_release_ = release_;
    if (!check_) is_changing_ = false;
  } else if (!readiness_probe_.valid() && readiness_due_at_ <= now) {
    readiness_probe_ = send_probe("readiness");
    readiness_due_at_ = now + readiness_period;
  }
}

// With --no-restart, a process that fails its probes is left running, for an experiment or a debugger.
void supervised_node::probe_liveness(time now) {
  const auto a = poll_response(liveness_probe_);
  const auto action = a ? liveness_.after(result_of(*a)) : liveness_policy::action::none;
  if (action != liveness_policy::action::none && ports_.options.restarts) {
    const bool kills = action == liveness_policy::action::kill;
    ports_.announce(plan_.name + " (process " + std::to_string(process_->pid()) + ") " +
                    (kills ? "does not answer its liveness probe, and is killed." : "fails its liveness probe, and is stopped."));
    if (kills) process_->signal(SIGKILL);
    end_process(stop_reason::not_live, now);
  } else if (!liveness_probe_.valid() && liveness_due_at_ <= now) {
    liveness_probe_ = send_probe("liveness");
    liveness_due_at_ = now + liveness_policy::period;
  }
}

}  // namespace crema::launch
