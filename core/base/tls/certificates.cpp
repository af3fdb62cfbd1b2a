#include "core/base/tls/certificates.hpp"

#include <openssl/err.h>
#include <openssl/ocsp.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <fstream>
#include <iterator>
#include <memory>
#include <stdexcept>

#include "core/base/process/c_deleter.hpp"
#include "core/base/tls/certificate_expiries.hpp"

namespace crema::tls {

namespace ssl = boost::asio::ssl;

namespace {

void check(const boost::system::error_code& e, const named_file& f, const std::string& wanted) {
  if (f.path.empty())
    throw std::invalid_argument(f.setting + " is not set. It must name a file with " + wanted + ", in PEM. " + f.otherwise);
  if (e) throw std::invalid_argument(f.setting + " names " + f.path.string() + ", which is not " + wanted + ", in PEM: " + e.message());
}

int answer_with_staple(SSL* connection, void* staple) {
  const auto& bytes = *static_cast<const std::string*>(staple);
  auto* const copy = OPENSSL_memdup(bytes.data(), bytes.size());  // OpenSSL frees it
  if (copy == nullptr) return SSL_TLSEXT_ERR_NOACK;
  SSL_set_tlsext_status_ocsp_resp(connection, copy, static_cast<long>(bytes.size()));
  return SSL_TLSEXT_ERR_OK;
}

std::optional<std::int64_t> first_expiry_ms(const std::filesystem::path& file) {
  const std::unique_ptr<BIO, process::c_deleter<BIO_free>> in(BIO_new_file(file.c_str(), "re"));
  std::optional<std::int64_t> first;
  while (in) {
    const std::unique_ptr<X509, process::c_deleter<X509_free>> one(PEM_read_bio_X509_AUX(in.get(), nullptr, nullptr, nullptr));
    std::tm end{};
    if (!one || ASN1_TIME_to_tm(X509_get0_notAfter(one.get()), &end) != 1) break;
    const auto end_ms = std::int64_t{timegm(&end)} * 1000;
    first = std::min(first.value_or(end_ms), end_ms);
  }
  ERR_clear_error();  // OpenSSL reports the end of the file as an error
  return first;
}

}  // namespace

void record_expiries(certificate_expiries* in, std::initializer_list<named_file> files) {
  if (in == nullptr) return;
  for (const auto& file : files) in->set(file.setting, first_expiry_ms(file.path));
}

void load_certificate(ssl::context& context, const named_file& certificate, const named_file& key) {
  boost::system::error_code e;
  context.use_certificate_chain_file(certificate.path.string(), e);
  check(e, certificate, "this node's certificate");
  context.use_private_key_file(key.path.string(), ssl::context::pem, e);
  check(e, key, "the key of this node's certificate");
}

void require_certificates_of(ssl::context& context, const named_file& authority) {
  context.set_verify_mode(ssl::verify_peer | ssl::verify_fail_if_no_peer_cert);
  boost::system::error_code e;
  context.load_verify_file(authority.path.string(), e);
  check(e, authority, "the certificate of the trusted authority");
}

std::string name_of_peer(const SSL* connection) {
  const auto* const shown = SSL_get0_peer_certificate(connection);
  if (shown == nullptr) return {};
  std::array<char, 256> name{};
  const int size = X509_NAME_get_text_by_NID(X509_get_subject_name(shown), NID_commonName, name.data(), name.size());
  return size > 0 ? std::string(name.data(), static_cast<std::size_t>(size)) : std::string();
}

std::string read_staple(const named_file& file) {
  std::ifstream in(file.path, std::ios::binary);
  std::string bytes{std::istreambuf_iterator<char>(in), {}};
  const auto* at = reinterpret_cast<const unsigned char*>(bytes.data());
  const std::unique_ptr<OCSP_RESPONSE, process::c_deleter<OCSP_RESPONSE_free>> read(
      d2i_OCSP_RESPONSE(nullptr, &at, static_cast<long>(bytes.size())));
  if (!read || OCSP_response_status(read.get()) != OCSP_RESPONSE_STATUS_SUCCESSFUL)
    throw std::invalid_argument(file.setting + " names " + file.path.string() +
                                ", which is not a successful OCSP response in DER. Create one with: openssl ocsp -respout FILE");
  return bytes;
}

void send_staple(ssl::context& context, const std::string& staple) {
  SSL_CTX_set_tlsext_status_cb(context.native_handle(), answer_with_staple);
  SSL_CTX_set_tlsext_status_arg(context.native_handle(), const_cast<std::string*>(&staple));
}

}  // namespace crema::tls
