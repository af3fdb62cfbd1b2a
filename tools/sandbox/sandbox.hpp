// The sandbox without its I/O: the providers, the payment page and the control API. Start here.
// Single-threaded and deterministic: the same calls at the same times give the same state. The state file depends on that.
#pragma once

#include "tools/sandbox/api_front.hpp"
#include "tools/sandbox/hosted_account.hpp"
#include "tools/sandbox/kakao_api.hpp"
#include "tools/sandbox/reply.hpp"

namespace crema::sim {

class sandbox {
 public:
  using json = nlohmann::json;

  /// Begins a run of the program: ends all faults, and applies {"seed", "idSuffix", "webhooks"}.
  void start(const json& run);
  /// Runs what is due. The sandbox's clock may differ from the real time by an offset.
  void advance_to(timestamp real_time);
  timestamp real_time() const { return real_time_; }
  void handle(const http_request& r, const reply::callback& done);
  delivery_queue& deliveries() { return deliveries_; }
  json health() const;

  bool is_recording = false;

 private:
  void call_api(const std::string& provider, http_request r, const reply::callback& done);
  hosted_account& owner_of(const std::string& payment_id) { return stripe_.account->find(payment_id) != nullptr ? stripe_ : toss_; }

  // The control API (sandbox_control.cpp). These throw std::out_of_range for a 404, and other exceptions for a 400.
  json control(const http_request& r);
  hosted_account& provider_named(const std::string& name);
  ledger_payment& payment(const std::string& id);
  json ledger(bool has_references) const;
  json payments(const std::string& reference) const;
  json add_payment(const json& body);
  json alter_payment(ledger_payment& p, const json& body);
  json refund_in_dashboard(ledger_payment& p, const json& body);
  json dispute(ledger_payment& p, const json& body);
  json pay_out(const json& body);
  void fail_refund(const std::string& id);
  void charge_fee(const json& body);
  void set_faults(const json& body);
  void set_webhooks(const json& body);

  timestamp real_time_;
  scheduler clock_;
  fault_set faults_;
  delivery_queue deliveries_{clock_};
  hosted_account stripe_{"stripe", clock_, faults_, deliveries_};
  hosted_account toss_{"toss", clock_, faults_, deliveries_};
  kakao_api kakao_;
  std::map<std::string, api_front> apis_{
      {"stripe", {*stripe_.account, clock_, faults_}}, {"toss", {*toss_.account, clock_, faults_}}, {"kakao", {kakao_, clock_, faults_}}};
  json recorded_ = json::array();
  std::uint64_t requests_ = 0;
};

}  // namespace crema::sim
