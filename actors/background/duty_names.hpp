// The names under which the background actors note their progress, and health reports it.
#pragma once

#include <string>

namespace crema::actors::duty_names {

inline constexpr char books[] = "books", erasures[] = "erasures", scrub[] = "scrub";
/// `path`: of a view, or of anything else that is built: "mypages", "orders/search/findByQty".
inline std::string view(const std::string& path) { return "views/" + path; }
/// Never reported: it has the error that all views of the context share.
inline std::string projector(const std::string& context) { return "projector/" + context; }
/// Likewise: it has the time at which the scheduler last looked at the clock.
inline constexpr char scheduler[] = "scheduler";
inline std::string schedule(const std::string& name) { return "schedules/" + name; }
inline std::string sweeps(const std::string& context) { return "sweeps/" + context; }

}  // namespace crema::actors::duty_names
