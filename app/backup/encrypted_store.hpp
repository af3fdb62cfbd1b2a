// Encrypts objects with AES-256-GCM, by OpenSSL. FROZEN: docs/formats/backup.md.
#pragma once

#include <memory>

#include "storage/backup/object_store.hpp"

namespace crema::offsite {

class encrypted_store final : public storage::object_store {
 public:
  /// `key_file` has a key on each line. The first one encrypts, and all decrypt. Empty: nothing is encrypted. Throws std::invalid_argument,
  /// which names the setting.
  encrypted_store(std::unique_ptr<storage::object_store> below, const std::string& key_file);

  /// An empty object stays empty.
  void put(const std::string& key, std::string bytes) override;
  /// An object that is not encrypted is returned as it is.
  std::string get(const std::string& key) override;
  std::vector<std::string> list(const std::string& folder, const std::string& after) override { return below_->list(folder, after); }
  void remove(const std::string& key) override { below_->remove(key); }

 private:
  const std::unique_ptr<storage::object_store> below_;
  std::vector<std::vector<unsigned char>> secrets_;
};

}  // namespace crema::offsite
