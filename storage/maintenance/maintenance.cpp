#include "storage/maintenance/maintenance.hpp"

#include <algorithm>
#include <limits>

namespace crema::storage {

std::string context_name(const system_declaration& system, std::uint16_t context) {
  return context < system.contexts.size() ? system.contexts[context].name : "context " + std::to_string(context);
}

merged_log::merged_log(const data_source& from, std::uint64_t first) {
  auto common = std::numeric_limits<std::uint64_t>::max();
  for (const auto* const s : from) {
    one shard{s->read(), nullptr, {}};
    shard.log = std::make_unique<journal_reader>(*shard.now, first);
    common = std::min(common, next_sequence(*shard.now));
    shards_.push_back(std::move(shard));
  }
  for (std::size_t i = 0; auto& s : shards_) {
    s.front = s.log->next();
    s.end = from.cut.ends.empty() ? common : from.cut.ends[i++];
    end_ = std::max(end_, s.end);
  }
}

std::optional<merged_log::entry> merged_log::next() {
  if (returned_) shards_[*returned_].front = shards_[*returned_].log->next();
  returned_.reset();
  for (shard_id s = 0; s < shards_.size(); ++s) {
    const auto& front = shards_[s].front;
    if (front && front->sequence < shards_[s].end && (!returned_ || front->sequence < shards_[*returned_].front->sequence)) returned_ = s;
  }
  return returned_ ? std::optional(entry{*returned_, *shards_[*returned_].front}) : std::nullopt;
}

}  // namespace crema::storage
