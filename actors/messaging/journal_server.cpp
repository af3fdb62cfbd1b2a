#include "actors/messaging/journal_server.hpp"

#include <algorithm>
#include <atomic>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "actors/network/incoming.hpp"
#include "actors/network/journal_message.hpp"
#include "core/base/telemetry/log.hpp"
#include "recovery/tables/lost_records.hpp"

namespace crema::actors {

namespace {

constexpr std::size_t piece_bytes_max = 256U << 10U;
constexpr int notices_max = 8;  // for each request, so that a view which falls behind gets no more than it can take

struct view_has_event {};

// What the journal's thread has seen of the events that views in other shards project.
struct projected_events {
  explicit projected_events(const system_declaration& system) : ends(system.views.size()) {
    for (const auto& view : system.views)
      if (view.is_global())
        for (const auto& p : view.projections) views_by_event.emplace(p.event, view.index);
  }

  // Returns whether the commit has any.
  bool note(const committed_batch& done) {
    bool has_any = false;
    for (const auto& r : done.records)
      for (const auto& e : r->events)
        for (auto [at, end] = views_by_event.equal_range(&e.type()); at != end; ++at) {
          ends[at->second] = r->sequence + 1;
          has_any = true;
        }
    return has_any;
  }

  std::multimap<const record_type*, std::uint16_t> views_by_event;
  std::vector<std::atomic<std::uint64_t>> ends;  // by view: after the last record with one
  std::atomic<bool> is_awaited{false};
};

class journal_server : public base_actor {
 public:
  journal_server(caf::actor_config& cfg, const journal_server_dependencies& shared) : base_actor(cfg), shared_(shared) {}

  caf::behavior make_behavior() override {
    // A weak handle: the listener must not keep a stopped server alive.
    listener_ = shared_.journal.add_listener([self = caf::actor_cast<caf::actor_addr>(this), events = events_](const auto& done) {
      if (events->note(*done) && events->is_awaited.exchange(false)) send_to(caf::actor_cast<caf::actor>(self), view_has_event{});
    });
    unseen_before_ = shared_.journal.durable();
    return handle([this](const incoming<journal_request>& request) { serve(request); },
                  [this](view_has_event) {
                    for (const auto& [waiting, at] : std::exchange(waiting_, {}))
                      if (const auto [shard, reader] = waiting; !waits(shard, reader, at)) notify(shard, reader, at);
                  });
  }

  void on_exit() override { shared_.journal.remove_listener(listener_); }

  const char* name() const override { return "crema.journal_server"; }

 private:
  struct waiting_view {
    std::uint64_t position = 0;  // up to which it has read
    int notices_left = 0;
  };

  // Without an answer, the reader reports this shard as silent.
  void serve(const incoming<journal_request>& request) try {
    const auto& wanted = request.what;
    const bool is_for_books = wanted.reader == journal_reader_id::books;
    waiting_.erase({request.from, wanted.reader});
    if (storage::has_read_lost_records(*shared_.store.read(), wanted.position)) return request.respond({wanted.position});
    auto piece = is_for_books ? shared_.books.serve(request.from, wanted) : std::optional(read(wanted));
    if (!piece) return;
    piece->will_notify = !is_for_books && piece->is_last() && waits(request.from, wanted.reader, {piece->next, notices_max});
    request.respond(std::move(*piece));
  } catch (const std::exception& e) { log_failure(e); }

  void notify(shard_id shard, journal_reader_id reader, waiting_view at) try {
    auto piece = read({reader, at.position});
    piece.will_notify = piece.is_last() && at.notices_left > 1 && waits(shard, reader, {piece.next, at.notices_left - 1});
    shared_.network.send(shard, event_notice{reader, std::move(piece)});
  } catch (const std::exception& e) { log_failure(e); }

  void log_failure(const std::exception& e) {
    if (std::exchange(last_error_, e.what()) != e.what())
      telemetry::log(telemetry::level::error, "cannot send the journal to a view or book of another shard", {{"error", e.what()}});
  }

  // Returns false if there is an event for the view already. A view of another version finds its events by polling.
  bool waits(shard_id shard, journal_reader_id reader, waiting_view at) {
    const auto& views = shared_.system.views;
    const auto view = std::ranges::find(views, reader, [](const view_declaration& v) { return reader_of_view(v.resource.id.id); });
    events_->is_awaited = true;  // first, so that no commit is missed
    if (view != views.end() && std::max(unseen_before_, events_->ends[view->index].load()) > at.position) return false;
    waiting_.emplace(std::pair(shard, reader), at);
    return true;
  }

  // A reverted shard has records of its own among the lost ones. A piece that ended there would make its reader start over.
  journal_piece read(const journal_request& request) const {
    const auto now = shared_.store.read();
    journal_piece piece{request.position, request.position, storage::next_sequence(*now)};
    if (piece.is_last()) return piece;
    storage::journal_follower log(shared_.types, request.position);
    const bool has_ended = log.scan(*now, [&](const storage::raw_record& raw) {
      if (piece.records.size() >= piece_bytes_max && !storage::has_read_lost_records(*now, raw.sequence)) return false;
      piece.add(raw.sequence, raw.partition, raw.body);
      return true;
    });
    piece.next = has_ended ? piece.end : log.position();
    return piece;
  }

  const journal_server_dependencies shared_;
  const std::shared_ptr<projected_events> events_ = std::make_shared<projected_events>(shared_.system);
  std::map<std::pair<shard_id, journal_reader_id>, waiting_view> waiting_;
  std::uint64_t unseen_before_ = 0;  // these records may have any event
  std::string last_error_;
  int listener_ = 0;
};

}  // namespace

caf::actor spawn_journal_server(base_actor& parent, const journal_server_dependencies& shared) {
  return parent.spawn<journal_server, caf::monitored>(shared);
}

}  // namespace crema::actors
