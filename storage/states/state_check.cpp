#include "storage/states/state_check.hpp"

#include <utility>

namespace crema::storage {

state_check::state_check(const snapshot& s, const context_declaration& context, const type_catalog& types)
    : context_(context), types_(types), scan_{.last_id = read_number(s, table::meta, counter_key(context.id)).value_or(0)} {}

std::uint64_t state_check::step(const snapshot& s, std::uint64_t records_max, row_differences& found) {
  auto batch = std::move(batch_);  // moved out, so that an exception discards the batch
  if (!batch) {
    batch = std::make_unique<state_rebuild>(context_, types_);
    batch->add_next(s, scan_, records_max);
  }
  const auto bytes_before = batch->bytes_read();
  const bool is_complete = batch->advance(s, records_max);
  const auto bytes = batch->bytes_read() - bytes_before;
  if (!is_complete) {
    batch_ = std::move(batch);
    return bytes;
  }
  for (const auto& a : batch->aggregates()) {
    if (s.get(table::state, a.key) != a.stored) continue;  // skips a changed row, whose events an erasure may also have changed
    ++found.compared;
    const auto before = found.differing;
    if (!a.error.empty())
      found.add_error(a.error);
    else if (batch->is_archived(a) != batch->was_archived(a))
      found.add(a.id(), batch->was_archived(a) ? "it is no longer archived" : "it becomes archived");
    else
      found.add(a.id(), decode_row(*context_.state, a.id(), a.stored).row, batch->state_of(a));
    if (!is_outdated(context_, a.stored)) found.not_outdated += found.differing - before;
  }
  return bytes;
}

}  // namespace crema::storage
