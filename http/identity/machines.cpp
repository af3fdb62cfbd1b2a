#include "http/identity/machines.hpp"

#include <limits>
#include <nlohmann/json.hpp>
#include <stdexcept>

#include "core/base/text/program_name.hpp"
#include "core/encoding/edited_file.hpp"
#include "core/encoding/json.hpp"
#include "http/identity/digest.hpp"
#include "storage/kv/directory/durable_file.hpp"

namespace crema::identity {

namespace {

using nlohmann::json;

constexpr std::string_view key_begin = "crema_", digest_begin = "sha256:";

json read_entries(const std::filesystem::path& file) try {
  constexpr std::size_t bytes_max = std::size_t{16} << 20U;  // about 70,000 machines
  auto all = parse_edited_json(read_edited_file(file, bytes_max));
  if (!all.is_object() || !all.contains("machines") || !all["machines"].is_array())
    throw std::invalid_argument(with_program_name("is not a list of machines: {\"machines\": […]} is expected; crema key makes one"));
  return std::move(all["machines"]);
} catch (const std::invalid_argument& e) { throw std::invalid_argument(file.string() + " " + e.what()); }

// A misspelled role would grant nothing, and its machine would get 403 without a hint.
void check_roles(const principal& machine, const std::set<std::string>& known) {
  for (const auto& role : machine.roles) {
    if (known.empty() || known.contains(role)) continue;
    std::string names;
    for (const auto& one : known) names.append(names.empty() ? "" : ", ").append(one);
    throw std::invalid_argument("has the unknown role '" + role + "'; the roles are " + names);
  }
}

bool is_digest(std::string_view text) {
  return text.size() == digest_begin.size() + 64 && text.starts_with(digest_begin) &&
         text.find_first_not_of("0123456789abcdef", digest_begin.size()) == std::string_view::npos;
}

// Returns the digest of the entry's API key, or "certificate:" and the certificate's name. Throws std::invalid_argument if the entry is
// invalid.
std::string credential_of(const json& entry) {
  if (!entry.is_object() || text_at(entry, "sub").empty()) throw std::invalid_argument("has no name (sub)");
  const auto key = text_at(entry, "key"), certificate = text_at(entry, "certificate");
  if (key.empty() == certificate.empty()) throw std::invalid_argument("needs either a key or a certificate, but not both");
  if (!key.empty() && !is_digest(key))
    throw std::invalid_argument(with_program_name("has a key that is not a digest (sha256:…); crema key makes one"));
  if (entry.contains("exp") && !time_at(entry, "exp"))
    throw std::invalid_argument("has an expiry (exp) that is not a number of seconds since 1970");
  return key.empty() ? "certificate:" + certificate : key;
}

// Indexes machines by credential. Throws if an entry is invalid.
std::unordered_map<std::string, std::shared_ptr<const principal>> machines_in(json entries, const std::filesystem::path& file,
                                                                              const std::set<std::string>& roles) {
  std::unordered_map<std::string, std::shared_ptr<const principal>> found;
  std::size_t number = 0;
  try {
    for (auto& entry : entries) {
      ++number;
      auto mark = credential_of(entry);
      const auto until_s = time_at(entry, "exp").value_or(std::numeric_limits<std::int64_t>::max());
      auto machine = make_principal(principal_kind::key, std::move(entry), "roles", until_s);
      check_roles(*machine, roles);
      if (!found.emplace(std::move(mark), std::move(machine)).second)
        throw std::invalid_argument("has the same key or certificate as an earlier machine");
    }
  } catch (const std::invalid_argument& e) {
    throw std::invalid_argument("machine " + std::to_string(number) + " of " + file.string() + " " + e.what());
  }
  return found;
}

}  // namespace

bool is_api_key(std::string_view text) noexcept { return text.starts_with(key_begin); }

std::string add_machine(const std::filesystem::path& file, const machine& m) {
  json entry{{"sub", m.name}, {"roles", m.roles}};
  for (const auto& [name, value] : m.more) entry[name] = value;
  if (m.until_s != 0) entry["exp"] = m.until_s;
  auto key = m.certificate.empty() ? std::string(key_begin) + random_secret("for a key") : std::string();
  if (key.empty())
    entry["certificate"] = m.certificate;
  else
    entry["key"] = std::string(digest_begin) + digest_of(key);
  json all = json::array();
  if (std::filesystem::exists(file))
    for (auto& other : read_entries(file))
      if (!other.is_object() || text_at(other, "sub") != m.name) all.push_back(std::move(other));
  all.push_back(std::move(entry));
  (void)machines_in(all, file, {});  // validate first, so that a node can always load the file
  storage::replace_file(file, dump_json(json{{"machines", std::move(all)}}, 2) + "\n");
  return key;
}

machine_list::machine_list(std::filesystem::path file, std::set<std::string> roles)
    : file_(std::move(file)), roles_(std::move(roles)), known_(read()) {}

void machine_list::reload() {
  auto fresh = read();
  const lock_guard lock(mutex_);
  known_ = std::move(fresh);
}

machine_list::machines machine_list::read() const {
  try {
    return machines_in(read_entries(file_), file_, roles_);
  } catch (const std::invalid_argument& e) { throw std::invalid_argument(std::string("security.machinesFile: ") + e.what()); }
}

verification_result machine_list::verify_credential(const std::string& credential, std::int64_t now_s, const char* unknown) const {
  std::shared_ptr<const principal> requester;
  {
    const lock_guard lock(mutex_);
    if (const auto found = known_.find(credential); found != known_.end()) requester = found->second;
  }
  if (!requester) return {nullptr, unknown};
  if (now_s >= requester->until_s) return {nullptr, "The machine's API key or certificate registration has expired."};
  return {std::move(requester), {}};
}

verification_result machine_list::verify_api_key(std::string_view key, std::int64_t now_s) const {
  return verify_credential(std::string(digest_begin) + digest_of(key), now_s, "The API key is unknown.");
}

verification_result machine_list::verify_client_certificate(const std::string& name, std::int64_t now_s) const {
  return verify_credential(
      "certificate:" + name, now_s,
      "The certificate does not belong to a registered machine. Ask an operator to add its name to security.machinesFile.");
}

}  // namespace crema::identity
