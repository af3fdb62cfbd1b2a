#include "tools/sandbox/kakao_api.hpp"

namespace crema::sim {

using nlohmann::json;

namespace {

http_response kakao_result(int code, const std::string& text, json body = {}, unsigned status = 200) {
  body["header"] = {{"resultCode", code}, {"resultMessage", text}, {"isSuccessful", code == 0}};
  return response_with_json(status, body);
}

bool is_korean_mobile(const std::string& number) {
  return (number.size() == 10 || number.size() == 11) && number.starts_with("01") && number.find_first_of("016789", 2) == 2 &&
         number.find_first_not_of("0123456789") == std::string::npos;
}

}  // namespace

http_response kakao_api::error_for(failure f) const {
  switch (f) {
    case failure::unauthorized: return kakao_result(-1001, "Invalid secret key.");
    case failure::key_in_use: return kakao_result(-1005, "A request with this idempotency key came within 10 minutes.");
    case failure::key_too_long: return kakao_result(-4000, "The idempotency key is too long.");
    default: return kakao_result(-9999, "System error.");
  }
}

http_response kakao_api::execute(const http_request& r) {
  try {
    if (match_route(r, "POST /alimtalk/v2.3/appkeys/*/messages")) return send(json::parse(r.body));
  } catch (const json::exception& e) { throw invalid_request(kakao_result(-4000, e.what())); }
  if (match_route(r, "GET /alimtalk/v2.3/appkeys/*/messages")) return search(r);
  throw invalid_request(kakao_result(-9998, "There is no such API.", {}, 404));
}

http_response kakao_api::send(const json& body) {
  const auto& recipients = body.at("recipientList");
  if (body.value("senderKey", "").empty() || !has_length_up_to(body.value("templateCode", ""), 20) || recipients.empty())
    throw invalid_request(kakao_result(-4000, "senderKey, templateCode (at most 20 characters) and recipientList are required."));
  for (const auto& recipient : recipients)
    if (!is_korean_mobile(recipient.at("recipientNo"))) throw invalid_request(kakao_result(-5000, "Invalid recipient number."));
  const json request{{"requestId", std::to_string(messages_.size() + 1)}, {"senderGroupingKey", body.value("senderGroupingKey", "")}};
  auto sent = request;
  for (auto message : recipients) {
    message.update(request);
    message.update({{"templateCode", body.at("templateCode")}, {"messageStatus", "COMPLETED"}});
    sent["sendResults"].push_back({{"recipientNo", message.at("recipientNo")}, {"resultCode", 0}, {"resultMessage", "success"}});
    messages_.push_back(std::move(message));
  }
  return kakao_result(0, "success", {{"message", sent}});
}

// It demands the dates, but does not filter by them.
http_response kakao_api::search(const http_request& r) const {
  if (!r.query("startRequestDate") || !r.query("endRequestDate"))
    return kakao_result(-4000, "startRequestDate and endRequestDate are required.");
  const auto key = r.query("senderGroupingKey");
  auto found = json::array();
  for (const auto& message : messages_)
    if (!key || message.at("senderGroupingKey") == *key) found.push_back(message);
  return kakao_result(0, "success", {{"messageSearchResultResponse", {{"messages", found}, {"totalCount", found.size()}}}});
}

}  // namespace crema::sim
