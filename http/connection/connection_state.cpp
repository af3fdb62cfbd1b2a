#include "http/connection/connection_state.hpp"

#include <algorithm>
#include <boost/asio/post.hpp>

#include "http/settings.hpp"

namespace crema::http {

connection_state::connection_state(connection_owner& of, std::shared_ptr<engine> e, io_loop& on, tcp_socket accepted)
    : owner(of),
      shared_engine(std::move(e)),
      loop(on),
      socket(std::move(accepted)),
      buffers{boost::beast::flat_buffer(shared_engine->settings.header_bytes_max + server_settings::credential_bytes_max + 16384)},
      timer_(socket.get_executor()) {}

std::function<void(std::function<void()>)> connection_state::on_loop_afterwards() {
  return [this, self = share(), turn = turn_, during = phase_](std::function<void()> then) {
    net::post(socket.get_executor(), [this, self, turn, during, then = std::move(then)] {
      if (turn_ == turn && phase_ == during) then();
    });
  };
}

void connection_state::set_deadline(steady::time_point at) {
  deadline_ = at;
  if (!armed_ || at < armed_until_) arm(at);
}

void connection_state::arm(steady::time_point at) {
  armed_ = true;
  // Start the timer even if there is no deadline, because the timer's handler holds a shared pointer that keeps the session alive.
  armed_until_ = std::min(at, steady::now() + std::chrono::hours(1));
  timer_.expires_at(armed_until_);
  timer_.async_wait([this, self = share(), turn = ++timer_turn_](const boost::system::error_code&) {
    if (turn != timer_turn_ || phase_ == session_phase::closed) return;
    armed_ = false;
    if (steady::now() < deadline_) return arm(deadline_);
    owner.on_deadline();
  });
}

std::uint32_t connection_state::idle_ms_max() const noexcept {
  const auto& settings = shared_engine->settings;
  if (shared_engine->draining()) return settings.drain_idle_ms;
  const bool crowded = shared_engine->connections.load(std::memory_order_relaxed) > settings.connections_max / 4 * 3;
  return crowded ? std::min(settings.keep_alive_idle_ms, settings.request_read_timeout_ms) : settings.keep_alive_idle_ms;
}

void connection_state::close() {
  socket.close();
  timer_.cancel();
}

}  // namespace crema::http
