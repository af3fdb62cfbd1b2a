#include "actors/transactions/steps/state_loader.hpp"

#include <utility>

#include "storage/layout/layout.hpp"

namespace crema::actors {

std::optional<std::uint64_t> stored_id_of_key(const storage::store& store, const context_declaration& context, std::string_view key) {
  const auto entry = storage::unique_key(context.id, key);
  if (!store.may_contain(storage::table::index, entry)) return std::nullopt;
  return storage::read_number(*store.read(), storage::table::index, entry);
}

std::optional<aggregate_state> state_loader::read_if_current() {
  if (shared_.contexts[context_.index].recorded.may_contain(id_)) {
    const auto now = shared_.store.read();
    auto key = storage::row_key(context_.resource->id, id_);
    auto row = now->get(storage::table::state, key);
    const bool is_archived = !row && context_.archived;
    if (is_archived) row = now->get(storage::table::state, key = storage::row_key(storage::archive_of(context_.id), id_));
    if (row && !storage::is_outdated(context_, *row)) return state_in(*row, is_archived);
    if (row) (outdated_ = std::make_unique<storage::state_rebuild>(context_, shared_.types))->add(key, *row);
  }
  if (outdated_) return std::nullopt;
  return aggregate_state{value::defaults_of(*context_.state), 0, 0, {}, false};
}

std::optional<aggregate_state> state_loader::advance(std::optional<fence> guard) {
  if (auto current = outdated_ ? std::nullopt : read_if_current()) return current;
  if (!outdated_->advance(shared_.store, shared_.settings.build_step_size)) return std::nullopt;

  // The rebuilt row is appended before the aggregate's next record, so the index changes of that record are based on the rebuilt state.
  const auto& folded_again = outdated_->aggregates().front();
  append_request request{.guard = guard, .deferrable = true};
  request.derived.replacements.push_back(outdated_->replacement_of(folded_again));
  shared_.journal.append(std::move(request));
  return state_in(outdated_->row_of(folded_again), outdated_->is_archived(folded_again));
}

aggregate_state state_loader::state_in(std::string_view row, bool is_archived) const {
  const auto header = storage::decode_row_header(row);
  return {storage::decode_row(*context_.state, id_, row).row, header.version, header.sequence, header.created, is_archived};
}

}  // namespace crema::actors
