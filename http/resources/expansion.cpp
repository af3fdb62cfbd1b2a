#include "http/resources/expansion.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "core/base/text/text.hpp"
#include "core/reads/row_lookup.hpp"
#include "core/values/nested.hpp"
#include "http/resources/rows.hpp"

namespace crema::http {

namespace {

// The distinct ids or keys in a reference of the row, in the order of their first occurrence.
std::vector<scalar> targets_in(const expandable& link, const stored_row& row) {
  std::vector<scalar> all;
  std::set<scalar> seen;
  any_value_at(row.row.type().fields[link.field.front()], row.row.data(), std::span(link.field).subspan(1), [&](const scalar& target) {
    if (target != scalar() && seen.insert(target).second) all.push_back(target);
    return false;  // continues with the next value
  });
  return all;
}

// Reads and formats the resources that one reference leads to. When it meets an unknown resource, it also reads the next ones that the page
// will need, so a page takes few round trips, and memory holds at most one batch more than the response.
class referenced_rows {
 public:
  referenced_rows(const expansion_source& source, const expandable& link, std::span<const stored_row> rows)
      : source_(source), entry_(*source.table.find(source.port.system().contexts[link.context].resource->collection)) {
    std::set<scalar> seen;
    for (const auto& row : rows)
      for (const auto& target : targets_in(link, row))
        if (seen.insert(target).second) unread_.push_back(target);
    std::ranges::reverse(unread_);
  }

  /// Returns an empty string if the resource is not shown. The first calls for the targets must be in the order of the rows.
  const std::string& json_of(const scalar& target) {
    if (!known_.contains(target)) read_batch();
    return known_.at(target);
  }

 private:
  std::optional<std::int64_t> id_of(const scalar& target) const {
    if (const auto* const id = std::get_if<std::int64_t>(&target)) return *id;
    const auto id = id_of_key(source_.port, entry_.ref, std::get<std::string_view>(target));
    return id ? std::optional(static_cast<std::int64_t>(*id)) : std::nullopt;
  }

  void read_batch() {
    row_filter by_id{id_field, comparison::one_of, owned_scalar(scalar())};
    std::multimap<std::int64_t, std::string*> waiting;
    for (std::size_t n = 0; n < filter_choices_max && !unread_.empty(); ++n, unread_.pop_back()) {
      auto& json = known_[unread_.back()];
      if (const auto id = id_of(unread_.back())) {
        by_id.choices.emplace_back(*id);
        waiting.emplace(*id, &json);
      }
    }
    page_request wanted{.limit = filter_choices_max, .sort = {{}}, .without_shards = source_.without_shards, .filters = {by_id}};
    for (bool has_more = !waiting.empty(); has_more;) {
      auto found = source_.port.list(entry_.ref, wanted);
      if (!found) throw query_rejected(found.why());
      for (const auto& row : found->rows) {
        if (!source_.is_visible(entry_, row)) continue;
        for (auto [at, end] = waiting.equal_range(static_cast<std::int64_t>(row.id)); at != end; ++at)
          append_resource(*at->second, entry_, source_.base, row);
      }
      has_more = found->has_more;
      wanted.after = std::move(found->end);
    }
  }

  const expansion_source& source_;
  const resource_entry& entry_;
  std::vector<scalar> unread_;  // the next target is the last; texts point into the page's rows
  std::map<scalar, std::string> known_;
};

// Appends a member of `_embedded`. Stops early if `out` exceeds embedded_bytes_max.
void append_expanded(std::string& out, const expandable& link, referenced_rows& targets, const stored_row& row) {
  std::string resources;
  for (const auto& target : targets_in(link, row)) {
    if (out.size() + resources.size() > embedded_bytes_max) break;
    if (const auto& json = targets.json_of(target); !json.empty()) resources.append(resources.empty() ? "" : ",").append(json);
  }
  if (resources.empty() && !link.is_array) return;
  out.append(out.size() > 1 ? ",\"" : "\"").append(link.name).append(link.is_array ? "\":[" : "\":");
  out.append(resources).append(link.is_array ? "]" : "");
}

}  // namespace

std::vector<expandable> expandables_of(const system_declaration& system, const context_declaration& context) {
  std::vector<expandable> all;
  if (const auto& parent = context.parent; parent && !context.state->fields[parent->field].hidden)
    all.push_back({system.contexts[parent->context].resource->singular, {parent->field}, parent->context});
  for (const auto& link : reference_links(system, context))
    if (!link.is_parent) all.push_back({link.name, link.declared->field, link.declared->context, link.is_array});
  return all;
}

result<std::vector<expandable>> parse_expand(std::string_view text, const resource_entry& entry) {
  std::vector<expandable> wanted;
  const auto offered = entry.context != nullptr ? expandables_of(*entry.system, *entry.context) : wanted;
  while (!text.empty()) {
    const auto name = trimmed(take_part(text, ','));
    if (name.empty() || std::ranges::count(wanted, name, &expandable::name) > 0) continue;
    if (const auto at = std::ranges::find(offered, name, &expandable::name); at != offered.end()) {
      wanted.push_back(*at);
      continue;
    }
    std::string names;
    for (const auto& one : offered) names.append(names.empty() ? "" : ", ").append(one.name);
    return malformed_parameter("expand", "expand: there is no reference '" + visible(name) + "'. The references of " +
                                             entry.declared->collection + " are: " + (names.empty() ? "none" : names) + ".");
  }
  return wanted;
}

result<std::vector<std::string>> read_embedded(const expansion_source& source, std::span<const expandable> wanted,
                                               std::span<const stored_row> rows) {
  std::vector<referenced_rows> targets;
  targets.reserve(wanted.size());
  for (const auto& link : wanted) targets.emplace_back(source, link, rows);
  std::vector<std::string> all;
  std::uint64_t bytes = 0;
  for (const auto& row : rows) {
    std::string embedded = "{";
    for (std::size_t i = 0; i < wanted.size(); ++i) append_expanded(embedded, wanted[i], targets[i], row);
    if (embedded.size() > embedded_bytes_max) {
      if (!all.empty()) break;
      return rejection::invalid("expand", "expand: the resources that row " + std::to_string(row.id) + " refers to exceed " +
                                              std::to_string(embedded_bytes_max >> 20U) + " MiB. Follow its links instead.");
    }
    bytes += all.emplace_back(std::move(embedded) + "}").size();
    if (bytes > page_bytes_max) break;
  }
  return all;
}

void append_embedded(std::string& out, std::string_view embedded) {
  out.pop_back();
  out.append(",\"_embedded\":").append(embedded) += '}';
}

}  // namespace crema::http
