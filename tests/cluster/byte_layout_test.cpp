// Nodes of two versions talk to each other during an upgrade, so these bytes never change: docs/formats/links.md.
#include "cluster/byte_layout.hpp"

#include <catch2/catch.hpp>

#include "behaviors/core/text.hpp"
#include "cluster/door/forwarded.hpp"
#include "cluster/host/host_messages.hpp"
#include "cluster/links/frame.hpp"

namespace crema::cluster::byte_layout_test {

namespace {

/// `hex`: blanks stand between the parts.
template <class Message>
void check_bytes(const Message& m, std::string hex) {
  std::erase(hex, ' ');
  const auto bytes = encode(m);
  CHECK(to_hex(bytes) == hex);
  CHECK(encode(decode<Message>(bytes)) == bytes);
}

}  // namespace

TEST_CASE("layout: given a message between nodes, then it has the bytes that earlier versions wrote") {
  const node_row row{7, "a"};
  check_bytes(hello{1, "c", "s", "n", "t", link_purpose::file, 300, 7}, "01 0163 0173 016e 0174 01 ac02 0700000000000000");
  check_bytes(welcome{"n", 7}, "016e 0700000000000000");
  check_bytes(announcement{"n", row, 300}, "016e 0700000000000000 0161 ac02");
  check_bytes(founding_message{"n", row, {{"m", "n"}, true}}, "016e 0700000000000000 0161 01 02 016d 016e");
  check_bytes(renewal{7, renewal::reason::moved}, "0700000000000000 02");
  check_bytes(node_report{"1", 2, 3, 4, 5, {6, 7}, false}, "0131 02 03 04 05 06 0700000000000000 00");
  check_bytes(envelope{row, 300, "raft"}, "0700000000000000 0161 ac02 72616674");
  check_bytes(shard_news{1, 2, 3, 4, 5, "h", {{7}}, {{"n", row}}, {"n"}, 3},
              "01 02 03 04 05 0168 01 0700000000000000 00 01 016e 0700000000000000 0161 01 03");
  CHECK(to_hex(encode(actors::message_batch{1, 2, 3, {4, 5}, "m"})) == "0101020304056d");
  CHECK(to_hex(encode(actors::batch_receipt{1, 2, 3, {4, 5}, 6})) == "02010203040506");
}

TEST_CASE("layout: given a message that ends early, then only what later versions added may be missing") {
  auto bytes = encode(renewal{7, renewal::reason::moved});
  bytes.pop_back();
  CHECK(decode<renewal>(bytes).why == renewal::reason::differs);
  bytes.pop_back();
  CHECK_THROWS_AS(decode<renewal>(bytes), decode_error);
}

}  // namespace crema::cluster::byte_layout_test
