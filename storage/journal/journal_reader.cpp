#include "storage/journal/journal_reader.hpp"

#include "storage/tables/layout.hpp"

namespace crema::storage {

namespace {

// To the block that holds the offset, or the next one; offsets inside a block have no key of their own.
bool seek_block(cursor& at, std::uint64_t offset) {
  const auto key = journal_key(offset);
  if (at.seek(key) && at.key() == key) return true;
  return at.prev() || at.seek(key);
}

std::uint64_t first_of_block(const cursor& at) { return tail_number(at.key()); }

}  // namespace

journal_reader::journal_reader(const snapshot& s, std::uint64_t from) : at_(s.open(table::journal)), there_(seek_block(*at_, from)) {
  if (!there_ || first_of_block(*at_) >= from) return;
  block_.emplace(first_of_block(*at_), at_->value()).seek(from);
}

std::optional<raw_record> journal_reader::next() try {
  while (there_) {
    if (!block_) block_.emplace(first_of_block(*at_), at_->value());
    if (auto r = block_->next()) return r;
    to_next_block();
  }
  return std::nullopt;
} catch (...) {
  to_next_block();
  throw;
}

void journal_reader::to_next_block() {
  block_.reset();
  there_ = false;  // also where the cursor throws: whoever passes over what cannot be read comes to an end
  there_ = at_->next();
}

std::uint64_t next_sequence(const snapshot& s) { return read_number(s, table::meta, next_sequence_key()).value_or(1); }

std::shared_ptr<journal_record> read_record(const snapshot& s, std::uint64_t sequence, const type_catalog& types) {
  journal_reader at(s, sequence);
  const auto r = at.next();
  if (!r || r->sequence != sequence) return nullptr;
  return std::make_shared<journal_record>(decode_body(sequence, r->partition, r->body, types));
}

}  // namespace crema::storage
