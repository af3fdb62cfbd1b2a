#pragma once

#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "storage/maintenance/pipeline_stage.hpp"
#include "storage/maintenance/record_batch.hpp"
#include "storage/tables/projection.hpp"

namespace crema::storage {

/// Builds all views of a store from one pass over its records: a pipeline stage for the views of each context.
class view_writer {
 public:
  /// The store has no views yet. Whoever else writes to it meanwhile holds `writing`.
  view_writer(store& s, std::mutex& writing, const system_declaration& system, const job_options& job);

  void take(const std::shared_ptr<const record_batch>& batch);
  /// Writes the rest. If a view has thrown, returns what to tell the operator: the views of its context stand before that record, and are
  /// left to a node to build.
  std::optional<std::string> finish();

 private:
  struct context_views {
    context_views(const view_writer& all, const context_declaration& c, const system_declaration& system, const job_options& job)
        : name(c.name), declared(views_of(system, c.index)), made(declared, all.store_, all.journal_.types()), stage(job) {}

    const std::string& name;
    const std::vector<const view_declaration*> declared;
    projection made;
    std::size_t unwritten = 0;  // records
    std::optional<std::string> failure;
    pipeline_stage stage;
  };

  void apply(context_views& views, const record_batch& batch);
  void write(context_views& views);

  store& store_;
  std::mutex& writing_;
  journal_writer journal_;
  std::deque<context_views> contexts_;
};

}  // namespace crema::storage
