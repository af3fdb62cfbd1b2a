// Executes an operator's request to retry or drop the backlog entries (dead letters, calls or messages) that match a filter, in one shard
// (ADR 48).
//
// select() chooses the entries from a snapshot; a dry run does no more than that. start() passes each chosen entry to the actor that is
// responsible for it. The callbacks of these entries keep the operation alive, and the operation's destructor responds to the operator. So
// the operator gets exactly one response, even if an actor terminates.
#pragma once

#include <caf/actor.hpp>
#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "actors/supervision/services.hpp"
#include "core/operations/operations.hpp"

namespace crema::actors {

class backlog_operation : public std::enable_shared_from_this<backlog_operation> {
 public:
  using entry_handler = std::function<void(std::optional<rejection>)>;
  using replay_check = std::function<std::optional<rejection>(std::uint64_t sequence, const storage::dead_letter&)>;
  using letter_resolver = std::function<void(std::uint64_t sequence, bool replay, entry_handler)>;

  backlog_operation(services& shared, backlog_change change) : shared_(shared), change_(std::move(change)) {}
  backlog_operation(const backlog_operation&) = delete;
  backlog_operation& operator=(const backlog_operation&) = delete;
  ~backlog_operation();

  void select(const storage::snapshot& now, const replay_check& reject_replay);
  void start(const caf::actor& root, const letter_resolver& resolve, operations::handler<operations::change_backlog> done);

 private:
  struct entry {
    entry_id id;
    std::string message = {}, from = {}, to = {};  // empty if unknown
    std::optional<rejection> rejected = {};
  };
  struct attempt {
    entry shown;
    stored_message_ptr waiting;  // null for a dead letter
  };

  std::optional<rejection> obstacle_of(const storage::stored_message& m) const;
  void add(entry_id id, const storage::stored_message& m, std::optional<rejection> obstacle, stored_message_ptr waiting);
  void skip(entry e);

  services& shared_;  // may already be destroyed when the destructor runs
  const backlog_change change_;
  const std::size_t limit_ = shared_.settings.backlog_change_max;
  std::set<entry_id> missing_ = change_.filter.ids;
  std::map<entry_id, attempt> attempts_;  // after start(), each attempt is written only by its own callback
  // `limit_` applies to the listed entries that were attempted, and again to those that were skipped without an attempt.
  std::vector<entry> listed_;
  reports::backlog_change outcome_{change_.is_dry_run};
  operations::handler<operations::change_backlog> done_;
};

}  // namespace crema::actors
