#include "testkit/sim/answer_checks.hpp"

#include <algorithm>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <tuple>

#include <crema/external/http_message.hpp>
#include "core/encoding/json.hpp"
#include "core/reads/declared_sums.hpp"
#include "http/resources/paging.hpp"
#include "storage/tables/build_state.hpp"
#include "storage/tables/global_view.hpp"
#include "storage/tables/projection.hpp"
#include "testkit/rules/map_rows.hpp"
#include "testkit/sim/tokens.hpp"

namespace crema::sim {

namespace {

using nlohmann::json;
using row_list = std::vector<stored_row>;

// Roughly how many rows of each collection are sampled. Each sampled row is read by its id, and searched for with the finders.
constexpr std::size_t samples = 4;

using record_visitor = std::function<void(const storage::journal_record&)>;

void visit_shard_by_shard(const std::vector<final_state>& shards, const view_declaration&, const record_visitor& visit) {
  for (const auto& shard : shards)
    for (const auto& record : shard.journal) visit(record);
}

void visit_in_applied_order(const std::vector<final_state>& shards, const view_declaration& view, const record_visitor& visit) {
  std::vector<std::unique_ptr<storage::snapshot>> snapshots;
  std::vector<const storage::snapshot*> now;
  now.reserve(shards.size());
  for (const auto& shard : shards) now.push_back(snapshots.emplace_back(shard.store.read()).get());
  storage::applied_order::visit(now, view, shards.front().system.catalog(), 0, [&](const storage::record_ptr& r) {
    visit(*r);
    return true;
  });
}

// Computes the rows that the view would have with a single shard. If the view declares a placement (which shard holds each row), the order
// of events from different shards does not matter. Otherwise the events are applied in the order that the view has recorded, which
// check_shown_events() verifies.
row_list project_as_one_shard(const std::vector<final_state>& shards, const view_declaration& view) {
  testing::map_rows table(view.resource);
  const storage::view_group group({&view});
  const auto in_order = shards.size() > 1 && view.is_global() ? visit_in_applied_order : visit_shard_by_shard;
  in_order(shards, view, [&](const auto& r) { group.apply_events(r, [&](const view_declaration&) -> row_store& { return table; }); });
  row_list all;
  for (const auto& [id, row] : table.all()) all.push_back({id, 0, row});
  return all;
}

// Checks that a view has applied each relevant record of each shard exactly once. It is for views that declare no placement (no rule for
// which shard holds each row).
void check_shown_events(const std::vector<final_state>& shards, const view_declaration& view, violations& found) {
  std::multiset<std::tuple<std::uint16_t, std::uint64_t, std::uint64_t>> expected, shown;
  const auto note_in = [&view](auto& all) {
    return [&view, &all](const storage::journal_record& r) {
      if (std::ranges::any_of(r.events, [&](const value& e) { return view.projection_of(e.type()) != nullptr; }))
        all.emplace(r.subject.context, r.subject.id, r.sequence);
    };
  };
  visit_shard_by_shard(shards, view, note_in(expected));
  visit_in_applied_order(shards, view, note_in(shown));
  found.expect(shown == expected, "the view '", view.name, "' has not applied each event of each shard exactly once");
}

row_list rows_of_all(const std::vector<final_state>& shards, collection_ref from) {
  row_list all;
  for (const auto& shard : shards)
    std::ranges::copy(shard.facade.list(from, {.limit = 1'000'000, .sort = {}, .bytes_max = UINT64_MAX})->rows, std::back_inserter(all));
  return all;
}

// Extracts the fields of each row from a response body, which may be a plain array, a page or a single resource.
std::multiset<json> rows_in(const json& body, const std::string& collection) {
  std::multiset<json> all;
  for (auto row : body.is_array() ? body : body.contains("_embedded") ? body["_embedded"].at(collection) : json::array({body})) {
    row.erase("_links");
    row.erase("id");
    all.insert(std::move(row));
  }
  return all;
}

class collection_check {
 public:
  collection_check(const resource_declaration& resource, time_format times, row_list expected, transport& api, violations& found)
      : resource_(resource), times_(times), rows_(std::move(expected)), api_(api), found_(found) {}

  void compare_rows(bool by_id) const {
    expect("?size=" + std::to_string(page_size_), rows_);
    if (by_id)
      for (const auto& row : sample()) expect("/" + std::to_string(row.id), {row});
  }

  void compare_finders() const {
    for (const auto& finder : resource_.finders) {
      if (finder.is_index) continue;
      const auto& search = finder.sum_of && !finder.fields.empty() ? resource_.finders[*finder.sum_of] : finder;
      std::set<std::vector<scalar>> asked;
      for (const auto& row : sample())
        for (const auto& arguments : search.arguments_of(row.row))
          if (asked.insert(arguments).second) compare(finder, search, arguments);
    }
  }

 private:
  row_list sample() const {
    row_list some;
    for (std::size_t i = 0; i < rows_.size(); i += 1 + rows_.size() / samples) some.push_back(rows_[i]);
    return some;
  }

  void compare(const finder_declaration& finder, const finder_declaration& search, const std::vector<scalar>& arguments) const {
    auto target = "/search/" + finder.name;
    const auto first = http::first_parameter(search);
    for (auto i = first; i < arguments.size(); ++i) {
      const auto& f = search.parameter(*resource_.row, i);
      const auto text = parameter_text(json::parse(to_json_text(f, arguments[i])));
      // Skips a value that cannot be written as a query parameter.
      if (const auto parsed = from_text(f, text); !parsed || *parsed != arguments[i] || !search.finds(arguments[0])) return;
      target.append(i == first ? "?" : "&").append(f.name).append("=").append(percent_encoded(text));
    }
    const auto is_match = [&](const std::vector<scalar>& own) {
      return search.up_to ? search.finds(own.front()) && own.back() != scalar() && own.back() <= arguments.back() : own == arguments;
    };
    row_list matches;
    std::ranges::copy_if(rows_, std::back_inserter(matches),
                         [&](const stored_row& r) { return std::ranges::any_of(search.arguments_of(r.row), is_match); });
    if (!finder.sum_of) return expect(target, matches);
    if (const auto sums = sums_of(matches, finder)) expect(target, *sums, &finder);
  }

  void expect(const std::string& rest, const row_list& rows, const finder_declaration* sum = nullptr) const {
    const auto target = "/" + resource_.collection + rest;
    const auto x = api_.send("GET " + target + " HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer " + staff_token() + "\r\n\r\n");
    const auto& answer = x->answer.value();
    if (answer.status != 200) return found_.add("with several shards, ", target, " returned the status ", answer.status, " ", answer.body);
    auto all = json::array();
    for (const auto& r : rows) {
      std::string text = "{";
      append_json_fields(text, r.row.type(), r.row.data(), times_);
      auto& shown = all.emplace_back(json::parse(text + "}"));
      for (std::size_t at = 0; sum != nullptr && at < r.row.type().fields.size(); ++at)
        if (const std::string name(r.row.type().fields[at].name); shown.contains(name) && !is_in_sum(r.row.type(), *sum, at))
          shown[name] = nullptr;
    }
    const auto answered = rows_in(json::parse(answer.body), resource_.collection), expected = rows_in(all, {});
    auto extra = json::array(), missing = json::array();
    std::set_difference(answered.begin(), answered.end(), expected.begin(), expected.end(), std::back_inserter(extra));
    std::set_difference(expected.begin(), expected.end(), answered.begin(), answered.end(), std::back_inserter(missing));
    found_.expect(extra.empty() && (missing.empty() || answered.size() == page_size_), target,
                  " depends on the number of shards: with several shards it returns ", extra.dump(), " where one shard would return ",
                  missing.dump(), "; check the placement (docs/reference/views.md)");
  }

  const resource_declaration& resource_;
  const time_format times_;
  const row_list rows_;
  transport& api_;
  violations& found_;
  const std::size_t page_size_ = http::server_settings().page_size_max;
};

}  // namespace

bool check_views_complete(const std::vector<final_state>& shards, violations& found) {
  bool are_complete = true;
  for (const auto& view : shards.front().system.views) {
    const auto is_unfinished = [&](const final_state& shard) {
      const auto state = storage::read_build_state(*shard.store.read(), {view.resource.id});
      return state && state->phase != storage::build_phase::complete;
    };
    if (std::ranges::none_of(shards, is_unfinished)) continue;
    are_complete = false;
    try {
      (void)project_as_one_shard(shards, view);
      found.add("the view '", view.name, "' is incomplete; repeat the run with CREMA_LOG=1 to see why");
    } catch (const std::exception& e) { found.add("the view '", view.name, "' cannot apply an event: ", e.what()); }
  }
  return are_complete;
}

void check_same_as_one_shard(const std::vector<final_state>& shards, transport& api, violations& found) {
  const auto& system = shards.front().system;
  for (const auto& c : system.contexts)
    if (c.resource)
      collection_check(*c.resource, time_format_of(shards.front().system), rows_of_all(shards, {false, c.index}), api, found)
          .compare_finders();
  for (const auto& view : system.views) {
    if (view.is_global()) check_shown_events(shards, view, found);
    row_list expected;
    try {
      expected = view.source ? rows_of_all(shards, {true, view.index}) : project_as_one_shard(shards, view);
    } catch (const std::exception& e) {
      found.add("with one shard, the view '", view.name, "' cannot apply an event: ", e.what());
      continue;
    }
    const collection_check check(view.resource, time_format_of(shards.front().system), std::move(expected), api, found);
    check.compare_rows(!view.placement || view.placement->kind == placement_kind::per_aggregate || view.adds_up());
    check.compare_finders();
  }
}

}  // namespace crema::sim
