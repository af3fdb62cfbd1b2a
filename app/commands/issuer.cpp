#include "app/commands/issuer.hpp"

#include <fstream>
#include <iterator>
#include <stdexcept>
#include <stop_token>
#include <thread>
#include <utility>

#include "app/outbound/outcome.hpp"
#include "core/base/process/mutex.hpp"
#include "core/base/process/process.hpp"
#include "core/base/telemetry/log.hpp"
#include "http/identity/tokens.hpp"
#include "storage/kv/directory/durable_file.hpp"

namespace crema::commands {

namespace {

constexpr const char* keys_job = "issuerKeys";

// Returns the trust store for `url`, or null for a server on this machine that uses no TLS. Throws for any other http:// URL.
std::shared_ptr<const outbound::trust> trust_for(const std::string& setting, const std::string& url, const char* why_tls) {
  outbound::check_url(setting, url);
  if (url.starts_with("https://")) return outbound::read_trust(setting, "");
  if (!outbound::is_loopback(url)) throw std::invalid_argument(setting + " must begin with https://" + why_tls);
  return nullptr;
}

outbound::request json_request(const std::string& url, const std::shared_ptr<const outbound::trust>& trusted) {
  return {.method = "GET",
          .url = url,
          .headers = {"Accept: application/json"},
          .trusted = trusted,
          .body_bytes_max = 1U << 20U,
          .bypasses_proxies = outbound::is_loopback(url)};
}

// A user waits for these requests, so the pauses are short, and a request that has timed out is not repeated.
std::optional<std::chrono::milliseconds> pause_before_retry(const outbound::response& a, std::uint32_t attempts) {
  constexpr outbound::retry_limits retries{3, std::chrono::milliseconds(200), std::chrono::milliseconds(1000)};
  if (outbound::outcome_of(a) != outbound::outcome::temporary || a.error == "timeout") return std::nullopt;
  return retries.pause_after(a, attempts, process::random_number());
}

void ask_issuer(outbound::client& by, outbound::request r, std::function<void(const http::issuer_response&)> done, std::uint32_t attempt) {
  r.began_at = std::chrono::steady_clock::now();
  by.send(r, [&by, r, done = std::move(done), attempt](const outbound::response& a) {
    if (const auto pause = pause_before_retry(a, attempt))
      return by.call_after(*pause, [&by, r, done, attempt] { ask_issuer(by, r, done, attempt + 1); });
    done({a.status, a.failure_reason, a.body, outbound::outcome_of(a) == outbound::outcome::temporary});
  });
}

}  // namespace

issuer_connection::issuer_connection(const std::string& issuer)
    : trusted_(trust_for("security.issuer", issuer, ", because users sign in there and could otherwise be impersonated.")) {}

http::issuer_transport issuer_connection::to_issuer() {
  return [this](http::issuer_request r, std::function<void(const http::issuer_response&)> done) {
    if (!outbound::is_loopback(r.url) && !r.url.starts_with("https://")) return done({0, "it is not an https:// URL", {}, true});
    auto out = json_request(r.url, trusted_);
    if (!r.form.empty()) out.method = "POST";
    if (!r.authorization.empty()) out.secret_headers = {"Authorization: " + r.authorization};
    out.body = std::move(r.form);
    out.content_type = "application/x-www-form-urlencoded";
    ask_issuer(client_, std::move(out), std::move(done), 1);
  };
}

issuer_keys::issuer_keys(std::string url, std::filesystem::path file, std::chrono::seconds every, const actors::clock& time)
    : url_(std::move(url)),
      file_(std::move(file)),
      every_(every),
      time_(time),
      trusted_(trust_for("security.keysUrl", url_, ": otherwise an attacker could replace the keys in transit.")) {
  storage::make_private_directories(file_.parent_path());
  bool changed = false;
  const auto why = fetch(changed);
  if (why.empty()) return;
  if (!std::filesystem::exists(file_)) throw std::runtime_error("security.keysUrl: cannot fetch keys from " + url_ + " (" + why + ").");
  progress_.fail(keys_job, why);
  telemetry::log(telemetry::level::warn, "the token issuer does not respond; using the cached keys", {{"url", url_}, {"why", why}});
}

std::string issuer_keys::fetch(bool& changed) {
  auto got = outbound::send_and_wait(json_request(url_, trusted_));
  for (std::uint32_t attempts = 1; const auto pause = pause_before_retry(got, attempts); ++attempts) {
    std::this_thread::sleep_for(*pause);
    got = outbound::send_and_wait(json_request(url_, trusted_));
  }
  if (!got.failure_reason.empty()) return got.failure_reason;
  if (got.status != 200) return "status " + std::to_string(got.status);
  if (!identity::has_keys(got.body)) return "the response has no public signing key";
  std::ifstream in(file_, std::ios::binary);
  changed = std::string{std::istreambuf_iterator<char>(in), {}} != got.body;
  if (changed) storage::replace_file(file_, got.body);
  progress_.succeed(keys_job, time_.steady_ms());
  return {};
}

telemetry::background_job issuer_keys::job() const {
  return progress_.report(keys_job, time_.steady_ms(), 5 * std::chrono::milliseconds(every_) / 2);
}

void issuer_keys::refresh(const std::function<void()>& on_change) try {
  bool changed = false;
  if (const auto why = fetch(changed); !why.empty()) {
    progress_.fail(keys_job, why);
    telemetry::log(telemetry::level::warn, "cannot refresh the token keys; keeping the old keys", {{"url", url_}, {"why", why}});
  }
  if (changed) on_change();
} catch (const std::exception& e) {
  progress_.fail(keys_job, e.what());
  telemetry::log(telemetry::level::error, "cannot store the token keys; keeping the old keys", {{"why", e.what()}});
}

void issuer_keys::refresh_now(std::function<void()> done) {
  if (const lock_guard lock(mutex_); time_.steady_ms() >= pauses_until_ms_) {
    waiting_.push_back(std::move(done));
    return is_wanted_.notify_one();
  }
  done();
}

std::jthread issuer_keys::refresh_periodically(std::function<void()> on_change) {
  return std::jthread([this, on_change = std::move(on_change)](const std::stop_token& stop) {
    process::name_thread("issuer keys");
    while (!stop.stop_requested()) {
      unique_lock lock(mutex_);
      const bool is_wanted = is_wanted_.wait_for(lock, stop, every_, [this]() REQUIRES(mutex_) { return !waiting_.empty(); });
      lock.unlock();
      if (!stop.stop_requested()) refresh(on_change);
      if (!is_wanted && !stop.stop_requested()) continue;
      lock.lock();
      pauses_until_ms_ = time_.steady_ms() + pause_ms;
      const auto served = std::exchange(waiting_, {});
      lock.unlock();
      for (const auto& done : served) done();
    }
  });
}

}  // namespace crema::commands
