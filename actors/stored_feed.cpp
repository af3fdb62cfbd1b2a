#include "actors/stored_feed.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "actors/shard.hpp"
#include "actors/supervision/services.hpp"
#include "storage/journal/journal_follower.hpp"
#include "storage/kv/logged/purger.hpp"
#include "storage/layout/layout.hpp"
#include "storage/layout/record.hpp"

namespace crema::actors {

namespace {

// Reports a failure if it is destroyed before the write is durable. This is needed because a failed journal drops its callbacks without
// calling them.
struct awaited_notes {
  std::function<void(bool)> done;
  ~awaited_notes() {
    if (done) done(false);
  }
};

std::uint64_t term_of_writer(const stored_feed::leader& l) { return l.here && l.here->runs() ? l.term : 0; }

}  // namespace

bool stored_feed::scan(std::uint64_t from, const std::function<bool(const record_head&)>& visit) const {
  const auto now = store_.read();
  if (from >= storage::next_sequence(*now)) return true;
  return storage::journal_follower(types_, from).scan(*now, [&](const storage::raw_record& raw) {
    return visit(storage::decode_head(raw.sequence, raw.body, types_));
  });
}

std::uint64_t stored_feed::revision() const { return storage::requested_purge(*store_.read()); }

value stored_feed::decode(std::string_view& encoded) const { return storage::decode_next_event(encoded, types_); }

feed_source::notes stored_feed::read_notes(std::string_view prefix) const {
  const auto first = std::string(storage::feed_notes_prefix).append(prefix);
  const auto now = store_.read();
  const auto at = now->open(storage::table::meta);
  notes found;
  for (bool there = at->seek(first); there && at->key().starts_with(first); there = at->next())
    found.emplace_back(at->key().substr(first.size()), at->value());
  return found;
}

std::uint64_t stored_feed::term() const { return term_of_writer(lead_()); }

bool stored_feed::write_notes(std::uint64_t in_term, notes changed, std::function<void(bool)> done) {
  const auto l = lead_();
  if (in_term == 0 || term_of_writer(l) != in_term) return false;
  auto& shared = l.here->shared();
  if (!changed.empty() && !shared.store.has_capacity()) return false;
  for (auto& note : changed) note.first.insert(0, storage::feed_notes_prefix);
  const auto awaited = std::make_shared<awaited_notes>();
  awaited->done = std::move(done);
  append_request request;
  request.derived.meta = std::move(changed);
  request.on_durable.emplace_back([awaited] { std::exchange(awaited->done, nullptr)(true); });
  shared.journal.append(std::move(request));
  return true;
}

}  // namespace crema::actors
