// `crema books`: each book with both of its sides, then what differs, with what to do next.
#include <algorithm>
#include <nlohmann/json.hpp>
#include <ostream>

#include "app/cli/remote.hpp"
#include "app/cli/terminal.hpp"
#include "behaviors/core/json.hpp"

namespace crema::cli {

namespace {

using nlohmann::json;

json member(const json& of, const char* key) {
  const auto at = of.is_object() ? of.find(key) : of.end();
  return at == of.end() ? json() : *at;
}

std::string amount_at(const json& j, const char* key) {
  const auto amount = member(j, key);
  return amount.is_number_integer() ? dump_json(amount) : "?";
}

// "orders 12"
std::string side(const json& book, const char* which) {
  const auto its = member(book, which);
  return text_at(its, "name") + " " + amount_at(its, "sum");
}

void print_differences(std::ostream& out, const json& book) {
  const auto all = member(book, "differences");
  if (!all.is_array() || all.empty()) return;
  out << '\n' << text_at(book, "says") << '\n';
  for (const auto& d : all) {
    auto since = text_at(d, "since").substr(0, 19);
    std::replace(since.begin(), since.end(), 'T', ' ');
    out << "  " << since << "  " << text_at(d, "status") << "  " << text_at(d, "of") << ": " << text_at(member(book, "left"), "name") << ' '
        << amount_at(d, "left") << ", " << text_at(member(book, "right"), "name") << ' ' << amount_at(d, "right") << '\n';
  }
  if (const auto open = number_at(book, "open"); open > all.size()) out << "  … and " << open - all.size() << " more\n";
  if (const auto groups = number_at(book, "groups"); groups > 0)
    out << "  … and more in " << counted(groups, "group", "groups") << " of 1,024 numbers (books.openMax)\n";
}

std::string advice(const json& books) {
  for (const auto* status : {"broken", "pending"})
    for (const auto& b : books)
      for (const auto& d : member(b, "differences"))
        if (text_at(d, "status") == status) {
          const auto trace = "What led to the first: crema trace " + text_at(d, "of");
          return *status == 'b' ? trace + ". What waits: crema outbox"
                                : "Something is under way, or was given up (crema deadletters list). " + trace;
        }
  return {};
}

}  // namespace

int show_books(const http_client& node, const screen& s) {
  const auto document = fetch(node, s, "/actuator/books");
  if (!document) return 1;
  const int code = text_at(*document, "status") == "broken" ? 1 : 0;
  if (s.json) {
    s.out << dump_json(*document, 2) << '\n';
    return code;
  }
  const auto books = member(*document, "books");
  json rows = json::array();
  for (const auto& b : books)
    rows.push_back(
        {{"book", text_at(b, "name")}, {"status", text_at(b, "status")}, {"left", side(b, "left")}, {"right", side(b, "right")}});
  print_table(s.out, rows, {"book", "status", "left", "right"}, "This system has no books.");
  for (const auto& b : books) print_differences(s.out, b);
  if (const auto behind = number_at(*document, "behind"); behind > 0)
    s.out << "\nNot counted yet: " << counted(behind, "event", "events") << '\n';
  if (const auto words = advice(books); !words.empty()) s.out << '\n' << words << '\n';
  return code;
}

}  // namespace crema::cli
