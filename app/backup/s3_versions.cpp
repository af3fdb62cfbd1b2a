#include "app/backup/s3_versions.hpp"

#include <algorithm>
#include <utility>

#include "app/backup/parse_xml.hpp"
#include "core/encoding/json.hpp"

namespace crema::offsite {

std::optional<version_listing::expired> version_listing::read(const std::string& page) {
  const auto document = parse_xml(page);
  const auto listed = document.get_child_optional("ListVersionsResult");
  if (!listed) return std::nullopt;
  for (const auto& [name, entry] : *listed) {
    if (name != "Version" && name != "DeleteMarker") continue;
    timestamp written_at;
    if (!parse_iso_text(entry.get("LastModified", ""), written_at)) return std::nullopt;
    object_version v{entry.get("Key", ""), entry.get("VersionId", ""), static_cast<std::uint64_t>(written_at.ms),
                     entry.get("IsLatest", true), name == "DeleteMarker"};
    if (v.id.empty()) return std::nullopt;  // a DELETE without a version would hide the current object
    by_key_[v.key].push_back(std::move(v));
  }
  const bool has_more = listed->get("IsTruncated", false);
  key_marker_ = has_more ? listed->get("NextKeyMarker", "") : "";
  version_marker_ = has_more ? listed->get("NextVersionIdMarker", "") : "";
  if (has_more && key_marker_.empty()) return std::nullopt;

  auto unfinished = has_more && !by_key_.empty() ? by_key_.extract(std::prev(by_key_.end())) : decltype(by_key_)::node_type();
  const auto is_expired = [this](const object_version& v) { return !v.is_marker && !v.is_current && v.written_at_ms < before_ms_; };
  expired found;
  for (const auto& [key, versions] : std::exchange(by_key_, {})) {
    std::ranges::copy_if(versions, std::back_inserter(found.versions), is_expired);
    if (std::ranges::all_of(versions, [&](const object_version& v) { return v.is_marker || is_expired(v); }))
      std::ranges::copy_if(versions, std::back_inserter(found.markers), &object_version::is_marker);
  }
  by_key_.insert(std::move(unfinished));
  std::ranges::sort(found.versions, {}, &object_version::written_at_ms);
  return found;
}

}  // namespace crema::offsite
