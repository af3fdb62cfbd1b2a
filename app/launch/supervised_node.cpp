#include "app/launch/supervised_node.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "app/cli/terminal.hpp"
#include "core/base/process/socket_addresses.hpp"

namespace crema::launch {

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr seconds stop_margin{30};  // after a node's own limits, for its handover and its last flush
constexpr seconds check_time_max{30};
constexpr milliseconds readiness_period{100};
constexpr seconds wait_reported_after{5}, wait_reported_every{30};
constexpr std::size_t quoted_characters_max = 400;  // of a process's output

bool is_in_use(const std::string& address) {
  const auto found = process::resolve(address);
  if (!found) return false;  // the node reports that
  const storage::file_descriptor socket(::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const int on = 1;
  ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  return ::bind(socket.get(), found->ai_addr, found->ai_addrlen) != 0 && errno == EADDRINUSE;
}

std::string words_for(process_end end) {
  if (end.signal == 0) return end.exit_code == 0 ? "has stopped" : "has failed with exit code " + std::to_string(end.exit_code);
  const char* const name = ::sigabbrev_np(end.signal);
  return "was killed by " + (name != nullptr ? "SIG" + std::string(name) : "signal " + std::to_string(end.signal));
}

std::string words_for(std::chrono::steady_clock::duration time) { return std::to_string(std::chrono::floor<seconds>(time).count()) + " s"; }

std::optional<outbound::answer> take_answer(std::future<outbound::answer>& probe) {
  if (!probe.valid() || probe.wait_for(seconds(0)) != std::future_status::ready) return std::nullopt;
  return probe.get();
}

// Any other answer comes from a process that works, such as the 503 of a node that has too many connections.
liveness_policy::probe result_of(const outbound::answer& a) {
  using enum liveness_policy::probe;
  if (a.status == 503 && a.body.find(R"("status":"DOWN")") != std::string::npos) return not_live;
  if (a.error == "timeout") return silent;
  return a.connected ? live : refused;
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
    if (!process_) return !due_at_ ? "stopped" : runs_elsewhere_ ? "elsewhere" : is_looping ? "crash loop" : "restarting";
    if (stop_reason_ != stop_reason::none || liveness_.is_stopping()) return "stopping";
    return liveness_.is_failing() ? "unhealthy" : is_ready_ ? "running" : "starting";
  };
  return {.name = plan_.name,
          .url = plan_.url,
          .microservice = plan_.microservice,
          .number = plan_.number,
          .status = status(),
          .note = process_ && goes_back_  ? "runs the previous program and settings"
                  : last_failure_.empty() ? ""
                                          : "last failure: " + last_failure_,
          .process = process_ ? process_->pid() : 0,
          .up_seconds = process_ ? std::chrono::floor<seconds>(now - started_at_).count() : 0,
          .restarts = restarts_,
          .awaited = awaited(),
          .is_changing = is_changing_,
          .failure = change_failure_};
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
  ports_.say("Waiting for " + awaited_ + " (" + words_for(now - awaited_since_) + ")." + log);
}

// Requested changes

void supervised_node::begin_change() {
  is_changing_ = true;
  change_failure_.clear();
}

void supervised_node::fail_change(const std::string& why) {
  if (std::exchange(is_changing_, false) && change_failure_.empty()) change_failure_ = why;
}

// `config explain` runs the program, and checks its declaration and all settings, but opens no data.
void supervised_node::restart(time now) {
  if (check_ || (process_ && stop_reason_ == stop_reason::restart)) return;
  auto command = with_own_settings(ports_.options.serve_command);
  command[1] = "explain";
  command.insert(command.begin() + 1, "config");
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
        (end ? words_for(*end) : "has not ended in " + words_for(check_time_max)) + (check_output_.empty() ? "." : ":") + check_output_;
    ports_.say(why);
    return fail_change(why);
  }
  if (process_) return end_process(stop_reason::restart, now);
  goes_back_ = false;
  due_at_ = now;
}

void supervised_node::start(time now) {
  change_failure_.clear();
  if (is_ready() && stop_reason_ == stop_reason::none) return;
  begin_change();
  if (!process_)
    due_at_ = now;
  else if (stop_reason_ == stop_reason::for_good)
    stop_reason_ = stop_reason::restart;
}

void supervised_node::stop(time now) {
  check_.reset();
  due_at_.reset();
  change_failure_.clear();
  is_changing_ = process_.has_value();
  if (process_) end_process(stop_reason::for_good, now);
}

// The process

std::vector<std::string> supervised_node::with_own_settings(std::vector<std::string> command) const {
  for (const auto& [name, text] : plan_.settings) command.insert(command.end(), {"--set", name + "=" + text});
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

// Somebody may have used cluster.startCommand during the backoff.
void supervised_node::start_process(time now) {
  if (const auto address = address_in_use(plan_)) {
    const auto why = "Another process listens on " + *address + ". " + plan_.name + " starts here when that has ended.";
    if (!std::exchange(runs_elsewhere_, true)) ports_.say(why);
    due_at_ = now + restart_policy::delay_min;
    return fail_change(why);
  }
  const auto& command = ports_.options.serve_command;
  release_ = goes_back_ ? last_ready_release_ : std::make_shared<const release>(command);
  const auto take_line = [this](std::string_view line) {
    if (!line.empty()) last_line_ = cli::first_characters(line, quoted_characters_max);
    ports_.show(line);
  };
  process_.emplace(with_own_settings(goes_back_ ? release_->command() : command), take_line, goes_back_ ? release_->executable() : "");
  started_at_ = readiness_due_at_ = now;
  liveness_due_at_ = now + liveness_policy::period;
  liveness_ = liveness_policy(stop_time_max_);
  readiness_probe_ = {};
  liveness_probe_ = {};
  due_at_.reset();
  stop_reason_ = stop_reason::none;
  is_ready_ = runs_elsewhere_ = false;
  last_line_.clear();
  if (std::exchange(has_run_, true)) ports_.say(plan_.name + " runs again, as process " + std::to_string(process_->pid()) + ".");
}

void supervised_node::end_process(stop_reason why, time now) {
  if (std::exchange(stop_reason_, why) != stop_reason::none) return;  // a second signal would skip http.drainDelayMs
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
    const auto sentence = plan_.name + " (process " + std::to_string(process_->pid()) + ") " + words_for(*end) + ".";
    const bool was_killed_for_delay = stop_reason_ != stop_reason::none && !kill_at_;
    kill_at_.reset();
    process_.reset();
    return ended_process{*end, sentence, was_killed_for_delay};
  }
  if (kill_at_ && *kill_at_ <= now) {
    ports_.say(plan_.name + " has not stopped in " + words_for(stop_time_max_) + ", and is killed.");
    process_->signal(SIGKILL);
    kill_at_.reset();
  }
  if (stop_reason_ == stop_reason::none && !is_ready_) probe_readiness(now);
  if (stop_reason_ == stop_reason::none) probe_liveness(now);
  return std::nullopt;
}

void supervised_node::follow_up(const ended_process& ended, time now) {
  const auto reason = std::exchange(stop_reason_, stop_reason::none);
  const bool went_back = std::exchange(goes_back_, false);
  if (reason == stop_reason::for_good) {
    is_changing_ = false;
    return ports_.say(ended.sentence);
  }
  if (reason == stop_reason::restart) {
    due_at_ = now;
    return ports_.say(ended.sentence + " It restarts now.");
  }
  const bool has_failed = reason == stop_reason::not_live || !ended.end.is_clean();
  if (has_failed) last_failure_ = reason == stop_reason::not_live ? "has failed its liveness probe" : words_for(ended.end);
  goes_back_ = has_failed && !is_ready_ && !went_back && last_ready_release_ && !last_ready_release_->is_same(*release_);
  if (has_failed && (goes_back_ || ports_.options.restarts)) {
    ++restarts_;
    ports_.on_failure(last_failure_);
  }
  const auto cause = last_line_.empty() ? "" : " Its last line:\n" + last_line_;
  if (goes_back_) {
    const auto what = ended.sentence + " It was not ready, so it goes back to the previous program and settings.";
    if (is_changing_) change_failure_ = what + cause;
    due_at_ = now;
    return ports_.say(what);
  }
  if (!check_) fail_change(ended.sentence + cause);
  if (!ports_.options.restarts) {
    const auto command = start_command();
    return ports_.say(ended.sentence + (command.empty() ? "" : " Start it with: " + command));
  }
  const auto delay = restart_policy_.delay_after(has_failed ? process_end{.exit_code = 1} : ended.end,
                                                 std::chrono::floor<milliseconds>(now - started_at_));
  due_at_ = now + delay;
  ports_.say(ended.sentence +
             (delay.count() == 0 ? " It restarts now." : " It restarts in " + words_for(std::chrono::ceil<seconds>(delay)) + "."));
}

// Probes

// The node's certificate need not name this address, and a probe has no secret. The launcher has no client certificate. If
// the node requires one, the probe goes without TLS, and the node's redirect shows at least that it listens and is not frozen.
std::future<outbound::answer> supervised_node::send_probe(const std::string& name) const {
  const bool needs_certificate = !ports_.options.settings.get_text("http.clientAuthorityFile").empty();
  const auto url = needs_certificate ? "http" + plan_.url.substr(plan_.url.find(':')) : plan_.url;
  const auto answered = std::make_shared<std::promise<outbound::answer>>();
  auto answer = answered->get_future();
  ports_.probes.send({.method = "GET",
                      .url = url + "/actuator/health/" + name,
                      .time_limit = liveness_policy::period,
                      .bypasses_proxies = true,
                      .follows_redirects = false,
                      .verifies_server = false},
                     [answered](outbound::answer a) { answered->set_value(std::move(a)); });
  return answer;
}

void supervised_node::probe_readiness(time now) {
  if (const auto a = take_answer(readiness_probe_); a && a->status != 0) {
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

// With --no-restart, a process is left as it is, for an experiment or a debugger.
void supervised_node::probe_liveness(time now) {
  const auto a = take_answer(liveness_probe_);
  const auto action = a ? liveness_.after(result_of(*a)) : liveness_policy::action::none;
  if (action != liveness_policy::action::none && ports_.options.restarts) {
    const bool kills = action == liveness_policy::action::kill;
    ports_.say(plan_.name + " (process " + std::to_string(process_->pid()) + ") " +
               (kills ? "does not answer its liveness probe, and is killed." : "fails its liveness probe, and is stopped."));
    if (kills) process_->signal(SIGKILL);
    end_process(stop_reason::not_live, now);
  } else if (!liveness_probe_.valid() && liveness_due_at_ <= now) {
    liveness_probe_ = send_probe("liveness");
    liveness_due_at_ = now + liveness_policy::period;
  }
}

}  // namespace crema::launch
