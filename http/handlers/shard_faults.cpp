#include "http/handlers/shard_faults.hpp"

#include <algorithm>

#include "core/declaration/microservices.hpp"
#include "core/queries/read_sources.hpp"

namespace crema::http {

std::vector<reports::fault> merge_faults(const operations::shard_reports& all) {
  std::vector<reports::fault> merged;
  for (std::size_t shard = 0; shard < all.parts.size(); ++shard) {
    const auto& part = all.parts[shard];
    for (auto& fault : reports::read<std::vector<reports::fault>>(part.is_object() ? nlohmann::json::array({part}) : part)) {
      const bool is_shared = fault.id >= first_shared_fault_id;
      if (!is_shared && all.parts.size() > 1) fault.shard = shard;
      const auto same = is_shared ? std::ranges::find(merged, fault.id, &reports::fault::id) : merged.end();
      same == merged.end() ? merged.push_back(std::move(fault)) : reports::by_fields()(*same, fault);
    }
  }
  return merged;
}

// A fault that targets a route ("sender->receiver") takes effect in the receiver's shards. A fault that targets a view's projector also
// takes effect in the shards that build the view, which may belong to another microservice.
shard_mask shards_of_fault_target(const system_declaration& system, std::string_view target, shard_id total) {
  constexpr std::string_view arrow = "->";
  if (const auto at = target.find(arrow); at != std::string_view::npos) target.remove_prefix(at + arrow.size());
  const auto* const context = system.find_context(target.substr(0, target.find('/')));
  if (context == nullptr) return mask_of({0, total});
  auto shards = mask_of(context->microservice.shards(total));
  for (const auto& view : system.views)
    if (view.context == context->index && target.ends_with("/projector")) shards |= mask_of(view.microservice.shards(total));
  return shards;
}

}  // namespace crema::http
