#include "tests/kernel/rig/world.hpp"

#include <algorithm>
#include <utility>

#include "tests/kernel/rig/toy_rules.hpp"
#include "tests/kernel/rig/toy_shard.hpp"

namespace crema::kernel::rig {

namespace {

constexpr std::uint64_t storm_events_per_transaction = 30;  // a transaction without a conflict takes about 20
constexpr int calm_ticks_max = 40, events_per_tick_max = 200;
constexpr int ticks_of_silence = 7;  // enough for transaction::is_in_doubt()

constexpr std::array message_names{"",       "ask",       "abort",       "reply",     "retry",  "inquiry",
                                   "commit", "committed", "early reply", "undecided", "search", "victim"};

}  // namespace

std::string name_of(const storage::transaction_id& id) { return "T" + std::to_string(id.number); }

world::world(const scenario& s, std::uint64_t seed, bug injected)
    : of(s), events(seed), seen(s), injected_(injected), clients_(s.coordinators.size()), attempts_(s.coordinators.size()) {
  for (shard_id shard = 0; shard < scenario::shards; ++shard)
    shards_[shard] = std::make_unique<toy_shard>(*this, shard, journals_[shard], 1);
}

world::~world() = default;

std::set<std::string> world::run() {
  // A client that is held back sends its request when another one has its response, which tests the agreement with real time.
  const auto first = events.below(clients_.size());
  for (std::size_t client = 0; client < clients_.size(); ++client)
    if (client == first || !events.one_in(8)) repeat_request(client);
  run_storm();
  run_until_idle();
  seen.check(seen.has_all_responses(), "has_no_deadlock");
  seen.check(std::ranges::all_of(shards_, &toy_shard::is_idle), "leaves_no_lock");
  if (!seen.has_all_responses()) return seen.violations();

  all_states durable;
  for (const auto& s : of.steps) durable[s.aggregate] = empty_state();
  for (const auto& journal : journals_)
    for (const auto& r : std::span(journal.records).first(journal.durable))
      if (r.is == toy_record::kind::step) durable[r.aggregate] = folded(durable[r.aggregate], r.label);
  for (const auto& entry : durable) note([&] { return "aggregate " + std::to_string(entry.first) + ":" + text_of(entry.second.fields); });
  seen.check_outcome(durable);
  return seen.violations();
}

void world::run_storm() {
  const auto length = storm_events_per_transaction * clients_.size();
  const auto moment = [&](std::uint64_t one_run_in) { return events.one_in(one_run_in) ? events.below(length) : length; };
  const auto any_shard = [&] { return of.shard_of[of.steps[events.below(of.steps.size())].aggregate]; };
  const auto failover = moment(2);
  const auto giving_up = moment(4);
  const auto silence = moment(4);
  is_network_faulty_ = events.one_in(2);
  for (std::uint64_t now = 0; now < length; ++now) {
    if (now == failover) fail_over(any_shard());
    if (now == giving_up) {
      const auto aggregate = of.steps[events.below(of.steps.size())].aggregate;
      shards_[of.shard_of[aggregate]]->entity(aggregate).give_up();
    }
    if (now == silence) {
      auto& deaf = *shards_[any_shard()];
      for (int i = 0; i < ticks_of_silence; ++i, now_ms += resend_interval.count()) deaf.remote.on_resend_timer();
    }
    for (const auto& shard : shards_) shard->perform_effects();
    if (!events.one_in(32) && run_event()) continue;
    if (is_idle()) break;
    tick();
  }
  is_network_faulty_ = false;
}

void world::run_until_idle() {
  for (int ticks = 0; ticks < calm_ticks_max; ++ticks, tick()) {
    int left = events_per_tick_max;
    while (left > 0 && run_event()) --left;
    if (left > 0 && is_idle()) return;
  }
}

bool world::run_event() {
  const bool has_run = events.run_one();
  for (const auto& shard : shards_) shard->perform_effects();
  return has_run;
}

bool world::is_idle() const { return seen.has_all_responses() && std::ranges::all_of(shards_, &toy_shard::is_idle); }

void world::tick() {
  now_ms += resend_interval.count();
  for (const auto& shard : shards_) {
    shard->remote.on_resend_timer();
    shard->perform_effects();
  }
}

void world::fail_over(shard_id shard) {
  note([&] { return "shard " + std::to_string(shard) + " fails over"; });
  const auto epoch = shards_[shard]->epoch + 1;
  shards_[shard].reset();
  events.drop_work_of(shard);
  auto& journal = journals_[shard];
  journal.records.resize(journal.durable);
  shards_[shard] = std::make_unique<toy_shard>(*this, shard, journal, epoch);
  for (const auto& r : journal.records)
    if (r.is == toy_record::kind::response && !seen.has_response(r.client)) respond(r);
  for (std::size_t client = 0; client < clients_.size(); ++client)
    if (clients_[client] == client_is::waiting && !seen.has_response(client) && shard_of_client(client).id == shard) repeat_request(client);
}

toy_shard& world::shard_of_client(std::size_t client) const { return *shards_[of.shard_of[of.steps[of.coordinators[client]].aggregate]]; }

std::string world::next_label(std::size_t client) { return label_of(of.coordinators[client], ++attempts_[client]); }

void world::repeat_request(std::size_t client) {
  clients_[client] = client_is::sending;
  events.post({}, [this, client] {
    clients_[client] = client_is::waiting;
    seen.note_request(client);
    const auto request = std::make_shared<toy_command>();
    request->aggregate = of.steps[of.coordinators[client]].aggregate;
    request->label = next_label(client);
    request->client = client;
    shard_of_client(client).entity(request->aggregate).receive(request);
  });
}

void world::respond(const toy_record& response) {
  note([&] { return "response " + response.response; });
  seen.note_response(response.client, response.label, response.response);
  const auto next = std::ranges::find(clients_, client_is::held_back);
  if (next != clients_.end()) repeat_request(static_cast<std::size_t>(next - clients_.begin()));
}

void world::send(shard_id from, shard_id to, const message& m) {
  const auto arrive = [this, from, to, m] {
    note([&] {
      return "shard " + std::to_string(to) + " gets " + message_names.at(static_cast<std::size_t>(m.is)) + " of " + name_of(m.transaction) +
             " from shard " + std::to_string(from);
    });
    shards_[to]->remote.receive(from, m);
  };
  const auto is_hit = [&] { return is_network_faulty_ && events.one_in(10); };
  if (is_hit()) events.post({}, arrive);  // a copy that takes its own way
  if (is_hit()) return;
  events.post(is_hit() ? lane{} : lane{lane::kind::link, to, from}, arrive);
}

std::string world::encode(toy_body body) {
  bodies_.push_back(std::move(body));
  return std::to_string(bodies_.size() - 1);
}

}  // namespace crema::kernel::rig
