// The reports of /actuator/losses: the open items that a loss of data has left, and their settlement.
#pragma once

#include <cstdint>
#include <tuple>

#include "core/reports/report.hpp"

namespace crema::reports {

/// Each shard reports its own part of an item.
struct loss_item {
  static constexpr std::string_view schema_name = "lossItem";

  struct event {
    std::uint64_t offset = 0;
    std::string aggregate{}, type{};
    json payload{};

    static void fields(auto&& f, auto&... r) {
      f("offset", first, r.offset...);
      f("aggregate", first, r.aggregate...);
      f("type", first, r.type...);
      f("fields", first, r.payload...);
    }
    bool operator<(const event& other) const {
      return std::tie(offset, aggregate, type, payload) < std::tie(other.offset, other.aggregate, other.type, other.payload);
    }
  };
  struct settled {
    static constexpr std::string_view ways[] = {"resolved", "writtenOff"};

    std::string how{}, at{}, by{}, reason{};

    static void fields(auto&& f, auto&... r) {
      f("how", one_of(ways), r.how...);
      f("at", first, r.at...);
      f("by", first, r.by...);
      f("reason", first, r.reason...);
    }
  };

  std::string id{}, at{}, lost_by{};
  std::set<std::string> aggregates{}, fenced{};
  std::set<event> events{};
  std::map<std::string, std::set<std::uint64_t>> aggregate_ids{};
  std::optional<settled> settlement{};

  static void fields(auto&& f, auto&... r) {
    f("id", about("The aggregate with which the conversation began, such as order/10.", with_keywords(R"({"minLength": 1})")), r.id...);
    f("at", lowest, r.at...);
    f("lostBy", first, r.lost_by...);
    f("aggregates", about("The aggregates that took part, whether their steps survived or were lost.", united), r.aggregates...);
    f("fenced", about("The aggregates that reject all commands while the item is open.", united), r.fenced...);
    f("events", about("The surviving events and messages, without their personal fields.", united), r.events...);
    f("aggregateIds", about("For each invariant, the ids of the aggregates that may violate it.", unite_ids), r.aggregate_ids...);
    f("settlement", first, r.settlement...);
  }
  static void unite_ids(decltype(aggregate_ids)& into, const decltype(aggregate_ids)& other) {
    for (const auto& [invariant, ids] : other) united(into[invariant], ids);
  }
};

inline constexpr std::string_view incomplete_list = "False if a shard has more than 1,000 open items.";

struct losses {
  static constexpr std::string_view schema_name = "losses";

  std::vector<loss_item> open{}, settled{};
  bool is_complete = true;

  static void fields(auto&& f, auto&... r) {
    f("open", appended, r.open...);
    f("settled", appended, r.settled...);
    f("complete", about(incomplete_list, everywhere), r.is_complete...);
  }
};

struct settlement_outcome {
  static constexpr std::string_view schema_name = "settlementOutcome";

  std::set<std::string> settled{};
  bool is_complete = true;

  static void fields(auto&& f, auto&... r) {
    f("settled", first, r.settled...);
    f("complete", about(incomplete_list), r.is_complete...);
  }
};

}  // namespace crema::reports
