// Fills LMDB's pages when a transaction inserts many ascending keys between two old keys, as a collection does that grows in the middle of
// its table.
//
// LMDB leaves a page full if the key that splits it is the page's last key. Otherwise it splits the page into halves, and the left half
// never gets another key. So one old entry that follows the new keys in their page doubles the size of all of them
// (findings/lmdb-half-fills-pages-behind-a-prefix.sh). This class takes those entries, the tail, out of the table, and puts them back
// before anything can miss them. It belongs to one write transaction.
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
  /// Call it after a put, unless the table has an open cursor. `writer` is a cursor of that table, and must stay open until put_back().
  void take_out(environment& env, MDB_cursor* writer);
  /// Call it before any other access to a table, and before the commit. Throws storage_error.
  void put_back();

 private:
  std::vector<std::string> committed_keys(environment& env) const;

  // The latest puts, as far as their keys ascend in one table.
  table table_ = table::journal;
  std::string first_key_, last_key_;
  std::size_t bytes_ = 0;

  MDB_cursor* writer_ = nullptr;
  std::vector<std::pair<std::string, std::string>> taken_;  // in key order; each value with its check
};

}  // namespace crema::storage
