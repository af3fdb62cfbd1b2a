#include "recovery/protocol/shard_recovery.hpp"

#include <algorithm>
#include <deque>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "actors/dispatch/constraint_checks_requested.hpp"
#include "actors/messaging/arrivals.hpp"
#include "actors/network/shard_requests.hpp"
#include "actors/supervision/pass_to.hpp"
#include "actors/supervision/recovery_port.hpp"
#include "core/base/process/assertion.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/declaration/microservices.hpp"
#include "recovery/protocol/lost_record_search.hpp"
#include "recovery/protocol/recovery_message.hpp"
#include "storage/tables/constraint_progress.hpp"
#include "storage/tables/lost_records.hpp"
#include "storage/tables/open_items.hpp"

namespace crema::recovery {

namespace {

// A recovered shard resumes its sequences and aggregate ids beyond the highest values that the other shards know of. These constants are an
// additional margin, for values that clients have seen but that no other shard knows of.
constexpr std::uint64_t sequences_skipped = 10'000'000, ids_skipped = 1000;

struct recovery_is_on_disk {};
struct inquiry_is_answerable {
  actors::incoming<recovery_inquiry> inquiry;
};
struct piece_is_recorded {
  shard_id from = 0;
  std::shared_ptr<recovery_piece> piece;
};
struct redelivery_is_recorded {
  std::uint64_t number = 0;
};
struct redelivery_is_overdue {
  std::uint64_t number = 0;
};

// The progress of searching one other shard's journal for the effects of this shard's loss. At most one request to that shard is open at a
// time.
struct partner_exchange {
  recovery_inquiry inquiry;
  bool has_begun = false, is_open = false, has_more = true;
  std::deque<lost_message> messages;  // received from the partner, and not yet passed to the arrivals actor
  // What later inquiries will forward to the other shard: open-item entries (inconsistencies that the loss has left), and commit decisions.
  std::deque<storage::meta_entry> entries;
  std::deque<recovered_commit_decision> commit_decisions;
};

template <class T>
std::vector<T> take_for_inquiry(std::deque<T>& queue) {
  const auto end = queue.begin() + static_cast<std::ptrdiff_t>(std::min(queue.size(), records_per_recovery_piece));
  std::vector<T> taken(std::make_move_iterator(queue.begin()), std::make_move_iterator(end));
  queue.erase(queue.begin(), end);
  return taken;
}

class shard_recovery : public actors::base_actor {
 public:
  shard_recovery(caf::actor_config& cfg, const actors::recovery_dependencies& shared) : base_actor(cfg), shared_(shared) {}

  caf::behavior make_behavior() override {
    shared_.partners.is_recovering() ? void(shared_.journal.after_durable(this, recovery_is_on_disk{})) : greet_all({});
    return handle(
        [this](const actors::incoming<shard_greeting>& m) {
          m.respond(
              {shared_.partners.known_of(m.from), shared_.journal.next_sequence(), storage::read_lost_records(*shared_.store.read())});
        },
        [this](actors::response_to<shard_greeting>& reply) {
          if (greetings_.accept(reply)) handle_reply(reply.from, std::move(reply.what));
        },
        [this](actors::greet_partner m) {
          if (m.delay.count() > 0) return send_after(caf::actor_cast<caf::actor>(this), m.delay, actors::greet_partner{m.which});
          if (!pending_ || !greetings_.is_open(m.which)) greetings_.send(m.which, {});
        },
        [this](recovery_is_on_disk) { continue_recovery(); }, [this](const actors::incoming<recovery_inquiry>& m) { handle_inquiry(m); },
        [this](const inquiry_is_answerable& m) { send_piece(m.inquiry); },
        [this](actors::response_to<recovery_inquiry>& piece) {
          if (inquiries_.accept(piece)) handle_piece(piece.from, std::move(piece.what));
        },
        [this](const piece_is_recorded& m) { advance(m); },
        [this](redelivery_is_recorded m) {
          if (m.number != redeliveries_ || !redelivery_) return;
          redelivery_.reset();
          proceed();
        },
        [this](redelivery_is_overdue m) {
          if (m.number == redeliveries_ && redelivery_) send_redelivery();
        });
  }

  void on_exit() override {
    greetings_.cancel_all();
    inquiries_.cancel_all();
    // The callback in `redelivery_` holds a reference to this actor, so release it to break the reference cycle.
    redelivery_.reset();
  }

  const char* name() const override { return "crema.shard_recovery"; }

 private:
  void greet_all(std::string_view purpose) {
    for (shard_id to = 0; to < place_.shards; ++to)
      if (to != place_.shard) greetings_.send(to, {}, purpose);
  }

  // The following functions run in the recovering shard.

  void continue_recovery() {
    const auto now = shared_.store.read();
    pending_ = storage::pending_recovery::read(*now);
    if (!pending_) return;
    replies_.size() + 1 == place_.shards ? begin_exchanges(*now) : greet_all(actors::partner_shards::recovery_purpose);
  }

  void handle_reply(shard_id from, greeting_reply reply) {
    if (!pending_ || !shared_.partners.is_recovering()) return;
    if (shared_.partners.is_foreign(from)) return greetings_.poll(from, {}, actors::partner_shards::recovery_purpose);
    if (!replies_.try_emplace(from, std::move(reply)).second || replies_.size() + 1 < place_.shards) return;
    pending_->forks.empty() ? resume_journal() : begin_exchanges(*shared_.store.read());
  }

  // The first step of a recovery. For each other shard, finds the fork: the sequence from which the records that the other shard knows of
  // are lost. Then makes the sequences and ids skip ahead. The fork is normally the end of the recovered journal. It lies earlier if this
  // shard's disk was reverted, and the shard wrote new records before the revert was noticed.
  void resume_journal() {
    assert_that(shared_.partners.is_recovering() && pending_->forks.empty(), "a journal resumes once, and before its shard serves");
    const auto own = shared_.partners.own();
    auto& forks = pending_->forks = std::vector(place_.shards, pending_->first_lost);
    std::uint64_t end = shared_.journal.next_sequence(), highest = shared_.partners.highest_id();
    for (const auto& [partner, reply] : replies_) {
      if (!own.contains(reply.known.last())) forks[partner] = std::min(forks[partner], own.common_end(reply.known).value_or(end));
      end = std::max({end, reply.next_sequence, reply.known.last().end});
      highest = std::max(highest, reply.known.highest_id);
    }
    const auto resumes_at = end + sequences_skipped;

    std::vector<actors::append_request> all;
    all.push_back({.record = shared_.records.new_record({}), .not_before = resumes_at});
    for (const auto& c : shared_.system.contexts) {
      const auto is_here = [&](const context_declaration& of) { return of.microservice.shards(place_.shards).contains(place_.shard); };
      if (std::ranges::count(shared_.partners.allocating_contexts(), c.index) > 0 &&
          (is_here(c) || (c.parent && is_here(shared_.system.contexts[c.parent->context])))) {
        const auto last = highest + ids_skipped * shards_per_microservice(shared_.system, place_.shards);
        all.push_back({.record = shared_.records.new_record({})});
        all.back().record->correlation = {c.index, shared_.contexts[c.index].note_allocated(last), {}};
      }
      for (const auto& [partner, reply] : replies_)
        if (auto again = renumbered(storage::queue_to_shard(c.index, partner), forks[partner])) all.push_back({.record = std::move(again)});
    }
    all.back().derived.meta.emplace_back(storage::pending_recovery::key, pending_->encode());
    all.back().derived.before_commit = [first = std::ranges::min(forks), resumes_at](storage::write_transaction& tx) {
      storage::put_lost_records(tx, first, resumes_at);
    };
    std::vector<actors::append_request*> together;
    together.reserve(all.size());
    for (auto& request : all) together.push_back(&request);
    if (!shared_.journal.append_all(together)) return quit();
    assert_that(shared_.journal.next_sequence() > resumes_at, "a resumed journal uses no sequence that a partner or a client has seen");
    for (const auto& request : all) shared_.dispatcher.dispatch_all(*request.record);
    shared_.journal.after_durable(this, recovery_is_on_disk{});
  }

  // Returns a record that gives new ids to the queue's messages from `fork` on, or null if there are no such messages. With their old ids,
  // the partner would discard these messages as duplicates of lost messages.
  std::shared_ptr<storage::journal_record> renumbered(storage::outbox_queue where, std::uint64_t fork) const {
    const auto r = shared_.records.new_record({where.context, 0, {}});
    const auto prefix = storage::queue_prefix(where, shared_.types);
    const auto now = shared_.store.read();
    const auto at = storage::open_queue(*now, prefix);
    for (bool there = at->seek(storage::outbox_key({where, {fork, 0}}, shared_.types)); there && at->key().starts_with(prefix);
         there = at->next()) {
      const auto& ref = r->consumed.emplace_back(storage::parse_outbox_key(at->key(), shared_.types));
      r->messages.push_back(read_sent_message(*now, ref, shared_.types));
    }
    return r->messages.empty() ? nullptr : r;
  }

  void begin_exchanges(const storage::snapshot& now) {
    assert_that(!pending_->forks.empty() && exchanges_.empty(), "the partners are asked once, and after the journal has resumed");
    const auto open = storage::read_open_records(now, shared_.types);
    for (const auto& [partner, reply] : replies_) {
      auto& inquiry = exchanges_[partner].inquiry;
      inquiry.position = inquiry.fork = pending_->forks.at(partner);
      for (const auto& r : open) {
        if (!r->intent || !r->intent->transaction || r->intent->transaction->shard != partner) continue;
        inquiry.pending.insert(*r->intent->transaction);
        // The partner's search must find the coordinator's record, which has a higher sequence than this intent. So start the search no
        // later than at the intent's sequence.
        inquiry.position = std::min(inquiry.position, r->sequence);
      }
      for (const auto& [other, its_reply] : replies_)
        if (other != partner && !its_reply.lost.empty()) inquiry.lost_elsewhere[other] = its_reply.lost;
    }
    proceed();
  }

  void proceed() {
    if (!redelivery_) redeliver();
    inquire();
    if (!redelivery_ && std::ranges::none_of(exchanges_, [](const auto& e) { return e.second.is_open; })) finish();
  }

  // Delivers the lost messages again, in causal order. One partner may have sent a message only because this shard had handled a message
  // from another partner. A cause has a lower sequence than its effects, so the messages of all partners are merged by sequence. The merge
  // pauses when the next message of some partner is not yet known.
  void redeliver() {
    actors::lost_batches merged;
    const auto rank = [](const auto& e) {
      const auto& next = e.second.messages;
      return !next.empty() ? next.front().sequence : e.second.has_more ? 0 : std::numeric_limits<std::uint64_t>::max();
    };
    for (auto& batches = merged.by_sender;;) {
      auto& [partner, exchange] = *std::ranges::min_element(exchanges_, {}, rank);
      if (exchange.messages.empty()) break;
      const auto& m = exchange.messages.front();
      if (batches.empty() || batches.back().first != partner || batches.back().second.context != m.context)
        batches.emplace_back(partner, actors::message_batch{m.context, {}});
      batches.back().second.messages += m.encoded;
      exchange.messages.pop_front();
    }
    if (merged.by_sender.empty()) return;
    merged.done = [self = caf::actor_cast<caf::actor>(this), number = ++redeliveries_](const actors::batch_receipt&) {
      actors::send_to(self, redelivery_is_recorded{number});
    };
    redelivery_ = std::move(merged);
    send_redelivery();
  }

  // Sends the lost messages to the actor that records arriving messages. That actor drops them while it is starting, so they are sent
  // repeatedly until they are recorded.
  void send_redelivery() {
    constexpr std::chrono::seconds repeat_after{1};
    send_to(shared_.directory.arrivals.get(), *redelivery_);
    actors::send_after(this, repeat_after, redelivery_is_overdue{redeliveries_});
  }

  // Sends the next request to each other shard that has more of its journal to search, or to which this shard has something to forward. A
  // forwarded commit decision makes that shard write new records, which must be searched as well.
  void inquire() {
    for (auto& [partner, e] : exchanges_) {
      if (e.is_open || ((!e.has_more || !e.messages.empty()) && e.entries.empty() && e.commit_decisions.empty())) continue;
      e.is_open = true;
      e.inquiry.is_first = !std::exchange(e.has_begun, true);
      e.inquiry.entries = take_for_inquiry(e.entries);
      // Send all entries that block aggregates before any commit decision. A decision releases locks, so in the other order a client's
      // retry could reach an aggregate that is neither locked nor blocked.
      e.inquiry.commit_decisions = e.entries.empty() ? take_for_inquiry(e.commit_decisions) : std::vector<recovered_commit_decision>();
      inquiries_.send(partner, e.inquiry, actors::partner_shards::recovery_purpose);
    }
  }

  void handle_piece(shard_id from, recovery_piece received) {
    const auto piece = std::make_shared<recovery_piece>(std::move(received));
    actors::append_request items{.on_durable = {[self = caf::actor_cast<caf::actor>(this), from, piece] {
                                   actors::send_to(self, piece_is_recorded{from, piece});
                                 }}};
    shared_.open_items.change(piece->new_entries, items);
    shared_.open_items.change(piece->stored_entries, items);
    shared_.journal.append(std::move(items));
  }

  void advance(const piece_is_recorded& m) {
    auto& exchange = exchanges_.at(m.from);
    exchange.is_open = false;
    exchange.has_more = m.piece->has_more;
    exchange.inquiry.position = m.piece->position;
    exchange.inquiry.entries_after = m.piece->entries_after;
    for (const auto& entry : m.piece->new_entries) forward_to_partners(entry);
    for (const auto& commit_decision : m.piece->commit_decisions)
      commit_decision.transaction.shard == place_.shard ? forward_to_partners(commit_decision, m.from)
                                                        : commit_decisions_.push_back(commit_decision);
    std::ranges::move(m.piece->messages, std::back_inserter(exchange.messages));
    proceed();
  }

  void forward_to_partners(const storage::meta_entry& entry) {
    const auto item = storage::loss_item::decode(entry.second);
    for (auto& [partner, exchange] : exchanges_)
      if (item.breaks_transaction() && item.fences_in({partner, place_.shards}, shared_.system)) exchange.entries.push_back(entry);
  }

  // This shard has lost the coordinator's record of a committed transaction, and has learned the decision from the shard `recorded_by`.
  // This function forwards the decision to the transaction's other shards. Otherwise a shard that still waits for the decision would ask
  // this shard, be told that the transaction is unknown, and drop its steps.
  void forward_to_partners(const recovered_commit_decision& commit_decision, shard_id recorded_by) {
    if (!forwarded_.insert(commit_decision.transaction).second) return;
    for (auto& [partner, exchange] : exchanges_) {
      const auto is_there = [shard = partner](const storage::participant& p) { return p.intent.shard == shard; };
      if (partner != recorded_by && std::ranges::any_of(commit_decision.participants, is_there))
        exchange.commit_decisions.push_back(commit_decision);
    }
  }

  // Returns false if the journal rejects the record.
  bool apply_decision(const recovered_commit_decision& v) const {
    if (v.coordinator == 0) shared_.transactions.with([&](kernel::protocol& shard) { shard.participant.on_abort(v.transaction); });
    return v.coordinator == 0 ||
           shared_.transactions.apply_commit_decision(v.transaction, {v.transaction.shard, v.coordinator}, v.participants,
                                                      actors::transaction_manager::predecessors::have_committed);
  }

  // The last step of a recovery: commits or drops this shard's intents (provisional changes of transactions across shards). This step comes
  // last, because only now is it known which of the intents' messages had already been delivered before the loss.
  void finish() {
    assert_that(pending_ && !pending_->forks.empty(), "a recovery ends only after its journal has resumed");
    std::ranges::sort(commit_decisions_, {}, &recovered_commit_decision::coordinator);
    if (!std::ranges::all_of(commit_decisions_, std::bind_front(&shard_recovery::apply_decision, this))) return quit();
    pending_.reset();
    exchanges_.clear();
    commit_decisions_.clear();
    forwarded_.clear();
    actors::append_request done{.on_durable = {[shared = shared_, resumed_at = storage::end_of_lost_records(*shared_.store.read())] {
                                  shared.transactions.begin_epoch();
                                  shared.partners.end_recovery(resumed_at);
                                  telemetry::log(telemetry::level::info, "the shard is recovered",
                                                 {{"shard", describe_shard(shared.system, shared.settings.place)}});
                                  shared.on_recovered();
                                }}};
    done.derived.meta.emplace_back(storage::pending_recovery::key, "");
    shared_.journal.append(std::move(done));
  }

  // The following functions run in a partner of the recovering shard. If they send no response, the recovering shard asks again, and
  // reports that it is waiting for this shard.

  void handle_inquiry(const actors::incoming<recovery_inquiry>& m) {
    // If this shard is also recovering, it cannot apply a commit decision before its own journal has resumed.
    const auto own = m.what.commit_decisions.empty() ? std::nullopt : storage::pending_recovery::read(*shared_.store.read());
    if (own && own->forks.empty()) return;
    // Restart the running transactions that span shards. Otherwise one of them could commit after this shard's journal has been searched,
    // although the recovering shard has lost one of its steps.
    if (m.what.is_first) shared_.transactions.with([](kernel::protocol& shard) { shard.coordinator.abort_distributed(); });
    actors::append_request fences;
    shared_.open_items.change(m.what.entries, fences);
    // The loss may have removed an aggregate to which a row of this shard refers, or may have brought back a unique value.
    const bool checks_again = m.what.is_first && !storage::constrained_contexts(shared_.system, place_).empty();
    if (checks_again) fences.derived.meta.push_back(storage::request_constraint_checks(*shared_.store.read()));
    shared_.journal.append(std::move(fences));
    if (checks_again) send_to(shared_.directory.constraint_checker.get(), actors::constraint_checks_requested{});
    if (std::ranges::all_of(m.what.commit_decisions, std::bind_front(&shard_recovery::apply_decision, this)))
      shared_.journal.after_durable(this, inquiry_is_answerable{m});
  }

  void send_piece(const actors::incoming<recovery_inquiry>& inquiry) const try {
    const lost_record_search search{shared_.system, shared_.types, place_, inquiry.from, inquiry.what, shared_.time.wall()};
    inquiry.respond(search.next_piece(*shared_.store.read()));
  } catch (const std::exception& e) {
    telemetry::log(telemetry::level::error,
                   "cannot read the journal to answer a recovering shard; that shard cannot finish its recovery until this read succeeds",
                   {{"error", e.what()}});
  }

  const actors::recovery_dependencies shared_;
  const shard_position place_ = shared_.settings.place;
  actors::shard_requests<shard_greeting> greetings_{&shared_.network, address()};
  actors::shard_requests<recovery_inquiry> inquiries_{&shared_.network, address()};
  std::optional<storage::pending_recovery> pending_;
  std::map<shard_id, greeting_reply> replies_;
  std::map<shard_id, partner_exchange> exchanges_;
  std::optional<actors::lost_batches> redelivery_;  // the messages that were delivered again, kept until they are recorded
  std::uint64_t redeliveries_ = 0;
  // The transactions whose commit decisions forward_to_partners() has already handled. This shard has lost their coordinator records.
  std::set<storage::transaction_id> forwarded_;
  // The decisions for this shard's own intents.
  std::vector<recovered_commit_decision> commit_decisions_;
};

class protocol final : public actors::recovery_port {
 public:
  caf::actor spawn(actors::base_actor& parent, const actors::recovery_dependencies& shared) const override {
    return parent.spawn<shard_recovery, caf::monitored>(shared);
  }
  void route_messages(actors::request_endpoint& network, actors::handle_slot& receiver) const override {
    actors::pass_to<shard_greeting>(receiver, network);
    actors::pass_to<recovery_inquiry>(receiver, network);
  }
};

}  // namespace

const actors::recovery_port& shard_recovery_protocol() noexcept {
  static const protocol only;
  return only;
}

}  // namespace crema::recovery
