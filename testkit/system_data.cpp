#include <crema/testing/system_data.hpp>

#include <algorithm>
#include <set>

#include "core/json.hpp"
#include "testkit/sim/checks.hpp"
#include "testkit/virtual_node.hpp"

namespace crema::testing {

namespace {

struct found_collection {
  collection_ref ref;
  const resource_declaration* resource;
};

found_collection collection_with(const system_declaration& system, const record_type& row, std::string_view name, call_site where) {
  std::vector<found_collection> found;
  std::string known;
  const auto consider = [&](collection_ref ref, const resource_declaration& r) {
    known.append(known.empty() ? "" : ", ").append(r.collection).append(" (").append(r.row->name).append(")");
    if (r.row == &row && (name.empty() || r.collection == name)) found.push_back({ref, &r});
  };
  for (const auto& c : system.contexts)
    if (c.resource) consider({false, c.index}, *c.resource);
  for (const auto& v : system.views) consider({true, v.index}, v.resource);
  if (found.size() == 1) return found.front();
  const auto rows = " rows of " + std::string(row.name);
  const auto problem = !found.empty() ? "several collections have" + rows + ", so name one"
                                      : "no collection " + (name.empty() ? "" : "'" + std::string(name) + "' ") + "has" + rows;
  throw failure(problem + "; there are " + known, where);
}

page_request every_row() {
  page_request all;
  all.limit = 1'000'000;
  return all;
}

std::vector<reference_row> numbered_rows(const result<page>& found, call_site where) {
  if (!found) throw failure("the query was rejected as " + to_string(found.why()), where);
  std::vector<reference_row> all;
  for (const auto& r : found->rows) all.push_back({r.id, r.row});
  return all;
}

}  // namespace

std::vector<reference_row> system_data::list(const record_type& row, std::string_view collection, call_site where) const {
  return numbered_rows(facade().list(collection_with(facade().system(), row, collection, where).ref, every_row()), where);
}

value system_data::get(const record_type& row, std::string_view collection, std::uint64_t id, call_site where) const {
  const auto from = collection_with(facade().system(), row, collection, where);
  try {
    if (const auto found = facade().get(from.ref, id)) return found->row;
  } catch (const query_rejected& e) { throw failure("the query was rejected as " + to_string(e.why()), where); }
  throw failure("there is no " + from.resource->singular + " " + std::to_string(id), where);
}

std::vector<reference_row> system_data::search(const record_type& row, std::string_view collection, std::string_view name,
                                               std::initializer_list<finder_argument> arguments, call_site where) const {
  const auto [ref, resource] = collection_with(facade().system(), row, collection, where);
  const auto finder = std::ranges::find(resource->finders, name, &finder_declaration::name);
  if (finder == resource->finders.end()) {
    std::string known;
    for (const auto& f : resource->finders)
      if (!f.is_index) known.append(known.empty() ? "" : ", ").append(f.name);
    throw failure(resource->collection + " has no finder '" + std::string(name) + "'; it has " + (known.empty() ? "none" : known), where);
  }
  if (arguments.size() != finder->fields.size())
    throw failure(finder->name + " takes " + std::to_string(finder->fields.size()) + " arguments", where);
  std::vector<scalar> parsed;
  for (const auto& a : arguments) {
    const auto one = from_text(finder->parameter(row, parsed.size()), a.text);
    if (!one) throw failure(finder->name + ": " + one.why().detail, where);
    parsed.push_back(*one);
  }
  auto found = facade().find(ref, finder->sum_of ? resource->finders[*finder->sum_of] : *finder, parsed, every_row());
  if (!found || !finder->sum_of) return numbered_rows(found, where);
  auto sums = sums_of(found->rows, *finder);
  if (!sums) return numbered_rows(sums.why(), where);
  found->rows = std::move(*sums);
  return numbered_rows(found, where);
}

std::vector<recorded_event<value>> system_data::events() const {
  // The combined stream holds back an event until all shards have reached its offset.
  std::multimap<std::uint64_t, recorded_event<value>> by_offset;
  for (auto* const shard : shards())
    for (const auto& r : sim::read_journal(*shard->disk(), shard->system()))
      for (const auto& e : r.events) by_offset.insert({r.sequence, {r.subject.id, r.at, e}});
  std::vector<recorded_event<value>> all;
  all.reserve(by_offset.size());
  for (auto& [offset, e] : by_offset) all.push_back(std::move(e));
  return all;
}

std::vector<notification> system_data::notifications() const {
  std::vector<notification> all;
  for (auto* const shard : shards())
    for (std::set<std::string_view> seen; const auto& l : shard->sink->delivered)
      if (seen.insert(l.id).second) all.push_back(l.whole);
  return all;
}

std::vector<std::string> system_data::dead_letters() const {
  std::vector<std::string> all;
  for (auto* const shard : shards())
    for (const auto& r : sim::read_journal(*shard->disk(), shard->system()))
      if (r.dead_lettered) all.push_back(to_string(r.dead_lettered->message.payload) + ": " + r.dead_lettered->error);
  return all;
}

}  // namespace crema::testing
