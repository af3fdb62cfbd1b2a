#include "modules/kafka/requests.hpp"

#include <algorithm>
#include <set>
#include <stdexcept>

#include "core/base/telemetry/log.hpp"
#include "http/access/scope.hpp"
#include "http/identity/principal.hpp"
#include "modules/kafka/codec/crema_kafka.h"

namespace crema::kafka {

namespace {

constexpr const char* writing_is_rejected =
    "Crema's topics can only be read. Events result from commands, so send a command to the HTTP API (see /openapi.json).";

tree& node(void* handle) { return *static_cast<tree*>(handle); }

// The Rust codec reads and builds the JSON tree of a message through these callbacks. They must not throw, even for a JSON value of an
// unexpected type, because an exception cannot unwind through Rust code.
constexpr crema_kafka_tree tree_access{
    .add_member = [](void* n, crema_kafka_bytes name) -> void* { return &node(n)[std::string(name.data, name.size)]; },
    .set_list = [](void* n, std::size_t size) { node(n) = tree::array_t(size); },
    .set_number = [](void* n, std::int64_t number) { node(n) = number; },
    .set_bytes = [](void* n, crema_kafka_bytes bytes) { node(n) = std::string(bytes.data, bytes.size); },
    .member = [](void* n, crema_kafka_bytes name) -> void* {
      const auto at = node(n).find(std::string_view(name.data, name.size));
      return at == node(n).end() ? nullptr : &*at;
    },
    .entry = [](void* n, std::size_t index) -> void* { return node(n).is_array() ? &node(n)[index] : n; },
    .is_null = [](void* n) { return node(n).is_null(); },
    .size = [](void* n) { return node(n).size(); },
    .number = [](void* n) { return node(n).is_number() ? node(n).get<std::int64_t>() : std::int64_t{node(n) == true}; },
    .bytes =
        [](void* n) {
          const auto* const text = node(n).get_ptr<const std::string*>();
          return text == nullptr ? crema_kafka_bytes{} : crema_kafka_bytes{text->data(), text->size()};
        }};

// Encodes a response with its size prefix and header. Throws std::logic_error if `body` has a field that this version does not support.
encoded_frame encode_response(std::int16_t api, std::int16_t version, std::int32_t correlation, const tree& body) {
  tree out;
  if (const auto made = crema_kafka_encode(&tree_access, api, version, correlation, const_cast<tree*>(&body), &out); made.size > 0)
    return {{made.data, [size = made.size](const char* data) { crema_kafka_free(data, size); }}, made.size};
  throw std::logic_error("Kafka's response " + std::to_string(api) + " in version " + std::to_string(version) + ": " +
                         out.get<std::string>());
}

// Authentication by SASL or by a client certificate. Kafka clients have the same identities and permissions as HTTP clients of GET /events.

constexpr const char *plain = "PLAIN", *oauth_bearer = "OAUTHBEARER";

// Extracts the token from a SASL message, or returns "" if the message has none. PLAIN (RFC 4616) has two names and the password, separated
// by zero bytes. OAUTHBEARER (RFC 7628) has key-value pairs that each end with the byte 1.
std::string token_in(std::string_view message, std::string_view mechanism) {
  if (mechanism == plain)
    return std::count(message.begin(), message.end(), '\0') == 2 ? std::string(message.substr(message.rfind('\0') + 1)) : "";
  constexpr std::string_view before = "\1auth=Bearer ";
  const auto at = message.find(before);
  if (at == std::string_view::npos) return {};
  message.remove_prefix(at + before.size());
  return std::string(message.substr(0, message.find('\1')));
}

// Authenticates the client, and sets `r.requester`. Returns the reason for a rejection, or nullopt if the client is admitted.
std::optional<http::problem> verify_credential(request& r) {
  http::request shown;
  shown.certificate_name = r.from->certificate_name;
  shown.now = r.at.wall_clock();
  const bool by_token = r.at.auth.requires_credentials() && !r.from->token.empty();
  const auto authenticated = by_token ? r.at.auth.admit(r.from->token, shown.now) : r.at.auth.admit(shown);
  const auto* const rejected = std::get_if<http::problem>(&authenticated);
  r.requester = rejected != nullptr ? nullptr : std::get<http::principal_ptr>(authenticated);
  if (rejected == nullptr) return std::nullopt;
  return rejected->code == http::problem_code::stopped ? *rejected
                                                       : http::unauthorized("The token or API key is not valid. " + rejected->detail);
}

void sasl_handshake(const request_ptr& r) {
  const auto wanted = text_at(r->body, "mechanism");
  const bool is_known = wanted == plain || wanted == oauth_bearer;
  if (!is_known) r->warn("The client's SASL mechanism is not supported; set sasl.mechanism to PLAIN or OAUTHBEARER.");
  r->from->mechanism = wanted;
  r->from->sends_bare_token = r->version == 0;
  r->answer(
      {{"error_code", is_known ? error::none : error::unsupported_sasl_mechanism}, {"mechanisms", tree::array({plain, oauth_bearer})}},
      !is_known);
}

// Completes the SASL exchange that SaslHandshake began. Returns the reason for a rejection, or nullopt if the client is admitted.
std::optional<http::problem> sign_in(request& r, std::string_view message) {
  r.from->token = token_in(message, std::exchange(r.from->mechanism, {}));
  auto why = r.from->token.empty()
                 ? http::unauthorized("Send a token or an API key: as the password of PLAIN, or as the token of OAUTHBEARER.")
                 : verify_credential(r);
  if (!why) return why;
  if (why->code != http::problem_code::stopped) record_denial(r, 401, {});
  r.warn(why->detail);
  return why;
}

// Authenticates as Kafka did before version 1.0: the response is an empty frame on success, and the connection is closed on failure.
void handle_bare_token(request& r, std::string_view frame) {
  static constexpr char empty_frame[4] = {};
  r.name = "SaslHandshake";
  if (!sign_in(r, frame))
    std::exchange(r.send, nullptr)(
        {.bytes = {{std::shared_ptr<void>(), empty_frame}, sizeof empty_frame}, .is_authenticated = true, .requester = r.requester});
}

void sasl_authenticate(const request_ptr& r) {
  if (r->from->mechanism.empty()) {
    constexpr const char* why = "The client sent SaslAuthenticate without a handshake. Send SaslHandshake first.";
    r->warn(why);
    return r->answer({{"error_code", error::illegal_sasl_state}, {"error_message", why}}, true);
  }
  if (const auto why = sign_in(*r, text_at(r->body, "auth_bytes"))) {
    // Clients give up after a failed authentication, but connect again if the connection is closed without a response.
    if (why->code == http::problem_code::stopped) return;
    return r->answer({{"error_code", error::sasl_authentication_failed}, {"error_message", why->detail}}, true);
  }
  // Clients authenticate again before the session lifetime ends. The lifetime is capped because some clients store it in 32 bits.
  constexpr std::int64_t lifetime_s_max = 86'400;
  const auto left_s =
      r->requester ? std::clamp<std::int64_t>(r->requester->until_s - r->at.wall_clock().ms / 1000 - 1, 1, lifetime_s_max) : 0;
  r->answer({{"error_message", nullptr}, {"session_lifetime_ms", left_s * 1000}});
}

// Each node acts as a Kafka broker, and can serve every partition. Clients are directed to the shard's leader, which has new events first.

// A broker's id is the FNV-1a hash of the node's name, so all nodes compute the same id, even for a node that is down. Ids stay below 2^30,
// because Java's client derives a coordinator's id by subtracting the broker's id from 2^31.
std::int32_t broker_id(std::string_view name) noexcept {
  std::uint32_t hash = 2166136261U;
  for (const auto c : name) hash = (hash ^ static_cast<std::uint8_t>(c)) * 16777619U;
  return static_cast<std::int32_t>(hash % 1'000'000'000U);
}

// Returns the status of the shard's replicas as this node knows it, or null on a standalone node.
tree status_of(const feed::event_feed& events, std::uint32_t shard) {
  auto& whole = *events.systems().front().facade;
  return whole.others() == nullptr ? tree() : whole.shard(shard).cluster_status();
}

bool votes(const tree& member) { return member.at("role") == "leader" || member.at("role") == "follower"; }
bool has_replica(const tree& member) { return votes(member) || member.at("role") == "learner"; }

struct live_node {
  std::string name;     // the node's name in the cluster; a standalone node uses its address
  std::string address;  // the node's Kafka address; empty if the node has no Kafka listener
  std::vector<std::uint32_t> leads;

  std::int32_t id() const noexcept { return broker_id(name); }
  tree described() const {
    const auto colon = address.rfind(':');
    const auto host = address.starts_with('[') ? address.substr(1, colon - 2) : address.substr(0, colon);
    return {{"node_id", id()}, {"host", host}, {"port", std::stoi(address.substr(colon + 1))}};
  }
};
using node_list = std::vector<live_node>;  // the local node is first

const live_node* leader_of(const node_list& nodes, std::uint32_t shard) {
  for (const auto& n : nodes)
    if (!n.address.empty() && std::ranges::count(n.leads, shard) > 0) return &n;
  return nullptr;
}

node_list nodes_in(const feed::event_feed& events, const std::vector<node_response>& answers) {
  const auto status = status_of(events, 0);
  const auto address = events.listener_address();
  node_list nodes{{status.is_null() ? address : text_at(status, "node"), address, events.systems().front().led_shards()}};
  for (const auto& a : answers) {
    if (a.status != 200) continue;  // that node runs a program without the Kafka module
    const auto reported = tree::parse(a.body);
    nodes.push_back({text_at(reported, "node"), text_at(reported, "address"), reported.at("leads").get<std::vector<std::uint32_t>>()});
  }
  return nodes;
}

// Collects the address of each node and the shards that it leads, and passes this list to `Answer`. A node that cannot reach a majority
// sends no response: it would list only itself, and its clients would forget the other brokers.
template <void (*Answer)(request&, const node_list&)>
void with_nodes(const request_ptr& r) {
  const auto finish = [r](const std::vector<node_response>& of_others) {
    // An empty address means that the listener has stopped.
    if (const auto nodes = nodes_in(r->at.events, of_others); !nodes.front().address.empty()) Answer(*r, nodes);
  };
  auto& facade = r->at.events.systems().front().facade->shard(0);
  if (facade.others() == nullptr) return finish({});
  const auto post = r->at.events.poster();
  const auto ask = [finish, post, &facade] {
    facade.others()->ask_all({"GET", "/actuator/kafka", {}, {}},
                             [finish, post](const std::vector<node_response>& answers) { post([finish, answers] { finish(answers); }); });
  };
  facade.await_linearizable([post, ask](const std::optional<rejection>& why) {
    if (!why) post(ask);
  });
}

// Returns the topic's 16-byte id, which is the same on every node. As in Kafka, a topic gets a new id when its offsets start again. In
// Crema, that happens after a restore.
std::string topic_id(const request& r, const feed::topic& t) {
  const auto timeline = r.at.events.systems()[t.system].facade->timeline();
  const std::array halves{placement_hash(timeline) | 1U, placement_hash(t.name + "/" + t.key)};
  std::string id;
  for (const auto half : halves)
    for (unsigned shift = 64; shift > 0;) id += static_cast<char>(half >> (shift -= 8));
  return id;
}

// Returns the names of the requested topics. A request names a topic by its name, or else by its id. For each id that matches no readable
// topic, an error entry is added to `unknown`.
std::set<std::string> asked_topics(const request& r, tree& unknown) {
  std::set<std::string> names;
  const auto& all = r.at.events.topics().all();
  const auto& asked = r.body["topics"];
  for (const auto& t : asked) {
    const auto has_id = [&](const feed::topic& known) { return topic_id(r, known) == text_at(t, "topic_id") && may_read(r, known); };
    if (!text_at(t, "name").empty() || r.version < 12)
      names.insert(text_at(t, "name"));
    else if (const auto found = std::ranges::find_if(all, has_id); found != all.end())
      names.insert(found->name);
    else
      unknown.push_back({{"error_code", error::unknown_topic_id}, {"name", nullptr}, {"topic_id", t["topic_id"]}});
  }
  if (asked.is_null() || (r.version == 0 && asked.empty()))
    for (const auto& t : all)
      if (may_read(r, t)) names.insert(t.name);
  return names;
}

// A node is listed as a replica until it is removed from the shard. It is listed as in sync while it is a voter and responds.
tree replicas_of(const tree& status, const node_list& nodes) {
  tree all, in_sync, offline;
  if (status.is_null()) all = in_sync = tree::array({nodes.front().id()});
  for (const auto& member : status.is_null() ? status : status.at("nodes")) {
    if (!has_replica(member)) continue;
    const auto name = text_at(member, "node");
    const bool answers = std::ranges::count(nodes, name, &live_node::name) > 0;
    all.push_back(broker_id(name));
    if (!answers) offline.push_back(broker_id(name));
    if (answers && votes(member)) in_sync.push_back(broker_id(name));
  }
  return {{"replica_nodes", std::move(all)}, {"isr_nodes", std::move(in_sync)}, {"offline_replicas", std::move(offline)}};
}

void handle_metadata(request& r, const node_list& nodes) {
  tree brokers, topics;
  for (const auto& n : nodes)
    if (!n.address.empty()) brokers.push_back(n.described());
  std::vector<tree> replicas;  // by shard
  for (std::uint32_t shard = 0; shard < r.at.events.systems().front().shards.size(); ++shard)
    replicas.push_back(replicas_of(status_of(r.at.events, shard), nodes));
  const auto serving = [&](std::uint32_t shard) {
    const auto* const leader = leader_of(nodes, shard);
    return (leader != nullptr ? *leader : nodes.front()).id();
  };
  for (const auto& name : asked_topics(r, topics)) {
    const auto found = find_topic(r, name);
    tree partitions;
    for (std::uint32_t p = 0; found.is != nullptr && p < found.is->partitions(); ++p) {
      const auto shard = found.is->shard_of(p);
      partitions.emplace_back(replicas.at(shard)).update({{"partition_index", p}, {"leader_id", serving(shard)}});
    }
    topics.push_back({{"error_code", found.why}, {"name", name}, {"partitions", std::move(partitions)}});
    if (found.is != nullptr) topics.back()["topic_id"] = topic_id(r, *found.is);
  }
  r.answer({{"brokers", std::move(brokers)},
            {"cluster_id", r.at.events.systems().front().facade->timeline()},
            {"controller_id", serving(0)},
            {"topics", std::move(topics)}});
}

// Handles FindCoordinator. The key type 0 asks for a group coordinator. Any other key type asks for a transaction coordinator, and is
// rejected with an authorization error, because librdkafka retries any other error until its timeout.
void handle_coordinator(request& r, const node_list& nodes) {
  const auto none = [](const tree& code, const char* why) {
    return tree{{"error_code", code}, {"error_message", why}, {"node_id", -1}, {"port", -1}};
  };
  const auto* const leader = leader_of(nodes, 0);
  auto found =
      none(feed::group_error::coordinator_not_available,
           "The group coordinator is unavailable, because no node with kafka.listen leads the first shard. Set kafka.listen on all nodes.");
  if (leader != nullptr) found = leader->described();
  if (r.body["key_type"] != 0) found = none(error::transactional_id_authorization_failed, writing_is_rejected);
  if (r.version < 4) return r.answer(found);
  tree all;
  for (const auto& key : r.body["coordinator_keys"]) {
    found["key"] = key;
    all.push_back(found);
  }
  r.answer({{"coordinators", std::move(all)}});
}

// Rejects every write. With acks=0 the protocol has no response, so the connection is closed, as Kafka does after such an error.
void produce(const request_ptr& r) {
  if (r->body["acks"] == 0) return r->warn(writing_is_rejected);
  tree topics;
  for (const auto& t : r->body["topic_data"]) {
    tree partitions;
    for (const auto& p : t["partition_data"])
      partitions.push_back(
          {{"index", p["index"]}, {"error_code", error::policy_violation}, {"base_offset", -1}, {"error_message", writing_is_rejected}});
    topics.push_back({{"name", t["name"]}, {"partition_responses", std::move(partitions)}});
  }
  r->answer({{"responses", std::move(topics)}});
}

// An idempotent producer requests an id before it writes. The request succeeds, so that the producer goes on to Produce, whose error can
// carry an explanation.
void init_producer_id(const request_ptr& r) { r->answer({{"producer_id", 0}, {"producer_epoch", 0}}); }

// No topic is ever created. Some frameworks try to create the topics that they read, and continue after TOPIC_ALREADY_EXISTS.
void create_topics(const request_ptr& r) {
  tree topics;
  for (const auto& t : r->body["topics"]) {
    const bool is_there = r->at.events.topics().find(text_at(t, "name")) != nullptr;
    topics.push_back({{"name", t["name"]},
                      {"error_code", is_there ? error::topic_already_exists : error::policy_violation},
                      {"error_message", is_there ? "The topic already exists."
                                                 : "Topics cannot be created: Crema has one topic for each system and each context. Use "
                                                   "the setting kafka.aliases to give a topic another name."}});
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

// The partitions of which this node has a replica. Each has the size 0: topics are read from the journal, and have no files of their own.
void describe_log_dirs(const request_ptr& r) {
  const auto& events = r->at.events;
  std::vector<bool> is_here;  // by shard
  for (std::uint32_t shard = 0; shard < events.systems().front().shards.size(); ++shard) {
    const auto status = status_of(events, shard);
    const auto is_own = [&](const tree& member) { return member.at("node") == status.at("node") && has_replica(member); };
    is_here.push_back(status.is_null() || std::any_of(status.at("nodes").begin(), status.at("nodes").end(), is_own));
  }
  std::set<std::pair<std::string, std::int64_t>> asked;
  for (const auto& t : r->body["topics"])
    if (const auto* const known = find_topic(*r, text_at(t, "topic")).is)
      for (const auto& p : t["partitions"]) asked.emplace(known->name, p.get<std::int64_t>());
  tree topics;
  for (const auto& t : events.topics().all()) {
    tree partitions;
    for (std::uint32_t p = 0; p < t.partitions(); ++p)
      if (is_here.at(t.shard_of(p)) && (r->body["topics"].is_null() || asked.contains({t.name, p})))
        partitions.push_back({{"partition_index", p}});
    if (!partitions.empty() && may_read(*r, t)) topics.push_back({{"name", t.name}, {"partitions", std::move(partitions)}});
  }
  r->answer({{"results", tree::array({tree{{"log_dir", "/journal"}, {"topics", std::move(topics)}}})}});
}

void api_versions(const request_ptr& r);

struct known_request {
  std::string_view name;
  std::int16_t api, version_min, version_max;
  void (*handler)(const request_ptr&);
  bool has_public_access = false;
};

// The supported Kafka requests, with their ranges of versions. Later versions are left out, because they name topics by id, or need
// consumer groups whose partitions the broker assigns.
// clang-format off
constexpr known_request known_requests[] = {
    {"Produce", 0, 3, 9, produce},  // librdkafka does not consume from a broker that lists no Produce
    {"Fetch", 1, 4, 12, fetch},
    {"ListOffsets", 2, 1, 6, list_offsets},
    {"Metadata", 3, 0, 12, with_nodes<handle_metadata>},
    {"OffsetCommit", 8, 2, 8, offset_commit},
    {"OffsetFetch", 9, 1, 8, offset_fetch},
    {"FindCoordinator", 10, 0, 4, with_nodes<handle_coordinator>},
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
    {"DescribeLogDirs", 35, 1, 4, describe_log_dirs},
    {"SaslAuthenticate", 36, 0, 2, sasl_authenticate, true},
    {"DeleteGroups", 42, 0, 2, delete_groups},
    {"OffsetDelete", 47, 0, 0, offset_delete},
};
// clang-format on

tree listed_versions(error why) {
  tree all;
  for (const auto& k : known_requests) all.push_back({{"api_key", k.api}, {"min_version", k.version_min}, {"max_version", k.version_max}});
  return {{"error_code", why}, {"api_keys", std::move(all)}};
}

void api_versions(const request_ptr& r) { r->answer(listed_versions(error::none)); }

}  // namespace

std::uint32_t read_big_endian(std::string_view bytes) noexcept {
  std::uint32_t number = 0;
  for (const auto b : bytes) number = number << 8U | static_cast<std::uint8_t>(b);
  return number;
}

result<tree> decode(message_kind kind, std::string_view bytes, std::size_t entries_max) {
  constexpr crema_kafka_kind kinds[] = {crema_kafka_request, crema_kafka_subscription, crema_kafka_assignment};
  tree out;
  if (crema_kafka_decode(&tree_access, kinds[static_cast<std::size_t>(kind)], {bytes.data(), bytes.size()}, entries_max, &out)) return out;
  return rejection{rejection_kind::malformed, out.get<std::string>(), {}, 0};
}

void require_address_space() {
  if (!crema_kafka_can_reserve())
    throw std::runtime_error(
        "kafka.listen needs 2 TiB of address space (not memory): lift the limit (ulimit -v, LimitAS), and set vm.overcommit_memory to 0 or "
        "1");
}

std::string text_at(const tree& in, const char* name) { return in.at(name).is_null() ? std::string() : in.at(name).get<std::string>(); }

request::~request() {
  if (send) send({{}, true});
}

void request::answer(const tree& response, bool closes) {
  auto bytes = encode_response(api, version, correlation, response);
  std::exchange(send, nullptr)({std::move(bytes), closes, requester != nullptr || !at.auth.requires_credentials(), requester});
}

void request::warn(const std::string& why) const {
  if (at.events.now_ms() < at.warn_at_ms) return;
  at.warn_at_ms = at.events.now_ms() + 1000;
  telemetry::log(telemetry::level::warn, "a request of a Kafka client is rejected", {{"client", from->host}, {"reason", why}});
}

bool identify(request& r) { return !verify_credential(r); }

bool may_read(const request& r, const feed::topic& t) {
  return r.requester ? http::unreadable_context(*r.requester, *t.declared, t.context) == nullptr : !r.at.auth.requires_credentials();
}

void record_denial(const request& r, unsigned status, const std::string& what) {
  if (r.at.audit == nullptr) return;
  const auto requester = r.requester ? identity::name_of(*r.requester) : std::string();
  if (!r.at.audit->note({r.at.wall_clock().ms, requester, r.from->host, r.name, "kafka:" + what, status, {}}))
    r.warn("The audit log cannot be written; check the disk.");
}

named_topic find_topic(const request& r, const std::string& name) {
  const auto* const t = r.at.events.topics().find(name);
  if (t == nullptr) return {nullptr, error::unknown_topic_or_partition};
  if (may_read(r, *t)) return {t};
  record_denial(r, 403, name);
  return {nullptr, error::topic_authorization_failed};
}

void handle(const request_ptr& r, std::string_view frame) {
  if (std::exchange(r->from->sends_bare_token, false)) return handle_bare_token(*r, frame);
  if (frame.size() < 8) return r->warn("The request is too short to contain a Kafka request header.");
  r->api = static_cast<std::int16_t>(read_big_endian(frame.substr(0, 2)));
  r->version = static_cast<std::int16_t>(read_big_endian(frame.substr(2, 2)));
  r->correlation = static_cast<std::int32_t>(read_big_endian(frame.substr(4, 4)));
  const auto* const k = std::ranges::find(known_requests, r->api, &known_request::api);
  if (k == std::end(known_requests))
    return r->warn("Kafka's request type " + std::to_string(r->api) + " is not supported; ApiVersions lists the supported types.");
  r->name = k->name;
  const bool is_known = identify(*r);
  if (r->version < k->version_min || r->version > k->version_max) {
    if (k->handler != api_versions)
      return r->warn(std::string(k->name) + " is not supported in version " + std::to_string(r->version) + "; use a newer client.");
    r->version = 0;  // every client can read version 0
    return r->answer(listed_versions(error::unsupported_version));
  }
  if (!is_known && !k->has_public_access) {
    record_denial(*r, 401, {});
    return r->warn("The client sent no valid token or API key; set sasl.mechanism to PLAIN or OAUTHBEARER.");
  }
  auto decoded = decode(message_kind::request, frame, r->at.settings.request_entries_max);
  if (!decoded) return r->warn(std::string(k->name) + " cannot be read: " + decoded.why().detail);
  r->body = std::move(*decoded);
  k->handler(r);
}

}  // namespace crema::kafka
