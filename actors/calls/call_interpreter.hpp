// Runs the application functions that a call declares: they interpret the service's responses, and make the call's lookup. Each function
// runs as a step (core/base/process/step.hpp). If a function throws, the outcome of the call is still unknown, so the result is a retry.
//
// An interpreter owns the call and the context that the functions receive, so that both stay alive if the watchdog abandons the step.
// Create it on the stack of the call dispatcher's actor, for one step.
#pragma once

#include <string>

#include <crema/declaration.hpp>
#include "actors/calls/call_attempt.hpp"
#include "core/ports/service_transport.hpp"

namespace crema::actors {

class call_interpreter {
 public:
  /// `c` must be a call that `service` declares.
  call_interpreter(const system_declaration& system, const context_declaration& service, const call_attempt& c, const call_context& given);

  /// Interprets the response to the attempt's request, which is the call itself or its lookup.
  call_result interpret(const exchange_report& report) const;
  /// Returns the first request of the call's lookup, as call_result::kind::follow. The call must declare a lookup.
  call_result first_lookup() const;
  /// Returns the command that reports an unknown result to the aggregate, or an empty value if the function throws. The call must declare
  /// such a command.
  value unknown_command() const;

 private:
  template <class Read>
  call_result result_or_retry(unsigned status, const Read& read) const;

  const stored_message_ptr message_;  // a copy, because the attempt may be in a queue that the dispatcher clears when it terminates
  const call_declaration& declared_;
  const std::string& sender_;  // the name of the context that sent the call
  const call_context given_;
  const bool is_lookup_;
};

}  // namespace crema::actors
