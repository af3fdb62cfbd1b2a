#include "testkit/sim/layout_comparison.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "actors/messaging/timer_gate.hpp"
#include "core/declaration/microservices.hpp"
#include "core/encoding/json.hpp"
#include "storage/erasure/erasure.hpp"
#include "testkit/sim/driven_layout.hpp"
#include "testkit/sim/simulation.hpp"

namespace crema::sim {

namespace {

constexpr std::size_t compared_commands = 40, last_timers = 10, shown_differences_max = 3;
constexpr std::int64_t command_interval_ms = 250;
// The time to wait after a start. Open circuit breakers also close during this time.
constexpr std::int64_t recovery_ms = 3 * actors::timer_gate::sender_timeout.count();
constexpr std::int64_t erasure_time_limit_ms = 60'000;

// One step that both compared runs execute. The run with microservices chooses the step and records the response; the run as one process
// repeats it.
struct compared_step {
  std::optional<request_record> request;
  std::vector<std::uint16_t> down;  // the contexts that are down during the request and the pause
  timestamp end;                    // when the pause after the request ends
  timestamp decided_at;
  std::string response;
};

// Formats the two differing texts for a violation message, and abbreviates a long common prefix.
std::string contrast(std::string_view whole, std::string_view split) {
  constexpr std::size_t head = 40, before = 60, after = 160;
  const auto common = static_cast<std::size_t>(std::ranges::mismatch(whole, split).in1 - whole.begin());
  const auto shown = [&](std::string_view text) {
    auto part = std::string(text.substr(0, common + after)) + (text.size() > common + after ? "…" : "");
    return common > head + before ? part.replace(head, common - head - before, "…") : part;
  };
  return "One process: " + shown(whole) + ". The split: " + shown(split);
}

struct final_contents {
  driven_layout::contents before_erasure;
  std::optional<driven_layout::contents> after_erasure;  // nullopt if there was no erasure, or it did not complete
};

class layout_comparer {
 public:
  layout_comparer(const workload& s, std::uint64_t seed) : workload_(s), seed_(seed), random_(seed), split_(s.declare()) {
    split_at_random(split_, seed);
    shards_ = static_cast<shard_id>(random_.between(split_.microservices.empty() ? 2 : 1, 3));
  }

  layout_comparison run() && {
    out_.steps.push_back("The layout: " + (split_.microservices.empty() ? "" : "the microservices " + split_text(split_) + ", each with ") +
                         std::to_string(shards_) + (shards_ == 1 ? " shard" : " shards"));
    const auto of_split = lead();
    const auto of_whole = follow();
    if (out_.found.none()) compare(of_whole.before_erasure, of_split.before_erasure, "");
    if (!out_.found.none()) return std::move(out_);
    if (of_whole.after_erasure && of_split.after_erasure)
      compare(*of_whole.after_erasure, *of_split.after_erasure, " after the erasure of " + forgotten_);
    else if (of_whole.after_erasure || of_split.after_erasure)
      out_.found.add("the erasure of ", forgotten_, " completes only ", of_whole.after_erasure ? "in one process" : "in the split");
    return std::move(out_);
  }

 private:
  void begin(driven_layout& layout) {
    layout.run_until({layout.now().ms + recovery_ms});
    if (!workload_.imported.empty()) layout.import_lines(workload_, out_.found);
  }

  final_contents lead() {
    driven_layout layout(workload_, split_, shards_, seed_, ids_, false, out_.found);
    horizon_ = {layout.now().ms + workload_.timers_run_for.value_or(std::chrono::years(1)).count()};
    begin(layout);
    const auto commands = workload_.opening.size() + compared_commands;
    for (std::size_t i = 0; i < commands + last_timers; ++i) {
      testing::rng random(seed_ * 1'000'003 + i);  // a separate generator for each step, so that a run can be shrunk
      compared_step step;
      if (i < commands && !choose_request(layout, random, step)) continue;
      if (!step.down.empty()) layout.begin_outage(step.down);
      if (step.request) step.response = layout.send(*step.request);
      step.decided_at = layout.decided_at();
      step.end = end_of_pause(layout, !step.request || random.one_in(step.down.empty() ? 8 : 2), !step.down.empty());
      describe(step, layout.now());
      pause(layout, steps_.emplace_back(std::move(step)));
    }
    if (const auto known = layout.knowledge(); !known.made.empty() && !storage::personal_fields_of(split_).empty()) {
      const auto& collection = std::next(known.made.begin(), random_.between(0, std::ssize(known.made) - 1))->first;
      forgotten_ = context_of(collection).name + "/" + std::to_string(known.some(collection, random_));
    }
    return finish(layout);
  }

  final_contents follow() {
    driven_layout layout(workload_, workload_.declare(), 1, seed_, ids_, true, out_.found);
    begin(layout);
    for (const auto& step : steps_) {
      if (!step.down.empty()) layout.begin_outage(step.down);
      layout.run_until(step.decided_at);
      if (const auto response = step.request ? layout.send(*step.request) : ""; response != step.response) {
        out_.found.add("the response to request ", step.request->number, " differs. ", contrast(response, step.response));
        return {};
      }
      pause(layout, step);
    }
    return finish(layout);
  }

  // One command in four is sent while another microservice is down.
  bool choose_request(driven_layout& layout, testing::rng& random, compared_step& step) {
    auto known = layout.knowledge();
    known.asked = out_.operations++;
    const bool is_opening = known.asked < workload_.opening.size();
    known.operation_count = is_opening ? 0 : known.asked - workload_.opening.size();
    const auto operation = is_opening ? workload_.opening[known.asked] : workload_.next(random, known);
    if (operation.verb == http::method::get) return false;
    auto& request = step.request.emplace();
    request.number = out_.operations;
    request.verb = operation.verb;
    request.path = operation.path;
    request.body = operation.body;
    if (const auto count = split_.microservices.size(); count > 0 && !is_opening && random.one_in(4))
      step.down =
          split_.microservices[(context_of(collection_of(operation.path)).microservice.index + 1 + random.below(count - 1)) % count];
    return true;
  }

  // Returns the end of the pause after a request. A long pause lasts until the next timer or scheduled command has fired. During an outage,
  // the pause ends before the next scheduled command, because the two runs would differ: a microservice that is down misses the command,
  // and a stopped context does not.
  timestamp end_of_pause(driven_layout& layout, bool is_long, bool has_outage) const {
    const auto now = layout.now();
    auto end = is_long ? layout.next_timer().value_or(now) : now;
    end.ms = (end > horizon_ ? now : end).ms + command_interval_ms;
    if (const auto due = layout.next_schedule()) end.ms = std::min(end.ms, due->ms + (has_outage ? -1 : command_interval_ms));
    return end;
  }

  static void pause(driven_layout& layout, const compared_step& step) {
    layout.run_until(step.end);
    if (step.down.empty()) return;
    layout.end_outage();
    layout.run_until({step.end.ms + recovery_ms});
  }

  final_contents finish(driven_layout& layout) const {
    layout.run_until({layout.now().ms + recovery_ms});
    final_contents all{layout.read_contents(), std::nullopt};
    if (!forgotten_.empty() && layout.forget(forgotten_, {layout.now().ms + erasure_time_limit_ms}))
      all.after_erasure = layout.read_contents();
    return all;
  }

  const context_declaration& context_of(const std::string& collection) const {
    const auto found =
        std::ranges::find_if(split_.contexts, [&](const auto& c) { return c.resource && c.resource->collection == collection; });
    if (found == split_.contexts.end()) throw std::logic_error("no context has the collection /" + collection);
    return *found;
  }

  void describe(const compared_step& step, timestamp now) {
    std::string line;
    if (const auto& r = step.request)
      line = std::to_string(r->number) + ". " + std::string(http::name_of(r->verb)) + " " + r->path +
             (r->body.is_null() ? "" : " " + dump_json(r->body)) + " -> " + step.response.substr(0, 3);
    if (step.end.ms - now.ms >= 1000) line += (line.empty() ? "" : ", and ") + std::to_string((step.end.ms - now.ms) / 1000) + " s pass";
    if (!step.down.empty()) line += ", while '" + split_.contexts[step.down.front()].name + "' is down";
    if (!line.empty()) out_.steps.push_back(std::move(line));
  }

  void compare(driven_layout::contents of_whole, driven_layout::contents of_split, const std::string& when) {
    std::set<std::string> subjects;
    for (const auto* const all : {&of_whole, &of_split})
      for (const auto& entry : all->lines)
        if (!of_whole.raced.contains(entry.first) && !of_split.raced.contains(entry.first)) subjects.insert(entry.first);
    for (const auto& subject : subjects) {
      const auto &whole = of_whole.lines[subject], &split = of_split.lines[subject];
      if (whole == split || out_.found.all().size() == shown_differences_max) continue;
      const auto [left, right] = std::ranges::mismatch(whole, split);
      out_.found.add(subject, " differ", when, ". ",
                     contrast(left == whole.end() ? "nothing more" : *left, right == split.end() ? "nothing more" : *right));
    }
  }

  const workload& workload_;
  const std::uint64_t seed_;
  testing::rng random_;
  system_declaration split_;
  shard_id shards_ = 1;  // the number of shards in each microservice
  timestamp horizon_;    // later timers need not fire
  driven_layout::id_table ids_;
  std::vector<compared_step> steps_;
  std::string forgotten_;  // the subject of the erasure; empty if there is no erasure
  layout_comparison out_;
};

}  // namespace

layout_comparison compare_layouts(const workload& s, std::uint64_t seed) { return layout_comparer(s, seed).run(); }

}  // namespace crema::sim
