#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "core/base/process/step_label.hpp"

namespace crema::process {

/// Describes a step that has blocked its thread for too long, for logs and reports.
struct stuck_step {
  std::string message, context;
  std::uint64_t aggregate = 0;
  std::vector<std::string> stack;
  std::chrono::milliseconds age{0};
  bool is_abandoned = false;

  static stuck_step of(const step_label& label, std::vector<std::string> stack) {
    return {std::string(label.message), std::string(label.context), label.aggregate, std::move(stack)};
  }
  /// The aggregate, such as "drink/17", or only the context if the step has no aggregate.
  std::string subject() const { return aggregate == 0 ? context : context + "/" + std::to_string(aggregate); }
  /// The message and its subject, such as "make_drink of drink/17".
  std::string name() const { return message + " of " + subject(); }
  /// The stack as text to append to a message. Each frame is a line break followed by an indented line.
  std::string stack_text() const {
    std::string text;
    for (const auto& frame : stack) text.append("\n  at ").append(frame);
    return text;
  }
};

}  // namespace crema::process
