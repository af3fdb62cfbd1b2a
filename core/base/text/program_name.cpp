#include "core/base/text/program_name.hpp"

#include <utility>

#include "core/base/text/text.hpp"

namespace crema {

namespace {

constexpr std::string_view default_program_name = "crema";

std::string& stored_program_name() {
  static std::string name(default_program_name);
  return name;
}

}  // namespace

const std::string& program_name() noexcept { return stored_program_name(); }

void set_program_name(std::string name) { stored_program_name() = std::move(name); }

std::string with_program_name(std::string_view message) {
  const auto joins = [&](std::size_t at) { return at < message.size() && (is_unreserved(message[at]) || message[at] == '/'); };
  std::string out;
  std::size_t copied = 0;
  for (auto at = message.find(default_program_name); at != std::string_view::npos; at = message.find(default_program_name, at + 1)) {
    const auto end = at + default_program_name.size();
    if ((at > 0 && joins(at - 1)) || joins(end)) continue;
    out.append(message.substr(copied, at - copied)).append(program_name());
    copied = end;
  }
  return out.append(message.substr(copied));
}

}  // namespace crema
