// A product's picture. It is an aggregate of its own, because every shard keeps the whole menu in memory. Pure.
#pragma once

#include <crema/decider.hpp>

namespace cafe {

using namespace crema;

/// Returns nullopt unless it is a data URL of a JPEG, PNG or WebP in Base64. The image itself is not decoded.
std::optional<std::string> as_image_url(std::string_view sent);

struct data_url {
  std::string data_url{};
  static field_list fields() {
    return {field<&data_url::data_url>("dataUrl")
                .mandatory()
                .length(1, 60'000)
                .sanitized_by(as_image_url, "be a data URL of a JPEG, PNG or WebP in Base64",
                              "^data:image/(jpeg|png|webp);base64,[A-Za-z0-9+/=]+$")
                .with_example("\"data:image/png;base64,iVBORw0KGgo=\"")};
  }
};

struct picture_added : event<"PictureAdded", hidden<data_url>> {};
struct picture_removed : event<"PictureRemoved"> {};

struct picture : state<"picture", data_url> {};

inline void evolve(picture& s, const picture_removed&) { s = {}; }
inline bool archived(const picture& s) { return s.data_url.empty(); }

struct add_picture : command<"add_picture", data_url> {};
struct remove_picture : command<"remove_picture"> {};

result<outcome> decide(const picture&, const add_picture&, const given&);     // nothing → picture_added
result<outcome> decide(const picture&, const remove_picture&, const given&);  // → picture_removed, and archived

}  // namespace cafe
