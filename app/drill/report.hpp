// The output of a drill: steps, progress and checks as they happen, then a table with the original's results.
#pragma once

#include <chrono>
#include <string>

#include "app/drill/definition.hpp"
#include "app/drill/tally.hpp"

namespace crema::drill {

/// Any thread may print.
void print_line(const std::string& text);
void print_progress(std::chrono::duration<double> since_start, const tally& counted);
std::string decimal(double value, int digits);

class report {
 public:
  void check(bool holds, const std::string& expectation);
  void add_row(const std::string& label, const tally& counted);
  /// A line below the table.
  void add_note(const std::string& text) { notes_ += text + '\n'; }

  /// `original`: one drill's list in definition::original.
  void print(const json& original) const;
  bool passed() const { return failures_ == 0; }

 private:
  std::string rows_, notes_;
  int checks_ = 0, failures_ = 0;
};

}  // namespace crema::drill
