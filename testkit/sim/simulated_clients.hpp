// The simulated clients. Each has one request in flight, and some retry under the same idempotency key if they get no response.
// Client-visible guarantees are checked here, as responses arrive.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "testkit/sim/asked.hpp"
#include "testkit/sim/transport.hpp"
#include "testkit/sim/workload.hpp"

namespace crema::sim {

class simulated_clients {
 public:
  simulated_clients(const workload& s, const system_declaration& system, std::uint64_t seed, bool faults, violations& found);

  /// An idle client sends a request to any node. Returns false if no client is idle or has a request to send.
  bool ask(const std::vector<transport*>& facades, std::int64_t now_ms);
  /// A client reads its response. Returns false if none is ready.
  bool hear(std::int64_t now_ms);
  /// Clients abandon requests that timed out or lost their connection.
  void time_out_requests(std::int64_t now_ms);
  /// Tells the clients of an aggregate that none of them has created.
  void learn_of(const std::string& collection, std::uint64_t id) { known_.made[collection].push_back(id); }
  /// After a restore, no earlier response proves anything.
  void forget_responses();
  /// From now on, clients only retry unanswered requests.
  void stop_generating() { generating_ = false; }
  /// Whether no request is in flight or left to send.
  bool content() const;

  const std::vector<asked>& requests() const noexcept { return asked_; }
  const std::vector<exchange_ptr>& exchanges() const noexcept { return exchanges_; }
  /// All requests and responses, for the run's hash.
  const std::string& transcript() const noexcept { return transcript_; }

 private:
  struct person {
    std::optional<std::size_t> asking;  // index in asked_
    exchange_ptr x;                     // null while `asking`: the connection broke, and the client will retry
    std::int64_t times_out_at_ms = 0;
    std::uint64_t version_floor = 0;  // the version acknowledged before this read began
    std::uint64_t events_floor = 0;   // events up to here were seen before this read began
    std::optional<missed_row> must_find;
  };

  void send(person& p, transport& through, std::int64_t now_ms);
  void disconnect(person& p);
  asked& begin(const client_operation& w);
  void sign(asked& a, const client_operation& w) const;
  client_operation random_read(person& p);
  client_operation search_for(person& p, const asked& made);
  void forget_links(const std::string& path);
  void note_links(const nlohmann::json& body);
  void expect_usual(const person& p, const asked& a, const http::response& r);
  void expect_events(const person& p, const asked& a, const http::response& r);
  void take_grant(asked& a, const http::response& r);
  void check_reading(const person& p, asked& a, const http::response& r);
  bool stays(const std::string& path) const;
  /// The workload depends on its opening requests, so they are retried until they succeed.
  bool is_opening(const asked& a) const { return a.number <= workload_.opening.size(); }

  const workload& workload_;
  const system_declaration& system_;
  testing::rng random_;
  bool faults_;
  violations& found_;
  std::vector<person> persons_;
  std::vector<asked> asked_;
  std::vector<exchange_ptr> exchanges_;
  client_knowledge known_;
  std::map<std::string, std::uint64_t> versions_;  // by path: the highest that was answered; 0: it may be gone
  std::size_t opening_ = 0;                        // opening requests sent so far
  std::size_t grants_ = 0;                         // received so far
  bool generating_ = true;
  std::uint64_t next_event_ = 0;  // the offset after the last event seen
  std::string transcript_;
};

}  // namespace crema::sim
