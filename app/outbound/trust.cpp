#include "app/outbound/trust.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509_vfy.h>

#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <stdexcept>
#include <utility>

namespace crema::outbound {

namespace {

std::string next_mark() {
  static std::atomic<std::uint64_t> made{0};
  return "/nonexistent/crema-trust-" + std::to_string(++made);
}

std::string system_file_text() {
  const char* variable = X509_get_default_cert_file_env();
  const char* named = std::getenv(variable);
  return named != nullptr ? std::string(variable) + " names " + named
                          : std::string("The system's CAs are in ") + X509_get_default_cert_file();
}

}  // namespace

trust::trust(const std::string& setting, const std::string& ca_file) : store_(X509_STORE_new(), X509_STORE_free), mark_(next_mark()) {
  X509_STORE_set_default_paths(store_.get());  // a machine without any has nobody to trust but those of the file
  has_system_file_ = sk_X509_OBJECT_num(X509_STORE_get0_objects(store_.get())) > 0;  // its directory is read when it is needed
  ERR_clear_error();
  if (ca_file.empty() || X509_STORE_load_locations(store_.get(), ca_file.c_str(), nullptr) == 1) return;
  const auto error = ERR_peek_error();
  const char* reason = ERR_SYSTEM_ERROR(error) ? std::strerror(ERR_GET_REASON(error)) : ERR_reason_error_string(error);
  ERR_clear_error();
  throw std::invalid_argument(setting + " names " + ca_file +
                              ", which does not hold CA certificates in PEM: " + (reason != nullptr ? reason : "it holds none"));
}

void trust::give_to(void* ssl_context) const { SSL_CTX_set1_cert_store(static_cast<SSL_CTX*>(ssl_context), store_.get()); }

std::string trust::verdict_text(long verdict) {
  return verdict == X509_V_OK || verdict == X509_V_ERR_UNSPECIFIED ? std::string() : X509_verify_cert_error_string(verdict);
}

reloadable_trust::reloadable_trust(std::string setting, std::string ca_file)
    : setting_(std::move(setting)), ca_file_(std::move(ca_file)), present_(std::make_shared<trust>(setting_, ca_file_)) {}

std::shared_ptr<const trust> reloadable_trust::present() const {
  const std::lock_guard lock(mutex_);
  return present_;
}

void reloadable_trust::reload() {
  auto next = std::make_shared<const trust>(setting_, ca_file_);
  const std::lock_guard lock(mutex_);
  if (present_->has_system_file() && !next->has_system_file())
    throw std::invalid_argument(system_file_text() + ", which does not hold CA certificates in PEM any more");
  present_ = std::move(next);
}

}  // namespace crema::outbound
