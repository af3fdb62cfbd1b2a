#include "config/text_formats.hpp"

#include <phonenumbers/phonenumberutil.h>

#include <catch2/catch.hpp>
#include <random>

#include "tests/support/systems.hpp"

namespace crema::config::text_formats_test {

namespace {

text_formats in(const std::string& country) {
  static const auto system = find_system("cafeteria");
  return formats_of(system, country);
}

std::string stored(const text_formats& formats, std::string_view text, text_format format = text_format::phone_number) {
  const auto parsed = formats.parse(format, text);
  return parsed ? *parsed : "refused";
}

}  // namespace

TEST_CASE("phone numbers: all common spellings have the same canonical form") {
  for (const auto* text :
       {"01012345678", "010-1234-5678", "010 1234 5678", "+82 10-1234-5678", "+82 (0)10 1234 5678", "821012345678", "０１０.1234.5678"})
    CHECK(stored(in("KR"), text) == "01012345678");
  CHECK(stored(in("KR"), "+49 151 2345-6789") == "+4915123456789");
  CHECK(stored(in("DE"), "+49 151 2345-6789") == "015123456789");
  CHECK(stored(in("IT"), "+39 02 1234 5678") == "0212345678");
  CHECK(stored(in("US"), "(201) 555-0123") == "12015550123");
}

TEST_CASE("phone numbers: an invalid number is rejected, unless the shop has no country") {
  for (const auto* text :
       {"abc", "1", "010", "010-1234-ABCD", "Kim 01012345678", "010-1234-5678#12", "0101234567890123", "+999 1234567", "+320053981659"}) {
    CHECK(stored(in("KR"), text) == "refused");
    CHECK(stored(in(""), text) == text);
  }
}

TEST_CASE("phone numbers: in every country, a canonical number is unchanged, with and without the library") {
  using namespace i18n::phonenumbers;
  const auto& library = *PhoneNumberUtil::GetInstance();
  std::set<std::string> countries;
  library.GetSupportedRegions(&countries);
  std::mt19937 random(1);
  for (const auto& country : countries) {
    PhoneNumber example;
    if (!library.GetExampleNumberForType(country, PhoneNumberUtil::MOBILE, &example)) continue;
    const auto formats = in(country);
    std::string international;
    library.Format(example, PhoneNumberUtil::E164, &international);
    const auto national = stored(formats, international);
    for (std::size_t round = 0; round < 100; ++round) {
      auto text = national;
      for (auto at = 1 + round % 4; at < text.size(); ++at) text[at] = static_cast<char>('0' + random() % 10);
      CAPTURE(country, text);
      const auto once = stored(formats, text + " ");  // a space forces the path through the library
      CHECK((stored(formats, text) == once && stored(formats, once) == once));
    }
  }
}

TEST_CASE("text formats: currencies, countries and time zones are those that there are") {
  for (const auto* code : {"AED", "KRW", "XCG", "ZWG"}) CHECK(is_currency(code));
  for (const auto* code : {"AD", "KR", "ZW"}) CHECK(is_country(code));
  for (const auto* code : {"WON", "krw", "KRWX", "₩", "RW ", "DEM", "XXX", "XAU", "XTS"})
    CHECK(stored(in("KR"), code, text_format::currency) == "refused");
  for (const auto* code : {"UK", "kr", "KOR"}) CHECK_FALSE(is_country(code));
  for (const auto* zone : {"Asia/Soul", "localtime", "/usr/share/zoneinfo/UTC"})
    CHECK(stored(in("KR"), zone, text_format::time_zone) == "refused");
}

}  // namespace crema::config::text_formats_test
