#include "storage/backup/writer_conflict.hpp"

#include <algorithm>

#include "storage/journal/record.hpp"

namespace crema::storage {

std::map<std::uint64_t, std::string> read_commits(object_store& from, const std::string& shard_folder, const commit_batch& batch) {
  const auto content = unseal_object(batch.key(), from.get(shard_folder + batch.key()));
  if (!content) return {};
  std::map<std::uint64_t, std::string> commits;
  wire::reader in(*content);
  for (auto index = batch.start + 1; index <= batch.end; ++index) commits[index] = in.bytes();
  return commits;
}

std::optional<writer_conflict> find_conflict(object_store& in, const std::string& shard_folder, const backup_catalog& stored) {
  const auto differ = [&](const commit_batch& a, const commit_batch& b) {
    const auto of_a = read_commits(in, shard_folder, a), of_b = read_commits(in, shard_folder, b);
    return std::ranges::any_of(of_a, [&](const auto& c) { return of_b.contains(c.first) && of_b.at(c.first) != c.second; });
  };
  const auto batches = stored.batches_with_commits();
  for (auto a = batches.begin(); a != batches.end(); ++a)
    for (auto b = std::next(a); b != batches.end() && b->start < a->end; ++b)
      if (a->writer != b->writer && differ(*a, *b)) return writer_conflict{*a, *b};
  return std::nullopt;
}

}  // namespace crema::storage
