#include "core/reads/row_lookup.hpp"

#include <algorithm>
#include <iterator>
#include <string>

#include "core/encoding/json.hpp"
#include "core/reads/declared_sums.hpp"

namespace crema {

result<collection_ref> collection_with(const system_declaration& system, const record_type& row, std::string_view name) {
  const auto for_each_collection = [&](const auto& visit) {
    for (const auto& c : system.contexts)
      if (c.resource) visit(collection_ref{false, c.index}, *c.resource);
    for (const auto& v : system.views) visit(collection_ref{true, v.index}, v.resource);
  };
  collection_ref found;
  std::size_t matches = 0;
  for_each_collection([&](collection_ref ref, const resource_declaration& r) {
    if (r.row == &row && (name.empty() || r.collection == name) && matches++ == 0) found = ref;
  });
  if (matches == 1) return found;
  std::string known;
  for_each_collection([&](collection_ref, const resource_declaration& r) {
    known.append(known.empty() ? "" : ", ").append(r.collection).append(" (").append(r.row->name).append(")");
  });
  const auto rows = " rows of " + std::string(row.name);
  const auto problem = matches > 0 ? "several collections have" + rows + ", so name one"
                                   : "no collection " + (name.empty() ? "" : "'" + std::string(name) + "' ") + "has" + rows;
  return rejection::invalid("collection", problem + "; there are " + known);
}

bool has_keys(const system_declaration& system, collection_ref c) noexcept {
  return c.view ? system.views[c.index].key_finder.has_value() : system.contexts[c.index].key_of != nullptr;
}

query_scope scope_of_key(const system_declaration& system, collection_ref c, std::string_view key) {
  if (c.view) return {c};
  if (system.contexts[c.index].placement_hash) return {.collection = c, .key = std::string(key)};
  return {.collection = c, .id = placement_hash(key), .key = std::string(key)};  // used as an id, the key's hash selects the right shard
}

std::optional<std::uint64_t> id_of_key(const query_port& port, collection_ref c, std::string_view key) {
  if (key.empty() && !c.view) return std::nullopt;
  const auto* const view = c.view ? &port.system().views[c.index] : nullptr;
  const auto found = view != nullptr ? port.find(c, view->resource.finders[*view->key_finder], {key}, {.limit = 1, .sort = {}})
                                     : port.list(c, {.sort = {}, .key = std::string(key)});
  if (!found) throw query_rejected(found.why());
  if (view != nullptr) return found->rows.empty() ? std::nullopt : std::optional(found->rows.front().id);
  return found->end.empty() ? std::nullopt : std::optional(found->end.front().id);
}

std::optional<stored_row> row_of(const query_port& port, collection_ref from, std::uint64_t id, shard_mask missing) {
  if (missing.none()) return port.get(from, id);
  // Use list() with a limit of 1. If the row's shard is unavailable, list() can read a copy of the row in another shard, but get() cannot.
  const auto found = port.list(from, {.limit = 1, .sort = {{{}, false}}, .after = {{id - 1}}, .without_shards = missing});
  if (!found) throw query_rejected(found.why());
  return !found->rows.empty() && found->rows.front().id == id ? std::optional(found->rows.front()) : std::nullopt;
}

result<std::vector<stored_row>> find_all(const query_port& port, collection_ref c, std::string_view name,
                                         std::span<const finder_argument> arguments) {
  const auto& resource = resource_of(port.system(), c);
  const auto finder = std::ranges::find(resource.finders, name, &finder_declaration::name);
  if (finder == resource.finders.end() || finder->is_index) {
    std::string known;
    for (const auto& f : resource.finders)
      if (!f.is_index) known.append(known.empty() ? "" : ", ").append(f.name);
    return rejection::not_found(resource.collection + " has no finder '" + std::string(name) + "'; it has " +
                                (known.empty() ? "none" : known));
  }
  if (arguments.size() != finder->fields.size())
    return rejection::invalid({}, finder->name + " takes " + std::to_string(finder->fields.size()) + " arguments");
  std::vector<scalar> parsed;
  for (const auto& a : arguments) {
    const auto one = from_text(finder->parameter(*resource.row, parsed.size()), a.text);
    if (!one) return one.why();
    parsed.push_back(*one);
  }
  if (!finder->among.empty() && !finder->finds(parsed.front()))
    return rejection::invalid({}, finder->name + " does not find rows with '" + arguments.front().text +
                                      "', because this finder is declared only for other values");
  // The caller gets all sums at once, so only their memory limits their number.
  if (finder->sum_of)
    return read_sums(port, {c, std::numeric_limits<std::uint64_t>::max(), {}, &*finder, parsed}, {grouping_of(*resource.row, *finder)});
  std::vector<stored_row> all;
  for (page_request next{.limit = 1000, .sort = {}, .count_limit = 0};;) {
    auto found = port.find(c, *finder, parsed, next);
    if (!found) return found.why();
    std::ranges::move(found->rows, std::back_inserter(all));
    if (!found->has_more) return all;
    next.after = std::move(found->end);
  }
}

std::optional<std::string> stored_time_zone(const query_port& port, shard_mask without_shards) {
  for (const auto& context : port.system().contexts) {
    if (!context.time_zone_field) continue;
    const auto first = port.list({false, context.index}, {.limit = 1, .sort = {}, .without_shards = without_shards});
    if (!first) throw query_rejected(first.why());
    if (first->rows.empty()) break;
    const auto zone = context.state->fields[*context.time_zone_field].get(first->rows.front().row.data());
    if (const auto* const name = std::get_if<std::string_view>(&zone); name != nullptr && !name->empty()) return std::string(*name);
  }
  return std::nullopt;
}

}  // namespace crema
