// The violations that a run's checks found, one sentence each. Empty if the run passed.
#pragma once

#include <cstddef>
#include <sstream>
#include <string>
#include <vector>

namespace crema::sim {

class violations {
 public:
  /// At most this many violations are kept. Later violations are dropped.
  static constexpr std::size_t kept_max = 20;

  template <class... Parts>
  void expect(bool holds, const Parts&... sentence) {
    if (!holds) add(sentence...);
  }
  template <class... Parts>
  void add(const Parts&... sentence) {
    if (all_.size() >= kept_max) return;
    std::ostringstream text;
    (text << ... << sentence);
    all_.push_back(text.str());
  }
  bool none() const noexcept { return all_.empty(); }
  const std::vector<std::string>& all() const noexcept { return all_; }

 private:
  std::vector<std::string> all_;
};

}  // namespace crema::sim
