// An HTTP and SMTP client on libcurl, synchronous or asynchronous. Start here.
//
// Uses HTTP/1.1 and the usual proxy variables (http_proxy, https_proxy, all_proxy, no_proxy). TLS needs version 1.2 or newer, and a
// certificate for the host from a CA of request::trusted. Follows up to redirects_max redirects that keep the method (307, 308), but never
// from https:// to http://. A redirect to another server drops request::secret_headers. Only requests with the same trust store share a
// connection.
//
// If a reused connection closes without a response, libcurl sends the request again, even a POST. So only a request that is safe to repeat
// may reuse a connection: a GET, or a request with an Idempotency-Key. request::is_repeatable overrides this rule.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <crema/external/http_message.hpp>

#include "core/base/process/mutex.hpp"

namespace crema::outbound {

/// A trust store for https:// servers: the system's CAs from OpenSSL's default locations (or SSL_CERT_FILE and SSL_CERT_DIR), plus those of
/// a file. Immutable and thread-safe.
struct trust;
/// Loads a trust store. `ca_file` holds one or more certificates in PEM; if it is empty, only the system's CAs are trusted. Throws
/// std::invalid_argument if the file cannot be read or holds no certificate. The message begins with `setting`.
std::shared_ptr<const trust> read_trust(const std::string& setting, const std::string& ca_file);

/// A setting's trust store, which can be reloaded at run time. Requests in flight keep using the old store. Thread-safe.
class reloadable_trust {
 public:
  reloadable_trust(const std::string& setting, const std::string& ca_file)
      : setting_(setting), ca_file_(ca_file), current_(read_trust(setting, ca_file)) {}

  std::shared_ptr<const trust> current() const;
  /// Reloads the CA files. If a file is unusable, or the system's CA file has disappeared, throws std::invalid_argument and keeps the
  /// current trust store.
  void reload();

  bool is_of(const std::string& setting, const std::string& ca_file) const { return setting_ == setting && ca_file_ == ca_file; }

 private:
  const std::string setting_, ca_file_;
  mutable mutex mutex_;
  std::shared_ptr<const trust> current_ GUARDED_BY(mutex_);
};

using std::chrono::milliseconds;

inline constexpr int redirects_max = 5;
inline constexpr std::size_t header_bytes_max = 256U << 10U;  ///< the limit for all headers of a response

struct smtp_envelope {
  std::string from, to;
  std::string user, password;  ///< empty if the server needs no authentication
  bool needs_tls = true;
};

/// The credentials for signing a request with AWS Signature Version 4.
struct aws_signing {
  std::string scope;        ///< "aws:amz:REGION:SERVICE"
  std::string credentials;  ///< "KEY_ID:SECRET"
};

struct request {
  std::string method = "POST";
  std::string url{};
  std::vector<std::string> headers{};         ///< "Name: value"
  std::vector<std::string> secret_headers{};  ///< headers that are dropped at a redirect to another server
  std::string body{};
  std::string content_type = "application/json";  ///< if empty, this member adds no Content-Type header
  std::shared_ptr<const trust> trusted{};         ///< if null, no https:// server is trusted
  milliseconds connect_limit{5000};
  /// The limit for the whole exchange, including name resolution. With 0, only `connect_limit` applies.
  milliseconds time_limit{5000};
  /// If not 0, the exchange fails when it has transferred nothing for this long. Use it in place of `time_limit` for bodies of any size.
  std::chrono::seconds stall_limit{0};
  std::size_t body_bytes_max = 64U << 10U;  ///< the limit for the response body; a longer body fails the exchange
  bool bypasses_proxies = false;            ///< connect directly, and ignore the proxy variables
  std::function<void(std::string_view name, std::string_view value)> on_header{};  ///< called for each response header
  /// If set, the body is sent as an e-mail, and the status of the response is the last SMTP reply code. `time_limit` then ends with the
  /// body's last byte, and the server has ten minutes to confirm the message.
  std::optional<smtp_envelope> mail{};
  /// Whether the request counts against client::exchanges_max. False if the sender enforces its own limit.
  bool is_counted = true;
  /// Whether the request may be sent twice. If it is not set, the method and the headers decide.
  std::optional<bool> is_repeatable{};
  bool follows_redirects = true;
  std::optional<aws_signing> signing{};
  bool verifies_server = true;  ///< false only for a probe of a local process, which sends no secret
  bool keeps_headers = false;   ///< whether the response includes its headers
  std::chrono::steady_clock::time_point began_at = std::chrono::steady_clock::now();  ///< `time_limit` counts from here
};

struct response {
  unsigned status = 0;           ///< 0 if no response was received
  std::string failure_reason{};  ///< why the response is missing or incomplete
  /// The reason as a short code, such as "timeout". Empty if there was no error.
  std::string_view error{};
  bool connected = false;
  bool sent = false;                          ///< the server may have received and executed the request
  std::optional<milliseconds> retry_after{};  ///< the Retry-After header, converted to a duration
  std::string body{};                         ///< empty if the body was streamed to a callback
  std::vector<http_header> headers{};
};

/// Receives a piece of a response body, with the response's status. It is also called for the body of a redirect that is then followed.
using chunk_handler = std::function<void(unsigned status, std::string_view piece)>;
/// Sends the request, and blocks until the response is complete. The body is passed to `on_chunk` if that is set, and is returned in the
/// response otherwise. Exceptions from `on_chunk` and request::on_header propagate to the caller.
response send_and_wait(request r, chunk_handler on_chunk = nullptr);

/// Throws std::invalid_argument if requests cannot be sent to the URL. The message begins with the setting's name.
void check_url(const std::string& setting, const std::string& url, const std::string& scheme = "http");
bool is_loopback(const std::string& url);

/// Runs a node's outbound requests concurrently on one thread, and reuses connections. Holds the trust stores of all its users, so that
/// they are reloaded together.
class client {
 public:
  static constexpr std::size_t exchanges_max = 4096;  ///< the limit of concurrent requests; further requests fail at once
  using response_callback = std::function<void(response)>;

  client();
  /// Fails the requests in flight, and cancels delayed calls. Must not run on the client's thread.
  ~client();
  client(const client&) = delete;
  client& operator=(const client&) = delete;

  /// Starts a request. Thread-safe. `done` is called exactly once, and must not throw or block. It normally runs on the client's thread. It
  /// runs in the destructor if the client is destroyed first, and inside this call if exchanges_max is reached.
  void send(request r, response_callback done);
  /// Runs `what` on the client's thread after `delay`, unless the client is destroyed first. Thread-safe.
  void call_after(milliseconds delay, std::function<void()> what);

  /// Returns the trust store for the https:// requests of a setting. Calls with the same setting and file share one store. Thread-safe.
  /// Throws as read_trust() does.
  std::shared_ptr<const reloadable_trust> trust_of(const std::string& setting, const std::string& ca_file);
  /// Reloads every trust store. New requests use connections made with the new stores; requests in flight are unaffected. Returns one error
  /// message for each store that stays unchanged because its file is unusable. Thread-safe.
  std::vector<std::string> reload_trusts();

 private:
  class loop;
  mutex mutex_;
  std::vector<std::shared_ptr<reloadable_trust>> trusts_ GUARDED_BY(mutex_);
  std::unique_ptr<loop> loop_;
};

}  // namespace crema::outbound
