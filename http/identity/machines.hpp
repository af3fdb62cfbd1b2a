// Machine clients, which authenticate by API key or certificate instead of a token. A file lists them: docs/how-to/sign-in.md.
//
// An entry has the claims of a token, and the machine's credential:
//   {"machines": [{"sub": "till-3", "roles": ["barista"], "exp": 1830000000, "key": "sha256:…"},
//                 {"sub": "books", "roles": ["manager"], "certificate": "books.example"}]}
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "core/base/process/mutex.hpp"
#include "http/identity/principal.hpp"

namespace crema::identity {

struct machine {
  std::string name;
  std::vector<std::string> roles;
  std::vector<std::pair<std::string, std::string>> more;  ///< further claims, as in a token, that identify the rows that this client owns
  std::string certificate;                                ///< the certificate's common name (CN); if empty, the machine gets an API key
  std::int64_t until_s = 0;                               ///< the expiry, in seconds since 1970; 0 if the credential never expires
};

/// Adds the machine to the file, or replaces the machine of the same name. Creates the file if needed. Returns the new API key, or an empty
/// string if the machine uses a certificate. The file stores only the key's digest. Throws std::invalid_argument if the file is malformed,
/// and storage::storage_error if it cannot be written.
std::string add_machine(const std::filesystem::path& file, const machine& m);

bool is_api_key(std::string_view text) noexcept;

class machine_list {
 public:
  /// Reads the file. If it is invalid, throws std::invalid_argument with a message that names the setting and the entry.
  /// A machine may have only the given `roles`. If there are none, its roles are not checked.
  explicit machine_list(std::filesystem::path file, std::set<std::string> roles = {});

  /// Reads the file again. If it is invalid, throws std::invalid_argument and keeps the previous list. Thread-safe.
  void reload();
  /// Returns the principal of the machine that has this API key, or the reason why the key is rejected. Thread-safe.
  verification_result verify_api_key(std::string_view key, std::int64_t now_s) const;
  verification_result verify_client_certificate(const std::string& name, std::int64_t now_s) const;

 private:
  using machines = std::unordered_map<std::string, std::shared_ptr<const principal>>;  ///< keyed by credential_of()
  machines read() const;
  verification_result verify_credential(const std::string& credential, std::int64_t now_s, const char* unknown) const;

  const std::filesystem::path file_;
  const std::set<std::string> roles_;
  mutable mutex mutex_;
  machines known_ GUARDED_BY(mutex_);
};

}  // namespace crema::identity
