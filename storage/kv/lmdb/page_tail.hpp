// Keeps LMDB's pages full when a transaction inserts many ascending keys between two existing keys. That happens when a collection grows in
// the middle of its table.
//
// LMDB leaves a page full if the key that splits the page is its last key. Otherwise it splits the page in half, and with ascending keys
// the left half never gets another key. So a single old entry that follows the new keys in their page doubles the space that all of them
// need. This class temporarily removes such old entries, the "tail" of the page, and restores them before anything can read the table.
// Each write transaction has its own page_tail.
#pragma once

#include <lmdb.h>

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "storage/store.hpp"

namespace crema::storage {

class environment;

class page_tail {
 public:
  /// Call it before each put. Throws storage_error.
  void before_put(table t, std::string_view key, std::size_t value_bytes);
  /// Temporarily removes the old entries that follow the new keys in their page (the "tail"), if that saves space. Call it after a put,
  /// unless the table has an open read cursor. `writer` is the cursor that writes the table, and must stay open until restore_tail().
  void remove_tail(environment& env, MDB_cursor* writer);
  /// Puts the removed entries back. Call it before any access other than a put, and before the commit. Throws storage_error.
  void restore_tail();

 private:
  std::vector<std::string> committed_keys(environment& env) const;

  // The current run of puts with ascending keys in one table.
  table table_ = table::journal;
  std::string first_key_, last_key_;
  std::size_t bytes_ = 0;

  MDB_cursor* writer_ = nullptr;
  std::vector<std::pair<std::string, std::string>> tail_entries_;  // the removed entries in key order; each value includes its checksum
};

}  // namespace crema::storage
