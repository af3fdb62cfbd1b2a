// Nodes on loopback, without TLS: messages, and misbehaving peers.
#include <memory>

#include "cluster/transport/name_guard.hpp"
#include "tests/cluster/transport/connected_node.hpp"

namespace crema::cluster::peer_transport_test {

TEST_CASE("transport: given two nodes, when both send, then every message arrives, in order, with its channel and its sender") {
  connected_node n1("n1"), n2("n2");
  n1.dial("n2", n2.on.address());
  n2.dial("n1", n1.on.address());
  REQUIRE((n1.up("n2") && n2.up("n1")));
  const std::string large(1U << 20U, 'x');
  std::vector<arrived_message> sent;
  for (int i = 0; i < 1000; ++i) sent.push_back({"n1", 3, std::to_string(i)});
  sent.push_back({"n1", 3, large});
  sent.push_back({"n1", 3, ""});
  for (const auto& m : sent) REQUIRE(n1.on.send("n2", m.channel, m.text));
  REQUIRE(n2.on.send("n1", 4, "back"));
  CHECK(n1.messages(1) == std::vector<arrived_message>{{"n2", 4, "back"}});
  std::vector<arrived_message> came;
  while (came.size() < sent.size()) {
    const auto more = n2.messages(1);
    REQUIRE_FALSE(more.empty());
    came.insert(came.end(), more.begin(), more.end());
  }
  CHECK((came == sent));
  CHECK(n1.to("n2").bytes_sent > large.size());
  CHECK(eventually([&] { return n1.to("n2").round_trip.count() > 0; }));
  CHECK(n1.to("n2").messages_dropped == 0);
}

TEST_CASE("transport: a message without a reachable peer is dropped, and the sender is notified") {
  connected_node n1("n1");
  CHECK_FALSE(n1.on.send("n2", 0, "to nobody"));
  const raw_listener silent;
  n1.dial("n2", silent.address);
  CHECK_FALSE(n1.on.send("n2", 0, "to nobody yet"));
  CHECK(n1.to("n2").messages_dropped == 1);
}

TEST_CASE("transport: peers detect a stopped node, and reconnect to its new address") {
  connected_node n1("n1");
  auto n2 = std::make_unique<connected_node>("n2");
  n1.dial("n2", n2->on.address());
  REQUIRE(n1.up("n2"));
  n2 = std::make_unique<connected_node>("n2");
  REQUIRE(n1.lost("n2"));
  n1.dial("n2", n2->on.address());
  REQUIRE(n1.up("n2"));
  REQUIRE(n1.on.send("n2", 1, "again"));
  CHECK(n2->messages(1) == std::vector<arrived_message>{{"n1", 1, "again"}});
}

TEST_CASE("transport: a node whose name still resolves to its previous address is dialled where it has called from") {
  connected_node n1("n1"), n2("n2");
  const auto address = n2.on.address();
  n1.dial("n2", "127.1.2" + address.substr(address.rfind(':')));  // only the resolver reads this, as 127.1.0.2
  REQUIRE(n1.fails("n2", "refused"));
  n2.dial("n1", n1.on.address());
  REQUIRE(n1.up("n2"));
  REQUIRE(n1.on.send("n2", 1, "again"));
  CHECK(n2.messages(1) == std::vector<arrived_message>{{"n1", 1, "again"}});
}

TEST_CASE("transport: a removed peer gets no more messages, and does not count as lost") {
  connected_node n1("n1"), n2("n2");
  n1.dial("n2", n2.on.address());
  REQUIRE(n1.up("n2"));
  n1.on.remove_peer("n2");
  CHECK_FALSE(n1.on.send("n2", 0, "late"));
  CHECK(n1.on.state().empty());
}

TEST_CASE("transport: peers that accept but stay silent time out, and do not delay others") {
  connected_node n1("n1", in_plain_text(200ms)), n2("n2");
  std::vector<std::unique_ptr<raw_listener>> silent;
  for (int i = 0; i < 10; ++i) n1.dial("silent" + std::to_string(i), silent.emplace_back(std::make_unique<raw_listener>())->address);
  n1.dial("n2", n2.on.address());
  REQUIRE(n1.up("n2"));
  CHECK(n1.fails("silent0", "no answer for 200 ms"));
  CHECK(n1.fails("silent9", "no answer for 200 ms"));
  CHECK_FALSE(n1.to("silent0").up);
  REQUIRE(n1.on.send("n2", 0, "meanwhile"));
  CHECK(n2.messages(1).size() == 1);
}

TEST_CASE("transport: given a peer that falls silent or resets, then the connection is marked down and reestablished") {
  connected_node n1("n1", in_plain_text(200ms));
  const raw_listener other;
  n1.dial("n2", other.address);
  {
    const auto silent = other.welcome();
    REQUIRE(n1.up("n2"));
    CHECK(n1.lost("n2"));
    CHECK(n1.to("n2").last_error == "no answer for 200 ms");
  }
  const auto second = other.welcome();
  REQUIRE(n1.up("n2"));
  second->reset();
  CHECK(n1.lost("n2"));
  const auto third = other.welcome();
  CHECK(n1.up("n2"));
}

TEST_CASE("transport: given a peer that responds but does not read, then excess messages are dropped, and the connection closes") {
  connected_node n1("n1", in_plain_text(1s));
  const raw_listener other;
  n1.dial("n2", other.address);
  const auto deaf = other.welcome();
  REQUIRE(n1.up("n2"));
  const std::string large(1U << 20U, 'x');
  std::size_t taken = 0;
  while (n1.on.send("n2", 0, large)) REQUIRE(++taken < 1000);
  CHECK(n1.lost("n2"));
  CHECK(n1.to("n2").messages_dropped >= 1);
}

TEST_CASE("transport: given a node that asks and does not read the answers, then its connection ends") {
  connected_node n2("n2");
  raw_connection deaf(n2.on.address());
  REQUIRE(deaf.greet("n2"));
  std::string pings;
  for (std::uint32_t i = 0; i < 10000; ++i) put_frame(pings, {frame_kind::ping, i, {}});
  std::size_t written = 0;
  while (deaf.write(pings)) REQUIRE((written += pings.size()) < 1U << 30U);
  CHECK(written > 0);
}

TEST_CASE("transport: a peer that does not use the protocol is rejected immediately") {
  connected_node n2("n2");
  std::string corrupt, too_early;
  put_frame(corrupt, {frame_kind::hello, 0, "x"});
  corrupt.back() = 'y';
  put_frame(too_early, {frame_kind::message_end, 0, "x"});
  const std::pair<std::string, std::string> cases[] = {{"GET /actuator/health HTTP/1.1\r\n\r\n", "a frame exceeds the size limit"},
                                                       {corrupt, "does not match its checksum"},
                                                       {too_early, "a frame of kind 7 is unexpected"}};
  for (const auto& [bytes, why] : cases) {
    raw_connection unknown_peer(n2.on.address());
    REQUIRE(unknown_peer.write(bytes));
    CHECK_FALSE(unknown_peer.next());
    CHECK(n2.rejects(why));
  }
  CHECK(n2.on.rejected().count == 3);
}

TEST_CASE("transport: given a partial frame before or after the handshake, then the connection times out, even if bytes trickle in") {
  connected_node n2("n2", in_plain_text(200ms));
  std::string greeting;
  put_frame(greeting, {frame_kind::hello, 0, std::string(1000, 'x')});
  raw_connection unknown_peer(n2.on.address());
  const auto began = std::chrono::steady_clock::now();
  for (std::size_t i = 0; i < 1000 && unknown_peer.write(greeting.substr(i, 1)); ++i)
    ::poll(nullptr, 0, 20);  // simulates a slow peer; not a wait for a result
  CHECK(std::chrono::steady_clock::now() - began < 10s);
  CHECK(n2.rejects("no answer for 200 ms"));

  raw_connection member(n2.on.address());
  REQUIRE(member.greet("n2", connection_purpose::messages, 200));
  REQUIRE(member.write(greeting.substr(0, 500)));
  CHECK_FALSE(member.next());
}

TEST_CASE("transport: given more silent unknown clients than the limit, then a node can still connect") {
  connected_node n1("n1"), n2("n2", in_plain_text(60s));
  std::vector<std::unique_ptr<raw_connection>> unknown_peers;
  for (int i = 0; i < 100; ++i) unknown_peers.push_back(std::make_unique<raw_connection>(n2.on.address()));
  n1.dial("n2", n2.on.address());
  CHECK(n1.up("n2"));
  CHECK(n2.rejects("it has not completed the handshake"));
}

TEST_CASE("transport: a peer of another cluster or system, or that expects another node, is rejected and both sides report it") {
  connected_node n2("n2");
  connected_node foreign("n1", in_plain_text(), "theirs"), hotel("n1", in_plain_text(), "ours", "hotel"), lost("n1");
  foreign.dial("n2", n2.on.address());
  CHECK(foreign.fails("n2", "it rejected: this is cluster ours, not theirs"));
  CHECK(n2.rejects("127.0.0.1: this is cluster ours, not theirs"));
  hotel.dial("n2", n2.on.address());
  CHECK(hotel.fails("n2", "it rejected: this is system cafeteria, not hotel"));
  lost.dial("n3", n2.on.address());
  CHECK(lost.fails("n3", "it rejected: this is node n2, not n3"));
  CHECK_FALSE((foreign.to("n2").up || hotel.to("n2").up || lost.to("n3").up));
}

TEST_CASE("transport: an unsupported protocol version is reported, and an older peer gets responses in its own version") {
  connected_node n1("n1");
  const raw_listener newer;
  n1.dial("n2", newer.address);
  constexpr auto next_version = peer_protocol_version + 1;
  const auto c = newer.welcome(next_version);
  CHECK(n1.fails("n2", "it uses version " + std::to_string(next_version)));

  raw_connection next(n1.on.address());
  next.send({frame_kind::hello, 0, encode(hello{next_version, "ours", "cafeteria", "n2", "n1", connection_purpose::messages, 1000})});
  const auto answer = next.next();
  REQUIRE(answer);
  CHECK((answer->kind == frame_kind::welcome && answer->number == peer_protocol_version));
}

TEST_CASE("transport: given an event that throws, then its connection ends, and the others continue") {
  connected_node n1("n1", in_plain_text(200ms)), n2("n2"), n3("n3");
  n1.dial("n2", n2.on.address());
  n3.dial("n2", n2.on.address());
  REQUIRE((n1.up("n2") && n3.up("n2")));
  REQUIRE(n1.on.send("n2", 0, "throw"));
  CHECK(n1.lost("n2"));
  REQUIRE(n3.on.send("n2", 0, "as ever"));
  CHECK(n2.messages(1).size() == 1);
  REQUIRE(n1.up("n2"));
}

TEST_CASE("transport: invalid addresses are rejected with an error message") {
  auto s = in_plain_text();
  s.listen = "somewhere:7000";
  CHECK_THROWS_WITH(connected_node("n1", s), Catch::Contains("cluster.listen is somewhere:7000"));
  s.listen = "0.0.0.0:0";
  CHECK_THROWS_WITH(connected_node("n1", s), Catch::Contains("cluster.advertise is not set"));
  s.advertise = "n1.example:7000";
  CHECK(connected_node("n1", s).on.address() == "n1.example:7000");
  const connected_node there("n1");
  s.listen = there.on.address();
  CHECK_THROWS_WITH(connected_node("n2", s), Catch::Contains("Address already in use"));
  connected_node n1("n1");
  n1.dial("n2", "127.0.0.1:nowhere");
  CHECK(n1.fails("n2", "Service not found"));
}

TEST_CASE("transport: a host name in a node's address is resolved") {
  connected_node n1("n1"), n2("n2");
  n1.dial("n2", "localhost" + n2.on.address().substr(std::string("127.0.0.1").size()));
  CHECK(n1.up("n2"));
}

TEST_CASE("transport: an injected cut blocks one direction until it is healed") {
  connected_node n1("n1"), n2("n2");
  n1.dial("n2", n2.on.address());
  n2.dial("n1", n1.on.address());
  REQUIRE((n1.up("n2") && n2.up("n1")));
  n1.on.fire_fault("n2", {.cut = true});
  CHECK(n1.lost("n2"));
  CHECK_FALSE(n1.on.send("n2", 0, "lost"));
  CHECK(n2.on.send("n1", 0, "the other way"));
  CHECK(n1.messages(1).size() == 1);
  n1.on.fire_fault("n2", {});
  CHECK(n1.up("n2"));
}

TEST_CASE("transport: given injected loss or delay, then some messages never arrive, and none is reordered") {
  connected_node n1("n1"), n2("n2");
  n1.dial("n2", n2.on.address());
  REQUIRE(n1.up("n2"));
  const auto send = [&](const std::string& text) { REQUIRE(n1.on.send("n2", 0, text)); };
  n1.on.fire_fault("n2", {.lost = 1});
  send("lost");
  n1.on.fire_fault("n2", {.delay_min = 1ms, .delay_max = 40ms});
  for (int i = 0; i < 20; ++i) send(std::to_string(i));
  n1.on.fire_fault("n2", {});
  send("20");
  const auto came = n2.messages(21);
  REQUIRE(came.size() == 21);
  for (int i = 0; i <= 20; ++i) CHECK(came[static_cast<std::size_t>(i)].text == std::to_string(i));
}

TEST_CASE("transport: given a second process of a running node's name, then it is rejected until the first has ended") {
  connected_node n2("n2"), second("n1");
  std::optional<connected_node> first("n1");
  n2.dial("n1", first->on.address());
  REQUIRE(n2.up("n1"));
  second.dial("n2", n2.on.address());
  CHECK(second.fails("n2", "under this name"));
  first.reset();
  CHECK(second.up("n2"));
}

TEST_CASE("transport: a process is a duplicate once it was rejected for twice the peer timeout") {
  name_guard guard(2s);
  const name_guard::time start;
  for (const auto after : {0ms, 3999ms}) CHECK(guard.rejection_reason("n1", 8, 7, start + after) != name_guard::name_is_taken);
  CHECK(guard.duplicates(start + 4s).empty());
  CHECK(guard.rejection_reason("n1", 8, 7, start + 4s) == name_guard::name_is_taken);
  CHECK(guard.rejection_reason("n1", 9, 7, start + 4s) != name_guard::name_is_taken);
  CHECK(guard.duplicates(start + 5min).size() == 1);
  CHECK(guard.duplicates(start + 5min + 4s).empty());
}

}  // namespace crema::cluster::peer_transport_test
