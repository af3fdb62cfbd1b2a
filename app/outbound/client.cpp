#include "app/outbound/client.hpp"

#include <curl/curl.h>
#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509_vfy.h>

#include <pthread.h>
#include <sys/socket.h>
#include <unistd.h>
#include <algorithm>
#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <exception>
#include <list>
#include <map>
#include <new>
#include <stdexcept>
#include <system_error>
#include <thread>
#include <unordered_map>
#include <utility>

#include <crema/external/url.hpp>
#include "app/outbound/transfer_set.hpp"

namespace crema::outbound {

struct trust {
  std::unique_ptr<X509_STORE, void (*)(X509_STORE*)> store{X509_STORE_new(), X509_STORE_free};
  std::string mark;  // a unique dummy CA path, which keeps libcurl from sharing connections between trust stores
  bool has_system_file = false;
};

std::shared_ptr<const trust> read_trust(const std::string& setting, const std::string& ca_file) {
  static std::atomic<std::uint64_t> count{0};
  auto made = std::make_shared<trust>();
  auto* const store = made->store.get();
  made->mark = "/nonexistent/crema-trust-" + std::to_string(++count);
  X509_STORE_set_default_paths(store);  // on a machine without system CAs, only the CAs of the file are trusted
  // Check whether the system's CA file was loaded. Certificates in the system's CA directory are not counted here, because OpenSSL reads
  // them on demand.
  made->has_system_file = sk_X509_OBJECT_num(X509_STORE_get0_objects(store)) > 0;
  ERR_clear_error();
  if (ca_file.empty() || X509_STORE_load_locations(store, ca_file.c_str(), nullptr) == 1) return made;
  const auto error = ERR_peek_error();
  const char* reason = ERR_SYSTEM_ERROR(error) ? std::strerror(ERR_GET_REASON(error)) : ERR_reason_error_string(error);
  ERR_clear_error();
  throw std::invalid_argument(setting + " names " + ca_file +
                              ", which does not hold CA certificates in PEM: " + (reason != nullptr ? reason : "it holds none"));
}

std::shared_ptr<const trust> reloadable_trust::current() const {
  const lock_guard lock(mutex_);
  return current_;
}

void reloadable_trust::reload() {
  auto next = read_trust(setting_, ca_file_);
  const lock_guard lock(mutex_);
  if (current_->has_system_file && !next->has_system_file) {
    const std::string variable = X509_get_default_cert_file_env(), usual = X509_get_default_cert_file();
    const char* named = std::getenv(variable.c_str());
    throw std::invalid_argument((named != nullptr ? variable + " names " + named : "The system's CAs are in " + usual) +
                                ", which does not hold CA certificates in PEM any more");
  }
  current_ = std::move(next);
}

namespace {

using steady = std::chrono::steady_clock;

// Initializes libcurl once per process. This must happen before the first handle is created.
void prepare_libcurl() { [[maybe_unused]] static const auto prepared = curl_global_init(CURL_GLOBAL_DEFAULT); }

CURL* make_handle() {
  prepare_libcurl();
  auto* const made = curl_easy_init();
  if (made == nullptr) throw std::bad_alloc();
  return made;
}

struct curl_url_parts {
  const std::unique_ptr<CURLU, void (*)(CURLU*)> parsed{curl_url(), curl_url_cleanup};

  bool read(const std::string& url) {
    return curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), CURLU_NON_SUPPORT_SCHEME) == CURLUE_OK;
  }
  std::string part(CURLUPart which, unsigned flags = 0) const {
    char* text = nullptr;
    if (curl_url_get(parsed.get(), which, &text, flags) != CURLUE_OK) return {};
    std::string copy(text);
    curl_free(text);
    return copy;
  }
  std::string server() const {
    return part(CURLUPART_SCHEME) + "://" + part(CURLUPART_HOST) + ":" + part(CURLUPART_PORT, CURLU_DEFAULT_PORT);
  }
};

std::string_view error_code_of(CURLcode result) {
  switch (result) {
    case CURLE_OPERATION_TIMEDOUT: return "timeout";
    case CURLE_COULDNT_RESOLVE_HOST:
    case CURLE_COULDNT_RESOLVE_PROXY: return "name_resolution_error";
    case CURLE_COULDNT_CONNECT: return "connection_error";
    case CURLE_SSL_CONNECT_ERROR:
    case CURLE_PEER_FAILED_VERIFICATION: return "tls_error";
    default: return "_OTHER";
  }
}

bool is_failure_to_connect(CURLcode result) {
  return result == CURLE_COULDNT_RESOLVE_HOST || result == CURLE_COULDNT_RESOLVE_PROXY || result == CURLE_COULDNT_CONNECT ||
         result == CURLE_SSL_CONNECT_ERROR || result == CURLE_PEER_FAILED_VERIFICATION;
}

bool is_safe_to_repeat(const request& r) {
  if (r.is_repeatable) return *r.is_repeatable;
  return r.method == "GET" || std::ranges::any_of(r.headers, [](const std::string& h) { return h.starts_with("Idempotency-Key: "); });
}

// Shuts a socket down when a stop is requested, which ends any wait of libcurl. It keeps a descriptor of its own, because libcurl may close
// its descriptor at any time.
class interruption {
 public:
  interruption(int socket, const std::stop_token& stop) : socket_(::fcntl(socket, F_DUPFD_CLOEXEC, 0)) {
    on_stop_.emplace(stop, [this] { ::shutdown(socket_, SHUT_RDWR); });
  }
  ~interruption() {
    on_stop_.reset();
    ::close(socket_);
  }
  interruption(const interruption&) = delete;
  interruption& operator=(const interruption&) = delete;

 private:
  const int socket_;
  std::optional<std::stop_callback<std::function<void()>>> on_stop_;
};

// One request while libcurl executes it. Only one thread uses a transfer at a time.
class transfer {
 public:
  explicit transfer(request r, chunk_handler on_chunk = nullptr) : request_(std::move(r)), on_chunk_(std::move(on_chunk)) {
    curl_easy_setopt(easy_, CURLOPT_URL, request_.url.c_str());
    curl_easy_setopt(easy_, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(easy_, CURLOPT_USERAGENT, "crema/" CREMA_VERSION);
    curl_easy_setopt(easy_, CURLOPT_ERRORBUFFER, error_);
    if (request_.bypasses_proxies) curl_easy_setopt(easy_, CURLOPT_PROXY, "");
    curl_easy_setopt(easy_, CURLOPT_WRITEFUNCTION, &transfer::on_body);
    curl_easy_setopt(easy_, CURLOPT_WRITEDATA, this);
    curl_easy_setopt(easy_, CURLOPT_SSLVERSION, static_cast<long>(CURL_SSLVERSION_TLSv1_2));
    curl_easy_setopt(easy_, CURLOPT_CAINFO, nullptr);
    set_trust();
    curl_easy_setopt(easy_, CURLOPT_SSL_CTX_FUNCTION, &transfer::on_tls);
    curl_easy_setopt(easy_, CURLOPT_SSL_CTX_DATA, this);
    curl_easy_setopt(easy_, CURLOPT_SOCKOPTFUNCTION, &transfer::on_socket);
    curl_easy_setopt(easy_, CURLOPT_SOCKOPTDATA, this);
    if (!request_.verifies_server)
      for (const auto check : {CURLOPT_SSL_VERIFYPEER, CURLOPT_SSL_VERIFYHOST}) curl_easy_setopt(easy_, check, 0L);
    request_.mail ? prepare_mail(*request_.mail) : prepare_http();
    set_time_limits();
  }

  ~transfer() {
    curl_easy_cleanup(easy_);
    curl_slist_free_all(headers_);
  }
  transfer(const transfer&) = delete;
  transfer& operator=(const transfer&) = delete;

  CURL* handle() const noexcept { return easy_; }

  // Sends an e-mail on the calling thread. `stop` ends it early.
  response send_mail(std::stop_token stop) {
    stop_ = std::move(stop);
    return finish(curl_easy_perform(easy_));
  }

  // Called when libcurl has finished with `result`. If the response is a redirect that may be followed, prepares the handle for the new URL
  // and returns true. The caller must then run the handle again.
  bool is_redirected(CURLcode result) {
    const auto s = status();
    if (!request_.follows_redirects || result != CURLE_OK || (s != 307 && s != 308) || redirects_ >= redirects_max) return false;
    const char* to = info<const char*>(CURLINFO_REDIRECT_URL);
    if (to == nullptr) return false;
    curl_url_parts before, next;
    if (!before.read(request_.url) || !next.read(to)) return false;
    const auto scheme = next.part(CURLUPART_SCHEME);
    if (scheme != "https" && (scheme != "http" || before.part(CURLUPART_SCHEME) == "https")) return false;
    ++redirects_;
    if (next.server() != before.server()) request_.secret_headers.clear();
    request_.url = to;
    header_bytes_ = body_bytes_ = 0;
    header_done_ = tls_begun_ = sent_ = false;
    body_.clear();
    curl_easy_setopt(easy_, CURLOPT_URL, request_.url.c_str());
    set_headers();
    set_time_limits();
    return true;
  }

  // Returns the response. Rethrows an exception that a callback has thrown.
  response finish(CURLcode result) {
    if (result == CURLE_ABORTED_BY_CALLBACK) result = CURLE_OPERATION_TIMEDOUT;  // on_sending() aborts a request that is past its deadline
    if (thrown_) std::rethrow_exception(std::exchange(thrown_, nullptr));
    response a;
    a.status = status();
    a.sent = sent_;
    a.connected = sent_ || tls_begun_ || happened(CURLINFO_CONNECT_TIME_T) || happened(CURLINFO_PRETRANSFER_TIME_T);
    if (result != CURLE_OK) {
      a.failure_reason = failure_reason_of(result);
      a.error = error_code_of(result);
      if (sent_ && is_failure_to_connect(result))
        a.failure_reason = "the request got no response, and a second connection failed: " + a.failure_reason;
    }
    if (const auto wait_s = info<curl_off_t>(CURLINFO_RETRY_AFTER); wait_s > 0) a.retry_after = std::chrono::seconds(wait_s);
    a.body = std::move(body_);
    a.headers = std::move(received_headers_);
    return a;
  }

 private:
  void prepare_http() {
    curl_easy_setopt(easy_, CURLOPT_PROTOCOLS_STR, "http,https");
    curl_easy_setopt(easy_, CURLOPT_PATH_AS_IS, 1L);
    curl_easy_setopt(easy_, CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
    // libcurl sends Content-Length only if it is given a body. These methods need the header also for an empty one (RFC 9110, 8.6).
    if (request_.method == "POST" || request_.method == "PUT" || request_.method == "PATCH" || !request_.body.empty()) {
      curl_easy_setopt(easy_, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request_.body.size()));
      curl_easy_setopt(easy_, CURLOPT_POSTFIELDS, request_.body.c_str());
    }
    if (request_.signing) {
      curl_easy_setopt(easy_, CURLOPT_AWS_SIGV4, request_.signing->scope.c_str());
      curl_easy_setopt(easy_, CURLOPT_USERPWD, request_.signing->credentials.c_str());
    }
    if (request_.method == "HEAD") curl_easy_setopt(easy_, CURLOPT_NOBODY, 1L);
    if (request_.method != "POST") curl_easy_setopt(easy_, CURLOPT_CUSTOMREQUEST, request_.method.c_str());
    // If a reused connection closes without a response, libcurl sends the request again by itself, and reports only the second attempt.
    for (const auto option : {CURLOPT_FRESH_CONNECT, CURLOPT_FORBID_REUSE})
      curl_easy_setopt(easy_, option, is_safe_to_repeat(request_) ? 0L : 1L);
    curl_easy_setopt(easy_, CURLOPT_PREREQFUNCTION, &transfer::on_sending);
    curl_easy_setopt(easy_, CURLOPT_PREREQDATA, this);
    curl_easy_setopt(easy_, CURLOPT_HEADERFUNCTION, &transfer::on_header);
    curl_easy_setopt(easy_, CURLOPT_HEADERDATA, this);
    curl_easy_setopt(easy_, CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
    set_headers();
  }

  void prepare_mail(const smtp_envelope& mail) {
    curl_easy_setopt(easy_, CURLOPT_PROTOCOLS_STR, "smtp,smtps");
    curl_easy_setopt(easy_, CURLOPT_USE_SSL, static_cast<long>(mail.needs_tls ? CURLUSESSL_ALL : CURLUSESSL_NONE));
    curl_easy_setopt(easy_, CURLOPT_MAIL_FROM, mail.from.c_str());
    headers_ = curl_slist_append(nullptr, mail.to.c_str());
    curl_easy_setopt(easy_, CURLOPT_MAIL_RCPT, headers_);
    if (!mail.user.empty()) {
      curl_easy_setopt(easy_, CURLOPT_USERNAME, mail.user.c_str());
      curl_easy_setopt(easy_, CURLOPT_PASSWORD, mail.password.c_str());
    }
    curl_easy_setopt(easy_, CURLOPT_UPLOAD, 1L);
    curl_easy_setopt(easy_, CURLOPT_READFUNCTION, &transfer::on_read);
    curl_easy_setopt(easy_, CURLOPT_READDATA, this);
    // A server may take ten minutes to confirm a message (RFC 5321, 4.5.3.2.6). To give up earlier would send the message twice.
    constexpr long confirmation_limit_s = 600;
    curl_easy_setopt(easy_, CURLOPT_SERVER_RESPONSE_TIMEOUT, confirmation_limit_s);
    curl_easy_setopt(easy_, CURLOPT_NOPROGRESS, 0L);
    curl_easy_setopt(easy_, CURLOPT_XFERINFOFUNCTION, &transfer::on_mail_progress);
    curl_easy_setopt(easy_, CURLOPT_XFERINFODATA, this);
  }

  // Makes libcurl reuse a connection only for requests with the same trust store. libcurl cannot see the store that on_tls() installs, but
  // it does compare CA paths, so each store has a unique dummy path. TLS session resumption is off, because a resumed session presents no
  // certificate to verify.
  void set_trust() {
    const char* const mark = request_.trusted ? request_.trusted->mark.c_str() : nullptr;
    curl_easy_setopt(easy_, CURLOPT_CAPATH, mark);
    curl_easy_setopt(easy_, CURLOPT_PROXY_CAPATH, mark);
    curl_easy_setopt(easy_, CURLOPT_SSL_SESSIONID_CACHE, 0L);
  }

  void set_headers() {
    curl_slist_free_all(std::exchange(headers_, nullptr));
    const auto add = [&](const std::string& line) { headers_ = curl_slist_append(headers_, line.c_str()); };
    for (const auto& h : request_.headers) add(h);
    for (const auto& h : request_.secret_headers) add(h);
    if (request_.method != "GET" && !request_.content_type.empty()) add("Content-Type: " + request_.content_type);
    // Suppress "Expect: 100-continue", so that even a long body is sent at once. Signed requests are an exception, because libcurl 7 would
    // sign this header although it does not send it.
    if (!request_.signing) add("Expect:");
    curl_easy_setopt(easy_, CURLOPT_HTTPHEADER, headers_);
  }

  // One deadline applies to the whole exchange, including redirects.
  void set_time_limits() {
    curl_easy_setopt(easy_, CURLOPT_CONNECTTIMEOUT_MS, static_cast<long>(request_.connect_limit.count()));
    curl_easy_setopt(easy_, CURLOPT_LOW_SPEED_LIMIT, request_.stall_limit.count() > 0 ? 1L : 0L);
    curl_easy_setopt(easy_, CURLOPT_LOW_SPEED_TIME, static_cast<long>(request_.stall_limit.count()));
    if (request_.time_limit.count() == 0 || request_.mail) return;  // see on_mail_progress()
    const auto spent = std::chrono::duration_cast<milliseconds>(steady::now() - request_.began_at);
    curl_easy_setopt(easy_, CURLOPT_TIMEOUT_MS, static_cast<long>(std::max(milliseconds(1), request_.time_limit - spent).count()));
  }

  template <class T>
  T info(CURLINFO which) const {
    T value{};
    curl_easy_getinfo(easy_, which, &value);
    return value;
  }

  bool is_overdue() const { return request_.time_limit.count() > 0 && steady::now() - request_.began_at >= request_.time_limit; }

  bool happened(CURLINFO what) const { return info<curl_off_t>(what) > 0; }

  // Returns the status of the response, or 0 if only a 1xx response or an incomplete header has arrived.
  unsigned status() const { return header_done_ || request_.mail ? static_cast<unsigned>(info<long>(CURLINFO_RESPONSE_CODE)) : 0; }

  std::string failure_reason_of(CURLcode result) const {
    if (too_long_) return "the response is too long";
    std::string why = error_[0] != '\0' ? error_ : curl_easy_strerror(result);
    switch (result) {
      case CURLE_OPERATION_TIMEDOUT: return "timed out while " + current_phase();
      case CURLE_PEER_FAILED_VERIFICATION: {
        const auto verify_result = info<long>(CURLINFO_SSL_VERIFYRESULT);
        const std::string failed = "certificate verify failed: ", of_curl = "SSL: ";
        if (verify_result != X509_V_OK && verify_result != X509_V_ERR_UNSPECIFIED)
          return failed + X509_verify_cert_error_string(verify_result);
        return failed + why.substr(why.starts_with(of_curl) ? of_curl.size() : 0);
      }
      case CURLE_SSL_CONNECT_ERROR: return "TLS handshake failed: " + why;
      case CURLE_COULDNT_CONNECT:
        if (const auto number = info<long>(CURLINFO_OS_ERRNO); number != 0) return std::strerror(static_cast<int>(number));
        return why;
      default: return why;
    }
  }

  std::string current_phase() const {
    if (happened(CURLINFO_STARTTRANSFER_TIME_T)) return "reading the response";
    if (sent_ || happened(CURLINFO_PRETRANSFER_TIME_T)) return "waiting for the response";
    if (tls_begun_) return "performing the TLS handshake";
    return happened(CURLINFO_NAMELOOKUP_TIME_T) ? "connecting" : "resolving the host name";
  }

  // Runs `call`, and stores any exception, because exceptions must not propagate through libcurl. Returns false if `call` threw.
  bool guarded(const auto& call) {
    try {
      call();
      return true;
    } catch (...) {
      thrown_ = std::current_exception();
      return false;
    }
  }

  // Called before each attempt to send the request. It sets `sent_`, because the server may have received the request from then on. Asking
  // libcurl afterwards would not be enough, because libcurl reports only on its last attempt.
  static int on_sending(void* self, char*, char*, int, int) {
    auto& t = *static_cast<transfer*>(self);
    if (t.is_overdue()) return CURL_PREREQFUNC_ABORT;
    t.sent_ = true;
    return CURL_PREREQFUNC_OK;
  }

  // Returns 1 to abort. The time limit of an e-mail ends when its last byte has been sent.
  static int on_mail_progress(void* self, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
    const auto& t = *static_cast<transfer*>(self);
    return t.stop_.stop_requested() || (t.sent_bytes_ < t.request_.body.size() && t.is_overdue()) ? 1 : 0;
  }

  static std::size_t on_read(char* bytes, std::size_t size, std::size_t n, void* self) {
    auto& t = *static_cast<transfer*>(self);
    const auto copied = t.request_.body.copy(bytes, size * n, t.sent_bytes_);
    t.sent_bytes_ += copied;
    return copied;
  }

  static std::size_t on_header(char* line, std::size_t size, std::size_t n, void* self) {
    auto& t = *static_cast<transfer*>(self);
    t.header_bytes_ += size * n;
    t.too_long_ = t.header_bytes_ > header_bytes_max;
    const std::string_view text(line, size * n);
    if (text == "\r\n" || text == "\n") t.header_done_ = t.info<long>(CURLINFO_RESPONSE_CODE) >= 200;
    return !t.too_long_ && t.guarded([&] { t.handle_header(text); }) ? size * n : 0;
  }

  void handle_header(std::string_view line) {
    if (line.starts_with("HTTP/")) received_headers_.clear();  // the earlier headers belong to a 1xx response or a redirect
    const auto colon = line.find(':');
    if (colon == std::string_view::npos) return;
    const auto begin = std::min(line.find_first_not_of(" \t", colon + 1), line.size());
    const auto end = std::max(line.find_last_not_of(" \t\r\n") + 1, begin);
    const auto name = line.substr(0, colon), text = line.substr(begin, end - begin);
    if (request_.on_header) request_.on_header(name, text);
    if (request_.keeps_headers) received_headers_.push_back({std::string(name), std::string(text)});
  }

  static std::size_t on_body(char* bytes, std::size_t size, std::size_t n, void* self) {
    auto& t = *static_cast<transfer*>(self);
    const std::string_view piece(bytes, size * n);
    t.body_bytes_ += piece.size();
    t.too_long_ = t.body_bytes_ > t.request_.body_bytes_max;
    return !t.too_long_ && t.guarded([&] { t.handle_chunk(piece); }) ? piece.size() : 0;
  }

  void handle_chunk(std::string_view piece) {
    if (on_chunk_) return on_chunk_(status(), piece);
    body_ += piece;
  }

  // Sets close-on-exec, because a child process would otherwise keep the connection open.
  static int on_socket(void* self, curl_socket_t socket, curlsocktype) {
    ::fcntl(socket, F_SETFD, FD_CLOEXEC);
    if (auto& t = *static_cast<transfer*>(self); t.stop_.stop_possible()) t.interruptions_.emplace_back(socket, t.stop_);
    return CURL_SOCKOPT_OK;
  }

  static CURLcode on_tls(CURL*, void* ssl_context, void* self) {
    auto& t = *static_cast<transfer*>(self);
    t.tls_begun_ = true;
    SSL_CTX_set_mode(static_cast<SSL_CTX*>(ssl_context), SSL_MODE_RELEASE_BUFFERS);  // saves 32 KiB for each idle connection
    if (t.request_.trusted) SSL_CTX_set1_cert_store(static_cast<SSL_CTX*>(ssl_context), t.request_.trusted->store.get());
    return CURLE_OK;
  }

  request request_;
  const chunk_handler on_chunk_;
  CURL* const easy_ = make_handle();
  curl_slist* headers_ = nullptr;  // for an e-mail, this list holds the recipient
  int redirects_ = 0;
  std::size_t header_bytes_ = 0, body_bytes_ = 0, sent_bytes_ = 0;
  bool tls_begun_ = false, sent_ = false, header_done_ = false, too_long_ = false;
  std::string body_;
  std::vector<http_header> received_headers_;
  std::exception_ptr thrown_;
  std::stop_token stop_;
  std::list<interruption> interruptions_;
  char error_[CURL_ERROR_SIZE] = {};
};

struct exchange {
  exchange(request r, client::response_callback d) : what(std::move(r)), done(std::move(d)) {}
  transfer what;
  client::response_callback done;
};

}  // namespace

response send_and_wait(request r, chunk_handler on_chunk) {
  transfer t(std::move(r), std::move(on_chunk));
  CURLcode result = CURLE_OK;
  do result = curl_easy_perform(t.handle());
  while (t.is_redirected(result));
  return t.finish(result);
}

void check_url(const std::string& setting, const std::string& url, const std::string& scheme) {
  const auto no_url = "is not a URL; the format is " + scheme + "s://host:port/path";
  const auto reject = [&](const std::string& why) { throw std::invalid_argument(setting + " " + why); };
  if (url.find("://") != std::string::npos && !url.starts_with(scheme + "://") && !url.starts_with(scheme + "s://"))
    reject("must begin with " + scheme + ":// or " + scheme + "s://");
  const auto parts = parse_url(url);
  if (!parts || !curl_url_parts().read(url)) reject(no_url);
  if (parts->has_user) reject("must not contain a user name or password");
}

bool is_loopback(const std::string& url) {
  const auto parts = parse_url(url);
  return parts && parts->is_loopback();
}

class client::loop {
 public:
  loop() : thread_([this] { run(); }) {}
  ~loop() {
    stopping_ = true;
    transfers_.wake();
    thread_.join();
    for (auto& m : mails_) m.sender.request_stop();
    for (auto& m : mails_) m.sender.join();
    for (auto& m : mails_) m.report();
    for (auto& [easy, e] : in_flight_) transfers_.remove(easy);
    for (auto& [easy, e] : in_flight_) e->done({.sent = true});
    for (auto& [r, done] : submitted_) done({});
  }
  loop(const loop&) = delete;
  loop& operator=(const loop&) = delete;

  void send(request r, response_callback done) {
    if (r.is_counted) {
      if (exchanges_.fetch_add(1) >= exchanges_max) {
        --exchanges_;
        return done({0, "too many requests are in flight"});
      }
      done = [this, callback = std::move(done)](response a) {
        --exchanges_;
        callback(std::move(a));
      };
    }
    unique_lock lock(mutex_);
    submitted_.emplace_back(std::move(r), std::move(done));
    const bool is_first = submitted_.size() == 1;
    lock.unlock();
    if (is_first) transfers_.wake();
  }

  void call_after(milliseconds delay, std::function<void()> what) {
    {
      const lock_guard lock(mutex_);
      timers_.emplace(steady::now() + delay, std::move(what));
    }
    transfers_.wake();
  }

 private:
  void run() {
    ::pthread_setname_np(::pthread_self(), "outbound");
    while (!stopping_) {
      start_submitted();
      call_due();
      for (const auto& [easy, result] : transfers_.advance(time_to_next_timer())) finish(easy, result);
    }
  }

  void start_submitted() {
    std::vector<std::pair<request, response_callback>> taken;
    {
      const lock_guard lock(mutex_);
      taken.swap(submitted_);
    }
    for (auto& [r, done] : taken) {
      if (r.mail) {
        start_mail(std::move(r), std::move(done));
        continue;
      }
      auto e = std::make_unique<exchange>(std::move(r), std::move(done));
      auto* const easy = e->what.handle();
      in_flight_.emplace(easy, std::move(e));
      curl_easy_setopt(easy, CURLOPT_BUFFERSIZE, receive_buffer_bytes);
      transfers_.add(easy);
    }
  }

  // libcurl blocks while it waits for a mail server's last replies, also among concurrent transfers. So each e-mail has its own thread.
  // The senders of notifications limit their number.
  void start_mail(request r, response_callback done) {
    const auto m = mails_.emplace(mails_.end());
    m->done = std::move(done);
    try {
      m->sender = std::jthread([this, m, r = std::move(r)](std::stop_token stop) mutable {
        {
          transfer sending(std::move(r));
          m->outcome = sending.send_mail(std::move(stop));
          call_after({}, [m] { m->report(); });
        }  // waits for the reply to QUIT
        call_after({}, [this, m] { mails_.erase(m); });
      });
    } catch (const std::system_error& e) {
      m->done({0, e.what()});
      mails_.erase(m);
    }
  }

  void call_due() {
    for (;;) {
      std::function<void()> what;
      {
        const lock_guard lock(mutex_);
        if (timers_.empty() || timers_.begin()->first > steady::now()) return;
        what = std::move(timers_.begin()->second);
        timers_.erase(timers_.begin());
      }
      what();
    }
  }

  void finish(CURL* easy, CURLcode result) {
    const auto at = in_flight_.find(easy);
    if (at->second->what.is_redirected(result)) return transfers_.add(easy);
    const auto e = std::move(at->second);
    in_flight_.erase(at);
    e->done(e->what.finish(result));
  }

  milliseconds time_to_next_timer() {
    const lock_guard lock(mutex_);
    return timers_.empty() ? milliseconds::max() : std::chrono::ceil<milliseconds>(timers_.begin()->first - steady::now());
  }

  // The size of each request's receive buffer. It is smaller than libcurl's default of 16 KiB, because every waiting request holds one.
  static constexpr long receive_buffer_bytes = 4096;

  struct mail_in_flight {
    void report() {
      if (done) std::exchange(done, nullptr)(std::move(outcome));
    }
    response_callback done;
    response outcome;
    std::jthread sender;
  };

  std::list<mail_in_flight> mails_;
  transfer_set transfers_;
  std::unordered_map<CURL*, std::unique_ptr<exchange>> in_flight_;
  mutex mutex_;
  std::vector<std::pair<request, response_callback>> submitted_ GUARDED_BY(mutex_);
  std::multimap<steady::time_point, std::function<void()>> timers_ GUARDED_BY(mutex_);
  std::atomic<std::size_t> exchanges_{0};
  std::atomic<bool> stopping_{false};
  std::thread thread_;  // declared last, because the thread uses all other members
};

client::client() {
  prepare_libcurl();
  loop_ = std::make_unique<loop>();
}
client::~client() = default;

void client::send(request r, response_callback done) { loop_->send(std::move(r), std::move(done)); }
void client::call_after(milliseconds delay, std::function<void()> what) { loop_->call_after(delay, std::move(what)); }

std::shared_ptr<const reloadable_trust> client::trust_of(const std::string& setting, const std::string& ca_file) {
  const lock_guard lock(mutex_);
  const auto at = std::find_if(trusts_.begin(), trusts_.end(), [&](const auto& t) { return t->is_of(setting, ca_file); });
  return at != trusts_.end() ? *at : trusts_.emplace_back(std::make_shared<reloadable_trust>(setting, ca_file));
}

std::vector<std::string> client::reload_trusts() {
  std::vector<std::string> kept;
  const lock_guard lock(mutex_);
  for (const auto& t : trusts_) {
    try {
      t->reload();
    } catch (const std::invalid_argument& e) { kept.emplace_back(e.what()); }
  }
  return kept;
}

}  // namespace crema::outbound
