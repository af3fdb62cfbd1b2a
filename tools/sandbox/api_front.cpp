#include "tools/sandbox/api_front.hpp"

namespace crema::sim {

using failure = provider_api::failure;

void api_front::handle(const http_request& r, const callback& done) {
  const std::string key(r.method == "POST" ? r.header(rules_.header).value_or("") : "");
  if (!api_.is_authorized(r) || faults_["rejectKeys"] == true) return done(api_.error_for(failure::unauthorized));
  if (key.size() > rules_.length_max) return done(api_.error_for(failure::key_too_long));
  if (faults_.fires("rateLimit")) return done(api_.error_for(failure::rate_limited));
  if (faults_.fires("fail")) return after_delay([this, done] { done(api_.error_for(failure::unavailable)); });
  if (key.empty()) return after_delay([this, r, done] { done(execute_with_faults(r, "")); });
  if (!rules_.rejects_repeats && faults_.fires("conflict")) return done(api_.error_for(failure::key_in_use));
  handle_with_key(r, rules_.is_per_path ? key + " " + r.target : key, done);
}

void api_front::handle_with_key(const http_request& r, const std::string& key, const callback& done) {
  const auto fingerprint = rules_.is_per_path ? 0 : std::hash<std::string>()(r.target + "?" + r.body);
  if (const auto response = keys_.contains(key) ? replay(keys_[key], fingerprint) : std::nullopt) return done(*response);
  keys_[key] = {clock_.now(), fingerprint};
  after_delay([this, r, key, done] {
    auto response = execute_with_faults(r, key);
    if (keys_.contains(key)) keys_[key].response = response;
    done(std::move(response));
  });
}

// Returns nullopt if the key has expired.
std::optional<http_response> api_front::replay(const stored_response& stored, std::size_t fingerprint) {
  if (!stored.response) return api_.error_for(failure::key_in_use);
  const std::int64_t lifetime_ms = faults_["keyLifetimeMs"];
  if (clock_.now().ms - stored.at.ms >= (lifetime_ms > 0 ? lifetime_ms : rules_.lifetime.count())) {
    ++forgotten_keys_;
    return std::nullopt;
  }
  if (rules_.rejects_repeats) return api_.error_for(failure::key_in_use);
  if (stored.fingerprint != fingerprint) return api_.error_for(failure::key_reused);
  auto response = *stored.response;
  response.headers.push_back({"Idempotent-Replayed", "true"});
  return response;
}

void api_front::after_delay(const scheduler::action& action) {
  if (faults_["delayMs"] == 0) return action();
  clock_.add_timer(faults_["delayMs"], action);
}

http_response api_front::execute_with_faults(const http_request& r, const std::string& key) {
  constexpr std::int64_t completion_ms_max = 1000;
  if (r.method != "POST" || !faults_.fires("store500")) return execute(r, key);
  const bool is_executed = !faults_.random.one_in(4);  // the client cannot tell
  if (is_executed && api_.may_complete_late(r))
    clock_.add_task(faults_.random.between(1, completion_ms_max), [this, r] { execute(r); });
  else if (is_executed)
    execute(r);
  return api_.error_for(failure::internal);
}

http_response api_front::execute(const http_request& r, const std::string& key) {
  try {
    return api_.execute(r);
  } catch (const provider_api::invalid_request& e) {
    if (!rules_.stores_invalid_requests) keys_.erase(key);
    return e.response;
  }
}

}  // namespace crema::sim
