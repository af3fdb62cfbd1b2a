#include "recovery/protocol/recovery_message.hpp"

namespace crema::recovery {

namespace {

template <class Items, class Put>
void put_list(wire::writer& out, const Items& items, Put put) {
  out.varint(items.size());
  for (const auto& item : items) put(out, item);
}

template <class Items, class Read>
void read_list(wire::reader& in, Items& into, Read read) {
  for (auto left = in.varint(); left > 0; --left) into.insert(into.end(), read(in));
}

void put_sequence_range(wire::writer& out, const storage::sequence_range& range) {
  out.varint(range.first);
  out.varint(range.end);
}
storage::sequence_range read_sequence_range(wire::reader& in) { return {in.varint(), in.varint()}; }

void put_meta_entry(wire::writer& out, const storage::meta_entry& entry) {
  out.bytes(entry.first);
  out.bytes(entry.second);
}
storage::meta_entry read_meta_entry(wire::reader& in) { return {std::string(in.bytes()), std::string(in.bytes())}; }

void put_recovered_commit_decision(wire::writer& out, const recovered_commit_decision& v) {
  storage::put_transaction_id(out, v.transaction);
  out.varint(v.coordinator);
  storage::put_participants(out, v.participants);
}
recovered_commit_decision read_recovered_commit_decision(wire::reader& in) {
  return {storage::read_transaction_id(in), in.varint(), storage::read_participants(in)};
}

}  // namespace

std::string greeting_reply::encode() const {
  std::string bytes;
  known.encode(bytes);
  wire::writer out;
  out.varint(next_sequence);
  put_list(out, lost, put_sequence_range);
  return bytes.append(out.view());
}

greeting_reply greeting_reply::decode(std::string_view bytes) {
  wire::reader in(bytes);
  greeting_reply m{storage::epoch_history::decode(in), in.varint()};
  read_list(in, m.lost, read_sequence_range);
  return m;
}

std::string recovery_inquiry::encode() const {
  wire::writer out;
  out.byte(is_first);
  out.varint(fork);
  out.varint(position);
  out.bytes(entries_after);
  put_list(out, pending, storage::put_transaction_id);
  put_list(out, entries, put_meta_entry);
  put_list(out, commit_decisions, put_recovered_commit_decision);
  for (const auto& [shard, ranges] : lost_elsewhere) {
    out.varint(shard);
    put_list(out, ranges, put_sequence_range);
  }
  return out.str();
}

recovery_inquiry recovery_inquiry::decode(std::string_view bytes) {
  wire::reader in(bytes);
  recovery_inquiry m{in.byte() != 0, in.varint(), in.varint(), std::string(in.bytes())};
  read_list(in, m.pending, storage::read_transaction_id);
  read_list(in, m.entries, read_meta_entry);
  read_list(in, m.commit_decisions, read_recovered_commit_decision);
  while (!in.done()) read_list(in, m.lost_elsewhere[static_cast<shard_id>(in.varint())], read_sequence_range);
  return m;
}

std::string recovery_piece::encode() const {
  wire::writer out;
  out.varint(position);
  out.bytes(entries_after);
  out.byte(has_more);
  put_list(out, commit_decisions, put_recovered_commit_decision);
  put_list(out, new_entries, put_meta_entry);
  put_list(out, stored_entries, put_meta_entry);
  for (const auto& m : messages) {
    out.varint(to_number(m.context));
    out.varint(m.sequence);
    out.bytes(m.encoded);
  }
  return out.str();
}

recovery_piece recovery_piece::decode(std::string_view bytes) {
  wire::reader in(bytes);
  recovery_piece m{in.varint(), std::string(in.bytes()), in.byte() != 0};
  read_list(in, m.commit_decisions, read_recovered_commit_decision);
  read_list(in, m.new_entries, read_meta_entry);
  read_list(in, m.stored_entries, read_meta_entry);
  while (!in.done()) m.messages.push_back({static_cast<stored_id>(in.varint()), in.varint(), std::string(in.bytes())});
  return m;
}

}  // namespace crema::recovery
