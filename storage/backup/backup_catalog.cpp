#include "storage/backup/backup_catalog.hpp"

#include <zstd.h>

#include <algorithm>
#include <charconv>
#include <limits>
#include <new>
#include <set>

#include "core/base/text/text.hpp"
#include "storage/backup/end_marker.hpp"
#include "storage/layout/layout.hpp"
#include "storage/layout/record.hpp"

namespace crema::storage {

namespace {

std::string object_key(std::string_view folder, std::initializer_list<std::uint64_t> fields) {
  std::string key(folder);
  for (const auto field : fields) key.append(to_hex(number_key(field))).push_back('-');
  key.pop_back();
  return key;
}

bool parse_object_key(std::string_view key, std::string_view folder, std::initializer_list<std::uint64_t*> fields) {
  constexpr std::size_t digits = 16;
  if (!key.starts_with(folder) || key.size() + 1 != folder.size() + fields.size() * (digits + 1)) return false;
  for (auto at = folder.size(); auto* const field : fields) {
    if (std::from_chars(&key[at], &key[at] + digits, *field, 16).ptr != &key[at] + digits) return false;
    at += digits + 1;
  }
  return true;
}

}  // namespace

std::string commit_batch::key() const {
  return object_key(batches_folder, {end, start, at_ms, id, parent, digest, base, base_at_ms, writer});
}
std::string base_backup::key_of(std::uint64_t part, std::uint64_t attempt) const {
  return object_key(bases_folder, {index, at_ms, id, parts, part, attempt});
}
std::string ancestor_mark::key() const { return object_key(ancestors_folder, {ancestor, shards, at_ms, id}); }
std::string key_of_conflict(std::uint64_t writer, std::uint64_t other_writer, std::uint64_t id) {
  return object_key(conflicts_folder, {writer, other_writer, id});
}
std::string key_of_erasure_list(std::uint64_t digest, std::uint64_t id) { return object_key(erasures_folder, {digest, id}); }

backup_catalog::backup_catalog(const std::vector<std::string>& keys, std::string_view folder) {
  for (const auto& key : keys)
    if (key.starts_with(folder)) add(key.substr(folder.size()));
}

// A key with an extension is the temporary file of an interrupted write. Such a file is never read, but is listed so that it expires.
void backup_catalog::add(const std::string& key) {
  const auto stem = std::string_view(key).substr(0, key.find('.'));
  std::uint64_t part = 0, digest = 0, unused = 0;
  if (commit_batch c; parse_object_key(stem, batches_folder,
                                       {&c.end, &c.start, &c.at_ms, &c.id, &c.parent, &c.digest, &c.base, &c.base_at_ms, &c.writer})) {
    (stem == key ? batches_[c.id] : interrupted_batches_[key]) = c;
  } else if (base_backup b; parse_object_key(stem, bases_folder, {&b.index, &b.at_ms, &b.id, &b.parts, &part, &unused})) {
    auto& base = bases_.try_emplace(b.id, stored_base{b}).first->second;
    base.keys.push_back(key);
    if (stem == key) base.part_keys[part] = std::max(base.part_keys[part], key);
  } else if (ancestor_mark a; parse_object_key(key, ancestors_folder, {&a.ancestor, &a.shards, &a.at_ms, &a.id})) {
    ancestors_.push_back(a);
  } else if (parse_object_key(key, erasures_folder, {&digest, &unused})) {
    erasure_lists_[digest] = key;
  }
  if (key.starts_with(conflicts_folder) && !key.ends_with(end_marker)) conflict_marks_.push_back(key);
  has_end_marker_ = has_end_marker_ || key == end_marker;
}

backup_catalog backup_catalog::before(std::uint64_t index) const {
  auto earlier = *this;
  std::erase_if(earlier.batches_, [&](const auto& b) { return b.second.end >= index; });
  std::erase_if(earlier.bases_, [&](const auto& b) { return b.second.of.index >= index; });
  return earlier;
}

// Sorts by log index first and by time second, because a writer's clock may have been wrong.
std::vector<commit_batch> backup_catalog::tips() const {
  std::set<std::uint64_t> continued;
  for (const auto& [id, batch] : batches_) continued.insert(batch.parent);
  std::vector<commit_batch> all;
  for (const auto& [id, batch] : batches_)
    if (!continued.contains(id) && !batch.is_sample()) all.push_back(batch);
  std::ranges::sort(all, std::greater(), [](const commit_batch& b) { return std::pair(b.end, b.at_ms); });
  return all;
}

std::vector<commit_batch> backup_catalog::batches_with_commits() const {
  std::vector<commit_batch> all;
  for (const auto& [id, batch] : batches_)
    if (batch.start < batch.end) all.push_back(batch);
  std::ranges::sort(all, {}, &commit_batch::start);
  return all;
}

const commit_batch* backup_catalog::parent_of(const commit_batch& batch) const {
  const auto found = batches_.find(batch.parent);
  return found == batches_.end() ? nullptr : &found->second;
}

const base_backup* backup_catalog::complete_base(std::uint64_t id) const {
  const auto found = bases_.find(id);
  return found != bases_.end() && found->second.part_keys.size() == found->second.of.parts ? &found->second.of : nullptr;
}

// Walks from `tip` back through its predecessors, until it reaches a complete base backup. If the latest base backup lacks a part, the walk
// continues to an earlier base backup.
std::optional<restore_chain> backup_catalog::chain_to(const commit_batch& tip) const {
  std::vector<commit_batch> path;
  const base_backup* base = nullptr;
  for (auto at = batches_.find(tip.id); at != batches_.end() && path.size() < batches_.size(); at = batches_.find(at->second.parent)) {
    const auto& batch = path.emplace_back(at->second);
    if (base == nullptr) base = complete_base(batch.base);
    if (base != nullptr && batch.start <= base->index)
      return restore_chain{*base, bases_.at(base->id).part_keys, {path.rbegin(), path.rend()}};
  }
  return std::nullopt;
}

std::optional<restore_chain> backup_catalog::best_chain() const {
  for (const auto& tip : tips())
    if (auto chain = chain_to(tip)) return chain;
  return std::nullopt;
}

std::vector<std::string> backup_catalog::expired(const base_backup& in_use, std::uint64_t keep_from_ms) const {
  base_backup oldest_kept;
  for (const auto& [id, batch] : batches_)
    if (const auto* const b = complete_base(batch.base);
        b != nullptr && b->index <= in_use.index && b->at_ms <= std::min(keep_from_ms, in_use.at_ms) && b->at_ms > oldest_kept.at_ms)
      oldest_kept = *b;
  std::vector<std::string> keys;
  for (const auto& [id, base] : bases_)
    if (base.of.index <= oldest_kept.index && base.of.at_ms < oldest_kept.at_ms)
      keys.insert(keys.end(), base.keys.begin(), base.keys.end());
  const auto is_older = [&](const commit_batch& b) {
    return b.end <= oldest_kept.index && std::max(b.at_ms, b.base_at_ms) < oldest_kept.at_ms;
  };
  for (const auto& [id, batch] : batches_)
    if (is_older(batch)) keys.push_back(batch.key());
  for (const auto& [key, batch] : interrupted_batches_)
    if (is_older(batch)) keys.push_back(key);
  return keys;
}

std::map<std::uint64_t, std::vector<std::string>> backup_catalog::unreferenced_bases() const {
  std::set<std::uint64_t> named;
  for (const auto& [id, batch] : batches_) named.insert(batch.base);
  const bool has_another = best_chain().has_value();
  std::map<std::uint64_t, std::vector<std::string>> keys;
  for (const auto& [id, base] : bases_)
    if (!named.contains(id) && (has_another || complete_base(id) == nullptr)) keys[id] = base.keys;
  return keys;
}

// Small batches are redundant once they have been uploaded again as one merged batch. But while the merged batch is still being uploaded, a
// new leader may continue the backup from one of the small batches. So a small batch is kept until its writer has written another batch at
// least a minute after the merged batch. It is also kept for as long as it is the parent of a kept batch.
std::vector<std::string> backup_catalog::superseded(const commit_batch& tip) const {
  constexpr std::uint64_t settled_after_ms = 60'000;
  std::set<std::uint64_t> kept;
  const auto keep_with_predecessors = [&](const commit_batch* batch) {
    while (batch != nullptr && kept.insert(batch->id).second) batch = parent_of(*batch);
  };
  std::map<std::uint64_t, std::uint64_t> last_ms;  // for each writer, the time of its newest batch
  // The batches that are at least a minute older than their writer's newest batch, by last log index.
  std::multimap<std::uint64_t, const commit_batch*> settled;
  for (const auto* batch = &tip; batch != nullptr && kept.insert(batch->id).second; batch = parent_of(*batch))
    if (batch->at_ms + settled_after_ms <= last_ms.try_emplace(batch->writer, batch->at_ms).first->second)
      settled.emplace(batch->end, batch);
  const auto is_covered = [&](const commit_batch& b) {
    for (auto at = settled.lower_bound(b.end); at != settled.end() && at->second->start <= b.start; ++at)
      if (at->second->writer == b.writer && at->second->base == b.base && at->second->at_ms >= b.at_ms) return true;
    return false;
  };
  for (const auto& [id, batch] : batches_)
    if (!kept.contains(id) && !is_covered(batch)) keep_with_predecessors(&batch);
  std::vector<std::string> keys;
  for (const auto& [id, batch] : batches_)
    if (!kept.contains(id)) keys.push_back(batch.key());
  return keys;
}

std::uint64_t backup_catalog::restorable_since_ms() const {
  auto since = std::numeric_limits<std::uint64_t>::max();
  for (const auto& [id, batch] : batches_)
    if (batch.base != 0) since = std::min(since, batch.at_ms);
  return since;
}

std::uint64_t backup_catalog::last_written_ms() const {
  std::uint64_t last = 0;
  for (const auto& [id, batch] : batches_) last = std::max(last, batch.at_ms);
  return last;
}

std::string seal_object(std::string_view key, std::string_view content) {
  // Use a fast compression level, because the backup shares the processors with requests.
  constexpr int fast_level = -3;
  std::string sealed(ZSTD_compressBound(content.size()), '\0');
  const auto bytes = ZSTD_compress(sealed.data(), sealed.size(), content.data(), content.size(), fast_level);
  if (ZSTD_isError(bytes) != 0) throw std::bad_alloc();
  sealed.resize(bytes);
  wire::put_fixed64(sealed, checksum(sealed, checksum(key, 0)));
  return sealed;
}

std::optional<std::string> unseal_object(std::string_view key, std::string_view stored) {
  constexpr std::uint64_t content_bytes_max = 1ULL << 34U;
  if (stored.size() < sizeof(std::uint64_t)) return std::nullopt;
  const auto frame = stored.substr(0, stored.size() - sizeof(std::uint64_t));
  if (wire::reader(stored.substr(frame.size())).fixed64() != checksum(frame, checksum(key, 0))) return std::nullopt;
  const auto bytes = ZSTD_getFrameContentSize(frame.data(), frame.size());
  if (bytes > content_bytes_max) return std::nullopt;
  std::string content(bytes, '\0');
  if (ZSTD_decompress(content.data(), content.size(), frame.data(), frame.size()) != bytes) return std::nullopt;
  return content;
}

}  // namespace crema::storage
