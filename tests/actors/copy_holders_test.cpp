// When a leader has the proof that another shard can answer no more lookups: request_endpoint::has_ended().
#include <catch2/catch.hpp>
#include <optional>
#include <set>

#include "actors/network/requests/request_endpoint.hpp"
#include "actors/reference/reference_message.hpp"
#include "actors/supervision/services.hpp"
#include "tests/actors/stepped_shards.hpp"
#include "tests/support/hand_clock.hpp"
#include "tests/support/price_list.hpp"

namespace crema::actors::copy_holders_test {

namespace {

// The node "n1", which leads shard 0. The test plays the nodes of shard 1.
class owner_node {
 public:
  owner_node() {
    const auto send = [this](const std::string&, const request_envelope& envelope) {
      last_sent_ = envelope;
      return true;
    };
    const auto has_ended = [this](const std::string& node) { return ended_.contains(node); };
    for (const shard_id shard : {0U, 1U}) layer_.route(shard).connect({.send = send, .has_ended = has_ended});
    layer_.route(0).set_leader({1, "n1"});
    elect("n2");
    begin_leadership();
  }

  void begin_leadership() {
    endpoint_.emplace(layer_, 0).handle<reference_message>([this](auto&&...) { had_ended_in_handler_ = has_ended(); });
  }
  void elect(const std::string& node) { layer_.route(1).set_leader({++term_, node}); }
  void end(const std::string& node) { ended_.insert(node); }
  void get_response_from(const std::string& node) {
    const auto open = endpoint_.value().request(1, reference_message{}, {}, [](auto&&) {});
    layer_.route(1).receive(node,
                            {.is = request_envelope::type::response, .header = last_sent_.header, .payload = reference_message{}.encode()});
  }
  void get_request_from(const std::string& node) {
    request_envelope request;
    request.header.kind = reference_message::kind;
    request.header.from = 1;
    request.payload = reference_message{}.encode();
    layer_.route(0).receive(node, request);
  }
  void get_request_from_this_node() {
    const auto open = request_endpoint(layer_, 1).request(0, reference_message{}, {}, [](auto&&) {});
  }

  bool has_ended() const { return endpoint_.value().has_ended(1); }
  std::optional<bool> had_ended_in_handler() const { return had_ended_in_handler_; }

 private:
  hand_clock time_;
  request_layer layer_{{"n1", 2, time_}};
  std::optional<request_endpoint> endpoint_;
  request_envelope last_sent_;
  std::set<std::string> ended_;
  std::uint64_t term_ = 0;
  std::optional<bool> had_ended_in_handler_;
};

}  // namespace

TEST_CASE("ended shards: given no response in this leadership, then the end of the known nodes is no proof") {
  owner_node owner;
  owner.get_request_from("n2");
  owner.end("n2");
  CHECK_FALSE(owner.has_ended());
  owner.get_response_from("n2");
  CHECK(owner.has_ended());
  owner.begin_leadership();
  CHECK_FALSE(owner.has_ended());
}

TEST_CASE("ended shards: given a leader that has ended, when another replica takes over, then the shard has not ended") {
  owner_node owner;
  owner.get_response_from("n2");
  CHECK_FALSE(owner.has_ended());
  owner.end("n2");
  REQUIRE(owner.has_ended());

  SECTION("this node learns of the election") { owner.elect("n3"); }
  SECTION("the request of the new leader arrives first") {
    owner.get_request_from("n3");
    CHECK(owner.had_ended_in_handler() == false);
  }
  CHECK_FALSE(owner.has_ended());
  owner.end("n3");
  CHECK(owner.has_ended());
}

TEST_CASE("ended shards: given a request of a leader in this process, then the shard has not ended") {
  owner_node owner;
  owner.get_response_from("n2");
  owner.end("n2");
  owner.get_request_from_this_node();
  CHECK(owner.had_ended_in_handler() == false);
  CHECK_FALSE(owner.has_ended());
}

TEST_CASE("ended shards: a virtual shard has ended while it is killed, and not while it is cut off") {
  testing::stepped_shards all(price_list::declaration(), {}, 2);
  const auto& network = all[0].shared().partners->network();
  all.intercepts = [](const testing::shard_message&) { return true; };
  all.wait(std::chrono::seconds(5));
  CHECK_FALSE(network.has_ended(1));
  all.kill(1);
  all.wait(std::chrono::seconds(1));
  CHECK(network.has_ended(1));
  all.restart(1);
  CHECK_FALSE(network.has_ended(1));
}

}  // namespace crema::actors::copy_holders_test
