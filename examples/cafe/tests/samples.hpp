// Values that the café's tests share.
#pragma once

#include "menu.hpp"
#include "placing.hpp"
#include "shop.hpp"

namespace cafe {

inline money krw(std::int64_t amount) { return {amount, "KRW"}; }

inline const auto dal = compose<shop>(shop_facts{"Dal", "KRW"});
inline const auto coffee = compose<product>(product{}, product_name{"coffee"}, price{krw(500)});
/// Of product 1.
inline const auto two_coffees =
    compose<place_order>(place_order{}, basket_items{{{1, 2}}}, amt{krw(1000)}, optional_phone_number{"01033132570"});

}  // namespace cafe
