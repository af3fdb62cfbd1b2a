#include "line.hpp"

#include <algorithm>
#include <map>

namespace cafe {

namespace {

// total × part / whole, rounded half up. None is negative.
money share_of(const money& total, std::int64_t part, std::int64_t whole) {
  return {static_cast<std::int64_t>((2 * static_cast<__int128_t>(total.amount) * part + whole) / (2 * static_cast<__int128_t>(whole))),
          total.currency};
}

money tax_in(const money& gross, decimal percent) {
  const auto rate = (percent * millionths_end).whole;
  return share_of(gross, rate, 100 * std::int64_t{millionths_end} + rate);
}

// Counts UTF-8 characters, not bytes.
std::string first_characters(const std::string& text, std::size_t count) {
  return {text.begin(), std::ranges::find_if(text, [&](char byte) { return (byte & 0xc0) != 0x80 && count-- == 0; })};
}

}  // namespace

std::int64_t tax_free_part(const line_list& all, std::int64_t line::*units) {
  std::int64_t sum = 0;
  for (const auto& l : all) sum += l.tax_rate == decimal() ? l.unit_price.amount * (l.*units) : 0;
  return sum;
}

facts<product_name, qty, amt> summary_of(const line_list& all) {
  const auto more = all.size() > 1 ? " +" + std::to_string(all.size() - 1) : "";
  return {{first_characters(all.front().product_name, name_length_max - more.size()) + more}, {total_of(all, &line::qty)}, {total_of(all)}};
}

std::string to_text(const line& l) {
  std::string chosen;
  for (const auto& o : l.options) chosen += (chosen.empty() ? " (" : ", ") + o.name;
  return l.product_name + chosen + (chosen.empty() ? "" : ")") + " × " + std::to_string(l.qty);
}

line_list with_tax(line_list all) {
  std::map<decimal, money> gross_by_rate;
  for (auto& l : all) {
    auto& gross = gross_by_rate[l.tax_rate];
    l.tax = tax_in(gross + l.amt, l.tax_rate) - tax_in(gross, l.tax_rate);
    gross += l.amt;
  }
  return all;
}

void add_taxes(std::vector<tax_total>& totals, const line_list& all) {
  for (const auto& l : all) {
    auto at = std::ranges::lower_bound(totals, l.tax_rate, {}, &tax_total::tax_rate);
    if (at == totals.end() || at->tax_rate != l.tax_rate) at = totals.insert(at, {l.tax_rate});
    at->amt += l.amt;
    at->tax += l.tax;
  }
}

line_list spread_over(const line_list& sold, const money& amount) {
  const std::int64_t sign = amount.amount < 0 ? -1 : 1, whole = total_of(sold).amount;
  line_list shares;
  std::int64_t subtotal = 0;
  for (const auto& l : sold) {
    subtotal += l.amt.amount;
    shares.push_back({.product_id = l.product_id,
                      .product_name = l.product_name,
                      .unit_price = zero_like(amount),
                      .amt = share_of(amount * sign, subtotal, whole) - total_of(shares),
                      .tax_rate = l.tax_rate});
  }
  shares = with_tax(std::move(shares));
  for (auto& l : shares) {
    l.amt = l.amt * sign;
    l.tax = l.tax * sign;
  }
  return shares;
}

line take_back(line& sold, std::int64_t units) {
  const auto before = sold.refunded_qty, after = before + units;
  auto returned = sold;
  returned.qty = -units;
  returned.amt = share_of(sold.amt, before, sold.qty) - share_of(sold.amt, after, sold.qty);
  returned.tax = share_of(sold.tax, before, sold.qty) - share_of(sold.tax, after, sold.qty);
  returned.refunded_qty = 0;
  sold.refunded_qty = after;
  return returned;
}

line_list take_back_rest(line_list& sold) {
  line_list returned;
  for (auto& l : sold)
    if (l.refunded_qty < l.qty) returned.push_back(take_back(l, l.qty - l.refunded_qty));
  return returned;
}

}  // namespace cafe
