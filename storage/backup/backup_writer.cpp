#include "storage/backup/backup_writer.hpp"

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <numeric>
#include <utility>

#include "core/base/process/assertion.hpp"
#include "core/base/text/text.hpp"
#include "storage/backup/are_apart.hpp"
#include "storage/backup/data_copy.hpp"
#include "storage/backup/end_marker.hpp"
#include "storage/backup/for_each_key.hpp"
#include "storage/backup/scratch_directory.hpp"
#include "storage/backup/stored_commits.hpp"
#include "storage/erasure/erasure.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/directory/marker_file.hpp"
#include "storage/kv/logged/purger.hpp"
#include "storage/layout/layout.hpp"
#include "storage/layout/record.hpp"
#include "storage/tables/format.hpp"
#include "storage/tables/restore_marks.hpp"
#include "storage/tables/timeline.hpp"

namespace crema::storage {

namespace {

constexpr std::uint64_t merged_bytes_max = 4U << 20U;
constexpr int compared_batches_max = 30;
// A file in the data directory that names the last batch of commits uploaded from it. After a restart, the node may no longer have those
// commits in memory to compare. Then only this file shows that the backup was written from this directory, and may be continued.
struct last_batch {
  static constexpr auto file_name = "last-batch";
  std::string key, timeline;

  static last_batch read(const std::filesystem::path& directory) {
    last_batch found;
    std::ifstream(directory / file_name) >> found.key >> found.timeline;
    return found;
  }
  void write(const std::filesystem::path& directory) const { std::ofstream(directory / file_name) << key << ' ' << timeline; }
};

[[noreturn]] void reject_foreign_backup() {
  throw storage_error(storage_errc::outdated,
                      "The backup has commits that this node lacks. This is harmless if the shard has just got a new leader. Otherwise a "
                      "data directory was copied or reverted; restore the backup, or choose another backup.url.");
}

[[noreturn]] void report_other_writer() {
  throw storage_error(storage_errc::outdated,
                      "Another node writes to this backup, so this node does not. This is harmless if the shard has just got a new leader. "
                      "Otherwise stop one of the nodes, or choose another backup.url.");
}

std::string batch_content(const commit_buffer::write_sets& commits) {
  std::string content;
  content.reserve(std::accumulate(commits.begin(), commits.end(), std::size_t{0},
                                  [](auto sum, const auto& c) { return sum + c->size() + sizeof sum; }));
  for (const auto& changes : commits) wire::put_bytes(content, *changes);
  return content;
}

}  // namespace

backup_writer::chain_state backup_writer::chain() const {
  const lock_guard lock(mutex_);
  return chain_;
}

void backup_writer::break_chain(std::uint64_t number) {
  const lock_guard lock(mutex_);
  if (chain_.number == number) chain_.is_broken = chain_.has_lost_objects = true;
}

// Lists one kind of object. An incomplete listing is harmless here, because an object that it omits is only sent again.
backup_catalog backup_writer::list(const std::string& shard_folder, std::string_view kind) const {
  return {parts_.objects.list(shard_folder + std::string(kind), {}), shard_folder};
}

void backup_writer::remove(const std::string& folder, const std::vector<std::string>& keys) try {
  if (keys.empty()) return;
  for_each_key(keys, is_append_only_ ? 1 : parts_.parallel_requests, [&](const std::string& key) { parts_.objects.remove(folder + key); });
  is_append_only_ = false;
} catch (const store_rejection&) { is_append_only_ = true; }

std::optional<std::uint64_t> backup_writer::own_digest(std::uint64_t index) const {
  const auto own = parts_.commits.after(index - 1, 1);
  return own && !own->empty() ? std::optional(checksum(*own->front(), 0)) : std::nullopt;
}

bool backup_writer::contradicts_buffer(const commit_batch& batch) const {
  return std::ranges::any_of(read_commits(parts_.objects, folder_, batch), [this](const auto& commit) {
    const auto own = own_digest(commit.first);
    return own && *own != checksum(commit.second, 0);
  });
}

// Whether the backup has a commit that differs from this node's commit with the same log index. Several batches are compared, because one
// equal commit proves little: two copies of a data directory can make an identical commit, for example after an election.
bool backup_writer::contradicts_buffer(const backup_catalog& stored, const commit_batch& tip) const {
  const auto start = parts_.commits.held().start;
  int reads = 0;
  for (const auto* batch = &tip; batch != nullptr && batch->end > start && batch->writer != parts_.id; batch = stored.parent_of(*batch)) {
    if (batch->digest != 0 && own_digest(batch->end).value_or(batch->digest) != batch->digest) return true;
    if (batch->start != batch->end && ++reads <= compared_batches_max && contradicts_buffer(*batch)) return true;
  }
  return false;
}

bool backup_writer::is_diverged(const backup_catalog& stored) const {
  const auto tips = stored.tips();
  if (tips.empty()) return false;
  const auto& last = tips.front();
  if (own_digest(last.end) && last.digest != 0) return contradicts_buffer(stored, last);
  return last.end > parts_.commits.held().end || foreign_backup_marker.read(parts_.directory);
}

std::optional<commit_batch> backup_writer::find_own_tip(const backup_catalog& stored) const {
  const auto last_sent = last_batch::read(parts_.directory).key;
  for (const auto& tip : stored.tips())
    if (own_digest(tip.end) == tip.digest ? !contradicts_buffer(stored, tip)
                                          : tip.end == parts_.commits.held().start && tip.key() == last_sent)
      return tip;
  return std::nullopt;
}

// A refused node keeps its id across restarts, because the conflict's name has that id.
void backup_writer::report_conflict() const {
  const auto refused_as = refused_backup_marker.read(parts_.directory);
  const bool is_barred = refused_as || foreign_backup_marker.exists(parts_.directory);
  throw storage_error(storage_errc::outdated,
                      "Two nodes with different data use this backup, because a data directory was copied or reverted, or a restored or "
                      "empty node was started beside the original. This node is the writer " +
                          to_hex(number_key(refused_as.value_or(parts_.id))) + (is_barred ? ", and is not backed up" : "") +
                          ". Stop the wrong node, and move the objects that have its writer id in their names out of the backup.");
}

void backup_writer::mark_conflict(std::uint64_t other_writer) {
  put(key_of_conflict(parts_.id, other_writer, parts_.random()), {});
  has_conflict_ = true;
}

// Marks a conflict if another writer has stored a commit that differs from this node's. A backup that is merely ahead proves nothing,
// because this node may be a former leader.
void backup_writer::mark_contradiction(const backup_catalog& stored) {
  const auto held = parts_.commits.held();
  int reads = 0;
  for (const auto& batch : stored.batches_with_commits())
    if (batch.writer != parts_.id && batch.end > held.start && batch.start < held.end && ++reads <= compared_batches_max &&
        contradicts_buffer(batch))
      return mark_conflict(batch.writer);
}

bool backup_writer::is_check_due(std::uint64_t now_ms) const {
  const auto last_change = parts_.commits.held().last_change;
  // Each new change of a barred node may be the proof of a conflict.
  if (!checked_at_ms_ || (is_barred_ && !has_conflict_ && last_change != checked_change_)) return true;
  const auto tip = chain().tip;
  const bool is_idle = tip && last_change <= tip->end && !has_unchecked_changes_;
  return (!is_idle || diverged_tip_ || has_conflict_ || check_error_) && are_apart(*checked_at_ms_, now_ms, check_interval);
}

// Compares the stored backup with this node's state. It lists only the batches since the previous check. expire() checks the whole chain.
void backup_writer::check_store(std::uint64_t now_ms) {
  const auto held = parts_.commits.held();
  const auto start = held.start;
  const auto from = std::min(checked_start_.value_or(start), foreign_backup_marker.read(parts_.directory).value_or(start));
  const backup_catalog stored(list_to_end(parts_.objects, folder_, folder_ + std::string(batches_folder) + to_hex(number_key(from))),
                              folder_);
  if (!stored.has_end_marker()) mark_ends(parts_.objects, folder_);
  has_conflict_ = !stored.conflict_marks().empty();
  if (!has_conflict_) {
    refused_backup_marker.remove(parts_.directory);
    mark_contradiction(stored);
  }
  is_barred_ = refused_backup_marker.exists(parts_.directory);
  diverged_tip_ = is_diverged(stored) ? std::optional(stored.tips().front().end) : std::nullopt;
  if (!chain().tip) {
    if (const auto tip = find_own_tip(stored); diverged_tip_ && !tip) {
      // Record in the data directory that the backup was written from a different copy of the data. Otherwise this node would take over the
      // backup as soon as the node had more commits than the backup.
      foreign_backup_marker.write(parts_.directory, *diverged_tip_);
      is_barred_ = true;
    } else if (lease_.is_held() && !is_barred_) {
      foreign_backup_marker.remove(parts_.directory);
      send_ancestors(now_ms);
      mark_own_ancestor(now_ms);
      const lock_guard lock(mutex_);
      chain_.tip = tip;
    }
  }
  if (const auto own = chain(); own.tip) {
    const auto lacks_base = [&](const backup_catalog& in) { return own.tip->base != 0 && in.complete_base(own.tip->base) == nullptr; };
    if ((own.tip->end >= from && !stored.has(*own.tip)) ||
        (lacks_base(list(folder_, bases_folder)) && lacks_base({list_to_end(parts_.objects, folder_), folder_})))
      break_chain(own.number);
  }
  checked_at_ms_ = now_ms;
  checked_start_ = start;
  checked_change_ = held.last_change;
  check_error_ = nullptr;
  has_unchecked_changes_ = false;
}

void backup_writer::begin_chain(std::uint64_t now_ms) {
  assert_that(!diverged_tip_ || chain().tip, "no writer begins its first chain while the backup has commits that it lacks");
  const auto end = parts_.commits.held().end;
  const commit_batch first{end, end, now_ms, parts_.random(), 0, own_digest(end).value_or(0), 0, 0, parts_.id};
  put(first.key(), {});
  // The object store may have lost objects, including the list of erasures of personal data. Forget that the list was uploaded, so that it
  // is uploaded again.
  sent_erasures_.clear();
  recent_.clear();
  const lock_guard lock(mutex_);
  chain_ = {.number = chain_.number + 1, .tip = first, .has_lost_objects = chain_.has_lost_objects};
}

// If the object store rejects the periodic check of the backup's contents, the commits are still uploaded. But they are not reported as
// restorable until a check succeeds.
void backup_writer::check_if_due(std::uint64_t now_ms) try {
  if (is_check_due(now_ms)) check_store(now_ms);
} catch (const store_rejection&) {
  if (!chain().tip) throw;
  check_error_ = std::current_exception();
  checked_at_ms_ = now_ms;
}

void backup_writer::hold_lease(std::uint64_t now_ms) {
  using enum writer_lease::status;
  lease_status_ = lease_.hold(now_ms);
  if (lease_status_ == defended) has_unchecked_changes_ = true;  // so that even an idle node finds the other node's conflict mark
  if (lease_status_ == refused) {
    mark_conflict(lease_.rival());
    refused_backup_marker.write(parts_.directory, parts_.id);
    is_barred_ = true;
  }
  if (lease_status_ != acquired) return;
  is_announced_ = false;
  checked_at_ms_.reset();
  check_if_due(now_ms);
}

bool backup_writer::send_commits(std::uint64_t now_ms, bool is_last, std::uint64_t system_end) {
  lease_status_.reset();
  check_if_due(now_ms);
  if (!is_barred_) hold_lease(now_ms);
  if (is_barred_) lease_.release();
  const bool is_restorable = lease_.is_held() && extend_chain(now_ms, is_last, system_end);
  if (has_conflict_) report_conflict();
  if (diverged_tip_) reject_foreign_backup();
  if (lease_status_ == writer_lease::status::contested) report_other_writer();
  if (check_error_) std::rethrow_exception(check_error_);
  return is_restorable;
}

bool backup_writer::extend_chain(std::uint64_t now_ms, bool is_last, std::uint64_t system_end) {
  const auto held = parts_.commits.held();
  send_erasures();
  for (;;) {
    const auto to = chain();
    const auto commits = to.tip && !to.is_broken ? parts_.commits.after(to.tip->end, object_bytes) : std::nullopt;
    if (!commits) {
      begin_chain(now_ms);
      is_announced_ = true;
      return false;
    }
    const bool has_changes = held.last_change > to.tip->end, is_all = commits->empty() || to.tip->end + commits->size() >= held.end;
    // Even an idle writer uploads one batch. It shows that this timeline is in use, although another one may have been restored from it.
    if (has_changes || !is_announced_ || system_end != system_end_ || to.next_base || commits->size() >= (is_last ? 1 : housekeeping_max) ||
        are_apart(to.tip->at_ms, now_ms, idle_interval))
      append(to, *commits, is_all ? now_ms : to.tip->at_ms);
    else
      return to.tip->base != 0;
    has_unchecked_changes_ = has_unchecked_changes_ || has_changes;
    if (!is_all) continue;
    system_end_ = system_end;
    is_announced_ = true;
    return chain().tip->base != 0;
  }
}

// Merges the recent batches into `next`, if there are enough of them. Returns how many of the recent batches `next` replaces.
std::size_t backup_writer::merge_with_recent(sent_batch& next) const {
  constexpr int merges_max = 2;
  constexpr auto others = static_cast<std::ptrdiff_t>(merged_batches - 1);
  auto end = recent_.end();
  for (; next.merges < merges_max && end - recent_.begin() >= others; end -= others) {
    const auto first = end - others;
    const auto bytes = std::accumulate(first, end, next.bytes, [](auto sum, const sent_batch& b) { return sum + b.bytes; });
    if (bytes > merged_bytes_max || std::ranges::count(first, end, next.merges, &sent_batch::merges) != others) break;
    commit_buffer::write_sets all;
    for (auto b = first; b != end; ++b) all.insert(all.end(), b->commits.begin(), b->commits.end());
    all.insert(all.end(), next.commits.begin(), next.commits.end());
    next = {next.batch, std::move(all), bytes, next.merges + 1};
    std::tie(next.batch.start, next.batch.parent) = std::pair(first->batch.start, first->batch.parent);
  }
  return static_cast<std::size_t>(recent_.end() - end);
}

// Uploads the next batch of commits. Each attempt has a new key. If an attempt fails but the store keeps the object anyway, no harm is
// done, because no later batch names that object as its parent.
void backup_writer::append(const chain_state& to, const commit_buffer::write_sets& commits, std::uint64_t complete_at_ms) {
  const auto& tip = *to.tip;
  assert_that(recent_.empty() || recent_.back().batch.id == tip.id, "the batches that may be merged are the end of the chain");
  const auto digest = commits.empty() ? tip.digest : checksum(*commits.back(), 0);
  sent_batch sent{{tip.end + commits.size(), tip.end, complete_at_ms, parts_.random(), tip.id, digest, tip.base, tip.base_at_ms, parts_.id},
                  commits};
  for (const auto& changes : commits) sent.bytes += changes->size() + commit_buffer::overhead_bytes;
  auto& next = sent.batch;
  const bool reaches_base = to.next_base && to.next_base->index <= next.end;
  if (reaches_base) std::tie(next.base, next.base_at_ms) = std::pair(to.next_base->id, to.next_base->at_ms);
  // The first batch that refers to a base backup is never merged, so that some batch always refers to each base backup.
  const auto replaced = reaches_base ? recent_.size() : merge_with_recent(sent);
  assert_that(next.end - next.start == sent.commits.size() && !next.is_sample(), "a batch has each commit after its parent");
  put(next.key(), batch_content(sent.commits));
  // Note the batch in a local file, so that the backup can be continued after a restart. The file is not synced: if it is lost, the only
  // cost is a new base backup.
  last_batch{next.key(), parts_.timeline}.write(parts_.directory);
  parts_.commits.drop_before(next.end);
  {
    const lock_guard lock(mutex_);
    assert_that(chain_.number == to.number && chain_.tip->id == tip.id, "only the sending thread extends the chain");
    chain_.tip = next;
    if (reaches_base) chain_.next_base.reset();
    if (reaches_base && !chain_.is_broken) chain_.has_lost_objects = false;
  }
  recent_.resize(recent_.size() - replaced);
  recent_.push_back(std::move(sent));
  std::uint64_t bytes = 0;
  const auto too_much =
      std::find_if(recent_.rbegin(), recent_.rend(), [&](const auto& b) { return (bytes += b.bytes) > merged_bytes_max; });
  recent_.erase(recent_.begin(), too_much.base());
}

// Returns the earlier timelines (histories before a restore) from which these data descend. The writer of shard 0 records them in the
// backup, and deletes their objects when they expire. For other shards the result is empty.
std::vector<std::uint64_t> backup_writer::ancestors() const {
  return parts_.shard == 0 ? read_ancestors(*parts_.data.read()) : std::vector<std::uint64_t>();
}

void backup_writer::send_ancestors(std::uint64_t now_ms) {
  auto missing = ancestors();
  if (missing.empty()) return;
  const auto stored = list(folder_, ancestors_folder);
  for (const auto& mark : stored.ancestors()) std::erase(missing, mark.ancestor);
  const auto shards = read_shard_position(*parts_.data.read()).shards;
  // These data lack whatever an ancestor has got since the restore, so they replace it only as of then. Some restores have no time of their
  // own, such as the automatic restore of microservices, which is dated just after its last record.
  const auto restored = read_restore_mark(*parts_.data.read()).value_or(restore_mark{});
  const auto at_ms = restored.at.ms > restored.reaches.ms + 1 ? std::min(now_ms, static_cast<std::uint64_t>(restored.at.ms)) : now_ms;
  for (const auto ancestor : missing) put(ancestor_mark{ancestor, shards, at_ms, parts_.random()}.key(), {});
}

// Writes a mark into the backup, which says that the current timeline replaces the timeline to which this shard last uploaded. Shard 0
// writes such a mark too, but a mark counts only if it is newer than every upload to the old timeline. If shard 0 was recovered alone, the
// other shards may have kept uploading to the old timeline after shard 0 wrote its mark. So each of the other shards adds a newer mark.
void backup_writer::mark_own_ancestor(std::uint64_t now_ms) {
  const auto timeline = last_batch::read(parts_.directory).timeline;
  if (parts_.shard == 0 || timeline.size() != parts_.timeline.size() || timeline == parts_.timeline) return;
  const auto shards = read_shard_position(*parts_.data.read()).shards;
  const auto key = ancestor_mark{std::strtoull(timeline.c_str(), nullptr, 16), shards, now_ms + 1, parts_.random()}.key();
  parts_.objects.put(folder_of_shard(timeline_folder_, 0) + key, seal_object(key, {}));
}

// Uploads the list of erasures (requests to delete a person's data). A restore to a time before an erasure must repeat that erasure. So the
// list is stored apart from the commits, and is also added to the backups of earlier timelines (histories before a restore).
void backup_writer::send_erasures() {
  auto erasures = stored_erasure_list(*parts_.data.read());
  if (erasures == sent_erasures_) return;
  // Do not merge the batches from before the erasure. Merging would upload the erased personal data again, in a new object that expires
  // later.
  recent_.clear();
  std::vector folders{folder_};
  for (const auto ancestor : ancestors())
    if (auto folder = folder_of_shard(parts_.system_folder + folder_of_timeline(ancestor), 0);
        !parts_.objects.list(folder + std::string(bases_folder), {}).empty())
      folders.push_back(std::move(folder));
  const auto digest = checksum(erasures, 0);
  const auto key = key_of_erasure_list(digest, parts_.random());
  for (const auto& folder : folders)
    if (!list(folder, erasures_folder).erasure_lists().contains(digest)) parts_.objects.put(folder + key, seal_object(key, erasures));
  sent_erasures_ = std::move(erasures);
}

bool backup_writer::needs_base(std::uint64_t now_ms, std::chrono::milliseconds interval) const {
  const auto now = chain();
  if (!now.tip || now.next_base || now.is_broken) return false;
  return now.tip->base == 0 || are_apart(now.tip->base_at_ms, now_ms, interval);
}

void backup_writer::send_base(std::uint64_t now_ms, const std::stop_token& stop) {
  const auto number = chain().number;
  const scratch_directory copy(parts_.directory / base_backup_directory_name);
  const auto base = copy_data(copy.path, now_ms, stop);
  failed_base_ = base.id;
  for (std::uint64_t part = 0; part < base.parts; ++part) send_part(copy.path / data_file_name, base, part, stop);
  if (list(folder_, bases_folder).complete_base(base.id) == nullptr)
    throw storage_error(storage_errc::io, "The store accepted a base backup, but does not list it; check the backup store.");
  const lock_guard lock(mutex_);
  if (chain_.number != number)
    throw storage_error(storage_errc::outdated,
                        "The store does not keep up with the commits, so the base backup is already outdated; use a faster backup store, "
                        "or raise backup.bufferBytes.");
  chain_.next_base = base;
  failed_base_ = 0;
}

base_backup backup_writer::copy_data(const std::filesystem::path& copy, std::uint64_t now_ms, const std::stop_token& stop) const {
  parts_.data.copy_to(copy, stop);
  return check_copy(copy, parts_.options, now_ms, parts_.random(), stop);
}

void backup_writer::send_part(const std::filesystem::path& file, const base_backup& base, std::uint64_t part, const std::stop_token& stop) {
  const auto content = read_part(file, part);
  parts_.retries.run([&](std::uint32_t attempt) {
    if (stop.stop_requested()) throw store_rejection("The base backup was stopped.");
    put(base.key_of(part, attempt), content);
  });
}

// Removes base backups that no batch refers to. This writer's own failed base backup is removed at once. Any other is kept for an hour,
// because it may only seem abandoned: the store's listing may lag, or a former leader may still be uploading it.
void backup_writer::remove_abandoned(const backup_catalog& stored, std::uint64_t pending, std::uint64_t now_ms) {
  constexpr std::chrono::hours grace_period{1};
  const auto before = std::exchange(unreferenced_since_ms_, {});
  std::vector<std::string> keys;
  for (auto& [id, of_base] : stored.unreferenced_bases()) {
    if (id == pending) continue;
    const auto since_ms = unreferenced_since_ms_[id] = before.contains(id) ? before.at(id) : now_ms;
    if (id == failed_base_ || are_apart(since_ms, now_ms, grace_period)) std::ranges::move(of_base, std::back_inserter(keys));
  }
  remove(folder_, keys);
}

// Expiry runs even before this writer has uploaded anything, because a full store accepts no upload until objects are removed.
std::optional<std::uint64_t> backup_writer::expire(std::uint64_t now_ms, std::chrono::milliseconds retention) {
  const auto own = chain();
  const backup_catalog stored(list_to_end(parts_.objects, folder_), folder_);
  if (!stored.conflict_marks().empty()) report_conflict();
  if (is_diverged(stored)) reject_foreign_backup();
  if (own.tip && own.tip->base != 0 && !stored.chain_to(*own.tip)) break_chain(own.number);
  if (!own.tip || stored.has(*own.tip)) remove_abandoned(stored, own.next_base ? own.next_base->id : 0, now_ms);
  const auto needed = stored.best_chain();
  if (!needed) return std::nullopt;
  // A bucket's lifecycle rule may have deleted the end markers (the empty objects that prove a listing complete), so write them again.
  if (!stored.has_end_marker()) mark_ends(parts_.objects, folder_);
  const auto keep_from_ms = now_ms - std::min(now_ms, static_cast<std::uint64_t>(retention.count()));
  // If the store's listing was outdated, this writer may be extending a branch of batches that is not the longest yet. That branch will
  // become the longest, so keep its base backup too.
  const auto* const own_base = own.tip ? stored.complete_base(own.tip->base) : nullptr;
  auto keys = stored.expired(own_base != nullptr && own_base->at_ms < needed->base.at_ms ? *own_base : needed->base, keep_from_ms);
  std::ranges::move(stored.superseded(needed->batches.back()), std::back_inserter(keys));
  std::ranges::sort(keys);
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  const auto stays = [&](const std::string& key) { return !std::ranges::binary_search(keys, key); };
  assert_that(std::ranges::all_of(needed->batches, stays, &commit_batch::key) &&
                  std::ranges::all_of(needed->part_keys, [&](const auto& part) { return stays(part.second); }),
              "expiry removes nothing that the latest restore needs");
  remove(folder_, keys);
  expire_ancestors(keep_from_ms);
  expire_versions(keep_from_ms, is_append_only_ ? std::optional(stored.restorable_since_ms()) : std::nullopt);
  if (parts_.shard == 0 && own_base != nullptr) reject_rival_timelines();
  return needed->batches.back().at_ms;
}

// A restore refuses to choose between timelines. The operator must learn that now, and not after the loss of the disk.
void backup_writer::reject_rival_timelines() const {
  const auto all = timelines_in(parts_.objects.list(parts_.system_folder, {}));
  const auto own = std::ranges::find(all, timeline_folder_, &stored_timeline::folder);
  if (own == all.end() || !own->restorable_since_ms()) return;
  for (const auto& other : all)
    if (&other != &*own && !own->succeeds(other))
      throw storage_error(storage_errc::outdated, "The backup has several timelines, so a restore cannot choose one. This node writes /" +
                                                      timeline_folder_ + ". If that is the right one, move /" + other.folder() +
                                                      " out of the backup.");
}

// An old version stays for the retention period too, so that versioning still undoes an accidental removal. `kept_since_ms` is the time of
// the oldest object, if the store has refused to remove expired objects.
void backup_writer::expire_versions(std::uint64_t keep_from_ms, std::optional<std::uint64_t> kept_since_ms) {
  std::vector folders{folder_};
  for (const auto ancestor : ancestors()) folders.push_back(parts_.system_folder + folder_of_timeline(ancestor));
  for (const auto& folder : folders)
    if (const auto since = parts_.objects.remove_old_versions(folder, keep_from_ms))
      kept_since_ms = std::min(*since, kept_since_ms.value_or(*since));
  std::optional<timestamp> first;
  for (const auto& [id, erasure] : kept_since_ms ? read_erasures(*parts_.data.read()) : erasures_by_id())
    if (std::cmp_greater_equal(erasure.requested_at.ms, *kept_since_ms) && (!first || erasure.requested_at < *first))
      first = erasure.requested_at;
  const lock_guard lock(mutex_);
  incomplete_erasure_ = first;
}

std::optional<timestamp> backup_writer::incomplete_erasure() const {
  const lock_guard lock(mutex_);
  return incomplete_erasure_;
}

void backup_writer::expire_ancestors(std::uint64_t keep_from_ms) {
  for (const auto ancestor : ancestors()) {
    const auto folder = parts_.system_folder + folder_of_timeline(ancestor);
    const auto keys = list_to_end(parts_.objects, folder);
    if (keys.empty()) continue;
    const stored_timeline own(list_to_end(parts_.objects, timeline_folder_), timeline_folder_);
    const auto since = own.restorable_since_ms();
    if (!since || *since > keep_from_ms || !std::ranges::all_of(own.shards(), [](const auto& s) { return s.best_chain().has_value(); }))
      return;
    if (own.succeeds({keys, folder})) remove({}, keys);
  }
}

}  // namespace crema::storage
