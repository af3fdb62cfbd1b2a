#include "actors/store_readers.hpp"

#include <utility>

#include "actors/node.hpp"
#include "actors/runtime/services.hpp"
#include "storage/journal/record.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/tables/layout.hpp"
#include "storage/tables/queries.hpp"

namespace crema::actors {

namespace {

// A journal that fails drops its callbacks without calling them.
struct awaited_notes {
  std::function<void(bool)> done;
  ~awaited_notes() {
    if (done) done(false);
  }
};

std::uint64_t term_of_writer(const stored_feed::leader& l) { return l.here && l.here->runs() ? l.term : 0; }

rejection refusal_of(const storage::storage_error& e) {
  constexpr std::int64_t look_again_ms = 60'000;
  switch (e.code()) {
    case storage::storage_errc::full: return rejection::overloaded(e.what(), look_again_ms);
    case storage::storage_errc::stopped: return rejection::stopped(e.what());
    case storage::storage_errc::outdated:
    case storage::storage_errc::locked: return rejection::conflict(e.what());
    default: return rejection::invalid("directory", e.what());
  }
}

}  // namespace

std::optional<stored_row> stored_queries::get(collection_ref from, std::uint64_t id) const {
  return query([&](const auto& now) { return storage::read_row(now, *resource_of(system_, from).row, from, id); });
}

result<page> stored_queries::list(collection_ref from, const page_request& request) const {
  return query([&](const auto& now) { return storage::list_rows(now, resource_of(system_, from), from, request, sort_rows_max_); });
}

result<page> stored_queries::find(collection_ref from, const finder_declaration& finder, const std::vector<scalar>& arguments,
                                  const page_request& request) const {
  return query([&](const auto& now) {
    return storage::find_in_any_spelling(now, system_.formats, resource_of(system_, from), from, finder, arguments, request,
                                         sort_rows_max_);
  });
}

// Where it took too long, the next page begins where this one did. A trail may have passed events that are not given now, so it goes.
event_page stored_queries::events(const event_query& wanted) const try {
  return query([&](const auto& now) { return storage::read_events(now, types_, wanted); });
} catch (const query_refused&) { return {{}, wanted.from, false, false, nullptr}; }

// From the same place as the events themselves: a reader that has seen one is behind it.
std::uint64_t stored_queries::next_offset() const {
  return query([](const auto& now) { return storage::next_sequence(now); });
}

bool stored_feed::scan(std::uint64_t from, const std::function<bool(const record_head&)>& visit) const {
  const auto now = store_.read();
  if (from >= storage::next_sequence(*now)) return true;
  for (storage::journal_reader log(*now, from); const auto raw = log.next();)
    if (raw->sequence >= from && !visit(storage::decode_head(raw->sequence, raw->body))) return false;
  return true;
}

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
  if (!changed.empty() && !shared.store.has_room()) return false;
  for (auto& note : changed) note.first.insert(0, storage::feed_notes_prefix);
  const auto awaited = std::make_shared<awaited_notes>();
  awaited->done = std::move(done);
  append_request request;
  request.derived.meta = std::move(changed);
  request.on_durable.emplace_back([awaited] { std::exchange(awaited->done, nullptr)(true); });
  shared.journal.append(std::move(request));
  return true;
}

void backups::start(const backup_request& wanted, std::function<void(std::optional<rejection>)> done) {
  const std::lock_guard lock(mutex_);
  std::erase_if(under_way_, [](auto& b) {
    if (!*b.over) return false;
    b.thread.join();
    return true;
  });
  const auto over = std::make_shared<std::atomic<bool>>(false);
  std::thread copying([this, wanted, over, tell = std::move(done)] {
    try {
      if (wanted.incremental)
        of_.update_copy(wanted.directory, stop_.get_token());
      else
        of_.copy_to(wanted.directory, stop_.get_token());
      tell(std::nullopt);
    } catch (const storage::storage_error& e) { tell(refusal_of(e)); } catch (const query_refused& e) {
      tell(e.why());
    } catch (const std::exception& e) { tell(rejection::invalid("directory", e.what())); }
    *over = true;
  });
  under_way_.push_back({std::move(copying), over});
}

void backups::end() {
  cancel();
  const std::lock_guard lock(mutex_);
  for (auto& b : under_way_) b.thread.join();
  under_way_.clear();
}

}  // namespace crema::actors
