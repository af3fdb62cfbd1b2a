#include "behaviors/core/text_formats.hpp"

#include "behaviors/core/text.hpp"

namespace crema {

std::optional<std::string> text_formats::respelled(const field_spec& f, const scalar& s) const {
  const auto* const text = std::get_if<std::string_view>(&s);
  if (!parse || f.format == text_format::any || text == nullptr) return std::nullopt;
  auto parsed = parse(f.format, *text);
  return parsed && *parsed != *text ? std::optional(std::move(*parsed)) : std::nullopt;
}

bool text_formats::same(const field_spec& f, const scalar& a, const scalar& b) const {
  if (a == b) return true;
  const auto x = respelled(f, a), y = respelled(f, b);
  return (x ? scalar(*x) : a) == (y ? scalar(*y) : b);
}

result<value> text_formats::canonical(value command) const {
  for (const auto& f : command.type().fields) {
    if (!parse || f.format == text_format::any) continue;
    const auto sent = f.get(command.data());
    const auto* const text = std::get_if<std::string_view>(&sent);
    if (text == nullptr) continue;
    const auto parsed = parse(f.format, *text);
    if (!parsed) return rejection::invalid(std::string(f.name), "Field " + in_quotes(f.name) + " must " + parsed.why().detail + ".");
    if (*parsed != *text) command = command.with(f, *parsed);
  }
  return command;
}

}  // namespace crema
