#include "tests/kernel/rig/scenario.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <random>
#include <sstream>
#include <stdexcept>
#include <utility>

namespace crema::kernel::rig {

namespace {

constexpr std::size_t steps_per_transaction = 3;
constexpr std::array model_rules{"APPEND 1", "READ 2", "ONCE 3", "UNDO 4", "REQUIRE 5", "CONSTANT 6"};

void require(bool holds, const std::string& what) {
  if (!holds) throw std::invalid_argument("the rig does not understand " + what);
}

std::size_t digit(char c, std::size_t max, const std::string& of) {
  require(c >= '0' && static_cast<std::size_t>(c - '0') <= max, "the digit " + std::string(1, c) + " in " + of);
  return static_cast<std::size_t>(c - '0');
}

// The model leaves these participants out. Here each is an aggregate of its own, in the shard of its asker.
void add_asks_of_others(scenario& s) {
  for (std::size_t i = 0, count = s.steps.size(); i < count; ++i) {
    if (s.steps[i].follows != rule::append || !s.steps[i].asks.empty()) continue;
    s.steps[i].asks.push_back(s.steps.size());
    s.steps.push_back({s.shard_of.size(), rule::constant});
    s.shard_of.push_back(s.shard_of[s.steps[i].aggregate]);
  }
}

struct directive {
  std::string keyword, name, argument;
};

// Returns the lines between the comment that begins with `heading` and the next empty line.
std::vector<directive> read_section(std::istream& model, std::string_view heading) {
  std::string line;
  while (std::getline(model, line) && !line.starts_with(heading)) {}
  while (!line.ends_with("*/") && std::getline(model, line)) {}
  std::vector<directive> all;
  while (std::getline(model, line) && !line.empty()) {
    std::istringstream words(line.substr(0, line.find("/*")));
    auto& [keyword, name, argument] = all.emplace_back();
    words >> keyword >> name >> argument;
    require((words >> std::ws).eof(), line);
  }
  require(!all.empty(), "a model without the section " + std::string(heading));
  return all;
}

scenario scenario_of(const std::string& name, std::map<std::string, std::string> macros) {
  const auto take = [&](const char* macro) {
    auto found = macros.extract(macro);
    require(!found.empty(), name + " without " + macro);
    return std::move(found.mapped());
  };
  const auto aggregates = take("AGGREGATES");
  const auto rules = take("RULES");
  const auto shards = take("SHARDS");
  for (const auto c : rules) digit(c, model_rules.size(), name);
  std::set<std::string> flags;
  for (const auto& [macro, argument] : macros) flags.insert(macro + argument);
  if (name == "NESTED") flags.insert(name);  // the -D that selects this scenario also defines the flag
  return make_scenario(name, aggregates, rules, shards, flags);
}

}  // namespace

scenario scenario::with_overlap() const {
  auto changed = *this;
  changed.name += " with overlap";
  changed.appends_overlap = true;
  return changed;
}

scenario make_scenario(std::string name, std::string_view aggregates, std::string_view rules, std::string_view shards,
                       const std::set<std::string>& flags) {
  for (const auto& flag : flags) require(flag == "SEQUENTIAL" || flag == "NESTED" || flag == "ASKS_OTHERS", flag + " in " + name);
  require(aggregates.size() == rules.size() && rules.size() % steps_per_transaction == 0, "the number of steps in " + name);
  scenario s{.name = std::move(name), .shard_of = {0}, .is_sequential = flags.contains("SEQUENTIAL")};
  for (const auto c : shards) s.shard_of.push_back(static_cast<shard_id>(digit(c, scenario::shards, s.name) - 1));
  for (std::size_t i = 0; i < rules.size(); ++i) {
    const auto aggregate = digit(aggregates[i], shards.size(), s.name);
    const auto follows = digit(rules[i], static_cast<std::size_t>(rule::append_and_ask_if_first), s.name);
    const bool is_coordinator = i % steps_per_transaction == 0;
    if (aggregate == 0 && follows == 0 && !is_coordinator) continue;
    require(aggregate != 0 && follows != 0 && s.shard_of[aggregate] < scenario::shards, "step " + std::to_string(i) + " of " + s.name);
    if (is_coordinator)
      s.coordinators.push_back(s.steps.size());
    else
      s.steps[flags.contains("NESTED") ? s.steps.size() - 1 : s.coordinators.back()].asks.push_back(s.steps.size());
    s.steps.push_back({aggregate, static_cast<rule>(follows)});
  }
  if (flags.contains("ASKS_OTHERS")) add_asks_of_others(s);
  return s;
}

scenario random_scenario(std::uint64_t seed) {
  std::mt19937_64 random(seed);
  const auto one_of = [&](std::string_view digits) { return digits[random() % digits.size()]; };
  const std::string flag = std::array{"", "", "SEQUENTIAL", "SEQUENTIAL", "NESTED", "NESTED", "ASKS_OTHERS"}.at(random() % 7);
  std::string aggregates;
  std::string rules;
  for (auto left = 2 + random() % 2; left > 0; --left) {
    std::string free = "1234";  // no step asks one of its own askers, because the rig expects no cycle within a transaction
    const auto length = digit(one_of("1223333"), steps_per_transaction, "a random scenario");
    for (std::size_t i = 0; i < steps_per_transaction; ++i) {
      aggregates += i < length ? one_of(free) : '0';
      rules += i >= length ? '0' : one_of(i == 0 ? "1127" : "1111112234556");
      if (i == 0 || flag == "NESTED") std::erase(free, aggregates.back());
    }
  }
  const std::string shards{one_of("12"), one_of("12"), one_of("123"), one_of("123")};
  const auto s = make_scenario(aggregates + " " + rules + " " + shards + " " + flag, aggregates, rules, shards,
                               flag.empty() ? std::set<std::string>() : std::set{flag});
  return random() % 5 == 0 ? s : s.with_overlap();
}

std::vector<scenario> read_scenarios(std::istream& model) {
  const auto is_rule = [](const directive& d, std::string_view known) { return d.name + " " + d.argument == known; };
  require(std::ranges::equal(read_section(model, "/* The rules of aggregates."), model_rules, is_rule), "the rules of the model");
  std::vector<scenario> all;
  std::string name;
  std::map<std::string, std::string> macros;
  for (const auto& [keyword, word, argument] : read_section(model, "/* Scenarios.")) {
    if (keyword == "#define" && !name.empty()) {
      macros[word] = argument;
      continue;
    }
    if (!name.empty()) all.push_back(scenario_of(std::exchange(name, {}), std::exchange(macros, {})));
    if (keyword == "#endif") continue;
    constexpr std::string_view prefix = "defined(";
    require((keyword == "#if" || keyword == "#elif") && word.starts_with(prefix) && word.ends_with(')') && argument.empty(),
            keyword + " " + word);
    name = word.substr(prefix.size(), word.size() - prefix.size() - 1);
  }
  require(name.empty(), "scenarios without #endif");
  return all;
}

}  // namespace crema::kernel::rig
