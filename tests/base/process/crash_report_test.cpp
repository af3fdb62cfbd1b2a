#include "base/process/crash_report.hpp"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <catch2/catch.hpp>
#include <csignal>
#include <stdexcept>
#include <string>
#include <thread>

#include "base/process/assertion.hpp"

namespace crema::process::crash_report_test {

using Catch::Contains;

struct ended_process {
  int status = 0;
  std::string output;
};

// Runs `fail` on a thread of a child process. Reads the child's standard error only after it has ended.
ended_process crash_with(void (*fail)()) {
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

TEST_CASE("crash report: the process ends even if standard error is a full pipe") {
  const auto ended = crash_with([] {
    const std::string filler(static_cast<std::size_t>(::fcntl(STDERR_FILENO, F_GETPIPE_SZ)), '.');
    if (::write(STDERR_FILENO, filler.data(), filler.size()) > 0) write_to_protected_page();
  });
  CHECK(WEXITSTATUS(ended.status) == 128 + SIGSEGV);
}

}  // namespace crema::process::crash_report_test
