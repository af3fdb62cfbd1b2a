// The trace spans that an entity records for a delivery and its asks.
#include "actors/entity/entity.hpp"

namespace crema::actors {

// A redelivery gets no `wait` span, because the entity that first received the delivery has already recorded that span.
void entity::record_wait(const delivery& d) {
  if (d.attempts > 0 || d.returns > 0) return;
  auto own = d.trace;
  own.span_id = {};
  shared_.spans.record({"wait", command_name(d.payload), declaration().index, identity_.id, own, d.trace.span_id, d.sent_us, began_us_});
}

void entity::record_handled(const delivery& d, bool failed, std::string_view note) {
  shared_.spans.record({"handle",
                        command_name(d.payload),
                        declaration().index,
                        identity_.id,
                        own_span_,
                        d.trace.span_id,
                        began_us_,
                        0,
                        failed,
                        note,
                        {},
                        d.marked});
}

void entity::record_answered(const delivery& asker, const open_decision::pending_ask& q, const ask_reply& r, std::int64_t now_us) {
  auto own = asker.trace;
  own.span_id = q.span_id;
  const bool failed = r.rejected && is_operational_error(r.rejected->kind);
  if (failed) shared_.spans.mark(mark_kind::rejection, q.what, {q.context, q.id, {}}, own, r.rejected->detail);
  const auto note = r.rejected ? name_of(r.rejected->kind) : std::string_view();
  shared_.spans.record({"ask", q.what, q.context, q.id, own, own_span_.span_id, q.began_us, now_us, failed, note, {}, r.marked});
}

}  // namespace crema::actors
