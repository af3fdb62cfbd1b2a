// Nodes of two versions talk to each other during an upgrade, and read what the older one has stored. So these bytes never change:
// docs/internals/formats/peer-protocol.md and docs/internals/formats/log.md.
#include "cluster/byte_layout.hpp"

#include <catch2/catch.hpp>

#include <crema/decider.hpp>
#include "actors/messaging/outbox_inquiry.hpp"
#include "actors/network/journal_message.hpp"
#include "actors/network/message_batch.hpp"
#include "actors/reference/reference_message.hpp"
#include "cluster/facade/forwarded.hpp"
#include "cluster/health/node_health_report.hpp"
#include "cluster/host/context/host_requests.hpp"
#include "cluster/host/context/membership.hpp"
#include "cluster/host/state/state_comparison.hpp"
#include "cluster/replica.hpp"
#include "cluster/transport/frame.hpp"
#include "cluster/transport/settings_comparison.hpp"
#include "core/base/text/text.hpp"
#include "core/encoding/codec.hpp"
#include "recovery/protocol/recovery_message.hpp"
#include "storage/write_set.hpp"

namespace crema::cluster::byte_layout_test {

namespace {

/// `hex`: spaces separate the parts.
void check_hex(std::string_view bytes, std::string hex) {
  std::erase(hex, ' ');
  CHECK(to_hex(bytes) == hex);
}

template <class Message>
void check_bytes(const Message& m, const std::string& hex) {
  const auto bytes = encode(m);
  check_hex(bytes, hex);
  CHECK(encode(decode<Message>(bytes)) == bytes);
}

/// A change to the table `applied`. Without a value, it erases the row.
std::string change_of(std::string_view key, std::optional<std::string_view> value) {
  std::string changes;
  storage::append_change(changes, {storage::table::applied, key, value});
  return changes;
}

}  // namespace

TEST_CASE("layout: given a message between nodes, then it has the documented bytes") {
  const node_row row{7, "a", "s", true};
  check_bytes(hello{1, "c", "s", "n", "t", connection_purpose::file, 300, 7, "f", 9},
              "01 0163 0173 016e 0174 01 ac02 0700000000000000 0166 09");
  check_bytes(welcome{"n", 7, 9}, "016e 0700000000000000 09");
  check_bytes(welcome{"n", 7, 9, encode(announced_settings{3, {{"a", "b", "c", "d", openness::opened}}})},
              "016e 0700000000000000 09 03 01 0161 0162 0163 0164 02");
  check_bytes(
      node_health_report{1, {{"n", -1}}, 2, {{defect::damaged, 4, "r"}}, 5, true, {"w"}, {{{6, 7, 8, "c"}}}, {{}, {9, 10}}, {{{3, 4}}}},
      "01 01 016e ffffffffffffffffff01 02 01 03 04 0172 05 01 01 0177 01 06 07 08 0163 02 00 00 09 0a 01 03 04");
  check_bytes(announcement{"n", row, 300, true}, "016e 0700000000000000 0161 0173 01 ac02 01 00 00");
  check_bytes(bootstrap_message{"n", row, {{"m", "n"}, true}, 9}, "016e 0700000000000000 0161 0173 01 01 02 016d 016e 09");
  check_bytes(replica_reset{7, replica_reset::reason::moved}, "0700000000000000 02");
  check_bytes(node_report{"1", 2, 3, 4, 5, {6, 7}, 9, 8, {"n"}, 1, "z", true},
              "0131 02 03 04 05 06 0700000000000000 09 08 01 016e 01 017a 01");
  check_bytes(relayed_message{"a", "b", 2, "c"}, "0161 0162 02 63");
  check_bytes(transfer_probe{1, 2, 3}, "01 02 03");
  check_bytes(probe_reply{7, 1, 2, true}, "0700000000000000 01 02 01");
  check_hex(shutdown_notice{300}.encode(), "ac02");
  check_bytes(envelope{row, 300, "raft"}, "0700000000000000 0161 0173 01 ac02 72616674");
  check_bytes(shard_metadata{1, 2, 3, 4, 5, "h", {{7}}, {{"n", row}}, {"n"}, 3},
              "01 02 03 04 05 0168 01 0700000000000000 00 01 016e 0700000000000000 0161 0173 01 01 03");
  const rejection shed{rejection_kind::overloaded, "d", "f", 1000};
  check_hex(forwarded_response{{shed, {}, false}}.encode(), "02 05 0164 0166 e807");
  const auto pending = forwarded_response{{{}, {}, false, {0, 3}}}.encode();
  check_hex(pending, "10 02 00 03");
  CHECK(forwarded_response::decode(pending, {}).answer.pending_shards == std::vector<shard_id>{0, 3});
  const std::vector<child_address> children{{"a", 300}};
  const auto of_parent = forwarded_response{{{}, {}, false, {}, children}}.encode();
  check_hex(of_parent, "20 01 0161 ac02");
  CHECK(forwarded_response::decode(of_parent, {}).answer.children == children);
}

// No declaration lists it.
struct total {
  static constexpr std::string_view type_name = "total";
  std::int64_t sum = 0;
  static field_list fields() { return {field<&total::sum>("sum")}; }
};

TEST_CASE("layout: a forwarded response ends with the answer of its rule") {
  const auto answer = nothing().answering(total{3})->answer;
  const auto bytes = forwarded_response{{.rejected = {}, .resource = {}, .answer = answer}}.encode();
  check_hex(bytes.substr(0, 1), "40");
  CHECK(bytes.ends_with(encode_answer(answer)));
  CHECK(forwarded_response::decode(bytes, {}).answer.answer.as<total>()->sum == 3);
}

TEST_CASE("layout: a replica's own metadata has the documented bytes") {
  check_bytes(replica_row{300, {{1, 2}, {3}, {4}, {5}, true}, 7},
              "ac02 02 0100000000000000 0200000000000000 01 0300000000000000 01 0400000000000000 01 0500000000000000 01 0700000000000000");
  check_bytes(replica_row{}, "00 00 00 00 00 00 0000000000000000");
  check_bytes(replica_identity{7}, "0700000000000000");
  check_bytes(ballot{300, 7, 301}, "ac02 0700000000000000 ad02");
}

TEST_CASE("layout: given a row that all replicas have, then it has the documented key and bytes") {
  using namespace std::string_view_literals;
  CHECK(put_node("n", {7, "a", "s"}) == change_of("node.n", "\7\0\0\0\0\0\0\0\1a\1s\0"sv));
  CHECK(put_chosen_leader("n") == change_of("chosenLeader", "n"));
  CHECK(put_drained("n", true) == change_of("drained.n", "1"));
  CHECK(erase_node("n") == change_of("drained.n", std::nullopt) + change_of("node.n", std::nullopt));
  CHECK(put_state_chunk({300, {storage::table::index, "k"}}) == change_of("piece", "\xac\2\2\1k"));
}

TEST_CASE("layout: a truncated message is rejected, and bytes that a later version appends are ignored") {
  auto bytes = encode(replica_reset{7, replica_reset::reason::moved});
  CHECK(decode<replica_reset>(bytes + "more").why == replica_reset::reason::moved);
  bytes.pop_back();
  CHECK_THROWS_AS(decode<replica_reset>(bytes), decode_error);
}

TEST_CASE("layout: given a message between the actors of two shards, then it has the documented bytes") {
  const auto check = []<class Message>(const Message& m, const std::string& hex) {
    check_hex(m.encode(), hex);
    CHECK(Message::decode(m.encode()).encode() == m.encode());
  };
  check(actors::message_batch{stored_id{3}, "m"}, "03 016d");
  check(actors::batch_receipt{300}, "ac02");
  check(actors::journal_request{actors::reader_of_view(stored_id{1}), 3, 4}, "02 03 04");
  check(actors::journal_piece{1, 2, 3, "r", true}, "01 02 03 0172 01");
  check(actors::event_notice{actors::reader_of_view(stored_id{1}), {3, 4, 5, "", true}}, "020304050001");
  check(actors::amounts_notice{300}, "ac02");
  check(actors::amounts_counted{300}, "ac02");
  check(actors::outbox_inquiry{stored_id{3}}, "03");
  check(actors::outbox_end{{300, 2}}, "ac02 02");
  check(actors::reference_message{{{1, 7}, {2, 8}}, {{1, {{1, {2, 8}, {{stored_id{3}, 4, 2, "k", "r"}}}}}}, {0}},
        "00 00 01 0700000000000000 01 00 00 02 0800000000000000 00 00 11 01 02 0800000000000000 03 04 02 016b 0172 00 00");
  const storage::reference_position first{2, stored_id{3}, 4}, second{5, stored_id{6}, 7};
  check(actors::reference_message{{{2, 8}}, {{0, {{1, {2, 8}}, first, second}}}, {}, {{0, second}}},
        "00 00 02 0800000000000000 00 05 06 07 0a 01 02 0800000000000000 02 03 04 05 06 07");
  check(actors::reference_message{.valid_up_to = 9, .in_flight = {{{1, 2, 3}, {4, 5, 6}}}},
        "09 01 01 02 03 0400000000000000 0500000000000000 0600000000000000");
  check(recovery::recovery_inquiry{true, 1, 2, "a", {}, {{3, {{4, 5}}}}, {{"k", "v"}}}, "01 01 02 0161 00 01016b0176 00 03 010405");
  check(recovery::recovery_piece{5, "a", true, {}, {{stored_id{3}, 4, "m"}}, {{"k", "v"}}}, "05 0161 01 00 01016b0176 00 03 04 016d");
}

}  // namespace crema::cluster::byte_layout_test
