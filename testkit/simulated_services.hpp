// The external services of a test_node. Each call is answered by the function that the test has passed to test_node::answer_calls().
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "actors/execution/clock.hpp"
#include "core/ports/service_transport.hpp"
#include "testkit/service_requests.hpp"

namespace crema::testing {

class simulated_services final : public service_transport {
 public:
  /// Call this function whenever a node starts. It drops the attempts of the previous node. Both arguments must outlive the new node.
  void serve(const actors::clock& time, const std::map<std::string, service_secrets>& secrets) {
    time_ = &time;
    secrets_ = &secrets;
    sent_.clear();
    time_outs_.clear();
  }

  void send(const context_declaration& service, const http_request& request, bool, const trace_context&,
            std::chrono::milliseconds time_limit, std::function<void(exchange_report)> done) override {
    sent_.push_back(
        {service.name, authorized(request, service, secrets_of(service)), time_->steady_ms() + time_limit.count(), std::move(done)});
  }
  std::string missing_setting(const context_declaration& service) const override {
    for (const auto& secret : service.service->secrets)
      if (secret.is_for_calls && !secrets_of(service).contains(secret.name)) return service.name + "." + secret.name + "File is not set";
    return {};
  }

  /// Handles one attempt that was sent or has timed out. Returns false if there is no such attempt. This function runs outside any actor,
  /// so an exception from a responder reaches the test.
  bool respond() {
    if (!time_outs_.empty() && time_outs_.begin()->first <= time_->steady_ms()) {
      time_outs_.extract(time_outs_.begin()).mapped()({.failure_reason = "no response in time"});
      return true;
    }
    if (sent_.empty()) return false;
    auto next = std::move(sent_.front());
    sent_.pop_front();
    const auto responder = responders[next.service];
    if (responder) received[next.service].push_back(next.request);
    if (!responder)
      next.done({.failure_reason = "could not connect", .may_have_been_sent = false});
    else if (auto response = responder(next.request))
      next.done(report_of(std::move(*response)));
    else
      time_outs_.emplace(next.ends_at_ms, std::move(next.done));
    return true;
  }
  std::chrono::milliseconds until_next_time_out() const {
    if (time_outs_.empty()) return std::chrono::milliseconds::max();
    return std::chrono::milliseconds(std::max<std::int64_t>(1, time_outs_.begin()->first - time_->steady_ms()));
  }

  // Both maps are keyed by the service's name.
  std::map<std::string, std::function<std::optional<http_response>(const http_request&)>> responders;
  std::map<std::string, std::vector<http_request>> received;

 private:
  struct sent_try {
    std::string service;
    http_request request;
    std::int64_t ends_at_ms = 0;
    std::function<void(exchange_report)> done;
  };

  service_secrets secrets_of(const context_declaration& service) const {
    const auto found = secrets_->find(service.name);
    return found == secrets_->end() ? service_secrets() : found->second;
  }

  const actors::clock* time_ = nullptr;
  const std::map<std::string, service_secrets>* secrets_ = nullptr;
  std::deque<sent_try> sent_;
  std::multimap<std::int64_t, std::function<void(exchange_report)>> time_outs_;
};

}  // namespace crema::testing
