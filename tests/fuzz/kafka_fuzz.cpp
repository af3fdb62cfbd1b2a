// Requests of one Kafka client, each with a two-byte length prefix, through the crate and the handlers. Some events exist, and the group
// "g" waits for the assignment of its member "m". No request throws, and each completes once, with a full response or none.
#include <cstdint>
#include <future>
#include <string_view>

#include "modules/kafka/requests.hpp"
#include "tests/core/feed/listed_source.hpp"
#include "tests/fuzz/require.hpp"
#include "tests/http/fake_facade.hpp"

using namespace crema;

namespace {

// Also completes the work that the step has posted.
void run(feed::event_feed& events, const std::function<void()>& step) {
  std::promise<void> done;
  events.post([&] {
    try {
      step();
    } catch (const std::exception& e) { fuzz::require(false, e.what()); }
    events.post([&] { done.set_value(); });
  });
  done.get_future().wait();
}

void join_member(feed::event_feed& events) {
  feed::group_error why{};
  feed::member m;
  m.session_ms = events.settings().session_ms_min;
  m.protocols.emplace_back("range", "");
  events.groups().open("g", 0, why)->members.join(m, "m", false, 0, [](const feed::join_response&) {});
}

void send_all(std::string_view bytes, std::size_t& open) {
  static fake::facade facade;
  static const http::authenticator auth{http::server_settings{}};
  facade.wakes.clear();
  testing::listed_source source;
  source.event = value::of(fake::cup_placed{});
  for (std::uint64_t n = 1; n <= 20; ++n) source.records.push_back({n, 1, 0, n, {static_cast<std::int64_t>(n)}, {}, n - 1, {}});
  feed::feed_settings settings;
  settings.aliases = {"t=" + facade.system().name + "/2"};
  settings.join_delay_ms = settings.wait_ms_max = 0;
  telemetry::metrics metrics;
  feed::event_feed events(settings, {{&facade, {&source}}}, metrics, [] { return std::int64_t{0}; });
  events.set_listener_address("127.0.0.1:9092");
  kafka::broker broker{{}, events, auth, nullptr, [] { return timestamp{}; }, INT64_MAX};
  const auto client = std::make_shared<kafka::client>();
  const auto take = [&open](const kafka::reply& r) {
    const std::string_view frame(r.bytes.data.get(), r.bytes.size);
    fuzz::require(open-- > 0, "a request ends once");
    fuzz::require(frame.empty() ? r.closes : kafka::read_big_endian(frame.substr(0, 4)) + 4 == frame.size(), "an answer is whole");
  };
  run(events, [&] { join_member(events); });
  while (bytes.size() >= 2) {
    const auto frame = bytes.substr(2, kafka::read_big_endian(bytes.substr(0, 2)));
    bytes.remove_prefix(2 + frame.size());
    run(events, [&] {
      ++open;
      kafka::handle(std::make_shared<kafka::request>(broker, client, take), frame);
      source.commit();
    });
  }
  events.stop();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  std::size_t open = 0;
  send_all({reinterpret_cast<const char*>(data), size}, open);
  fuzz::require(open == 0, "each request ends");
  return 0;
}
