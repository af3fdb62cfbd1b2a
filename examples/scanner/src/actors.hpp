// Two plain CAF actors, which keep nothing over a restart.
#pragma once

#include <functional>
#include <string>

#include <crema/caf.hpp>
#include "system.hpp"

namespace warehouse {

using line_writer = std::function<void(const std::string&)>;

/// Takes a scanner's lines, "SCAN SKU QTY", and books the goods. SCAN names the scan, so a line that is repeated is booked once.
caf::behavior scan_listener(caf::event_based_actor* self, const caf::actor& stocks, const line_writer& display);

/// Prints a label for each received_event<goods_received>. After a crash, it may print one again.
caf::behavior label_printer(const line_writer& print);

}  // namespace warehouse
