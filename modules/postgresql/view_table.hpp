#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include <crema/declaration.hpp>
#include "modules/postgresql/connection.hpp"
#include "modules/postgresql/table_layout.hpp"

namespace crema::postgresql {

/// Converts between bytes and the hex format of the type bytea.
std::string bytea_text(std::string_view bytes);
std::string bytea_bytes(std::string_view hex);

/// Reads and writes the tables of one collection. This object is their only writer, and caches recently used rows, so most changes need no
/// query. It runs on the thread of its connection. Its methods throw copy_failed.
class view_table final : public row_store {
 public:
  /// `schema` is already quoted. `last_id` is the highest id that next_id() has ever returned. write() clears a cache that has more than
  /// `cached_bytes_max`.
  view_table(connection& server, const table_layout& layout, std::string schema, shard_position in, std::uint64_t last_id,
             std::size_t cached_bytes_max);

  value get(std::uint64_t id) override { return find(id).row; }
  void put(std::uint64_t id, value row) override;
  void erase(std::uint64_t id) override { put(id, {}); }
  std::uint64_t next_id() override { return last_id_ = view_.next_row_id(last_id_, in_); }
  reference_row last(std::string_view name, const std::vector<scalar>& arguments) override;
  std::uint64_t last_id() const noexcept { return last_id_; }

  /// Writes the changed rows to PostgreSQL, within the open transaction.
  void write();

 private:
  struct entry {
    value row;
    bool is_changed = false;
  };

  void write_to(const sql_table& table, const std::string& replaced);
  void set_row(entry& e, value row);
  std::unordered_map<std::string, std::uint64_t>::iterator set_last_id(std::string key, std::uint64_t id);
  entry& find(std::uint64_t id);
  std::uint64_t last_stored(const finder_declaration& finder, const std::vector<scalar>& arguments);

  connection& server_;
  const table_layout& layout_;
  const view_declaration& view_;
  const std::string schema_, table_;
  const std::size_t cached_bytes_max_;         // limits rows_, and also last_ids_
  std::size_t row_bytes_ = 0, key_bytes_ = 0;  // of the rows in rows_, and of the keys in last_ids_
  const shard_position in_;
  std::uint64_t last_id_;
  // `highest_` is the highest row id, including the rows that have not been written yet. `highest_stored_` is the highest row id in
  // PostgreSQL. A row with an id above `highest_stored_` cannot be in PostgreSQL, so it need not be queried.
  std::uint64_t highest_ = 0, highest_stored_ = 0;
  std::unordered_map<std::uint64_t, entry> rows_;
  std::vector<std::uint64_t> changed_;  // the ids of the rows that have changed since the last write()

  // Caches the results of last(), by finder and arguments. The value is a row's id, or 0 if no row matches. put() keeps the cache up to
  // date.
  std::unordered_map<std::string, std::uint64_t> last_ids_;
  std::set<const finder_declaration*> used_finders_;  // the finders (declared queries) that last() has been called with
  // True while last_ids_ is complete because the table started empty. A cache miss then needs no query.
  bool has_all_last_ids_;
  bool old_rows_changed_ = false;  // whether a searched field of an existing row has changed since the last write()
};

}  // namespace crema::postgresql
