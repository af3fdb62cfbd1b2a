#pragma once

namespace crema::actors {

/// Tells the constraint checker that storage::request_constraint_checks() may have been appended to the journal.
struct constraint_checks_requested {};

}  // namespace crema::actors
