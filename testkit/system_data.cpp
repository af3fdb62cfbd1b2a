#include <crema/testing/system_data.hpp>

#include <set>

#include "core/reads/row_lookup.hpp"
#include "testkit/sim/checks.hpp"
#include "testkit/virtual_node.hpp"

namespace crema::testing {

namespace {

template <class T>
T or_failure(result<T> found, call_site where) {
  if (!found) throw failure("the query was rejected as " + to_string(found.why()), where);
  return std::move(*found);
}

std::vector<reference_row> rows_with_ids(const std::vector<stored_row>& found) {
  std::vector<reference_row> all;
  all.reserve(found.size());
  for (const auto& r : found) all.push_back({r.id, r.row});
  return all;
}

}  // namespace

std::vector<reference_row> system_data::list(const record_type& row, std::string_view collection, call_site where) const {
  const auto from = or_failure(collection_with(facade().system(), row, collection), where);
  return rows_with_ids(or_failure(facade().list(from, {.limit = 1'000'000, .sort = {}, .bytes_max = UINT64_MAX}), where).rows);
}

value system_data::get(const record_type& row, std::string_view collection, std::uint64_t id, call_site where) const {
  const auto from = or_failure(collection_with(facade().system(), row, collection), where);
  try {
    if (const auto found = facade().get(from, id)) return found->row;
  } catch (const query_rejected& e) { throw failure("the query was rejected as " + to_string(e.why()), where); }
  throw failure("there is no " + resource_of(facade().system(), from).singular + " " + std::to_string(id), where);
}

std::vector<reference_row> system_data::search(const record_type& row, std::string_view collection, std::string_view name,
                                               std::initializer_list<finder_argument> arguments, call_site where) const {
  const auto from = or_failure(collection_with(facade().system(), row, collection), where);
  return rows_with_ids(or_failure(find_all(facade(), from, name, arguments), where));
}

std::vector<recorded_event<value>> system_data::events() const {
  // Reads the journals directly, because the merged event stream withholds an event until all shards have reached the event's offset.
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
