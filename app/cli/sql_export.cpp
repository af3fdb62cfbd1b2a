#include "app/cli/sql_export.hpp"

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <nlohmann/json.hpp>
#include <set>
#include <thread>

#include "core/base/text/text.hpp"
#include "core/encoding/flat_table.hpp"
#include "core/encoding/json.hpp"

namespace crema::cli {

namespace {

using nlohmann::json;

// Values are always quoted, so that an empty text differs from null.
constexpr auto copy_options = R"((FORMAT csv, HEADER, AUTO_DETECT false, DELIMITER ',', QUOTE '"', ESCAPE '"', ALLOW_QUOTED_NULLS false))";
constexpr auto first_page_query = "?sort=id&size=1000";
constexpr int page_retries_max = 10;

// Removes the files that it has written, unless keep() is called.
class output_directory {
 public:
  explicit output_directory(std::filesystem::path path) : path_(std::move(path)) {
    std::error_code error;
    std::filesystem::create_directories(path_, error);
    if (error) throw command_failed(path_.string() + " cannot be created: " + error.message());
    if (!std::filesystem::is_empty(path_)) throw usage_error(path_.string() + " is not empty; choose a new or empty directory");
  }
  ~output_directory() {
    std::error_code ignored;
    for (const auto& name : written_) std::filesystem::remove(path_ / name, ignored);
  }
  output_directory(const output_directory&) = delete;
  output_directory& operator=(const output_directory&) = delete;

  void append(const std::string& name, std::string_view text) {
    written_.insert(name);
    std::ofstream file(path_ / name, std::ios::binary | std::ios::app);
    file << text;
    file.close();
    if (!file) throw command_failed((path_ / name).string() + " cannot be written: " + std::generic_category().message(errno));
  }
  void keep() noexcept { written_.clear(); }

 private:
  std::filesystem::path path_;
  std::set<std::string> written_;
};

// The DECIMAL types are wide enough for a 64-bit integer part.
std::string sql_type_of(const flat_table::column& c) {
  if (c.is == flat_table::role::amount) return "DECIMAL(22, 3)";
  if (c.holds(field_kind::decimal)) return "DECIMAL(25, 6)";
  if (c.is == flat_table::role::currency || c.holds(field_kind::text) || c.holds(field_kind::literal)) return "VARCHAR";
  if (c.holds(field_kind::boolean)) return "BOOLEAN";
  if (c.holds(field_kind::time)) return "TIMESTAMPTZ";
  if (c.holds(field_kind::date)) return "DATE";
  return c.is == flat_table::role::id ? "UBIGINT" : "BIGINT";
}

// A key column has the same name in every table, so that tables can be joined with JOIN … USING.
std::string sql_name_of(const flat_table::column& c) {
  if (c.is_key()) return snake_case(c.prefix + c.name);
  return snake_case(c.is == flat_table::role::amount ? c.name.substr(0, c.name.rfind('.')) : c.name);
}

class sql_table {
 public:
  sql_table(std::string name, flat_table table) : name_(std::move(name)), table_(std::move(table)) {
    std::erase_if(table_.columns, [&](const auto& c) { return table_.repeats(c) && !c.is_key(); });
    std::set<std::string> taken;
    for (const auto& c : table_.columns) {
      const auto column = enclosed(distinct_name(sql_name_of(c), taken), '"');
      definitions_.append(definitions_.empty() ? "\n  " : ",\n  ").append(column).append(" ").append(sql_type_of(c));
      unwritten_.append(column).append(",");
    }
    unwritten_.back() = '\n';
  }

  void add(std::uint64_t id, const value& row) {
    table_.for_each_line(id, row, [&](const flat_table::line& line) {
      for (const auto& c : table_.columns) {
        if (const auto cell = line.text(c)) unwritten_ += enclosed(*cell, '"');
        unwritten_ += ',';
      }
      unwritten_.back() = '\n';
      ++rows_;
    });
  }
  void flush(output_directory& to) {
    to.append(file(), unwritten_);
    unwritten_.clear();
  }

  std::string create_statement() const { return "CREATE TABLE " + enclosed(name_, '"') + " (" + definitions_ + "\n);\n"; }
  std::string copy_statement() const {
    return "COPY " + enclosed(name_, '"') + " FROM " + enclosed(file(), '\'') + " " + copy_options + ";\n";
  }
  json summary() const { return {{"table", name_}, {"rows", rows_}}; }

 private:
  std::string file() const { return name_ + ".csv"; }

  std::string name_;
  flat_table table_;
  std::string definitions_, unwritten_;
  std::uint64_t rows_ = 0;
};

[[noreturn]] void fail_as_other_program(const std::string& difference) {
  throw command_failed(difference + " Export with the same program and version that the node runs.");
}

// Returns whether a retry is likely to succeed soon, as after a rate limit, overload or an election. Returns false for a view that is still
// being built, because the build may take hours.
bool is_transient(const outbound::response& a) {
  return a.status == 429 || text_at(json_or_discarded(a.body), "type", long_text).ends_with("/problems/overloaded");
}

// Fetches a JSON document. Unlike remote::fetch(), this function keeps decimals exact, and retries after transient errors.
parsed_json fetch_exactly(const remote& node, const std::string& target) {
  auto a = node.send(node.request("GET", target));
  for (int retries = 0; retries < page_retries_max && is_transient(a); ++retries) {
    std::this_thread::sleep_for(a.retry_after.value_or(std::chrono::milliseconds(0)));
    a = node.send(node.request("GET", target));
  }
  if (a.status == 401 || a.status == 403)
    throw command_failed("The node rejected the request to list " + target.substr(0, target.find('?')) + " (" + std::to_string(a.status) +
                         "). Give a manager's token with --token or CREMA_TOKEN.");
  if (a.status != 200) node.fail(a);
  node.require_all_shards();
  auto document = parse_json(a.body);
  if (!document) throw command_failed("The response to " + target + " is not JSON; does --url point to a Crema node?");
  return std::move(*document);
}

// Returns the named member of the object, or a JSON null if there is no such member.
const json_node& member_of(const json_node& object, std::string_view name) {
  static const json_node none;
  const auto* const found = object.find(name);
  return found != nullptr ? *found : none;
}

// Finds the system that declares exactly the collections that the node serves, and returns these collections.
std::vector<const resource_declaration*> served_collections(const remote& node, const std::vector<system_declaration>& systems) {
  const auto profiles = fetch_exactly(node, "/profile");
  const auto& links = member_of(profiles.root, "_links");
  for (const auto& system : systems) {
    std::vector<const resource_declaration*> all;
    for (const auto& context : system.contexts)
      if (context.resource) all.push_back(&*context.resource);
    for (const auto& view : system.views) all.push_back(&view.resource);
    const auto is_served = [&](const auto* one) { return links.find(one->collection) != nullptr; };
    if (links.items.size() == all.size() + (links.find("self") != nullptr ? 1 : 0) && std::ranges::all_of(all, is_served)) return all;
  }
  fail_as_other_program("The node's collections differ from those of this program.");
}

// Returns the URL of a link, or an empty string if there is no such link.
std::string href_of(const json_node& resource, const char* relation) {
  return std::string(member_of(member_of(member_of(resource, "_links"), relation), "href").text);
}

// Exports one collection. A row's lists are exported to separate tables. Each row is fetched only once, and written to all these tables, so
// the tables are consistent with each other. Of the `next` link to the following page, only the query string is used, so that the token is
// never sent to a host other than --url.
void copy_rows(const remote& node, const resource_declaration& from, std::vector<sql_table>& tables, output_directory& to) {
  for (std::string next = first_page_query; !next.empty();) {
    const auto listed = fetch_exactly(node, "/" + from.collection + next.substr(next.find('?')));
    const auto& rows = member_of(member_of(listed.root, "_embedded"), from.collection);
    if (!rows.is(json_kind::array)) fail_as_other_program("The response to /" + from.collection + " has no rows.");
    for (auto resource : rows.items) {
      const auto self = href_of(resource, "self");
      const auto id = std::stoull(self.substr(self.rfind('/') + 1));
      std::erase_if(resource.items, [](const json_node& member) { return member.name == "id" || member.name == "_links"; });
      const auto row = read_response_row(*from.row, resource);
      if (!row) fail_as_other_program("The field '" + row.why().field + "' of /" + from.collection + " differs from this program's.");
      for (auto& table : tables) table.add(id, *row);
    }
    for (auto& table : tables) table.flush(to);
    next = href_of(listed.root, "next");
  }
}

}  // namespace

int export_tables(const remote& node, const std::vector<system_declaration>& systems, const std::filesystem::path& directory) {
  const auto collections = served_collections(node, systems);
  output_directory to(directory);
  std::set<std::string> names;
  std::string creates, copies;
  auto summaries = json::array();
  for (const auto* const one : collections) {
    std::vector<sql_table> tables;
    for (const auto& flat : flat_tables_of(*one->row))
      tables.emplace_back(distinct_name(snake_case(one->collection + (flat.list.empty() ? "" : ".") + flat.list), names), flat);
    copy_rows(node, *one, tables, to);
    for (const auto& table : tables) {
      creates += table.create_statement();
      copies += table.copy_statement();
      summaries.push_back(table.summary());
    }
  }
  // These files are written last, so that an export that was killed cannot be imported.
  to.append("load.sql", copies);
  to.append("schema.sql", creates);
  to.keep();
  return node.print(summaries, [&](const json& all) {
    print_table(node.out, all, {"table", "rows"}, "This system has no collections.");
    node.out << "\nLoad them in DuckDB with: IMPORT DATABASE " << enclosed(directory.string(), '\'') << ";\n";
  });
}

}  // namespace crema::cli
