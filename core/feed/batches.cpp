#include "core/feed/batches.hpp"

#include <algorithm>
#include <charconv>
#include <nlohmann/json.hpp>
#include <set>

#include "core/base/process/process.hpp"
#include "core/reports/consumer_group.hpp"

namespace crema::feed {

namespace {

using nlohmann::json;

rejection rejection_of(group_error why) {
  switch (why) {
    case group_error::policy_violation: return rejection::conflict("There are too many consumer groups; delete an unused group.");
    case group_error::group_id_not_found: return rejection::no_such("group");
    case group_error::non_empty_group:
      return rejection::conflict("This group has members that are still consuming events; stop those consumers first.");
    default:
      return rejection::stopped(
          "Consumer groups are unavailable now, because the node is starting, the leader is changing, or the disk is full. Try again.");
  }
}

// Converts the group coordinator's result into a rejection for the caller. The error not_coordinator means that this node lost its
// leadership after it appended the write. The next leader may have the write, so the outcome is unknown.
coordinator::outcome report_to(const completion& done) {
  return [done](group_error why) {
    if (why == group_error::none) return done(std::nullopt);
    done(why == group_error::not_coordinator ? rejection::outcome_unknown("The node lost its leadership") : rejection_of(why));
  };
}

result<consumer_group*> open_for_http(event_feed& f, const std::string& name) {
  group_error why{};
  auto* const g = f.groups().open(name, f.now_ms(), why);
  if (g == nullptr) return rejection_of(why);
  if (g->members.state() != group_state::empty)
    return rejection::conflict("Kafka clients are consuming this group's partitions; stop them, or choose another group.");
  return g;
}

// Picks an unclaimed partition that has events, round-robin.
std::optional<std::uint32_t> free_partition(event_feed& f, consumer_group& g, const topic& t) {
  for (std::uint32_t i = 0, first = g.turns[t.key]; i < t.partitions(); ++i)
    if (const auto p = (first + i) % t.partitions();
        f.events_from(t, p, g.next_of(t, p)) > 0 && !f.is_down(t, p) && !g.partition_claims.contains({t.key, p}))
      return p;
  return std::nullopt;
}

result<batch> claim_batch(event_feed& f, const batch_request& wanted) {
  const auto opened = open_for_http(f, wanted.group_name);
  if (!opened) return opened.why();
  auto& g = **opened;
  const auto& t = *wanted.of;
  for (std::uint32_t p = 0; p < t.partitions(); ++p)
    if (f.is_indexed() && f.is_beyond(t, p, g.next_of(t, p)) && !f.is_down(t, p))
      return rejection::conflict("This group has committed an offset beyond the end of partition " + std::to_string(p) +
                                 ", and would skip events; reset its offsets, or delete it.");
  batch made;
  const auto partition = free_partition(f, g, t);
  if (!partition) return made;
  g.turns[t.key] = *partition + 1;
  const auto first = g.next_of(t, *partition);
  std::uint64_t taken = 0;
  const auto take = [&](const partition_event& e) {
    wanted.append(made.body, e.stored);
    return ++taken < wanted.events_max && made.body.size() < f.settings().batch_bytes_max;
  };
  partition_read read{t.select(*partition), first, take};
  f.index_of(t, *partition).read({&read, 1});
  if (taken == 0) return made;
  f.count_sent(taken);
  const auto number = process::random_number();
  g.partition_claims[{t.key, *partition}] = {number, f.now_ms() + f.settings().acknowledge_ms, wanted.reader};
  made.timeline = f.timeline_of(t, *partition);
  made.receipt_text = to_text({made.timeline, &t, *partition, first, read.next, number});
  return made;
}

reports::consumer_group::partition report_partition(event_feed& f, const consumer_group& g, const topic& t, std::uint32_t p) {
  reports::consumer_group::partition one{t.name, p, f.end_of(t, p), f.events_from(t, p, g.next_of(t, p))};
  if (const auto* const at = g.committed(t, p)) one.committed = at->offset;
  if (const auto l = g.partition_claims.find({t.key, p}); l != g.partition_claims.end()) one.reader = l->second.reader;
  for (const auto* const m : g.members.members())
    for (const auto& [name, partition] : m->assigned.partitions)
      if (partition == p && name == t.name) one.reader = m->id;
  return one;
}

auto report_members(const consumer_group& g) {
  std::vector<reports::consumer_group::member> all;
  for (const auto* const m : g.members.members()) all.push_back({m->id, "kafka", m->client, m->host});
  std::set<std::string> readers;
  for (const auto& [key, l] : g.partition_claims)
    if (readers.insert(l.reader).second) all.push_back({l.reader, "http"});
  return all;
}

json report_all(event_feed& f, std::size_t system) {
  auto all = json::array();
  for (const auto& [name, g] : f.groups().all()) {
    std::vector<reports::consumer_group::partition> partitions;
    std::uint64_t lag = 0;
    bool reads_others = false;
    for (const auto& t : f.topics().all()) {
      const auto behind = f.lag_of(g, t);
      reads_others = reads_others || (behind && t.system != system);
      if (!behind || t.system != system) continue;
      lag += *behind;
      for (std::uint32_t p = 0; p < t.partitions(); ++p) partitions.push_back(report_partition(f, g, t, p));
    }
    if (g.is_unused() || (partitions.empty() && reads_others)) continue;
    const auto state = g.partition_claims.empty() ? g.members.state() : group_state::stable;
    all.push_back(reports::write(
        reports::consumer_group{name, std::string(name_of(state)), g.members.generation(), lag, report_members(g), std::move(partitions)}));
  }
  return all;
}

}  // namespace

std::string to_text(const receipt& r) {
  auto text = r.timeline + ":" + r.of->name;
  for (const auto n : {std::uint64_t{r.partition}, r.first, r.next, r.claim_number}) text.append(":").append(std::to_string(n));
  return text;
}

std::optional<receipt> parse_receipt(std::string_view text, const topic_list& topics) {
  auto rest = text;
  const auto next_part = [&] {
    const auto part = rest.substr(0, rest.find(':'));
    rest.remove_prefix(std::min(rest.size(), part.size() + 1));
    return part;
  };
  const auto read = [&](auto& number) {
    const auto part = next_part();
    std::from_chars(part.data(), part.data() + part.size(), number);  // an invalid number fails the comparison with to_text() below
  };
  receipt r{std::string(next_part()), topics.find(next_part())};
  read(r.partition);
  for (auto* number : {&r.first, &r.next, &r.claim_number}) read(*number);
  if (r.of == nullptr || !r.of->has(r.partition) || r.first > r.next || to_text(r) != text) return std::nullopt;
  return r;
}

void take_batch(event_feed& from, const batch_request& wanted, const std::function<void(result<batch>)>& done) {
  // The first consumer of a node need not wait until the whole journal is indexed, because later events could not join a full batch.
  const auto has_full_batch = [&from, wanted] {
    const auto g = open_for_http(from, wanted.group_name);
    const auto p = g ? free_partition(from, **g, *wanted.of) : std::nullopt;
    return p && from.events_from(*wanted.of, *p, (*g)->next_of(*wanted.of, *p)) >= wanted.events_max;
  };
  const auto take = [&from, wanted, done](bool is_current) {
    if (!is_current) return done(rejection_of(group_error::coordinator_not_available));
    const auto has_answer = [&from, wanted] {
      const auto g = open_for_http(from, wanted.group_name);
      return !g || free_partition(from, **g, *wanted.of);
    };
    from.await(wanted.wait_ms, has_answer, [&from, wanted, done](bool) { done(claim_batch(from, wanted)); });
  };
  from.await_linearizable(take, has_full_batch);
}

void read_batch(event_feed& from, const receipt& r, const std::function<void(result<std::vector<partition_event>>)>& done) {
  const auto read_all = [&from, r, done](bool) {
    const auto lacks_events = rejection::stopped("This node does not have the events of this batch yet. Try again.");
    if (from.is_beyond(*r.of, r.partition, r.next) || r.timeline != from.timeline_of(*r.of, r.partition)) return done(lacks_events);
    std::vector<partition_event> all;
    partition_read read{r.of->select(r.partition), r.first, [&](const partition_event& e) {
                          all.push_back(e);
                          return e.offset + 1 < r.next;
                        }};
    while (read.next < r.next) {
      const auto before = read.next;
      from.index_of(*r.of, r.partition).read({&read, 1});
      if (read.next == before) return done(lacks_events);  // no progress: a recovery of the shard has just reset the index
    }
    done(std::move(all));
  };
  from.is_beyond(*r.of, r.partition, r.next) ? from.await_linearizable(read_all) : read_all(true);
}

void acknowledge(event_feed& at, const std::string& group_name, const receipt& r, const completion& done) {
  const auto commit = [&at, group_name, r, done](bool is_current) {
    if (!is_current) return done(rejection_of(group_error::coordinator_not_available));
    const auto opened = open_for_http(at, group_name);
    if (!opened) return done(opened.why());
    auto& g = **opened;
    const auto committed = g.next_of(*r.of, r.partition);
    if (r.first > committed || at.is_beyond(*r.of, r.partition, r.next))
      return done(rejection::conflict("This receipt does not match the group's next events; fetch a new batch."));
    // Release the consumer's claim on the partition. A consumer may acknowledge its batch even after its claim has expired. Another
    // consumer may have claimed the partition since then, so release the claim only if its number matches the receipt.
    if (const auto l = g.partition_claims.find({r.of->key, r.partition});
        l != g.partition_claims.end() && l->second.number == r.claim_number)
      g.partition_claims.erase(l);
    // If the group has no committed offset for this partition yet, commit the receipt's offset even if the batch has no events. Otherwise
    // the group would be removed as unused, and the next batch would come from the same partition again.
    if (r.next <= committed && g.committed(*r.of, r.partition) != nullptr) return at.groups().confirm(report_to(done));
    at.groups().commit(group_name, {{r.of, r.partition, committed_offset{r.next, {}}}}, report_to(done));
  };
  at.is_beyond(*r.of, r.partition, r.next) ? at.await_linearizable(commit) : commit(true);
}

void report_groups(event_feed& of, std::size_t system, const std::function<void(result<json>)>& done) {
  of.await_linearizable([&of, system, done](bool is_current) {
    if (!is_current || !of.groups().is_active(of.now_ms())) return done(rejection_of(group_error::not_coordinator));
    of.groups().confirm(
        [done, report = report_all(of, system)](group_error why) { why == group_error::none ? done(report) : done(rejection_of(why)); });
  });
}

void remove_group(event_feed& of, std::size_t system, const std::string& group_name, const completion& done) {
  if (!of.groups().is_active(of.now_ms())) return done(rejection_of(group_error::not_coordinator));
  of.groups().remove(group_name, system, report_to(done));
}

}  // namespace crema::feed
