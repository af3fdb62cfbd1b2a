#include "recovery/protocol/shard_recovery.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "actors/messaging/arrivals.hpp"
#include "actors/network/shard_requests.hpp"
#include "core/base/process/assertion.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/declaration/microservices.hpp"
#include "recovery/protocol/recovery_message.hpp"
#include "recovery/tables/lost_records.hpp"
#include "recovery/tables/open_items.hpp"

namespace crema::actors {

namespace {

constexpr std::size_t records_per_recovery_piece = 2000;
// Margins for what clients have seen, and no partner.
constexpr std::uint64_t sequences_skipped = 10'000'000, numbers_skipped = 1000;

struct recovery_is_on_disk {};
struct inquiry_is_answerable {
  incoming<recovery_inquiry> inquiry;
};
struct piece_is_recorded {
  shard_id from = 0;
  std::uint64_t position = 0, next = 0;
};

class shard_recovery : public base_actor {
 public:
  shard_recovery(caf::actor_config& cfg, const shard_recovery_dependencies& shared) : base_actor(cfg), shared_(shared) {}

  caf::behavior make_behavior() override {
    shared_.partners.is_recovering() ? void(shared_.journal.after_durable(this, recovery_is_on_disk{})) : greet_all({});
    return handle(
        [this](const incoming<shard_greeting>& m) {
          m.respond({shared_.partners.known_of(m.from), shared_.journal.next_sequence()});
        },
        [this](response_to<shard_greeting>& reply) {
          if (greetings_.accept(reply)) take_reply(reply.from, std::move(reply.what));
        },
        [this](greet_partner m) {
          if (!pending_ || !greetings_.is_open(m.which)) greetings_.send(m.which, {});
        },
        [this](recovery_is_on_disk) { continue_recovery(); },
        [this](const incoming<recovery_inquiry>& m) { shared_.journal.after_durable(this, inquiry_is_answerable{m}); },
        [this](const inquiry_is_answerable& m) { send_piece(m.inquiry); },
        [this](response_to<recovery_inquiry>& piece) {
          if (inquiries_.accept(piece)) take_piece(piece.from, std::move(piece.what));
        },
        [this](const piece_is_recorded& m) { advance(m); });
  }

  void on_exit() override {
    greetings_.cancel_all();
    inquiries_.cancel_all();
  }

  const char* name() const override { return "crema.shard_recovery"; }

 private:
  void greet_all(std::string_view purpose) {
    for (shard_id to = 0; to < place_.shards; ++to)
      if (to != place_.shard) greetings_.send(to, {}, purpose);
  }

  // As the recovering shard

  void continue_recovery() {
    const auto now = shared_.store.read();
    pending_ = storage::pending_recovery::read(*now);
    if (!pending_) return;
    if (pending_->forks.empty()) return greet_all(partner_shards::recovery_purpose);
    const auto open = storage::read_open_records(*now, shared_.types);
    for (shard_id partner = 0; partner < place_.shards; ++partner) {
      if (partner == place_.shard) continue;
      auto& position = positions_[partner] = pending_->forks.at(partner);
      for (const auto& r : open)  // a root follows the intents of its chain
        if (r->intent && r->intent->chain && r->intent->chain->shard == partner) position = std::min(position, r->sequence);
      inquiries_.send(partner, inquiry_for(partner), partner_shards::recovery_purpose);
    }
  }

  void take_reply(shard_id from, greeting_reply reply) {
    if (!pending_ || !pending_->forks.empty()) return;
    replies_.insert_or_assign(from, std::move(reply));
    if (replies_.size() + 1 == place_.shards) resume_journal();
  }

  // A reverted shard may have written records before it was noticed. Then a partner knows other ones under the same sequences.
  void resume_journal() {
    assert_that(shared_.partners.is_recovering() && pending_->forks.empty(), "a journal resumes once, and before its shard serves");
    const auto own = shared_.partners.own();
    auto& forks = pending_->forks = std::vector(place_.shards, pending_->first_lost);
    std::uint64_t end = shared_.journal.next_sequence(), highest = shared_.partners.highest_number();
    for (const auto& [partner, reply] : replies_) {
      if (!own.contains(reply.known.last())) forks[partner] = std::min(forks[partner], own.common_end(reply.known).value_or(end));
      end = std::max({end, reply.next_sequence, reply.known.last().end});
      highest = std::max(highest, reply.known.highest_number);
    }
    const auto resumes_at = end + sequences_skipped;

    std::vector<append_request> all;
    all.push_back({.record = shared_.records.new_record({}), .not_before = resumes_at});
    for (const auto& c : shared_.system.contexts) {
      const auto is_here = [&](const context_declaration& of) { return of.microservice.shards(place_.shards).contains(place_.shard); };
      if (std::ranges::count(shared_.partners.numbering_contexts(), c.index) > 0 &&
          (is_here(c) || (c.parent && is_here(shared_.system.contexts[c.parent->context])))) {
        const auto last = highest + numbers_skipped * shards_per_microservice(shared_.system, place_.shards);
        all.push_back({.record = shared_.records.new_record({})});
        all.back().record->correlation = {c.index, shared_.contexts[c.index].note_allocated(last), {}};
      }
      for (const auto& [partner, reply] : replies_)
        if (auto again = renumbered(storage::lane_to_shard(c.index, partner), forks[partner])) all.push_back({.record = std::move(again)});
    }
    all.back().derived.meta.emplace_back(storage::pending_recovery::key, pending_->encode());
    all.back().derived.before_commit = [first = std::ranges::min(forks), resumes_at](storage::transaction& tx) {
      storage::put_lost_records(tx, first, resumes_at);
    };
    std::vector<append_request*> together;
    together.reserve(all.size());
    for (auto& request : all) together.push_back(&request);
    if (!shared_.journal.append_all(together)) return quit();
    assert_that(shared_.journal.next_sequence() > resumes_at, "a resumed journal uses no sequence that a partner or a client has seen");
    for (const auto& request : all) shared_.dispatcher.dispatch_all(*request.record);
    shared_.journal.after_durable(this, recovery_is_on_disk{});
  }

  // The partner would take messages with these ids for duplicates of lost ones. Null: there are none.
  std::shared_ptr<storage::journal_record> renumbered(storage::lane where, std::uint64_t fork) const {
    const auto r = shared_.records.new_record({where.context, 0, {}});
    const auto prefix = storage::lane_prefix(where, shared_.types);
    const auto now = shared_.store.read();
    const auto at = storage::open_lane(*now, prefix);
    for (bool there = at->seek(storage::outbox_key({where, {fork, 0}}, shared_.types)); there && at->key().starts_with(prefix);
         there = at->next()) {
      const auto& ref = r->consumed.emplace_back(storage::parse_outbox_key(at->key(), shared_.types));
      r->messages.push_back(sent_message(*now, ref));
    }
    return r->messages.empty() ? nullptr : r;
  }

  storage::stored_message sent_message(const storage::snapshot& now, const storage::outbox_ref& ref) const {
    const auto sender = storage::read_record(now, ref.id.sequence, shared_.types);
    if (!sender) throw storage::storage_error(storage::storage_errc::corrupt, "record " + std::to_string(ref.id.sequence) + " is missing");
    return sender->messages.at(ref.id.index - 1);
  }

  recovery_inquiry inquiry_for(shard_id to) const { return {pending_->forks.at(to), positions_.at(to)}; }

  bool awaits(shard_id from, std::uint64_t position) const { return positions_.contains(from) && positions_.at(from) == position; }

  // Some parts of a piece can be refused for now. So the same piece is polled, until advance() finds it recorded.
  void take_piece(shard_id from, recovery_piece piece) {
    inquiries_.poll(from, inquiry_for(from), partner_shards::recovery_purpose);
    for (const auto& [chain, root] : piece.verdicts)
      if (!shared_.transactions.carry_out(chain, storage::record_ref{from, root})) return;
    const auto one_part_done = [left = std::make_shared<std::atomic<std::size_t>>(piece.messages.size() + 1),
                                self = caf::actor_cast<caf::actor>(this),
                                done = piece_is_recorded{from, positions_.at(from), piece.next}](auto&&...) {
      if (--*left == 0) send_to(self, done);
    };
    for (auto& [context, messages] : piece.messages)
      send_to(shared_.directory.arrivals.get(), incoming_batch{from, {context, std::move(messages)}, one_part_done, true});
    append_request items{.on_durable = {one_part_done}};
    for (auto& item : piece.open_items) items.derived.meta.push_back(std::move(item));
    shared_.journal.append(std::move(items));
  }

  void advance(const piece_is_recorded& m) {
    if (!awaits(m.from, m.position)) return;
    if (m.next != 0) {
      positions_[m.from] = m.next;
      return inquiries_.send(m.from, inquiry_for(m.from), partner_shards::recovery_purpose);
    }
    positions_.erase(m.from);
    inquiries_.cancel(m.from);
    if (!positions_.empty()) return;
    assert_that(pending_ && !pending_->forks.empty(), "a recovery ends only after its journal has resumed");
    pending_.reset();
    append_request done{.on_durable = {[shared = shared_, resumed_at = storage::end_of_lost_records(*shared_.store.read())] {
                          shared.transactions.begin_epoch();
                          shared.partners.end_recovery(resumed_at);
                          telemetry::log(telemetry::level::info, "the shard is recovered",
                                         {{"shard", describe_shard(shared.system, shared.settings.place)}});
                          shared.on_recovered();
                        }}};
    done.derived.meta.emplace_back(storage::pending_recovery::key, "");
    shared_.journal.append(std::move(done));
  }

  // As its partner

  // Without an answer, the recovering shard reports that it waits for this one.
  void send_piece(const incoming<recovery_inquiry>& inquiry) const try {
    recovery_piece piece;
    const auto now = shared_.store.read();
    storage::journal_follower log(shared_.types, inquiry.what.position);
    auto left = records_per_recovery_piece;
    const bool has_ended = log.scan(*now, [&](const storage::raw_record& raw) {
      if (left == 0) return false;
      const auto r = storage::decode_body(raw.sequence, raw.partition, raw.body, shared_.types);
      left -= std::min(left, 1 + r.consumed.size());
      add_to_piece(piece, *now, r, {inquiry.from, inquiry.what.fork});
      return true;
    });
    piece.next = has_ended ? 0 : log.position();
    inquiry.respond(std::move(piece));
  } catch (const std::exception& e) {
    telemetry::log(telemetry::level::error, "cannot read the journal for a recovering shard", {{"error", e.what()}});
  }

  // A record follows those that it depends on. A relay's record, which has no messages, follows the arrival of those that it consumes.
  void add_to_piece(recovery_piece& piece, const storage::snapshot& now, const storage::journal_record& r, storage::record_ref fork) const {
    const auto is_kept = [&](const storage::record_ref& other) { return other.shard == fork.shard && other < fork; };
    const auto is_lost = [&](const storage::record_ref& other) { return other.shard == fork.shard && other >= fork; };
    if (r.verdict && std::ranges::any_of(r.partners, is_kept)) piece.verdicts.emplace_back(*r.verdict, r.sequence);
    if (!r.intent && std::ranges::any_of(storage::dependencies_of(r), is_lost))
      std::ranges::move(storage::open_item_entries(r, place_.shard, fork.shard, shared_.system), std::back_inserter(piece.open_items));
    const bool is_old = milliseconds(shared_.time.wall().ms - r.at.ms) > repeated_notification_age_max;
    for (const auto& ref : r.consumed)
      if (r.messages.empty() && storage::destination_shard(ref.where) == fork.shard)
        if (const auto sent = sent_message(now, ref); !is_old || sent.payload.as<notification>() == nullptr)
          storage::encode_message(sent, piece.messages[shared_.types.contexts[ref.where.context]], shared_.types);
  }

  const shard_recovery_dependencies shared_;
  const shard_position place_ = shared_.settings.place;
  shard_requests<shard_greeting> greetings_{&shared_.network, address()};
  shard_requests<recovery_inquiry> inquiries_{&shared_.network, address()};
  std::optional<storage::pending_recovery> pending_;
  std::map<shard_id, greeting_reply> replies_;   // in the first step
  std::map<shard_id, std::uint64_t> positions_;  // in the second step: in the journals that have more
};

}  // namespace

caf::actor spawn_shard_recovery(base_actor& parent, const shard_recovery_dependencies& shared) {
  return parent.spawn<shard_recovery, caf::monitored>(shared);
}

}  // namespace crema::actors
