#include "recovery/protocol/lost_record_search.hpp"

#include <algorithm>
#include <optional>

#include "storage/journal/journal_follower.hpp"
#include "storage/journal/stored_journal.hpp"

namespace crema::actors {

namespace {

storage::journal_record read_existing_record(const storage::snapshot& data, std::uint64_t sequence, const type_catalog& types) {
  const auto r = storage::read_record(data, sequence, types);
  if (!r) throw storage::storage_error(storage::storage_errc::corrupt, "record " + std::to_string(sequence) + " is missing");
  return std::move(*r);
}

class piece_builder {
 public:
  piece_builder(const lost_record_search& search, const storage::snapshot& data) : search_(search), data_(data) {}

  // A record follows those that it depends on. A relay's record, which has no messages, follows the arrival of those that it consumes.
  void add(const storage::journal_record& r) {
    if (r.intent) return;  // it is no fact. If its chain has committed, its step is in the journal, too
    auto loss = storage::find_loss(r, [this](const storage::record_ref& other) { return is_lost(other); });
    if (r.verdict && search_.inquiry.pending.contains(*r.verdict)) add_verdict_for_pending_steps(r, loss);
    if (loss && loss->part == storage::lost_part::root) add_verdict_of_lost_root(r);

    // Only the first record that a shard has of a transaction names its participants. The others follow it directly.
    const auto root = r.root.value_or(storage::record_ref{search_.here.shard, r.sequence});
    if (loss && loss->part >= storage::lost_part::step) broken_ = {root, *loss};
    if (broken_ && broken_->first == root) loss = broken_->second;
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

  // Recording only some steps would create what never existed, such as a credit without its debit.
  void add_verdict_for_pending_steps(const storage::journal_record& root, std::optional<storage::loss>& loss) {
    const auto lost = std::ranges::find_if(root.partners, [this](const auto& p) { return is_lost(p) || is_lost_elsewhere(p); });
    const bool is_whole = lost == root.partners.end();
    if (!is_whole) loss = {lost->shard, storage::lost_part::step};
    piece.verdicts.push_back({*root.verdict, is_whole ? root.sequence : 0, root.participants});
  }

  // The step proves that its chain has committed. It has consumed its intent, which names that chain.
  void add_verdict_of_lost_root(const storage::journal_record& step) {
    if (step.participants.empty()) return;
    const auto pending = read_existing_record(data_, step.consumed.at(0).id.sequence, search_.types);
    if (pending.intent && pending.intent->chain) piece.verdicts.push_back({*pending.intent->chain, step.root->sequence, step.participants});
  }

  // An arrival may also have messages whose senders have survived.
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
  std::optional<std::pair<storage::record_ref, storage::loss>> broken_;  // the root of the last incomplete transaction
};

}  // namespace

recovery_piece lost_record_search::next_piece(const storage::snapshot& data) const {
  piece_builder builder(*this, data);
  storage::journal_follower log(types, inquiry.position);
  auto left = records_per_recovery_piece;
  builder.piece.has_more = !log.scan(data, [&](const storage::raw_record& raw) {
    const auto r = storage::decode_body(raw.sequence, raw.partition, raw.body, types);
    const bool continues_transaction = r.root && r.participants.empty();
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

}  // namespace crema::actors
