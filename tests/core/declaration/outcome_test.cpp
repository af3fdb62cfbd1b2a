// Every outcome is either executed fully or does not compile. tests/actors/timers_test.cpp checks the execution.
#include <catch2/catch.hpp>
#include <chrono>
#include <string>
#include <utility>

#include <crema/decider.hpp>

namespace crema::outcome_test {

using namespace std::chrono_literals;

struct job_ran : event<"JobRan"> {};
struct run_job : command<"run_job"> {};

// The builders that may follow, by their first letters: also, then_after, answering (r), at (n), recording_if_rejected (i).
template <class Outcome>
std::string builders_after(Outcome&& o) {
  std::string all;
  if constexpr (requires { std::forward<Outcome>(o).also(job_ran{}); }) all += 'a';
  if constexpr (requires { std::forward<Outcome>(o).then_after(1s, run_job{}); }) all += 't';
  if constexpr (requires { std::forward<Outcome>(o).answering(job_ran{}); }) all += 'r';
  if constexpr (requires { std::forward<Outcome>(o).at(1); }) all += 'n';
  if constexpr (requires { std::forward<Outcome>(o).recording_if_rejected(job_ran{}); }) all += 'i';
  return all;
}

TEST_CASE("outcome: an outcome that the runtime cannot execute does not compile") {
  CHECK(builders_after(nothing()) == "atr");
  CHECK(builders_after(record_event(job_ran{}).then_after(1s, run_job{})) == "atr");
  CHECK(builders_after(nothing().answering(job_ran{})).empty());
  CHECK(builders_after(ask(run_job{})) == "ni");
  CHECK(builders_after(ask(run_job{}).at(1)) == "i");
  CHECK(builders_after(ask(run_job{}).at(1).recording_if_rejected(job_ran{})) == "i");
}

}  // namespace crema::outcome_test
