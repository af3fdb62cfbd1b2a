// The simulated clients. Each has one request in flight, and some retry under the same idempotency key if they get no response.
// Client-visible guarantees are checked here, as responses arrive.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "testkit/sim/request_record.hpp"
#include "testkit/sim/transport.hpp"
#include "testkit/sim/workload.hpp"

namespace crema::sim {

class simulated_clients {
 public:
  simulated_clients(const workload& s, const system_declaration& system, std::uint64_t seed, bool faults, violations& found);

  /// Lets a random idle client send a request to a random node. Returns false if no idle client has a request to send.
  bool ask(const std::vector<transport*>& facades, std::int64_t now_ms);
  /// Lets a random client process the response that it has received. Returns false if no response has arrived.
  bool receive_response(std::int64_t now_ms);
  /// Clients abandon requests that timed out or lost their connection.
  void time_out_requests(std::int64_t now_ms);
  /// Makes an aggregate known to the clients although no client has created it, for example after an import.
  void add_known_aggregate(const std::string& collection, std::uint64_t id) { known_.made[collection].push_back(id); }
  /// Discards all responses so far. Call this after a restore, which may have lost acknowledged changes.
  void forget_responses();
  /// From now on, clients only retry unanswered requests.
  void stop_generating() { generating_ = false; }
  /// Whether no request is in flight or left to send.
  bool content() const;

  const std::vector<request_record>& requests() const noexcept { return asked_; }
  const std::vector<exchange_ptr>& exchanges() const noexcept { return exchanges_; }
  /// All requests and responses, for the run's hash.
  const std::string& transcript() const noexcept { return transcript_; }

 private:
  struct simulated_client {
    std::optional<std::size_t> asking;  // the index in asked_ of the client's current request
    // The current attempt. If it is null while `asking` is set, the client is about to retry.
    exchange_ptr x;
    std::int64_t times_out_at_ms = 0;
    std::uint64_t version_floor = 0;  // the version acknowledged before this read began
    std::uint64_t events_floor = 0;   // clients had seen the events before this offset when this read began
    std::optional<missed_row> must_find;
  };

  void send(simulated_client& p, transport& through, std::int64_t now_ms);
  void disconnect(simulated_client& p);
  request_record& begin(const client_operation& w);
  void sign(request_record& a, const client_operation& w) const;
  client_operation random_read(simulated_client& p);
  client_operation search_for(simulated_client& p, const request_record& made);
  void forget_links(const std::string& path);
  void record_links(const nlohmann::json& body);
  void check_status(const simulated_client& p, const request_record& a, const http::response& r);
  void expect_events(const simulated_client& p, const request_record& a, const http::response& r);
  void record_success(request_record& a, const http::response& r);
  void check_reading(const simulated_client& p, request_record& a, const http::response& r);
  bool stays(const std::string& path) const;
  /// The workload depends on its opening requests, so they are retried until they succeed.
  bool is_opening(const request_record& a) const { return a.number <= workload_.opening.size(); }

  const workload& workload_;
  const system_declaration& system_;
  testing::rng random_;
  bool faults_;
  violations& found_;
  std::vector<simulated_client> clients_;
  std::vector<request_record> asked_;
  std::vector<exchange_ptr> exchanges_;
  client_knowledge known_;
  // By path: the highest acknowledged version, or 0 if a client has requested the resource's removal.
  std::map<std::string, std::uint64_t> versions_;
  std::size_t opening_ = 0;  // opening requests sent so far
  std::size_t grants_ = 0;   // successful responses received so far
  bool generating_ = true;
  std::uint64_t next_event_ = 0;  // the offset after the last event seen
  std::string transcript_;
};

}  // namespace crema::sim
