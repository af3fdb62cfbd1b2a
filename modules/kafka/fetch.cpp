// The handlers of Fetch, which returns events, and of ListOffsets, which returns the offsets at which a consumer can begin.
#include <algorithm>
#include <set>

#include "http/access/scope.hpp"
#include "modules/kafka/record_batch.hpp"
#include "modules/kafka/requests.hpp"

namespace crema::kafka {

namespace {

using partition_list = std::vector<fetched_partition>;
using seen_partitions = std::set<std::pair<const feed::topic*, std::int64_t>>;

// The assumed size of a record. The bytes that wait for a consumer are estimated as the number of records times this size, for example to
// compare them with the consumer's fetch.min.bytes.
constexpr std::uint64_t usual_record_bytes = 300;
constexpr std::int16_t first_version_with_zstd = 10;

std::size_t size_at(const tree& in, const char* name) { return static_cast<std::size_t>(std::max(0, in[name].get<std::int32_t>())); }

// A request may name each partition only once, so the number of existing partitions bounds the work for one request.
error check_partition(const feed::event_feed& events, const named_topic& t, std::int64_t partition, seen_partitions& seen) {
  if (const auto why = t.error_of(partition); why != error::none) return why;
  if (!seen.emplace(t.is, partition).second) return error::invalid_request;
  return events.is_down(*t.is, static_cast<std::uint32_t>(partition)) ? error::not_leader_or_follower : error::none;
}

// Reads the requested partitions of one shard. Returns false if the response is full.
bool read_shard(const request& r, feed::shard_index& index, const std::vector<fetched_partition*>& wanted, std::size_t& room) {
  std::vector<record_batch> batches(wanted.size());
  const auto& topic = *wanted.front()->of;
  std::vector<std::string_view> timelines(topic.shards);  // a merged partition has events of several shards
  for (std::uint32_t shard = 0; shard < topic.shards; ++shard) timelines[shard] = r.at.events.timeline_of_shard(topic, shard);
  const bool shows_principals = http::may_see_principals(r.requester.get());
  std::vector<feed::partition_read> reads;
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    const auto take = [&p = *wanted[i], &batch = batches[i], &room, &timelines, shows_principals](const feed::partition_event& e) {
      ++p.count;
      room -= std::min(room, batch.add(*p.of->declared, e, timelines[e.stored.offset % timelines.size()], shows_principals));
      return room > 0 && batch.size() < p.bytes_max;
    };
    reads.push_back({wanted[i]->of->select(wanted[i]->partition), wanted[i]->offset, take});
    batches[i].reserve(2 * std::min(room / wanted.size(), index.events_from(reads[i].of, reads[i].next) * usual_record_bytes));
  }
  const bool has_capacity = index.read(reads);
  auto by = r.at.settings.compressed_by;
  if (by == compression::zstd && r.version < first_version_with_zstd) by = compression::none;
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    wanted[i]->records = std::move(batches[i]).finish(by);
    wanted[i]->next = reads[i].next;
  }
  return has_capacity;
}

// Each fetch begins with a different partition, so that partitions that fill the response cannot starve the others. Returns false if the
// response is full.
bool read_partitions(const request& r, partition_list& all) {
  std::vector<fetched_partition*> open;
  const auto first = r.from->fetches++;
  for (std::size_t i = 0; i < all.size(); ++i)
    if (auto& p = all[(first + i) % all.size()]; p.why == error::none) open.push_back(&p);
  const auto index_of = [&](const fetched_partition* p) { return &r.at.events.index_of(*p->of, p->partition); };
  auto room = std::min(size_at(r.body, "max_bytes"), r.at.events.settings().batch_bytes_max);
  while (!open.empty()) {
    auto* const index = index_of(open.front());
    std::vector<fetched_partition*> here, elsewhere;
    for (auto* const p : open) (index_of(p) == index ? here : elsewhere).push_back(p);
    if (!read_shard(r, *index, here, room)) return false;
    open = std::move(elsewhere);
  }
  return true;
}

class pending_fetch : public std::enable_shared_from_this<pending_fetch> {
 public:
  explicit pending_fetch(request_ptr r) : r_(std::move(r)), events_(r_->at.events), bytes_min_(size_at(r_->body, "min_bytes")) {
    seen_partitions seen;
    for (const auto& t : r_->body["topics"]) {
      const auto found = find_topic(*r_, text_at(t, "topic"));
      // A negative offset is read as a huge unsigned number, so it counts as beyond the partition's end.
      for (const auto& p : t["partitions"])
        wanted_.push_back({found.is, p["partition"].get<std::uint32_t>(), p["fetch_offset"].get<std::uint64_t>(),
                           size_at(p, "partition_max_bytes"), check_partition(events_, found, p["partition"].get<std::int64_t>(), seen)});
    }
  }

  // A client may request an offset beyond the partition's end because it has read from a node that is ahead of this node. The error
  // OFFSET_OUT_OF_RANGE makes a client reset its position, so the error is returned only after a linearizable read has confirmed the end.
  void start() {
    const auto is_beyond = [this](const fetched_partition& p) {
      return p.why == error::none && events_.is_beyond(*p.of, p.partition, p.offset);
    };
    if (events_.is_indexed() && std::none_of(wanted_.begin(), wanted_.end(), is_beyond)) return wait();
    events_.await_linearizable([this, self = shared_from_this(), is_beyond](bool is_current) {
      if (!is_current) return redirect_to_leader();
      for (auto& p : wanted_)
        if (is_beyond(p)) p.why = events_.is_down(*p.of, p.partition) ? error::not_leader_or_follower : error::offset_out_of_range;
      wait();
    });
  }

 private:
  std::uint64_t end_of(const fetched_partition& p) const { return events_.end_of(*p.of, p.partition); }

  bool is_ready() const {
    if (r_->from->is_closed) return true;
    std::uint64_t waiting = 0;
    for (const auto& p : wanted_) {
      if (p.why != error::none) return true;
      waiting += events_.events_from(*p.of, p.partition, p.offset);
    }
    return waiting * usual_record_bytes >= bytes_min_ && waiting > 0;
  }

  // Waits for new events. A node that is cut off from the cluster sees no new events either, so if the wait ends without events, the node
  // checks that it is up to date. If the node is not, the client is sent to another node.
  void wait() {
    const auto wait_ms = std::min(r_->body["max_wait_ms"].get<std::int64_t>(), events_.settings().wait_ms_max);
    const auto has_enough = [this] { return is_ready(); };
    events_.await(wait_ms, has_enough, [this, self = shared_from_this()](bool has_events) {
      if (has_events) return read();
      events_.await_linearizable([this, self](bool is_current) { is_current ? read() : redirect_to_leader(); });
    });
  }

  void redirect_to_leader() {
    for (auto& p : wanted_)
      if (p.why == error::none) p.why = error::not_leader_or_follower;
    answer();
  }

  std::uint64_t revision_of(const fetched_partition& p) const { return r_->at.events.index_of(*p.of, p.partition).revision(); }

  bool use_read_ahead() {
    bool fits = false;
    for (auto& ahead : std::exchange(r_->from->read_ahead, {}))
      for (auto& p : wanted_)
        if (ahead.count > 0 && p.why == error::none && p.of == ahead.of && p.partition == ahead.partition && p.offset == ahead.offset &&
            p.bytes_max >= ahead.bytes_max && ahead.revision == revision_of(p)) {
          p = std::move(ahead);
          fits = true;
          break;
        }
    return fits;
  }

  // A client sends its next Fetch request only after it has consumed the previous response. If the client has not caught up with the latest
  // event, the node uses that time to prepare the client's next response (read-ahead).
  void read() {
    // The client may have disconnected, or its token may have expired, during the wait.
    if (r_->from->is_closed || !identify(*r_)) return;
    const bool is_behind = use_read_ahead() || !read_partitions(*r_, wanted_);
    answer();
    if (!is_behind) return;
    for (auto& p : wanted_) {
      if (std::exchange(p.count, 0) > 0) p.offset = p.next;
      if (p.why == error::none) p.revision = revision_of(p);
    }
    if (!read_partitions(*r_, wanted_)) r_->from->read_ahead = std::move(wanted_);
  }

  void answer() {
    tree response;
    auto p = wanted_.begin();
    for (const auto& t : r_->body["topics"]) {
      auto& of_topic = response["responses"].emplace_back();
      of_topic["topic"] = t["topic"];
      for (const auto& asked : t["partitions"]) {
        auto& one = of_topic["partitions"].emplace_back();
        one["partition_index"] = asked["partition"];
        one["error_code"] = p->why;
        one["high_watermark"] = one["last_stable_offset"] = p->why == error::none ? static_cast<std::int64_t>(end_of(*p)) : -1;
        one["log_start_offset"] = 0;
        one["records"] = std::exchange(p->records, {});
        events_.count_sent(p++->count);
      }
    }
    r_->answer(response);
  }

  const request_ptr r_;
  feed::event_feed& events_;
  const std::size_t bytes_min_;
  partition_list wanted_;  // in the order of the request
};

tree offset_at(feed::event_feed& events, const feed::topic& t, std::uint32_t partition, std::int64_t time_ms) {
  constexpr std::int64_t latest = -1, earliest = -2;
  if (time_ms == latest || time_ms == earliest) return {{"offset", time_ms == latest ? events.end_of(t, partition) : 0}};
  if (time_ms < 0) return {{"error_code", error::unsupported_version}};
  const auto found = events.index_of(t, partition).find_time(t.select(partition), {time_ms});
  return found ? tree{{"offset", found->offset}, {"timestamp", found->at.ms}} : tree{{"offset", -1}};
}

}  // namespace

// Fetch sessions are not supported. A client that requests a session gets none, and lists all its partitions in each request.
void fetch(const request_ptr& r) {
  if (r->body["session_id"] != 0) return r->answer({{"error_code", error::fetch_session_id_not_found}});
  std::make_shared<pending_fetch>(r)->start();
}

void list_offsets(const request_ptr& r) {
  r->at.events.await_linearizable([r](bool is_current) {
    tree topics;
    seen_partitions seen;
    for (const auto& t : r->body["topics"]) {
      const auto found = find_topic(*r, text_at(t, "name"));
      tree partitions;
      for (const auto& p : t["partitions"]) {
        const auto& index = p["partition_index"];
        const auto why = is_current ? check_partition(r->at.events, found, index.get<std::int64_t>(), seen) : error::not_leader_or_follower;
        partitions.push_back(why == error::none
                                 ? offset_at(r->at.events, *found.is, index.get<std::uint32_t>(), p["timestamp"].get<std::int64_t>())
                                 : tree{{"error_code", why}});
        partitions.back()["partition_index"] = index;
      }
      topics.push_back({{"name", t["name"]}, {"partitions", std::move(partitions)}});
    }
    r->answer({{"topics", std::move(topics)}});
  });
}

}  // namespace crema::kafka
