#include "cluster/facade/import_requests.hpp"

#include <utility>

#include "cluster/facade/shard_query.hpp"

namespace crema {

void layout(auto& io, cluster::is<numbered_line> auto& l) { io(l.number, l.text); }
void layout(auto& io, cluster::is<line_range> auto& r) { io(r.import_id, r.first, r.last); }
void layout(auto& io, cluster::is<line_checksum> auto& c) { io(c.number, c.checksum); }

}  // namespace crema

namespace crema::cluster {

namespace {

struct run_response {
  run_outcome outcome;

  std::string encode() const {
    auto out = cluster::encode(outcome.imported, outcome.skipped);
    if (outcome.rejected) put_rejection(out, *outcome.rejected);
    return out;
  }
  static run_response decode(std::string_view bytes) {
    wire::reader in(bytes);
    run_response r;
    decoder{in}(r.outcome.imported, r.outcome.skipped);
    if (!in.done()) r.outcome.rejected = read_rejection(in);
    return r;
  }
};

// Each line has its own idempotency key, so the next leader skips the lines that are done.
struct run_request {
  static constexpr auto kind = actors::message_kind::import_lines;
  static constexpr auto repeats = actors::repetition::keyed;
  using response = run_response;

  line_run run;

  std::string encode() const { return cluster::encode(run.import_id, run.line_time_limit.count(), run.is_concurrent, run.lines); }
  static run_request decode(std::string_view bytes) {
    wire::reader in(bytes);
    run_request r;
    std::int64_t time_limit_ms = 0;
    decoder{in}(r.run.import_id, time_limit_ms, r.run.is_concurrent, r.run.lines);
    r.run.line_time_limit = std::chrono::milliseconds(time_limit_ms);
    return r;
  }
};

struct checksums_request {
  static constexpr auto kind = actors::message_kind::find_imported;
  using response = shard_answer;

  line_range lines;

  std::string encode() const { return cluster::encode(lines); }
  static checksums_request decode(std::string_view bytes) { return {cluster::decode<line_range>(bytes)}; }
};

rejection silent_shard(shard_id shard) {
  return rejection::stopped("Shard " + std::to_string(shard) + " has no leader, or its leader did not respond in time.");
}

}  // namespace

import_requests::import_requests(actors::request_layer& layer, shard_id shard, std::chrono::milliseconds time_limit,
                                 std::function<std::shared_ptr<shard_facade>()> leader)
    : shard_(shard), time_limit_(time_limit), leader_(std::move(leader)), endpoint_(layer, shard) {
  endpoint_.handle<run_request>([this](shard_id, const run_request& r, const actors::responder<run_response>& respond) {
    const auto here = leader_();
    here ? here->import_lines(r.run, [respond](run_outcome outcome) { respond({std::move(outcome)}); }) : respond.decline();
  });
  endpoint_.handle<checksums_request>([this](shard_id, const checksums_request& r, const actors::responder<shard_answer>& respond) {
    const auto here = leader_();
    if (!here) return respond.decline();
    here->find_imported(r.lines, [respond](const auto& found) { found ? respond({encode(*found)}) : respond({found.why()}); });
  });
}

void import_requests::import_lines(line_run run, run_handler done) const {
  const actors::call_options options{.time_limit = 2 * line_run::time_max + run.line_time_limit, .has_key = true};
  endpoint_.call(shard_, run_request{std::move(run)}, options,
                 [shard = shard_, done = std::move(done)](const actors::request_result<run_response>& r) {
                   done(r.response != nullptr ? r.response->outcome : run_outcome{.rejected = silent_shard(shard)});
                 });
}

void import_requests::find_imported(line_range lines, checksums_handler done) const {
  using checksums = std::vector<line_checksum>;
  endpoint_.call(shard_, checksums_request{lines}, {.time_limit = time_limit_},
                 [shard = shard_, done = std::move(done)](const actors::request_result<shard_answer>& r) {
                   if (r.response == nullptr) return done(silent_shard(shard));
                   done(decoded<checksums>(r.response->is, [](std::string_view bytes) { return decode<checksums>(bytes); }));
                 });
}

}  // namespace crema::cluster
