#include "recovery/protocol/lost_record_search.hpp"

#include <algorithm>
#include <optional>

#include "core/base/text/program_name.hpp"
#include "storage/journal/journal_follower.hpp"
#include "storage/journal/stored_journal.hpp"

namespace crema::recovery {

namespace {

storage::journal_record read_existing_record(const storage::snapshot& data, std::uint64_t sequence, const type_catalog& types) {
  const auto r = storage::read_record(data, sequence, types);
  if (!r)
    throw storage::storage_error(storage::storage_errc::corrupt, "record " + std::to_string(sequence) +
                                                                     with_program_name(" is missing from the journal; run: crema verify"));
  return std::move(*r);
}

class piece_builder {
 public:
  piece_builder(const lost_record_search& search, const storage::snapshot& data) : search_(search), data_(data) {}

  // Adds to the response what the recovering shard must know about this record: a commit decision, a dependency on a lost record, or the
  // messages that the record marks as delivered to that shard.
  //
  // The search can start at the first sequence number that the recovering shard has lost, because a record always has a higher sequence
  // than the records on which it depends. This also covers delivered messages: the sender's record that marks a message as delivered has a
  // higher sequence than the receiver's record of the message's arrival.
  void add(const storage::journal_record& r) {
    // An intent is only provisional. If its transaction committed, the journal has the committed step as well.
    if (r.intent) return;
    auto loss = storage::find_loss(r, [this](const storage::record_ref& other) { return is_lost(other); });
    if (r.commit_decision && search_.inquiry.pending.contains(*r.commit_decision)) add_commit_decision_for_intents(r, loss);
    if (loss && loss->part == storage::lost_part::coordinator) add_commit_decision_of_lost_coordinator(r);

    // A transaction may have several consecutive records in this shard, but only the first of them lists the participants. So if the first
    // record depends on a lost record, that loss is remembered in `broken_` and applied to the transaction's following records.
    const auto coordinator = r.coordinator.value_or(storage::record_ref{search_.here.shard, r.sequence});
    if (loss && loss->part >= storage::lost_part::step) broken_ = {coordinator, *loss};
    if (broken_ && broken_->first == coordinator) loss = broken_->second;
    if (loss) add_entries(r, *loss);
    if (r.messages.empty()) add_delivered_messages(r);
  }

  void add_stored_entries() {
    const auto entries = storage::read_open_item_entries(data_, search_.inquiry.entries_after, records_per_recovery_piece);
    piece.entries_after = entries.empty() ? search_.inquiry.entries_after : entries.back().first;
    piece.has_more = piece.has_more || entries.size() == records_per_recovery_piece;
    for (const auto& entry : entries)
      if (const auto item = storage::loss_item::decode(entry.second);
          item.breaks_transaction() && item.fences_in({search_.recovering, search_.here.shards}, search_.system))
        piece.stored_entries.push_back(entry);
  }

  recovery_piece piece;

 private:
  bool is_lost(const storage::record_ref& r) const { return r.shard == search_.recovering && r.sequence >= search_.inquiry.fork; }

  bool is_lost_elsewhere(const storage::record_ref& r) const {
    const auto ranges = search_.inquiry.lost_elsewhere.find(r.shard);
    return ranges != search_.inquiry.lost_elsewhere.end() &&
           std::ranges::any_of(ranges->second, [&](const storage::sequence_range& lost) { return lost.contains(r.sequence); });
  }

  // Adds the outcome of a transaction for which the recovering shard still has intents (provisional changes). The intents are committed
  // only if no step of the transaction is lost. Committing only some steps would create a state that never existed, such as a credit
  // without its debit.
  void add_commit_decision_for_intents(const storage::journal_record& coordinator, std::optional<storage::loss>& loss) {
    const auto lost =
        std::ranges::find_if(coordinator.participant_steps, [this](const auto& p) { return is_lost(p) || is_lost_elsewhere(p); });
    const bool is_whole = lost == coordinator.participant_steps.end();
    if (!is_whole) loss = {lost->shard, storage::lost_part::step};
    piece.commit_decisions.push_back({*coordinator.commit_decision, is_whole ? coordinator.sequence : 0, coordinator.participants});
  }

  // Adds the commit decision of a transaction whose coordinator's record is lost. `step` is a participant's committed record, which proves
  // that the transaction committed. The transaction's id is read from the intent (the provisional record) that `step` has committed.
  void add_commit_decision_of_lost_coordinator(const storage::journal_record& step) {
    if (step.participants.empty()) return;
    const auto pending = read_existing_record(data_, step.consumed.at(0).id.sequence, search_.types);
    if (pending.intent && pending.intent->transaction)
      piece.commit_decisions.push_back({*pending.intent->transaction, step.coordinator->sequence, step.participants});
  }

  // Adds open-item entries, which tell the operator that this record depends on lost data. If the record stores messages that arrived from
  // another shard, a message gets an entry only if the record that sent the message is lost.
  void add_entries(storage::journal_record r, storage::loss loss) {
    if (r.arrived_from) std::erase_if(r.messages, [&](const auto& m) { return !is_lost({*r.arrived_from, m.first_id.sequence}); });
    std::ranges::move(storage::open_item_entries(r, search_.here, loss, search_.system), std::back_inserter(piece.new_entries));
  }

  void add_delivered_messages(const storage::journal_record& r) {
    const bool is_old = std::chrono::milliseconds(search_.now.ms - r.at.ms) > repeated_notification_age_max;
    for (const auto& ref : r.consumed)
      if (storage::destination_shard(ref.where) == search_.recovering)
        if (const auto sent = read_sent_message(data_, ref, search_.types); !is_old || sent.payload.as<notification>() == nullptr)
          storage::encode_message(
              sent, piece.messages.emplace_back(lost_message{search_.types.contexts[ref.where.context], ref.id.sequence}).encoded,
              search_.types);
  }

  const lost_record_search& search_;
  const storage::snapshot& data_;
  // Describes the most recently seen transaction that has lost a record: the reference to its coordinator's record, and which part of the
  // transaction is lost.
  std::optional<std::pair<storage::record_ref, storage::loss>> broken_;
};

}  // namespace

recovery_piece lost_record_search::next_piece(const storage::snapshot& data) const {
  piece_builder builder(*this, data);
  storage::journal_follower log(types, inquiry.position);
  auto left = records_per_recovery_piece;
  builder.piece.has_more = !log.scan(data, [&](const storage::raw_record& raw) {
    const auto r = storage::decode_body(raw.sequence, raw.partition, raw.body, types);
    const bool continues_transaction = r.coordinator && r.participants.empty();
    if (left == 0 && !continues_transaction) return false;
    left -= std::min(left, 1 + r.consumed.size() + (r.arrived_from ? r.messages.size() : 0));
    builder.add(r);
    return true;
  });
  builder.piece.position = log.position();
  std::ranges::stable_sort(builder.piece.messages, {}, &lost_message::sequence);
  builder.add_stored_entries();
  return std::move(builder.piece);
}

storage::stored_message read_sent_message(const storage::snapshot& data, const storage::outbox_ref& ref, const type_catalog& types) {
  return read_existing_record(data, ref.id.sequence, types).messages.at(ref.id.index - 1);
}

}  // namespace crema::recovery
