// Machine clients, which authenticate by API key or certificate instead of a token. A file lists them: docs/access.md.
//
// An entry has the claims of a token, and the machine's credential:
//   {"machines": [{"sub": "till-3", "roles": ["barista"], "exp": 1830000000, "key": "sha256:…"},
//                 {"sub": "books", "roles": ["manager"], "certificate": "books.example"}]}
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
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
  std::vector<std::pair<std::string, std::string>> more;  ///< claims of ownership, as in a token
  std::string certificate;                                ///< the certificate's name (CN); empty: it gets a key
  std::int64_t until_s = 0;                               ///< since 1970; 0: for ever
};

/// Adds the machine to the file, or replaces one of the same name. Creates the file if needed. Returns the API key, of which only the
/// digest is stored; empty if the machine uses a certificate. Throws std::invalid_argument for a malformed file, storage::storage_error.
std::string add_machine(const std::filesystem::path& file, const machine& m);

bool is_api_key(std::string_view text) noexcept;

class machine_list {
 public:
  /// Throws std::invalid_argument, which names the setting and the entry.
  explicit machine_list(std::filesystem::path file);

  /// Reads the file again. Throws as the constructor does; then the old list stays. Any thread.
  void reload();
  /// Any thread.
  verdict verify_api_key(std::string_view key, std::int64_t now_s) const;
  verdict verify_client_certificate(const std::string& name, std::int64_t now_s) const;

 private:
  using machines = std::unordered_map<std::string, std::shared_ptr<const principal>>;  ///< by credential, as in the file
  machines read() const;
  verdict verify_credential(const std::string& known_by, std::int64_t now_s, const char* unknown) const;

  const std::filesystem::path file_;
  mutable mutex mutex_;
  machines known_ GUARDED_BY(mutex_);
};

}  // namespace crema::identity
