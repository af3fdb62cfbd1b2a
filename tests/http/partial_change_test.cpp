#include "http/handlers/partial_change.hpp"

#include <catch2/catch.hpp>

namespace crema::http::partial_change_test {

namespace {

const system_declaration whole{};

result<node_response> carried_out() { return node_response{204, {}, {}, {}}; }
result<node_response> rejected(const rejection& why) {
  request r;
  r.verb = method::remove;
  const auto answer = render(why, r);
  return node_response{answer.status, {}, {}, answer.body};
}

}  // namespace

TEST_CASE("partial change: a change that all shards executed or all rejected is not partial") {
  CHECK_FALSE(partial_change(whole, {carried_out(), carried_out()}));
  CHECK_FALSE(partial_change(whole, {rejected(rejection::conflict("It runs.")), rejection::stopped("No leader.")}));
}

TEST_CASE("partial change: given one shard that rejected, then the answer names those that did not") {
  const auto p = partial_change(whole, {carried_out(), rejected(rejection::overloaded("Ask again.")), carried_out()}).value();
  CHECK(p.code == problem_code::partly_done);
  CHECK(kind_of(p.code).outcome == completion::unknown);
  CHECK(p.detail == "The change was made in these shards: 0, 2. Shard 1: Ask again.");
}

TEST_CASE("partial change: a shard that has nothing to change has neither carried it out nor rejected it") {
  const auto absent = rejected(rejection::not_found("No such node."));
  CHECK_FALSE(partial_change(whole, {absent, rejected(rejection::conflict("It has not caught up."))}, 0b01));
  CHECK_FALSE(partial_change(whole, {absent, carried_out()}, 0b01));
}

TEST_CASE("partial change: given a rejection beside an unknown outcome, then the outcome is unknown") {
  const auto lost = rejection::outcome_unknown("No answer came");
  for (const auto& unknown : {result<node_response>(lost), rejected(lost), rejected(rejection::internal("A bug."))})
    CHECK(partial_change(whole, {rejected(rejection::conflict("It runs.")), unknown}).value().code == problem_code::outcome_unknown);
}

}  // namespace crema::http::partial_change_test
