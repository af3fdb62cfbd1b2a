#include "testkit/sim/operation_generator.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <crema/sender.hpp>

namespace crema::sim {

namespace {

testing::rng rng_of_operation(std::uint64_t seed, std::size_t position) { return testing::rng(seed * 1'000'003 + position); }

// Clients never learn the number of an aggregate that a policy or an ask creates. By default it has its sender's number.
std::vector<std::string> collections_that_number(const context_declaration& wanted, const system_declaration& system) {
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

// nullopt: no aggregate is known in these collections.
std::optional<std::uint64_t> some_number(const std::vector<std::string>& collections, const client_knowledge& known, testing::rng& random) {
  if (collections.empty() || random.one_in(20)) return 1 + random.below(2 + known.operation_count / 8);
  const auto from = known.made.find(collections[random.below(collections.size())]);
  if (from == known.made.end()) return std::nullopt;
  // A workflow of several steps needs several commands for one aggregate.
  if (random.one_in(2)) return from->second[(from->second.size() - 1) / 4 * 4];
  return known.some(from->first, random);
}

// nullopt: none is known to offer the action.
std::optional<std::uint64_t> number_offering(const std::string& collection, const std::string& action, const client_knowledge& known,
                                             testing::rng& random) {
  const auto found = known.offering.find({collection, action});
  if (found == known.offering.end() || found->second.empty()) return std::nullopt;
  return *std::next(found->second.begin(), static_cast<std::ptrdiff_t>(random.below(found->second.size())));
}

// Staff, or any role with a grant for the operation.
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

// Each seed has its own mix of commands, and leaves some out: with a removal in every mix, no aggregate would live long.
operation_generator::operation_generator(const system_declaration& system, const chosen_values& chosen, std::string currency,
                                         std::uint64_t seed, std::optional<std::vector<std::size_t>> kept)
    : system_(system), chosen_(chosen), currency_(std::move(currency)), seed_(seed), kept_(std::move(kept)) {
  constexpr std::array<std::size_t, 6> weights{0, 1, 1, 2, 4, 4};
  auto random = rng_of_operation(seed, 0);
  std::vector<route> all;
  for (const auto& c : system.contexts) {
    if (!c.resource) continue;
    for (const auto& v : c.resource->verbs) {
      all.push_back({&*c.resource, &v, collections_that_number(c, system)});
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
  std::optional<std::uint64_t> number;
  // Most clients follow links, so that they reach the end of a flow. The others also try what a state does not offer.
  const bool follows_links = !random.one_in(8);
  for (auto tries = follows_links && random.one_in(2) ? routes_.size() : 0; tries > 0 && !number; --tries) {  // goes on with a flow
    chosen = &routes_[random.below(routes_.size())];
    if (chosen->verb->is_possible) number = number_offering(chosen->resource->collection, chosen->verb->action, known, random);
  }
  for (int tries = 0; tries < 16 && !number; ++tries) {  // for one whose aggregate exists
    chosen = &routes_[random.below(routes_.size())];
    const auto& [resource, v, numbered_by] = *chosen;
    if (follows_links && v->on == verb::action) number = number_offering(resource->collection, v->action, known, random);
    if (number) break;
    if (!follows_links || !v->is_possible)
      number = v->on == verb::create ? 0 : some_number(numbered_by, known, random);
    else if (random.one_in(8))  // policies and timers change states, and make aggregates
      return {http::method::get, "/" + resource->collection + "?sort=id,desc&size=20"};
  }
  const auto* const resource = chosen->resource;
  const auto* const declared = chosen->verb;
  client_operation w{http::method::post, "/" + resource->collection, {}, declared->command};
  if (declared->on != verb::remove) w.body = generate_body(*declared->command, {system_, chosen_, known, currency_}, random);
  if (declared->on != verb::create) w.path += "/" + std::to_string(number.value_or(1));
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
