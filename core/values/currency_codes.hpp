// The valid currencies: the current codes of ISO 4217 as of 2026, without funds, metals, and the codes for tests and for "no currency". The
// list is built in, so that all nodes and web pages accept the same codes, whichever libraries they use.
#pragma once

#include <string_view>

namespace crema {

/// The codes, separated by spaces.
inline constexpr std::string_view currency_codes =
    "AED AFN ALL AMD AOA ARS AUD AWG AZN BAM BBD BDT BHD BIF BMD BND BOB BRL BSD BTN BWP BYN BZD CAD CDF CHF CLP CNY COP CRC CUP CVE "
    "CZK DJF DKK DOP DZD EGP ERN ETB EUR FJD FKP GBP GEL GHS GIP GMD GNF GTQ GYD HKD HNL HTG HUF IDR ILS INR IQD IRR ISK JMD JOD JPY "
    "KES KGS KHR KMF KPW KRW KWD KYD KZT LAK LBP LKR LRD LSL LYD MAD MDL MGA MKD MMK MNT MOP MRU MUR MVR MWK MXN MYR MZN NAD NGN NIO "
    "NOK NPR NZD OMR PAB PEN PGK PHP PKR PLN PYG QAR RON RSD RUB RWF SAR SBD SCR SDG SEK SGD SHP SLE SOS SRD SSP STN SVC SYP SZL THB "
    "TJS TMT TND TOP TRY TTD TWD TZS UAH UGX USD UYU UZS VED VES VND VUV WST XAF XCD XCG XOF XPF YER ZAR ZMW ZWG";

/// The currencies that ISO 4217 has withdrawn since about 2000. Old data may have amounts in them, but no page or setting offers them.
inline constexpr std::string_view withdrawn_currency_codes =
    "ADP AFA ANG ATS AYM AZM BEF BGL BGN BYB BYR CSD CUC CYP DEM EEK ESP FIM FRF GHC GRD GWP HRK IEP ITL LTL LUF LVL MGF MRO MTL MZM "
    "NLG PTE ROL RUR SDD SIT SKK SLL SRG STD TMM TPE TRL VEB VEF YUM ZMK ZWD ZWL ZWN ZWR";

/// The currencies that have zero or three decimal places. All other currencies have two.
inline constexpr std::string_view currencies_with_0_digits =
    "ADP BEF BIF BYB BYR CLP DJF ESP GNF GRD ISK ITL JPY KMF KRW LUF MGF PTE PYG ROL RWF TPE TRL UGX VND VUV XAF XOF XPF XXX";
inline constexpr std::string_view currencies_with_3_digits = "BHD IQD JOD KWD LYD OMR TND";

}  // namespace crema
