#include "app/outbound/postgresql/postgresql_copy.hpp"

#include <nlohmann/json.hpp>

#include "app/outbound/postgresql/columns.hpp"
#include "behaviors/core/json.hpp"
#include "behaviors/core/text.hpp"

namespace crema::outbound {

namespace {

constexpr auto events_columns =
    "(event_offset bigint PRIMARY KEY, context text, id bigint, type text, recorded_at timestamptz, trace_id text, data jsonb)";

// The mark of a schema that may be dropped. Others may have names that are like ours.
constexpr auto mark = "made by crema, and replaced by it";

// Of names that each shard has for itself; empty where there is one.
std::string of_shard(shard_place in) { return in.shards == 1 ? "" : "shard_" + std::to_string(in.shard) + "_"; }

// bytea, as PostgreSQL writes and reads it.
std::string hex_text(std::string_view bytes) { return "\\x" + to_hex(bytes); }

std::string bytes_of(const std::string& hex) {
  std::string out;
  for (std::size_t at = 2; at + 1 < hex.size(); at += 2) out += static_cast<char>(std::stoi(hex.substr(at, 2), nullptr, 16));
  return out;
}

}  // namespace

postgresql_copy::postgresql_copy(const system_declaration& system, postgresql_settings settings, shard_place in)
    : system_(system), settings_(std::move(settings)), in_(in) {}

std::string postgresql_copy::definition(const std::string& schema) const {
  std::string sql;
  for (const auto& v : system_.views) sql += view_table::definition(v, schema);
  sql += "CREATE TABLE " + schema + ".events " + events_columns + ";\n";
  return sql + "CREATE INDEX ON " + schema + ".events (context, id);\n";
}

std::string postgresql_copy::open(std::string_view history, const std::stop_token& stop) {
  tables_.clear();
  events_.clear();
  in_transaction_ = false;
  server_.open(settings_.url, settings_.password, stop);
  if (const auto encoding = server_.query("SHOW server_encoding").front().front(); encoding != "UTF8")
    throw copy_failed("the database is encoded in " + *encoding + ": create one with ENCODING 'UTF8'");
  // The lock ends with the connection, and that soon after its node was lost.
  server_.query(
      "SET client_min_messages = warning; SET tcp_keepalives_idle = 10; SET tcp_keepalives_interval = 5; SET tcp_keepalives_count = 3");
  if (server_.query("SELECT pg_try_advisory_lock(hashtext('crema'), hashtext($1))", {system_.name + of_shard(in_)}).front().front() != "t")
    throw copy_failed("another node copies to this database");
  server_.query("BEGIN");
  find_or_make_schema(std::string(history));
  server_.query("COMMIT");

  const auto stored =
      server_.query("SELECT checkpoint, numbers, published FROM " + sql_name(system_.name) + ".copies WHERE schema = $1", {schema_})
          .front();
  const auto numbers = json_or_throw(stored[1].value_or("{}"));
  is_published_ = stored[2] == "t";
  for (const auto& v : system_.views)
    tables_.push_back(std::make_unique<view_table>(server_, v, sql_name(schema_), in_, numbers.value(v.name, std::uint64_t{0}),
                                                   settings_.remembered_max));
  return bytes_of(stored[0].value_or(""));
}

void postgresql_copy::give_up() {
  server_.query("UPDATE " + sql_name(system_.name) + ".copies SET history = '' WHERE schema = $1", {schema_});
}

void postgresql_copy::find_or_make_schema(const std::string& history) {
  const auto own = sql_name(system_.name);
  const auto copies = own + ".copies";
  server_.query("CREATE SCHEMA IF NOT EXISTS " + own);
  server_.query("CREATE TABLE IF NOT EXISTS " + copies +
                " (schema text PRIMARY KEY, published boolean NOT NULL, position bigint NOT NULL, up_to timestamptz, history text NOT NULL,"
                " made_by text NOT NULL, checkpoint bytea, numbers jsonb)");
  server_.query("ALTER TABLE " + copies + " ADD COLUMN IF NOT EXISTS shard integer NOT NULL DEFAULT 0," +
                " ADD COLUMN IF NOT EXISTS shards integer NOT NULL DEFAULT 1");
  const auto made_by = definition("");
  const auto found = server_.query("SELECT schema FROM " + copies + " WHERE history = $1 AND made_by = $2 ORDER BY published DESC LIMIT 1",
                                   {history, made_by});
  if (!found.empty()) {
    schema_ = *found.front().front();
    return;
  }
  const auto prefix = system_.name + "_copy_" + of_shard(in_);
  int number = 1;
  while (!server_.query("SELECT 1 FROM pg_namespace WHERE nspname = $1", {prefix + std::to_string(number)}).empty()) ++number;
  schema_ = prefix + std::to_string(number);
  server_.query("CREATE SCHEMA " + sql_name(schema_) + "; COMMENT ON SCHEMA " + sql_name(schema_) + " IS '" + mark + "'");
  server_.query(definition(sql_name(schema_)));
  server_.query(
      "INSERT INTO " + copies + " (schema, published, position, history, made_by, shard, shards) VALUES ($1, false, 0, $2, $3, $4, $5)",
      {schema_, history, made_by, std::to_string(in_.shard), std::to_string(in_.shards)});
}

void postgresql_copy::begin() {
  if (!in_transaction_) server_.query("BEGIN");
  in_transaction_ = true;
}

row_store& postgresql_copy::rows_of(const view_declaration& view) {
  begin();  // a table may have to write before the commit
  return *tables_.at(view.index);
}

void postgresql_copy::add(const stored_event& e) {
  events_ += std::to_string(e.offset * in_.shards + in_.shard) + '\t' + system_.contexts[e.context].name + '\t' + std::to_string(e.id) +
             '\t' + std::string(e.event.type().name) + '\t' + to_iso_text(e.at) + '\t' + trace_id_text(e.trace) + '\t';
  std::string data = "{";
  append_json_fields(data, e.event.type(), e.event.data());
  append_copy_text(events_, data + "}");
  events_ += '\n';
}

void postgresql_copy::commit(const progress& p) {
  begin();
  auto numbers = nlohmann::json::object();
  for (const auto& v : system_.views) {
    auto& table = *tables_[v.index];
    table.write();
    if (table.last_number() > 0) numbers[v.name] = table.last_number();
  }
  server_.copy(sql_name(schema_) + ".events", events_);
  events_.clear();
  const auto up_to = p.up_to.ms == 0 ? std::nullopt : connection::value(to_iso_text(p.up_to));
  server_.query("UPDATE " + sql_name(system_.name) +
                    ".copies SET position = $2, up_to = coalesce($3::timestamptz, up_to), checkpoint = $4::bytea, numbers = $5::jsonb "
                    "WHERE schema = $1",
                {schema_, std::to_string(p.position * in_.shards + in_.shard), up_to, hex_text(p.checkpoint), dump_json(numbers)});
  if (p.caught_up && !is_published_) publish();
  server_.query("COMMIT");
  in_transaction_ = false;
  is_published_ = is_published_ || p.caught_up;
}

// Those of several shards are shown once each has caught up.
void postgresql_copy::publish() {
  const auto copies = sql_name(system_.name) + ".copies";
  const auto shard = std::to_string(in_.shard), shards = std::to_string(in_.shards);
  server_.query("SELECT pg_advisory_xact_lock(hashtext('crema'), hashtext($1))", {system_.name + " is published"});
  server_.query("UPDATE " + copies + " SET published = true WHERE schema = $1", {schema_});
  server_.query("DELETE FROM " + copies + " WHERE shard = $1 AND shards = $2 AND schema <> $3", {shard, shards, schema_});
  std::vector<std::string> schemas;
  for (const auto& row : server_.query("SELECT schema FROM " + copies + " WHERE published AND shards = $1 ORDER BY shard", {shards}))
    schemas.push_back(*row.front());
  if (schemas.size() < in_.shards) return;
  publish("events", schemas);
  for (const auto& v : system_.views) publish(v.resource.collection, schemas);
  server_.query("DELETE FROM " + copies + " WHERE shards <> $1", {shards});
  const auto replaced = server_.query(
      "SELECT nspname FROM pg_namespace WHERE starts_with(nspname, $1) AND obj_description(oid, 'pg_namespace') = $2 AND nspname NOT IN"
      " (SELECT schema FROM " +
          copies + ")",
      {system_.name + "_copy_", mark});
  for (const auto& other : replaced) server_.query("DROP SCHEMA " + sql_name(*other.front()) + " CASCADE");
}

// What others built on a view, and their grants, stay: a new version has further columns at the end. Only other columns than these, as
// before a release, need another view, which is made unless somebody's own depends on it.
void postgresql_copy::publish(const std::string& name, const std::vector<std::string>& schemas) {
  const auto view = sql_name(system_.name) + "." + sql_name(name);
  auto definition = " VIEW " + view + " AS ";
  for (const auto& schema : schemas)
    definition += (schema == schemas.front() ? "SELECT * FROM " : " UNION ALL SELECT * FROM ") + sql_name(schema) + "." + sql_name(name);
  server_.query("SAVEPOINT before");
  try {
    server_.query("CREATE OR REPLACE" + definition);
  } catch (const copy_failed&) { server_.query("ROLLBACK TO before; DROP VIEW IF EXISTS " + view + "; CREATE" + definition); }
}

}  // namespace crema::outbound
