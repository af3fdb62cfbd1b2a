#include "app/drill/workload.hpp"

#include <algorithm>
#include <iostream>
#include <iterator>
#include <random>
#include <thread>
#include <utility>

#include "core/base/process/process.hpp"

namespace crema::drill {

namespace {

constexpr std::size_t order_templates = 30;  // enough that the rows to which the orders refer are spread over all shards
constexpr std::size_t page_size = 1000;
constexpr std::chrono::milliseconds progress_period{2000}, row_poll_period{10};

json example_of(const json& openapi, const std::string& collection) {
  return openapi.at("paths").at("/" + collection).at("post").at("requestBody").at("content").front().at("examples").front().at("value");
}

std::uint64_t id_of(const json& row) {
  const std::string url = row.at("_links").at("self").at("href");
  return std::stoull(url.substr(url.rfind('/') + 1));
}

}  // namespace

workload::workload(deployment& nodes, const definition& system, kind requests)
    : nodes_(nodes),
      system_(system),
      follows_up_(requests == kind::participant_calls && !system.follow_up.empty()),
      collection_(follows_up_ ? system.follow_up : system.orders) {
  const auto openapi = nodes.request("GET", "/openapi.json");
  orders_.assign(order_templates, example_of(openapi, system.orders));
  for (const auto& need : system.needs) {
    const std::string collection = need.at("collection"), field = need.at("as");
    auto row = example_of(openapi, collection);
    row.update(need.value("body", json::object()));
    for (auto& order : orders_) order[field] = id_of(nodes.request("POST", "/" + collection, row));
  }
}

tally workload::run(int customers, std::chrono::milliseconds pause_max, const std::function<void()>& scenario) {
  std::cout << "Load: " << (follows_up_ ? "PATCH /" + collection_ + "/ID" : "POST /" + collection_) << " from " << customers
            << (customers == 1 ? " customer" : " customers") << ", with pauses of up to " << pause_max.count() << " ms and no retries"
            << std::endl;
  unique_lock lock(mutex_);
  tally_ = {};
  lock.unlock();
  const auto start = steady_clock::now();
  std::vector<std::jthread> threads(static_cast<std::size_t>(customers));
  for (auto& thread : threads) thread = std::jthread([this, pause_max](const std::stop_token& stop) { run_customer(stop, pause_max); });
  threads.emplace_back([this, start](const std::stop_token& stop) {
    while (pause(stop, progress_period)) print_progress(steady_clock::now() - start, current_tally());
  });
  scenario();
  for (auto& thread : threads) thread.request_stop();
  threads.clear();
  lock.lock();
  if (error_) std::rethrow_exception(error_);
  tally_.duration = steady_clock::now() - start;
  return tally_;
}

tally workload::current_tally() const {
  const lock_guard lock(mutex_);
  return tally_;
}

// Sleeps for `time`. Returns false if the run is over.
bool workload::pause(const std::stop_token& stop, elapsed time) {
  unique_lock lock(mutex_);
  stopped_.wait_for(lock, stop, time, [] { return false; });
  return !stop.stop_requested();
}

void workload::run_customer(const std::stop_token& stop, std::chrono::milliseconds pause_max) try {
  std::mt19937_64 random(process::random_number());
  std::uniform_real_distribution<double> share;
  // To make the request rate steady from the start, each customer begins as if it were already in the middle of a pause. Pauses are
  // uniformly distributed, so the remainder of a pause in progress is distributed like the smaller of two uniform random values.
  for (auto next = std::min(share(random), share(random)); pause(stop, next * pause_max); next = share(random)) {
    if (follows_up_)
      send_follow_up(stop);
    else
      measure("POST", "/" + collection_, next_order());
  }
} catch (const std::exception&) {
  const lock_guard lock(mutex_);
  error_ = std::current_exception();
}

// Returns the next order to send. Each order gets a different value in the field that selects the shard. Otherwise one shard would execute
// all orders.
json workload::next_order() {
  const auto number = ++sequence_;
  auto order = orders_[number % orders_.size()];
  if (system_.shard_key.empty()) return order;
  auto& key = order.at(system_.shard_key);
  key = key.is_string() ? json("010" + std::to_string(20'000'000 + number)) : json(number);
  return order;
}

// Places an order, which asynchronously creates a row with the same id in another collection. Waits for that row, and then sends a request
// that changes the row's status. Only that last request is measured.
void workload::send_follow_up(const std::stop_token& stop) {
  const auto path = "/" + collection_ + "/" + std::to_string(id_of(nodes_.request("POST", "/" + system_.orders, next_order())));
  while (nodes_.send("GET", path).status != 200)
    if (!pause(stop, row_poll_period)) return;
  measure("PATCH", path, {{"status", system_.follow_up_status}});
}

void workload::measure(const std::string& method, const std::string& path, const json& body) {
  const auto key = process::random_token();
  const auto start = steady_clock::now();
  const auto response = nodes_.send(method, path, body, key);
  const auto latency = steady_clock::now() - start;
  const lock_guard lock(mutex_);
  tally_.add(response, latency);
  if (response.has_unknown_outcome()) ++unknown_outcomes_;
  if (!response.is_success()) return;
  const auto id = accepted_ids_.emplace_back(id_of(response.body));
  accepted_at_[id] = start + latency;
  to_repeat_[id] = {method, path, key, body};
}

std::vector<std::uint64_t> workload::stored_ids() const {
  std::vector<std::uint64_t> ids;
  for (auto path = "/" + collection_ + "?size=" + std::to_string(page_size);;) {
    auto page = nodes_.request("GET", path);
    for (const auto& row : page.at("_embedded").at(collection_))
      if (!follows_up_ || row.value("status", "") == system_.follow_up_status) ids.push_back(id_of(row));
    if (!page["_links"].contains("next")) return ids;
    const std::string next = page["_links"]["next"].at("href");
    path = next.substr(next.find("/" + collection_));
  }
}

std::vector<steady_clock::time_point> workload::write_off_missing() {
  const auto stored = stored_ids();
  const lock_guard lock(mutex_);
  auto missing = accepted_at_;
  for (const auto id : stored) missing.erase(id);
  lost_ += std::erase_if(accepted_ids_, [&](std::uint64_t id) { return missing.contains(id); });
  std::vector<steady_clock::time_point> times;
  times.reserve(missing.size());
  for (const auto& [id, at] : missing) times.push_back(at);
  std::ranges::sort(times);
  return times;
}

// A repeated request whose first execution was lost in all microservices is executed again. That is correct, because the first execution
// has left no effect.
void workload::repeat_accepted(const std::set<std::uint64_t>& in_open_items, report& to) {
  auto with_effect = in_open_items;
  for (const auto id : stored_ids()) with_effect.insert(id);
  unique_lock lock(mutex_);
  const auto requests = std::exchange(to_repeat_, {});
  lock.unlock();
  std::size_t replayed = 0, fenced = 0, executed = 0;
  for (const auto& [id, request] : requests) {
    response answer;
    nodes_.eventually([&, &r = request] {
      answer = nodes_.send(r.method, r.path, r.body, r.key);
      return answer.status != 0 && answer.status < 500;
    });
    if (answer.is_fenced()) ++fenced;
    if (!answer.is_success()) continue;
    const auto new_id = id_of(answer.body);
    if (new_id == id) {
      ++replayed;
      continue;
    }
    if (!with_effect.contains(id)) ++executed;
    const lock_guard relock(mutex_);
    accepted_at_[accepted_ids_.emplace_back(new_id)] = steady_clock::now();
  }
  to.check(replayed + fenced + executed == requests.size(),
           "No repeated request takes effect twice (of " + std::to_string(requests.size()) + ": " + std::to_string(replayed) +
               " replayed, " + std::to_string(fenced) + " fenced, " + std::to_string(executed) + " lost entirely and executed again)");
}

void workload::verify(report& to) {
  const bool has_passed_barrier = nodes_.pass_barrier();
  // Wait until the invariants have a result. A restarted node may become leader again even after the barrier, and a new leader reports its
  // invariants as "pending" until it has recounted them.
  json invariants;
  const auto have_result = [&] {
    invariants = nodes_.request("GET", "/actuator/invariants");
    return invariants.at("status") != "pending";
  };
  const bool satisfied = has_passed_barrier && nodes_.eventually(have_result) && invariants.at("status") == "satisfied";
  auto stored = stored_ids();
  std::ranges::sort(stored);
  const lock_guard lock(mutex_);
  std::ranges::sort(accepted_ids_);
  std::vector<std::uint64_t> found;  // an id that was returned twice is found only once, which fails the check
  std::ranges::set_intersection(accepted_ids_, stored, std::back_inserter(found));
  const auto others = stored.size() - found.size();
  const auto share = " (" + std::to_string(found.size()) + " of " + std::to_string(accepted_ids_.size() + lost_) + ")";
  to.check(found.size() == accepted_ids_.size(),
           lost_ == 0 ? "Every accepted request is stored" + share
                      : std::to_string(lost_) + " accepted requests are lost, and the rest is stored" + share);
  to.check(others <= unknown_outcomes_, unknown_outcomes_ == 0
                                            ? "No request is stored twice, and no other request is stored"
                                            : "Other requests are stored only if their outcome was unknown (" + std::to_string(others) +
                                                  " of " + std::to_string(unknown_outcomes_) + ")");
  to.check(satisfied, "The contexts agree with each other (the invariants hold)");
  if (!satisfied)
    print_line(has_passed_barrier ? "The invariants: " + invariants.dump() : "The requests have not had all their effects in time.");
}

}  // namespace crema::drill
