#include "tools/sandbox/server.hpp"

#include <boost/asio/post.hpp>
#include <iostream>
#include <random>
#include <thread>

#include "tools/sandbox/http_session.hpp"

namespace crema::sim {

using namespace std::chrono_literals;
using boost::asio::ip::tcp;
using boost::system::error_code;
using nlohmann::json;

void server::run() {
  if (!take_address()) {
    std::cout << "The sandbox already runs at http://" << options_.listen << std::endl;
    return;
  }
  state_.emplace(options_.state_path, sandbox_);
  // The suffix is not seeded, so that ids do not repeat after a restart without a state file.
  state_->start({{"seed", options_.seed},
                 {"idSuffix", "_" + std::to_string(std::random_device()())},
                 {"webhooks", {{"stripe", options_.stripe_webhooks}, {"toss", options_.toss_webhooks}}}});
  sandbox_.is_recording = options_.is_recording;
  accept();
  await_signal();
  // A closed terminal is like Ctrl-C, except under nohup. If the owner leads the terminal's session, its crash sends SIGHUP, too.
  if (std::signal(SIGHUP, SIG_IGN) != SIG_IGN && getsid(0) != options_.owner) signals_.add(SIGHUP);
  tick();
  std::cout << "The sandbox runs at http://" << acceptor_.local_endpoint() << std::endl;
  io_.run();
}

// Checks for another sandbox at the address, and stops it if its owner process has exited. Returns false if a sandbox with the same state
// file is still serving a running owner there.
bool server::take_address() {
  const auto& address = options_.listen;
  const auto colon = address.rfind(':');
  auto host = address.substr(0, colon);
  std::erase_if(host, [](char c) { return c == '[' || c == ']'; });
  const tcp::endpoint endpoint = *tcp::resolver(io_).resolve(host, address.substr(colon + 1), tcp::resolver::passive).begin();
  acceptor_.open(endpoint.protocol());
  acceptor_.set_option(tcp::acceptor::reuse_address(true));
  error_code error;
  acceptor_.bind(endpoint, error);
  if (error) {
    const auto ask = [&](const char* method, const char* path) {
      const auto body = outbound::send_and_wait({.method = method, .url = "http://" + address + path, .bypasses_proxies = true}).body;
      const auto parsed = json::parse(body, nullptr, false);
      return parsed.is_object() ? parsed : json::object();
    };
    auto other = ask("GET", "/sandbox/health");
    if (other["orphaned"] == true) {
      ask("POST", "/sandbox/stop");
      for (const auto deadline = steady_clock::now() + 10s; error && steady_clock::now() < deadline; acceptor_.bind(endpoint, error))
        std::this_thread::sleep_for(10ms);
    } else if (!options_.state_path.empty() && other["stateFile"] == options_.state_path) {
      return false;
    }
  }
  if (error) throw std::runtime_error("cannot listen on " + address + ": " + error.message());
  acceptor_.listen();
  return true;
}

void server::accept() {
  acceptor_.async_accept([this](error_code error, tcp::socket socket) {
    if (!error) socket.set_option(tcp::no_delay(true), error);
    if (!error) std::make_shared<http_session>(std::move(socket), std::bind_front(&server::handle, this))->read();
    accept();
  });
}

void server::handle(const http_request& r, const reply::callback& done) {
  if (match_route(r, "GET /sandbox/health")) {
    auto health = sandbox_.health();
    health.update({{"orphaned", is_orphaned()}, {"stateFile", options_.state_path}});
    done({response_with_json(200, health)});
  } else if (match_route(r, "POST /sandbox/stop")) {
    is_stopping_ = true;
    done({response_with_json(200, json::object())});
  } else {
    state_->handle(r, done);
    send_due_requests();
  }
}

void server::send_due_requests() {
  state_->advance_to_now();
  while (auto due = sandbox_.deliveries().next()) {
    auto& r = due->second;
    outbound::request request{.method = r.method,
                              .url = r.target,
                              .body = std::move(r.body),
                              .content_type = "",
                              .time_limit = 10s,
                              .bypasses_proxies = true,
                              .is_repeatable = true,
                              .follows_redirects = false};
    for (const auto& [name, text] : r.headers) request.headers.push_back(name + ": " + text);
    client_.send(std::move(request), [this, id = due->first](const outbound::response& answer) {
      boost::asio::post(io_, [this, id, status = answer.status] {
        state_->complete_delivery(id, status);
        send_due_requests();
      });
    });
  }
}

// Nothing needs to be drained at the end: the state file has every input, and clients retry.
void server::tick() {
  const auto now = steady_clock::now();
  if (!is_orphaned()) owner_seen_at_ = now;
  if (is_stopping_ || now - owner_seen_at_ > std::chrono::milliseconds(options_.linger_ms)) return io_.stop();
  send_due_requests();
  ticker_.expires_after(10ms);
  ticker_.async_wait([this](error_code) { tick(); });
}

// After Ctrl-C, the sandbox still serves an owner that is shutting down.
void server::await_signal() {
  signals_.async_wait([this](error_code, int signal) {
    if (signal == SIGTERM || options_.owner == 0) is_stopping_ = true;
    options_.linger_ms = 0;
    await_signal();
  });
}

bool server::is_orphaned() const { return options_.owner != 0 && kill(options_.owner, 0) != 0 && errno == ESRCH; }

}  // namespace crema::sim
