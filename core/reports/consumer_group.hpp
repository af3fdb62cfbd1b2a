// An entry of /actuator/groups.
#pragma once

#include <cstdint>

#include "core/reports/report.hpp"

namespace crema::reports {

struct consumer_group {
  static constexpr std::string_view schema_name = "consumerGroup";
  /// The names in Kafka's protocol.
  static constexpr std::string_view states[] = {"Empty", "PreparingRebalance", "CompletingRebalance", "Stable"};

  struct member {
    static constexpr std::string_view schema_name = "groupMember";
    static constexpr std::string_view protocols[] = {"kafka", "http"};

    std::string id{}, protocol{};
    std::optional<std::string> client{}, host{};

    static void fields(auto&& f, auto&... r) {
      f("id", first, r.id...);
      f("protocol", one_of(protocols), r.protocol...);
      f("client", first, r.client...);
      f("host", first, r.host...);
    }
  };
  struct partition {
    static constexpr std::string_view schema_name = "groupPartition";

    std::string topic{};
    std::uint64_t number = 0, end = 0, lag = 0;
    std::optional<std::uint64_t> committed{};
    std::optional<std::string> reader{};

    static void fields(auto&& f, auto&... r) {
      f("topic", first, r.topic...);
      f("partition", first, r.number...);
      f("end", first, r.end...);
      f("lag", first, r.lag...);
      f("committed", first, r.committed...);
      f("member", first, r.reader...);
    }
  };

  std::string name{}, state{};
  std::int64_t generation = 0;
  std::uint64_t lag = 0;
  std::vector<member> members{};
  std::vector<partition> partitions{};

  static void fields(auto&& f, auto&... r) {
    f("name", first, r.name...);
    f("state", one_of(states), r.state...);
    f("generation", first, r.generation...);
    f("lag", about("Events that the group has not committed."), r.lag...);
    f("members", first, r.members...);
    f("partitions", first, r.partitions...);
  }
};

}  // namespace crema::reports
