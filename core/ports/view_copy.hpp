// The port through which a system's views and events are copied to a SQL database. modules/postgresql/postgresql_copy.* implements it.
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

/// Thrown if the database is unreachable or has rejected an operation. Uncommitted changes must then be sent again. what() is a message for
/// operators.
struct copy_failed : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// Not thread-safe. Methods may block on the database. Every method but close() throws copy_failed.
class view_copy {
 public:
  virtual ~view_copy() = default;

  /// The views that this shard copies. A copy may add views that the system does not declare. They live as long as this object.
  virtual std::vector<const view_declaration*> views() const = 0;

  /// Connects to the SQL database that holds a copy of the views. Returns the checkpoint of the last commit, or "" if a new copy must be
  /// built. A new copy is needed after a restore (another `timeline`) or a change of the declaration; the old copy stays readable until the
  /// new one has caught up. After a stop is requested through `stop`, blocking calls fail promptly until close() is called.
  virtual std::string open(std::string_view timeline, const std::stop_token& stop) = 0;
  /// Releases this connection's exclusive use of the SQL copy of the views, so that another connection or node can continue to update it.
  virtual void close() noexcept = 0;
  /// Abandons the SQL copy of the views, because it does not match the journal. The next open() starts a new copy.
  virtual void give_up() = 0;

  /// The rows of a view, including uncommitted changes; valid until the next open().
  virtual row_store& rows_of(const view_declaration& view) = 0;
  virtual void add(const stored_event& event) = 0;

  struct progress {
    std::string checkpoint;
    std::uint64_t position = 0;  ///< the offset of the first event that has not been copied to the SQL database
    timestamp up_to;             ///< when the copy's last event was recorded, or 0 if no event was added
    bool caught_up = false;      ///< whether the copy has reached the end of the journal
    /// The views, by collection name, whose SQL copy lacks some of the events before `position`. A SQL query of such a view must fail, so
    /// that it cannot return incomplete data.
    std::vector<std::string> incomplete{};
  };
  /// Commits all changes since the last commit, together with the progress, in one database transaction.
  virtual void commit(const progress& p) = 0;
};

}  // namespace crema
