#include "actors/messaging/journal_server.hpp"

#include <algorithm>
#include <atomic>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "actors/network/journal_message.hpp"
#include "core/base/telemetry/log.hpp"
#include "storage/layout/lost_records.hpp"

namespace crema::actors {

namespace {

constexpr std::size_t piece_bytes_max = 256U << 10U;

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
    return handle([this](const message_batch& b) { guarded([&] { serve(b.from, journal_request::decode(b.messages)); }); },
                  [this](view_has_event) {
                    for (const auto& waiting : std::exchange(waiting_, {})) guarded([&] { serve(waiting.first.first, waiting.second); });
                  });
  }

  void on_exit() override { shared_.journal.remove_listener(listener_); }

  const char* name() const override { return "crema.journal_server"; }

 private:
  // Without an answer, the reader reports this shard as silent.
  void guarded(const std::function<void()>& work) try { work(); } catch (const std::exception& e) {
    if (std::exchange(last_error_, e.what()) != e.what())
      telemetry::log(telemetry::level::error, "cannot send the journal to a view or book of another shard", {{"error", e.what()}});
  }

  void serve(shard_id to, const journal_request& request) {
    waiting_.erase({to, request.reader});
    if (storage::has_read_lost_records(*shared_.store.read(), request.position))
      return send_piece(to, {request.reader, request.position, request.round});
    if (request.waits && request.reader != journal_reader_id::books && waits(to, request)) return;
    auto piece = request.reader == journal_reader_id::books ? shared_.books.serve(to, request) : read(request);
    if (!piece) return;
    piece->is_waiting = request.reader != journal_reader_id::books && !request.waits && piece->is_last() &&
                        waits(to, {request.reader, piece->next, request.round, 0, true});
    send_piece(to, *piece);
  }

  // Returns false if there is an event for the view already. A view of another version asks again by itself.
  bool waits(shard_id to, const journal_request& request) {
    const auto& views = shared_.system.views;
    const auto view = std::ranges::find(views, request.reader, [](const view_declaration& v) { return reader_of_view(v.resource.id.id); });
    events_->is_awaited = true;  // first, so that no commit is missed
    if (view != views.end() && std::max(unseen_before_, events_->ends[view->index].load()) > request.position) return false;
    waiting_.emplace(std::pair(to, request.reader), request);
    return true;
  }

  void send_piece(shard_id to, const journal_piece& piece) const {
    shared_.send_to_shard({shared_.settings.place.shard, to, journal_piece::context, {}, piece.encode()});
  }

  // A reverted shard has records of its own among the lost ones. A piece that ended there would make its reader start over.
  std::optional<journal_piece> read(const journal_request& request) const {
    const auto now = shared_.store.read();
    journal_piece piece{request.reader, request.position, request.round, request.position, storage::next_sequence(*now)};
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
  std::map<std::pair<shard_id, journal_reader_id>, journal_request> waiting_;
  std::uint64_t unseen_before_ = 0;  // these records may have any event
  std::string last_error_;
  int listener_ = 0;
};

}  // namespace

caf::actor spawn_journal_server(base_actor& parent, const journal_server_dependencies& shared) {
  return parent.spawn<journal_server, caf::monitored>(shared);
}

}  // namespace crema::actors
