#include "actors/background/reference_copier.hpp"

#include <algorithm>
#include <deque>
#include <list>
#include <map>
#include <set>
#include <utility>
#include <variant>

#include "actors/network/shard_requests.hpp"
#include "actors/reference/reference_message.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/encoding/codec.hpp"
#include "storage/layout/layout.hpp"

namespace crema::actors {

namespace {

// Replicates reference data between shards. The copier works in numbered rounds. A new round begins when this shard's rows change, or when
// this shard needs fresh responses from the other shards. The copier sends requests to each other shard until that shard has answered a
// request of the latest round, and has the current rows of every shard. The copier then sends nothing until something changes. Rows are
// sent only once they are durable in this shard.
//
// A message has only a piece of a large delta, and the receiver asks for the next piece (reference_piece.hpp). The receiver joins the
// pieces in memory, so `parts_` always has whole versions. It then stores the delta in several commits; see append_queued().
class reference_copier : public base_actor {
 public:
  reference_copier(caf::actor_config& cfg, const reference_copier_dependencies& shared) : base_actor(cfg), shared_(shared) {}

  caf::behavior make_behavior() override {
    // Publish this actor's handle before it waits for the journal, so that every later sync request can wake it.
    shared_.slot.set(caf::actor_cast<caf::actor>(this));
    shared_.journal.after_durable(this, may_load{});  // wait until the previous copier's writes are durable
    return handle([this](incoming<reference_message>& question) { answer(std::move(question)); },
                  [this](response_to<reference_message>& answer) { handle_response(answer); },
                  [this](reference_data::wakeup) { accept_requests(); },
                  [](durable_answer& a) { a.question.respond(std::move(a.content)); },
                  [this](part_is_durable written) {
                    bytes_unwritten_ -= written.bytes;
                    append_queued();
                    proceed();
                  },
                  [this](tick) {
                    has_timer_ = false;
                    urge(all_shards);
                    for (auto& p : peers_) p.is_owed_receipt = p.is_owed_receipt || is_awaited(p);
                    proceed();
                  },
                  [this](may_load) { load(); });
  }

  void on_exit() override {
    questions_.cancel_all();
    for (auto& w : std::exchange(waiting_, {})) shared_.references.add_request(std::move(w.request));
  }

  const char* name() const override { return "crema.references"; }

 private:
  using part = storage::reference_part;
  using versions = std::vector<storage::reference_version>;

  static constexpr milliseconds tick_interval{50};  // how often time limits are checked, and owners asked about invalid rows
  static constexpr auto all_shards = ~std::uint64_t{0};

  struct may_load {};
  struct part_is_durable {
    std::size_t bytes = 0;
  };
  struct tick {};
  struct durable_answer {
    incoming<reference_message> question;
    reference_message content;
  };
  struct changed_copy {
    shard_id owner = 0;
    storage::reference_delta changed;
  };
  // What an owner's response says about the validity of its rows. It counts once rules can read the rows of `version`.
  struct confirmation {
    shard_id owner = 0;
    std::uint64_t asked_mark = 0, version = 0;
    std::vector<kernel::change_in_flight> in_flight;
  };
  using write_set = std::string;
  struct peer {
    shard_id shard = 0;
    versions has;                           // by owning shard: the version of the rows that the peer last reported having
    std::uint64_t asked = 0, answered = 0;  // the last round that was sent to the peer, and the last that it answered
    versions offered{};                     // this shard's versions when it last sent rows to the peer
    std::set<shard_id> diverged{};          // the shards whose rows the peer needs in full, as it last reported
    bool has_reported = false;              // until the peer has reported, it is sent no rows, because `has` is unknown
    bool is_unreadable = false;
    std::map<shard_id, storage::reference_position> wanted{};    // by owning shard: where the next piece for the peer begins
    std::map<shard_id, storage::reference_transfer> arriving{};  // by owning shard: the pieces that the peer has sent so far
    bool is_owed_receipt = false;                                // the peer awaits news that no request to it has carried yet
    std::uint64_t valid_up_to = 0;                               // as the peer last reported it
    // These concern the validity of the peer's rows in this shard.
    std::uint64_t asked_mark = 0;                     // copy_locks::mark() before the open request was sent
    std::uint64_t confirmed = 0, reported_valid = 0;  // the version of the last confirmation; and the `valid_up_to` that was last sent
    bool is_urged = false;
    bool has_open_receipt = false;  // the open request has such news, and must not be cancelled
  };
  struct waiter {
    reference_data::sync_request request;
    std::uint64_t round = 0;
    storage::reference_version own;  // the version of this shard's rows that the other shards must store
  };

  void load() {
    for (shard_id shard = 0; shard < shards_; ++shard) {
      parts_.push_back(part::read(*shared_.store.read(), shard));
      write(part::cleanup_sets(*shared_.store.read(), shard));
      if (shard == own_) continue;
      peers_.push_back({shard, versions(shards_)});
      shared_.references.set_copy(shard, parts_.back().changes_since(0));
    }
    if (std::ranges::any_of(shared_.system.contexts, &context_declaration::is_reference_data)) ++round_;
    accept_requests();
    for (auto& [from, question] : std::exchange(early_questions_, {})) answer(std::move(question));
  }

  void accept_requests() {
    if (parts_.empty()) return;
    // Take the sync requests before reading the changed rows. The rows then include every change that one of these requests waits for.
    auto requests = shared_.references.take_requests();
    update_own_part({});
    if (!requests.empty()) ++round_;
    urge(all_shards);
    for (auto& r : requests) waiting_.push_back({std::move(r), round_, parts_[own_].version()});
    proceed();
  }

  // Applies this shard's committed changes to the rows that it offers to other shards. `seen` is the version of these rows that another
  // shard has. `seen` is higher than the local version only if this shard has lost commits, or if this node is no longer the leader.
  void update_own_part(storage::reference_version seen) {
    auto rows = shared_.references.own_changes_since(own_changes_taken_);
    own_changes_taken_ = rows.version.number;
    const auto before = parts_[own_].version();
    const auto changed = parts_[own_].revise(std::move(rows.entries), rows.is_whole(), seen);
    if (!changed) return;
    write(part::write_sets(own_, *changed));
    ++round_;
    if (seen <= before) return;
    // A sync request (reference_data::sync()) completes once the other shards have at least the version `w.own` of this shard's rows. But
    // another shard already has the higher version `seen`, whose rows are outdated, and that version must not satisfy the request. So make
    // the pending requests wait for the version that was just created.
    for (auto& w : waiting_) w.own = parts_[own_].version();
  }

  // Adds a piece to those that the peer has sent before, and applies the delta once it is complete.
  void receive_piece(peer& from, shard_id owner, storage::reference_piece piece) {
    if (!piece.from && !piece.next) return update_copy(owner, std::move(piece.delta));
    auto& transfer = from.arriving[owner];
    if (!transfer.add(std::move(piece))) return;
    if (!transfer.next())
      update_copy(owner, std::move(transfer).join());
    else if (!transfer.is_useful_to(parts_[owner].version(), diverged_.contains(owner)))
      return;
    from.is_owed_receipt = true;
  }

  // Forgets the transfers that are complete, and those that another peer has overtaken.
  void drop_useless_transfers() {
    for (auto& p : peers_)
      std::erase_if(p.arriving,
                    [this](const auto& t) { return !t.second.is_useful_to(parts_[t.first].version(), diverged_.contains(t.first)); });
  }

  // Applies changes to this shard's copy of the rows that the shard `owner` owns. This fails if the copy has changes that the owner has
  // since lost. The copy is then marked as diverged, so that it is replaced in full.
  void update_copy(shard_id owner, storage::reference_delta delta) {
    auto& copy = parts_[owner];
    if (delta.version <= copy.version() || delta.since > copy.version().number) return;
    auto changed = copy.accept(std::move(delta));
    if (!changed) return void(diverged_.insert(owner));
    diverged_.erase(owner);
    write(part::write_sets(owner, *changed));
    queued_.emplace_back(changed_copy{owner, std::move(*changed)});
    append_queued();
  }

  void write(std::vector<write_set> sets) {
    for (auto& changes : sets) queued_.emplace_back(std::move(changes));
    append_queued();
  }

  // Passes the queued writes to the journal. The journal commits all that it has at once, so it gets more only while it has less than one
  // piece. Whatever must follow a write waits in the same queue. Unless a delta is large, the queue is empty when this function returns.
  void append_queued() {
    for (; !queued_.empty(); queued_.pop_front()) {
      if (const auto* const changes = std::get_if<write_set>(&queued_.front())) {
        if (bytes_unwritten_ >= storage::reference_piece_bytes) return;
        append_request request;
        request.derived.changes.raw(*changes);
        bytes_unwritten_ += changes->size();
        shared_.journal.append_and_notify(std::move(request), this, part_is_durable{changes->size()});
      } else if (const auto* const copy = std::get_if<changed_copy>(&queued_.front())) {
        // Let rules read the changed rows now, without waiting until the copy is durable. This is safe because the owning shard has already
        // committed the change. Also, a decision that uses these rows is recorded in the journal after the writes of the copy.
        shared_.references.set_copy(copy->owner, copy->changed);
      } else if (const auto* const confirmed = std::get_if<confirmation>(&queued_.front())) {
        apply(*confirmed);
      } else {
        shared_.journal.after_durable(this, std::get<durable_answer>(std::move(queued_.front())));
      }
    }
  }

  // The peer's rows that have ended their changes become valid. If others are left, their transactions will end soon.
  void apply(const confirmation& c) {
    auto& owner = *std::ranges::find(peers_, c.owner, &peer::shard);
    shared_.transactions.with([&](kernel::protocol& shard) { shard.copies.note_answer(c.owner, c.asked_mark, c.in_flight, shard.out); });
    owner.confirmed = c.version;
    invalid_owners_ = owners_to_ask();
    if (has_invalid_rows(owner)) start_timer();
    if (valid_up_to(owner) != owner.reported_valid) owner.is_owed_receipt = true;
  }

  std::uint64_t owners_to_ask() const {
    return shared_.transactions.with([](kernel::protocol& shard) { return shard.copies.owners_to_ask(); });
  }
  bool has_invalid_rows(const peer& owner) const { return (invalid_owners_ & kernel::bit_of(owner.shard)) != 0; }
  std::uint64_t valid_up_to(const peer& owner) const {
    return has_invalid_rows(owner) ? owner.confirmed : parts_[owner.shard].version().number;
  }

  // Makes this shard ask these owners without a pause, if it has invalid rows of theirs.
  void urge(std::uint64_t owners) {
    invalid_owners_ = owners_to_ask();
    for (auto& p : peers_) p.is_urged = has_invalid_rows(p) && (p.is_urged || (owners & kernel::bit_of(p.shard)) != 0);
  }

  // Answers a peer's request once all earlier appends are durable. That wait also confirms the leadership, so a former leader cannot answer
  // for its shard.
  void answer(incoming<reference_message> question) {
    if (parts_.empty()) return void(early_questions_.insert_or_assign(question.from, question));
    const auto from = std::ranges::find(peers_, question.from, &peer::shard);
    if (from == peers_.end()) return;
    // A peer that has only just started may have missed the request that is in flight to it. Commands may be waiting for its response, so
    // cancel that request and send a new one.
    if (!from->has_reported) {
      questions_.cancel(from->shard);
      from->asked = 0;
    }
    // The changes in flight are read before the rows. So each change is either listed, or in the rows, or has not begun.
    auto in_flight = shared_.transactions.with([](kernel::protocol& shard) { return shard.copies.changes_in_flight(); });
    const bool has_news = question.what.versions.size() == shards_ && question.what.versions[from->shard].number > from->confirmed;
    urge(has_news ? kernel::bit_of(from->shard) : 0);
    if (merge_message(*from, std::move(question.what))) {
      durable_answer response{question, message_for(*from)};
      response.content.in_flight = std::move(in_flight);
      queued_.emplace_back(std::move(response));
    }
    append_queued();
    proceed();
  }

  void handle_response(response_to<reference_message>& answer) {
    if (!questions_.accept(answer)) return;
    auto& from = *std::ranges::find(peers_, answer.from, &peer::shard);
    from.has_open_receipt = false;
    auto in_flight = std::move(answer.what.in_flight);
    if (!merge_message(from, std::move(answer.what))) return proceed();
    if (has_all_parts_of(from)) from.answered = from.asked;
    if (const auto& version = from.has[from.shard]; parts_[from.shard].version() >= version)
      queued_.emplace_back(confirmation{from.shard, from.asked_mark, version.number, std::move(in_flight)});
    else
      urge(kernel::bit_of(from.shard));
    append_queued();
    proceed();
  }

  // Applies the versions and changes in a peer's message. Returns false if the message cannot be read.
  bool merge_message(peer& from, reference_message m) {
    if (!is_readable(from, m)) return false;
    update_own_part(m.versions[own_]);
    for (auto& [owner, piece] : m.changes)
      if (owner != own_) receive_piece(from, owner, std::move(piece));
    drop_useless_transfers();
    from.wanted = std::move(m.wanted);
    if (m.diverged != from.diverged) from.offered.clear();
    from.diverged = std::move(m.diverged);
    from.has = std::move(m.versions);
    from.valid_up_to = std::max(from.valid_up_to, m.valid_up_to);  // a request can overtake an older response
    from.has_reported = true;
    return true;
  }

  // Whether this version of the program can decode all rows in the message. Rows that it cannot decode are not stored, because every
  // decision that looks them up would fail.
  bool is_readable(peer& from, const reference_message& m) const try {
    if (m.versions.size() != shards_) throw decode_error("the sender is configured with a different number of shards");
    for (const auto& [owner, piece] : m.changes) {
      const auto& delta = piece.delta;
      if (delta.version <= parts_[owner].version()) continue;
      for (const auto& e : delta.entries)
        if (const auto* const context = storage::reference_context(shared_.system, e.context); context != nullptr && !e.row.empty())
          (void)storage::decode_row(*context->state, e.id, e.row);
    }
    return true;
  } catch (const decode_error& e) {
    if (!std::exchange(from.is_unreadable, true))
      telemetry::log(telemetry::level::error, "reference data from another shard cannot be read; run the same version on all nodes",
                     {{"shard", std::to_string(from.shard)}, {"why", e.what()}});
    return false;
  }

  reference_message message_for(peer& to) const {
    reference_message m{.diverged = diverged_, .valid_up_to = to.reported_valid = valid_up_to(to)};
    std::vector<shard_id> lacked;
    for (shard_id owner = 0; owner < shards_; ++owner) {
      m.versions.push_back(parts_[owner].version());
      if (to.has_reported && owner != to.shard && to.has[owner] < parts_[owner].version()) lacked.push_back(owner);
    }
    for (const auto owner : lacked) {
      const auto since = to.diverged.contains(owner) ? 0 : to.has[owner].number;
      const auto from = to.wanted.contains(owner) ? std::optional(to.wanted.at(owner)) : std::nullopt;
      m.changes.emplace(owner, parts_[owner].piece_since(since, from, storage::reference_piece_bytes / lacked.size()));
    }
    for (const auto& [owner, transfer] : to.arriving) m.wanted.emplace(owner, transfer.next().value());
    return m;
  }

  bool lacks_part(const peer& p) const { return !std::ranges::equal(p.has, parts_, std::greater_equal(), {}, &part::version); }
  bool has_all_parts_of(const peer& p) const { return std::ranges::equal(p.has, parts_, std::less_equal(), {}, &part::version); }
  bool is_sending(const peer& p) const { return p.is_owed_receipt || (!p.arriving.empty() && !has_all_parts_of(p)); }
  bool is_behind(const peer& p) const {
    return p.answered < round_ || lacks_part(p) || is_sending(p) || has_invalid_rows(p) || p.has_open_receipt;
  }

  void proceed() {
    std::erase_if(waiting_, [this](const waiter& w) { return try_complete(w); });
    if (bytes_unwritten_ == 0) ask_peers();
    if (!waiting_.empty()) start_timer();
  }

  void start_timer() {
    if (!std::exchange(has_timer_, true)) send_after(this, tick_interval, tick{});
  }

  // Whether a response waits only for the peer's report that it can look up a change. That report may have been in a discarded response.
  bool is_awaited(const peer& p) const {
    return std::ranges::any_of(waiting_, [&](const waiter& w) { return p.has[own_] >= w.own && p.valid_up_to < w.own.number; });
  }

  bool try_complete(const waiter& w) const {
    sync_result found;
    for (const auto& p : peers_)
      if (p.answered < w.round || p.has[own_] < w.own || p.valid_up_to < w.own.number) found.missing.push_back(p.shard);
    if (!found.missing.empty() && shared_.time.steady_ms() < w.request.deadline_ms) return false;
    w.request.done(found);
    return true;
  }

  // Sends a request to each peer that is behind. A request in flight is not replaced, because that would discard its response; under
  // frequent changes, no response would ever count. If this shard has nothing new for a peer that is behind, the request is a poll, which
  // is sent only after a pause.
  void ask_peers() {
    for (auto& p : peers_) {
      if (!is_behind(p)) {
        questions_.cancel(p.shard);
        continue;
      }
      const bool has_new_rows = p.has_reported && lacks_part(p) && !std::ranges::equal(p.offered, parts_, {}, {}, &part::version);
      const bool has_updates = p.asked < round_ || has_new_rows || p.is_owed_receipt || p.is_urged;
      if (questions_.is_open(p.shard) && !(has_updates && questions_.is_poll(p.shard))) continue;
      auto question = message_for(p);
      p.asked = round_;
      p.asked_mark = shared_.transactions.with([](kernel::protocol& shard) { return shard.copies.mark(); });
      p.has_open_receipt = std::exchange(p.is_owed_receipt, false);
      p.is_urged = false;
      if (has_new_rows) p.offered = question.versions;
      has_updates ? questions_.send(p.shard, std::move(question)) : questions_.poll(p.shard, std::move(question));
    }
  }

  const reference_copier_dependencies shared_;
  const shard_id own_ = shared_.settings.place.shard, shards_ = shared_.settings.place.shards;
  shard_requests<reference_message> questions_{&shared_.network, address()};
  std::map<shard_id, incoming<reference_message>> early_questions_;  // requests that arrived before load()
  // The reference data that has been queued for the journal, by owning shard. `parts_` and `peers_` are empty until load().
  std::vector<part> parts_;
  std::vector<peer> peers_;
  std::set<shard_id> diverged_;          // the shards whose rows must be fetched in full, because the local copy has diverged
  std::uint64_t own_changes_taken_ = 0;  // see reference_data::own_changes_since()
  std::list<waiter> waiting_;
  std::uint64_t round_ = 0;
  std::deque<std::variant<write_set, changed_copy, confirmation, durable_answer>> queued_;  // see append_queued()
  std::size_t bytes_unwritten_ = 0;   // appended, but not durable yet; never 0 while `queued_` has an element
  std::uint64_t invalid_owners_ = 0;  // the last result of owners_to_ask()
  bool has_timer_ = false;
};

}  // namespace

caf::actor spawn_reference_copier(base_actor& parent, const reference_copier_dependencies& shared) {
  return parent.spawn<reference_copier, caf::monitored>(shared);
}

}  // namespace crema::actors
