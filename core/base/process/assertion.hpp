// Assertions of the engine. They are checked in every build.
//
// A failed assertion is a defect in Crema: input from a client, a peer, a disk or a system's rules must never cause one. The process
// aborts before it can commit or send anything based on the wrong state, and recovers from disk at its next start. An exception would not
// do, because a supervisor would restart the actor, and no test would notice.
#pragma once

#include <cstdio>
#include <cstdlib>
#include <string_view>

namespace crema {

inline constexpr std::string_view invariant_violated = "an invariant is violated; report this as a defect: ";

[[noreturn, gnu::cold]] inline void fail_assertion(const char* invariant) noexcept {
  (void)std::fprintf(stderr, "%s%s\n", invariant_violated.data(), invariant);
  std::abort();  // crash_report.hpp adds the stack trace
}

/// `invariant` states what must hold: "only a durable call is sent".
inline void assert_that(bool holds, const char* invariant) noexcept {
  if (!holds) fail_assertion(invariant);
}

}  // namespace crema
