#include "app/outbound/transfer_set.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read_until.hpp>
#include <boost/asio/write.hpp>
#include <catch2/catch.hpp>
#include <map>
#include <string>
#include <vector>

namespace crema::transfer_set_test {

namespace {

using boost::asio::ip::tcp;
using outbound::transfer_set;
using namespace std::chrono_literals;

// Transfers and their server, both driven by the test's thread.
struct transfers_and_server {
  explicit transfers_and_server(std::chrono::milliseconds idle_max) : transfers(idle_max) { acceptor.non_blocking(true); }

  void advance_until(const auto& condition) {
    for (const auto deadline = std::chrono::steady_clock::now() + 20s; !condition();) {
      REQUIRE(std::chrono::steady_clock::now() < deadline);
      for (const auto& [easy, result] : transfers.advance(1ms)) {
        long status = 0;
        curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &status);
        ++ended[{result, status}];
        curl_easy_cleanup(easy);
      }
      for (boost::system::error_code none_left; !none_left;)
        if (auto s = acceptor.accept(none_left); !none_left) connections.push_back(std::move(s));
    }
  }

  // Returns once all of their requests have arrived.
  void begin(std::size_t count, long time_limit_ms = 0) {
    const auto url = "http://127.0.0.1:" + std::to_string(acceptor.local_endpoint().port());
    for (std::size_t i = 0; i < count; ++i) {
      auto* const easy = curl_easy_init();
      curl_easy_setopt(easy, CURLOPT_URL, url.c_str());
      curl_easy_setopt(easy, CURLOPT_PROXY, "");
      curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, time_limit_ms);
      transfers.add(easy);
    }
    if (time_limit_ms > 0) return;
    advance_until([&] { return std::ranges::count_if(connections, [](auto& s) { return s.available() > 0; }) == std::ptrdiff_t(count); });
  }

  void answer_all() {
    std::size_t answered = ended[{CURLE_OK, 204}];
    for (auto& s : connections) {
      if (s.available() == 0) continue;
      std::string request;
      boost::asio::read_until(s, boost::asio::dynamic_buffer(request), "\r\n\r\n");
      boost::asio::write(s, boost::asio::buffer(std::string_view("HTTP/1.1 204 No Content\r\n\r\n")));
      ++answered;
    }
    advance_until([&] { return ended[{CURLE_OK, 204}] == answered; });
  }

  const CURLcode prepared = curl_global_init(CURL_GLOBAL_DEFAULT);
  boost::asio::io_context io;
  tcp::acceptor acceptor{io, {boost::asio::ip::address_v4::loopback(), 0}};
  std::vector<tcp::socket> connections;
  transfer_set transfers;
  std::map<std::pair<CURLcode, long>, std::size_t> ended;
};

constexpr std::size_t beyond_two_pools = 2 * transfer_set::pool_size + 1;

}  // namespace

TEST_CASE("transfer set: given more transfers than a pool holds, then all run concurrently, and later ones reuse their connections") {
  transfers_and_server t(1h);
  for (const auto count : {beyond_two_pools, std::size_t{1}, beyond_two_pools}) {
    t.begin(count);
    t.answer_all();
    CHECK(t.connections.size() == beyond_two_pools);
  }
}

TEST_CASE("transfer set: given a silent server, then the transfers of every pool end at their time limit") {
  transfers_and_server t(1h);
  t.begin(beyond_two_pools, 50);
  t.advance_until([&] { return t.ended[{CURLE_OPERATION_TIMEDOUT, 0}] == beyond_two_pools; });
}

TEST_CASE("transfer set: given pools without transfers, then they close their connections") {
  transfers_and_server t(20ms);
  t.begin(beyond_two_pools);
  t.answer_all();
  for (auto& s : t.connections) {
    s.non_blocking(true);
    t.advance_until([&] {
      char byte = 0;
      boost::system::error_code e;
      s.read_some(boost::asio::buffer(&byte, 1), e);
      return e == boost::asio::error::eof;
    });
  }
}

}  // namespace crema::transfer_set_test
