// The stack trace of a crash (docs/operate/crashes.md).
#pragma once

namespace crema::process {

/// After this call, a fatal signal or std::terminate writes the failing thread's stack to standard error. The signal then ends the process
/// as usual. A step that crashed is quarantined (quarantine.hpp). Existing handlers, such as a sanitizer's, are kept. Call it before
/// starting threads.
void report_crashes();

}  // namespace crema::process
