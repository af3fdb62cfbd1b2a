#include "actors/dispatch/inbox.hpp"

#include "core/encoding/codec.hpp"
#include "storage/layout/layout.hpp"

namespace crema::actors {

storage::stored_message decode_waiting(std::string_view stored, const type_catalog& types) {
  wire::reader in(stored);
  if (in.byte() != 0) throw decode_error("expected a message in the outbox, but found a transaction's intent or commit decision");
  return storage::decode_message(in, types);
}

std::vector<storage::stored_message> inbox::read(const storage::snapshot& s, const type_catalog& types, std::size_t limit) {
  std::vector<storage::stored_message> found;
  const auto prefix = storage::queue_prefix(where_, types);
  const auto at = storage::open_queue(s, prefix);
  bool there = at->seek(read_up_to_.empty() ? prefix : read_up_to_ + '\0');
  for (; there && found.size() < limit && at->key().starts_with(prefix); there = at->next()) {
    const auto ref = storage::parse_outbox_key(at->key(), types);
    if (ref.id.sequence > barrier_) break;
    read_up_to_ = at->key();
    found.push_back(decode_waiting(at->value(), types));
    found.back().ref = ref;
  }
  if (found.empty()) {
    phase_ = overflowed_ ? phase::needs_barrier : phase::live;
    overflowed_ = false;
  }
  return found;
}

}  // namespace crema::actors
