#include "modules/payments/account.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

#include <crema/payments.hpp>
#include "modules/payments/limits.hpp"
#include "modules/payments/provider.hpp"
#include "modules/payments/settings.hpp"

namespace crema::payments {

namespace {

using is = check_result;

constexpr char timeout_timer[] = "timeout";

outcome progress_to(findings f) {
  const std::array all{f.session.result, f.key_mode.result, f.public_address.result, f.webhook.result};
  const auto has = [&](is wanted) { return std::ranges::count(all, wanted) > 0; };
  f.check = has(is::pending) ? is::pending : has(is::failed) ? is::failed : is::passed;
  return record_event<check_progressed>(f);
}

outcome fail_session(findings f, std::string why) {
  f.session = {is::failed, std::move(why)};
  for (auto* const later : {&f.key_mode, &f.webhook})
    if (later->result == is::pending) *later = {};
  return progress_to(f);
}

findings first_findings(const std::string& provider_name) {
  const finding waiting{is::pending},
      no_webhook{is::unverified, "Toss Payments sends no webhook for a new session. Payments work without it."};
  return {is::pending, waiting, waiting, {}, provider_name == toss_name ? no_webhook : waiting};
}

bool awaits_session(const account& s, const reference& named) { return named.reference == s.reference && s.session.result == is::pending; }

outcome count_problem(account_problems all, repeated_problem account_problems::*kind, const std::string& why, const given& g) {
  all.*kind = {(all.*kind).count + 1, g.now, why};
  return record_event<account_problem_noted>(all);
}

}  // namespace

void evolve(account& s, const check_progressed& e) {
  const auto passes = [&](finding findings::*part) { return (s.*part).result != is::passed && (e.*part).result == is::passed; };
  if (passes(&findings::session)) s.rejected_checkouts = {};
  if (passes(&findings::webhook)) s.unreadable_webhooks = {};
  s = compose<account>(s, e);
}

result<outcome> decide(const account&, const check_account& c, const given& g) {
  if (!has_provider(g)) return rejection::conflict("There is no payment provider to check; set payment.provider.");
  const provider chosen{std::string(provider_in(*g.settings))};
  const price asked{c.wanted.value_or(money{1000, chosen.provider == toss_name ? "KRW" : "USD"})};
  if (auto why = check_price(chosen.provider, asked.price, "price")) return std::move(*why);
  const auto request = compose<create_check_session>(subject{}, chosen, asked, reference{check_prefix + g.random_token()},
                                                     description{"Payment check"}, expires_at{g.now});
  return record_event<check_began>(request, mode{mode_in(*g.settings)}, check_start{g.now, return_url_of(request, *g.settings)},
                                   first_findings(chosen.provider))
      .then_call_at(chosen.provider, request)
      .then_after(timeout_timer, std::chrono::milliseconds(g.setting<std::int64_t>(check_timeout_setting)), end_check{});
}

result<outcome> decide(const account& s, const note_check_session& c, const given&) {
  if (!awaits_session(s, c)) return nothing();
  if (c.must_be_closed && s.key_mode.result != is::pending)
    return fail_session(s, "The provider has not expired the session " + c.id + ".");
  findings f = s;
  f.key_mode =
      c.stated_mode.value_or(s.mode) == s.mode ? finding{is::passed} : finding{is::failed, "The session's mode differs from payment.mode."};
  if (c.must_be_closed) return progress_to(f).then_call_at<close_check_session>(s.provider, subject{}, s, session_id{c.id});
  f.session = {is::passed, c.id};
  return progress_to(f);
}

result<outcome> decide(const account& s, const note_check_rejected& c, const given&) {
  return awaits_session(s, c) ? fail_session(s, c.reason) : nothing();
}

result<outcome> decide(const account& s, const note_check_webhook& c, const given&) {
  if (c.reference != s.reference || s.webhook.result == is::passed) return nothing();
  findings f = s;
  f.webhook = {is::passed};
  return progress_to(f);
}

result<outcome> decide(const account& s, const note_check_visit& c, const given&) {
  if (c.reference != s.reference) return rejection::no_such("payment check");
  if (s.public_address.result == is::passed) return nothing();
  findings f = s;
  f.public_address = {is::passed};
  return progress_to(f);
}

result<outcome> decide(const account& s, const end_check&, const given&) {
  if (s.check != is::pending) return nothing();
  if (s.session.result == is::pending)
    return fail_session(s, "The payment provider has not responded in time. Run the command 'calls list' to see why.");
  findings f = s;
  f.webhook = {is::failed, s.unreadable_webhooks.last_at >= s.checked_at
                               ? s.unreadable_webhooks.last_reason
                               : "No signed webhook has arrived. Send checkout.session.* to /webhooks/stripe, and save the endpoint's "
                                 "signing secret in stripe.webhookSecretFile."};
  return progress_to(f);
}

result<outcome> decide(const account& s, const note_rejected_checkout& c, const given& g) {
  return count_problem(s, &account_problems::rejected_checkouts, c.reason, g);
}

result<outcome> decide(const account& s, const note_unreadable_webhook& c, const given& g) {
  return count_problem(s, &account_problems::unreadable_webhooks, c.reason, g);
}

}  // namespace crema::payments
