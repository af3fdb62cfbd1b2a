#include "app/kafka/codec.hpp"

#include <stdexcept>

#include "app/kafka/codec/crema_kafka.h"

namespace crema::kafka {

namespace {

tree& node(void* handle) { return *static_cast<tree*>(handle); }

// Nothing here throws for a node of another type: an exception cannot pass through Rust.
constexpr crema_kafka_tree tree_access{
    .add_member = [](void* n, crema_kafka_bytes name) -> void* { return &node(n)[std::string(name.data, name.size)]; },
    .set_list = [](void* n, std::size_t size) { node(n) = tree::array_t(size); },
    .set_number = [](void* n, std::int64_t number) { node(n) = number; },
    .set_bytes = [](void* n, crema_kafka_bytes bytes) { node(n) = std::string(bytes.data, bytes.size); },
    .member = [](void* n, crema_kafka_bytes name) -> void* {
      const auto at = node(n).find(std::string_view(name.data, name.size));
      return at == node(n).end() ? nullptr : &*at;
    },
    .entry = [](void* n, std::size_t index) -> void* { return node(n).is_array() ? &node(n)[index] : n; },
    .is_null = [](void* n) { return node(n).is_null(); },
    .size = [](void* n) { return node(n).size(); },
    .number = [](void* n) { return node(n).is_number() ? node(n).get<std::int64_t>() : std::int64_t{node(n) == true}; },
    .bytes =
        [](void* n) {
          const auto* const text = node(n).get_ptr<const std::string*>();
          return text == nullptr ? crema_kafka_bytes{} : crema_kafka_bytes{text->data(), text->size()};
        }};

}  // namespace

std::uint32_t read_big_endian(std::string_view bytes) noexcept {
  std::uint32_t number = 0;
  for (const auto b : bytes) number = number << 8U | static_cast<std::uint8_t>(b);
  return number;
}

result<tree> decode(message_kind kind, std::string_view bytes, std::size_t entries_max) {
  constexpr crema_kafka_kind kinds[] = {crema_kafka_request, crema_kafka_subscription, crema_kafka_assignment};
  tree out;
  if (crema_kafka_decode(&tree_access, kinds[static_cast<std::size_t>(kind)], {bytes.data(), bytes.size()}, entries_max, &out)) return out;
  return rejection{rejection_kind::malformed, out.get<std::string>(), {}, 0};
}

encoded_frame encode_response(std::int16_t api, std::int16_t version, std::int32_t correlation, const tree& body) {
  tree out;
  if (const auto made = crema_kafka_encode(&tree_access, api, version, correlation, const_cast<tree*>(&body), &out); made.size > 0)
    return {{made.data, [size = made.size](const char* data) { crema_kafka_free(data, size); }}, made.size};
  throw std::logic_error("Kafka's response " + std::to_string(api) + " in version " + std::to_string(version) + ": " +
                         out.get<std::string>());
}

void require_address_space() {
  if (!crema_kafka_can_reserve())
    throw std::runtime_error(
        "kafka.listen needs 2 TiB of address space, which is no memory: lift the limit (ulimit -v, LimitAS), and set vm.overcommit_memory "
        "to 0 or 1");
}

}  // namespace crema::kafka
