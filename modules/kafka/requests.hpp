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

/// A message, by the crate kafka-protocol (codec/). Fields have Kafka's names in snake case; codec/src/messages.rs lists them. A text of
/// such a tree may be any bytes, so it is never printed as JSON.
using tree = nlohmann::json;

/// Reads up to four bytes.
std::uint32_t read_big_endian(std::string_view bytes) noexcept;

enum class message_kind : std::uint8_t { request, subscription, assignment };
/// A request comes without its size, and gets the `client_id` of its header. `entries_max`: of all its lists together.
result<tree> decode(message_kind kind, std::string_view bytes, std::size_t entries_max);
/// Bytes that the crate has made: the answer to a fetch is too large to be copied once more.
struct encoded_frame {
  std::shared_ptr<const char> data;
  std::size_t size = 0;
};
/// Throws std::runtime_error, which says what to do, where the process may not reserve the address space that decode() can ask for.
void require_address_space();

/// Kafka's names and numbers; those of groups are feed::group_error.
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

/// What all connections share.
struct broker {
  const listener_settings settings;
  feed::event_feed& events;
  const http::authenticator& auth;
  identity::audit_log* audit;  ///< nullptr: there is none
  std::function<timestamp()> wall_clock;
  std::int64_t warn_at_ms = 0;  ///< not before
};

/// One partition of a fetch.
struct fetched_partition {
  const feed::topic* of = nullptr;
  std::uint32_t partition = 0;
  std::uint64_t offset = 0;
  std::size_t bytes_max = 0;
  error why = error::none;
  std::string records = {};
  std::uint64_t count = 0;     ///< of the records
  std::uint64_t next = 0;      ///< the offset after them
  std::uint64_t revision = 0;  ///< of their shard, before they were read ahead
};

/// The state of one connection.
struct client {
  std::string host;
  std::string certificate_name;                 ///< from the verified client certificate; empty: none
  std::string mechanism;                        ///< of a SASL exchange that is under way
  bool sends_bare_token = false;                ///< next, and not in a request: as after version 0 of SaslHandshake
  std::string token;                            ///< or API key; verified with each request
  std::atomic<bool> may_have_executed = false;  ///< set by the sockets' thread
  std::size_t fetches = 0;
  std::vector<fetched_partition> read_ahead;  ///< what it will probably ask for next
};

struct reply {
  encoded_frame bytes;
  bool closes = false;            ///< the connection, after these bytes
  bool is_authenticated = false;  ///< authenticated, or no authentication is required
  http::principal_ptr requester = {};
};

/// A request that goes without an answer ends its connection. The client then connects again, perhaps to another node.
struct request {
  broker& at;
  const std::shared_ptr<client> from;
  std::function<void(reply)> send;  ///< any thread
  std::string_view name = {};
  std::int16_t api = 0, version = 0;
  std::int32_t correlation = 0;
  tree body = {};
  http::principal_ptr requester = {};

  request(broker& b, std::shared_ptr<client> c, std::function<void(reply)> to) : at(b), from(std::move(c)), send(std::move(to)) {}
  ~request();
  request(const request&) = delete;
  request& operator=(const request&) = delete;

  /// Call at most once.
  void answer(const tree& response, bool closes = false);
  /// Logs an error that the protocol cannot express. At most one line per second, since any client can cause one.
  void warn(const std::string& why) const;
};
using request_ptr = std::shared_ptr<request>;

/// `frame`: without its size.
void handle(const request_ptr& r, std::string_view frame);
/// Empty for null.
std::string text_at(const tree& in, const char* name);

/// Sets `requester`. Returns false if the client must authenticate and has not.
bool identify(request& r);
bool may_read(const request& r, const feed::topic& t);
/// Writes a denial to the audit log.
void record_denial(const request& r, unsigned status, const std::string& what);
struct named_topic {
  const feed::topic* is = nullptr;  ///< nullptr: `why` says why not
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
