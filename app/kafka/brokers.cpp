// The nodes as brokers. Each one answers for every partition; clients are sent to the node that leads its shard, which has events first.
#include <algorithm>
#include <set>

#include "app/kafka/requests.hpp"

namespace crema::kafka {

namespace {

struct listening_node {
  std::string address;
  std::vector<std::uint32_t> leads;

  // FNV-1a, so that all nodes agree without a word. Java's client counts a coordinator's id down from 2^31, so ids stay below 2^30.
  std::int32_t id() const noexcept {
    std::uint32_t hash = 2166136261U;
    for (const auto c : address) hash = (hash ^ static_cast<std::uint8_t>(c)) * 16777619U;
    return static_cast<std::int32_t>(hash % 1'000'000'000U);
  }
  tree described() const {
    const auto colon = address.rfind(':');
    const auto host = address.starts_with('[') ? address.substr(1, colon - 2) : address.substr(0, colon);
    return {{"node_id", id()}, {"host", host}, {"port", std::stoi(address.substr(colon + 1))}};
  }
};
using node_list = std::vector<listening_node>;  // this one first

const listening_node* leader_of(const node_list& nodes, std::uint32_t shard) {
  for (const auto& n : nodes)
    if (std::find(n.leads.begin(), n.leads.end(), shard) != n.leads.end()) return &n;
  return nullptr;
}

node_list nodes_in(const feed::event_feed& events, const std::vector<node_answer>& answers) {
  node_list nodes{{events.kafka_address(), events.systems().front().led_shards()}};
  for (const auto& a : answers) {
    if (a.status != 200) continue;  // of a version without Kafka's protocol
    const auto told = tree::parse(a.body);
    if (const auto address = text_at(told, "address"); !address.empty())
      nodes.push_back({address, told.at("leads").get<std::vector<std::uint32_t>>()});
  }
  return nodes;
}

// A node without a majority gives no answer. It would name only itself, and its clients would forget the others.
void with_nodes(const request_ptr& r, void (*answer)(request&, const node_list&)) {
  const auto finish = [r, answer](const std::vector<node_answer>& of_others) {
    if (const auto nodes = nodes_in(r->at.events, of_others); !nodes.front().address.empty()) answer(*r, nodes);  // else it has stopped
  };
  auto& whole = *r->at.events.systems().front().door;
  auto& door = whole.shards().empty() ? whole : *whole.shards().front();
  if (door.others() == nullptr) return finish({});
  const auto post = r->at.events.poster();
  const auto ask = [finish, post, &door] {
    door.others()->ask_all({"GET", "/actuator/kafka", {}, {}},
                           [finish, post](const std::vector<node_answer>& answers) { post([finish, answers] { finish(answers); }); });
  };
  door.await_linearizable([post, ask](const std::optional<rejection>& why) {
    if (!why) post(ask);
  });
}

std::set<std::string> asked_topics(const request& r) {
  std::set<std::string> names;
  const auto& asked = r.body["topics"];
  for (const auto& t : asked) names.insert(text_at(t, "name"));
  if (asked.is_null() || (r.version == 0 && asked.empty()))
    for (const auto& t : r.at.events.topics().all())
      if (may_read(r, t)) names.insert(t.name);
  return names;
}

void answer_metadata(request& r, const node_list& nodes) {
  tree brokers, ids, topics;
  for (const auto& n : nodes) {
    brokers.push_back(n.described());
    ids.push_back(n.id());
  }
  const auto serving = [&](std::uint32_t shard) {
    const auto* const leader = leader_of(nodes, shard);
    return (leader != nullptr ? *leader : nodes.front()).id();
  };
  for (const auto& name : asked_topics(r)) {
    const auto found = find_topic(r, name);
    tree partitions;
    for (std::uint32_t p = 0; found.is != nullptr && p < found.is->partitions(); ++p)
      partitions.push_back(
          {{"partition_index", p}, {"leader_id", serving(found.is->shard_of(p))}, {"replica_nodes", ids}, {"isr_nodes", ids}});
    topics.push_back({{"error_code", found.why}, {"name", name}, {"partitions", std::move(partitions)}});
  }
  r.answer({{"brokers", std::move(brokers)},
            {"cluster_id", r.at.events.systems().front().door->history()},
            {"controller_id", serving(0)},
            {"topics", std::move(topics)}});
}

// Any other type of key is a transaction's. Refused by another error, librdkafka asks again until its time is over.
void answer_coordinator(request& r, const node_list& nodes) {
  const auto none = [](const tree& code, const char* why) {
    return tree{{"error_code", code}, {"error_message", why}, {"node_id", -1}, {"port", -1}};
  };
  const auto* const leader = leader_of(nodes, 0);
  auto found = r.body["key_type"] != 0 ? none(error::transactional_id_authorization_failed, writing_is_refused)
               : leader == nullptr
                   ? none(feed::group_error::coordinator_not_available, "No node with kafka.listen leads now; set it on all nodes.")
                   : leader->described();
  if (r.version < 4) return r.answer(found);
  tree all;
  for (const auto& key : r.body["coordinator_keys"]) {
    found["key"] = key;
    all.push_back(found);
  }
  r.answer({{"coordinators", std::move(all)}});
}

}  // namespace

void metadata(const request_ptr& r) { with_nodes(r, answer_metadata); }

void find_coordinator(const request_ptr& r) { with_nodes(r, answer_coordinator); }

}  // namespace crema::kafka
