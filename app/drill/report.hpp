// The output of a drill: steps, progress and checks as they happen. A table follows, which compares the results with those published for
// the project that the example system reimplements.
#pragma once

#include <chrono>
#include <string>

#include "app/drill/definition.hpp"
#include "app/drill/tally.hpp"

namespace crema::drill {

/// Prints one line. Any thread may call it.
void print_line(const std::string& text);
void print_progress(std::chrono::duration<double> since_start, const tally& counted);
std::string decimal(double value, int digits);

class report {
 public:
  void check(bool holds, const std::string& expectation);
  void add_row(const std::string& label, const tally& counted);
  /// Adds a line that is printed below the table.
  void add_note(const std::string& text) { notes_ += text + '\n'; }

  /// Prints the table, the notes, and how many checks passed. `original` is this drill's list of results in definition::original.
  void print(const json& original) const;
  bool passed() const { return failures_ == 0; }

 private:
  std::string rows_, notes_;
  int checks_ = 0, failures_ = 0;
};

}  // namespace crema::drill
