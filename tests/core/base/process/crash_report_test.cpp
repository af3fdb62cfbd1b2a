#include "core/base/process/crash_report.hpp"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <catch2/catch.hpp>
#include <csignal>
#include <functional>
#include <stdexcept>
#include <string>
#include <thread>

#include "core/base/process/assertion.hpp"
#include "core/base/process/step.hpp"
#include "core/base/process/watchdog.hpp"
#include "testkit/disk/temporary_directory.hpp"

namespace crema::process::crash_report_test {

using Catch::Contains;

struct ended_process {
  int status = 0;
  std::string output;
};

// Runs `fail` on a thread of a child process. Reads the child's standard error only after it has ended.
ended_process crash_with(const std::function<void()>& fail) {
  int ends[2];
  REQUIRE(::pipe(ends) == 0);
  const auto child = ::fork();
  if (child == 0) {
    const rlimit no_core{};
    ::setrlimit(RLIMIT_CORE, &no_core);
    ::dup2(ends[1], STDERR_FILENO);
    for (const int caught_by_catch : {SIGSEGV, SIGABRT}) std::signal(caught_by_catch, SIG_DFL);
    report_crashes();
    std::thread(fail).join();
    ::_exit(0);
  }
  ::close(ends[1]);
  ended_process ended;
  REQUIRE(::waitpid(child, &ended.status, 0) == child);
  for (char c = 0; ::read(ends[0], &c, 1) == 1;) ended.output += c;
  ::close(ends[0]);
  return ended;
}

void write_to_protected_page() { *static_cast<volatile char*>(::mmap(nullptr, 1, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)) = 1; }

void throw_uncaught() { throw std::runtime_error("out of beans"); }

TEST_CASE("crash report: a memory fault prints the failing function, and the signal ends the process") {
  const auto ended = crash_with(write_to_protected_page);
  CHECK(WTERMSIG(ended.status) == SIGSEGV);
  CHECK_THAT(ended.output, Contains("crashed with SIGSEGV") && Contains("crash_report_test::write_to_protected_page"));
}

TEST_CASE("crash report: an uncaught exception prints its message and the function that threw") {
  const auto ended = crash_with(throw_uncaught);
  CHECK(WTERMSIG(ended.status) == SIGABRT);
  CHECK_THAT(ended.output, Contains("out of beans") && Contains("crash_report_test::throw_uncaught"));
}

TEST_CASE("crash report: a failed assertion names its invariant and ends the process, also in a release build") {
  const auto ended = crash_with([] {
    assert_that(true, "water is wet");
    assert_that(false, "coffee is hot");
  });
  CHECK(WTERMSIG(ended.status) == SIGABRT);
  CHECK_THAT(ended.output, Contains("report this as a defect: coffee is hot") && !Contains("water"));
}

int overflow_the_stack(int depth) {
  const volatile int here = depth;
  return here < 0 ? 0 : overflow_the_stack(here + 1) + here;
}

// Crashes in a step, and returns what that step throws in the next run; empty if it runs.
std::string report_after(const std::function<void()>& fail, std::uint64_t identity, sender_id sender = {}) {
  const tests::temporary_directory logs;
  const step_label label{"brew", "drink", 7, identity, sender};
  crash_with([&] {
    quarantine::open(logs.path / "crashes.log");
    const watched_thread watched("test");
    run_step(label, fail);
  });
  quarantine::open(logs.path / "crashes.log");
  CHECK_NOTHROW(run_step({"pour", "drink", 7, identity}, [] {}));
  try {
    run_step(label, [] {});
    return {};
  } catch (const quarantined& e) { return e.what(); }
}

TEST_CASE("crash report: a step that kills the process is quarantined in the next run, with its stack") {
  CHECK_THAT(report_after(write_to_protected_page, 11), Contains("SIGSEGV in brew of drink/7") && Contains("write_to_protected_page"));
  CHECK(quarantine::recent_crashes().size() == 1);
  CHECK_THAT(report_after([] { overflow_the_stack(0); }, 12), Contains("SIGSEGV in brew") && Contains("overflow_the_stack"));
  CHECK_THAT(report_after([] { std::abort(); }, 13), Contains("SIGABRT in brew"));
  CHECK_THAT(report_after([] { std::exit(0); }, 14), Contains("SIGABRT in brew"));  // NOLINT(concurrency-mt-unsafe)
}

TEST_CASE("crash report: the next run rejects the sender, and after a second crash keeps her other steps of that rule from running") {
  const auto eve = sender_id::user("eve");
  const auto brew_for = [](sender_id sender) { run_step({"brew", "drink", 8, 20, sender}, [] {}); };
  report_after([] { std::abort(); }, 21, eve);
  CHECK(sender_quarantine::of_process().rejected_for_ms(eve, sender_quarantine::steady_ms()));
  CHECK_NOTHROW(brew_for(eve));
  report_after([] { std::abort(); }, 22, eve);
  CHECK_THROWS_WITH(brew_for(eve), Contains("the same sender"));
  CHECK_NOTHROW(brew_for(sender_id::user("kim")));
}

TEST_CASE("quarantine: only the newest steps that have returned are remembered") {
  const step_label label{"brew", "drink", 7, 30};
  quarantine::add({quarantine::build_id(), quarantine::names_of(label), label.identity, "it timed out"});
  quarantine::record_return(quarantine::names_of(label), label.identity);
  for (std::size_t other = 1; other < quarantine::returned_max; ++other) quarantine::record_return(0, other);
  CHECK_THROWS_AS(run_step(label, [] {}), quarantined);
  quarantine::record_return(0, 0);
  CHECK_NOTHROW(run_step(label, [] {}));
}

TEST_CASE("crash report: a step that only ran beside the crash is not quarantined") {
  CHECK(report_after([] { std::thread(write_to_protected_page).join(); }, 15).empty());
}

TEST_CASE("crash report: the crash of another build does not keep a step from running") {
  const step_label label{"brew", "drink", 7, 16};
  REQUIRE(quarantine::build_id() != 0);
  quarantine::add({quarantine::build_id() + 1, quarantine::names_of(label), label.identity, "it crashed"});
  CHECK_NOTHROW(run_step(label, [] {}));
}

TEST_CASE("crash report: the process ends even if standard error is a full pipe") {
  const auto ended = crash_with([] {
    const std::string filler(static_cast<std::size_t>(::fcntl(STDERR_FILENO, F_GETPIPE_SZ)), '.');
    if (::write(STDERR_FILENO, filler.data(), filler.size()) > 0) write_to_protected_page();
  });
  CHECK(WEXITSTATUS(ended.status) == 128 + SIGSEGV);
}

}  // namespace crema::process::crash_report_test
