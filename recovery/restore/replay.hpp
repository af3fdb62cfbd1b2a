#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <optional>
#include <string>
#include <vector>

#include "core/base/process/mutex.hpp"
#include "storage/layout/used_ids.hpp"
#include "storage/maintenance/view_writer.hpp"

namespace crema::recovery {

/// Replays records into one store, and derives the same rows as a running node would. One pipeline stage derives the rows, a second stage
/// commits them, and further stages build the views. Only one thread may call the methods.
class replay {
 public:
  /// Whether the target store is empty, or a copy that already has data. The views of a copy are left unchanged: they may lag behind its
  /// journal, and a node continues from their checkpoints.
  enum class onto : bool { empty, copy };

  replay(storage::store& to, const system_declaration& system, const storage::job_options& job, onto target = onto::empty);

  /// Adds the next record. Blocks while the stages are busy, and rethrows their exceptions.
  void handle(storage::batched_record r);
  /// The sequence after the last record.
  std::uint64_t end() const noexcept { return end_; }
  /// Commits the remaining records. Returns the result of view_writer::finish().
  std::optional<std::string> finish();

 private:
  struct aggregate {
    value state;
    std::uint64_t version = 0;
    bool archived = false;
    timestamp created{};
  };
  struct batch {
    std::vector<storage::commit_item> items;
    boost::unordered_flat_map<std::pair<std::uint16_t, std::uint64_t>, aggregate> aggregates;  // by context and id
  };

  void submit_batch();
  void add(const std::shared_ptr<storage::journal_record>& r, std::string_view stored_body);
  void flush();
  aggregate& find(const context_declaration& context, std::uint64_t id);
  void derive(storage::commit_item& item, const storage::journal_record& r);

  storage::store& to_;
  const system_declaration& system_;
  storage::journal_writer journal_;
  const bool keeps_times_;
  // The batch being filled and the batch being committed. `to_` may not contain their changes yet.
  batch open_, committing_;
  std::vector<storage::used_ids> used_;  // by context
  // Only the calling thread uses this member and end_.
  storage::record_batch unsubmitted_;
  std::uint64_t end_ = journal_.next_sequence();
  mutex writing_;
  std::optional<storage::view_writer> views_;
  storage::pipeline_stage committer_, deriver_;
};

}  // namespace crema::recovery
