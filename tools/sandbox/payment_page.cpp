#include "tools/sandbox/payment_page.hpp"

#include <cctype>

#include <crema/money.hpp>

namespace crema::sim {

namespace {

constexpr char page_head[] =
#include <page.inc>
    ;

std::string html_escaped(const std::string& text) {
  std::string escaped;
  for (const char c : text) escaped += c == '<' || c == '>' || c == '&' || c == '"' ? "&#" + std::to_string(c) + ";" : std::string(1, c);
  return escaped;
}

// "4,500 KRW" or "4.50 USD".
std::string amount_text(const ledger_payment& p) {
  money price{p.amount, p.currency};
  for (auto& letter : price.currency) letter = static_cast<char>(std::toupper(static_cast<unsigned char>(letter)));
  // For these, Stripe's units differ from ISO 4217.
  if (price.currency == "ISK" || price.currency == "UGX") price.amount /= 100;
  if (price.currency == "MGA") price.amount *= 100;
  auto text = to_text(price);
  for (auto end = text.find_first_of(". "); end > 3; end -= 3) text.insert(end - 3, ",");
  return text;
}

std::string note_for(payment_state state) {
  switch (state) {
    case payment_state::open: break;
    case payment_state::authorized: return "You have approved this payment. The shop has not confirmed it yet.";
    case payment_state::processing: return "This payment is being processed.";
    case payment_state::paid: return "This payment is complete.";
    case payment_state::declined: return "This payment was declined.";
    case payment_state::expired: return "This payment has expired. Nothing was charged.";
  }
  return "";
}

std::string choices_for(const ledger_payment& p, std::int64_t late_ms) {
  if (p.state != payment_state::open) return p.cancel_url.empty() ? "" : "<a href=\"" + html_escaped(p.cancel_url) + "\">Go back</a>";
  std::string form = R"(<form method="post">
    <button name="outcome" value="pay">Pay</button>
    <button name="outcome" value="decline">Decline</button>
    <button name="outcome" value="late" aria-describedby="late">Pay late</button>
    <p id="late">The money arrives after )";
  form += std::to_string((late_ms + 999) / 1000) + " seconds, even if the order has expired by then.</p>";
  if (!p.cancel_url.empty()) form += R"(<button name="outcome" value="back">Go back</button>)";
  return form + "</form>";
}

http_response page_response(unsigned status, const std::string& disclaimer, const std::string& content) {
  const auto header = "<header><strong>Sandbox.</strong> No money moves. " + disclaimer + "</header>";
  return {status,
          {{"Content-Type", "text/html; charset=utf-8"}, {"Cache-Control", "no-store"}},
          page_head + header + "<main>" + content + "</main>"};
}

}  // namespace

http_response serve_payment_page(const http_request& r, hosted_account& provider, ledger_payment* p, std::int64_t late_ms) {
  if (p == nullptr) return page_response(404, "", "<h1>Not found</h1><p>There is no such payment.</p>");
  const bool is_choice = r.method == "POST", is_open = p->state == payment_state::open;
  auto note = note_for(p->state);
  if (is_choice && is_open) {
    const auto outcome = http_request{"GET", "?" + r.body}.query("outcome").value_or("");
    if (const auto url = provider.submit(*p, outcome); !url.empty()) return {303, {{"Location", url}}};
    if (outcome == "decline") note = "The payment was declined. You can try again.";
  }
  const unsigned status = is_choice && !is_open ? 409 : 200;
  if (is_choice && r.header("Accept").value_or("").find("text/html") == std::string_view::npos) return {status, {}, note + "\n"};
  auto content = "<p>" + html_escaped(p->description) + "</p><h1>" + html_escaped(amount_text(*p)) + "</h1>";
  if (!note.empty()) content += "<p role=\"status\">" + note + "</p>";
  return page_response(status, provider.is_stripe() ? "This is not Stripe." : "This is not Toss Payments.",
                       content + choices_for(*p, late_ms));
}

}  // namespace crema::sim
