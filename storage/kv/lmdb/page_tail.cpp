#include "storage/kv/lmdb/page_tail.hpp"

#include <cstdint>
#include <memory>

#include "storage/kv/lmdb/data_file.hpp"
#include "storage/kv/lmdb/environment.hpp"

namespace crema::storage {

void page_tail::before_put(table t, std::string_view key, std::size_t value_bytes) {
  if (!tail_entries_.empty() && (t != table_ || key >= tail_entries_.front().first)) restore_tail();
  if (bytes_ == 0 || t != table_ || key <= last_key_) {
    table_ = t;
    first_key_ = key;
    bytes_ = 0;
  }
  last_key_ = key;
  bytes_ += key.size() + value_bytes;
}

// The "tail" is the old entries that follow the new keys in their page. It is removed only after a whole page's worth of new entries has
// been put. If the tail were removed sooner, the page might become so empty that LMDB would merge it with a neighbour.
void page_tail::remove_tail(environment& env, MDB_cursor* writer) {
  if (!tail_entries_.empty() || bytes_ < env.page_bytes()) return;
  bytes_ = 0;
  writer_ = writer;
  for (auto& key : committed_keys(env)) {
    auto k = to_val(key);
    MDB_val v{};
    const int rc = mdb_cursor_get(writer, &k, &v, MDB_SET);
    if (rc == MDB_NOTFOUND) continue;  // this transaction has erased it
    check(rc, "write");
    tail_entries_.emplace_back(std::move(key), to_view(v));
    check(mdb_cursor_del(writer, 0), "write");
  }
}

void page_tail::restore_tail() {
  for (const auto& [key, value] : tail_entries_) {
    auto k = to_val(key);
    auto v = to_val(value);
    check(mdb_cursor_put(writer_, &k, &v, 0), "write");
  }
  tail_entries_.clear();
}

// Returns the old keys that follow the newly put keys in their page. Returns no keys unless all the new keys lie between two adjacent old
// keys. LMDB has no call that reveals where a page ends. But a read transaction returns pointers into the mapped file, so a key's address
// identifies its page.
std::vector<std::string> page_tail::committed_keys(environment& env) const try {
  const auto release = [&env](MDB_txn* txn) { env.release_reader(txn); };
  const std::unique_ptr<MDB_txn, decltype(release)> reader(env.acquire_reader(), release);
  MDB_cursor* opened = nullptr;
  check(mdb_cursor_open(reader.get(), env.dbi(table_), &opened), "open a cursor");
  const std::unique_ptr<MDB_cursor, decltype(&mdb_cursor_close)> at(opened, &mdb_cursor_close);

  auto k = to_val(first_key_);
  MDB_val v{};
  const auto moves = [&](MDB_cursor_op op) {
    const int rc = mdb_cursor_get(at.get(), &k, &v, op);
    if (rc != MDB_NOTFOUND) check(rc, "advance a cursor");
    return rc == 0;
  };
  const auto page = [&] { return reinterpret_cast<std::uintptr_t>(k.mv_data) / env.page_bytes(); };
  if (!moves(MDB_SET_RANGE) || to_view(k) <= last_key_) return {};
  // The new keys go to the page of the key before them, or to the first page.
  const bool has_key_before = moves(MDB_PREV);
  if (!has_key_before) moves(MDB_FIRST);
  const auto own_page = page();

  std::vector<std::string> keys;
  std::size_t bytes = 0;
  for (bool there = !has_key_before || moves(MDB_NEXT); there && page() == own_page; there = moves(MDB_NEXT)) {
    if (bytes += v.mv_size; bytes > env.page_bytes()) return {};  // large values would cost more to move than a page saves
    (void)checked_value(table_, to_view(k), to_view(v), env.name_entry());
    keys.emplace_back(to_view(k));
  }
  return keys;
} catch (const storage_error&) {
  // Skip the optimization: a damaged entry must not be moved, and neither damage nor a lack of reader slots may fail the write.
  return {};
}

}  // namespace crema::storage
