// Every outcome is either executed fully or does not compile. tests/actors/timers_test.cpp checks the same for the runtime.
#include <catch2/catch.hpp>

#include <crema/system_builder.hpp>
#include "tests/behaviors/board.hpp"

namespace crema::outcome_test {

using namespace crema::testing;
using namespace std::chrono_literals;

struct skips {
  std::int64_t skips = 0;
  static field_list fields() { return {field<&skips::skips>("skips")}; }
};
struct job : state<"job", skips> {};
struct job_ran : event<"JobRan", skips> {};
struct run_job : command<"run_job", skips> {};
struct planner : state<"planner", skips> {};
struct planned : event<"Planned", skips> {};
struct plan : command<"plan", skips> {};

result<outcome> decide(const job&, const run_job& c, const given&) {
  if (c.skips == 0) return record_event<job_ran>(c);
  return nothing().then_after(24h, run_job{c.skips - 1}).answering<job_ran>(c);
}

result<outcome> decide(const planner&, const plan& c, const given& g) {
  if (!g.reply<job_ran>()) return ask<run_job>(c).undone_by<run_job>(skips{0});
  return record_event<planned>(c);
}

system_declaration jobs() {
  system_builder s("jobs");
  s.context<job>("job", "job", "jobs").handles<run_job>().records<job_ran>();
  s.context<planner>("planner", "planner", "planners").handles<plan>().records<planned>().asks<run_job>();
  return std::move(s).build();
}

// The builders that may follow, by their first letters: also, then_after, answering (r), undone_by, at (n), recording_if_rejected (i).
template <class Outcome>
std::string builders_after(Outcome&& o) {
  std::string all;
  if constexpr (requires { std::forward<Outcome>(o).also(job_ran{}); }) all += 'a';
  if constexpr (requires { std::forward<Outcome>(o).then_after(1s, run_job{}); }) all += 't';
  if constexpr (requires { std::forward<Outcome>(o).answering(job_ran{}); }) all += 'r';
  if constexpr (requires { std::forward<Outcome>(o).undone_by(run_job{}); }) all += 'u';
  if constexpr (requires { std::forward<Outcome>(o).at(1); }) all += 'n';
  if constexpr (requires { std::forward<Outcome>(o).recording_if_rejected(job_ran{}); }) all += 'i';
  return all;
}

TEST_CASE("outcome: an outcome that the runtime cannot execute does not compile") {
  CHECK(builders_after(nothing()) == "atr");
  CHECK(builders_after(record_event(job_ran{}).then_after(1s, run_job{})) == "atr");
  CHECK(builders_after(nothing().answering(job_ran{})).empty());
  CHECK(builders_after(ask(run_job{})) == "uni");
  CHECK(builders_after(ask(run_job{}).undone_by(run_job{})) == "ni");
  CHECK(builders_after(ask(run_job{}).at(1)) == "ui");
  CHECK(builders_after(ask(run_job{}).at(1).recording_if_rejected(job_ran{}).undone_by(run_job{})) == "i");
}

TEST_CASE("outcome: given a job that skips two nights, then it runs in the third") {
  board b(jobs());
  rng random(1);
  REQUIRE_FALSE(b.tell(0, 1, value::of(run_job{2})));
  drain(b, random);
  CHECK(b.recorded<job_ran>().size() == 1);
  CHECK(std::chrono::milliseconds(b.now.ms - default_time.ms) == 48h);
}

TEST_CASE("outcome: given a partner that only sets a timer, then it fires if the caller records, and otherwise nothing is undone") {
  const bool fails = GENERATE(false, true);
  board b(jobs());
  rng random(1);
  b.answer_is_lost = [=](const value&) { return fails; };
  CHECK(b.tell(1, 1, value::of(plan{1})).has_value() == fails);
  drain(b, random);
  CHECK(b.recorded<job_ran>().size() == (fails ? 0U : 1U));
}

}  // namespace crema::outcome_test
