// After a restore, the calls to an external service are paused in each shard (storage/tables/restore_marks.hpp). resume_with() ends that
// pause.
#pragma once

#include <crema/declaration.hpp>
#include "actors/calls/call_dispatcher.hpp"
#include "actors/dispatch/context_status.hpp"
#include "actors/dispatch/directory.hpp"
#include "actors/journal/journal.hpp"
#include "core/base/telemetry/log.hpp"
#include "storage/tables/restore_marks.hpp"

namespace crema::actors {

/// Adds a change to `request` that resumes the calls to `service`, which a restore has paused. The calls resume once `request` is durable.
/// `by` names the cause, for the log.
inline void resume_with(append_request& request, const context_declaration& service, context_status& status, directory& actors,
                        const char* by) {
  request.derived.meta.emplace_back(storage::paused_key(service), "");
  request.on_durable.push_back([&service, &status, &actors, by] {
    if (!status.service.paused.exchange(false)) return;
    telemetry::log(telemetry::level::info, "the calls to an external service, which were paused after a restore, are resumed",
                   {{"service", service.name}, {"by", by}});
    send_to(actors.calls(service.index).get(), calls_resumed{});
  });
}

}  // namespace crema::actors
