// A Kafka request in progress, and the handlers, grouped by source file. requests.cpp maps APIs and versions to handlers. Everything runs
// on the feed's thread.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include <crema/result.hpp>
#include "core/feed/event_feed.hpp"
#include "http/access/authenticator.hpp"
#include "http/identity/audit_log.hpp"
#include "modules/kafka/settings.hpp"

namespace crema::kafka {

/// A Kafka message, as the crate kafka-protocol (codec/) decodes and encodes it. Fields have Kafka's names in snake case, and
/// codec/src/messages.rs lists them. A string in this tree may hold arbitrary bytes, so never print the tree as JSON.
using tree = nlohmann::json;

/// Reads an unsigned big-endian integer of up to four bytes.
std::uint32_t read_big_endian(std::string_view bytes) noexcept;

enum class message_kind : std::uint8_t { request, subscription, assignment };
/// Decodes a message. Pass a request without its size prefix; the result includes the `client_id` of the request's header. `entries_max`
/// limits the total number of entries in all lists of the message.
result<tree> decode(message_kind kind, std::string_view bytes, std::size_t entries_max);
/// An encoded response, in memory that the Rust crate has allocated. It is shared and not copied, because a Fetch response can be large.
struct encoded_frame {
  std::shared_ptr<const char> data;
  std::size_t size = 0;
};
/// Checks that the process may reserve as much address space as decode() can request. Otherwise throws std::runtime_error, with
/// instructions for the operator.
void require_address_space();

/// Error codes, with Kafka's names and numbers. The errors of consumer groups are in feed::group_error.
enum class error : std::int16_t {
  none = 0,
  offset_out_of_range = 1,
  unknown_topic_or_partition = 3,
  not_leader_or_follower = 6,
  topic_authorization_failed = 29,
  unsupported_sasl_mechanism = 33,
  illegal_sasl_state = 34,
  unsupported_version = 35,
  topic_already_exists = 36,
  invalid_request = 42,
  policy_violation = 44,
  transactional_id_authorization_failed = 53,
  sasl_authentication_failed = 58,
  fetch_session_id_not_found = 70,
  group_subscribed_to_topic = 86,
  unknown_topic_id = 100,
};

/// The state that all connections of the listener share.
struct broker {
  const listener_settings settings;
  feed::event_feed& events;
  const http::authenticator& auth;
  identity::audit_log* audit;  ///< null if the node has no audit log
  std::function<timestamp()> wall_clock;
  std::int64_t warn_at_ms = 0;  ///< the earliest time at which request::warn() may log its next line
};

/// One partition of a fetch.
struct fetched_partition {
  const feed::topic* of = nullptr;
  std::uint32_t partition = 0;
  std::uint64_t offset = 0;
  std::size_t bytes_max = 0;
  error why = error::none;
  std::string records = {};
  std::uint64_t count = 0;  ///< the number of events in `records`
  std::uint64_t next = 0;   ///< the offset that follows the last event in `records`
  /// The value of shard_index::revision() when `records` was read ahead of the client's next fetch. If an erasure, a restore or a recovery
  /// has changed the revision since then, the records are discarded.
  std::uint64_t revision = 0;
};

/// The state of one connection.
struct client {
  std::string host;
  std::string certificate_name;  ///< from the verified client certificate; empty without a certificate
  std::string mechanism;         ///< the mechanism of the SASL exchange in progress, if any
  /// Whether the next frame is a raw SASL token and not a request, as after version 0 of SaslHandshake.
  bool sends_bare_token = false;
  std::string token;                    ///< the client's token or API key, verified again for each request
  std::atomic<bool> is_closed = false;  ///< set by the listener's thread when the connection closes
  std::size_t fetches = 0;
  std::vector<fetched_partition> read_ahead;  ///< the records that the client will probably fetch next
};

struct reply {
  encoded_frame bytes;
  bool closes = false;            ///< whether to close the connection after sending `bytes`
  bool is_authenticated = false;  ///< true if the client has authenticated, or the node requires no authentication
  http::principal_ptr requester = {};
};

/// One request of a client. If a request is destroyed without a response, its connection is closed. The client then connects again, perhaps
/// to another node.
struct request {
  broker& at;
  const std::shared_ptr<client> from;
  std::function<void(reply)> send;  ///< passes the reply to the connection; any thread may call it
  std::string_view name = {};
  std::int16_t api = 0, version = 0;
  std::int32_t correlation = 0;
  tree body = {};
  http::principal_ptr requester = {};

  request(broker& b, std::shared_ptr<client> c, std::function<void(reply)> to) : at(b), from(std::move(c)), send(std::move(to)) {}
  ~request();
  request(const request&) = delete;
  request& operator=(const request&) = delete;

  /// Encodes and sends the response. Call it at most once. With `closes`, the connection is closed after the response.
  void answer(const tree& response, bool closes = false);
  /// Logs an error that the Kafka protocol cannot report to the client. Logs at most one line per second, because any client can cause such
  /// errors.
  void warn(const std::string& why) const;
};
using request_ptr = std::shared_ptr<request>;

/// Decodes and authenticates a request, and runs its handler. `frame` is the request without its size prefix.
void handle(const request_ptr& r, std::string_view frame);
/// Returns the string in the member `name`, or "" if the member is null.
std::string text_at(const tree& in, const char* name);

/// Sets `requester`. Returns false if the client must authenticate and has not.
bool identify(request& r);
bool may_read(const request& r, const feed::topic& t);
/// Writes a denial to the audit log.
void record_denial(const request& r, unsigned status, const std::string& what);
struct named_topic {
  const feed::topic* is = nullptr;  ///< null if the topic is unavailable; `why` then has the error
  error why = error::none;

  error error_of(std::int64_t partition) const { return is != nullptr && !is->has(partition) ? error::unknown_topic_or_partition : why; }
};
/// Finds the topic, if it exists and the client may read it.
named_topic find_topic(const request& r, const std::string& name);

// fetch.cpp
void fetch(const request_ptr& r);
void list_offsets(const request_ptr& r);

// groups.cpp
void join_group(const request_ptr& r);
void sync_group(const request_ptr& r);
void heartbeat(const request_ptr& r);
void leave_group(const request_ptr& r);
void offset_commit(const request_ptr& r);
void offset_delete(const request_ptr& r);
void offset_fetch(const request_ptr& r);
void list_groups(const request_ptr& r);
void describe_groups(const request_ptr& r);
void delete_groups(const request_ptr& r);

}  // namespace crema::kafka
