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
constexpr auto export_path = "/export.ndjson";
constexpr int retries_max = 10;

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

class sql_table {
 public:
  sql_table(std::string name, flat_table table) : name_(std::move(name)), table_(std::move(table)) {
    std::erase_if(table_.columns, [&](const auto& c) { return table_.repeats(c) && !c.is_key(); });
    std::set<std::string> taken;
    for (const auto& c : table_.columns) {
      const auto column = enclosed(distinct_name(c.sql_name(), taken), '"');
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

parsed_json json_in(std::string_view text, const char* target) {
  auto document = parse_json(text);
  if (!document) throw command_failed(std::string("The response to ") + target + " is not JSON; does --url point to a Crema node?");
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
  const auto response = node.send(node.request("GET", "/profile"));
  if (response.status != 200) node.fail(response);
  const auto profiles = json_in(response.body, "/profile");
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

struct exported_collection {
  const resource_declaration* declared = nullptr;
  std::vector<sql_table> tables{};  // the first has the rows, and the others have the items of their lists
};

// Writes the rows in one line of the node's response.
void copy_rows(std::string_view line, std::vector<exported_collection>& collections, output_directory& to) {
  auto listed = json_in(line, export_path);
  const auto name = member_of(listed.root, "collection").text;
  const auto of = std::ranges::find(collections, name, [](const auto& c) { return std::string_view(c.declared->collection); });
  const auto rows = std::ranges::find(listed.root.items, std::string_view("rows"), &json_node::name);
  if (of == collections.end() || rows == listed.root.items.end()) fail_as_other_program("The node has sent rows of an unknown collection.");
  for (auto& resource : rows->items) {
    const auto id = number_from<std::uint64_t>(member_of(resource, "id").text);
    if (!id) fail_as_other_program("A row of /" + of->declared->collection + " has no id.");
    std::erase_if(resource.items, [](const json_node& member) { return member.name == "id"; });
    const auto row = read_response_row(*of->declared->row, resource);
    if (!row)
      fail_as_other_program("The field '" + row.why().field + "' of /" + of->declared->collection + " differs from this program's.");
    for (auto& table : of->tables) table.add(*id, *row);
  }
  for (auto& table : of->tables) table.flush(to);
}

// All rows come in one response, because they must show one state. So a response that breaks off cannot be resumed.
void copy_all_rows(const remote& node, std::vector<exported_collection>& collections, output_directory& to) {
  std::string unfinished;
  const auto on_chunk = [&](std::string_view chunk) {
    for (auto end = chunk.find('\n'); end != std::string_view::npos; end = chunk.find('\n')) {
      copy_rows(unfinished.append(chunk.substr(0, end)), collections, to);
      unfinished.clear();
      chunk.remove_prefix(end + 1);
    }
    unfinished.append(chunk);
  };
  const auto download = [&] { return node.send(node.request("GET", export_path, {}, std::chrono::seconds(0)), on_chunk); };
  auto a = download();
  for (int retries = 0; retries < retries_max && is_transient(a); ++retries) {
    std::this_thread::sleep_for(a.retry_after.value_or(std::chrono::milliseconds(0)));
    a = download();
  }
  if (a.status == 401 || a.status == 403)
    throw command_failed("The node rejected the request to list all collections (" + std::to_string(a.status) +
                         "). Give a manager's token with --token or CREMA_TOKEN.");
  if (a.status != 200) node.fail(a);
  if (!unfinished.empty()) throw command_failed("The node's response ended in the middle of a line; export again.");
}

}  // namespace

int export_tables(const remote& node, const std::vector<system_declaration>& systems, const std::filesystem::path& directory) {
  const auto served = served_collections(node, systems);
  output_directory to(directory);
  std::set<std::string> names;
  std::vector<exported_collection> collections;
  for (const auto* const one : served) {
    auto& tables = collections.emplace_back(exported_collection{one}).tables;
    for (const auto& flat : flat_tables_of(*one->row))
      tables.emplace_back(distinct_name(snake_case(one->collection + (flat.list.empty() ? "" : ".") + flat.list), names), flat);
  }
  copy_all_rows(node, collections, to);
  std::string creates, copies;
  auto summaries = json::array();
  for (const auto& collection : collections)
    for (const auto& table : collection.tables) {
      creates += table.create_statement();
      copies += table.copy_statement();
      summaries.push_back(table.summary());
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
