// Helpers shared by both providers' requests and response readers. Pure.
//
// A function that reads a response throws std::runtime_error if the response is not as documented. The runtime then retries the call, and
// finally reports its result as unknown. An unreadable response never counts as a failure.
#pragma once

#include <chrono>
#include <concepts>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <crema/system_builder.hpp>
#include "modules/payments/account.hpp"
#include "modules/payments/calls.hpp"

namespace crema::payments {

using json = nlohmann::json;

/// How long a call may be repeated under its idempotency key. Stripe keeps a key for 24 hours. Toss keeps a key for 15 days, but also
/// replays an error for that long.
inline constexpr std::chrono::hours key_lifetime{23};
/// Toss asks clients to wait this long for its lists.
inline constexpr std::chrono::seconds list_timeout{60};

/// These functions declare the provider's external service, with the calls of calls.hpp that the provider needs.
void declare_stripe(service_builder service);
void declare_toss(service_builder service);

json parse_json(std::string_view body);
/// Returns the member `name`, or null if the member is missing or `object` is not an object.
const json& member(const json& object, std::string_view name);
/// Returns the member `name`, or "" if the member is not a string.
std::string text_or_empty(const json& object, std::string_view name);
/// Returns a member such as an id or a status. Throws unless the member is a string of 1 to 255 characters.
std::string required_text(const json& object, std::string_view name);
/// Returns the member `name`. Throws unless the member is a whole number from 0 to 10^15.
std::int64_t required_amount(const json& object, std::string_view name);
/// Like required_amount(), but it may be negative.
std::int64_t signed_amount(const json& object, std::string_view name);
/// Returns `list`. Throws unless it is an array of at most page_size items.
const json& required_list(const json& list);
/// Returns the member `name`. Throws unless the member begins with https:// or http://, so the result is safe to use as a link.
std::string required_url(const json& object, std::string_view name);
/// For logs and the journal: "HTTP 400 amount_too_small: The provider's message. (request req_1)". At most reason_length_max characters.
std::string describe_error(const http_response& r, std::string_view code, std::string_view message, std::string_view request_id_header);
/// Formats a provider's error as "code: message", on one line and shortened. Words that look like a part of an API key are masked.
std::string provider_message(std::string_view code, std::string_view message);
/// Returns the provider's code if it has only letters, digits and underscores. Otherwise returns "".
std::string code_or_empty(std::string_view code);

/// Returns the movement that stands for a list entry that could not be parsed. The movement becomes an open item, and the other entries of
/// the list are still processed.
movement unreadable_movement(std::string provider_id, std::string_view type, timestamp at, const std::exception& why);

/// Returns the checkout's id from a reference of the form ID-TOKEN, or nullopt for any other text.
std::optional<std::uint64_t> checkout_id_in(std::string_view reference_text);
/// Returns the title for the payment page. It has at most 100 characters, and is never empty.
std::string title_of(const session_request& c);
/// Returns the URL of this system to which the provider's page redirects the customer's browser.
std::string return_url_of(const subject& c, const system_settings& settings);
/// Handles a browser's request to return_url_of(). Tells the checkout that the payment may have changed, and redirects the browser to
/// payment.returnPath.
webhook_result read_return(const webhook_context& x);

/// Checks whether the node may use an API key of the mode `of_key`. Returns "" if it may, and otherwise an error message that names the
/// setting `key_setting`.
std::string key_configuration_error(payment_mode of_key, const std::string& key_setting, const secrets_context& x);

/// Returns a statement (a report about one payment) that has only the call's identifiers, and no data from the provider.
provider_statement blank_statement(const subject& c);
/// Returns the provider's report `reported`, marked as the result of the call `c`. Throws if the report and the call have different
/// checkout references.
provider_statement answer_to(const subject& c, provider_statement reported);

template <class Call>
call_result succeeded_with(const Call& c, provider_statement reported) {
  return call_result::succeeded(compose<note_statement>(statement{answer_to(c, std::move(reported))}));
}

/// Returns the result for a call that the provider definitely did not execute. `state` is the state of the payment session to report to the
/// checkout.
template <class Call>
call_result failed_with(const Call& c, const std::string& why, session_state state = session_state::unstated) {
  auto reported = blank_statement(c);
  reported.state = state;
  reported.reason = why;
  if constexpr (std::derived_from<Call, refund>) reported.refunds.emplace_back(c.refund).status = refund_status::failed;
  return call_result::failed(compose<note_statement>(statement{std::move(reported)}), why);
}

/// Returns the call's result for a payment that the provider did not accept. If neither the customer nor the amount is the cause, the
/// result is call_result::rejected(), so that the node's health check alerts operators.
call_result not_payable(const subject& c, payment_failure cause, const std::string& why);
/// Decides how create_session continues after an inconclusive response: it is retried, or ends as unknown so that the checkout requests a
/// new session. `is_stored_error` means that the provider would replay the error under the same idempotency key.
call_result unsettled_creation(const create_session& c, call_result result, bool is_stored_error, const call_context& x);

/// Returns `result`, with `now` as the time of the response in its statement. A result without a statement is returned unchanged.
call_result with_response_time(call_result result, timestamp now);

/// Declares a call about a payment. The call is repeated under its idempotency key for key_lifetime. If its result stays unknown, the
/// checkout receives a statement with `is_unknown`.
template <class Call, class Make, class Read>
call_builder<Call> declare_call(service_builder& service, Make make, Read read) {
  const auto read_response = [read](const Call& c, const http_response& r, const call_context& x) {
    return with_response_time(read(c, r, x), x.now);
  };
  return service.call<Call>(make, read_response).repeatable_for(key_lifetime).template if_unknown<note_statement>([](const Call& c) {
    auto reported = blank_statement(c);
    reported.is_unknown = true;
    reported.reason = "The result of " + std::string(Call::type_name) + " is unknown.";
    if constexpr (std::derived_from<Call, refund>) reported.refunds.emplace_back(c.refund).status = refund_status::unknown;
    return compose<note_statement>(statement{std::move(reported)});
  });
}

/// Decides how create_refund continues after an inconclusive response. If the provider has rejected the API key, and no earlier attempt can
/// have made the refund, the refund fails instead of waiting for a valid key. If the refund waited, the merchant might meanwhile refund the
/// payment in the provider's dashboard, and the customer would be refunded twice.
inline call_result unsettled_refund(const create_refund& c, const call_result& result, const call_context& x) {
  return result.is == call_result::kind::unauthorized && !x.may_have_executed ? failed_with(c, result.reason) : result;
}

/// Declares a call that reads one page of a list. read(const Call&, const json&) returns the result for a 200 response. `Failure` is the
/// command that is sent if the page cannot be read. `unsettled` and `describe` interpret the provider's errors.
template <class Call, class Failure, class Make, class Read, class Unsettled, class Describe>
void declare_list(service_builder& service, Make make, Read read, Unsettled unsettled, Describe describe) {
  const auto read_response = [=](const Call& c, const http_response& r, const call_context&) -> call_result {
    const auto result = unsettled(r);
    const bool lacks_permission =
        // A 403 means that the API key may not read this list, so the call fails at once. If the error were treated as a rejected API key,
        // other calls that succeed with the same key would hide the problem.
        r.status == 403 && result && result->is == call_result::kind::unauthorized;
    if (result && !lacks_permission) return *result;
    return r.status == 200 ? read(c, parse_json(r.body)) : call_result::failed(compose<Failure>(c, reason{describe(r)}), describe(r));
  };
  service.call<Call>(make, read_response).only_reads().takes_up_to(list_timeout).template if_unknown<Failure>([](const Call& c) {
    return compose<Failure>(c, reason{"The provider's list could not be read."});
  });
}

/// Declares a call of `payments check`. Its first response is final, even an error, because a person is waiting for the result. read(const
/// json&) returns the checked_session of a 200 response. describe(const http_response&) returns the provider's message for any other
/// status.
template <class Call, class Make, class Read, class Describe>
void declare_check(service_builder& service, Make make, Read read, Describe describe) {
  service
      .call<Call>(make,
                  [read, describe](const Call& c, const http_response& r, const call_context&) {
                    if (r.status == 200) return call_result::succeeded(compose<note_check_session>(c, read(parse_json(r.body))));
                    return call_result::failed(compose<note_check_rejected>(c, reason{describe(r)}), describe(r));
                  })
      .template if_unknown<note_check_rejected>([](const Call& c) {
        return compose<note_check_rejected>(c,
                                            reason{"The provider's response was lost or cannot be read. The node's log has the details."});
      });
}

}  // namespace crema::payments
