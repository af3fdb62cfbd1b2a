#include "actors/background/faulty_transport.hpp"

#include <atomic>
#include <utility>

#include "actors/background/fault_injector.hpp"

namespace crema::actors {

namespace {

// A request in flight. If it is destroyed before it has reported a result, for example because the fault injector was killed, it reports a
// timeout.
struct open_exchange {
  const context_declaration& service;
  http_request request;
  bool is_repeatable;
  trace_context trace;
  std::int64_t deadline_ms;  // on the steady clock
  std::function<void(exchange_report)> done;

  void report(exchange_report r) { std::exchange(done, nullptr)(std::move(r)); }
  void time_out() {
    auto http = std::make_shared<http_exchange>();
    http->method = request.method;
    http->error = "timeout";
    report({.failure_reason = "no response within the time limit (an injected fault)", .http = std::move(http)});
  }
  ~open_exchange() {
    if (done) time_out();
  }
};
using exchange_ptr = std::shared_ptr<open_exchange>;

class faulty_transport final : public service_transport {
 public:
  faulty_transport(std::shared_ptr<service_transport> real, const faulty_transport_dependencies& shared)
      : real_(std::move(real)), shared_(shared) {}

  std::string missing_setting(const context_declaration& service) const override { return real_->missing_setting(service); }

  void send(const context_declaration& service, const http_request& request, bool is_repeatable, const trace_context& trace,
            milliseconds time_limit, std::function<void(exchange_report)> done) override {
    const auto now_ms = shared_.time.steady_ms();
    const exchange_ptr e(new open_exchange{service, request, is_repeatable, trace, now_ms + time_limit.count(), std::move(done)});
    const auto hit = shared_.faults.at_request(service.index, is_repeatable, now_ms);
    if (!hit) return pass(e);
    shared_.spans.mark(mark_kind::fault, "request", {service.index, 0, {}}, trace, note_of(*hit));
    if (hit->kind == fault_kind::repeat) return pass(e, 2);
    hold(e, *hit, [this, e] { pass(e); });
  }

 private:
  // Sends `copies` copies of the request. Only the last response is reported, so that no copy is still in flight after the report.
  void pass(const exchange_ptr& e, int copies = 1) {
    const auto time_left = milliseconds(e->deadline_ms - shared_.time.steady_ms());
    if (time_left.count() <= 0) return e->time_out();
    const auto receive = [this, e, copies, open = std::make_shared<std::atomic<int>>(copies)](exchange_report r) {
      if (--*open > 0) return;
      r.may_have_been_sent = r.may_have_been_sent || copies > 1;
      on_response(e, std::move(r));
    };
    for (int i = 0; i < copies; ++i)
      real_->send(e->service, e->request, e->is_repeatable, e->trace, time_left, shared_.alive.guard(receive));
  }

  void on_response(const exchange_ptr& e, exchange_report r) {
    const auto hit = r.response ? shared_.faults.at_response(e->service.index, shared_.time.steady_ms()) : std::nullopt;
    if (!hit) return e->report(std::move(r));
    shared_.spans.mark(mark_kind::fault, "response", {e->service.index, 0, {}}, e->trace, note_of(*hit));
    hold(e, *hit, [e, response = std::move(r)] { e->report(response); });
  }

  void hold(const exchange_ptr& e, const fired_fault& hit, std::function<void()> resume) {
    const auto due_ms = shared_.time.steady_ms() + hit.delay_ms;
    const bool is_lost = hit.kind == fault_kind::drop || due_ms >= e->deadline_ms;
    send_to(shared_.directory.fault_injector.get(),
            is_lost ? deferred{e->deadline_ms, [e] { e->time_out(); }} : deferred{due_ms, std::move(resume)});
  }

  const std::shared_ptr<service_transport> real_;
  const faulty_transport_dependencies shared_;
};

}  // namespace

std::shared_ptr<service_transport> with_faults(std::shared_ptr<service_transport> real, const faulty_transport_dependencies& shared) {
  return std::make_shared<faulty_transport>(std::move(real), shared);
}

}  // namespace crema::actors
