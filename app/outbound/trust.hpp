// Whom an https:// server may have its certificate from: the system's CAs, from OpenSSL's usual places (SSL_CERT_FILE and SSL_CERT_DIR
// name others), and those of a file.
//
// A trust is read when it is made, and not changed afterwards: any thread may connect with it. A reloadable_trust takes another one in its
// place; a request that has the former keeps it.
#pragma once

#include <memory>
#include <mutex>
#include <string>

struct x509_store_st;

namespace crema::outbound {

class trust {
 public:
  /// `ca_file` holds one or more certificates in PEM; empty: the system's only. Throws std::invalid_argument with one sentence, which
  /// begins with `setting`, where it cannot be read or holds none.
  trust(const std::string& setting, const std::string& ca_file);

  /// `ssl_context` is libcurl's, of one connection.
  void give_to(void* ssl_context) const;
  /// Another text for each trust of this process, in the form of a path at which nothing is.
  const std::string& mark() const noexcept { return mark_; }
  /// Whether there was a file of the system's CAs.
  bool has_system_file() const noexcept { return has_system_file_; }
  /// What OpenSSL's verdict on a certificate means: "self-signed certificate"; empty where it says nothing.
  static std::string verdict_text(long verdict);

 private:
  const std::unique_ptr<x509_store_st, void (*)(x509_store_st*)> store_;
  const std::string mark_;
  bool has_system_file_ = false;
};

/// The trust of a setting, whose files may change while the process runs. Any thread.
class reloadable_trust {
 public:
  /// As of trust.
  reloadable_trust(std::string setting, std::string ca_file);

  std::shared_ptr<const trust> present() const;
  /// Reads the files again. Throws as trust does, also where the file of the system's CAs was there and is no more; the present trust
  /// then stays.
  void reload();

  bool is_of(const std::string& setting, const std::string& ca_file) const { return setting_ == setting && ca_file_ == ca_file; }

 private:
  const std::string setting_, ca_file_;
  mutable std::mutex mutex_;
  std::shared_ptr<const trust> present_;
};

}  // namespace crema::outbound
