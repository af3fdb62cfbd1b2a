// The random values of the specification's clauses 2.1.6 and 4.3.2.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

#include "bench/tpcc/scale.hpp"

namespace tpcc {

class dice {
 public:
  explicit dice(std::uint64_t seed) : state_(seed) { state_ = next(); }

  int between(int low, int high) { return low + static_cast<int>(next() % static_cast<std::uint64_t>(high - low + 1)); }
  bool percent(int p) { return between(1, 100) <= p; }
  /// The non-uniform distribution NURand.
  int nurand(int a, int low, int high, int c) { return ((between(0, a) | between(low, high)) + c) % (high - low + 1) + low; }
  int other_than(int own, int count) { return count == 1 ? own : (own + between(0, count - 2)) % count + 1; }

  std::string letters(int shortest, int longest) { return text(between(shortest, longest), 'a', 26); }
  std::string digits(int count) { return text(count, '0', 10); }
  /// The data of an item or a stock.
  std::string brand() {
    auto data = letters(26, 50);
    return percent(10) ? data.replace(static_cast<std::size_t>(between(0, static_cast<int>(data.size()) - 8)), 8, "ORIGINAL") : data;
  }
  std::string last_name(const scale& size, int c) { return last_name(nurand(255, 0, std::min(999, size.customers - 1), c)); }
  static std::string last_name(int n) {
    static const std::string parts[] = {"BAR", "OUGHT", "ABLE", "PRI", "PRES", "ESE", "ANTI", "CALLY", "ATION", "EING"};
    return parts[n / 100] + parts[n / 10 % 10] + parts[n % 10];
  }

 private:
  std::uint64_t next() {  // SplitMix64
    auto z = state_ += 0x9e3779b97f4a7c15;
    z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9;
    z = (z ^ z >> 27) * 0x94d049bb133111eb;
    return z ^ z >> 31;
  }
  std::string text(int length, char first, int count) {
    std::string all(static_cast<std::size_t>(length), first);
    for (auto& c : all) c = static_cast<char>(first + between(0, count - 1));
    return all;
  }

  std::uint64_t state_;
};

}  // namespace tpcc
