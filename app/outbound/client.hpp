// An HTTP and SMTP client on libcurl, synchronous or asynchronous. Start here.
//
// Uses HTTP/1.1 and the usual proxy variables (http_proxy, https_proxy, all_proxy, no_proxy). TLS needs version 1.2 or newer, and a
// certificate for the host from a CA of request::trusted. Follows up to redirects_max redirects that keep the method (307, 308), but never
// from https:// to http://. A redirect to another server drops request::secret_headers. Only requests with the same trust share a
// connection.
//
// If a connection that was used before ends without an answer, libcurl sends the request again, also a POST. So only what is safe to
// repeat gets such a connection: a GET or a request with an Idempotency-Key, unless request::is_repeatable says otherwise.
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
/// `ca_file` holds one or more certificates in PEM; empty: the system's only. Throws std::invalid_argument with one sentence, which begins
/// with `setting`, where it cannot be read or holds none.
std::shared_ptr<const trust> read_trust(const std::string& setting, const std::string& ca_file);

/// A setting's trust store, which can be reloaded at run time. Requests in flight keep the old one. Thread-safe.
class reloadable_trust {
 public:
  reloadable_trust(const std::string& setting, const std::string& ca_file)
      : setting_(setting), ca_file_(ca_file), present_(read_trust(setting, ca_file)) {}

  std::shared_ptr<const trust> present() const;
  /// Reloads the files. Throws as read_trust does, also if the system's CA file has disappeared, and then keeps the current trust store.
  void reload();

  bool is_of(const std::string& setting, const std::string& ca_file) const { return setting_ == setting && ca_file_ == ca_file; }

 private:
  const std::string setting_, ca_file_;
  mutable mutex mutex_;
  std::shared_ptr<const trust> present_ GUARDED_BY(mutex_);
};

using std::chrono::milliseconds;

inline constexpr int redirects_max = 5;
inline constexpr std::size_t header_bytes_max = 256U << 10U;  ///< of an answer

struct smtp_envelope {
  std::string from, to;
  std::string user, password;  ///< empty: no authentication
  bool needs_tls = true;
};

/// For AWS Signature Version 4.
struct aws_signing {
  std::string scope;        ///< "aws:amz:REGION:SERVICE"
  std::string credentials;  ///< "KEY_ID:SECRET"
};

struct request {
  std::string method = "POST";
  std::string url{};
  std::vector<std::string> headers{};         ///< "Name: value"
  std::vector<std::string> secret_headers{};  ///< for this server only
  std::string body{};
  std::string content_type = "application/json";  ///< empty: `headers` have it, or there is none
  std::shared_ptr<const trust> trusted{};         ///< null: no https:// server is trusted
  milliseconds connect_limit{5000};
  milliseconds time_limit{5000};            ///< for the whole exchange, from looking up the name; 0: none once it is connected
  std::size_t body_bytes_max = 64U << 10U;  ///< of the answer; beyond it the exchange ends
  bool bypasses_proxies = false;            ///< goes straight to its server, whatever the environment says
  std::function<void(std::string_view name, std::string_view value)> on_header{};  ///< called for each response header
  std::optional<smtp_envelope> mail{};  ///< set: the body is an e-mail, and the answer's status the last reply of SMTP
  bool is_counted = true;               ///< against client::exchanges_max; false where the sender has a limit of its own
  std::optional<bool> is_repeatable{};  ///< whether it may be sent twice; nothing: as its method and headers say
  bool follows_redirects = true;
  std::optional<aws_signing> signing{};
  bool verifies_server = true;  ///< false only for a probe of a local process, which sends no secret
  bool keeps_headers = false;   ///< in answer::headers
  std::chrono::steady_clock::time_point began_at = std::chrono::steady_clock::now();  ///< `time_limit` counts from here
};

struct answer {
  unsigned status = 0;           ///< 0: there was none
  std::string failure_reason{};  ///< why the response is missing or incomplete
  std::string_view error{};      ///< the same as a short code: "timeout"; empty: no error
  bool connected = false;
  bool sent = false;                          ///< the server may have got the request, and carried it out
  std::optional<milliseconds> retry_after{};  ///< as the server wishes, in seconds or as a date
  std::string body{};                         ///< unless it is streamed to a callback
  std::vector<http_header> headers{};
};

/// Takes a piece of the body of an answer with that status; also of a redirect that is then followed.
using chunk_handler = std::function<void(unsigned status, std::string_view piece)>;
/// `on_chunk`: else the body is kept in the answer. Throws what `on_chunk` and request::on_header throw.
answer send_and_wait(request r, chunk_handler on_chunk = nullptr);

/// Throws std::invalid_argument with one sentence, which begins with the setting's name, where nothing can be sent to the URL.
void check_url(const std::string& setting, const std::string& url, const std::string& scheme = "http");
bool is_loopback(const std::string& url);

/// Runs a node's outbound requests concurrently on one thread, and reuses connections. Holds the trust stores of all its users, so that
/// they are reloaded together.
class client {
 public:
  static constexpr std::size_t exchanges_max = 4096;  ///< concurrent; further ones fail at once
  using response_callback = std::function<void(answer)>;

  client();
  /// Fails the requests in flight, and cancels delayed calls. Must not run on the client's thread.
  ~client();
  client(const client&) = delete;
  client& operator=(const client&) = delete;

  /// Any thread. `done` is called once, by the client's thread, its destructor, or (beyond the limit) here. It must not throw or block.
  void send(request r, response_callback done);
  /// Runs `what` on the client's thread after `delay`, unless the client is destroyed first. Thread-safe.
  void call_after(milliseconds delay, std::function<void()> what);

  /// For the https:// requests of a setting; one for each setting and file. Any thread. Throws as read_trust does.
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
