#include "actors/background/state_scrubber.hpp"

#include <utility>

#include "core/base/telemetry/log.hpp"
#include "storage/tables/build_state.hpp"

namespace crema::actors {

state_scrubber::state_scrubber(const system_declaration& system, const type_catalog& types, const storage::store& store,
                               synchronized<differing_states>& published)
    : system_(system), types_(types), store_(store), published_(published) {
  for (const auto& c : system.contexts)
    if (c.resource) jobs_.try_emplace(c.index);
}

std::uint64_t state_scrubber::step() {
  std::uint64_t bytes = 0;
  for (auto at = jobs_.begin(); at != jobs_.end();)
    at = step(system_.contexts[at->first], at->second, bytes) ? std::next(at) : jobs_.erase(at);
  return bytes;
}

// Checks the next few states of one context. Returns true if the current pass over all states has more to check in this context.
bool state_scrubber::step(const context_declaration& context, job& j, std::uint64_t& bytes) try {
  constexpr std::uint64_t records_per_step = 128;
  const auto now = store_.read();
  if (storage::is_rebuilding_states(*now, context)) return false;
  if (!j.check) j.check.emplace(*now, context, types_);
  bytes += j.check->step(*now, records_per_step, j.found);
  publish(context, j);
  return !j.check->finished();
} catch (const std::exception& e) {
  telemetry::log(telemetry::level::warn, "cannot compare states with their events; retrying in the next scrub",
                 {{"context", context.name}, {"error", e.what()}});
  return false;
}

void state_scrubber::publish(const context_declaration& context, const job& j) {
  auto all = published_.get();
  const auto known = all[context.index].total();
  if (j.found.total() <= known && !j.check->finished()) return;
  if (known == 0 && j.found.total() > 0)
    telemetry::log(
        telemetry::level::error, "stored states differ from what their events produce; if evolve has changed, raise the context's version",
        {{"context", context.name},
         {"example", j.found.examples.empty() ? j.found.first_error : context.name + "/" + std::to_string(j.found.examples.front().id)}});
  all[context.index] = j.found;
  if (j.found.total() == 0) all.erase(context.index);
  published_.set(std::move(all));
}

}  // namespace crema::actors
