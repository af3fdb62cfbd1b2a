// A fault that somebody asked for: what it strikes, how, how often and for how long. One example a kind is in docs/faults.md.
//
// Pure: made from a request, which is checked field by field. The board (fault_board.hpp) decides when it strikes.
#pragma once

#include <array>
#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "behaviors/core/declaration.hpp"
#include "behaviors/core/result.hpp"

namespace crema::actors {

enum class fault_kind : std::uint8_t {
  crash,    ///< the actor ends in the middle of a message (aggregates), or is killed whenever it runs (supervised actors)
  throws,   ///< the handler throws: counts as an attempt of the message
  slow,     ///< the handler, or the commit, takes longer
  hang,     ///< the handler does not come back while the fault lasts
  drop,     ///< lost on its way: a durable message is sent again, an ask times out
  delay,    ///< on its way for longer
  repeat,   ///< comes twice
  reorder,  ///< overtaken by the next on the same link
  full,     ///< the mailbox refuses callers, or the disk is full
  stall,    ///< the projector stands still while the fault lasts
  fail,     ///< a commit fails
  torn,     ///< the process dies in the middle of a commit
  jump,     ///< the wall clock is off by so much while the fault lasts
  kill,     ///< the process is killed
  zombie    ///< liveness fails while everything runs
};
constexpr auto texts(fault_kind) {
  return one_of("crash", "throw", "slow", "hang", "drop", "delay", "repeat", "reorder", "full", "stall", "fail", "torn", "jump", "kill",
                "zombie");
}
inline constexpr std::size_t fault_kind_count = literals_of<fault_kind>.size();
std::string_view name_of(fault_kind k) noexcept;
/// A state of the node, true from the moment it is added.
constexpr bool is_state(fault_kind k) noexcept { return k == fault_kind::jump || k == fault_kind::kill || k == fault_kind::zombie; }

struct fault_target {
  enum class scope : std::uint8_t { aggregate, context, child, link, journal, node };
  scope is = scope::node;
  std::uint16_t context = 0;  ///< link: the receiver
  std::uint16_t from = 0;     ///< link: the sender
  std::uint64_t id = 0;       ///< aggregate
  std::string child = {};     ///< "payment/partition-3", "payment/supervisor", "timers"
};
/// `payment`, `payment/17`, `payment/partition-3`, `payment/supervisor`, `order->payment`, `timers`, `journal`, `node`.
result<fault_target> parse_target(std::string_view text, const system_declaration& system, std::uint16_t partitions);

/// What a caller may say of a fault. 0 and "" mean: not said.
struct fault_request {
  static constexpr std::string_view type_name = "fault";
  std::string target{};
  fault_kind kind = fault_kind::slow;
  decimal rate{1};
  std::int64_t count = 0;
  std::int64_t duration_ms = 0;
  std::int64_t delay_min_ms = 0, delay_max_ms = 0;
  std::int64_t by_ms = 0;
  std::int64_t seed = 0;
  std::string note{};
  static std::vector<field_spec> fields();
};

struct fault {
  std::uint64_t id = 0;  ///< allocated by the board: 1, 2, 3 …
  fault_request asked;
  fault_target target;
  std::int64_t added_ms = 0;
  std::uint64_t fired = 0;
  bool over = false;  ///< its count is used up or its time has passed

  /// 0: it lasts until it is removed.
  std::int64_t ends_ms() const noexcept { return asked.duration_ms == 0 ? 0 : added_ms + asked.duration_ms; }
  bool lives(std::int64_t now_ms) const noexcept { return !over && (ends_ms() == 0 || now_ms < ends_ms()); }
};

/// Also checks one field against the others: what the kind strikes, and what it needs. `random` stands in for a seed that was not said.
result<fault> fault_from_json(const nlohmann::json& fields, const system_declaration& system, std::uint16_t partitions,
                              std::uint64_t random);
nlohmann::json to_json(const fault& f);

}  // namespace crema::actors
