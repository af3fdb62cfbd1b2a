// What is on disk under a name or a number: behaviors/<system>/names.md, written from the declaration. It changes only by what is added.
//   CREMA_WRITE_DOCS=1 behaviors_tests 'names: *'
#include <algorithm>
#include <catch2/catch.hpp>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "tests/support/source_directory.hpp"
#include "tests/support/systems.hpp"

namespace crema::names_test {

namespace {

using cells = std::vector<std::string>;

std::string marked(std::string_view name) { return "`" + std::string(name) + "`"; }

std::string joined(const cells& all, std::string_view between = ", ") {
  std::string text;
  for (const auto& one : all) text.append(text.empty() ? "" : between).append(one);
  return text;
}

std::string table_of(const std::string& heading, const cells& head, const std::vector<cells>& lines) {
  std::string text = "\n## " + heading + "\n\n| " + joined(head, " | ") + " |\n|" + joined(cells(head.size(), " --- "), "|") + "|\n";
  for (auto line : lines) {
    line.resize(head.size());
    for (const auto& cell : line) text.append("| ").append(cell).append(cell.empty() ? "" : " ");
    text += "|\n";
  }
  return text;
}

// As the table `schemas` keeps it, on one line: docs/formats/record.md.
cells line_of(const record_type& type) {
  constexpr std::string_view letters = "idbtmylra";
  cells fields;
  for (const auto& f : type.fields)
    fields.push_back(std::string(f.name) + " " + letters.at(static_cast<std::size_t>(f.kind)) + (f.nullable ? "?" : ""));
  const auto version = type.version > 1 ? " (version " + std::to_string(type.version) + ")" : "";
  return {marked(type.name), (fields.empty() ? "(none)" : joined(fields)) + version};
}

cells finders_of(const resource_declaration& r) {
  cells line{marked(r.collection)};
  for (const auto& f : r.finders) {
    const auto& fields = r.row->fields;
    cells names, only;
    for (const auto at : f.fields) names.emplace_back(fields.at(at).name);
    for (const auto literal : f.among) only.push_back(marked(fields.at(f.fields.front()).literals.at(static_cast<std::size_t>(literal))));
    line.push_back(marked(f.name) + " (" + joined(names) + ")" + (only.empty() ? "" : ", only " + joined(only)) +
                   (f.up_to ? ", up to" : "") +
                   (f.sum_of        ? ", a sum"
                    : f.plain_array ? ", a plain array"
                                    : ""));
  }
  return line;
}

std::vector<cells> literals_of(const system_declaration& system) {
  std::vector<cells> lines;
  for (const auto* type : system.all_types())
    for (const auto& f : type->fields) {
      if (f.kind != field_kind::literal) continue;
      cells literals;
      for (const auto literal : f.literals) literals.push_back(marked(literal));
      lines.push_back({marked(std::string(type->name) + "." + std::string(f.name)), joined(literals)});
    }
  return lines;
}

std::string page_of(const system_declaration& system) {
  std::vector<cells> contexts, views, finders, states, events, commands, rows;
  std::size_t most = 0;
  const auto add_finders = [&](const resource_declaration& r) { most = std::max(most, finders.emplace_back(finders_of(r)).size()); };
  for (const auto& c : system.contexts) {
    contexts.push_back(
        {std::to_string(c.index), marked(c.name), c.state == nullptr ? "none" : marked(c.state->name), c.key_of ? "a key" : ""});
    if (c.resource) add_finders(*c.resource);
    if (c.state != nullptr) states.push_back(line_of(*c.state));
    for (const auto& h : c.events) events.push_back(line_of(*h.type));
    for (const auto& h : c.commands) commands.push_back(line_of(*h.type));
  }
  for (const auto& v : system.views) {
    views.push_back({std::to_string(v.index), marked(v.name), std::to_string(v.context)});
    add_finders(v.resource);
    rows.push_back(line_of(*v.resource.row));
  }
  cells positions{"collection"};
  while (positions.size() < most) positions.push_back(std::to_string(positions.size() - 1));
  return "# Frozen names: " + system.name + "\n\nHow to read and how to change this page: [names.md](../../docs/formats/names.md).\n" +
         table_of("Contexts", {"number", "name", "state", "found by"}, contexts) + table_of("Views", {"number", "name", "context"}, views) +
         table_of("Finders", positions, finders) + table_of("States", {"type", "fields"}, states) +
         table_of("Events", {"type", "fields"}, events) + table_of("Commands", {"type", "fields"}, commands) +
         table_of("View rows", {"type", "fields"}, rows) + table_of("Literals", {"field", "literals"}, literals_of(system));
}

/// The lines of a table that are no longer there, or go on from there.
cells lost(const std::string& before, const std::string& now) {
  cells all;
  std::istringstream in(before);
  for (std::string line; std::getline(in, line);) {
    if (!line.starts_with("| ")) continue;
    const auto said = "\n" + line.substr(0, std::min(line.find_last_not_of(" |") + 1, line.find(" (version ")));
    if (now.find(said + ", ") == std::string::npos && now.find(said + " ") == std::string::npos) all.push_back(line);
  }
  return all;
}

std::string text_of(const std::filesystem::path& page) {
  std::ostringstream text;
  text << std::ifstream(page).rdbuf();
  return text.str();
}

constexpr std::string_view by_hand = "\n## Texts\n";  // what is within texts, which no declaration knows

}  // namespace

TEST_CASE("names: each system's page says what is on disk, and loses nothing when it is written anew") {
  for (const auto& name : system_names()) {
    const auto path = source_directory() / "behaviors" / name / "names.md";
    INFO("behaviors/" << name << "/names.md is written by CREMA_WRITE_DOCS=1 behaviors_tests 'names: *'");
    const auto written = text_of(path);
    const auto texts = written.find(by_hand);
    const auto page = page_of(find_system(name)) + (texts == std::string::npos ? "" : written.substr(texts));
    CHECK(lost(written, page) == cells{});  // it is in somebody's data
    if (std::getenv("CREMA_WRITE_DOCS") != nullptr) std::ofstream(path) << page;
    CHECK(text_of(path) == page);
  }
}

TEST_CASE("names: the index says what is of every system") {
  const auto line = line_of(type_of<notification>());
  CHECK(text_of(source_directory() / "docs/formats/names.md").find("| " + line[0] + " | " + line[1] + " |") != std::string::npos);
}

TEST_CASE("names: what is renamed, reordered, retyped or taken away is lost, in each type, and what is added is not") {
  for (const auto& name : system_names()) {
    const auto system = find_system(name);
    const auto page = page_of(system);
    for (const auto* type : system.all_types()) {
      if (type == &type_of<notification>() || type->fields.empty()) continue;
      INFO(name << " " << type->name);
      const auto loses = [&](const record_type& changed) {
        const auto before = line_of(*type), now = line_of(changed);
        auto other = page;
        const auto line = "| " + before[0] + " | " + before[1] + " |";
        other.replace(other.find(line), line.size(), "| " + now[0] + " | " + now[1] + " |");
        return !lost(page, other).empty();
      };
      auto added = *type;
      added.fields.push_back(type_of<notification>().fields.front());
      CHECK_FALSE(loses(added));
      auto renamed = *type;
      renamed.fields.back().name = "other";
      CHECK(loses(renamed));
      auto retyped = *type;
      retyped.fields.front().nullable = !retyped.fields.front().nullable;
      CHECK(loses(retyped));
      auto less = *type;
      less.fields.pop_back();
      CHECK(loses(less));
      if (type->fields.size() < 2) continue;
      auto reordered = *type;
      std::swap(reordered.fields.front(), reordered.fields.back());
      CHECK(loses(reordered));
    }
  }
}

TEST_CASE("names: a finder at another place and literals in another order are lost") {
  auto system = find_system("rewards");
  const auto page = page_of(system);
  auto& finders = system.views.at(0).resource.finders;
  std::swap(finders.at(0), finders.at(1));
  CHECK(lost(page, page_of(system)).size() == 1);
  CHECK(lost("| `order.status` | `Ordered`, `OrderCanceled` |", "\n| `order.status` | `OrderCanceled`, `Ordered` |").size() == 1);
  CHECK(lost("| `order.status` | `Ordered` |", "\n| `order.status` | `Ordered`, `OrderCanceled` |").empty());
}

}  // namespace crema::names_test
