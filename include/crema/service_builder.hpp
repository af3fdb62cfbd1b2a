// Declares an external HTTP service: its secrets, the calls to it and the webhooks from it. All functions that are passed to the builder
// must be pure, so that rule tests and the simulation can run them without a network.
//
//   auto carrier = s.external("carrier", "https://api.carrier.example");
//   carrier.secret("apiKey", "The key of the account.").authorized_by(bearer_token).webhook("/webhooks/carrier", read_webhook);
//   carrier.call<book_parcel>(make_request, read_response)
//       .repeatable_for(23h)
//       .looked_up_by(make_lookup, read_lookup)
//       .if_unknown<note_booking_unknown>();
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include <crema/bounded_duration.hpp>
#include <crema/builder_base.hpp>

namespace crema {

namespace detail {
template <record Call, class Make>
auto erased_maker(Make make) {
  return [make](const void* c, const call_context& x) -> http_request { return make(*static_cast<const Call*>(c), x); };
}
template <record Call, class Read>
auto erased_reader(Read read) {
  return [read](const void* c, const http_response& r, const call_context& x) -> call_result {
    return read(*static_cast<const Call*>(c), r, x);
  };
}
}  // namespace detail

/// The options of one type of call; service_builder::call() returns this builder. Unless the call is declared with repeatable_for() or
/// only_reads(), its request is sent at most once.
template <record Call>
class call_builder : detail::builder_base {
 public:
  call_builder(system_declaration& system, std::size_t service, std::size_t at)
      : builder_base(system, at, system.contexts.at(service).name + " call", Call::type_name), service_(service) {}

  /// Allows the request to be sent again for this long, counted from when the call was recorded. Use it if the service deduplicates
  /// requests by their idempotency key. Choose a time somewhat shorter than the service guarantees, because clocks differ.
  call_builder& repeatable_for(detail::bounded_duration time) {
    once("repeatable_for");
    self().repeatable_for = time.ms();
    return *this;
  }
  /// Declares that the call changes nothing at the service, so it may always be repeated. After a restore from a backup, the other calls to
  /// the service are paused, but read-only calls continue.
  call_builder& only_reads() {
    self().only_reads = true;
    return *this;
  }
  /// Declares that the call is normally slow. Its timeout is at least `time`, and a long duration is not treated as a sign that the service
  /// is failing.
  call_builder& takes_up_to(detail::bounded_duration time) {
    once("takes_up_to");
    self().takes_up_to = time.ms();
    return *this;
  }
  /// Declares the lookup: a request that asks the service what became of the call. The lookup is sent when the call's own request may no
  /// longer be repeated, or when the response was read as call_result::look_up().
  ///
  /// make(const Call&, const call_context&) returns a GET request. `read` has the same signature as in service_builder::call().
  template <class Make, class Read>
  call_builder& looked_up_by(Make make, Read read) {
    once("looked_up_by");
    self().make_lookup = detail::erased_maker<Call>(std::move(make));
    self().read_lookup = detail::erased_reader<Call>(std::move(read));
    return *this;
  }
  /// Declares the command that the calling aggregate receives if the outcome of the call cannot be determined. The command is composed from
  /// the fields of the call. Without if_unknown(), such a call becomes a dead letter.
  template <record Command>
  call_builder& if_unknown() {
    return if_unknown<Command>([](const Call& c) { return compose<Command>(c); });
  }
  /// Declares the command that the calling aggregate receives if the outcome of the call cannot be determined. make(const Call&) returns
  /// the command.
  template <record Command, class Make>
  call_builder& if_unknown(Make make) {
    once("if_unknown");
    self().unknown_type = &type_of<Command>();
    self().make_unknown = [make](const void* c) { return value::of<Command>(make(*static_cast<const Call*>(c))); };
    return *this;
  }
  /// Makes a client's request fail at once if it would make this call while the service is unavailable: its circuit breaker is open, its
  /// queue is full or its calls are paused. The client gets 503, and nothing is recorded. Use it for calls whose result a customer is
  /// waiting for. It does not affect calls that a durable message or a timer causes.
  call_builder& fails_fast() {
    self().fails_fast = true;
    return *this;
  }

 private:
  call_declaration& self() { return system_->contexts.at(service_).service->calls[at_]; }
  std::size_t service_;
};

/// Declares the parts of one external service. system_builder::external() returns this builder.
class service_builder : detail::builder_base {
 public:
  service_builder(system_declaration& system, std::size_t at) : builder_base(system, at, "external service", system.contexts.at(at).name) {}

  /// Declares a type of call to the service.
  /// - make(const Call&, const call_context&) returns the http_request. It runs once, when the call is recorded, and the request is stored.
  /// - read(const Call&, const http_response&, const call_context&) returns the call_result. If it throws, or if no complete response
  ///   arrives, the result is call_result::retry().
  ///
  /// A service that declares call<notification> can deliver the system's notifications: name the service in the setting notify.adapter. If
  /// the service is chosen, notify.adapter also appears in the system_settings, so that the test of used_when() can read it.
  template <record Call, class Make, class Read>
  call_builder<Call> call(Make make, Read read) {
    self().calls.push_back({&type_of<Call>(), detail::erased_maker<Call>(std::move(make)), detail::erased_reader<Call>(std::move(read))});
    return {*system_, at_, self().calls.size() - 1};
  }
  /// Declares a secret that calls need, such as an API key. The node reads it from the file in the setting SERVICE.NAMEFile, such as
  /// stripe.apiKeyFile, and reads it again on SIGHUP. `meaning` describes the secret for operators.
  service_builder& secret(std::string name, std::string meaning);
  /// Declares a secret that only webhooks need, such as a signing key. While the secret is missing, the service's POST requests get 503.
  service_builder& webhook_secret(std::string name, std::string meaning);
  /// Declares the function that computes the authorization headers from the secrets that calls need. The headers are added to each attempt,
  /// and are never stored.
  service_builder& authorized_by(std::function<std::vector<http_header>(const service_secrets&)> headers);
  /// Sets the default rate limit for calls to the service, in requests per second for the whole cluster.
  service_builder& rate_limit(std::uint32_t per_second) {
    once("rate_limit");
    self().rate_per_second = per_second;
    return *this;
  }
  /// Declares with which settings the system uses the service. While `test` returns false, the service's secrets are not required, and a
  /// restore does not pause its calls.
  service_builder& used_when(std::function<bool(const system_settings&)> test);
  /// Validates the system's settings at startup, if the service is used. `check` returns "" if they are valid. Otherwise it returns an
  /// error message that begins with the name of the wrong setting, and the node does not start. Use it for settings that are copied into
  /// requests: requests are stored, so correcting the setting later would not correct them.
  service_builder& checks_settings(std::function<std::string(const system_settings&)> check);
  /// Validates the secrets that calls need. `check` returns "" if they are valid. Otherwise it returns an error message, which names the
  /// setting to change and must not contain a secret. After an error at startup, the node does not start; after an error on SIGHUP, the
  /// node keeps its current secrets.
  service_builder& checks_secrets(std::function<std::string(const secrets_context&)> check);
  /// Declares an endpoint for POST requests from the service. `path` must begin with "/webhooks/". The endpoint needs no sign-in, so `read`
  /// must verify the request, for example by its signature. If `read` throws, the request is rejected.
  service_builder& webhook(std::string path, std::function<webhook_result(const webhook_context&)> read);
  /// Declares an endpoint for the GET request that a user's browser sends when the service redirects the browser back to this system. The
  /// parameters are those of webhook().
  service_builder& return_url(std::string path, std::function<webhook_result(const webhook_context&)> read);
  /// A restore from a backup pauses the calls to the service. This method declares when the calls resume. Calls resume in all shards when
  /// an Event is recorded for which test(const Event&, timestamp restored_at) returns true. Choose an event which shows that a
  /// reconciliation with the service has run after the restore. An operator can also resume the calls at any time.
  template <record Event, class Test>
  service_builder& resumes_on(Test test) {
    once("resumes_on");
    self().resumes_on = &type_of<Event>();
    self().resumes = [test](const void* e, timestamp restored_at) -> bool { return test(*static_cast<const Event*>(e), restored_at); };
    return *this;
  }
  /// Handles an accepted webhook whose Command is addressed to an aggregate that does not exist. By default, that command becomes a dead
  /// letter. make(const Command&) returns a std::optional with another command to send instead; the receiver of that command is found by
  /// its key.
  template <record Command, class Make>
  service_builder& if_no_receiver(Make make) {
    once("if_no_receiver");
    self().redirect = [make](const value& command) {
      const auto* const c = command.as<Command>();
      auto other = c == nullptr ? std::nullopt : make(*c);
      return other ? value::of(std::move(*other)) : value();
    };
    return *this;
  }

 private:
  service_declaration& self() { return *system_->contexts.at(at_).service; }
};

}  // namespace crema
