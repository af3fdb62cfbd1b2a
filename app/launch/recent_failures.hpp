// The recent failures of a launcher's processes, from which crash loops are detected. Only of_launcher() does I/O.
//
// The launcher writes the failures to a file, and every node reads the file for its health report. If only the failing node reported its
// crash loop, the report would disappear at each crash, and would never last long enough to trigger an alert.
#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include "core/reports/condition.hpp"

namespace crema::launch {

class recent_failures {
 public:
  using time = std::chrono::steady_clock::time_point;  ///< the same clock in all processes of a machine

  /// This many failures of a node within the window are a crash loop.
  static constexpr std::size_t loop_min = 3;
  static constexpr std::chrono::minutes window{5};
  /// The environment variable with the path of the file.
  static constexpr const char* variable = "LAUNCHER_FAILURES";

  /// Records a failure of the node's process. `how` describes the failure, such as "was killed by SIGSEGV".
  void add(const std::string& node, const std::string& how, time now);
  void forget(const std::string& node);

  bool is_looping(const std::string& node, time now) const { return count(node, now) >= loop_min; }
  std::vector<condition> conditions(time now) const;

  std::string encode() const;
  static recent_failures decode(const std::string& text);
  /// Reads the failures from the launcher that started this process. The result is empty if no launcher started it. Does not block.
  static recent_failures of_launcher();

 private:
  struct failure {
    time at;
    std::string node, how;
  };
  std::size_t count(const std::string& node, time now) const;

  std::vector<failure> all_;  // oldest first
};

}  // namespace crema::launch
