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
#include "core/queries/backlog.hpp"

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
  void start(const caf::actor& root, const letter_resolver& resolve, std::function<void(backlog_outcome)> done);

 private:
  struct attempt {
    backlog_outcome::entry shown;
    stored_message_ptr waiting;  // null for a dead letter
  };

  std::optional<rejection> obstacle_of(const storage::stored_message& m) const;
  void add(entry_id id, const storage::stored_message& m, std::optional<rejection> obstacle, stored_message_ptr waiting);
  void skip(backlog_outcome::entry e);

  services& shared_;  // may already be destroyed when the destructor runs
  const backlog_change change_;
  const std::size_t limit_ = shared_.settings.backlog_change_max;
  std::set<entry_id> missing_ = change_.filter.ids;
  std::map<entry_id, attempt> attempts_;  // after start(), each attempt is written only by its own callback
  backlog_outcome outcome_;
  std::function<void(backlog_outcome)> done_;
};

}  // namespace crema::actors
