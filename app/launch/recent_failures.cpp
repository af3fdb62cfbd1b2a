#include "app/launch/recent_failures.hpp"

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <sstream>

namespace crema::launch {

void recent_failures::add(const std::string& node, const std::string& how, time now) {
  std::erase_if(all_, [&](const failure& f) { return now - f.at >= window; });
  all_.push_back({now, node, how});
}

void recent_failures::forget(const std::string& node) {
  std::erase_if(all_, [&](const failure& f) { return f.node == node; });
}

std::size_t recent_failures::count(const std::string& node, time now) const {
  return static_cast<std::size_t>(std::ranges::count_if(all_, [&](const failure& f) { return f.node == node && now - f.at < window; }));
}

std::vector<condition> recent_failures::conditions(time now) const {
  std::vector<condition> found;
  for (auto f = all_.rbegin(); f != all_.rend(); ++f)
    if (is_looping(f->node, now) && std::ranges::count(found, f->node, &condition::subject) == 0)
      found.push_back({condition_type::crash_loop, f->node,
                       count_of(count(f->node, now), "restart") + " in the last five minutes. Its last process " + f->how + "."});
  return found;
}

std::string recent_failures::encode() const {
  std::string text;
  for (const auto& f : all_) text += std::to_string(f.at.time_since_epoch().count()) + " " + f.node + " " + f.how + "\n";
  return text;
}

recent_failures recent_failures::decode(const std::string& text) {
  recent_failures read;
  std::istringstream lines(text);
  failure f;
  for (time::rep ticks = 0; std::getline(lines >> ticks >> f.node >> std::ws, f.how); read.all_.push_back(f))
    f.at = time(time::duration(ticks));
  return read;
}

recent_failures recent_failures::of_launcher() {
  static const char* const path = std::getenv(variable);
  if (path == nullptr) return {};
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  return decode(text.str());
}

}  // namespace crema::launch
