#include "actors/transactions/steps/repeated_step.hpp"

#include <bit>
#include <utility>

#include "actors/transactions/steps/outcomes.hpp"

namespace crema::actors {

std::shared_ptr<storage::journal_record> head_of(const storage::journal_record& r) {
  auto head = std::make_shared<storage::journal_record>();
  copy_origin(*head, r);
  head->partition = r.partition;
  head->at = r.at;
  head->subject = r.subject;
  head->caller_span = r.caller_span;
  return head;
}

std::vector<storage::stored_message> last_messages(const storage::journal_record& r, std::size_t count) {
  return {r.messages.end() - static_cast<std::ptrdiff_t>(count), r.messages.end()};
}

repeated_step repeat_step(const step_dependencies& shared, const step_copy& original, const aggregate_state& before) {
  const auto& r = original.record;
  const auto& context = shared.system.contexts[r.subject.context];
  const process::step_label label{original.command ? original.command.type().name : "commit", context.name, r.subject.id,
                                  std::bit_cast<std::uint64_t>(r.trace.span_id)};
  const step_builder builder(shared, context, label);
  const auto build = [&](const std::vector<value>& events, std::vector<storage::stored_message> effects) {
    return builder.build(head_of(r), before, events, builder.folded(before.fields, events), std::move(effects));
  };
  const auto decide_again = [&]() -> std::optional<repeated_step> {
    try {
      reference_data::reading references(*shared.references);
      const given inputs{r.at, {}, static_cast<std::int64_t>(r.subject.id), false, nullptr, {}, &references, r.principal};
      const auto o = builder.decide(before, original.command, inputs, r.trace);
      if (!o || !o->asks.empty() || changes_nothing(o) || o->events.empty() != r.events.empty() || references.was_used())
        return std::nullopt;
      return repeated_step{build(o->events, builder.effects_of(r, *o)), reply_of(*o)};
    } catch (const std::exception&) { return std::nullopt; }  // an attempt without overlap reports the exception
  };
  if (auto repeated = original.command ? decide_again() : std::nullopt) return std::move(*repeated);
  return {build(r.events, last_messages(r, original.effects)), {}, static_cast<bool>(original.command)};
}

}  // namespace crema::actors
