#include "testkit/sim/generated_wishes.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace crema::sim {

namespace {

testing::chance chance_of_wish(std::uint64_t seed, std::size_t position) { return testing::chance(seed * 1'000'003 + position); }

// Nobody is told the number of an aggregate that a policy makes. It has its sender's number, or a small one.
std::uint64_t some_number(const std::string& collection, const knowledge& known, testing::chance& random) {
  if (known.made.empty() || random.one_in(10)) return 1 + random.below(3);
  auto from = known.made.find(collection);
  if (from == known.made.end()) from = std::next(known.made.begin(), static_cast<std::ptrdiff_t>(random.below(known.made.size())));
  // A workflow of several steps needs several commands for one aggregate.
  if (random.one_in(2)) return from->second[(from->second.size() - 1) / 4 * 4];
  return known.some(from->first, random);
}

}  // namespace

// Each seed has its own mix of commands, and leaves some out: with a removal in every mix, nothing would grow old.
generated_wishes::generated_wishes(const system_declaration& system, const chosen_values& chosen, std::string currency, std::uint64_t seed,
                                   std::optional<std::vector<std::size_t>> kept)
    : system_(system), chosen_(chosen), currency_(std::move(currency)), seed_(seed), kept_(std::move(kept)) {
  constexpr std::array<std::size_t, 6> weights{0, 1, 1, 2, 4, 4};
  auto random = chance_of_wish(seed, 0);
  std::vector<route> all;
  for (const auto& c : system.contexts) {
    if (!c.resource) continue;
    for (const auto& v : c.resource->verbs) {
      all.push_back({&*c.resource, &v});
      const auto weight = weights[random.below(weights.size())];
      routes_.insert(routes_.end(), v.on == verb::create ? std::max<std::size_t>(1, weight) : weight, all.back());
      if (v.on == verb::create && weight > 0) creating_.push_back(all.back());
    }
  }
  if (routes_.empty()) routes_ = std::move(all);
}

wish generated_wishes::operator()(testing::chance&, const knowledge& known) const {
  const auto position = known.wished + 1;
  if (kept_ && !std::ranges::binary_search(*kept_, position)) return {http::method::get, "/actuator/health"};
  auto random = chance_of_wish(seed_, position);
  const auto& among = known.made.empty() && !creating_.empty() ? creating_ : routes_;
  const auto [resource, declared] = among[random.below(among.size())];
  wish w{http::method::post, "/" + resource->collection, {}, declared->command};
  if (declared->on != verb::remove) w.body = generate_body(*declared->command, {system_, chosen_, known, currency_}, random);
  if (declared->on != verb::create) w.path += "/" + std::to_string(some_number(resource->collection, known, random));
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
  return w;
}

}  // namespace crema::sim
