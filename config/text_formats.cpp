#include "config/text_formats.hpp"

#include <phonenumbers/phonenumberutil.h>
#include <unicode/ucurr.h>
#include <unicode/uloc.h>

#include <algorithm>
#include <cctype>

#include "config/load.hpp"
#include "config/time_zone.hpp"

namespace crema::config {

namespace {

using i18n::phonenumbers::PhoneNumber;
using i18n::phonenumbers::PhoneNumberUtil;

rejection must(std::string rule) { return rejection::invalid({}, std::move(rule)); }

class numbering_plan {
 public:
  explicit numbering_plan(std::string country) : country_(std::move(country)), code_(library_->GetCountryCodeForRegion(country_)) {
    if (code_ == 0) throw config_error("shop.country: no phone numbers are known of '" + country_ + "'; leave it empty to take any text");
    library_->GetNddPrefixForRegion(country_, true, &trunk_prefix_);
    PhoneNumber mobile;
    if (!library_->GetExampleNumberForType(country_, PhoneNumberUtil::MOBILE, &mobile)) library_->GetExampleNumber(country_, &mobile);
    example_ = spelled(mobile);
  }

  result<std::string> canonical(std::string_view text) const {
    if (is_like_example(text)) return std::string(text);
    // The library skips words before a number, and reads those in it as keys of a telephone.
    const bool has_letters = std::any_of(text.begin(), text.end(), [](unsigned char c) { return std::isalpha(c) != 0; });
    const auto number = has_letters ? std::nullopt : parse(text);
    // With each reading, the library takes one trunk prefix off. A number that has two would change again once it is stored.
    if (number && is_read_as(e164(*number), *number)) return spelled(*number);
    return must("be a phone number of " + country_ + " such as \"" + example_ + "\", or begin with + and its country code");
  }

 private:
  // Most numbers are, and the library takes 10 µs for each.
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

  // Not the library's national format, which changes with its version. E.164 also where the digits would be read as another number.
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

bool has_phone_numbers(const record_type* type) {
  return std::any_of(type->fields.begin(), type->fields.end(), [](const auto& f) { return f.format == text_format::phone_number; });
}

}  // namespace

bool is_country(std::string_view code) {
  for (const auto* each = uloc_getISOCountries(); *each != nullptr; ++each)
    if (code == *each) return true;
  return code.empty();
}

bool is_currency(std::string_view code) {
  auto status = U_ZERO_ERROR;
  return code.empty() || ucurr_isAvailable(std::u16string(code.begin(), code.end()).c_str(), U_DATE_MIN, U_DATE_MAX, &status) != 0;
}

text_formats formats_of(const system_declaration& system, std::string country) {
  const auto types = system.all_types();
  if (std::none_of(types.begin(), types.end(), has_phone_numbers)) country.clear();
  const auto plan = country.empty() ? std::nullopt : std::optional(numbering_plan(country));
  return {std::move(country), [plan](text_format format, std::string_view text) -> result<std::string> {
            if (format == text_format::phone_number && plan) return plan->canonical(text);
            if (format == text_format::time_zone && !is_time_zone(text))
              return must("be a time zone of the IANA database, such as \"Asia/Seoul\"");
            if (format == text_format::currency && !is_currency(text)) return must("be a currency code of ISO 4217, such as \"KRW\"");
            return std::string(text);
          }};
}

}  // namespace crema::config
