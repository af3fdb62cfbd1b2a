#include "core/values/time_zone_rules.hpp"

#include <cstdlib>
#include <fstream>
#include <iterator>
#include <map>

#include "core/base/process/mutex.hpp"

namespace crema {

namespace {

struct zones_in_use {
  crema::mutex mutex;
  std::map<std::string, std::size_t, std::less<>> digests GUARDED_BY(mutex);  // a hash of each zone's file at the time of loading
  time_zone_rules rules GUARDED_BY(mutex);
};

zones_in_use& in_use() {
  static zones_in_use all;
  return all;
}

std::size_t digest_of(std::string_view zone) {
  std::ifstream file(time_zone_database() / zone, std::ios::binary);
  return std::hash<std::string>()({std::istreambuf_iterator<char>(file), {}});
}

std::string installed_version() {
  constexpr std::string_view label = "# version ";
  std::ifstream file(time_zone_database() / "tzdata.zi");
  std::string line;
  return std::getline(file, line) && line.starts_with(label) ? line.substr(label.size(), 32) : std::string();
}

}  // namespace

std::filesystem::path time_zone_database() {
  const char* const named = std::getenv("TZDIR");  // NOLINT(concurrency-mt-unsafe): nothing changes the environment
  return named != nullptr && *named != '\0' ? named : "/usr/share/zoneinfo";
}

void record_time_zone_use(std::string_view name) {
  thread_local std::string last;  // avoids the lock when a rule uses the same zone repeatedly
  if (name == "UTC" || name == last) return;
  last = name;
  auto& all = in_use();
  const lock_guard lock(all.mutex);
  if (!all.digests.contains(name)) all.digests.emplace(name, digest_of(name));
}

time_zone_rules check_time_zone_rules() {
  auto& all = in_use();
  unique_lock lock(all.mutex);
  const auto digests = all.digests;
  time_zone_rules now{all.rules.version, {}};
  lock.unlock();
  now.installed_version = installed_version();
  for (const auto& [zone, digest] : digests)
    if (digest_of(zone) != digest) now.outdated.push_back(zone);
  if (now.outdated.empty()) now.version = now.installed_version;
  lock.lock();
  return all.rules = now;
}

time_zone_rules last_time_zone_rules() {
  const lock_guard lock(in_use().mutex);
  return in_use().rules;
}

}  // namespace crema
