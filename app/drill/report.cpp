#include "app/drill/report.hpp"

#include <initializer_list>
#include <iomanip>
#include <iostream>
#include <sstream>

#include "core/base/process/mutex.hpp"

namespace crema::drill {

namespace {

constexpr int label_width = 30, cell_width = 11;

std::string table_row(const std::string& label, std::initializer_list<std::string> cells) {
  std::ostringstream row;
  row << std::left << std::setw(label_width) << label << std::right;
  for (const auto& cell : cells) row << std::setw(cell_width) << cell;
  return row.str() + '\n';
}

std::string original_row(const json& result) {
  const auto label = "original: " + result.at("label").get<std::string>();
  if (!result.contains("percent")) return label + '\n';
  const auto cell = [&](const char* key, int digits, const char* unit) {
    return result.contains(key) ? decimal(result.at(key), digits) + unit : "-";
  };
  return table_row(label, {"-", "-", "-", "-", cell("percent", 2, " %"), cell("perSecond", 1, ""), cell("meanMs", 0, " ms")});
}

}  // namespace

void print_line(const std::string& text) {
  static crema::mutex mutex;
  const lock_guard lock(mutex);
  std::cout << text << std::endl;
}

void print_progress(std::chrono::duration<double> since_start, const tally& counted) {
  std::ostringstream line;
  line << std::setw(6) << decimal(since_start.count(), 0) << " s  " << counted.accepted << " accepted, " << counted.rejected
       << " rejected, " << counted.failed << " failed, " << counted.unknown << " unknown";
  print_line(line.str());
}

std::string decimal(double value, int digits) {
  std::ostringstream text;
  text << std::fixed << std::setprecision(digits) << value;
  return text.str();
}

void report::check(bool holds, const std::string& expectation) {
  ++checks_;
  if (!holds) ++failures_;
  print_line((holds ? "      ok  " : "  FAILED  ") + expectation);
}

void report::add_row(const std::string& label, const tally& counted) {
  const auto accepted = static_cast<double>(counted.accepted);
  rows_ += table_row(
      "Crema: " + label,
      {std::to_string(counted.accepted), std::to_string(counted.rejected), std::to_string(counted.failed), std::to_string(counted.unknown),
       counted.requests() > 0 ? decimal(counted.accepted_percent(), 2) + " %" : "-", decimal(counted.accepted_per_second(), 1),
       accepted > 0 ? decimal(1000 * counted.accepted_latency.count() / accepted, 0) + " ms" : "-"});
}

void report::print(const json& original) const {
  auto text = '\n' + table_row("", {"accepted", "rejected", "failed", "unknown", "success", "accepted/s", "latency"}) + rows_;
  for (const auto& result : original) text += original_row(result);
  if (original.empty()) text += "original: no result is known for this experiment\n";
  text += "\nRejected: 503. Failed: a timeout or another error. Neither was executed. Unknown: the request may have been executed.\n";
  text += "Crema's latency is the mean of accepted requests.\n";
  if (!original.empty() && original.front().contains("percent"))
    text += "The original's figures are as its authors reported them, with other hardware and another load.\n";
  print_line(text + notes_ + '\n' + std::to_string(checks_ - failures_) + " of " + std::to_string(checks_) + " checks passed.");
}

}  // namespace crema::drill
