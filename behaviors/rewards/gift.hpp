// The gift for which a wallet is exchanged. It is issued in the wallet's chain, and returned if that chain fails.
//
// Pure; called by the gift's entity, one message at a time.
#pragma once

#include <crema/decider.hpp>
#include "fields.hpp"

namespace crema::rewards {

enum class gift_status : std::uint8_t { exchanged };
constexpr auto texts(gift_status) { return one_of("Exchanged."); }

using gift_facts = facts<wallet_id, status<gift_status>>;

struct gift_exchanged : event<"GiftExchanged", gift_facts> {};
struct gift_returned : event<"GiftReturned", gift_facts> {};

/// Set if the exchange failed. The gift is then archived.
struct returned {
  bool returned = false;
  static field_list fields() { return {field<&returned::returned>("returned").hide()}; }
};

struct gift : state<"gift", gift_facts, returned> {};

inline void evolve(gift& s, const gift_exchanged& e) { s = compose<gift>(e, returned{false}); }
inline void evolve(gift& s, const gift_returned& e) { s = compose<gift>(e, returned{true}); }

inline bool archived(const gift& s) { return s.returned; }

struct exchange_gift : command<"exchange_gift", wallet_id> {};
/// Returns the gift of an exchange that failed.
struct return_gift : command<"return_gift"> {};

result<outcome> decide(const gift&, const exchange_gift&, const given&);  // nothing → gift_exchanged
result<outcome> decide(const gift&, const return_gift&, const given&);    // exchanged → gift_returned

}  // namespace crema::rewards
