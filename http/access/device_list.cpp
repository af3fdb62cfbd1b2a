#include "http/access/device_list.hpp"

#include <limits>
#include <stdexcept>

#include <crema/external/signature.hpp>
#include "devices/device.hpp"
#include "http/message/message.hpp"

namespace crema::http {

std::optional<device_key> device_key::of_link(std::string_view text) {
  const auto dot = text.find('.');
  const auto number = dot == std::string_view::npos ? std::nullopt : parse_id(text.substr(0, dot));
  auto of_key = number ? devices::digest_of_key(text.substr(dot + 1)) : std::nullopt;
  return number && of_key ? std::optional(device_key{*number, std::move(*of_key)}) : std::nullopt;
}

std::optional<device_key> device_key::of_token(std::string_view text) {
  return text.starts_with(token_prefix) ? of_link(text.substr(token_prefix.size())) : std::nullopt;
}

device_list::device_list(query_port& facade) : facade_(facade) {
  const auto* const declared = facade.system().receiver_of(type_of<devices::invite_device>());
  if (declared == nullptr)
    throw std::invalid_argument("security.devices is set, but '" + facade.system().name +
                                "' declares no devices: add devices::declare to it, or use tokens (docs/access.md)");
  rows_ = {false, declared->index};
}

device_list::principal_ptr device_list::principal_of(const device_key& key, const std::optional<stored_row>& row) const {
  const auto* const d = row ? row->row.as<devices::device>() : nullptr;
  if (d == nullptr || d->status != devices::device_status::active || !equal_in_constant_time(d->key_digest, key.digest)) return nullptr;
  if (d->history != facade_.history()) return nullptr;
  const auto subject = "device " + std::to_string(key.id) + " (" + d->name + ")";
  return std::make_shared<const identity::principal>(
      identity::principal{subject, {d->role}, {{"name", d->name}}, std::numeric_limits<std::int64_t>::max()});
}

}  // namespace crema::http
