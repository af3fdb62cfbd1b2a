// Helpers shared by both providers' requests and response readers. Pure.
//
// A reader throws std::runtime_error where an answer is not as documented. The runtime then tries again, and in the end the result is
// unknown: an answer that cannot be read never counts as a failure.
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

/// Stripe keeps a key for 24 hours. Toss keeps it for 15 days, but also replays an error for as long.
inline constexpr std::chrono::hours key_lifetime{23};
/// Toss asks clients to wait this long for its lists.
inline constexpr std::chrono::seconds list_timeout{60};

/// Each declares its external service with all the calls of calls.hpp that it needs.
void declare_stripe(service_builder service);
void declare_toss(service_builder service);

json parse_json(std::string_view body);
/// Null if the member is missing or `object` is not an object.
const json& member(const json& object, std::string_view name);
/// Empty if the member is not a string.
std::string text_or_empty(const json& object, std::string_view name);
/// An id or a status: 1 to 255 characters.
std::string required_text(const json& object, std::string_view name);
/// From 0 to 10^15.
std::int64_t required_amount(const json& object, std::string_view name);
/// Like required_amount(), but it may be negative.
std::int64_t signed_amount(const json& object, std::string_view name);
/// At most page_size items.
const json& required_list(const json& list);
/// It begins with https:// or http://, so it is safe as a link.
std::string required_url(const json& object, std::string_view name);
/// For logs and the journal: "HTTP 400 amount_too_small: The provider's message. (request req_1)". At most reason_length_max characters.
std::string describe_error(const http_response& r, std::string_view code, std::string_view message, std::string_view request_id_header);
/// "code: message", on one line and shortened. Words that look like a part of a key are masked.
std::string provider_words(std::string_view code, std::string_view message);
/// A provider's code, if it has only letters, digits and underscores; else empty.
std::string code_or_empty(std::string_view code);

/// For an entry of a list that a reader has thrown for. It becomes an open item, and the other entries still count.
movement unreadable_movement(std::string provider_id, std::string_view type, timestamp at, const std::exception& why);

/// The checkout's number; nothing unless the reference has the form NUMBER-TOKEN.
std::optional<std::uint64_t> number_in(std::string_view reference_text);
/// At most 100 characters, and never empty.
std::string title_of(const session_request& c);
/// Where the provider's page sends the browser.
std::string return_url_of(const subject& c, const system_settings& settings);
/// Reads that request.
webhook_verdict read_return(const webhook_context& x);

/// Returns "" if a node may use a key of this mode, which is in the setting `key_setting`.
std::string mistake_in_key(payment_mode of_key, const std::string& key_setting, const secrets_context& x);

/// A statement with only the call's identifiers, and no data from the provider.
provider_statement blank_statement(const subject& c);
/// `told` as the answer to the call. Throws if it is about another reference.
provider_statement answer_to(const subject& c, provider_statement told);

template <class Call>
call_verdict succeeded_with(const Call& c, provider_statement told) {
  return call_verdict::succeeded(compose<note_statement>(statement{answer_to(c, std::move(told))}));
}

/// The provider definitely did not execute the call. `state` is the resulting session state.
template <class Call>
call_verdict failed_with(const Call& c, const std::string& why, session_state state = session_state::unstated) {
  auto told = blank_statement(c);
  told.state = state;
  told.reason = why;
  if constexpr (std::derived_from<Call, refund>) told.refunds.emplace_back(c.refund).status = refund_status::failed;
  return call_verdict::failed(compose<note_statement>(statement{std::move(told)}), why);
}

/// The provider will not take this payment. Unless the cause lies with the customer or the amount, operators are told.
call_verdict not_payable(const subject& c, payment_failure cause, const std::string& why);
/// What a verdict that does not settle create_session becomes. `is_stored_error`: the provider would replay it under this key.
call_verdict unsettled_creation(const create_session& c, call_verdict verdict, bool is_stored_error, const call_context& x);

/// Declares a call with its unknown result. One that changes something is repeated under its key.
template <class Call, class Make, class Read>
call_builder<Call> declare_call(service_builder& service, Make make, Read read) {
  return service.call<Call>(make, read).repeatable_for(key_lifetime).template if_unknown<note_statement>([](const Call& c) {
    auto told = blank_statement(c);
    told.is_unknown = true;
    told.reason = "The result of " + std::string(Call::type_name) + " is unknown.";
    if constexpr (std::derived_from<Call, refund>) told.refunds.emplace_back(c.refund).status = refund_status::unknown;
    return compose<note_statement>(statement{std::move(told)});
  });
}

/// What a verdict that does not settle create_refund becomes. A refund does not wait for a refused key unless it may have been made: the
/// merchant could make it in the dashboard meanwhile.
inline call_verdict unsettled_refund(const create_refund& c, const call_verdict& verdict, const call_context& x) {
  return verdict.is == call_verdict::kind::unauthorized && !x.may_have_executed ? failed_with(c, verdict.reason) : verdict;
}

/// Declares a call for one page of a list. read(const Call&, const json&) returns the verdict of a 200. Failure is the result if there is
/// none; `unsettled` and `describe` interpret the provider's errors.
template <class Call, class Failure, class Make, class Read, class Unsettled, class Describe>
void declare_list(service_builder& service, Make make, Read read, Unsettled unsettled, Describe describe) {
  const auto read_response = [=](const Call& c, const http_response& r, const call_context&) -> call_verdict {
    const auto verdict = unsettled(r);
    const bool lacks_permission =
        r.status == 403 && verdict && verdict->is == call_verdict::kind::unauthorized;  // other calls would hide it
    if (verdict && !lacks_permission) return *verdict;
    return r.status == 200 ? read(c, parse_json(r.body)) : call_verdict::failed(compose<Failure>(c, reason{describe(r)}), describe(r));
  };
  service.call<Call>(make, read_response).only_reads().takes_up_to(list_timeout).template if_unknown<Failure>([](const Call& c) {
    return compose<Failure>(c, reason{"The provider's list could not be read."});
  });
}

/// Declares a call of a check. Its first response is final, whatever it says: a person waits for it. read(const json&) returns the
/// checked_session of a 200; describe(const http_response&) returns the provider's words for any other status.
template <class Call, class Make, class Read, class Describe>
void declare_check(service_builder& service, Make make, Read read, Describe describe) {
  service
      .call<Call>(make,
                  [read, describe](const Call& c, const http_response& r, const call_context&) {
                    if (r.status == 200) return call_verdict::succeeded(compose<note_check_session>(c, read(parse_json(r.body))));
                    return call_verdict::failed(compose<note_check_refused>(c, reason{describe(r)}), describe(r));
                  })
      .template if_unknown<note_check_refused>([](const Call& c) {
        return compose<note_check_refused>(c,
                                           reason{"The provider's response was lost or cannot be read. The node's log has the details."});
      });
}

}  // namespace crema::payments
