#include "actors/transactions/search/command_searches.hpp"

#include <algorithm>
#include <bit>
#include <iterator>
#include <utility>

#include "core/queries/row_order.hpp"
#include "storage/queries/search_reader.hpp"

namespace crema::actors {

using kernel::bit_of;

namespace {

std::uint64_t hash_of_values(const search_request& request) {
  std::string values;
  for (const auto& c : request.conditions) put_scalar(values, view_of(c.with));
  return placement_hash(values);
}

}  // namespace

// A search may begin with one shard, and go to the others only if that shard's answer is not enough. A search for update always
// does, so that all searches with its conditions queue in the same shard.
std::uint64_t command_searches::missing_shards(const search& s) const {
  const auto& [context, request, purpose] = s.what;
  const auto place = shared_.settings.place;
  const auto all = owners_of(*context, place.shards);
  if (s.rejected || (request.wants == search_for::any && !s.rows.empty())) return 0;
  if (purpose == search_purpose::stray_notice) return (bit_of(place.shard) | bit_of(s.home.value_or(place.shard))) & ~s.answered;
  if (std::has_single_bit(all)) return all & ~s.answered;
  const auto owners = shared_.locations.shards_of(*context);
  if (request.id) return bit_of(shared_.locations.shard_of({context->index, *request.id, {}})) & ~s.answered;
  if (request.key && !context->placement_hash) return bit_of(owners.of(placement_hash(*request.key))) & ~s.answered;
  if (s.answered == 0) {
    if (s.home) return bit_of(*s.home);
    if (request.is_for_update) return bit_of(owners.of(hash_of_values(request)));
    if (request.wants == search_for::any && owners.contains(place.shard)) return bit_of(place.shard);
  }
  if (s.home && s.home_proof != 0 && s.home_proof == here_.confirmed_proof(*context, *s.home)) return 0;
  // One row in any shard answers the question whether there is one, so an unreachable shard is asked last.
  const auto first = request.wants == search_for::any ? here_.reachable(all & ~s.answered) : 0;
  return first != 0 ? first : all & ~s.answered;
}

void command_searches::rewind() noexcept {
  for (auto& s : all_) s.calls_in_run = 0;
}

// A run first repeats the calls of the earlier runs. A further call with the same request is a new search if asks have come in between,
// because their steps may have changed the result.
command_searches::search& command_searches::next_call(shard_search what, std::size_t round) {
  auto known =
      std::ranges::find_if(all_, [&](const search& s) { return (s.calls_in_run < s.calls || s.round == round) && s.what == what; });
  auto& s = known != all_.end() ? *known : all_.emplace_back(search{.what = std::move(what), .round = round});
  s.calls = std::max(s.calls, ++s.calls_in_run);
  return s;
}

const command_searches::search* command_searches::advance(shard_search what, std::size_t round, transaction* t, delivery& d) {
  const auto place = shared_.settings.place;
  auto& s = next_call(std::move(what), round);
  if (s.is_complete) return &s;
  if (s.answered == 0) s.home = home_of(s.what, place.shards);
  auto missing = missing_shards(s);
  while (t != nullptr && (missing & bit_of(place.shard)) != 0) {
    auto here = here_.search(*t, s.what);
    if (!here.found) {
      pending.exist = true;
      pending.blockers = std::move(here.blockers);
      return nullptr;
    }
    d.depends_on = std::max(d.depends_on, here.follows);
    if (place.shards > 1 && here.follows != 0) d.causes.push_back({place.shard, here.follows});
    add_result(s, place.shard, std::move(*here.found));
    missing = missing_shards(s);
  }
  if (missing == 0) {
    complete(s);
    return &s;
  }
  pending.exist = true;
  for (; t != nullptr && missing != 0; missing &= missing - 1)
    pending.asks.push_back({&s, static_cast<shard_id>(std::countr_zero(missing))});
  return nullptr;
}

void command_searches::on_reply(std::size_t ask, const value& reply) {
  const auto [s, from] = pending.asks.at(ask);
  add_result(*s, from, decode_result(*s->what.context, reply));
}

void command_searches::add_result(search& s, shard_id from, shard_result found) {
  if ((std::exchange(s.answered, s.answered | bit_of(from)) & bit_of(from)) != 0) return;
  if (found.rejected) s.rejected = std::move(found.rejected);
  std::ranges::move(found.rows, std::back_inserter(s.rows));
  if (from == s.home) s.home_proof = found.placement_proof;
  s.are_all_placed = s.are_all_placed && found.placement_proof != 0;
  if (s.home && s.are_all_placed && s.answered == owners_of(*s.what.context, shared_.settings.place.shards))
    here_.confirmed_proof(*s.what.context, *s.home) = s.home_proof;
}

void command_searches::complete(search& s) {
  s.is_complete = true;
  if (!std::has_single_bit(s.answered)) sort_and_limit(s.what.request, s.rows);
  if (s.rows.size() > (s.what.request.wants == search_for::rows ? storage::returned_rows_max : search_rows_max))
    s.rejected = storage::search_is_too_large(*s.what.context);
  // An unfinished index is a temporary condition, so a durable message must be delivered again.
  if (s.rejected && s.rejected->kind == rejection_kind::building)
    s.rejected = rejection::overloaded("This request needs a search of '" + s.what.context->name + "'. " + s.rejected->detail +
                                       " Nothing was changed; try again later.");
}

}  // namespace crema::actors
