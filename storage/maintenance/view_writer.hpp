#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "core/base/process/mutex.hpp"
#include "storage/maintenance/pipeline_stage.hpp"
#include "storage/maintenance/record_batch.hpp"
#include "storage/tables/projection.hpp"

namespace crema::storage {

/// Builds all views of a store offline, in one pass over its records, with one pipeline stage for each view. A view that spans shards is
/// left for a running node to build.
class view_writer {
 public:
  /// The store must have no views yet. Any other code that writes to the store meanwhile must hold `writing`.
  view_writer(store& s, mutex& writing, const system_declaration& system, const job_options& job);

  void handle(const std::shared_ptr<const record_batch>& batch);
  /// Writes the remaining rows. If a projection has thrown, returns a message for the operator. That view is then incomplete, and is left
  /// for a running node to build.
  std::optional<std::string> finish();

 private:
  struct view_build {
    view_build(const view_writer& all, const view_declaration& v, const job_options& job)
        : declared(v), made({&v}, all.store_), stage(job) {}

    const view_declaration& declared;
    projection made;
    std::size_t unwritten = 0;  // the number of records applied since the last commit
    std::optional<view_failure> failure;
    pipeline_stage stage;
  };

  void apply(view_build& view, const record_batch& batch);
  void write(view_build& view);

  store& store_;
  mutex& writing_;
  journal_writer journal_;
  std::deque<view_build> views_;
  std::vector<const view_declaration*> global_views_;
};

}  // namespace crema::storage
