#include "modules/phone_numbers/numbering_plan.hpp"

#include <phonenumbers/phonenumberutil.h>

#include <catch2/catch.hpp>
#include <random>
#include <set>

namespace crema::phone_numbers::numbering_plan_test {

namespace {

std::string stored(const text_formats::parser& parse, std::string_view text) {
  const auto parsed = parse(text);
  return parsed ? *parsed : "rejected";
}

}  // namespace

TEST_CASE("phone numbers: all common spellings have the same canonical form") {
  for (const auto* text :
       {"01012345678", "010-1234-5678", "010 1234 5678", "+82 10-1234-5678", "+82 (0)10 1234 5678", "821012345678", "０１０.1234.5678"})
    CHECK(stored(parser_for("KR"), text) == "01012345678");
  CHECK(stored(parser_for("KR"), "+49 151 2345-6789") == "+4915123456789");
  CHECK(stored(parser_for("DE"), "+49 151 2345-6789") == "015123456789");
  CHECK(stored(parser_for("IT"), "+39 02 1234 5678") == "0212345678");
  CHECK(stored(parser_for("US"), "(201) 555-0123") == "12015550123");
}

TEST_CASE("phone numbers: an invalid number is rejected") {
  for (const auto* text :
       {"abc", "1", "010", "010-1234-ABCD", "Kim 01012345678", "010-1234-5678#12", "0101234567890123", "+999 1234567", "+320053981659"}) {
    CHECK(stored(parser_for("KR"), text) == "rejected");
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
    const auto parse = parser_for(country);
    std::string international;
    library.Format(example, PhoneNumberUtil::E164, &international);
    const auto national = stored(parse, international);
    for (std::size_t round = 0; round < 100; ++round) {
      auto text = national;
      for (auto at = 1 + round % 4; at < text.size(); ++at) text[at] = static_cast<char>('0' + random() % 10);
      CAPTURE(country, text);
      const auto once = stored(parse, text + " ");  // a space forces the path through the library
      CHECK((stored(parse, text) == once && stored(parse, once) == once));
    }
  }
}

TEST_CASE("phone numbers: a country is named by its code in ISO 3166") {
  for (const auto* code : {"AD", "KR", "ZW"}) CHECK(has_numbering_plan(code));
  for (const auto* code : {"UK", "kr", "KOR"}) CHECK_FALSE(has_numbering_plan(code));
}

}  // namespace crema::phone_numbers::numbering_plan_test
