#include "storage/backup/directory_store.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>

#include "core/base/process/process.hpp"
#include "storage/kv/directory/durable_file.hpp"
#include "storage/store.hpp"

namespace crema::storage {

void directory_store::require_root() const {
  if (!std::filesystem::is_directory(root_))
    throw store_rejection("The directory " + root_.string() + " does not exist; create or mount it.");
}

void directory_store::put(const std::string& key, std::string bytes) {
  require_root();
  if (std::filesystem::space(root_).available < reserve_bytes_ + bytes.size())
    throw store_rejection("The disk of " + root_.string() + " would have less than " + std::to_string(reserve_bytes_ >> 20U) +
                          " MiB left; free disk space.");
  make_private_directories((root_ / key).parent_path());
  // Several nodes may write a lease or an end marker at the same time.
  replace_file(root_ / key, bytes, "." + std::to_string(process::random_number()) + ".new");
}

std::string directory_store::get(const std::string& key) {
  const auto path = root_ / key;
  const file_descriptor file(open_private(path, O_RDONLY));
  if (file.get() < 0 && (errno == ENOENT || errno == EACCES))
    throw store_rejection(path.string() + (errno == ENOENT ? " does not exist." : " cannot be read; check its permissions."));
  std::string bytes;
  if (file.get() < 0 || !read_at(file.get(), 0, std::filesystem::file_size(path), bytes)) throw_file_error("read", path, errno);
  return bytes;
}

std::vector<std::string> directory_store::list(const std::string& folder, const std::string& after) {
  require_root();
  std::vector<std::string> keys;
  const auto top = root_ / folder;
  if (!std::filesystem::exists(top)) return keys;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(top, std::filesystem::directory_options::skip_permission_denied))
    if (auto key = folder + entry.path().native().substr(top.native().size()); key > after && entry.is_regular_file())
      keys.push_back(std::move(key));
  return keys;
}

void directory_store::remove(const std::string& key) {
  remove_file(root_ / key);
  auto folder = std::filesystem::path(key).parent_path();
  while (!folder.empty() && rmdir((root_ / folder).c_str()) == 0) folder = folder.parent_path();
}

}  // namespace crema::storage
