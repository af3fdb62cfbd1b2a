#include "actors/calls/call_interpreter.hpp"

#include <exception>
#include <functional>

#include "core/base/process/step.hpp"

namespace crema::actors {

call_interpreter::call_interpreter(const system_declaration& system, const context_declaration& service, const call_attempt& c,
                                   const call_context& given)
    : message_(c.message),
      declared_(c.declared_in(service)),
      sender_(system.contexts[c.message->from.context].name),
      given_(given),
      is_lookup_(c.lookup.has_value()) {}

// If `read` crashes or hangs, the node remembers the input, so as not to run `read` on it again. The HTTP `status` is part of what is
// remembered, so a later response with another status is still passed to `read`.
template <class Read>
call_result call_interpreter::result_or_retry(unsigned status, const Read& read) const try {
  const auto& m = *message_;
  const auto identity = process::mix(std::hash<std::string>()(m.call->key), 2 * status + (is_lookup_ ? 1 : 0));
  return process::run_step({m.payload.type().name, sender_, m.from.id, identity}, [&] { return read(m.payload.data()); });
} catch (const std::exception& e) { return call_result::retry(std::string("the response cannot be read: ") + e.what()); }

call_result call_interpreter::interpret(const exchange_report& report) const {
  if (!report.response)
    return report.is_misconfigured ? call_result::unauthorized(report.failure_reason) : call_result::retry(report.failure_reason);
  const auto& read = is_lookup_ ? declared_.read_lookup : declared_.read_response;
  return result_or_retry(static_cast<unsigned>(report.response->status),
                         [&](const void* call) { return read(call, *report.response, given_); });
}

call_result call_interpreter::first_lookup() const {
  return result_or_retry(0, [&](const void* call) { return call_result::follow(declared_.make_lookup(call, given_)); });
}

value call_interpreter::unknown_command() const {
  const auto make = [&](const void* call) { return call_result{call_result::kind::unknown, declared_.make_unknown(call)}; };
  return result_or_retry(1, make).result;
}

}  // namespace crema::actors
