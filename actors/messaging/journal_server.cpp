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
#include "storage/tables/lost_records.hpp"

namespace crema::actors {

namespace {

constexpr std::size_t piece_bytes_max = 256U << 10U;
// The maximum number of event notices that are pushed to a view after one request of that view. The limit keeps a slow view from being sent
// more than it can process.
constexpr int notices_max = 8;

struct view_has_event {};

// For each view that spans shards, tracks the latest event in this shard that the view projects. The journal's thread updates this object
// after each commit.
struct projected_events {
  explicit projected_events(const system_declaration& system) : ends(system.views.size()) {
    for (const auto& view : system.views)
      if (view.is_global())
        for (const auto& p : view.projections) views_by_event.emplace(p.event, view.index);
  }

  // Returns true if the commit has an event that is projected by a view that spans shards.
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
  std::vector<std::atomic<std::uint64_t>> ends;  // by view: the sequence after the last record with an event for that view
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
    std::uint64_t position = 0;  // the view has read all records before this sequence
    int notices_left = 0;
  };

  // Answers a request for a piece of the journal. If no response is sent, the reader eventually reports that this shard does not answer.
  void serve(const incoming<journal_request>& request) try {
    const auto& wanted = request.what;
    const bool is_for_invariants = wanted.reader == journal_reader_id::invariants;
    waiting_.erase({request.from, wanted.reader});
    if (storage::has_read_lost_records(*shared_.store.read(), wanted.position)) return request.respond({wanted.position});
    auto piece = is_for_invariants ? shared_.invariants.serve(request.from, wanted) : std::optional(read(wanted));
    if (!piece) return;
    piece->will_notify = !is_for_invariants && piece->is_last() && waits(request.from, wanted.reader, {piece->next, notices_max});
    request.respond(std::move(*piece));
  } catch (const std::exception& e) { log_failure(e); }

  void notify(shard_id shard, journal_reader_id reader, waiting_view at) try {
    auto piece = read({reader, at.position});
    piece.will_notify = piece.is_last() && at.notices_left > 1 && waits(shard, reader, {piece.next, at.notices_left - 1});
    shared_.network.send(shard, event_notice{reader, std::move(piece)});
  } catch (const std::exception& e) { log_failure(e); }

  void log_failure(const std::exception& e) {
    if (std::exchange(last_error_, e.what()) != e.what())
      telemetry::log(telemetry::level::error, "cannot send the journal to a view or invariant of another shard", {{"error", e.what()}});
  }

  // Registers a view to be notified of its next event. Returns false, without registering the view, if that event has already been
  // committed. A view that this version of the program does not know is never notified, and finds its events by polling.
  bool waits(shard_id shard, journal_reader_id reader, waiting_view at) {
    const auto& views = shared_.system.views;
    const auto view = std::ranges::find(views, reader, [](const view_declaration& v) { return reader_of_view(v.resource.id.id); });
    events_->is_awaited = true;  // set before the check below, so that no commit is missed
    if (view != views.end() && std::max(unseen_before_, events_->ends[view->index].load()) > at.position) return false;
    waiting_.emplace(std::pair(shard, reader), at);
    return true;
  }

  // Reads the next piece of the journal. After a loss of data, this shard may have reused some sequences of the lost records. A piece must
  // not end among these sequences. Otherwise the reader's next position would suggest that it had read lost records, and it would have to
  // start over.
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
  // Records before this sequence were committed before the listener was added, so they may have events for any view.
  std::uint64_t unseen_before_ = 0;
  std::string last_error_;
  int listener_ = 0;
};

}  // namespace

caf::actor spawn_journal_server(base_actor& parent, const journal_server_dependencies& shared) {
  return parent.spawn<journal_server, caf::monitored>(shared);
}

}  // namespace crema::actors
