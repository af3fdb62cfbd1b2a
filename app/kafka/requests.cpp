#include "app/kafka/requests.hpp"

#include <algorithm>

#include "base/telemetry/log.hpp"

namespace crema::kafka {

namespace {

// Without acknowledgements there is no answer. Kafka then ends the connection, too.
void produce(const request_ptr& r) {
  if (r->body["acks"] == 0) return r->warn(writing_is_refused);
  tree topics;
  for (const auto& t : r->body["topic_data"]) {
    tree partitions;
    for (const auto& p : t["partition_data"])
      partitions.push_back(
          {{"index", p["index"]}, {"error_code", error::policy_violation}, {"base_offset", -1}, {"error_message", writing_is_refused}});
    topics.push_back({{"name", t["name"]}, {"partition_responses", std::move(partitions)}});
  }
  r->answer({{"responses", std::move(topics)}});
}

// An idempotent producer asks for this first. Refused here, it would never be told why.
void init_producer_id(const request_ptr& r) { r->answer({{"producer_id", 0}, {"producer_epoch", 0}}); }

// Frameworks create the topics that they read, and go on if these are there.
void create_topics(const request_ptr& r) {
  tree topics;
  for (const auto& t : r->body["topics"]) {
    const bool is_there = r->at.events.topics().find(text_at(t, "name")) != nullptr;
    topics.push_back(
        {{"name", t["name"]},
         {"error_code", is_there ? error::topic_already_exists : error::policy_violation},
         {"error_message", is_there ? "The topic is there already."
                                    : "Crema's topics are its systems and contexts; the setting kafka.aliases gives them more names."}});
  }
  r->answer({{"topics", std::move(topics)}});
}

void describe_configs(const request_ptr& r) {
  constexpr int topic_resource = 2, source_default = 5;
  constexpr std::pair<const char*, const char*> of_topics[] = {
      {"cleanup.policy", "delete"}, {"retention.ms", "-1"}, {"retention.bytes", "-1"}};
  tree results;
  for (const auto& asked : r->body["resources"]) {
    const auto found = asked["resource_type"] == topic_resource ? find_topic(*r, text_at(asked, "resource_name")) : named_topic{};
    const auto& keys = asked["configuration_keys"];
    tree configs;
    for (const auto& [key, is] : of_topics)
      if (found.is != nullptr && (keys.empty() || std::find(keys.begin(), keys.end(), key) != keys.end()))
        configs.push_back({{"name", key}, {"value", is}, {"read_only", true}, {"config_source", source_default}});
    results.push_back({{"error_code", found.why},
                       {"resource_type", asked["resource_type"]},
                       {"resource_name", asked["resource_name"]},
                       {"configs", std::move(configs)}});
  }
  r->answer({{"results", std::move(results)}});
}

void api_versions(const request_ptr& r);

struct known_request {
  std::string_view name;
  std::int16_t api, version_min, version_max;
  void (*handler)(const request_ptr&);
  bool is_for_everybody = false;
};

// Later versions name topics by ids, or belong to groups that the broker assigns.
// clang-format off
constexpr known_request known_requests[] = {
    {"Produce", 0, 3, 9, produce},  // librdkafka reads nothing unless this is listed
    {"Fetch", 1, 4, 12, fetch},
    {"ListOffsets", 2, 1, 6, list_offsets},
    {"Metadata", 3, 0, 9, metadata},
    {"OffsetCommit", 8, 2, 8, offset_commit},
    {"OffsetFetch", 9, 1, 8, offset_fetch},
    {"FindCoordinator", 10, 0, 4, find_coordinator},
    {"JoinGroup", 11, 0, 7, join_group},
    {"Heartbeat", 12, 0, 4, heartbeat},
    {"LeaveGroup", 13, 0, 4, leave_group},
    {"SyncGroup", 14, 0, 5, sync_group},
    {"DescribeGroups", 15, 0, 5, describe_groups},
    {"ListGroups", 16, 0, 4, list_groups},
    {"SaslHandshake", 17, 0, 1, sasl_handshake, true},
    {"ApiVersions", 18, 0, 4, api_versions, true},
    {"CreateTopics", 19, 2, 6, create_topics},
    {"InitProducerId", 22, 0, 4, init_producer_id},
    {"DescribeConfigs", 32, 1, 4, describe_configs},
    {"SaslAuthenticate", 36, 0, 2, sasl_authenticate, true},
    {"DeleteGroups", 42, 0, 2, delete_groups},
};
// clang-format on

tree listed_versions(error why) {
  tree all;
  for (const auto& k : known_requests) all.push_back({{"api_key", k.api}, {"min_version", k.version_min}, {"max_version", k.version_max}});
  return {{"error_code", why}, {"api_keys", std::move(all)}};
}

void api_versions(const request_ptr& r) { r->answer(listed_versions(error::none)); }

}  // namespace

std::string text_at(const tree& in, const char* name) { return in.at(name).is_null() ? std::string() : in.at(name).get<std::string>(); }

request::~request() {
  if (send) send({{}, true});
}

void request::answer(const tree& response, bool closes) {
  auto bytes = encode_response(api, version, correlation, response);
  std::exchange(send, nullptr)({std::move(bytes), closes, who != nullptr || !at.people.asks()});
}

void request::warn(const std::string& why) const {
  if (at.events.now_ms() < at.warn_at_ms) return;
  at.warn_at_ms = at.events.now_ms() + 1000;
  telemetry::log(telemetry::level::warn, "a request of a Kafka client is refused", {{"client", from->host}, {"reason", why}});
}

void handle(const request_ptr& r, std::string_view frame) {
  if (frame.size() < 8) return r->warn("It is too short for a request.");
  r->api = static_cast<std::int16_t>(read_big_endian(frame.substr(0, 2)));
  r->version = static_cast<std::int16_t>(read_big_endian(frame.substr(2, 2)));
  r->correlation = static_cast<std::int32_t>(read_big_endian(frame.substr(4, 4)));
  const auto* const k =
      std::find_if(std::begin(known_requests), std::end(known_requests), [&](const auto& row) { return row.api == r->api; });
  if (k == std::end(known_requests))
    return r->warn("The API key " + std::to_string(r->api) + " is not supported; ApiVersions lists those that are.");
  r->name = k->name;
  const bool is_known = identify(*r);
  if (r->version < k->version_min || r->version > k->version_max) {
    if (k->handler != api_versions)
      return r->warn(std::string(k->name) + " is not supported in version " + std::to_string(r->version) + "; use a newer client.");
    r->version = 0;  // which every client reads
    return r->answer(listed_versions(error::unsupported_version));
  }
  if (!is_known && !k->is_for_everybody) {
    note_refusal(*r, 401, {});
    return r->warn("It has no token or API key that counts; set sasl.mechanism to PLAIN or OAUTHBEARER.");
  }
  auto decoded = decode(message_kind::request, frame, r->at.settings.request_entries_max);
  if (!decoded) return r->warn(std::string(k->name) + " cannot be read: " + decoded.why().detail);
  r->body = std::move(*decoded);
  k->handler(r);
}

}  // namespace crema::kafka
