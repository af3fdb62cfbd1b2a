#include "app/backup/s3_versions.hpp"

#include <catch2/catch.hpp>
#include <string>
#include <vector>

namespace crema::offsite::s3_versions_test {

namespace {

constexpr std::uint64_t year_2001 = 978'307'200'000;

std::string entry(const std::string& kind, const std::string& id, const std::string& year, bool is_latest) {
  return "<" + kind + "><Key>" + id.substr(0, 1) + "</Key><VersionId>" + id + "</VersionId><IsLatest>" + (is_latest ? "true" : "false") +
         "</IsLatest><LastModified>" + year + "-06-01T00:00:00.000Z</LastModified></" + kind + ">";
}

std::string page(const std::string& entries) { return "<ListVersionsResult>" + entries + "</ListVersionsResult>"; }

std::string ids_of(const std::vector<object_version>& versions) {
  std::string ids;
  for (const auto& v : versions) ids += v.id + " ";
  return ids;
}

}  // namespace

TEST_CASE("s3 versions: a current or recent version stays, and so does the marker that hides it") {
  const auto found = version_listing(year_2001).read(
      page(entry("Version", "a2", "2000", true) + entry("Version", "a1", "2000", false) + entry("DeleteMarker", "b2", "2002", true) +
           entry("Version", "b1", "2002", false) + entry("DeleteMarker", "c2", "2002", true) + entry("Version", "c1", "1999", false)));
  CHECK(ids_of(found.value().versions) == "c1 a1 ");
  CHECK(ids_of(found.value().markers) == "c2 ");
}

TEST_CASE("s3 versions: a marker at the end of a page waits for the versions on the next one") {
  version_listing listing(year_2001);
  const std::string more = "<IsTruncated>true</IsTruncated><NextKeyMarker>a</NextKeyMarker><NextVersionIdMarker>a2</NextVersionIdMarker>";
  CHECK(listing.read(page(more + entry("DeleteMarker", "a2", "2002", true))).value().markers.empty());
  CHECK(listing.key_marker() + listing.version_marker() == "aa2");
  CHECK(listing.read(page(entry("Version", "a1", "2002", false))).value().markers.empty());
  CHECK(listing.key_marker().empty());
  CHECK_FALSE(listing.read("<ListBucketResult/>"));
}

}  // namespace crema::offsite::s3_versions_test
