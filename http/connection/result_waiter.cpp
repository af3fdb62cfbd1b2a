#include "http/connection/result_waiter.hpp"

#include <chrono>
#include <exception>
#include <functional>
#include <optional>

namespace crema::http {

bool result_waiter::try_begin_in_flight() {
  if (!try_enter(engine_.in_flight, engine_.settings.in_flight_max)) return false;
  counted_ = true;
  engine_.recorder.in_flight.add(1);
  connection_.begin_waiting();
  return true;
}

void result_waiter::await_row(wait_plan plan, bool is_readable) {
  const auto respond_now = [&] { end_wait_with(current_.guarded([&] { return plan.respond(plan.row); })); };
  if (engine_.draining()) return respond_now();
  const auto run = [weak = std::weak_ptr(connection_.shared_engine), &loop = connection_.loop, &facade = current_.at->facade](
                       std::function<void()> work, bool may_block) {
    if (const auto e = weak.lock()) may_block ? e->pool_for(facade).post(std::move(work)) : loop.post_batched(e, std::move(work));
  };
  const auto done = connection_.back_on_loop(
      [this](const std::optional<stored_row>& row) { end_wait_with(current_.guarded([&] { return wait_->respond(row); })); });
  try {
    auto waiter = engine_.pending.wait(current_.at->facade, *plan.context, plan.row, is_readable, run, done);
    wait_ = std::make_unique<row_wait>(row_wait{std::move(plan.respond), std::move(waiter)});
    // If the wait cannot begin because the row's shard cannot be found now, respond at once with the row as it is. That is allowed, because
    // the header Prefer: wait is only a preference.
  } catch (const std::exception&) { return respond_now(); }
  connection_.set_deadline(current_.started + std::chrono::seconds(plan.wait_s));
}

void result_waiter::end_wait_with(response r) {
  stop_waiting();
  writer_.write(std::move(r));
}

void result_waiter::end_wait_early() {
  end_wait_with(current_.guarded([&] { return wait_->respond(wait_->waiter->latest()); }));
}

void result_waiter::stop_waiting() {
  wait_.reset();
  if (std::exchange(counted_, false)) {
    engine_.in_flight.fetch_sub(1, std::memory_order_relaxed);
    engine_.recorder.in_flight.add(-1);
  }
  connection_.stop_waiting();
}

}  // namespace crema::http
