// Prints a stack trace when the process crashes (docs/how-to/diagnose-a-crash.md).
#pragma once

namespace crema::process {

/// After this call, a fatal signal or std::terminate writes the failing thread's stack to standard error. The signal then ends the process
/// as usual. If the thread was running a step of application code, that step is quarantined (quarantine.hpp). Existing signal handlers,
/// such as a sanitizer's, are kept. Call this function before starting any thread.
void report_crashes();

}  // namespace crema::process
