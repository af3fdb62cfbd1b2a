#include "modules/postgresql/postgresql_copy.hpp"

#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <stop_token>
#include <utility>

#include <crema/declaration.hpp>
#include "core/base/text/text.hpp"
#include "core/declaration/derived_definition.hpp"
#include "core/declaration/microservices.hpp"
#include "core/encoding/json.hpp"
#include "core/values/nested.hpp"
#include "modules/postgresql/publisher.hpp"
#include "modules/postgresql/view_table.hpp"

namespace crema::postgresql {

namespace {

constexpr auto events_columns =
    "(event_offset bigint PRIMARY KEY, context text, id bigint, type text, recorded_at timestamptz, trace_id text, data jsonb)";

// Returns the part of a schema's name or a lock's name that identifies the shard, such as "shard_2_". It is empty if the system has only
// one shard.
// FROZEN: in a system with one shard, the schema's name must not contain a shard number.
std::string shard_prefix(shard_position in) { return in.shards == 1 ? "" : "shard_" + std::to_string(in.shard) + "_"; }

// Describes each context's aggregates as a view, whose projections are the context's `evolve`. The copy then shows the aggregates as of the
// same event as the other tables, which the node's current states would not.
std::vector<view_declaration> aggregates_as_views(const system_declaration& system) {
  std::vector<view_declaration> all;
  for (const auto& c : system.contexts) {
    if (!c.resource || c.is_removed) continue;
    view_declaration v{.name = c.name,
                       .index = static_cast<std::uint16_t>(system.views.size() + all.size()),
                       .context = c.index,
                       .resource = *c.resource,
                       .projections = {},
                       .version = c.version,
                       .placement = placement_declaration{placement_kind::per_aggregate},
                       .microservice = c.microservice};
    for (const auto& e : c.events)
      v.projections.push_back({e.type, [evolve = e.evolve, type = c.state](row_store& rows, const void* event, const event_meta& meta) {
                                 rows.upsert(static_cast<std::uint64_t>(meta.id), [&](const value& before) {
                                   auto state = before ? type->copy(before.data()) : type->make();
                                   evolve(state.get(), event);
                                   return value(*type, std::move(state));
                                 });
                               }});
    all.push_back(std::move(v));
  }
  return all;
}

class postgresql_copy final : public view_copy {
 public:
  postgresql_copy(const system_declaration& system, copy_settings settings, shard_position in, shard_range peers)
      : system_(system),
        settings_(std::move(settings)),
        in_(in),
        aggregates_(aggregates_as_views(system)),
        layouts_(layouts_in_shard()),
        publisher_(server_, system, layouts_, in, peers) {}

  std::vector<const view_declaration*> views() const override {
    std::vector<const view_declaration*> all(layouts_.size());
    std::ranges::transform(layouts_, all.begin(), &table_layout::view);
    return all;
  }

  std::string open(std::string_view timeline, const std::stop_token& stop) override {
    tables_.clear();
    events_.clear();
    in_transaction_ = false;
    server_.open(settings_.url, settings_.password, stop);
    if (const auto encoding = server_.texts("SHOW server_encoding").front(); encoding != "UTF8")
      throw copy_failed("the database is encoded in " + encoding + ": create one with ENCODING 'UTF8'");
    // The advisory lock is released when the connection ends. Short keepalives make PostgreSQL notice a lost node soon, so that another
    // node can take over.
    server_.query(
        "SET client_min_messages = warning; SET bytea_output = hex; SET tcp_keepalives_idle = 10; SET tcp_keepalives_interval = 5;"
        " SET tcp_keepalives_count = 3");
    if (server_.texts("SELECT pg_try_advisory_lock(hashtext('crema'), hashtext($1))", {system_.name + shard_prefix(in_)}).front() != "t")
      throw copy_failed("another node already copies to this PostgreSQL database; give each installation its own database");
    server_.query("BEGIN");
    publisher_.prepare();
    find_or_make_schema(std::string(timeline));
    server_.query("COMMIT");

    const auto stored = server_.query("SELECT checkpoint, ids, published FROM " + copies_ + " WHERE schema = $1", {schema_}).front();
    const auto ids = json_or_throw(stored[1].value_or("{}"));
    is_published_ = stored[2] == "t" && !has_moved_shards();
    for (const auto& layout : layouts_)
      tables_.try_emplace(layout.view, server_, layout, sql_name(schema_), in_,
                          ids.value(layout.view->resource.collection, std::uint64_t{0}), settings_.cached_bytes_max);
    return bytea_bytes(stored[0].value_or(""));
  }

  void close() noexcept override { server_.close(); }
  void give_up() override { server_.query("UPDATE " + copies_ + " SET timeline = '' WHERE schema = $1", {schema_}); }

  row_store& rows_of(const view_declaration& view) override {
    begin();  // a table may have to write before the commit
    return tables_.at(&view);
  }

  void add(const stored_event& e) override {
    events_ += std::to_string(e.offset * in_.shards + in_.shard) + '\t' + system_.contexts[e.context].name + '\t' + std::to_string(e.id) +
               '\t' + std::string(e.event.type().name) + '\t' + to_iso_text(e.at) + '\t' + trace_id_text(e.trace) + '\t';
    std::string data = "{";
    append_json_fields(data, e.event.type(), e.event.data());
    append_copy_text(events_, storable_json(std::move(data += '}')));
    events_ += '\n';
  }

  void commit(const progress& p) override {
    begin();
    auto ids = nlohmann::json::object();
    for (auto& [view, table] : tables_) {
      table.write();
      if (table.last_id() > 0) ids[view->resource.collection] = table.last_id();
    }
    server_.copy(sql_name(schema_) + ".events", events_);
    events_.clear();
    const auto up_to = p.up_to.ms == 0 ? std::nullopt : connection::value(to_iso_text(p.up_to));
    server_.query("UPDATE " + copies_ + " SET position = $2, up_to = coalesce($3::timestamptz, up_to), checkpoint = $4::bytea," +
                      " ids = $5::jsonb, incomplete = $6::jsonb WHERE schema = $1",
                  {schema_, std::to_string(p.position * in_.shards + in_.shard), up_to, bytea_text(p.checkpoint), dump_json(ids),
                   dump_json(nlohmann::json(p.incomplete))});
    if (p.caught_up && !is_published_) {
      forget_moved_shards();
      publisher_.publish(schema_);
    }
    server_.query("COMMIT");
    in_transaction_ = false;
    is_published_ = is_published_ || p.caught_up;
  }

 private:
  std::vector<table_layout> layouts_in_shard() const {
    auto all = layouts_of(system_, aggregates_);
    std::erase_if(all, [this](const table_layout& l) { return !l.view->microservice.shards(in_.shards).contains(in_.shard); });
    return all;
  }

  std::string definition(const std::string& schema) const {
    std::string sql;
    for (const auto& layout : layouts_) sql += layout.definition(schema);
    sql += "CREATE TABLE " + schema + ".events " + events_columns + ";\n";
    return sql + "CREATE INDEX ON " + schema + ".events (context, id);\n";
  }

  // Everything that decides what the tables contain. If it changes, the copy is built again.
  std::string made_by() const {
    auto text = definition("");
    for (const auto& layout : layouts_) {
      text += definition_of(*layout.view) + (layout.aggregates != nullptr && layout.aggregates->archived ? " archives\n" : "\n");
      // The tables use the current names of fields and enum values, so renaming one of them must rebuild the tables.
      for_each_field(layout.view->resource.row->fields, [&](const field_spec& f) {
        text.append(f.name);
        for (const auto literal : f.literals) text.append(" ").append(literal);
      });
    }
    return text;
  }

  void find_or_make_schema(const std::string& timeline) {
    const auto shard = std::to_string(in_.shard), shards = std::to_string(in_.shards);
    const auto found =
        server_.texts("SELECT schema FROM " + copies_ + " WHERE timeline = $1 AND made_by = $2 AND shard = $3 AND shards = $4" +
                          " ORDER BY published DESC LIMIT 1",
                      {timeline, made_by(), shard, shards});
    if (!found.empty()) {
      schema_ = found.front();
      return;
    }
    const auto prefix = system_.name + "_copy_" + shard_prefix(in_);
    int number = 1;
    while (!server_.query("SELECT 1 FROM pg_namespace WHERE nspname = $1", {snake_case(prefix + std::to_string(number))}).empty()) ++number;
    schema_ = prefix + std::to_string(number);
    server_.query("CREATE SCHEMA " + sql_name(schema_) + "; COMMENT ON SCHEMA " + sql_name(schema_) + " IS '" + publisher::mark + "'");
    server_.query(definition(sql_name(schema_)));
    server_.query(
        "INSERT INTO " + copies_ + " (schema, published, position, timeline, made_by, shard, shards) VALUES ($1, false, 0, $2, $3, $4, $5)",
        {schema_, timeline, made_by(), shard, shards});
  }

  bool has_moved_shards() {
    return std::ranges::any_of(server_.texts("SELECT shard FROM " + copies_ + " WHERE shards = $1", {std::to_string(in_.shards)}),
                               [this](const std::string& shard) { return std::ranges::count(settings_.elsewhere, std::stoul(shard)) > 0; });
  }

  // A microservice that has moved to another database must not leave rows here, which would be outdated and escape erasures. If its shard's
  // lock is taken, its URL is only another name of this database.
  void forget_moved_shards() {
    for (const auto shard : settings_.elsewhere)
      server_.query("DELETE FROM " + copies_ + " WHERE shard = $1 AND (SELECT pg_try_advisory_xact_lock(hashtext('crema'), hashtext($2)))",
                    {std::to_string(shard), system_.name + shard_prefix({shard, in_.shards})});
  }

  void begin() {
    if (!in_transaction_) server_.query("BEGIN");
    in_transaction_ = true;
  }

  const system_declaration& system_;
  const copy_settings settings_;
  const shard_position in_;
  const std::vector<view_declaration> aggregates_;
  const std::vector<table_layout> layouts_;  // of the collections that this shard's microservice has
  connection server_;
  publisher publisher_;
  const std::string copies_ = publisher_.copies();

  // The following members describe the current connection, and are set again by open().
  std::string schema_;         // the schema that has this copy's tables
  bool is_published_ = false;  // whether this copy has caught up and was published
  bool in_transaction_ = false;
  std::map<const view_declaration*, view_table> tables_;
  std::string events_;  // the events since the last commit, as lines for COPY
};

}  // namespace

std::shared_ptr<view_copy> make_postgresql_copy(const system_declaration& system, const copy_settings& settings, shard_position in) {
  if (settings.url.empty() || is_shared_shard(system, in)) return nullptr;
  const auto own = microservice_of(system, in);
  const auto position = own ? system.contexts[system.microservices[*own].front()].microservice : microservice_position{};
  return std::make_shared<postgresql_copy>(system, settings, in, position.shards(in.shards));
}

}  // namespace crema::postgresql
