#include "testkit/sim/field_values.hpp"

#include <algorithm>
#include <array>
#include <cctype>

#include "core/encoding/json.hpp"

namespace crema::sim {

namespace {

using nlohmann::json;

constexpr std::int64_t pool_size = 3;
constexpr std::uint64_t edge_one_in = 25;
constexpr std::int64_t day_ms = 24L * 3600 * 1000;
const timestamp run_begins = testing::virtual_clock().wall();

std::string letters_of(std::string_view name) {
  std::string letters;
  for (const char c : name)
    if (const auto byte = static_cast<unsigned char>(c); std::isalnum(byte) != 0) letters += static_cast<char>(std::tolower(byte));
  return letters;
}

// Guesses the collection whose ids a field holds. For example, fields named "showId", "show_number", "showIds" or "show" refer to the
// collection of shows, and so does a field whose description mentions "/shows".
const resource_declaration* collection_named_by(const field_spec& f, const system_declaration& system) {
  auto names = f.aliases;
  names.push_back(f.name);
  for (const auto& c : system.contexts) {
    if (!c.resource) continue;
    if (f.meaning.find("/" + c.resource->collection) != std::string_view::npos) return &*c.resource;
    for (const auto name : names)
      for (const auto* suffix : {"id", "ids", "number", "numbers", "", "s"})
        if (letters_of(name) == letters_of(c.resource->singular) + suffix) return &*c.resource;
  }
  return nullptr;
}

// The range of the member's type does not count as a declared limit.
bool is_declared_limit(std::int64_t limit) {
  constexpr std::int64_t largest = 1'000'000'000'000'000;  // small enough that sums of such values do not overflow
  constexpr std::array<std::int64_t, 3> of_types{INT32_MIN, INT32_MAX, UINT32_MAX};
  return limit >= -largest && limit <= largest && std::ranges::count(of_types, limit) == 0;
}

// Returns a different text of the same format, by changing the last letter or digit: "A12" gives "A13", and "coffee" gives "coffef".
std::string varied(std::string text, std::int64_t by) {
  const auto last = std::find_if(text.rbegin(), text.rend(), [](unsigned char c) { return c < 128 && std::isalnum(c) != 0; });
  if (last == text.rend()) return text;
  const auto [first, count] = *last <= '9' ? std::pair('0', 10) : *last <= 'Z' ? std::pair('A', 26) : std::pair('a', 26);
  *last = static_cast<char>(first + (*last - first + by) % count);
  return text;
}

class body_generator {
 public:
  // One body in four prefers the fields' examples throughout. Values that must be consistent, such as a price and a total, are likely to be
  // consistent in the examples, and unlikely to be so when they are generated.
  body_generator(const value_sources& from, testing::rng& random) : from_(from), random_(random), examples_only_(random.one_in(4)) {}

  json object_of(const field_list& fields) {
    auto object = json::object();
    for (const auto& f : fields) {
      if (f.hidden) continue;
      const bool is_sent = f.required || from_.chosen.contains(f.name) || (examples_only_ && !f.example.empty()) || !random_.one_in(4);
      if (auto v = is_sent ? value_of(f) : json(); !v.is_null()) object[std::string(f.name)] = std::move(v);
    }
    return object;
  }

 private:
  std::int64_t in_pool() { return random_.between(0, pool_size - 1); }
  static json example_of(const field_spec& f) { return f.example.empty() ? json() : json_or_throw(f.example); }

  // Returns null if no value is known that the field accepts.
  json value_of(const field_spec& f) {
    if (const auto chosen = from_.chosen.find(f.name); chosen != from_.chosen.end()) {
      const auto& one = chosen->second[random_.below(chosen->second.size())];
      // If the field is a list and the test's value is a single item, the list is built from the test's values.
      if (f.kind != field_kind::list || one.is_array() || one.is_null()) return one;
      return list_of(f);
    }
    if (f.is_money) return money_of(f);
    if (const auto* const named = f.kind == field_kind::integer ? collection_named_by(f, from_.system) : nullptr)
      if (from_.known.made.contains(named->collection) && !random_.one_in(10))
        return std::clamp(static_cast<std::int64_t>(from_.known.some(named->collection, random_)), f.min, f.max);
    auto example = example_of(f);
    if (!example.is_null() && (examples_only_ || random_.one_in(3))) return example;
    switch (f.kind) {
      case field_kind::integer: return integer_of(f, example);
      case field_kind::decimal: return decimal_of(f, example);
      case field_kind::boolean: return random_.one_in(2);
      case field_kind::text: return text_of(f, example);
      case field_kind::time: return time_of(example);
      case field_kind::date: return date_of(example);
      case field_kind::literal: return f.literals[random_.below(f.literals.size())];
      case field_kind::record: return object_of(f.parts);
      case field_kind::list: return list_of(f);
    }
    return {};
  }

  std::int64_t integer_of(const field_spec& f, const json& example) {
    if (const auto edge = random_.one_in(2) ? f.min : f.max; random_.one_in(edge_one_in) && is_declared_limit(edge)) return edge;
    const auto first = example.is_number_integer() && random_.one_in(2) ? example.get<std::int64_t>() : 1;
    const auto start = std::clamp(first, f.min, f.max), step = in_pool();
    return start > f.max - step ? f.max : start + step;
  }
  json decimal_of(const field_spec& f, const json& example) {
    const auto whole = integer_of(f, example);
    const bool has_fraction = whole >= 0 && whole < f.max && random_.one_in(3);
    return std::to_string(whole) + (has_fraction ? ".25" : "");  // as a text, so that no double rounds it
  }
  json money_of(const field_spec& f) {
    const auto example = example_of(f);
    const auto amount = example.is_object() ? example.value("amount", json()) : json();
    const auto usual = example.is_object() ? example.value("currency", "EUR") : "EUR";
    return {{"amount", examples_only_ && !amount.is_null() ? amount : json(integer_of(f.parts[0], amount))},
            {"currency", from_.currency.empty() ? usual : from_.currency}};
  }
  json list_of(const field_spec& f) {
    const auto fewest = std::max<std::size_t>(f.min_items, random_.one_in(8) ? 0 : 1);
    constexpr std::size_t edge_max = 100;  // longer lists could exceed the size limit of a request body
    const bool is_full = f.max_items <= edge_max && random_.one_in(edge_one_in);
    const bool may_repeat = random_.one_in(8);
    auto items = json::array();
    for (auto n = is_full ? f.max_items : std::min(f.max_items, fewest + random_.below(2)); n > 0; --n) {
      auto item = value_of(f.parts[0]);
      for (int tries = 0; !may_repeat && tries < 4 && std::count(items.begin(), items.end(), item) > 0; ++tries)
        item = value_of(f.parts[0]);
      items.push_back(std::move(item));
    }
    return items;
  }

  json text_of(const field_spec& f, const json& example) {
    if (f.format == &text_format::currency && !from_.currency.empty()) return from_.currency;
    if (f.format == &text_format::currency) return example.is_null() ? "EUR" : example;
    if (f.format == &text_format::time_zone) return example.is_null() || random_.one_in(2) ? "UTC" : example;
    std::vector<std::string> candidates;
    if (example.is_string()) candidates = {varied(example, in_pool()), example};
    if (f.format != nullptr) candidates.push_back(varied(std::string(f.format->example), in_pool()));
    candidates.push_back(varied(std::string(std::clamp<std::size_t>(1, f.min_length, f.max_length), 'a'), in_pool()));
    if (f.sanitize == nullptr) return candidates.front();
    candidates.insert(candidates.end(), {"kim@example.com", "4111111111111111"});
    const auto kept = std::ranges::find_if(candidates, [&](const auto& c) { return f.sanitize(c).has_value(); });
    return kept == candidates.end() ? json() : json(*kept);
  }

  json time_of(const json& example) {
    constexpr std::array<std::int64_t, 5> offsets_ms{-day_ms, 60'000, 3'600'000, day_ms, 30 * day_ms};
    auto base = run_begins;
    if (example.is_string() && random_.one_in(2)) parse_iso_text(example.get<std::string>(), base);
    return to_iso_text({base.ms + offsets_ms[random_.below(offsets_ms.size())]});
  }
  json date_of(const json& example) {
    auto base = run_begins;
    if (example.is_string()) parse_iso_text(example.get<std::string>() + "T00:00:00Z", base);
    return to_iso_text({base.ms + random_.between(0, 9) * day_ms}).substr(0, std::string_view("2021-02-25").size());
  }

  const value_sources& from_;
  testing::rng& random_;
  const bool examples_only_;
};

}  // namespace

json generate_body(const record_type& command, const value_sources& from, testing::rng& random) {
  return body_generator(from, random).object_of(command.fields);
}

}  // namespace crema::sim
