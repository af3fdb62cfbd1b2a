#include "storage/states/state_rebuild.hpp"

#include <stdexcept>

#include "core/base/process/assertion.hpp"
#include "core/base/process/step.hpp"
#include "core/base/text/program_name.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/write_set.hpp"

namespace crema::storage {

void state_rebuild::add(std::string_view key, std::string_view row) {
  assert_that(unfolded_.empty() && bytes_read_ == 0, "rows are added before a state rebuild advances");
  aggregates_.push_back({std::string(key), std::string(row), decode_row_header(row), context_.state->make()});
  unread_.emplace(aggregates_.back().header.sequence, aggregates_.size() - 1);
}

void state_rebuild::add_next(const snapshot& s, scan& at, std::uint64_t events_max) {
  const auto rows = s.open(table::state);
  std::uint64_t cost = 0;
  for (const auto where : {context_.resource->id, archive_of(context_.id)}) {
    const auto last = row_key(where, at.last_id);
    for (bool there = rows->seek(std::max(at.next, collection_prefix(where))); there && rows->key() <= last; there = rows->next()) {
      const auto row = rows->value();
      const bool is_wanted = !at.only_outdated || is_outdated(context_, row);
      const auto own_cost = is_wanted ? decode_row_header(row).version : 1;
      if (cost > 0 && cost + own_cost > events_max) {
        at.next = rows->key();
        return;
      }
      cost += own_cost;
      ++at.examined;
      if (is_wanted) add(rows->key(), row);
    }
  }
  at.has_ended = true;
}

bool state_rebuild::advance(const snapshot& s, std::uint64_t records_max) {
  if (!unread_.empty()) read_records(s, records_max);
  const process::critical_section with_snapshot;
  return fold_records(records_max);
}

bool state_rebuild::advance(const store& s, std::uint64_t records_max) {
  if (!unread_.empty()) read_records(*s.read(), records_max);
  return fold_records(records_max);
}

void state_rebuild::read_records(const snapshot& s, std::uint64_t records_max) {
  record_finder journal(s);
  for (; !unread_.empty() && records_max > 0; --records_max) {
    const auto [sequence, index] = unread_.top();
    unread_.pop();
    const auto* const raw = journal.find(sequence);
    const auto head = raw != nullptr && raw->intact() ? decode_head(sequence, raw->body, types_) : record_head{};
    if (head.context != context_.index || head.id != aggregates_[index].id() || head.previous >= head.sequence)
      throw storage_error(storage_errc::corrupt, "record " + std::to_string(sequence) + " of " + name_of(aggregates_[index]) +
                                                     with_program_name(" is missing or damaged; run: crema verify"));
    if (head.events > 0) unfolded_.emplace_back(head.encoded, index);
    if (head.previous != 0) unread_.emplace(head.previous, index);
  }
  bytes_read_ += journal.bytes_read();
}

// Returns whether all states are complete.
bool state_rebuild::fold_records(std::uint64_t records_max) {
  if (!unread_.empty()) return false;
  std::vector<value> events;
  for (; !unfolded_.empty() && records_max > 0; --records_max, unfolded_.pop_back()) {
    auto& a = aggregates_[unfolded_.back().second];
    if (!a.error.empty()) continue;
    try {
      events.clear();
      for (std::string_view encoded = unfolded_.back().first; !encoded.empty();) events.push_back(decode_next_event(encoded, types_));
      process::run_step({"evolve", context_.name, a.id(), a.id()}, [&] {
        fold(context_, a.state.get(), events);
        // Calls the application's rule that decides whether the aggregate is archived, and ignores the result. If the rule throws, the
        // exception is thus caught here, and not later when the result is needed.
        if (context_.archived) context_.archived(a.state.get());
      });
      require_encodable(state_of(a));
    } catch (const std::exception& e) { a.error = "the state of " + name_of(a) + " cannot be rebuilt from its events: " + e.what(); }
  }
  return unfolded_.empty();
}

bool state_rebuild::was_archived(const aggregate& a) const { return !a.key.starts_with(collection_prefix(context_.resource->id)); }

value state_rebuild::state_of(const aggregate& a) const {
  if (!a.error.empty()) throw std::runtime_error(a.error);
  return {*context_.state, a.state};
}

bool state_rebuild::is_archived(const aggregate& a) const { return context_.archived && context_.archived(state_of(a).data()); }

std::string state_rebuild::row_of(const aggregate& a) const {
  assert_that(unread_.empty() && unfolded_.empty(), "only a completely folded state becomes a row");
  auto header = a.header;
  header.context_version = context_.version;
  return encode_row(header, state_of(a));
}

row_replacement state_rebuild::replacement_of(const aggregate& a) const {
  const auto before = decode_row(*context_.state, a.id(), a.stored).row;
  commit_item item;
  derive_rows(item, {context_, a.id(), {}, before, a.header.version, was_archived(a)}, state_of(a), a.header.version);
  append_change(item.changes, {table::state, row_key(item.row.where, a.id()), row_of(a)});
  return {a.key, a.stored, item.changes.str(), item.row_delta.empty() ? 0 : item.row_delta.front().second};
}

}  // namespace crema::storage
