// Pages of one store and of several, against a model that filters and sorts all rows.
#include "cluster/router/merged_page.hpp"

#include <algorithm>
#include <catch2/catch.hpp>
#include <map>
#include <random>
#include <set>

#include <crema/system_builder.hpp>
#include "core/queries/row_order.hpp"
#include "core/values/memory_bytes.hpp"
#include "storage/kv/memory/memory_store.hpp"
#include "storage/kv/packed/packed_store.hpp"
#include "storage/queries/queries.hpp"
#include "storage/write_set.hpp"

namespace crema::cluster::merged_page_test {

namespace {

enum class grade : std::uint8_t { low, middle, high, top };
constexpr auto texts(grade) { return one_of("Low", "Middle", "High", "Top"); }

struct parcel {
  static constexpr std::string_view type_name = "parcel";
  std::string owner{};
  std::optional<std::int64_t> weight{};
  std::optional<std::string> label{};
  grade level{};
  decimal price{};
  bool is_paid = false;
  static field_list fields() {
    return {field<&parcel::owner>("owner"), field<&parcel::weight>("weight"), field<&parcel::label>("label"),
            field<&parcel::level>("level"), field<&parcel::price>("price"),   field<&parcel::is_paid>("isPaid")};
  }
};
constexpr std::size_t owner = 0, weight = 1, price = 4, is_paid = 5, field_count = 6;

using numbers = std::vector<std::uint64_t>;

numbers ids(const std::vector<stored_row>& rows) {
  numbers all;
  for (const auto& r : rows) all.push_back(r.id);
  return all;
}

scalar field_of(const value& row, std::size_t at) { return row.type().fields[at].get(row.data()); }

system_declaration parcels() {
  system_builder b("parcels");
  b.context<parcel>("parcel", "parcel", "parcels")
      .finder("findByOwner", &parcel::owner)
      .finder("findByOwnerAndLabel", &parcel::owner, &parcel::label)
      .finder("findByOwnerAndLevel", &parcel::owner, &parcel::level)
      .finder_among("findByLevel", &parcel::level, {"Low"})
      .index(&parcel::weight)
      .index(&parcel::label)
      .index(&parcel::level)
      .index(&parcel::owner, &parcel::price)
      .index(&parcel::level, &parcel::is_paid, &parcel::label);
  return std::move(b).build();
}

struct depot {
  const system_declaration system = parcels();
  const resource_declaration& resource = *system.contexts[0].resource;
  std::vector<std::unique_ptr<storage::store>> shards;
  std::map<std::uint64_t, stored_row> model;
  std::mt19937 random{1};
  std::uint64_t sort_rows_max = 100'000;
  storage::query_context context;
  mutable int short_pages = 0, full_sorts = 0;  // that follow() has read

  depot(std::size_t shard_count, std::uint64_t rows) {
    while (shards.size() < shard_count) shards.push_back(storage::make_packed_store(storage::make_memory_store()));
    for (std::uint64_t id = 1; id <= rows; ++id) put(id, any_parcel());
  }
  std::uint32_t below(std::size_t n) { return static_cast<std::uint32_t>(random() % n); }

  value any_parcel() {
    const std::string cut(storage::index_text_max, 'm');
    const std::string words[]{"", "a", "ab", cut.substr(1), cut, cut + "a", cut + "b", cut + "c", "커피"};
    const std::int64_t weights[]{INT64_MIN, -1, 0, 255, 256, INT64_MAX};
    parcel p{words[below(3) * 3], weights[below(6)], words[below(9)], static_cast<grade>(below(4)), decimal(below(5) - 2LL, below(2)),
             below(2) == 0};
    if (below(5) == 0) p.weight.reset();
    if (below(5) == 0) p.label.reset();
    return value::of(p);
  }

  // An empty row is erased. With shards, creation times are independent of the ids.
  void put(std::uint64_t id, const value& row) {
    auto& kept = model.try_emplace(id, stored_row{id, 1, {}, {shards.size() > 1 ? 1 + below(50) : 0}}).first->second;
    storage::commit_item item;
    storage::put_row(item, resource.id, id, 1, row, kept.created);
    storage::derive_index(item, resource, id, kept.row, row);
    const auto tx = shards[id % shards.size()]->write();
    storage::visit_changes(item.changes.view(), [&](const auto& c) { storage::apply_change(*tx, c); });
    const auto key = storage::row_count_key(resource.id);
    const auto count = storage::read_number(*tx, storage::table::meta, key).value_or(0) + (row ? 1 : 0) - (kept.row ? 1 : 0);
    tx->put(storage::table::meta, key, storage::number_key(count));
    tx->commit();
    kept.row = row;
    if (!row) model.erase(id);
  }

  result<page> list(const page_request& request) const {
    const auto ask = [&](std::size_t shard, const page_request& wanted) -> pending_page {
      return [=, this] { return storage::list_rows(*shards[shard]->read(), resource, wanted, sort_rows_max, context); };
    };
    return shards.size() == 1 ? ask(0, request)() : merged_page(request, shards.size(), std::max(request.limit, 10U), ask);
  }

  page_request any_request() {
    page_request q{.limit = 1 + below(25), .sort = {}};
    for (auto left = below(4); left > 0; --left) {
      const auto sample = any_parcel();
      const auto at = below(field_count);
      const auto is = static_cast<comparison>(below(2) * below(5));
      if (field_of(sample, at) != scalar()) q.filters.push_back({at, is, owned_scalar(field_of(sample, at))});
    }
    for (auto left = below(3); left > 0; --left) q.sort.push_back({below(field_count), below(2) == 0});
    if (below(4) == 0) q.sort.push_back({{}, below(2) == 0, below(2) == 0});
    return q;
  }

  // Shares no comparison code with the code under test.
  numbers expected(const page_request& q) const {
    std::vector<stored_row> rows;
    for (const auto& entry : model) rows.push_back(entry.second);
    for (const auto& f : q.filters)
      std::erase_if(rows, [&](const stored_row& r) {
        const auto sign = ordered_key(field_of(r.row, f.field)).compare(ordered_key(f.operand.view()));
        const bool holds[]{sign == 0, sign > 0, sign >= 0, sign < 0, sign <= 0};
        return field_of(r.row, f.field).index() == 0 || !holds[static_cast<int>(f.is)];
      });
    const auto sort = q.sort.empty() ? std::vector<sort_key>{{{}, false, true}} : q.sort;
    if (sort.back().descending) std::ranges::reverse(rows);
    for (auto by = sort.rbegin(); by != sort.rend(); ++by) {
      std::map<std::uint64_t, std::string> keys;
      for (const auto& r : rows) {
        const auto s = by->field ? field_of(r.row, *by->field) : scalar(by->by_creation ? r.created.ms : 0);
        keys[r.id] = s.index() == 0 ? "" : "+" + ordered_key(s);
      }
      std::stable_sort(rows.begin(), rows.end(),
                       [&](auto& a, auto& b) { return by->descending ? keys[b.id] < keys[a.id] : keys[a.id] < keys[b.id]; });
    }
    return ids(rows);
  }

  numbers follow(
      page_request q, const std::function<void()>& between_pages = [] {}) const {
    for (numbers all;; between_pages()) {
      const auto found = list(q);
      REQUIRE(found);
      for (const auto& r : found->rows) all.push_back(r.id);
      REQUIRE(all.size() <= 2 * model.size());
      short_pages += found->stopped_at.has_value();
      full_sorts += found->needed_full_sort;
      if (!found->has_more) return all;
      q.after = found->end;
    }
  }
};

numbers slice(const numbers& all, std::size_t from, std::size_t to) {
  return {all.data() + std::min(from, all.size()), all.data() + std::min(to, all.size())};
}

}  // namespace

TEST_CASE("pages: any page, and those before and behind it, are as the model has them") {
  depot d(GENERATE(1U, 3U), 120);
  for (int round = 0; round < 1500; ++round) {
    INFO("round " << round << " with shards: " << d.shards.size());
    auto q = d.any_request();
    q.offset = d.below(2) * d.below(40);
    d.sort_rows_max = round % 2 == 0 ? 1000 : 100 / d.shards.size();  // too low to sort all rows, which forces a scan
    const auto all = d.expected(q);
    const auto check = [&](const numbers& wanted) {
      auto found = d.list(q);
      REQUIRE((found || (d.sort_rows_max < 1000 && q.offset > 10 && found.why().field == "page")));
      if (!found) return page();
      REQUIRE(ids(found->rows) == wanted);
      if (found->is_counted) REQUIRE(found->total == all.size());
      return *found;
    };
    const auto begin = q.offset, end = begin + q.limit;
    const auto found = check(slice(all, begin, end));
    if (found.rows.empty()) continue;
    REQUIRE(found.has_more == (end < all.size()));
    q.offset = 0;
    q.after = found.end;
    check(slice(all, end, end + q.limit));
    q.after = found.begin;
    q.sort = row_order(q.sort).reversed().keys();
    const auto before = slice(all, begin - std::min<std::size_t>(begin, q.limit), begin);
    check({before.rbegin(), before.rend()});
  }
}

TEST_CASE("pages: with any budget, short pages add up to the whole list, forwards and backwards") {
  depot d(GENERATE(1U, 3U), 120);
  for (int round = 0; round < 600; ++round) {
    INFO("round " << round << " with shards: " << d.shards.size());
    auto q = d.any_request();
    q.may_be_short = true;
    d.sort_rows_max = d.below(12);
    REQUIRE(d.follow(q) == d.expected(q));
    const auto first = d.list(q);
    if (!first->has_more) continue;
    q.after = first->end;
    q.after = d.list(q)->begin;
    q.sort = row_order(q.sort).reversed().keys();
    const auto back = d.follow(q);
    REQUIRE(numbers(back.rbegin(), back.rend()) == ids(first->rows));
  }
  CHECK(std::min(d.short_pages, d.full_sorts) > 50);
}

TEST_CASE("pages: with any limit in bytes, the pages that are cut add up to the whole list") {
  depot d(GENERATE(1U, 3U), 120);
  int cut = 0;
  for (int round = 0; round < 400; ++round) {
    INFO("round " << round << " with shards: " << d.shards.size());
    auto q = d.any_request();
    q.bytes_max = d.below(1500);
    q.may_be_short = round % 2 == 0;
    d.sort_rows_max = round % 4 < 2 ? 1000 : d.below(12);
    REQUIRE(d.follow(q) == d.expected(q));
    const auto first = d.list(q);
    std::uint64_t bytes_before_last = 0;
    for (std::size_t i = 0; i + 1 < first->rows.size(); ++i) bytes_before_last += memory_bytes_of(first->rows[i].row);
    REQUIRE(bytes_before_last <= q.bytes_max);
    if (!q.may_be_short) REQUIRE(first->is_cut == (first->has_more && first->rows.size() < q.limit));
    cut += first->is_cut;
  }
  CHECK(cut > 50);
}

TEST_CASE("pages: a choice of ids or of indexed values reads only those rows") {
  depot d(GENERATE(1U, 3U), 200);
  d.sort_rows_max = 60;
  const auto one_of = [](std::size_t field, std::initializer_list<std::int64_t> values) {
    row_filter f{field, comparison::one_of, owned_scalar(scalar())};
    for (const auto v : values) f.choices.emplace_back(v);
    return f;
  };
  const auto by_id = d.list({.sort = {{{}, true}}, .filters = {one_of(id_field, {3, 150, -1, 3, 999, 7})}, .may_be_short = true});
  CHECK(ids(by_id->rows) == numbers{150, 7, 3});
  const page_request by_weight{.limit = 200, .sort = {{price}}, .filters = {one_of(weight, {255, 17})}};
  CHECK(d.follow(by_weight) == d.expected({.sort = {{price}}, .filters = {{weight, comparison::equal, owned_scalar(std::int64_t{255})}}}));
  CHECK(d.full_sorts == 0);
}

TEST_CASE("pages: a scan for rare rows advances by its budget in all shards at once, and keeps the order of creation") {
  depot d(3, 0);
  for (std::uint64_t id = 1; id <= 3300; ++id) {
    d.model[id] = {id, 1, {}, {static_cast<std::int64_t>(id)}};
    d.put(id, value::of(parcel{.is_paid = id % 250 == 0}));
  }
  d.sort_rows_max = 100;
  page_request q{.sort = {}, .filters = {{is_paid, comparison::equal, owned_scalar(true)}}};
  CHECK(ids(d.list(q)->rows) == d.expected(q));
  q.may_be_short = true;
  for (const bool descending : {false, true}) {
    q.sort = {{{}, descending, true}};
    CHECK(d.follow(q) == d.expected(q));
    CHECK(std::exchange(d.short_pages, 0) == 10);
  }
}

TEST_CASE("pages: during concurrent writes, each unchanged row is returned once, in order") {
  depot d(GENERATE(1U, 3U), 120);
  for (int round = 0; round < 300; ++round) {
    INFO("round " << round);
    auto q = d.any_request();
    q.may_be_short = true;
    d.sort_rows_max = round % 2 == 0 ? 1000 : 3;
    auto wanted = d.expected(q);
    std::set<std::uint64_t> written;
    auto seen = d.follow(q, [&] { d.put(*written.insert(1 + d.below(180)).first, d.below(3) == 0 ? value() : d.any_parcel()); });
    for (auto* list : {&wanted, &seen}) std::erase_if(*list, [&](auto id) { return written.contains(id); });
    REQUIRE(seen == wanted);
  }
}

TEST_CASE("pages: by creation, each row comes once although clocks step, and shards outgrow what is sorted by time") {
  std::uint64_t highest = GENERATE(1998U, 2001U, 2100U);
  depot d(2, highest);
  const auto wanted = d.expected({.sort = {{}}});
  auto seen = d.follow({.limit = 170, .sort = {{{}, GENERATE(false, true), true}}}, [&] { d.put(++highest, d.any_parcel()); });
  std::ranges::sort(seen);
  CHECK(std::ranges::adjacent_find(seen) == seen.end());
  CHECK(slice(seen, 0, wanted.size()) == wanted);
}

TEST_CASE("pages: an index serves any depth without sorting or passing over a row, and otherwise only the offset has a limit") {
  depot d(GENERATE(1U, 3U), 200);
  d.sort_rows_max = 0;
  const row_filter of_nobody{owner, comparison::equal, owned_scalar(std::string_view())};
  const row_filter light{weight, comparison::less, owned_scalar(std::int64_t{256})};
  for (const bool descending : {false, true})
    for (const auto& q : {page_request{.limit = 7, .sort = {{weight, descending}}},
                          page_request{.limit = 7, .sort = {{weight, descending}}, .filters = {light}},
                          page_request{.limit = 7, .sort = {{price, descending}}, .filters = {of_nobody}}})
      CHECK(d.follow(q) == d.expected(q));
  CHECK(d.full_sorts == 0);
  CHECK_FALSE(d.list({.limit = 1, .sort = {{weight}}, .filters = {light}, .count_limit = 5})->is_counted);

  page_request paid{.sort = {{}}, .filters = {{is_paid, comparison::equal, owned_scalar(true)}}};
  CHECK(d.follow(paid) == d.expected(paid));
  paid.offset = 21;
  REQUIRE_FALSE(d.list(paid));
  CHECK(d.list(paid).why().field == "page");
  d.sort_rows_max = paid.scan_limit = 1000;
  CHECK_FALSE(d.list(paid)->complete);
}

TEST_CASE("pages: what an index selects is listed by id, however many other rows lie between") {
  depot d(GENERATE(1U, 3U), 200);
  d.sort_rows_max = 2;
  const row_filter heavy{weight, comparison::greater, owned_scalar(std::int64_t{255})};
  const page_request q{.limit = 7, .sort = {{{}, GENERATE(false, true)}}, .filters = {heavy}};
  CHECK(d.follow(q) == d.expected(q));
  CHECK(d.full_sorts == 0);
}

TEST_CASE("pages: an index that is being built is not read") {
  depot d(1, 50);
  d.context.unfinished = [](const auto&) { return rejection{rejection_kind::building, "Wait.", {}, 0}; };
  const page_request q{.sort = {{weight}}};
  d.sort_rows_max = 49;
  CHECK(d.follow(q) == d.expected(q));
  CHECK(d.full_sorts == 3);
}

TEST_CASE("pages: a forged position is rejected, or leads to rows that the filters select") {
  depot d(GENERATE(1U, 3U), 60);
  int rejected = 0, shown = 0;
  for (int round = 0; round < 2000; ++round) {
    auto q = d.any_request();
    q.may_be_short = true;
    d.sort_rows_max = d.below(2) * 100;
    const auto allowed = d.expected(q);
    page_position forged{numbers{0, 30, UINT64_MAX}[d.below(3)]};
    for (auto left = d.below(3); left > 0; --left) forged.values.emplace_back(field_of(d.any_parcel(), d.below(field_count)));
    q.after.assign(1 + d.below(3), forged);
    const auto found = d.list(q);
    if (!found) {
      REQUIRE(found.why().field == "cursor");
      ++rejected;
      continue;
    }
    for (const auto& r : found->rows) REQUIRE(std::ranges::count(allowed, r.id) == 1);
    shown += !found->rows.empty();
  }
  CHECK(std::min(rejected, shown) > 30);
}

}  // namespace crema::cluster::merged_page_test
