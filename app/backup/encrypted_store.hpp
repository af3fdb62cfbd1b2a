// Wraps another object store, and encrypts its objects with AES-256-GCM, using OpenSSL. The format is FROZEN: internals/formats/backup.md.
#pragma once

#include <memory>

#include "storage/backup/object_store.hpp"

namespace crema::offsite {

class encrypted_store final : public storage::object_store {
 public:
  /// `key_file` contains one key on each line. The first key encrypts, and all keys are tried for decryption. If `key_file` is empty,
  /// nothing is encrypted. Throws std::invalid_argument, with the name of the setting, if the file is invalid.
  encrypted_store(std::unique_ptr<storage::object_store> below, const std::string& key_file);

  /// Encrypts and stores an object. An empty object is stored unencrypted, so it stays empty.
  void put(const std::string& key, std::string bytes) override;
  /// Fetches and decrypts an object. An object that is not encrypted is returned unchanged.
  std::string get(const std::string& key) override;
  std::vector<std::string> list(const std::string& folder, const std::string& after) override { return below_->list(folder, after); }
  void remove(const std::string& key) override { below_->remove(key); }
  std::optional<std::uint64_t> remove_old_versions(const std::string& folder, std::uint64_t before_ms) override {
    return below_->remove_old_versions(folder, before_ms);
  }

 private:
  const std::unique_ptr<storage::object_store> below_;
  std::vector<std::vector<unsigned char>> secrets_;
};

}  // namespace crema::offsite
