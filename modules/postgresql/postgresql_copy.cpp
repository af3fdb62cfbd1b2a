#include "modules/postgresql/postgresql_copy.hpp"

#include <postgresql/libpq-fe.h>
#include <sys/socket.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <functional>
#include <future>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <span>
#include <stdexcept>
#include <stop_token>
#include <thread>
#include <unordered_map>

#include <crema/declaration.hpp>
#include <crema/money.hpp>
#include "core/base/process/mutex.hpp"
#include "core/base/text/text.hpp"
#include "core/declaration/derived_definition.hpp"
#include "core/encoding/json.hpp"
#include "core/values/memory_bytes.hpp"
#include "core/values/nested.hpp"

namespace crema::postgresql {

namespace {

struct libpq_deleter {
  void operator()(PGresult* r) const noexcept { ::PQclear(r); }
  void operator()(PGconn* s) const noexcept { ::PQfinish(s); }
};
using result_ptr = std::unique_ptr<PGresult, libpq_deleter>;
using connection_ptr = std::unique_ptr<PGconn, libpq_deleter>;

// Returns the first line of a PostgreSQL error message, which states the error. The other lines have details that only help the author of
// the SQL statement.
std::string first_line(const char* message) {
  const std::string text = message == nullptr ? "" : message;
  return text.substr(0, text.find('\n'));
}

constexpr int stop_poll_interval_ms = 100;

// Only this blocking form of connecting goes on to the URL's next host when a host is silent.
connection_ptr connect_to(const std::string& url, const std::string& password) {
  // The URL, which is "dbname", overrides the parameters before it, and is overridden by those after it. The keepalive and the timeout
  // detect a server that has silently disappeared.
  const char* const names[] = {"connect_timeout", "dbname",          "password",         "application_name",
                               "client_encoding", "keepalives_idle", "tcp_user_timeout", nullptr};
  const char* const values[] = {"10", url.c_str(), password.empty() ? nullptr : password.c_str(), "crema", "UTF8", "10", "20000", nullptr};
  constexpr int url_is_dbname = 1;
  return connection_ptr(::PQconnectdbParams(names, values, url_is_dbname));
}

// Connecting may take long and cannot be cancelled, so it runs on a thread that can be abandoned.
connection_ptr connect_in_background(const std::string& url, const std::string& password, const std::stop_token& stop) {
  std::packaged_task<connection_ptr()> beginning([url, password] { return connect_to(url, password); });
  auto begun = beginning.get_future();
  std::thread(std::move(beginning)).detach();
  while (begun.wait_for(std::chrono::milliseconds(stop_poll_interval_ms)) != std::future_status::ready)
    if (stop.stop_requested()) throw copy_failed("stopped while connecting to the PostgreSQL server");
  return begun.get();
}

// A libpq connection for one thread. Calls block until they finish or a stop is requested. Every failure throws copy_failed.
class connection {
 public:
  using value = std::optional<std::string>;  // nullopt is SQL's NULL
  using rows = std::vector<std::vector<value>>;

  connection() = default;
  ~connection() { close(); }
  connection(const connection&) = delete;
  connection& operator=(const connection&) = delete;

  // `url`: postgresql://user@host:port/database?sslmode=verify-full
  void open(const std::string& url, const std::string& password, const std::stop_token& stop) {
    close();
    server_ = connect_in_background(url, password, stop).release();
    if (::PQstatus(server_) != CONNECTION_OK) fail();
    {
      const lock_guard lock(mutex_);
      socket_ = ::PQsocket(server_);
    }
    on_stop_.emplace(stop, [this] {  // runs at once if a stop was already requested
      const lock_guard lock(mutex_);
      if (socket_ >= 0) ::shutdown(socket_, SHUT_RDWR);
    });
  }

  void close() noexcept {
    on_stop_.reset();
    {
      const lock_guard lock(mutex_);
      socket_ = -1;
    }
    ::PQfinish(server_);
    server_ = nullptr;
    prepared_.clear();
  }

  // Runs `sql`, with `parameters` as the text values of $1, $2 and so on. A statement with parameters is prepared on its first use. Without
  // parameters, `sql` may contain several statements.
  rows query(const std::string& sql, const std::vector<value>& parameters = {}) {
    std::vector<const char*> texts;
    texts.reserve(parameters.size());
    for (const auto& p : parameters) texts.push_back(p ? p->c_str() : nullptr);
    constexpr int as_text = 0;
    const result_ptr r(parameters.empty() ? ::PQexec(server_, sql.c_str())
                                          : ::PQexecPrepared(server_, prepare(sql).c_str(), static_cast<int>(texts.size()), texts.data(),
                                                             nullptr, nullptr, as_text));
    const auto status = ::PQresultStatus(r.get());
    if (status != PGRES_TUPLES_OK && status != PGRES_COMMAND_OK) fail();
    rows all(static_cast<std::size_t>(::PQntuples(r.get())));
    for (int row = 0; row < ::PQntuples(r.get()); ++row)
      for (int column = 0; column < ::PQnfields(r.get()); ++column)
        all[static_cast<std::size_t>(row)].push_back(
            ::PQgetisnull(r.get(), row, column) != 0
                ? value{}
                : std::string(::PQgetvalue(r.get(), row, column), static_cast<std::size_t>(::PQgetlength(r.get(), row, column))));
    return all;
  }

  // Inserts rows into the table `into`. `lines` is in the text format of COPY … FROM STDIN.
  void copy(const std::string& into, const std::string& lines) {
    if (lines.empty()) return;
    if (::PQresultStatus(result_ptr(::PQexec(server_, ("COPY " + into + " FROM STDIN").c_str())).get()) != PGRES_COPY_IN) fail();
    constexpr std::size_t piece = 1U << 20U;
    for (std::size_t at = 0; at < lines.size(); at += piece)
      if (::PQputCopyData(server_, lines.data() + at, static_cast<int>(std::min(piece, lines.size() - at))) != 1) fail();
    if (::PQputCopyEnd(server_, nullptr) != 1) fail();
    std::optional<std::string> why;
    while (const result_ptr r{::PQgetResult(server_)})
      if (::PQresultStatus(r.get()) != PGRES_COMMAND_OK) why = first_line(::PQresultErrorMessage(r.get()));
    if (why) throw copy_failed(*why);
  }

 private:
  [[noreturn]] void fail() const {
    throw copy_failed(server_ == nullptr ? "not connected to the PostgreSQL server" : first_line(::PQerrorMessage(server_)));
  }

  const std::string& prepare(const std::string& sql) {
    const auto [at, fresh] = prepared_.try_emplace(sql, "s" + std::to_string(prepared_.size()));
    if (fresh && ::PQresultStatus(result_ptr(::PQprepare(server_, at->second.c_str(), sql.c_str(), 0, nullptr)).get()) != PGRES_COMMAND_OK)
      fail();
    return at->second;
  }

  PGconn* server_ = nullptr;
  std::unordered_map<std::string, std::string> prepared_;  // the names of the prepared statements, by their SQL text
  mutex mutex_;                                            // another thread may shut down the socket to stop a query
  int socket_ GUARDED_BY(mutex_) = -1;
  std::optional<std::stop_callback<std::function<void()>>> on_stop_;
};

// PostgreSQL has no year 0.
constexpr timestamp first_time{-62135596800000};
constexpr std::int64_t first_date = 10101;

const char* column_type(field_kind k) noexcept {
  switch (k) {
    case field_kind::integer: return "bigint";
    case field_kind::decimal: return "numeric";
    case field_kind::boolean: return "boolean";
    case field_kind::time: return "timestamptz";
    case field_kind::date: return "date";
    case field_kind::record:
    case field_kind::list: return "jsonb";
    case field_kind::text:
    case field_kind::literal: break;
  }
  return "text";
}

std::optional<std::string> text_of_number(const field_spec& f, std::int64_t n) {
  switch (f.kind) {
    case field_kind::time: return to_iso_text(std::max(timestamp{n}, first_time));
    case field_kind::date: {
      if (n == 0) return std::nullopt;  // 0 means that the date is not set
      char text[24];
      std::snprintf(text, sizeof(text), "%08lld", static_cast<long long>(std::max(n, first_date)));
      return text;
    }
    case field_kind::literal: {
      const auto at = static_cast<std::size_t>(n);
      return at < f.literals.size() ? std::optional<std::string>(f.literals[at]) : std::nullopt;
    }
    default: return std::to_string(n);
  }
}

scalar scalar_from(const field_spec& f, const std::string& text) {
  switch (f.kind) {
    case field_kind::text: return std::string_view(text);
    case field_kind::boolean: return text == "t";
    case field_kind::decimal: {
      decimal d;
      (void)parse_decimal(text, d);
      return d;
    }
    case field_kind::time: {
      timestamp t;
      (void)parse_iso_text(text, t);
      return t.ms;
    }
    case field_kind::literal: return std::int64_t{std::find(f.literals.begin(), f.literals.end(), text) - f.literals.begin()};
    case field_kind::record:
    case field_kind::list:
    case field_kind::integer:
    case field_kind::date: break;
  }
  return std::int64_t{std::stoll(text)};
}

// "phoneNumber" → "\"phone_number\"": an identifier in SQL.
std::string sql_name(std::string_view name) { return '"' + snake_case(name) + '"'; }

// Returns the columns for a SELECT list, each after a comma, such as ",\"phone_number\",\"created\"". Times and dates are formatted so that
// row_from_columns() can parse them.
std::string column_readings(const record_type& type) {
  std::string out;
  for (const auto& f : type.fields) {
    const auto column = sql_name(f.name);
    if (f.kind == field_kind::time)
      out += ",to_char(" + column + " AT TIME ZONE 'UTC', 'YYYY-MM-DD\"T\"HH24:MI:SS.MS\"Z\"')";
    else if (f.kind == field_kind::date)
      out += ",to_char(" + column + ", 'YYYYMMDD')";
    else
      out += "," + column;
  }
  return out;
}

// Formats a value as a parameter of a statement. Returns nullopt for NULL.
std::optional<std::string> parameter_text(const field_spec& f, const scalar& s) {
  if (const auto* n = std::get_if<std::int64_t>(&s)) return text_of_number(f, *n);
  if (const auto* t = std::get_if<std::string_view>(&s)) return std::string(*t);
  if (const auto* b = std::get_if<bool>(&s)) return *b ? "t" : "f";
  if (const auto* parts = std::get_if<nested>(&s)) return to_stored_json(*parts);
  if (const auto* d = std::get_if<decimal>(&s)) {
    std::string text;
    append_text(text, *d);
    return text;
  }
  return std::nullopt;
}

void append_copy_text(std::string& line, std::string_view text) {
  for (const char c : text) {
    switch (c) {
      case '\\': line += "\\\\"; break;
      case '\t': line += "\\t"; break;
      case '\n': line += "\\n"; break;
      case '\r': line += "\\r"; break;
      default: line += c;
    }
  }
}

// Appends the row's columns to a line of COPY, each after a tab, such as "\t01012345678\t2".
void append_columns(std::string& line, const value& row) {
  for (const auto& f : row.type().fields) {
    line += '\t';
    if (const auto text = parameter_text(f, f.get(row.data())))
      append_copy_text(line, *text);
    else
      line += "\\N";
  }
}

// Builds a row from a query result. `texts` has the row's id, followed by its columns.
value row_from_columns(const record_type& type, const std::vector<connection::value>& texts) {
  auto row = type.make();
  for (std::size_t i = 0; i < type.fields.size(); ++i) {
    const auto& f = type.fields[i];
    const auto& text = texts[1 + i];
    if (text && f.has_parts())
      set_from_stored_json(f, row.get(), *text);
    else if (text)
      f.set(row.get(), scalar_from(f, *text));
    else if (f.nullable)
      f.set(row.get(), {});
  }
  return {type, std::move(row)};
}

std::string key_of(const finder_declaration& finder, const record_type& type, const std::vector<scalar>& arguments) {
  std::string key = finder.name;
  for (std::size_t i = 0; i < arguments.size(); ++i)
    key += '\0' + parameter_text(finder.parameter(type, i), arguments[i]).value_or(std::string(1, '\1'));
  return key;
}

std::vector<std::string> keys_of(const finder_declaration& finder, const value& row) {
  std::vector<std::string> keys;
  for (const auto& arguments : finder.arguments_of(row)) keys.push_back(key_of(finder, row.type(), arguments));
  return keys;
}

// Returns the JSON that a jsonb column must contain (operator @>) for its row to match the finder's argument, such as
// [{"productName":"tea"}].
std::string containing(const field_spec& f, std::span<const std::size_t> inner, const scalar& argument) {
  if (f.kind == field_kind::list) return "[" + containing(f.parts.front(), inner, argument) + "]";
  if (f.kind != field_kind::record) return to_json_text(f, argument);
  const auto& part = f.parts[inner.front()];
  return "{\"" + std::string(part.name) + "\":" + containing(part, inner.subspan(1), argument) + "}";
}

std::string table_definition(const view_declaration& view, const std::string& schema) {
  const auto& type = *view.resource.row;
  const auto table = schema + "." + sql_name(view.resource.collection);
  auto sql = "CREATE TABLE " + table + " (id bigint PRIMARY KEY";
  for (const auto& f : type.fields) sql += "," + sql_name(f.name) + " " + column_type(f.kind);
  sql += ");\n";
  for (const auto& f : view.resource.finders) {
    if (f.sum_of) continue;
    std::string columns;
    // A B-tree rejects a row whose entry exceeds about 2,700 bytes. A hash index takes a text of any length.
    std::size_t bytes_left = 2600;
    for (std::size_t i = 0; i < f.fields.size(); ++i) {
      const auto field = f.fields[i];
      if (f.is_declared_index() && i > 0 && f.fields[i - 1] == field) continue;  // money has two entries, and one column
      const auto column = sql_name(type.fields[field].name);
      const auto& spec = type.fields[field];
      const auto bytes_max = 16 + (spec.kind == field_kind::text ? 4 * std::min(spec.max_length, bytes_left) : 0);
      if (spec.has_parts()) {
        sql.append("CREATE INDEX ON ").append(table).append(" USING gin (").append(column).append(" jsonb_path_ops);\n");
      } else if (bytes_max > bytes_left) {
        sql.append("CREATE INDEX ON ").append(table).append(" USING hash (").append(column).append(");\n");
      } else {
        columns.append(column).append(",");
        bytes_left -= bytes_max;
      }
    }
    if (!columns.empty()) sql.append("CREATE INDEX ON ").append(table).append(" (").append(columns).append("id);\n");
  }
  return sql;
}

// Reads and writes the PostgreSQL table of one view. This object is the table's only writer, and caches recently used rows, so most changes
// need no query. It runs on the thread of its connection. Its methods throw copy_failed.
class view_table final : public row_store {
 public:
  // `schema` is already quoted. `last_id` is the highest id that next_id() has ever returned. write() clears a cache that has more than
  // `cached_bytes_max`.
  view_table(connection& server, const view_declaration& view, const std::string& schema, shard_position in, std::uint64_t last_id,
             std::size_t cached_bytes_max)
      : server_(server),
        view_(view),
        table_(schema + "." + sql_name(view.resource.collection)),
        cached_bytes_max_(cached_bytes_max),
        in_(in),
        last_id_(last_id) {
    highest_ = highest_stored_ = std::stoull(*server_.query("SELECT coalesce(max(id), 0) FROM " + table_).front().front());
    has_all_last_ids_ = highest_ == 0;
  }

  value get(std::uint64_t id) override { return find(id).row; }
  void erase(std::uint64_t id) override { put(id, {}); }
  std::uint64_t next_id() override { return last_id_ = view_.next_row_id(last_id_, in_); }
  std::uint64_t last_id() const noexcept { return last_id_; }

  void put(std::uint64_t id, value row) override {
    const bool is_new = id > highest_;
    const bool changes_old_row = !is_new && !used_finders_.empty();
    auto& e = changes_old_row ? find(id) : rows_[id];
    const auto stays = [&](const finder_declaration* f) { return e.row && row && keys_of(*f, e.row) == keys_of(*f, row); };
    if (changes_old_row && !std::all_of(used_finders_.begin(), used_finders_.end(), stays)) {
      old_rows_changed_ = true;
      has_all_last_ids_ = false;
      for (const auto* const f : used_finders_)
        for (const auto* const r : {&e.row, &row})
          if (*r)
            for (const auto& key : keys_of(*f, *r)) key_bytes_ -= last_ids_.erase(key) * key.size();
    } else if (is_new && row) {
      for (const auto* const f : used_finders_)
        for (auto& key : keys_of(*f, row)) set_last_id(std::move(key), id);
    }
    set_row(e, std::move(row));
    if (!e.is_changed) changed_.push_back(id);
    e.is_changed = true;
    highest_ = std::max(highest_, id);
  }

  reference_row last(std::string_view name, const std::vector<scalar>& arguments) override {
    const auto& finders = view_.resource.finders;
    const auto finder = std::find_if(finders.begin(), finders.end(), [&](const auto& f) { return f.name == name; });
    if (finder == finders.end()) throw std::logic_error("view '" + view_.name + "' has no finder '" + std::string(name) + "'");
    const bool is_first = used_finders_.insert(&*finder).second;
    if (is_first && highest_ > 0) has_all_last_ids_ = false;
    if (is_first || old_rows_changed_) write();
    const auto key = key_of(*finder, *view_.resource.row, arguments);
    auto at = last_ids_.find(key);
    if (at == last_ids_.end() && has_all_last_ids_) return {};
    if (at == last_ids_.end()) at = set_last_id(key, last_stored(*finder, arguments));
    return at->second == 0 ? reference_row{} : reference_row{at->second, get(at->second)};
  }

  // Writes the changed rows to PostgreSQL, within the open transaction.
  void write() {
    std::string replaced, lines;
    for (const auto id : changed_) {
      auto& e = rows_[id];
      if (id <= highest_stored_) replaced += (replaced.empty() ? "" : ",") + std::to_string(id);
      if (e.row) {
        lines += std::to_string(id);
        append_columns(lines, e.row);
        lines += '\n';
      }
      e.is_changed = false;
    }
    if (!replaced.empty()) server_.query("DELETE FROM " + table_ + " WHERE id = ANY($1::bigint[])", {"{" + replaced + "}"});
    server_.copy(table_, lines);
    changed_.clear();
    old_rows_changed_ = false;
    highest_stored_ = highest_;
    constexpr std::size_t entry_bytes = 96;  // a node of the map, with its bucket
    if (row_bytes_ + rows_.size() * entry_bytes > cached_bytes_max_) {
      rows_.clear();
      row_bytes_ = 0;
    }
    if (key_bytes_ + last_ids_.size() * entry_bytes > cached_bytes_max_) {
      last_ids_.clear();
      key_bytes_ = 0;
      has_all_last_ids_ = false;
    }
  }

 private:
  struct entry {
    value row;
    bool is_changed = false;
  };

  void set_row(entry& e, value row) {
    row_bytes_ = row_bytes_ - memory_bytes_of(e.row) + memory_bytes_of(row);
    e.row = std::move(row);
  }

  std::unordered_map<std::string, std::uint64_t>::iterator set_last_id(std::string key, std::uint64_t id) {
    const auto [at, is_new] = last_ids_.insert_or_assign(std::move(key), id);
    if (is_new) key_bytes_ += at->first.size();
    return at;
  }

  entry& find(std::uint64_t id) {
    const auto [at, fresh] = rows_.try_emplace(id);
    if (fresh && id <= highest_stored_) {
      const auto& type = *view_.resource.row;
      const auto found = server_.query("SELECT id" + column_readings(type) + " FROM " + table_ + " WHERE id = $1", {std::to_string(id)});
      if (!found.empty()) set_row(at->second, row_from_columns(type, found.front()));
    }
    return at->second;
  }

  std::uint64_t last_stored(const finder_declaration& finder, const std::vector<scalar>& arguments) {
    auto sql = "SELECT coalesce(max(id), 0) FROM " + table_ + " WHERE true";
    std::vector<connection::value> parameters;
    for (std::size_t i = 0; i < arguments.size(); ++i) {
      const auto& f = view_.resource.row->fields[finder.fields[i]];
      parameters.push_back(f.has_parts() ? containing(f, finder.inner.at(i), arguments[i]) : parameter_text(f, arguments[i]));
      sql.append(" AND ").append(sql_name(f.name)).append(f.has_parts() ? " @> $" : " = $").append(std::to_string(parameters.size()));
    }
    return std::stoull(*server_.query(sql, parameters).front().front());
  }

  connection& server_;
  const view_declaration& view_;
  const std::string table_;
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

constexpr auto events_columns =
    "(event_offset bigint PRIMARY KEY, context text, id bigint, type text, recorded_at timestamptz, trace_id text, data jsonb)";

// The SQL comment on each schema that Crema has created. Only schemas with this comment are ever dropped, because a user's schema may have
// a similar name.
constexpr auto mark = "made by crema, and replaced by it";

// Returns the part of a schema's name or a lock's name that identifies the shard, such as "shard_2_". It is empty if the system has only
// one shard.
// FROZEN: in a system with one shard, the schema's name must not contain a shard number.
std::string shard_prefix(shard_position in) { return in.shards == 1 ? "" : "shard_" + std::to_string(in.shard) + "_"; }

// Formats bytes in the hex format of PostgreSQL's type bytea.
std::string bytea_text(std::string_view bytes) { return "\\x" + to_hex(bytes); }

std::string bytea_bytes(const std::string& hex) {
  std::string out;
  for (std::size_t at = 2; at + 1 < hex.size(); at += 2) out += static_cast<char>(std::stoi(hex.substr(at, 2), nullptr, 16));
  return out;
}

std::string union_of(const std::string& table, const std::vector<std::string>& schemas) {
  std::string sql;
  for (const auto& schema : schemas)
    sql += (sql.empty() ? "SELECT * FROM " : " UNION ALL SELECT * FROM ") + sql_name(schema) + "." + sql_name(table);
  return sql;
}

// Returns the SQL expression that sums a column over the shards' copies of one row. For money, the sum is NULL if the amounts have
// different currencies.
std::string total_of(const field_spec& f) {
  const auto column = sql_name(f.name), none = "'" + std::string(no_currency) + "'";
  if (!f.is_money) return "sum(" + column + ")::bigint";
  const auto currency = "nullif(" + column + "->>'currency', " + none + ")";
  return "CASE WHEN count(DISTINCT " + currency + ") < 2 THEN jsonb_build_object('amount', sum((" + column +
         "->>'amount')::bigint), 'currency', coalesce(max(" + currency + "), " + none + ")) END";
}

class postgresql_copy final : public view_copy {
 public:
  postgresql_copy(const system_declaration& system, copy_settings settings, shard_position in)
      : system_(system), settings_(std::move(settings)), in_(in) {}

  std::string open(std::string_view timeline, const std::stop_token& stop) override {
    tables_.clear();
    events_.clear();
    in_transaction_ = false;
    server_.open(settings_.url, settings_.password, stop);
    if (const auto encoding = server_.query("SHOW server_encoding").front().front(); encoding != "UTF8")
      throw copy_failed("the database is encoded in " + *encoding + ": create one with ENCODING 'UTF8'");
    // The advisory lock is released when the connection ends. Short keepalives make PostgreSQL notice a lost node soon, so that another
    // node can take over.
    server_.query(
        "SET client_min_messages = warning; SET tcp_keepalives_idle = 10; SET tcp_keepalives_interval = 5; SET tcp_keepalives_count = 3");
    if (server_.query("SELECT pg_try_advisory_lock(hashtext('crema'), hashtext($1))", {system_.name + shard_prefix(in_)}).front().front() !=
        "t")
      throw copy_failed("another node already copies to this PostgreSQL database; give each installation its own database");
    server_.query("BEGIN");
    find_or_make_schema(std::string(timeline));
    server_.query("COMMIT");

    const auto stored = server_.query("SELECT checkpoint, ids, published FROM " + copies_ + " WHERE schema = $1", {schema_}).front();
    const auto ids = json_or_throw(stored[1].value_or("{}"));
    is_published_ = stored[2] == "t";
    for (const auto& v : system_.views)
      tables_.push_back(std::make_unique<view_table>(server_, v, sql_name(schema_), in_, ids.value(v.name, std::uint64_t{0}),
                                                     settings_.cached_bytes_max));
    return bytea_bytes(stored[0].value_or(""));
  }

  void close() noexcept override { server_.close(); }
  void give_up() override { server_.query("UPDATE " + copies_ + " SET timeline = '' WHERE schema = $1", {schema_}); }

  row_store& rows_of(const view_declaration& view) override {
    begin();  // a table may have to write before the commit
    return *tables_.at(view.index);
  }

  void add(const stored_event& e) override {
    events_ += std::to_string(e.offset * in_.shards + in_.shard) + '\t' + system_.contexts[e.context].name + '\t' + std::to_string(e.id) +
               '\t' + std::string(e.event.type().name) + '\t' + to_iso_text(e.at) + '\t' + trace_id_text(e.trace) + '\t';
    std::string data = "{";
    append_json_fields(data, e.event.type(), e.event.data());
    append_copy_text(events_, data + "}");
    events_ += '\n';
  }

  void commit(const progress& p) override {
    begin();
    auto ids = nlohmann::json::object();
    for (const auto& v : system_.views) {
      auto& table = *tables_[v.index];
      table.write();
      if (table.last_id() > 0) ids[v.name] = table.last_id();
    }
    server_.copy(sql_name(schema_) + ".events", events_);
    events_.clear();
    const auto up_to = p.up_to.ms == 0 ? std::nullopt : connection::value(to_iso_text(p.up_to));
    server_.query("UPDATE " + copies_ + " SET position = $2, up_to = coalesce($3::timestamptz, up_to), checkpoint = $4::bytea," +
                      " ids = $5::jsonb, incomplete = $6::jsonb WHERE schema = $1",
                  {schema_, std::to_string(p.position * in_.shards + in_.shard), up_to, bytea_text(p.checkpoint), dump_json(ids),
                   dump_json(nlohmann::json(p.incomplete))});
    if (p.caught_up && !is_published_) publish();
    server_.query("COMMIT");
    in_transaction_ = false;
    is_published_ = is_published_ || p.caught_up;
  }

 private:
  std::string definition(const std::string& schema) const {
    std::string sql;
    for (const auto& v : system_.views) sql += table_definition(v, schema);
    sql += "CREATE TABLE " + schema + ".events " + events_columns + ";\n";
    return sql + "CREATE INDEX ON " + schema + ".events (context, id);\n";
  }

  void find_or_make_schema(const std::string& timeline) {
    // The lock lets one shard at a time create objects. If two sessions run CREATE … IF NOT EXISTS concurrently, one of them can fail.
    server_.query("SELECT pg_advisory_xact_lock(hashtext('crema'), hashtext($1))", {system_.name + " is made"});
    server_.query("CREATE SCHEMA IF NOT EXISTS " + sql_name(system_.name));
    server_.query(
        "CREATE TABLE IF NOT EXISTS " + copies_ +
        " (schema text PRIMARY KEY, published boolean NOT NULL, position bigint NOT NULL, up_to timestamptz, timeline text NOT NULL,"
        " made_by text NOT NULL, checkpoint bytea, ids jsonb, incomplete jsonb)");
    server_.query("CREATE OR REPLACE FUNCTION " + require_complete_ +
                  "(view_name text, is_incomplete boolean) RETURNS boolean STABLE PARALLEL SAFE LANGUAGE plpgsql AS $$ BEGIN"
                  " IF is_incomplete THEN RAISE 'the view % is incomplete; the log of the node says why', view_name; END IF;"
                  " RETURN true; END $$");
    server_.query("ALTER TABLE " + copies_ + " ADD COLUMN IF NOT EXISTS shard integer NOT NULL DEFAULT 0," +
                  " ADD COLUMN IF NOT EXISTS shards integer NOT NULL DEFAULT 1");
    auto made_by = definition("");
    for (const auto& v : system_.views) {
      made_by += definition_of(v) + '\n';
      // The PostgreSQL tables use the current names of fields and enum values, so renaming one of them must rebuild the tables.
      for_each_field(v.resource.row->fields, [&](const field_spec& f) {
        made_by.append(f.name);
        for (const auto text : f.literals) made_by.append(" ").append(text);
      });
    }
    const auto found = server_.query(
        "SELECT schema FROM " + copies_ + " WHERE timeline = $1 AND made_by = $2 ORDER BY published DESC LIMIT 1", {timeline, made_by});
    if (!found.empty()) {
      schema_ = *found.front().front();
      return;
    }
    const auto prefix = system_.name + "_copy_" + shard_prefix(in_);
    int number = 1;
    while (!server_.query("SELECT 1 FROM pg_namespace WHERE nspname = $1", {snake_case(prefix + std::to_string(number))}).empty()) ++number;
    schema_ = prefix + std::to_string(number);
    server_.query("CREATE SCHEMA " + sql_name(schema_) + "; COMMENT ON SCHEMA " + sql_name(schema_) + " IS '" + mark + "'");
    server_.query(definition(sql_name(schema_)));
    server_.query(
        "INSERT INTO " + copies_ + " (schema, published, position, timeline, made_by, shard, shards) VALUES ($1, false, 0, $2, $3, $4, $5)",
        {schema_, timeline, made_by, std::to_string(in_.shard), std::to_string(in_.shards)});
  }

  void begin() {
    if (!in_transaction_) server_.query("BEGIN");
    in_transaction_ = true;
  }

  // Points the SQL views at this copy's tables, and drops the replaced schemas. With several shards, the views switch only when the copies
  // of all shards have caught up.
  void publish() {
    const auto shard = std::to_string(in_.shard), shards = std::to_string(in_.shards);
    server_.query("SELECT pg_advisory_xact_lock(hashtext('crema'), hashtext($1))", {system_.name + " is published"});
    server_.query("UPDATE " + copies_ + " SET published = true WHERE schema = $1", {schema_});
    server_.query("DELETE FROM " + copies_ + " WHERE shard = $1 AND shards = $2 AND schema <> $3", {shard, shards, schema_});
    std::vector<std::string> schemas;
    for (const auto& row : server_.query("SELECT schema FROM " + copies_ + " WHERE published AND shards = $1 ORDER BY shard", {shards}))
      schemas.push_back(*row.front());
    if (schemas.size() < in_.shards) return;
    publish("events", union_of("events", schemas));
    for (const auto& v : system_.views) publish(v.resource.collection, query_of(v, schemas));
    server_.query("DELETE FROM " + copies_ + " WHERE shards <> $1", {shards});
    // One statement reads both lists, because another shard may be adding its schema. The catalog has the names as sql_name() writes them.
    const auto names = server_.query("SELECT schema, true FROM " + copies_ + " UNION ALL SELECT nspname, false FROM pg_namespace" +
                                         " WHERE starts_with(nspname, $1) AND obj_description(oid, 'pg_namespace') = $2",
                                     {snake_case(system_.name + "_copy_"), mark});
    std::map<std::string, bool> is_listed;
    for (const auto& row : names) is_listed[snake_case(*row.front())] |= row.back() == "t";
    for (const auto& [schema, stays] : is_listed)
      if (!stays) server_.query("DROP SCHEMA " + sql_name(schema) + " CASCADE");
  }

  std::string query_of(const view_declaration& view, const std::vector<std::string>& schemas) const {
    const auto name = "'" + view.resource.collection + "'";
    const auto from = " FROM (" + union_of(view.resource.collection, schemas) + ") parts WHERE " + require_complete_ + "(" + name +
                      ", EXISTS (SELECT FROM " + copies_ + " WHERE published AND incomplete ? " + name + "))";
    if (!view.adds_up()) return "SELECT *" + from;
    std::string columns = "id", groups = "id";
    const auto& fields = view.resource.row->fields;
    for (std::size_t at = 0; at < fields.size(); ++at) {
      const auto column = sql_name(fields[at].name);
      columns += "," + (view.adds_up(at) ? total_of(fields[at]) + " AS " + column : column);
      if (!view.adds_up(at)) groups += "," + column;
    }
    return "SELECT " + columns + from + " GROUP BY " + groups;
  }

  // Creates or replaces one SQL view. A new version of a system normally only appends columns, which preserves dependent objects and
  // grants. After any other change of the columns, the view is dropped and created again. That fails if a user's object depends on the
  // view.
  void publish(const std::string& name, const std::string& query) {
    const auto view = sql_name(system_.name) + "." + sql_name(name);
    const auto definition = " VIEW " + view + " AS " + query;
    server_.query("SAVEPOINT before");
    try {
      server_.query("CREATE OR REPLACE" + definition);
    } catch (const copy_failed&) { server_.query("ROLLBACK TO before; DROP VIEW IF EXISTS " + view + "; CREATE" + definition); }
  }

  const system_declaration& system_;
  const copy_settings settings_;
  const shard_position in_;
  const std::string copies_ = sql_name(system_.name) + ".copies";  // the table that lists the copies and their progress
  const std::string require_complete_ = sql_name(system_.name) + ".require_complete";
  connection server_;

  // The following members describe the current connection, and are set again by open().
  std::string schema_;         // the schema that has this copy's tables
  bool is_published_ = false;  // whether this copy has caught up and was published
  bool in_transaction_ = false;
  std::vector<std::unique_ptr<view_table>> tables_;  // by the view's index
  std::string events_;                               // the events since the last commit, as lines for COPY
};

}  // namespace

std::optional<std::set<std::string>> options_in(const std::string& url) {
  const std::unique_ptr<PQconninfoOption, decltype(&::PQconninfoFree)> all(::PQconninfoParse(url.c_str(), nullptr), ::PQconninfoFree);
  if (!all || !(url.starts_with("postgresql://") || url.starts_with("postgres://"))) return std::nullopt;
  std::set<std::string> given;
  for (const auto* option = all.get(); option->keyword != nullptr; ++option)
    if (option->val != nullptr) given.insert(option->keyword);
  return given;
}

std::shared_ptr<view_copy> make_postgresql_copy(const system_declaration& system, const copy_settings& settings, shard_position in) {
  return settings.url.empty() ? nullptr : std::make_shared<postgresql_copy>(system, settings, in);
}

}  // namespace crema::postgresql
