// Client bytes through the parser, the router and a fake facade. Every input gets one complete response.
#include <cstdint>
#include <nlohmann/json.hpp>

#include "http/message/representation.hpp"
#include "testkit/sim/transport.hpp"
#include "tests/fuzz/require.hpp"
#include "tests/http/fake_facade.hpp"
#include "tests/support/hand_clock.hpp"

using namespace crema;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static fake::facade facade;
  static const hand_clock time;
  static sim::transport transport(facade, time, 1);
  facade.rows.clear();
  facade.log.clear();
  facade.asked.clear();
  facade.put("010", 2);
  const auto x = transport.send({reinterpret_cast<const char*>(data), size});
  fuzz::require(x->answers == 1 && x->answer.has_value(), "there is one answer");
  const auto& r = *x->answer;
  fuzz::require(r.status >= 200 && r.status < 600, "its status is one of HTTP");
  const bool is_json = http::is_json(r.content_type);
  if (is_json && !r.body.empty()) fuzz::require(nlohmann::json::accept(r.body), "its body is JSON");
  fuzz::require(r.headers.empty() || r.headers.ends_with("\r\n"), "its headers are whole lines");
  return 0;
}
