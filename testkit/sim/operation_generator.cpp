#include "testkit/sim/operation_generator.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <crema/sender.hpp>

namespace crema::sim {

namespace {

testing::rng rng_of_operation(std::uint64_t seed, std::size_t position) { return testing::rng(seed * 1'000'003 + position); }

// Returns the collections from which ids for the context `wanted` can be drawn. Clients never learn the id of an aggregate that a policy or
// an ask creates. By default, such an aggregate has the id of its sender, so the sender's collection is used.
std::vector<std::string> id_sources_of(const context_declaration& wanted, const system_declaration& system) {
  std::vector<const context_declaration*> found{&wanted};
  const auto add = [&](const context_declaration* sender) {
    if (std::ranges::count(found, sender) == 0) found.push_back(sender);
  };
  std::vector<std::string> collections;
  for (std::size_t i = 0; i < found.size(); ++i) {
    const auto& c = *found[i];
    if (std::ranges::count(c.resource->verbs, verb::create, &verb_declaration::on) > 0) {
      collections.push_back(c.resource->collection);
      continue;
    }
    if (!c.import_only.empty()) collections.push_back(c.resource->collection);
    if (c.key_of || c.parent) continue;
    for (const auto& p : system.policies)
      if (p.receiver == c.index) add(system.recorder_of(*p.event));
    for (const auto& asker : system.contexts)
      if (std::ranges::any_of(asker.asks, [&](const auto* command) { return c.handler_of(*command) != nullptr; })) add(&asker);
  }
  return collections;
}

// Picks the id of an aggregate from one of the collections. Returns nullopt if the clients know no aggregate in the chosen collection.
std::optional<std::uint64_t> some_id(const std::vector<std::string>& collections, const client_knowledge& known, testing::rng& random) {
  if (collections.empty() || random.one_in(20)) return 1 + random.below(2 + known.operation_count / 8);
  const auto from = known.made.find(collections[random.below(collections.size())]);
  if (from == known.made.end()) return std::nullopt;
  // Half of the picks go to one recent aggregate, because a workflow of several steps needs several commands for the same aggregate.
  if (random.one_in(2)) return from->second[(from->second.size() - 1) / 4 * 4];
  return known.some(from->first, random);
}

// Picks an aggregate whose last response had a link to the action. Returns nullopt if the clients know no such aggregate.
std::optional<std::uint64_t> id_offering(const std::string& collection, const std::string& action, const client_knowledge& known,
                                         testing::rng& random) {
  const auto found = known.offering.find({collection, action});
  if (found == known.offering.end() || found->second.empty()) return std::nullopt;
  return *std::next(found->second.begin(), static_cast<std::ptrdiff_t>(random.below(found->second.size())));
}

// Picks the sender of the operation: a staff member, or any role that has a grant for the operation.
void choose_sender(client_operation& w, const resource_declaration& resource, const verb_declaration& v, testing::rng& random) {
  std::vector<const grant_declaration*> grants{nullptr};
  for (const auto& g : resource.grants)
    if (g.role != anonymous_role && std::ranges::count(g.allowed_operations, name_of(v)) > 0) grants.push_back(&g);
  const auto* const chosen = grants[random.below(grants.size())];
  if (chosen == nullptr) return;
  w.role = chosen->role;
  if (chosen->own) w.owner_field = resource.row->fields[*chosen->own].name;
}

}  // namespace

// Each seed has its own mix of commands, and omits some commands. If every mix contained a removal, no aggregate would exist for long.
operation_generator::operation_generator(const system_declaration& system, const chosen_values& chosen, std::string currency,
                                         std::uint64_t seed, std::optional<std::vector<std::size_t>> kept)
    : system_(system), chosen_(chosen), currency_(std::move(currency)), seed_(seed), kept_(std::move(kept)) {
  constexpr std::array<std::size_t, 6> weights{0, 1, 1, 2, 4, 4};
  auto random = rng_of_operation(seed, 0);
  std::vector<route> all;
  for (const auto& c : system.contexts) {
    if (!c.resource) continue;
    for (const auto& v : c.resource->verbs) {
      all.push_back({&*c.resource, &v, id_sources_of(c, system)});
      const auto weight = weights[random.below(weights.size())];
      routes_.insert(routes_.end(), v.on == verb::create ? std::max<std::size_t>(1, weight) : weight, all.back());
    }
  }
  if (routes_.empty()) routes_ = std::move(all);
}

client_operation operation_generator::operator()(testing::rng&, const client_knowledge& known) const {
  const auto position = known.operation_count + 1;
  if (kept_ && !std::ranges::binary_search(*kept_, position)) return {http::method::get, "/actuator/health"};
  auto random = rng_of_operation(seed_, position);
  const route* chosen = nullptr;
  std::optional<std::uint64_t> id;
  // Most operations follow links, so that runs reach the end of a long flow. The other operations also try actions that the aggregate's
  // state does not offer.
  const bool follows_links = !random.one_in(8);
  for (auto tries = follows_links && random.one_in(2) ? routes_.size() : 0; tries > 0 && !id; --tries) {  // try to continue a flow
    chosen = &routes_[random.below(routes_.size())];
    if (chosen->verb->is_possible) id = id_offering(chosen->resource->collection, chosen->verb->action, known, random);
  }
  for (int tries = 0; tries < 16 && !id; ++tries) {  // look for a route whose aggregate exists
    chosen = &routes_[random.below(routes_.size())];
    const auto& [resource, v, id_sources] = *chosen;
    if (follows_links && v->on == verb::action) id = id_offering(resource->collection, v->action, known, random);
    if (id) break;
    if (!follows_links || !v->is_possible)
      id = v->on == verb::create ? 0 : some_id(id_sources, known, random);
    else if (random.one_in(8))  // list the collection, since policies and timers also change it
      return {http::method::get, "/" + resource->collection + "?sort=id,desc&size=20"};
  }
  const auto* const resource = chosen->resource;
  const auto* const declared = chosen->verb;
  client_operation w{http::method::post, "/" + resource->collection, {}, declared->command};
  if (declared->on != verb::remove) w.body = generate_body(*declared->command, {system_, chosen_, known, currency_}, random);
  if (declared->on != verb::create) w.path += "/" + std::to_string(id.value_or(1));
  switch (declared->on) {
    case verb::create: break;
    case verb::replace: w.verb = http::method::put; break;
    case verb::remove: w.verb = http::method::remove; break;
    case verb::patch:
      w.verb = http::method::patch;
      if (!declared->status.empty()) w.body["status"] = declared->status;
      break;
    case verb::action: w.path.append("/").append(declared->action); break;
  }
  choose_sender(w, *resource, *declared, random);
  return w;
}

}  // namespace crema::sim
