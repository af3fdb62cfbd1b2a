#include <crema/builder_log.hpp>

#include <algorithm>
#include <utility>

namespace crema::detail {

namespace {

std::string call_text(std::string_view subject, std::string_view method) { return std::string(subject).append(" has ").append(method); }

}  // namespace

std::size_t builder_log::report(std::string mistake) {
  mistakes_.push_back(std::move(mistake));
  return mistakes_.size() - 1;
}

void builder_log::withdraw(std::size_t handle) { mistakes_.at(handle).clear(); }

void builder_log::once(std::string_view subject, std::string_view method) {
  if (has_call(subject, method))
    report(call_text(subject, method) + " twice; keep one");
  else
    calls_.push_back(call_text(subject, method));
}

bool builder_log::has_call(std::string_view subject, std::string_view method) const {
  return std::ranges::count(calls_, call_text(subject, method)) > 0;
}

std::vector<std::string> builder_log::mistakes() const {
  auto open = mistakes_;
  std::erase(open, "");
  return open;
}

}  // namespace crema::detail
