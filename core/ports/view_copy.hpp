// The port through which a system's views and events go to another database, for people who live in SQL.
// Adapter: app/outbound/postgresql_copy.*.
#pragma once

#include <cstdint>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <string_view>

#include <crema/declaration.hpp>
#include "core/stored.hpp"

namespace crema {

/// The database is away, or refused something. What was not committed is to be told again. what() is for operators.
struct copy_failed : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// One thread uses it, and may wait for the database. Every method but close() throws copy_failed.
class view_copy {
 public:
  virtual ~view_copy() = default;

  /// Connects, and goes on where the last commit ended: returns its checkpoint, or nothing for a new copy. What was made of another
  /// `history`, or of other declarations, stays to be read until the new copy has caught up.
  /// Whatever waits for the database fails soon after `stop`, until close().
  virtual std::string open(std::string_view history, const std::stop_token& stop) = 0;
  /// Another database connection, or another node, may go on.
  virtual void close() noexcept = 0;
  /// What is there does not go together with the journal: the next open() begins a new copy.
  virtual void give_up() = 0;

  /// The rows of a view as they are with all changes; valid until the next open().
  virtual row_store& rows_of(const view_declaration& view) = 0;
  virtual void add(const stored_event& event) = 0;

  struct progress {
    std::string checkpoint;
    std::uint64_t position = 0;  ///< the first offset that is not in it
    timestamp up_to;             ///< when the last event in it was recorded; 0: no event was added
    bool caught_up = false;      ///< nothing is left in the journal
  };
  /// Everything since the last commit, in one transaction.
  virtual void commit(const progress& p) = 0;
};

}  // namespace crema
