#include "http/connection/transport.hpp"

#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <string>
#include <string_view>

#include "core/base/tls/certificates.hpp"

namespace crema::http {

namespace {

// ALPN: the server supports only HTTP/1.1. A client that offers only other protocols is rejected. A client that does not use ALPN is
// served.
int choose_protocol(SSL* /*connection*/, const unsigned char** chosen, unsigned char* chosen_size, const unsigned char* offered,
                    unsigned offered_size, void* /*nothing*/) {
  static constexpr unsigned char ours[] = "\x08http/1.1";
  auto* found = const_cast<unsigned char*>(*chosen);
  if (SSL_select_next_proto(&found, chosen_size, ours, sizeof ours - 1, offered, offered_size) != OPENSSL_NPN_NEGOTIATED)
    return SSL_TLSEXT_ERR_ALERT_FATAL;
  *chosen = found;
  return SSL_TLSEXT_ERR_OK;
}

struct facade {
  boost::asio::ssl::context context{boost::asio::ssl::context::tls_server};
  std::string staple;  // the OCSP response, which must live as long as the context that sends it
};

}  // namespace

std::shared_ptr<boost::asio::ssl::context> make_tls(const server_settings& s) {
  if (s.certificate_file.empty() && s.key_file.empty()) return nullptr;
  const auto whole = std::make_shared<facade>();
  auto* const made = &whole->context;
  const tls::named_file certificate{"http.certificateFile", s.certificate_file},
      authority{"http.clientAuthorityFile", s.client_authority_file};
  tls::load_certificate(*made, certificate, {"http.keyFile", s.key_file});
  if (!s.client_authority_file.empty()) tls::require_certificates_of(*made, authority);
  auto* const c = made->native_handle();
  SSL_CTX_set_min_proto_version(c, TLS1_2_VERSION);
  // Applies to TLS 1.2. All ciphers of TLS 1.3 are acceptable.
  SSL_CTX_set_cipher_list(c, "ECDHE+AESGCM:ECDHE+CHACHA20");
  SSL_CTX_set_options(c, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION);
  SSL_CTX_set_mode(c, SSL_MODE_RELEASE_BUFFERS);  // saves memory on idle connections
  constexpr std::string_view name = "crema";
  SSL_CTX_set_session_id_context(c, reinterpret_cast<const unsigned char*>(name.data()), name.size());
  SSL_CTX_set_alpn_select_cb(c, choose_protocol, nullptr);
  if (!s.ocsp_file.empty()) {
    whole->staple = tls::read_staple({"http.ocspFile", s.ocsp_file});
    tls::send_staple(*made, whole->staple);
  }
  tls::record_expiries(s.expiries.get(), {certificate, authority});
  return {whole, made};
}

void transport::limit_unsent_bytes() {
  constexpr int bytes = 16384;
  ::setsockopt(socket_.native_handle(), IPPROTO_TCP, TCP_NOTSENT_LOWAT, &bytes, sizeof bytes);
}

bool transport::remote_end::has_disconnected() const {
  const lock_guard lock(mutex_);
  pollfd asked{descriptor_, POLLRDHUP, 0};
  return descriptor_ < 0 || ::poll(&asked, 1, 0) > 0;
}

void transport::remote_end::forget() {
  const lock_guard lock(mutex_);
  descriptor_ = -1;
}

}  // namespace crema::http
