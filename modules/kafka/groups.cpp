// The handlers of Kafka's requests about consumer groups. They translate each request into calls of the group coordinator
// (core/feed/group.hpp).
#include <strings.h>

#include <algorithm>
#include <set>

#include "core/base/process/process.hpp"
#include "modules/kafka/requests.hpp"

namespace crema::kafka {

namespace {

using feed::group_error;

constexpr const char* consumer = "consumer";  // the only type of group

// A client that joins a group, or removes a member, can keep events from the other members. So the client needs permission for every topic
// that the group reads.
bool may_use(const request& r, const feed::consumer_group* g) {
  bool reads_any = false;
  for (const auto& t : r.at.events.topics().all()) {
    const bool may = may_read(r, t);
    if (!may && g != nullptr && (g->is_reading(t) || g->has_committed(t))) return false;
    reads_any = reads_any || may;
  }
  return reads_any;
}

struct named_group {
  feed::consumer_group* is = nullptr;
  group_error why = group_error::none;
};

// `if_missing` is the error to return if the group does not exist.
named_group find_group(const request& r, const std::string& name, group_error if_missing) {
  auto& groups = r.at.events.groups();
  if (!feed::is_group_name(name)) return {nullptr, group_error::invalid_group_id};
  if (!groups.is_active(r.at.events.now_ms())) return {nullptr, group_error::not_coordinator};
  auto* const g = groups.find(name);
  if (may_use(r, g)) return {g, g == nullptr ? if_missing : group_error::none};
  record_denial(r, 403, name);
  return {nullptr, group_error::group_authorization_failed};
}

named_group group_of_member(const request& r) { return find_group(r, text_at(r.body, "group_id"), group_error::unknown_member_id); }

named_group open_group(const request& r) {
  const auto name = text_at(r.body, "group_id");
  auto g = find_group(r, name, group_error::none);
  if (g.why == group_error::none) g.is = r.at.events.groups().open(name, r.at.events.now_ms(), g.why);
  if (g.why == group_error::policy_violation)
    r.warn("No consumer group can be created, because there are too many. Delete an unused group.");
  return g;
}

void warn_of_limit(const request& r, group_error why) {
  if (why == group_error::policy_violation)
    r.warn("The consumer group member needs too much memory for its subscription or assignment, or offers more than 16 assignors.");
}

feed::member_identity claim_in(const tree& body, const char* generation = "generation_id") {
  return {text_at(body, "member_id"), text_at(body, "group_instance_id"), body.value(generation, -1)};
}

tree text_or_null(const std::string& text) { return text.empty() ? tree() : tree(text); }

feed::coordinator::outcome on_feed_thread(const request& r, feed::coordinator::outcome then) {
  return [post = r.at.events.poster(), then = std::move(then)](group_error why) { post([then, why] { then(why); }); };
}

group_error read_member(const request& r, feed::member& m) {
  if (r.body["protocol_type"] != consumer) return group_error::inconsistent_group_protocol;
  m.id = text_at(r.body, "member_id");
  m.instance = text_at(r.body, "group_instance_id");
  m.client = text_at(r.body, "client_id");
  m.host = r.from->host;
  m.session_ms = r.body["session_timeout_ms"].get<std::int64_t>();
  m.rebalance_ms = r.body["rebalance_timeout_ms"].get<std::int64_t>();
  std::set<std::string> topics;
  for (const auto& p : r.body["protocols"]) {
    m.protocols.emplace_back(text_at(p, "name"), text_at(p, "metadata"));
    const auto subscribed = decode(message_kind::subscription, m.protocols.back().second, r.at.settings.request_entries_max);
    if (!subscribed) return group_error::inconsistent_group_protocol;
    for (const auto& name : (*subscribed)["topics"]) topics.insert(name.get<std::string>());
  }
  m.topics.assign(topics.begin(), topics.end());
  const auto is_allowed = [&](const std::string& name) {
    const auto* const t = r.at.events.topics().find(name);
    return t == nullptr || may_read(r, *t);
  };
  if (std::ranges::all_of(m.topics, is_allowed)) return group_error::none;
  record_denial(r, 403, {});
  return group_error::group_authorization_failed;
}

feed::assignment read_assignment(const request& r, std::string bytes) {
  feed::assignment share{std::move(bytes), {}};
  const auto decoded = decode(message_kind::assignment, share.bytes, r.at.settings.request_entries_max);
  if (!decoded) return share;  // a member without partitions may get no bytes at all
  for (const auto& t : (*decoded)["assigned_partitions"])
    if (const auto* const known = r.at.events.topics().find(text_at(t, "topic")))
      for (const auto& p : t["partitions"]) share.partitions.emplace_back(known->name, p.get<std::uint32_t>());
  return share;
}

void set_where_no_error(tree& topics, group_error why) {
  for (auto& t : topics)
    for (auto& p : t["partitions"])
      if (p["error_code"] == 0) p["error_code"] = why;
}

// Returns the partitions for which the group has committed an offset, in the format of the `topics` of an OffsetFetch request.
tree committed_partitions(const request& r, const feed::consumer_group& g) {
  tree topics;
  for (const auto& t : r.at.events.topics().all()) {
    tree indexes;
    for (std::uint32_t p = 0; p < t.partitions(); ++p)
      if (g.committed(t, p) != nullptr) indexes.push_back(p);
    if (!indexes.empty() && may_read(r, t)) topics.push_back({{"name", t.name}, {"partition_indexes", std::move(indexes)}});
  }
  return topics;
}

tree offsets_of(const request& r, const tree& asked) {
  const auto g = find_group(r, text_at(asked, "group_id"), group_error::none);
  tree topics;
  // Each offset is returned once, even if the request names its partition repeatedly.
  std::set<const feed::committed_offset*> reported;
  for (const auto& t : asked["topics"].is_null() && g.is != nullptr ? committed_partitions(r, *g.is) : asked["topics"]) {
    const auto found = find_topic(r, text_at(t, "name"));
    tree partitions;
    for (const auto& p : t["partition_indexes"]) {
      const auto* const at = g.is != nullptr && found.is != nullptr ? g.is->committed(*found.is, p.get<std::uint32_t>()) : nullptr;
      if (at != nullptr && !reported.insert(at).second) continue;
      partitions.push_back({{"partition_index", p},
                            {"committed_offset", at != nullptr ? static_cast<std::int64_t>(at->offset) : -1},
                            {"metadata", at != nullptr ? at->metadata : ""},
                            {"error_code", found.why == error::topic_authorization_failed ? found.why : error::none}});
    }
    topics.push_back({{"name", t["name"]}, {"partitions", std::move(partitions)}});
  }
  return {{"group_id", asked["group_id"]}, {"error_code", g.why}, {"topics", std::move(topics)}};
}

tree describe_group(const request& r, const std::string& name) {
  const auto g = find_group(r, name, group_error::none);
  if (g.is == nullptr) return {{"error_code", g.why}, {"group_id", name}, {"group_state", "Dead"}};
  const auto& of = g.is->members;
  tree members;
  for (const auto* const m : of.members()) {
    members.push_back(
        {{"member_id", m->id}, {"group_instance_id", text_or_null(m->instance)}, {"client_id", m->client}, {"client_host", "/" + m->host}});
    if (of.state() != feed::group_state::stable) continue;
    members.back()["member_metadata"] = *m->metadata(of.protocol());
    members.back()["member_assignment"] = m->assigned.bytes;
  }
  return {{"group_id", name},
          {"group_state", name_of(of.state())},
          {"protocol_type", consumer},
          {"protocol_data", of.protocol()},
          {"members", std::move(members)}};
}

}  // namespace

void join_group(const request_ptr& r) {
  const auto respond = [r](const feed::join_response& a) {
    warn_of_limit(*r, a.error);
    tree members;
    for (const auto& m : a.members)
      members.push_back({{"member_id", m.id}, {"group_instance_id", text_or_null(m.instance)}, {"metadata", *m.metadata(a.protocol)}});
    r->answer({{"error_code", a.error},
               {"generation_id", a.generation},
               {"protocol_type", consumer},
               {"protocol_name", a.protocol},
               {"leader", a.leader},
               {"member_id", a.member_id},
               {"members", std::move(members)}});
  };
  feed::member requester;
  if (const auto why = read_member(*r, requester); why != group_error::none) return respond({why, requester.id});
  const auto g = open_group(*r);
  if (g.is == nullptr) return respond({g.why, requester.id});
  constexpr std::size_t shown_name_bytes_max = 200;
  const auto new_id =
      (requester.client.size() <= shown_name_bytes_max ? requester.client : consumer) + "-" + std::to_string(process::random_number());
  g.is->members.join(std::move(requester), new_id, r->version >= 4, r->at.events.now_ms(), respond);
  if (g.is->members.state() != feed::group_state::empty) g.is->partition_claims.clear();
  // Frees the request's body now, because the request may wait for a long time, and no memory limit covers the body.
  r->body = {};
}

void sync_group(const request_ptr& r) {
  const auto g = group_of_member(*r);
  if (g.is == nullptr) return r->answer({{"error_code", g.why}});
  std::map<std::string, feed::assignment> shares;
  for (const auto& a : r->body["assignments"]) shares[text_at(a, "member_id")] = read_assignment(*r, text_at(a, "assignment"));
  const auto respond = [r, protocol = g.is->members.protocol()](group_error why, const std::string& assigned) {
    warn_of_limit(*r, why);
    r->answer({{"error_code", why}, {"protocol_type", consumer}, {"protocol_name", protocol}, {"assignment", assigned}});
  };
  g.is->members.sync(claim_in(r->body), std::move(shares), r->at.events.now_ms(), respond);
  r->at.events.groups().store_members(text_at(r->body, "group_id"));
  r->body = {};
}

void heartbeat(const request_ptr& r) {
  const auto g = group_of_member(*r);
  r->answer({{"error_code", g.is == nullptr ? g.why : g.is->members.heartbeat(claim_in(r->body), r->at.events.now_ms())}});
}

void leave_group(const request_ptr& r) {
  const auto g = group_of_member(*r);
  if (g.is == nullptr) return r->answer({{"error_code", g.why}});
  const auto now_ms = r->at.events.now_ms();
  tree response;
  if (r->version < 3) response["error_code"] = g.is->members.leave({text_at(r->body, "member_id"), {}}, now_ms);
  for (const auto& m : r->body["members"]) response["members"].emplace_back(m)["error_code"] = g.is->members.leave(claim_in(m), now_ms);
  r->at.events.groups().store_members(text_at(r->body, "group_id"));
  r->answer(response);
}

void offset_commit(const request_ptr& r) {
  auto& events = r->at.events;
  tree topics;
  std::vector<feed::coordinator::commit_entry> entries;
  for (const auto& t : r->body["topics"]) {
    const auto found = find_topic(*r, text_at(t, "name"));
    tree partitions;
    for (const auto& p : t["partitions"]) {
      const auto& index = p["partition_index"];
      const feed::committed_offset to{p["committed_offset"].get<std::uint64_t>(), text_at(p, "committed_metadata")};
      tree why = found.error_of(index.get<std::int64_t>());
      if (to.metadata.size() > events.settings().commit_metadata_bytes_max) why = group_error::offset_metadata_too_large;
      if (why == 0) entries.push_back({found.is, index.get<std::uint32_t>(), p["committed_offset"] < 0 ? std::nullopt : std::optional(to)});
      partitions.push_back({{"partition_index", index}, {"error_code", why}});
    }
    topics.push_back({{"name", t["name"]}, {"partitions", std::move(partitions)}});
  }
  auto respond = [r, topics](group_error why) mutable {
    warn_of_limit(*r, why);
    set_where_no_error(topics, why);
    r->answer({{"topics", std::move(topics)}});
  };
  auto g = open_group(*r);
  if (g.is != nullptr) g.why = g.is->members.admit_commit(claim_in(r->body, "generation_id_or_member_epoch"), events.now_ms());
  if (g.why != group_error::none) return respond(g.why);
  events.groups().commit(text_at(r->body, "group_id"), entries, on_feed_thread(*r, respond));
}

void offset_delete(const request_ptr& r) {
  const auto name = text_at(r->body, "group_id");
  const auto g = find_group(*r, name, group_error::group_id_not_found);
  if (g.is == nullptr) return r->answer({{"error_code", g.why}});
  tree topics;
  std::vector<feed::coordinator::commit_entry> entries;
  for (const auto& t : r->body["topics"]) {
    const auto found = find_topic(*r, text_at(t, "name"));
    const bool is_read = found.is != nullptr && g.is->is_reading(*found.is);
    tree partitions;
    for (const auto& p : t["partitions"]) {
      const auto& index = p["partition_index"];
      auto why = found.error_of(index.get<std::int64_t>());
      if (why == error::none && is_read) why = error::group_subscribed_to_topic;
      if (why == error::none) entries.push_back({found.is, index.get<std::uint32_t>(), std::nullopt});
      partitions.push_back({{"partition_index", index}, {"error_code", why}});
    }
    topics.push_back({{"name", t["name"]}, {"partitions", std::move(partitions)}});
  }
  r->at.events.groups().commit(name, entries, on_feed_thread(*r, [r, topics](group_error why) {
                                 r->answer(why == group_error::none ? tree{{"topics", topics}} : tree{{"error_code", why}});
                               }));
}

void offset_fetch(const request_ptr& r) {
  tree groups;
  if (r->version < 8) groups.push_back(offsets_of(*r, r->body));
  std::set<std::string> seen;
  for (const auto& asked : r->body["groups"])
    if (seen.insert(text_at(asked, "group_id")).second) groups.push_back(offsets_of(*r, asked));
  r->at.events.groups().confirm(on_feed_thread(*r, [r, groups](group_error why) mutable {
    for (auto& g : groups) {
      if (g["error_code"] == 0) g["error_code"] = why;
      set_where_no_error(g["topics"], g["error_code"].get<group_error>());
    }
    if (r->version >= 8) return r->answer({{"groups", std::move(groups)}});
    groups[0].erase("group_id");
    r->answer(groups[0]);
  }));
}

// Only the active coordinator lists groups. Clients ask every node and merge the lists.
void list_groups(const request_ptr& r) {
  auto& coordinator = r->at.events.groups();
  const auto& states = r->body["states_filter"];
  tree groups;
  if (coordinator.is_active(r->at.events.now_ms()))
    for (const auto& [name, g] : coordinator.all()) {
      const std::string state(name_of(g.members.state()));
      const auto is_meant = [&](const tree& s) { return strcasecmp(s.get_ref<const std::string&>().c_str(), state.c_str()) == 0; };
      if (!g.is_unused() && may_use(*r, &g) && (states.empty() || std::any_of(states.begin(), states.end(), is_meant)))
        groups.push_back({{"group_id", name}, {"protocol_type", consumer}, {"group_state", state}});
    }
  r->answer({{"groups", std::move(groups)}});
}

void describe_groups(const request_ptr& r) {
  tree groups;
  std::set<std::string> seen;
  for (const auto& name : r->body["groups"])
    if (seen.insert(name.get<std::string>()).second) groups.push_back(describe_group(*r, name.get<std::string>()));
  r->answer({{"groups", std::move(groups)}});
}

void delete_groups(const request_ptr& r) {
  const auto& names = r->body["groups_names"];
  if (names.empty()) return r->answer({});
  const auto results = std::make_shared<tree>();
  for (const auto& name : names) {
    const auto note = [r, results, name, count = names.size()](group_error why) {
      results->push_back({{"group_id", name}, {"error_code", why}});
      if (results->size() == count) r->answer({{"results", *results}});
    };
    const auto g = find_group(*r, name.get<std::string>(), group_error::group_id_not_found);
    g.why != group_error::none ? note(g.why)
                               : r->at.events.groups().remove(name.get<std::string>(), std::nullopt, on_feed_thread(*r, note));
  }
}

}  // namespace crema::kafka
