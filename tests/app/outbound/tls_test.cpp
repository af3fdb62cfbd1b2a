// POSTs to local HTTPS servers: which certificates are trusted, and the error messages for the others.
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <catch2/catch.hpp>

#include "app/outbound/client.hpp"
#include "tests/app/outbound/receiver.hpp"
#include "tests/support/certificates.hpp"
#include "tests/support/environment_variable.hpp"

namespace crema::tls_test {

namespace {

using std::chrono::milliseconds;

constexpr milliseconds patience{10000};
const std::deque<std::string> no_content{"HTTP/1.1 204 No Content\r\n\r\n"};

outbound::response post_to(const std::string& url, const std::string& ca_file, milliseconds timeout = patience) {
  outbound::request r;
  r.url = url;
  r.body = "{}";
  r.time_limit = r.connect_limit = timeout;
  r.trusted = outbound::read_trust("notify.webhookCaFile", ca_file);
  return outbound::send_and_wait(r);
}

}  // namespace

TEST_CASE("tls: given a server whose CA is in the file, then a POST by name or address succeeds, and a name is sent as SNI") {
  const authority ca("Crema's test CA");
  const scratch_file file(ca.certificate_pem());
  receiver server(no_content, server_tls(ca.issue("IP:127.0.0.1,DNS:localhost")));
  CHECK(post_to(server.url("/"), file.path()).status == 204);
  CHECK(post_to(server.url("/", "localhost"), file.path()).status == 204);
  CHECK(server.requests().size() == 2);
  CHECK(server.names_told() == std::vector<std::string>{"", "localhost"});
}

TEST_CASE("tls: given a certificate for another host, then nothing is posted") {
  const authority ca("Crema's test CA");
  const scratch_file file(ca.certificate_pem());
  receiver server(no_content, server_tls(ca.issue("DNS:coffee.example,IP:127.0.0.2")));
  for (const std::string host : {"localhost", "127.0.0.1"}) {
    // The words in between differ with libcurl's version.
    const auto failure_reason = post_to(server.url("/", host), file.path()).failure_reason;
    CHECK(failure_reason.starts_with("certificate verify failed: no alternative certificate subject name matches target "));
    CHECK(failure_reason.ends_with(" '" + host + "'"));
  }
  CHECK(server.requests().empty());
}

TEST_CASE("tls: given an unknown CA, a self-signed certificate or an expired certificate, then nothing is posted") {
  const authority ca("Crema's test CA"), other("Somebody's CA");
  const scratch_file file(ca.certificate_pem());
  const auto failure_reason = [&](const server_certificate& c) {
    receiver server(no_content, server_tls(c));
    const auto a = post_to(server.url("/"), file.path());
    CHECK(a.status == 0);
    CHECK(server.requests().empty());
    return a.failure_reason;
  };
  CHECK(failure_reason(other.issue("IP:127.0.0.1")) == "certificate verify failed: unable to get local issuer certificate");
  CHECK(failure_reason(other.self_signed()) == "certificate verify failed: self-signed certificate");
  CHECK(failure_reason(ca.issue("IP:127.0.0.1", -60)) == "certificate verify failed: certificate has expired");
}

TEST_CASE("tls: the CAs of the file are trusted beside the system's, not instead of them") {
  const authority of_system("The system's CA"), of_file("Crema's test CA");
  const scratch_file system(of_system.certificate_pem()), file(of_file.certificate_pem());
  const environment_variable store("SSL_CERT_FILE", system.path());
  receiver one(no_content, server_tls(of_system.issue("IP:127.0.0.1"))), two(no_content, server_tls(of_file.issue("IP:127.0.0.1")));
  CHECK(post_to(one.url("/"), "").status == 204);
  CHECK(post_to(one.url("/"), file.path()).status == 204);
  CHECK(post_to(two.url("/"), file.path()).status == 204);
  CHECK(post_to(two.url("/"), "").status == 0);
}

TEST_CASE("tls: given a handshake that hangs, then the time-out ends it") {
  boost::asio::io_context io;
  boost::asio::ip::tcp::acceptor nobody(io, {boost::asio::ip::address_v4::loopback(), 0});  // the kernel accepts, but nothing responds
  const auto url = "https://127.0.0.1:" + std::to_string(nobody.local_endpoint().port()) + "/";
  const auto began = std::chrono::steady_clock::now();
  CHECK(post_to(url, "", milliseconds(500)).failure_reason == "timed out while performing the TLS handshake");
  const auto took = std::chrono::steady_clock::now() - began;
  CHECK(took >= milliseconds(500));
  CHECK(took < patience);
}

TEST_CASE("tls: given a server that is silent after the handshake, then the time-out ends it") {
  const authority ca("Crema's test CA");
  const scratch_file file(ca.certificate_pem());
  // The time limit includes the handshake, which a busy machine may not finish in time.
  std::string failure_reason;
  for (milliseconds limit(500); limit <= 2 * patience && failure_reason != "timed out while waiting for the response"; limit *= 2) {
    receiver server({""}, server_tls(ca.issue("IP:127.0.0.1")));
    failure_reason = post_to(server.url("/"), file.path(), limit).failure_reason;
    REQUIRE(failure_reason.starts_with("timed out while "));
  }
  CHECK(failure_reason == "timed out while waiting for the response");
}

TEST_CASE("tls: given a server without TLS, then the handshake fails") {
  receiver plain(no_content);
  const auto url = "https" + plain.url("/").substr(4);
  CHECK_THAT(post_to(url, "").failure_reason, Catch::Matchers::StartsWith("TLS handshake failed: "));
  CHECK(plain.requests().empty());
}

TEST_CASE("tls: versions before TLS 1.2 are rejected") {
  const authority ca("Crema's test CA");
  const scratch_file file(ca.certificate_pem());
  const auto old_only = server_tls(ca.issue("IP:127.0.0.1"));
  SSL_CTX_set_security_level(old_only->native_handle(), 0);
  SSL_CTX_set_min_proto_version(old_only->native_handle(), TLS1_VERSION);
  SSL_CTX_set_max_proto_version(old_only->native_handle(), TLS1_1_VERSION);
  receiver server(no_content, old_only);
  CHECK_THAT(post_to(server.url("/"), file.path()).failure_reason, Catch::Matchers::StartsWith("TLS handshake failed: "));
  CHECK(server.requests().empty());
}

TEST_CASE("tls: no server is trusted without a CA, and no redirect leads from https:// to http://") {
  const authority ca("Crema's test CA");
  const scratch_file file(ca.certificate_pem());
  receiver plain(no_content);
  receiver server({"HTTP/1.1 307 x\r\nLocation: " + plain.url("/") + "\r\nContent-Length: 0\r\n\r\n"},
                  server_tls(ca.issue("IP:127.0.0.1")));
  CHECK(post_to(server.url("/"), file.path()).status == 307);
  CHECK(plain.requests().empty());
  outbound::request r;
  r.url = server.url("/");
  CHECK_THAT(outbound::send_and_wait(r).failure_reason, Catch::Matchers::StartsWith("certificate verify failed: "));
}

TEST_CASE("redirects: data intended for one server are not sent to another") {
  receiver other(no_content);
  receiver first({"HTTP/1.1 307 x\r\nLocation: " + other.url("/there") + "\r\nContent-Length: 0\r\n\r\n"});
  outbound::request r;
  r.url = first.url("/");
  r.headers = {"X-Id: 1"};
  r.secret_headers = {"Authorization: Bearer secret"};
  CHECK(outbound::send_and_wait(r).status == 204);
  CHECK(first.requests().at(0).count("Authorization") == 1);
  CHECK(other.requests().at(0).count("Authorization") == 0);
  CHECK(other.requests().at(0).count("X-Id") == 1);
}

}  // namespace crema::tls_test
