#include "storage/maintenance/journal_tail.hpp"

#include <fstream>
#include <iterator>
#include <utility>

#include "storage/kv/directory/durable_file.hpp"

namespace crema::storage {

namespace {

using block_map = journal_tail::block_map;

// All keys of the tail are greater than those of the copy.
class extended_cursor final : public cursor {
 public:
  extended_cursor(std::unique_ptr<cursor> copy, const block_map& tail) : copy_(std::move(copy)), tail_(tail) {}

  bool seek(std::string_view key) override {
    at_.reset();
    return copy_->seek(key) || move_to(tail_.lower_bound(key));
  }
  bool next() override {
    if (!at_) return copy_->next() || move_to(tail_.begin());
    return *at_ != tail_.end() && move_to(std::next(*at_));
  }
  bool prev() override {
    if (at_ && *at_ != tail_.begin()) return move_to(std::prev(*at_));
    at_.reset();
    return copy_->prev();
  }
  std::string_view key() const override { return at_ ? (*at_)->first : copy_->key(); }
  std::string_view value() const override { return at_ ? (*at_)->second : copy_->value(); }

 private:
  bool move_to(block_map::const_iterator block) {
    at_ = block;
    return block != tail_.end();
  }

  const std::unique_ptr<cursor> copy_;
  const block_map& tail_;
  std::optional<block_map::const_iterator> at_;  // set: copy_ is at its end
};

struct tail_entries {
  block_map blocks;
  std::string next_sequence, chain;  // as in table::meta
};

class extended_snapshot final : public snapshot {
 public:
  extended_snapshot(std::unique_ptr<snapshot> copy, const tail_entries& tail) : copy_(std::move(copy)), tail_(tail) {}

  std::optional<std::string_view> get(table t, std::string_view key) const override {
    if (t == table::meta && key == next_sequence_key()) return tail_.next_sequence;
    if (t == table::meta && key == chain_key()) return tail_.chain;
    if (t == table::journal)
      if (const auto found = tail_.blocks.find(key); found != tail_.blocks.end()) return found->second;
    return copy_->get(t, key);
  }
  std::unique_ptr<cursor> open(table t) const override {
    if (t != table::journal) return copy_->open(t);
    return std::make_unique<extended_cursor>(copy_->open(t), tail_.blocks);
  }
  std::uint64_t count(table t) const override { return copy_->count(t) + (t == table::journal ? tail_.blocks.size() : 0); }

 private:
  const std::unique_ptr<snapshot> copy_;
  const tail_entries& tail_;
};

class extended_store final : public wrapping_store {
 public:
  extended_store(std::unique_ptr<store> copy, tail_entries tail) : wrapping_store(std::move(copy)), tail_(std::move(tail)) {}

  std::unique_ptr<snapshot> read() const override { return std::make_unique<extended_snapshot>(below_->read(), tail_); }

 private:
  const tail_entries tail_;
};

}  // namespace

// False: a record is damaged, or does not follow the one before it.
template <class Reader>
bool journal_tail::append_from(Reader records) {
  block_builder block;
  const auto close_block = [&] {
    const auto key = journal_key(block.first());
    blocks_.emplace(key, block.finish());
  };
  for (auto r = records.next(); r && r->sequence < end_; r = records.next()) {
    if (r->sequence <= last_.sequence) continue;
    if (!r->intact() || r->previous_checksum != last_.checksum) return false;
    last_ = {r->sequence, r->checksum};
    block.add(*r);
    if (block.full()) close_block();
  }
  if (!block.empty()) close_block();
  return true;
}

journal_tail::journal_tail(const snapshot& live, chain_end after, std::uint64_t end) : journal_tail(after, end) {
  if (next_sequence(live) < end)
    throw storage_error(storage_errc::outdated, "A shard has not caught up with the others, and may have no leader; try again.");
  if (!append_from(journal_reader(live, after.sequence)))
    throw storage_error(storage_errc::corrupt, "A shard's journal is damaged after record " + std::to_string(last_.sequence) +
                                                   "; make the backup at another node.");
}

// FROZEN.
void journal_tail::write(const std::filesystem::path& shard) const {
  std::string content, file;
  wire::put_fixed64(content, end_);
  wire::put_fixed64(content, last_.checksum);
  for (const auto& [key, block] : blocks_) {
    wire::put_varint(content, tail_number(key));
    wire::put_bytes(content, block);
  }
  wire::put_fixed64(file, checksum(content, 0));
  replace_file(shard / tail_file_name, file.append(content));
}

std::optional<journal_tail> journal_tail::read(const std::filesystem::path& shard, const snapshot& copy) {
  if (!std::filesystem::exists(shard / tail_file_name)) return std::nullopt;
  std::string bytes(std::filesystem::file_size(shard / tail_file_name), '\0');
  if (!std::ifstream(shard / tail_file_name, std::ios::binary).read(bytes.data(), static_cast<std::streamsize>(bytes.size())))
    throw_bad_tail(shard, "cannot be read");
  if (bytes.size() < 3 * sizeof(std::uint64_t)) throw_bad_tail(shard, "is damaged");
  wire::reader in(bytes);
  const auto sum = in.fixed64();
  if (sum != checksum(in.rest(), 0)) throw_bad_tail(shard, "is damaged");
  const auto end = in.fixed64(), last_checksum = in.fixed64();
  journal_tail tail(read_chain_end(copy), end);
  tail.file_checksum_ = sum;
  bool follows = true;
  while (follows && !in.done()) {
    const auto first = in.varint();
    follows = tail.append_from(block_reader(first, in.bytes()));
  }
  if (!follows || tail.last_.checksum != last_checksum) throw_bad_tail(shard, "is from another backup");
  return tail;
}

std::unique_ptr<store> journal_tail::appended_to(std::unique_ptr<store> copy) && {
  tail_entries tail{std::move(blocks_), number_key(end_), {}};
  wire::put_fixed64(tail.chain, last_.sequence);
  wire::put_fixed64(tail.chain, last_.checksum);
  return std::make_unique<extended_store>(std::move(copy), std::move(tail));
}

void throw_bad_tail(const std::filesystem::path& shard, const std::string& what) {
  throw_format_error((shard / tail_file_name).string() + " " + what + "; copy all of the backup again, or use another backup");
}

}  // namespace crema::storage
