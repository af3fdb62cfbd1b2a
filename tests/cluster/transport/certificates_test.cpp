// Authentication of peers by certificate.
#include <boost/asio/connect.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <fstream>

#include "core/base/tls/certificate_expiries.hpp"
#include "tests/cluster/transport/connected_node.hpp"
#include "tests/support/certificates.hpp"

namespace crema::cluster::certificates_test {

namespace {

// A node's three files.
class certificate_files {
 public:
  certificate_files(const authority& trusted, const server_certificate& own) { replace(trusted, own); }

  void replace(const authority& trusted, const server_certificate& own) {
    std::ofstream(directory_.path / "authority.pem") << trusted.certificate_pem();
    std::ofstream(directory_.path / "own.pem") << own.certificate_pem;
    std::ofstream(directory_.path / "key.pem") << own.key_pem;
  }
  transport_settings settings() const {
    auto s = in_plain_text();
    s.tls = true;
    s.authority_file = directory_.path / "authority.pem";
    s.certificate_file = directory_.path / "own.pem";
    s.key_file = directory_.path / "key.pem";
    return s;
  }

 private:
  scratch_directory directory_;
};

}  // namespace

TEST_CASE("transport: given certificates of the cluster's authority, then messages and files go over TLS") {
  const authority ours("ours");
  const certificate_files f1(ours, ours.issue("DNS:n1")), f2(ours, ours.issue("DNS:n2"));
  connected_node n1("n1", f1.settings()), n2("n2", f2.settings());
  n1.dial("n2", n2.on.address());
  REQUIRE(n1.up("n2"));
  const std::string large(1U << 20U, 'x');
  REQUIRE(n1.on.send("n2", 1, large));
  CHECK((n2.messages(1) == std::vector<arrived_message>{{"n1", 1, large}}));
  const scratch_file file(large);
  CHECK(n1.send_file("n2", file.path(), "state").empty());
  CHECK(std::filesystem::file_size(n2.file().value()) == large.size());
}

TEST_CASE("transport: a node is rejected if its certificate is from another CA, self-signed or expired") {
  const authority ours("ours"), theirs("theirs");
  const certificate_files f2(ours, ours.issue("DNS:n2"));
  connected_node n2("n2", f2.settings());
  // Each peer trusts n2, so the rejection comes from n2.
  const std::pair<server_certificate, std::string> cases[] = {{theirs.issue("DNS:n1"), "unable to get local issuer certificate"},
                                                              {theirs.self_signed(), "self-signed certificate"},
                                                              {ours.issue("DNS:n1", -3600), "certificate has expired"}};
  for (const auto& [shown, why] : cases) {
    const certificate_files f1(ours, shown);
    connected_node n1("n1", f1.settings());
    n1.dial("n2", n2.on.address());
    CHECK(n2.rejects(why));
    CHECK(eventually([&] { return !n1.to("n2").last_error.empty(); }));
    CHECK_FALSE(n1.on.send("n2", 0, "let me in"));
  }
}

TEST_CASE("transport: given the certificate of another node, then neither side takes its owner for that node") {
  const authority ours("ours");
  const certificate_files f1(ours, ours.issue("DNS:n1")), f2(ours, ours.issue("DNS:n2"));
  connected_node n2("n2", f2.settings()), false_n3("n3", f1.settings());
  false_n3.dial("n2", n2.on.address());
  CHECK(n2.rejects("the certificate is not that of node n3"));
  n2.dial("n3", false_n3.on.address());
  CHECK(n2.fails("n3", "its certificate is not that of node n3"));
}

TEST_CASE("transport: given a node that trusts another authority, then it does not talk to this one") {
  const authority ours("ours"), theirs("theirs");
  const certificate_files f1(theirs, ours.issue("DNS:n1")), f2(ours, ours.issue("DNS:n2"));
  connected_node n1("n1", f1.settings()), n2("n2", f2.settings());
  n1.dial("n2", n2.on.address());
  CHECK(n1.fails("n2", "certificate verify failed"));
  CHECK_FALSE(n1.to("n2").up);
}

TEST_CASE("transport: a peer without a certificate or without TLS is rejected") {
  const authority ours("ours");
  const certificate_files f2(ours, ours.issue("DNS:n2"));
  connected_node n2("n2", f2.settings());
  namespace net = boost::asio;
  net::io_context io;
  net::ssl::context no_certificate(net::ssl::context::tls_client);
  net::ssl::stream<net::ip::tcp::socket> stream(io, no_certificate);
  const auto address = n2.on.address();
  stream.next_layer().connect(
      {net::ip::address_v4::loopback(), static_cast<std::uint16_t>(std::stoi(address.substr(address.rfind(':') + 1)))});
  boost::system::error_code ignored;
  stream.handshake(net::ssl::stream_base::client, ignored);
  CHECK(n2.rejects("peer did not return a certificate"));

  connected_node plain("n1");
  plain.dial("n2", address);
  CHECK(n2.rejects("wrong version number"));
  CHECK_FALSE(plain.to("n2").up);
}

TEST_CASE("transport: reloaded certificates take effect without a restart, and invalid ones change nothing") {
  const authority first("first"), second("second");
  certificate_files f2(first, first.issue("DNS:n2"));
  const certificate_files old(first, first.issue("DNS:n1")), fresh(second, second.issue("DNS:n3"));
  connected_node n1("n1", old.settings()), n2("n2", f2.settings()), n3("n3", fresh.settings());
  n3.dial("n2", n2.on.address());
  REQUIRE(n3.fails("n2", "certificate"));

  f2.replace(second, first.issue("DNS:n2"));
  std::ofstream(f2.settings().key_file) << "no key";
  CHECK_THROWS_WITH(n2.on.reload_certificates(), Catch::Contains("cluster.keyFile names ") && Catch::Contains("which is not the key"));
  n1.dial("n2", n2.on.address());
  CHECK(n1.up("n2"));

  f2.replace(second, second.issue("DNS:n2"));
  n2.on.reload_certificates();
  CHECK(n3.up("n2"));
  CHECK(n1.to("n2").up);  // it was admitted earlier
}

TEST_CASE("transport: given no certificate, then the node does not listen, and says what to do") {
  auto s = in_plain_text();
  s.tls = true;
  CHECK_THROWS_WITH(connected_node("n1", s), Catch::Contains("cluster.authorityFile is not set") && Catch::Contains("cluster.tls=false"));
}

TEST_CASE("certificates: the warning begins three weeks before the expiry") {
  const telemetry::metrics metrics;
  tls::certificate_expiries expiries(metrics);
  constexpr std::int64_t end_ms = 21 * 24h / 1ms;
  expiries.set("cluster.certificateFile", end_ms);
  CHECK(expiries.warnings(-1).empty());
  CHECK_THAT(expiries.warnings(0).at(0), Catch::Contains("cluster.certificateFile expires within 21 days"));
  CHECK_THAT(expiries.warnings(end_ms).at(0), Catch::Contains("has expired"));
}

}  // namespace crema::cluster::certificates_test
