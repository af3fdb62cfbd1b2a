#include "storage/backup/stored_commits.hpp"

#include "storage/layout/record.hpp"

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
  const auto first_difference = [&](const commit_batch& a, const commit_batch& b) -> std::optional<std::uint64_t> {
    const auto of_b = read_commits(in, shard_folder, b);
    for (const auto& [index, commit] : read_commits(in, shard_folder, a))
      if (of_b.contains(index) && of_b.at(index) != commit) return index;
    return std::nullopt;
  };
  const auto batches = stored.batches_with_commits();
  for (auto a = batches.begin(); a != batches.end(); ++a)
    for (auto b = std::next(a); b != batches.end() && b->start < a->end; ++b) {
      if (a->writer == b->writer) continue;
      if (const auto index = first_difference(*a, *b)) return writer_conflict{*a, *b, *index};
    }
  return std::nullopt;
}

}  // namespace crema::storage
