// Helpers shared by both providers' requests and response readers. Pure.
//
// A reader throws std::runtime_error where an answer is not as documented. The runtime then tries again, and in the end the result is
// unknown: an answer that cannot be read never counts as a failure.
#pragma once

#include <chrono>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <crema/system_builder.hpp>
#include "modules/payments/calls.hpp"

namespace crema::payments {

using json = nlohmann::json;

/// Stripe keeps a key for 24 hours. Toss keeps it for 15 days, but also replays an error for as long.
inline constexpr std::chrono::hours key_lifetime{23};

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
/// At most page_size items.
const json& required_list(const json& list);
/// It begins with https:// or http://, so it is safe as a link.
std::string required_url(const json& object, std::string_view name);
/// For logs and the journal: "HTTP 400 amount_too_small". Never a provider's message, which may repeat a part of the key.
std::string describe_error(const http_response& r, std::string_view code);
/// A provider's code, if it has only letters, digits and underscores; else empty.
std::string code_or_empty(std::string_view code);

/// The checkout's number; nothing unless the reference has the form NUMBER-TOKEN.
std::optional<std::uint64_t> number_in(std::string_view reference_text);
/// At most 100 characters, and never empty.
std::string title_of(const create_session& c);
/// Where the provider's page sends the browser.
std::string return_url_of(const subject& c, const system_settings& settings);
/// Reads that request.
webhook_verdict read_return(const webhook_context& x);

/// A statement with only the call's identifiers, and no data from the provider.
provider_statement blank_statement(const subject& c);
/// `told` as the answer to the call. Throws if it is about another reference.
provider_statement answer_to(const subject& c, provider_statement told);

template <class Call>
call_verdict succeeded_with(const Call& c, provider_statement told) {
  return call_verdict::succeeded(compose<result_of<Call>>(statement{answer_to(c, std::move(told))}));
}

/// The provider definitely did not execute the call. `state` is the resulting session state.
template <class Call>
call_verdict failed_with(const Call& c, const std::string& why, session_state state = session_state::unstated) {
  auto told = blank_statement(c);
  told.state = state;
  told.reason = why;
  if constexpr (std::derived_from<Call, refund>) told.refunds.emplace_back(c.refund).status = refund_status::failed;
  return call_verdict::failed(compose<result_of<Call>>(statement{std::move(told)}), why);
}

/// Declares a call with its unknown result. One that changes something is repeated under its key.
template <class Call, class Make, class Read>
call_builder<Call> declare_call(service_builder& service, Make make, Read read) {
  return service.call<Call>(make, read).repeatable_for(key_lifetime).template if_unknown<result_of<Call>>([](const Call& c) {
    auto told = blank_statement(c);
    told.is_unknown = true;
    told.reason = "The result of " + std::string(Call::type_name) + " is unknown.";
    if constexpr (std::derived_from<Call, refund>) told.refunds.emplace_back(c.refund).status = refund_status::unknown;
    return compose<result_of<Call>>(statement{std::move(told)});
  });
}

template <class Make, class Read>
void declare_list(service_builder& service, Make make, Read read) {
  service.call<list_payments>(make, read).only_reads().template if_unknown<note_list_failed>([](const list_payments& c) {
    return compose<note_list_failed>(c, reason{"The provider's list could not be read."});
  });
}

}  // namespace crema::payments
