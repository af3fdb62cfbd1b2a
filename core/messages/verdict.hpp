#pragma once

#include <cstdint>
#include <string_view>

#include <crema/record.hpp>

namespace crema {

/// The durable message that ends a hold in another shard (docs/adr/0137). The asker's record carries it. FROZEN.
struct verdict {
  static constexpr std::string_view type_name = "crema.verdict";

  std::int64_t hold = 0;  ///< the sequence of the partner's record
  /// False: the step is final, and its messages leave. True: the asker had confirmed it, and was then undone. The step is not undone,
  /// because the asker's undo compensates it; but its messages are dropped, and no view shows it.
  bool discards = false;

  std::uint64_t sequence() const noexcept { return static_cast<std::uint64_t>(hold); }
  static field_list fields() { return {field<&verdict::hold>("hold"), field<&verdict::discards>("discards")}; }
};

}  // namespace crema
