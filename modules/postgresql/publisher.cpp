#include "modules/postgresql/publisher.hpp"

#include <algorithm>
#include <map>

#include <crema/money.hpp>
#include "core/base/text/text.hpp"
#include "core/ports/view_copy.hpp"

namespace crema::postgresql {

namespace {

std::string union_of(const std::string& table, const std::vector<std::string>& schemas) {
  std::string sql;
  for (const auto& schema : schemas)
    sql += (sql.empty() ? "SELECT * FROM " : " UNION ALL SELECT * FROM ") + sql_name(schema) + "." + sql_name(table);
  return "(" + sql + ") parts";
}

// Returns the expression that sums a column over the shards' copies of one row. A sum of money is NULL if the amounts have different
// currencies. In the table, the currency follows its amount.
std::string total_of(const sql_column& c) {
  using enum flat_table::role;
  const auto name = sql_name(c.name), none = enclosed(no_currency, '\'');
  if (c.source.is == plain) return "sum(" + name + ")::" + c.type;
  const auto code = "nullif(" + sql_name((&c)[c.source.is == amount ? 1 : 0].name) + ", " + none + ")";
  return "CASE WHEN count(DISTINCT " + code + ") < 2 THEN " +
         (c.source.is == amount ? "sum(" + name + ")" : "coalesce(max(" + code + "), " + none + ")") + " END";
}

}  // namespace

void publisher::prepare() {
  // The lock lets one shard at a time create objects. If two sessions run CREATE … IF NOT EXISTS concurrently, one of them can fail.
  server_.query("SELECT pg_advisory_xact_lock(hashtext('crema'), hashtext($1))", {system_.name + " is made"});
  server_.query("CREATE SCHEMA IF NOT EXISTS " + home_);
  server_.query(
      "CREATE TABLE IF NOT EXISTS " + copies_ +
      " (schema text PRIMARY KEY, published boolean NOT NULL, position bigint NOT NULL, up_to timestamptz, timeline text NOT NULL,"
      " made_by text NOT NULL, checkpoint bytea, ids jsonb, incomplete jsonb, shard integer NOT NULL, shards integer NOT NULL)");
  server_.query("CREATE OR REPLACE FUNCTION " + home_ +
                ".require_complete(view_name text, is_incomplete boolean) RETURNS boolean STABLE PARALLEL SAFE LANGUAGE plpgsql AS $$ BEGIN"
                " IF is_incomplete THEN RAISE 'the view % is incomplete; the log of the node says why', view_name; END IF;"
                " RETURN true; END $$");
}

void publisher::publish(const std::string& schema) {
  server_.query("SELECT pg_advisory_xact_lock(hashtext('crema'), hashtext($1))", {system_.name + " is published"});
  server_.query("UPDATE " + copies_ + " SET published = true WHERE schema = $1", {schema});
  server_.query("DELETE FROM " + copies_ + " WHERE shard = $1 AND shards = $2 AND schema <> $3",
                {std::to_string(in_.shard), shards_, schema});
  // During an upgrade, a shard may still have the tables of the previous version.
  const auto schemas = server_.texts("SELECT schema FROM " + copies_ + " WHERE published AND shards = $1 AND shard >= $2 AND shard < $3" +
                                         " AND made_by = (SELECT made_by FROM " + copies_ + " WHERE schema = $4) ORDER BY shard",
                                     {shards_, std::to_string(peers_.first), std::to_string(peers_.end()), schema});
  if (schemas.size() < peers_.end() - peers_.first) return;
  for (const auto& layout : own_)
    for (const auto& table : layout.tables) publish_table(layout, table, schemas);
  server_.query("DELETE FROM " + copies_ + " WHERE shards <> $1", {shards_});
  publish_events();
  drop_replaced_schemas();
}

std::string publisher::require_complete(const std::string& name, const std::string& is_incomplete) const {
  return " WHERE " + home_ + ".require_complete(" + enclosed(name, '\'') + ", " + is_incomplete + ")";
}

std::vector<std::string> publisher::columns_of(const std::string& view) {
  return server_.texts("SELECT attname FROM pg_attribute WHERE attrelid = to_regclass($1) AND attnum > 0 ORDER BY attnum",
                       {home_ + "." + sql_name(view)});
}

// The columns keep their present order, because PostgreSQL can replace a view only if new columns come last.
void publisher::publish_table(const table_layout& layout, const sql_table& table, const std::vector<std::string>& schemas) {
  const auto& view = *layout.view;
  std::vector<const sql_column*> ordered(table.columns.size());
  std::ranges::transform(table.columns, ordered.begin(), [](const sql_column& c) { return &c; });
  const auto present = columns_of(table.name);
  std::ranges::stable_sort(ordered, {}, [&](const sql_column* c) { return std::ranges::find(present, c->name); });
  std::string columns, groups;
  for (const auto* const c : ordered) {
    const bool is_total = view.adds_up() && !c->source.is_key() &&
                          view.adds_up(static_cast<std::size_t>(c->source.path.front() - view.resource.row->fields.data()));
    columns.append(columns.empty() ? "" : ",").append(is_total ? total_of(*c) + " AS " : "").append(sql_name(c->name));
    if (view.adds_up() && !is_total) groups.append(groups.empty() ? " GROUP BY " : ",").append(sql_name(c->name));
  }
  const auto& collection = view.resource.collection;
  const auto has_failed = "EXISTS (SELECT FROM " + copies_ + " WHERE published AND incomplete ? " + enclosed(collection, '\'') + ")";
  const auto is_listed = &table == &layout.tables.front() ? " AND NOT " + std::string(table_layout::archived_column) : "";
  replace_view(table.name, "SELECT " + columns + " FROM " + union_of(table.name, schemas) + require_complete(collection, has_failed) +
                               is_listed + groups);
}

// The events are those of all microservices in this database. They are incomplete while one of them builds its first copy.
void publisher::publish_events() {
  const auto schemas = server_.texts("SELECT schema FROM " + copies_ + " WHERE published ORDER BY shard");
  const auto lacks_a_shard = "EXISTS (SELECT FROM " + copies_ + " WHERE shards = " + shards_ +
                             " GROUP BY shard HAVING NOT bool_or(published)) OR (SELECT count(*) FROM " + copies_ +
                             " WHERE published AND shards = " + shards_ + ") > " + std::to_string(schemas.size());
  replace_view("events", "SELECT * FROM " + union_of("events", schemas) + require_complete("events", lacks_a_shard));
}

void publisher::drop_replaced_schemas() {
  // One statement reads both lists, because another shard may be adding its schema. The catalog has the names as sql_name() writes them.
  const auto names = server_.query("SELECT schema, true FROM " + copies_ + " UNION ALL SELECT nspname, false FROM pg_namespace" +
                                       " WHERE starts_with(nspname, $1) AND obj_description(oid, 'pg_namespace') = $2",
                                   {snake_case(system_.name + "_copy_"), mark});
  std::map<std::string, bool> is_listed;
  for (const auto& row : names) is_listed[snake_case(row.front().value_or(""))] |= row.back() == "t";
  for (const auto& [schema, stays] : is_listed) {
    if (stays) continue;
    // A view of another microservice may still read this schema. It must outlive the schema, with its grants and the users' views on it.
    // Queries of it fail until its microservice has published again.
    if (!system_.microservices.empty())
      for (const auto& row : server_.query(
               "SELECT relname, string_agg(format('NULL::%s AS %I', format_type(atttypid, atttypmod), attname), ',' ORDER BY attnum)"
               " FROM pg_class JOIN pg_attribute ON attrelid = pg_class.oid AND attnum > 0 WHERE relnamespace = $1::regnamespace AND "
               "relname IN"
               " (SELECT view_name FROM information_schema.view_table_usage WHERE view_schema = $2 AND table_schema = $3) GROUP BY relname",
               {home_, snake_case(system_.name), schema}))
        replace_view(row.front().value_or(""), "SELECT " + row.back().value_or("") + require_complete(row.front().value_or(""), "true"));
    server_.query("DROP SCHEMA " + sql_name(schema) + " CASCADE");
  }
}

// A new version of a system normally only adds columns, which preserves dependent objects and grants. After any other change of the
// columns, the view is dropped and created again. That fails if a user's object depends on the view.
void publisher::replace_view(const std::string& name, const std::string& query) {
  const auto view = home_ + "." + sql_name(name);
  const auto definition = " VIEW " + view + " AS " + query;
  server_.query("SAVEPOINT before");
  try {
    server_.query("CREATE OR REPLACE" + definition);
  } catch (const copy_failed&) { server_.query("ROLLBACK TO before; DROP VIEW IF EXISTS " + view + "; CREATE" + definition); }
}

}  // namespace crema::postgresql
