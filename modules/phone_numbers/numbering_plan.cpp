#include "modules/phone_numbers/numbering_plan.hpp"

#include <phonenumbers/phonenumberutil.h>

#include <algorithm>
#include <cctype>
#include <optional>
#include <set>

namespace crema::phone_numbers {

namespace {

using i18n::phonenumbers::PhoneNumber;
using i18n::phonenumbers::PhoneNumberUtil;

class numbering_plan {
 public:
  explicit numbering_plan(std::string country) : country_(std::move(country)), code_(library_->GetCountryCodeForRegion(country_)) {
    library_->GetNddPrefixForRegion(country_, true, &trunk_prefix_);
    PhoneNumber mobile;
    if (!library_->GetExampleNumberForType(country_, PhoneNumberUtil::MOBILE, &mobile)) library_->GetExampleNumber(country_, &mobile);
    example_ = spelled(mobile);
  }

  result<std::string> canonical(std::string_view text) const {
    if (is_like_example(text)) return std::string(text);
    // A text with letters is rejected without parsing. Otherwise libphonenumber would skip leading words, and convert other letters to
    // keypad digits.
    const bool has_letters = std::any_of(text.begin(), text.end(), [](unsigned char c) { return std::isalpha(c) != 0; });
    const auto number = has_letters ? std::nullopt : parse(text);
    // Rejects a number that would change if it were parsed again. Each parse strips one trunk prefix (such as a leading 0), so this happens
    // to a number with two such prefixes.
    if (number && is_read_as(e164(*number), *number)) return spelled(*number);
    return rejection::invalid({},
                              "be a phone number of " + country_ + " such as \"" + example_ + "\", or begin with + and its country code");
  }

 private:
  // Whether the text has only digits, and has the same length and leading digits as the country's example number. Such a text is accepted
  // without parsing. This is a fast path for the common case, because libphonenumber takes 10 µs per number.
  bool is_like_example(std::string_view text) const {
    const auto head = trunk_prefix_.size() + 2;
    return text.size() == example_.size() && text.compare(0, head, example_, 0, head) == 0 &&
           text.find_first_not_of("0123456789") == std::string_view::npos;
  }

  std::optional<PhoneNumber> parse(std::string_view text) const {
    PhoneNumber number;
    if (library_->Parse(std::string(text), country_, &number) != PhoneNumberUtil::NO_PARSING_ERROR || number.has_extension() ||
        library_->IsPossibleNumberWithReason(number) != PhoneNumberUtil::IS_POSSIBLE)
      return std::nullopt;
    return number;
  }

  std::string e164(const PhoneNumber& number) const {
    std::string text;
    library_->Format(number, PhoneNumberUtil::E164, &text);
    return text;
  }

  bool is_read_as(std::string_view text, const PhoneNumber& number) const {
    const auto read = parse(text);
    return read && e164(*read) == e164(number);
  }

  // Returns the form in which the number is stored. A domestic number is written as the trunk prefix (such as 0) followed by its national
  // digits; libphonenumber's own national format is not used, because it varies between versions. E.164 is used for a foreign number, and
  // for a domestic number whose national form would be parsed as a different number.
  std::string spelled(const PhoneNumber& number) const {
    auto international = e164(number);
    if (number.country_code() != code_) return international;
    auto national = trunk_prefix_;
    library_->GetNationalSignificantNumber(number, &national);  // appends
    return is_read_as(national, number) ? national : international;
  }

  const PhoneNumberUtil* library_ = PhoneNumberUtil::GetInstance();
  std::string country_;
  int code_;
  std::string trunk_prefix_, example_;
};

}  // namespace

bool has_numbering_plan(std::string_view country) {
  std::set<std::string> known;
  PhoneNumberUtil::GetInstance()->GetSupportedRegions(&known);
  return known.contains(std::string(country));
}

text_formats::parser parser_for(const std::string& country) {
  return [plan = numbering_plan(country)](std::string_view text) { return plan.canonical(text); };
}

}  // namespace crema::phone_numbers
