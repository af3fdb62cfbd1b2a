#include "cluster/transport/development_certificates.hpp"

#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include <boost/asio/ip/address.hpp>
#include <fstream>
#include <iterator>
#include <memory>
#include <stdexcept>

#include "core/base/process/c_deleter.hpp"
#include "storage/kv/directory/durable_file.hpp"

namespace crema::cluster {

namespace {

namespace fs = std::filesystem;

constexpr long day_s = 86400, valid_s = 3650 * day_s;

using process::c_deleter;
using key_ptr = std::unique_ptr<EVP_PKEY, c_deleter<EVP_PKEY_free>>;
using certificate_ptr = std::unique_ptr<X509, c_deleter<X509_free>>;
using bio_ptr = std::unique_ptr<BIO, c_deleter<BIO_free>>;

struct identity {
  key_ptr key;
  certificate_ptr certificate;
};

void require(bool done, const std::string& what) {
  if (!done) throw std::runtime_error("OpenSSL cannot " + what + ".");
}

std::string text_of(const bio_ptr& bio) {
  char* bytes = nullptr;
  const auto size = BIO_get_mem_data(bio.get(), &bytes);
  return {bytes, static_cast<std::size_t>(size)};
}

void add_extension(X509* to, int what, const char* value, X509* issuer = nullptr) {
  X509V3_CTX about{};
  X509V3_set_ctx(&about, issuer, to, nullptr, nullptr, 0);
  const std::unique_ptr<X509_EXTENSION, c_deleter<X509_EXTENSION_free>> e(X509V3_EXT_conf_nid(nullptr, &about, what, value));
  require(e && X509_add_ext(to, e.get(), -1) == 1, "extend a certificate");
}

// The subject alternative names, which browsers check.
std::string alternative_names_of(const std::string& name) {
  if (name == "localhost") return "DNS:localhost,IP:127.0.0.1,IP:::1";
  boost::system::error_code not_an_address;
  boost::asio::ip::make_address(name, not_an_address);
  return (not_an_address ? "DNS:" : "IP:") + name;
}

// Creates a key and a certificate that `issuer` signs. If `issuer` is null, creates a self-signed certificate authority.
identity make(const std::string& name, const identity* issuer) {
  identity made{key_ptr(EVP_EC_gen("P-256")), certificate_ptr(X509_new())};
  require(made.key && made.certificate, "make a key");
  auto* const c = made.certificate.get();
  X509_set_version(c, X509_VERSION_3);
  std::uint64_t serial = 0;
  require(RAND_bytes(reinterpret_cast<unsigned char*>(&serial), sizeof serial) == 1, "make a random number");
  ASN1_INTEGER_set_uint64(X509_get_serialNumber(c), serial >> 1U);
  X509_gmtime_adj(X509_getm_notBefore(c), -day_s);  // valid since yesterday, in case the clocks of the machines differ
  X509_gmtime_adj(X509_getm_notAfter(c), valid_s);
  X509_set_pubkey(c, made.key.get());
  auto* const subject = X509_get_subject_name(c);
  X509_NAME_add_entry_by_txt(subject, "CN", MBSTRING_UTF8, reinterpret_cast<const unsigned char*>(name.c_str()), -1, -1, 0);
  X509_set_issuer_name(c, issuer != nullptr ? X509_get_subject_name(issuer->certificate.get()) : subject);
  add_extension(c, NID_basic_constraints, issuer != nullptr ? "critical,CA:FALSE" : "critical,CA:TRUE");
  // RFC 5280 requires the key identifiers, and the key usage of a certificate authority. Python 3.13 and later reject a certificate without
  // them.
  add_extension(c, NID_subject_key_identifier, "hash");
  if (issuer != nullptr) {
    add_extension(c, NID_authority_key_identifier, "keyid,issuer", issuer->certificate.get());
    add_extension(c, NID_subject_alt_name, alternative_names_of(name).c_str());
  } else {
    add_extension(c, NID_key_usage, "critical,digitalSignature,keyCertSign,cRLSign");
  }
  require(X509_sign(c, (issuer != nullptr ? *issuer : made).key.get(), EVP_sha256()) != 0, "sign a certificate");
  return made;
}

fs::path certificate_file(const fs::path& directory, const std::string& name) { return directory / (name + ".pem"); }
fs::path key_file(const fs::path& directory, const std::string& name) { return directory / (name + "-key.pem"); }

void write(const fs::path& directory, const std::string& name, const identity& of) {
  const bio_ptr key(BIO_new(BIO_s_mem())), certificate(BIO_new(BIO_s_mem()));
  require(PEM_write_bio_PrivateKey(key.get(), of.key.get(), nullptr, nullptr, 0, nullptr, nullptr) == 1 &&
              PEM_write_bio_X509(certificate.get(), of.certificate.get()) == 1,
          "write a certificate");
  storage::replace_file(key_file(directory, name), text_of(key));
  storage::replace_file(certificate_file(directory, name), text_of(certificate));
}

bio_ptr open(const fs::path& file) {
  std::ifstream in(file, std::ios::binary);
  const std::string text{std::istreambuf_iterator<char>(in), {}};
  bio_ptr bio(BIO_new(BIO_s_mem()));
  BIO_write(bio.get(), text.data(), static_cast<int>(text.size()));
  return bio;
}

identity read(const fs::path& directory, const std::string& name) {
  identity found{key_ptr(PEM_read_bio_PrivateKey(open(key_file(directory, name)).get(), nullptr, nullptr, nullptr)),
                 certificate_ptr(PEM_read_bio_X509(open(certificate_file(directory, name)).get(), nullptr, nullptr, nullptr))};
  if (!found.key || !found.certificate)
    throw std::runtime_error(certificate_file(directory, name).string() +
                             " and its key cannot be read; remove both to create a new authority.");
  return found;
}

}  // namespace

void make_development_certificates(const fs::path& directory, const std::vector<std::string>& names) {
  const std::string authority = "authority";
  storage::make_private_directories(directory);
  if (!fs::exists(certificate_file(directory, authority))) write(directory, authority, make("Crema, for trying out", nullptr));
  const auto issuer = read(directory, authority);
  for (const auto& name : names) {
    if (name == authority) throw std::runtime_error("The name 'authority' is reserved for the CA certificate.");
    write(directory, name, make(name, &issuer));
  }
}

}  // namespace crema::cluster
