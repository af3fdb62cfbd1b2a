// Assertions of the engine. They are checked in every build.
//
// A failed assertion is a defect in Crema: input from a client, a peer, a disk or a system's rules must never make an assertion fail. The
// process aborts before it can commit or send anything based on the wrong state, and recovers from disk at its next start. Throwing an
// exception would hide the defect, because a supervisor would restart the actor, and no test would notice.
#pragma once

#include <cstdio>
#include <cstdlib>
#include <string_view>

namespace crema {

inline constexpr std::string_view assertion_failed_prefix = "an assertion has failed; report this as a defect: ";

[[noreturn, gnu::cold]] inline void fail_assertion(const char* invariant) noexcept {
  (void)std::fprintf(stderr, "%s%s\n", assertion_failed_prefix.data(), invariant);
  std::abort();  // crash_report.hpp adds the stack trace
}

/// Aborts the process if `holds` is false. `invariant` is printed, and states what must be true, such as "only a durable call is sent".
inline void assert_that(bool holds, const char* invariant) noexcept {
  if (!holds) fail_assertion(invariant);
}

}  // namespace crema
