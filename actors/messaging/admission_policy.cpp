#include "actors/messaging/admission_policy.hpp"

#include <utility>

#include "core/base/text/text.hpp"
#include "core/declaration/microservices.hpp"

namespace crema::actors {

std::optional<rejection> admission_policy::rejection_for(change_source from) const {
  if (shared_.partners && !shared_.partners->serves()) return not_recovered();
  const auto* const why = exhausted_resource(from);
  if (why == nullptr) return std::nullopt;
  if (from == change_source::client) return rejection::overloaded(why);
  // Name this shard in the message. The client sent its request to another shard, and would otherwise look for the cause there.
  return rejection::overloaded(capitalized(describe_shard(shared_.system, shared_.settings.place)) + " rejects changes. " + why);
}

// Returns a sentence that tells the client which resource is exhausted, or null if none is.
const char* admission_policy::exhausted_resource(change_source from) const {
  if (from == change_source::client && std::cmp_greater_equal(shared_.requests.in_flight.load(), shared_.settings.in_flight_max))
    return "Too many requests are being handled. Try again later.";
  if (shared_.journal.depth() >= shared_.settings.journal_queue_max) return "The disk cannot keep up with writes. Try again later.";
  switch (shared_.store.current_shortage()) {
    case storage::shortage::none: break;
    case storage::shortage::disk: return "The disk is full (data.reserveBytes). An operator must free disk space.";
    case storage::shortage::limit: return "The data file is near its size limit (data.mapBytesMax). An operator must raise that limit.";
  }
  return nullptr;
}

rejection admission_policy::not_recovered() const {
  const auto awaited = shared_.partners->awaited_names();
  const bool waits = shared_.partners->is_recovering() && !awaited.empty();
  return rejection::stopped(capitalized(describe_shard(shared_.system, shared_.settings.place)) + " has lost data, and " +
                            (waits ? "its recovery waits for " + awaited.front() + "." : "is not recovered yet."));
}

}  // namespace crema::actors
