#include "picture.hpp"

namespace cafe {

std::optional<std::string> as_image_url(std::string_view sent) {
  constexpr std::string_view base64 = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/=";
  for (const std::string_view head : {"data:image/jpeg;base64,", "data:image/png;base64,", "data:image/webp;base64,"})
    if (sent.starts_with(head) && sent != head && sent.find_first_not_of(base64, head.size()) == std::string_view::npos)
      return std::string(sent);
  return std::nullopt;
}

result<outcome> decide(const picture&, const add_picture& c, const given& g) {
  if (g.exists) return rejection::already("picture", "added");
  return record_event<picture_added>(c);
}

result<outcome> decide(const picture&, const remove_picture&, const given& g) {
  if (!g.exists) return rejection::no_such("picture");
  return record_event(picture_removed{});
}

}  // namespace cafe
