// The names of the background jobs. The background actors record their progress under these names, and the health report shows it.
#pragma once

#include <string>

namespace crema::actors::job_names {

inline constexpr char invariants[] = "invariants", erasures[] = "erasures", scrub[] = "scrub";
/// The job of a view, or of anything else that is built. `path` is, for example, "mypages" or "orders/search/findByQty".
inline std::string view(const std::string& path) { return "views/" + path; }
/// The name under which the last error of a context's projector is stored. The health report shows that error under each view of the
/// context, and does not list this job itself.
inline std::string projector(const std::string& context) { return "projector/" + context; }
/// The name under which the scheduler stores when it last checked the clock. The health report does not list this job.
inline constexpr char scheduler[] = "scheduler";
/// The name under which the check of a context's constraints stores what it is waiting for. The health report does not list this job.
inline std::string constraints(const std::string& context) { return "constraints/" + context; }
inline std::string schedule(const std::string& name) { return "schedules/" + name; }
inline std::string fan_outs(const std::string& context) { return "fanOuts/" + context; }

}  // namespace crema::actors::job_names
