// The command line of `crema import`.
#include <unistd.h>

#include <iostream>
#include <map>

#include <crema/calendar.hpp>
#include "app/cli/command_line/commands.hpp"
#include "app/cli/import_file.hpp"

namespace crema::cli {

namespace {

std::pair<std::string, std::string> split_assignment(const std::string& text) {
  const auto sign = text.find('=');
  return {text.substr(0, sign), sign == std::string::npos ? "" : text.substr(sign + 1)};
}

// Adds an option that may be repeated, with values such as price=unit_price.
CLI::Option* add_field_option(CLI::App& c, const std::string& name, csv::by_field& into, const std::string& form, const std::string& help) {
  const auto store = [&into](const std::vector<std::string>& all) {
    for (const auto& one : all) into.push_back(split_assignment(one));
  };
  return c.add_option_function<std::vector<std::string>>(name, store, help)
      ->allow_extra_args(false)
      ->type_name(form)
      ->check([form](const std::string& one) { return one.find('=') == std::string::npos ? "must have the form " + form : ""; });
}

template <class T>
CLI::Option* add_choice(CLI::App& c, const std::string& name, std::optional<T>& into, const std::map<std::string, T>& choices,
                        const std::string& help) {
  std::vector<std::string> words;
  words.reserve(choices.size());
  for (const auto& [word, choice] : choices) words.push_back(word);
  return c
      .add_option_function<std::string>(
          name, [&into, choices](const std::string& word) { into = choices.at(word); }, help)
      ->transform(CLI::IsMember(words, CLI::ignore_case));
}

void add_csv_options(CLI::App& c, csv::options& o) {
  using csv::date_order;
  const auto set_key = [&o](const std::string& text) { std::tie(o.key_column, o.item_key_column) = split_assignment(text); };
  const auto check_zone = [](const std::string& zone) { return is_time_zone(zone) ? "" : "must be a time zone, such as Europe/Berlin"; };
  auto* const command = c.add_option("--command", o.command, "Read FILE as CSV, and send this command for each row")->type_name("NAME");
  const std::vector all{
      c.add_option("--id", o.id_column, "The column with the aggregate's id; default: a column such as id or order_id")
          ->type_name("COLUMN"),
      add_field_option(c, "--items", o.item_files, "LIST=FILE", "A CSV file with the items of a list"),
      c.add_option_function<std::string>("--key", set_key, "The column that joins a row to its items, and its name in their file")
          ->type_name("COLUMN[=COLUMN]"),
      add_field_option(c, "--column", o.columns, "FIELD=COLUMN", "The column of a field, if their names differ"),
      add_field_option(c, "--default", o.defaults, "FIELD=VALUE", "The value for an empty cell, or for a field without a column"),
      c.add_option("--currency", o.currency, "The currency of the amounts for which no column has one")->type_name("CODE"),
      add_choice<char>(c, "--decimal-mark", o.decimal_mark, {{"point", '.'}, {"comma", ','}}, "Settles a number such as 1,234"),
      add_choice<date_order>(c, "--date-order", o.order_of_dates,
                             {{"dmy", date_order::dmy}, {"mdy", date_order::mdy}, {"ymd", date_order::ymd}},
                             "Settles a date such as 03/04/1997"),
      c.add_option_function<int>(
           "--first-year", [&o](int year) { o.first_year = year; }, "The earliest year that two digits can mean")
          ->check(CLI::Range(1000, 9899)),
      c.add_option("--time-zone", o.time_zone, "The zone of times without an offset; default: the node's")
          ->type_name("ZONE")
          ->check(check_zone),
      add_choice<char>(c, "--separator", o.separator, {{"comma", ','}, {"semicolon", ';'}, {"tab", '\t'}, {"pipe", '|'}},
                       "Default: the one that the header has"),
      c.add_option("--encoding", o.encoding, "Such as windows-1252, cp949 or utf-16; default: UTF-8")->type_name("NAME")};
  command->group("Options for CSV");
  for (auto* const option : all) option->needs(command)->group("Options for CSV");
}

}  // namespace

void add_import_command(command_line& line) {
  auto& args = line.make_arguments<import_options>();
  auto& c = line.add_remote(line.root(), "import", "Load existing data into a running node, from CSV or JSON lines", [&] {
    args.shows_progress_bar = &line.err() == &std::cerr && ::isatty(STDERR_FILENO) != 0;
    return import_file(line.node(), line.callbacks().declarations(), args, line.err());
  });
  c.add_option("FILE", args.file, R"(A CSV file, or one command in each line: {"command": "NAME", "fields": {...}})")
      ->required()
      ->check(CLI::ExistingFile);
  c.add_option("--name", args.name, "The name under which the node records which lines are imported; default: the file's name");
  c.add_flag("--dry-run", args.is_dry_run, "Check the files, show the first commands, and change nothing");
  add_csv_options(c, args.csv);
  c.footer(
      "The whole file is checked first. Then each line is one transaction, with the result of the file's order.\n"
      "After an interruption, repeat the command: no line is imported twice. See docs/reference/import.md.\n"
      "Exit code 1: a line is invalid, or the import was interrupted; the message names the line and the reason.\n"
      "Examples:\n"
      "  crema import orders.csv --command import_order --id orderID --items lines=details.csv --currency EUR\n"
      "  crema import orders.jsonl --name orders-2020");
}

}  // namespace crema::cli
