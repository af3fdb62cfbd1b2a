// Keeps the SQL views that users read. They are in the schema that has the system's name, and combine the tables of the shards' copies.
//
// A shard publishes only the collections of its own microservice, so microservices may share a database or have one each.
#pragma once

#include <span>
#include <string>
#include <vector>

#include <crema/declaration.hpp>
#include "modules/postgresql/connection.hpp"
#include "modules/postgresql/table_layout.hpp"

namespace crema::postgresql {

class publisher {
 public:
  /// The SQL comment on each schema that Crema has created. Only schemas with this comment are ever dropped, because a user's schema may
  /// have a similar name.
  static constexpr auto mark = "made by crema, and replaced by it";

  /// `own` are the collections of the microservice that has the shard `in`, and `peers` are the shards of that microservice.
  publisher(connection& server, const system_declaration& system, std::span<const table_layout> own, shard_position in, shard_range peers)
      : server_(server), system_(system), own_(own), in_(in), peers_(peers) {}

  /// The table that lists the copies and their progress.
  const std::string& copies() const noexcept { return copies_; }
  /// Creates the system's schema and the table `copies`, unless they exist. Call it in a transaction.
  void prepare();
  /// Records that the copy in `schema` has caught up. If the other shards of the microservice have too, points the SQL views at their
  /// tables, and drops the replaced schemas. Call it in a transaction.
  void publish(const std::string& schema);

 private:
  std::string require_complete(const std::string& name, const std::string& is_incomplete) const;
  std::vector<std::string> columns_of(const std::string& view);
  void publish_table(const table_layout& layout, const sql_table& table, const std::vector<std::string>& schemas);
  void publish_events();
  void drop_replaced_schemas();
  void replace_view(const std::string& name, const std::string& query);

  connection& server_;
  const system_declaration& system_;
  const std::span<const table_layout> own_;
  const shard_position in_;
  const shard_range peers_;
  const std::string home_ = sql_name(system_.name), copies_ = home_ + ".copies", shards_ = std::to_string(in_.shards);
};

}  // namespace crema::postgresql
