// The check of `verify` that compares the indexes of the finders (declared queries) with the rows.
//
// Looking up each entry would take a third of the total time. So the checks of rows add up the hashes of the entries that they expect, and
// one scan adds up the hashes of the stored entries. Single entries are looked up only if the two sums differ.
#include <algorithm>

#include "storage/layout/layout.hpp"
#include "storage/maintenance/verify_parts.hpp"

namespace crema::storage {

namespace {

std::map<collection_id, std::pair<std::string, const resource_declaration*>> compared_collections(const verify_context& in) {
  std::map<collection_id, std::pair<std::string, const resource_declaration*>> all;
  for (const auto& c : in.system.contexts)
    if (c.resource) all[c.resource->id] = {c.name, &*c.resource};
  for (const auto& v : in.system.views)
    if (in.is_compared(v)) all[v.resource.id] = {v.name, &v.resource};
  return all;
}

// Returns the index keys of a stored row, or nullopt if the row cannot be read. The check of that row reports the damage.
std::optional<std::vector<std::string>> keys_of_stored_row(const verify_context& in, const resource_declaration& resource,
                                                           std::uint64_t id) try {
  const auto row = read_row(in.now, *resource.row, resource.id, id);
  return row ? index_keys(resource, id, row->row) : std::vector<std::string>();
} catch (const std::runtime_error&) { return std::nullopt; }

void report_missing_entries(const verify_context& in, const std::string& name, const resource_declaration& resource) {
  for_each_row(in, resource, [&](std::uint64_t id, const cursor&) {
    for (const auto& key : keys_of_stored_row(in, resource, id).value_or(std::vector<std::string>()))
      if (const auto owner = owner_of(key); in.is_indexed(finder_of(owner), id) && !in.now.get(table::index, key))
        in.fault(name + "/" + std::to_string(id) + " is missing from the index of '" +
                 std::ranges::find(resource.finders, owner.finder, &finder_declaration::id)->name + "'.");
  });
}

void report_unexpected_entries(const verify_context& in) {
  const auto collections = compared_collections(in);
  const auto at = in.now.open(table::index);
  for (bool there = at->seek({}); there; there = at->next()) {
    const auto owner = owner_of(at->key());
    const auto finder = finder_of(owner);
    if (owner.kind == 'k' || in.is_obsolete(finder) || in.is_obsolete({finder.collection})) continue;
    const auto id = tail_number(at->key());
    if (const auto found = collections.find(finder.collection); found == collections.end())
      in.fault("A finder's index has an entry of a context or view that the system does not have.");
    else if (const auto keys = keys_of_stored_row(in, *found->second.second, id); keys && std::ranges::count(*keys, at->key()) == 0)
      in.fault("A finder's index has an entry of " + found->second.first + "/" + std::to_string(id) + " that does not match its row.");
  }
}

}  // namespace

std::uint64_t index_digest_of(const resource_declaration& resource, std::uint64_t id, const value& row) {
  std::uint64_t sum = 0;
  for (const auto& key : index_keys(resource, id, row)) sum += checksum(key, 0);
  return sum;
}

stored_index scan_index(const verify_context& in) {
  stored_index found;
  const auto at = in.now.open(table::index);
  for (bool there = at->seek({}); there; there = at->next(), ++in.report.index_entries) {
    if (const auto key = at->key(); owner_of(key).kind == 'k')
      ++found.aggregate_keys;
    else
      found.digest += checksum(key, 0);
  }
  return found;
}

void check_index(const verify_context& in, const stored_index& stored) {
  if (stored.aggregate_keys != in.totals.aggregate_keys)
    in.fault("The index has " + std::to_string(stored.aggregate_keys) + " keys of aggregates, but the journal implies " +
             std::to_string(in.totals.aggregate_keys) + ".");
  if (stored.digest == in.totals.index_digest) return;
  for (const auto& [id, collection] : compared_collections(in)) report_missing_entries(in, collection.first, *collection.second);
  report_unexpected_entries(in);
}

}  // namespace crema::storage
