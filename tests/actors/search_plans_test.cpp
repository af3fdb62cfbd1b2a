// Whichever index serves a search, the result is that of filtering and sorting all rows.
#include <array>
#include <crema/system_builder.hpp>
#include <stdexcept>

#include "storage/queries/search_reader.hpp"
#include "testkit/rng.hpp"
#include "tests/actors/stepped_node.hpp"

namespace crema::search_plans_test {

enum class shade : std::uint8_t { red, green, blue };
constexpr auto texts(shade) { return one_of("Red", "Green", "Blue"); }

struct columns {
  std::int64_t number = 0;
  std::optional<std::int64_t> maybe;
  std::optional<std::string> text;
  shade color = shade::red;
  std::vector<std::int64_t> list;
  static field_list fields() {
    return {field<&columns::number>("number"), field<&columns::maybe>("maybe"), field<&columns::text>("text"),
            field<&columns::color>("color"), field<&columns::list>("list").items(0, 3)};
  }
};
struct sample : state<"sample", columns> {};
struct store_sample : command<"store_sample", columns> {};
struct sample_stored : event<"SampleStored", columns> {};
result<outcome> decide(const sample&, const store_sample& c, const given&) { return record_event<sample_stored>(c); }

system_declaration with_index(int which) {
  system_builder s("plans");
  auto c = s.context<sample>("sample", "sample", "samples");
  c.handles<store_sample>().records<sample_stored>().on_create<store_sample>();
  switch (which) {
    case 0: c.index(&sample::text).index(&sample::maybe); break;
    case 1: c.index(&sample::number, &sample::text).index(&sample::color, &sample::maybe); break;
    case 2: c.finder("a", &sample::number).finder("b", &sample::color, &sample::text, &sample::number); break;
    case 3: c.index(&sample::text, &sample::maybe, &sample::number).index(&sample::number, &sample::color); break;
    default: c.finder("a", &sample::list).finder_among("b", &sample::color, {"Red"}).finder_up_to("c", &sample::text);
  }
  return std::move(s).build();
}

// Long texts with a common beginning are not in order in an index.
detail::operand some_value(std::size_t field, testing::rng& random) {
  const std::string cut(storage::index_text_max, 'm');
  const std::array<std::string, 6> all{"", "a", cut + "a", cut + "b", cut + "c", "z"};
  if ((field == 1 || field == 2) && random.one_in(5)) return {};
  if (field == 2) return all.at(random.below(all.size()));
  return static_cast<std::int64_t>(random.below(field == 3 ? 3 : 5)) - (field == 3 ? 0 : 1);
}

store_sample some_sample(testing::rng& random) {
  store_sample made;
  for (std::size_t field = 0; field < 4; ++field) type_of<store_sample>().fields[field].set(&made, view_of(some_value(field, random)));
  for (auto items = random.below(4); items > 0; --items) made.list.push_back(std::get<std::int64_t>(some_value(4, random)));
  return made;
}

search_request some_search(testing::rng& random) {
  search_request r{&type_of<sample>(), random.one_in(4) ? search_for::count : search_for::rows};
  for (auto n = random.below(4); n > 0; --n) {
    const auto field = random.below(5);
    auto with = some_value(field, random);
    const bool is_equality = random.one_in(2) || with == detail::operand();
    r.conditions.push_back({{field}, is_equality ? comparison::equal : static_cast<comparison>(1 + random.below(4)), std::move(with)});
  }
  if (r.wants == search_for::count) return r;
  if (!random.one_in(3)) std::tie(r.order, r.is_descending) = std::pair(random.below(4), random.one_in(2));
  if (!random.one_in(3)) r.limit = 1 + random.below(8);
  return r;
}

TEST_CASE("search: each index gives the result of a scan") {
  const auto which = GENERATE(range(0, 5));
  testing::rng random(static_cast<std::uint64_t>(which) + 1);
  testing::stepped_node node(with_index(which));
  node.run_until_idle();
  std::vector<reference_row> all;
  for (int n = 0; n < 150; ++n) {
    const auto response = node.ask("sample", {}, some_sample(random));
    if (response.rejected) FAIL(response.rejected->detail);
    const auto& stored = response.resource;
    all.push_back({stored.id, stored.row});
  }
  const storage::derived_catalog catalog(node.system());
  const auto now = node.disk()->read();
  const auto ids_of = [](const std::vector<reference_row>& rows) {
    std::vector<std::uint64_t> ids;
    ids.reserve(rows.size());
    for (const auto& row : rows) ids.push_back(row.id);
    return ids;
  };
  int served = 0, unserved = 0;
  for (int n = 0; n < 3000; ++n) try {
      const auto request = some_search(random);
      auto expected = all;
      std::erase_if(expected, [&](const reference_row& row) { return !meets_conditions(request, row.state); });
      sort_and_limit(request, expected);
      const auto found = ids_of(*storage::search_rows(*now, catalog, node.system().contexts.front(), request));
      CAPTURE(which, n);
      REQUIRE(found == ids_of(expected));
      ++served;
    } catch (const std::logic_error& e) {
      REQUIRE_THAT(e.what(), Catch::Matchers::Contains("declare .index("));
      ++unserved;
    }
  CHECK(served > 500);
  CHECK(unserved > 0);
}

}  // namespace crema::search_plans_test
