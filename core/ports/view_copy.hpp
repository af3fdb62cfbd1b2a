// The port through which a system's views and events are copied to a SQL database. Adapter: modules/postgresql/postgresql_copy.*.
#pragma once

#include <cstdint>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include <crema/declaration.hpp>
#include "core/queries/stored.hpp"

namespace crema {

/// The database is unreachable or rejected an operation. Uncommitted changes must be sent again. what() is for operators.
struct copy_failed : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// Not thread-safe. Methods may block on the database. Every method but close() throws copy_failed.
class view_copy {
 public:
  virtual ~view_copy() = default;

  /// Connects, and returns the checkpoint of the last commit, or "" for a new copy. A copy of another `history` or declaration stays
  /// readable until the new one has caught up. After `stop`, blocking calls fail promptly until close().
  virtual std::string open(std::string_view history, const std::stop_token& stop) = 0;
  /// Releases the copy, so that another connection or node can continue it.
  virtual void close() noexcept = 0;
  /// Abandons a copy that does not match the journal. The next open() starts a new one.
  virtual void give_up() = 0;

  /// The rows of a view, including uncommitted changes; valid until the next open().
  virtual row_store& rows_of(const view_declaration& view) = 0;
  virtual void add(const stored_event& event) = 0;

  struct progress {
    std::string checkpoint;
    std::uint64_t position = 0;             ///< the first offset that is not in it
    timestamp up_to;                        ///< when the last event in it was recorded; 0: no event was added
    bool caught_up = false;                 ///< nothing is left in the journal
    std::vector<std::string> incomplete{};  ///< the collections of the views that lack events before `position`: reading them must fail
  };
  /// Everything since the last commit, in one transaction.
  virtual void commit(const progress& p) = 0;
};

}  // namespace crema
