#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "actors/transactions/transaction_manager.hpp"

namespace crema::actors {

/// A decision that waits for its participants. It holds the update lock of its aggregate, so the state does not change under it. If it is
/// the coordinator's, its transaction aborts unless it has committed when this ends. Used only by the aggregate's entity.
struct open_decision {
  /// What the asks that it waits for are about.
  enum class round : std::uint8_t {
    rule,        ///< the author's rule has made them, and gets their replies
    lookup,      ///< lock_collection
    validation,  ///< validate_reads. This is the coordinator's last round
  };
  struct question {
    std::uint64_t ask = 0;  ///< 0: answered
    std::array<std::uint8_t, 8> span_id{};
    std::string_view what;
    std::uint16_t context = 0;
    std::uint64_t id = 0;  ///< 0: not known yet
    std::int64_t began_us = 0;
  };

  open_decision(chain_ptr of, transaction_manager* if_root, decision_path at)
      : chain(std::move(of)), root_of(if_root), path(std::make_shared<const decision_path>(std::move(at))) {}
  open_decision(const open_decision&) = delete;
  open_decision& operator=(const open_decision&) = delete;
  ~open_decision() { abort(); }

  void abort() const {
    if (root_of != nullptr) root_of->abort(*chain);
  }
  /// Whether its transaction may have released shared locks. It must then take no further lock, or it would not be two-phase.
  bool is_shrinking() const noexcept { return present == round::validation; }

  const chain_ptr chain;
  transaction_manager* const root_of;
  const std::shared_ptr<const decision_path> path;
  delivery_ptr cause;
  round present = round::rule;
  lookup_results lookups;
  std::vector<value> if_rejected;
  std::vector<value> replies;         ///< of all of the rule's rounds
  std::vector<question> questions;    ///< of the present round. If it is the rule's, their replies are the last ones
  std::uint64_t first_ask = 0;        ///< of the present round, whose asks have consecutive numbers
  std::size_t answered = 0;           ///< the questions before this one have their replies
  std::optional<rejection> rejected;  ///< by the partner after the last of the rule's questions; the later ones no longer count
};

}  // namespace crema::actors
