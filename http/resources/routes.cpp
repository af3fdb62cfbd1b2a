#include "http/resources/routes.hpp"

#include <algorithm>

namespace crema::http {

namespace {

// Whether the segments match the path's template. For example, ["actuator", "faults", "7"] matches "/actuator/faults/{id}".
bool fits(const fixed_path& p, std::span<const std::string> segments) noexcept {
  auto path = p.path;
  if (segments.empty()) return path == "/";
  if (has(p.traits, path_trait::is_page)) return path.substr(1, path.find('/', 1) - 1) == segments.front();
  for (const auto& segment : segments) {
    if (!path.starts_with('/')) return false;
    path.remove_prefix(1);
    const auto expected = path.substr(0, path.find('/'));
    if (!expected.starts_with('{') && expected != segment) return false;
    path.remove_prefix(expected.size());
  }
  return path.empty();
}

bool lists_method(std::string_view allow, std::string_view name) noexcept {
  for (std::size_t at = allow.find(name); at != std::string_view::npos; at = allow.find(name, at + 1)) {
    const auto end = at + name.size();
    if ((at == 0 || allow[at - 1] == ' ') && (end == allow.size() || allow[end] == ',')) return true;
  }
  return false;
}

}  // namespace

const verb_declaration* resource_entry::find(verb v, std::string_view status) const noexcept {
  for (const auto& candidate : declared->verbs)
    if (candidate.on == v && candidate.status == status) return &candidate;
  return nullptr;
}

bool resource_entry::offers_verb(verb v) const noexcept {
  return std::any_of(declared->verbs.begin(), declared->verbs.end(), [v](const auto& d) { return d.on == v; });
}

route_table::route_table(const system_declaration& system, std::span<const fixed_path> fixed) : fixed_(fixed) {
  for (const auto& f : fixed) templates_.emplace_back(f.path);
  for (const auto& c : system.contexts) {
    if (c.resource) add(system, {false, c.index}, *c.resource, &c);
    if (c.parent) resources_.back().parent = &*system.contexts[c.parent->context].resource;
  }
  for (const auto& v : system.views) add(system, {true, v.index}, v.resource, nullptr);
  for (std::size_t i = 0; i < resources_.size(); ++i) by_collection_.emplace(resources_[i].declared->collection, i);
  for (const auto& c : system.contexts) {
    if (!c.service) continue;
    for (const auto& w : c.service->webhooks) {
      webhooks_.push_back({&c, &w, static_cast<route_id>(templates_.size())});
      templates_.push_back(w.path);
    }
  }
}

path_trait route_table::traits_of(route_id route) const noexcept {
  if (route < fixed_.size()) return fixed_[route].traits;
  const bool is_webhook = !webhooks_.empty() && route >= webhooks_.front().route;
  return is_webhook ? path_trait::public_access | path_trait::no_store : path_trait::none;
}

const fixed_path* route_table::find_fixed(std::span<const std::string> segments) const noexcept {
  const auto found = std::find_if(fixed_.begin(), fixed_.end(), [&](const fixed_path& p) { return fits(p, segments); });
  return found == fixed_.end() ? nullptr : &*found;
}

const resource_entry* route_table::find(std::string_view collection) const noexcept {
  const auto at = by_collection_.find(collection);
  return at == by_collection_.end() ? nullptr : &resources_[at->second];
}

std::optional<bool> route_table::reads_data(std::string_view path) const noexcept {
  const auto first = path.substr(0, path.find('/', 1));
  // /{collection}/search only lists the collection's finders (declared queries), and reads no data.
  if (first.size() > 1 && by_collection_.contains(first.substr(1))) return path.substr(first.size()) != "/search";
  for (const auto& fixed : fixed_)
    if (fixed.path.substr(0, fixed.path.find('/', 1)) == (first.empty() ? "/" : first)) return has(fixed.traits, path_trait::reads_data);
  return std::nullopt;
}

void route_table::add(const system_declaration& system, collection_ref ref, const resource_declaration& declared,
                      const context_declaration* context) {
  const auto add_template = [this](std::string path) {
    templates_.push_back(std::move(path));
    return static_cast<route_id>(templates_.size() - 1);
  };
  resource_entry e{ref, &declared, context, &system};
  const std::string base = "/" + declared.collection;
  e.collection_route = add_template(base);
  e.item_route = add_template(base + "/{id}");
  e.events_route = add_template(base + "/{id}/events");
  if (context != nullptr) e.trace_route = add_template(base + "/{id}/trace");
  for (const auto& v : declared.verbs)
    if (v.on == verb::action) e.actions.push_back({&v, add_template(base + "/{id}/" + v.action)});
  if (context != nullptr) e.references = reference_links(system, *context);
  e.totals_route = add_template(base + "/totals");
  e.search_route = add_template(base + "/search");
  for (const auto& f : declared.finders) e.finder_routes.push_back(f.is_index ? unmatched : add_template(base + "/search/" + f.name));
  e.collection_allow = e.item_allow = read_only;
  if (e.offers_verb(verb::create)) e.collection_allow += ", POST";
  if (e.offers_verb(verb::patch)) e.item_allow += ", PATCH";
  if (e.offers_verb(verb::replace)) e.item_allow += ", PUT";
  if (e.offers_verb(verb::remove)) e.item_allow += ", DELETE";
  resources_.push_back(std::move(e));
}

std::string allow_lines(std::string_view allow) {
  std::string lines;
  append_header(lines, "Allow", allow);
  if (lists_method(allow, "PATCH")) lines.append(accept_patch);
  return lines;
}

problem method_not_allowed(const request& r, std::string_view allow) {
  problem p{problem_code::method_not_allowed,
            std::string(r.verb == method::other ? "This method" : name_of(r.verb)) + " is not allowed here."};
  p.headers = allow_lines(allow);
  return p;
}

std::optional<response> reject_method(const request& r, std::string_view allow) {
  if (r.verb == method::options) return response{200, {}, {}, allow_lines(allow)};
  if (r.verb != method::other && lists_method(allow, name_of(r.verb))) return std::nullopt;
  return render(method_not_allowed(r, allow), r);
}

}  // namespace crema::http
